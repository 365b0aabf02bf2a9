/**
 * Saves the progress of each job as a checkpoint in the table {@code freno_jobs}, in the database that the job changes.
 *
 * <p>The checkpoint is updated in the same transaction as the chunk, and only if no other run has changed the
 * checkpoint meanwhile. So the checkpoint always agrees with the data, and if two runs of a job overlap, only one run
 * commits each chunk.
 *
 * <p>A checkpoint is found by its name, and belongs to a job if it has the same text as the user has written; see
 * {@link dev.freno.change.checkpoint.JobText}.
 *
 * <p>The table also has the rows with which people see and stop a job; see {@link dev.freno.change.checkpoint.JobRegistry}.
 */
@NullMarked
package dev.freno.change.checkpoint;

import org.jspecify.annotations.NullMarked;
