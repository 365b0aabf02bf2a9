/**
 * Decides whether a store's primary has room for another turn, from counts of its active sessions. All times are seconds
 * on a monotonic clock that the caller reads. A turn starts if the line for the present case holds:
 *
 * <pre>
 * application = counted sessions - running turns
 * surge       = application &gt; 1.5 * usual + 2
 *
 * with a capacity:   counted sessions + turns started since - turns ended since &lt; capacity
 * without a surge:   running turns &lt; limit, which halves while application &gt; 1.15 * usual + 0.25
 * in a surge:        the latest count shows that the queue has drained, or the app's chunks are as quick as before
 * in any case:       no turn has run for 8 times as long as the last turn took
 * </pre>
 *
 * <p>{@link dev.freno.core.primary.PrimaryGate} has the first line and the last one, the <em>floor</em>. Without a capacity,
 * {@code RoomGuess} combines these parts, and returns a {@link dev.freno.core.primary.HoldReason}:
 *
 * <ul>
 *   <li>{@code UsualSessions} is the only estimate of the application's normal load, and takes only counts without chunks.
 *       A {@code MeasuringPause} provides such counts while jobs run. On a new leader, the {@code FollowerCounts} are an
 *       upper bound for the first counts.
 *   <li>{@code ConcurrencyLimit} is the limit of the second line.
 *   <li>{@code Surge} detects a surge, and the application's queue. {@code CoreShortage} adds a queue that the sessions do not show.
 *   <li>Each app's {@link dev.freno.core.primary.ChunkTrial} tests whether the app's chunks wait in that queue.
 * </ul>
 *
 * <p>{@link dev.freno.core.primary.CountSchedule} has the intervals of the counts, for nodes and for the simulator alike.
 *
 * <p>For example, an application usually has 2 active sessions, and six apps start one worker each. The next counts show
 * 14 sessions, of which 8 are the application's. That is more than 5, so no turn starts until a count shows at most 5.
 * The turns then start one by one. If the 8 sessions are new reports instead, the floor lets a few chunks run. Those
 * chunks are as quick as before, so their apps continue. A job that starts during a surge has no earlier chunks. It gets
 * one turn if the surge is small, and has outlasted a rest of all jobs.
 *
 * <p>Each special rule names a scene whose row in {@code scenes.txt} worsens without that rule, or else a unit test. Most
 * scenes are in {@code BottleneckSimulationTest} and {@code OverloadSimulationTest}.
 */
@NullMarked
package dev.freno.core.primary;

import org.jspecify.annotations.NullMarked;
