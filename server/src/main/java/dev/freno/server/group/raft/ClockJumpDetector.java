package dev.freno.server.group.raft;

import dev.freno.core.time.Moment;
import java.time.Duration;

/**
 * Detects jumps of this machine's wall clock by comparing it with the monotonic clock. For example, a machine may boot
 * with a wrong time that NTP corrects seconds later.
 *
 * <p>Not thread-safe.
 */
final class ClockJumpDetector {
    /**
     * How long the wall clock must run without a jump before it is trusted for irreversible steps like deleting rules.
     */
    static final Duration STABLE_AFTER = Duration.ofHours(1);

    /** The smallest change of the wall clock that counts as a jump. Gradual NTP corrections are much smaller. */
    private static final Duration MIN_JUMP = Duration.ofSeconds(1);

    private long aheadMillis;
    private long sinceNanos;
    private boolean hasSample;

    /** Returns how far the wall clock has jumped since the previous call, or zero if it has not jumped. */
    Duration detectJump(Moment now) {
        long ahead = now.epochMillis() - now.nanos() / 1_000_000;
        Duration jump = Duration.ofMillis(hasSample ? ahead - aheadMillis : 0);
        boolean hasJumped = jump.abs().compareTo(MIN_JUMP) >= 0;
        if (hasJumped || !hasSample) {
            sinceNanos = now.nanos();
        }
        hasSample = true;
        aheadMillis = ahead;
        return hasJumped ? jump : Duration.ZERO;
    }

    boolean isClockStable(Moment now) {
        return hasSample && now.nanos() - sinceNanos >= STABLE_AFTER.toNanos();
    }
}
