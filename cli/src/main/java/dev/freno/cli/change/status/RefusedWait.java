package dev.freno.cli.change.status;

import dev.freno.client.Answer;
import java.time.Duration;

/**
 * A wait for permission that is still going on. Its cause can change: a job that waits for a replica can be throttled
 * meanwhile, or lose its service. So the time from each refusal to the next is charged to that refusal. Immutable.
 *
 * @param refusal the latest refused check
 * @param holds the time from the first refusal until {@code untilMillis}
 */
record RefusedWait(Answer refusal, Holds holds, long untilMillis) {
    RefusedWait extendTo(long nowMillis) {
        Duration time = Duration.ofMillis(Math.max(0, nowMillis - untilMillis));
        return new RefusedWait(refusal, holds.plus(refusal, time), nowMillis);
    }
}
