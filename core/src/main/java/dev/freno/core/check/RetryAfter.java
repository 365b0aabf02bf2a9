package dev.freno.core.check;

import dev.freno.core.rules.Expiry;

/**
 * Computes how long a refused client should wait before its next check. The delay equals the time for which the store
 * has been refusing, so a short spike delays a job little, and a long outage causes few checks.
 */
public final class RetryAfter {
    /**
     * The longest delay after which a refused client is asked to retry. Also used if retrying is pointless until an
     * operator acts, for example if the store is not configured.
     */
    public static final int LONGEST_SECONDS = 60;

    private static final long NANOS_PER_SECOND = 1_000_000_000;
    private static final long MILLIS_PER_SECOND = 1000;

    private RetryAfter() {}

    /**
     * Returns the retry delay in whole seconds, from 1 to {@link #LONGEST_SECONDS}, or 0 for an exempt app.
     *
     * @param refusal the verdict that refused the check
     * @param refusedNanos how long the store has been refusing by its own thresholds; 0 if it is not refusing
     * @param nowMillis the wall-clock time, which is compared with the expiry of a throttle
     */
    public static int delaySeconds(CheckVerdict refusal, long refusedNanos, long nowMillis) {
        return switch (refusal) {
            case CheckVerdict.MetricsVerdict measured -> clampSeconds(refusedNanos / NANOS_PER_SECOND);
            case CheckVerdict.LowPriorityDenied denied -> clampSeconds(refusedNanos / NANOS_PER_SECOND);
            case CheckVerdict.AppDenied denied when denied.rule().ratio() < 1 -> 1;
            case CheckVerdict.AppDenied denied -> secondsUntil(denied.rule().expiry(), nowMillis);
            case CheckVerdict.Paused paused -> secondsUntil(paused.rule().expiry(), nowMillis);
            case CheckVerdict.UnknownStore unknown -> LONGEST_SECONDS;
            case CheckVerdict.MissingAppName none -> LONGEST_SECONDS;
            case CheckVerdict.NoLeader none -> 1;
            case CheckVerdict.Exempt exempt -> 0;
        };
    }

    private static int secondsUntil(Expiry expiry, long nowMillis) {
        return clampSeconds(Math.ceilDiv(expiry.epochMillis() - nowMillis, MILLIS_PER_SECOND));
    }

    private static int clampSeconds(long seconds) {
        return Math.clamp(seconds, 1, LONGEST_SECONDS);
    }
}
