/**
 * Hands out turns, so that the replication lag stays below its threshold however many workers ask.
 * {@link dev.freno.core.turn.TurnRule} has the whole rule, as pure functions. {@link dev.freno.core.turn.TurnLedger}
 * records the turns of one store, and applies the rule. All times are seconds on a monotonic clock that the caller reads.
 *
 * <p>For example, 32 workers write chunks that a replica applies in 20 ms each, and the threshold is 1 s. The first two
 * turns are applied 0.05 s after their end, which becomes the usual delay, and gives a target of 0.36 s. The app's
 * window doubles until a backlog shows, and settles at about 20 turns. From then on, a worker gets a turn whenever the
 * replica has applied an earlier turn. The replica is never idle, and never more than about half a second behind.
 */
@NullMarked
package dev.freno.core.turn;

import org.jspecify.annotations.NullMarked;
