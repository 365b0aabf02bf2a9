package dev.freno.change.watch;

import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/**
 * Decides how long a session that needs a table waits before freno cancels its own statement. A migration does not wait. But if
 * a view is refreshed every 3 seconds, a search of 6 seconds would never end. So a job that makes no progress lets the other
 * session wait a little longer in each round, and fails after the last round.
 *
 * <p>Not thread-safe. The caller passes the time in.
 */
final class GiveWayPolicy {
    private static final List<Duration> WAIT_BY_ROUND =
            Stream.of(0, 0, 0, 2, 4, 8).map(Duration::ofSeconds).toList();

    /** Cancellations within this time are one round, because a migration often has many statements. */
    private static final long ROUND_NANOS = Duration.ofSeconds(5).toNanos();

    private int rounds;
    private long roundBeganNanos;

    Duration allowedWait() {
        return WAIT_BY_ROUND.get(rounds);
    }

    /** Records that a statement is cancelled, and returns whether that statement may be repeated. */
    boolean recordCancellation(long nowNanos) {
        if (rounds == 0 || nowNanos - roundBeganNanos >= ROUND_NANOS) {
            roundBeganNanos = nowNanos;
            rounds++;
        }
        if (rounds < WAIT_BY_ROUND.size()) {
            return true;
        }
        rounds = 0;
        return false;
    }

    void recordProgress() {
        rounds = 0;
    }
}
