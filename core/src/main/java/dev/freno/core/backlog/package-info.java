/**
 * Estimates the time that a replica needs for the writes that it lacks. The lag shows a burst only seconds later, but
 * the primary's count of written bytes shows it at once. All times are seconds on a monotonic clock that the caller reads.
 *
 * <p>For example, a replica has recently applied 2 MB a second, and the threshold is 1 s. Sixteen workers write 1.2 MB
 * within 30 ms. The lag is still 0.03 s, but the backlog is 0.6 s, so jobs wait until the replica has had time for a
 * part of it.
 *
 * <p><b>Why does the backlog shrink between two positions of the replica?</b> A distant replica reports late, MySQL's
 * parallel applier updates its file position only every 300 ms, and a PostgreSQL standby reports only when it receives
 * WAL or has caught up. Jobs that waited for those reports would leave the replica idle.
 */
@NullMarked
package dev.freno.core.backlog;

import org.jspecify.annotations.NullMarked;
