/**
 * Stores how far a job is, in the table {@code freno_jobs} of the database that the job changes.
 *
 * <p>Each chunk updates the checkpoint in its own transaction, and only if the checkpoint is still what the run has
 * read. So the checkpoint is never ahead of the data or behind it, and of two runs only one commits each chunk.
 */
@NullMarked
package dev.freno.client.change.checkpoint;

import org.jspecify.annotations.NullMarked;
