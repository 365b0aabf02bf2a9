/**
 * The run of one job: its phases ({@link dev.freno.change.run.JobPhase}), the transaction of a chunk, and what follows a
 * failure ({@link dev.freno.change.run.FailureReaction}).
 *
 * <p>Suppose that a chunk of 5,000 rows hits the statement timeout in the phase {@code Changing}. The reaction is {@code
 * SHRINK_CHUNK}, so the job rolls back. Its next step passes through {@code Recovering}, which reads the checkpoint again, and
 * then changes 100 rows. If even a single row times out, the reaction is {@code ALLOW_MORE_TIME}.
 */
@NullMarked
package dev.freno.change.run;

import org.jspecify.annotations.NullMarked;
