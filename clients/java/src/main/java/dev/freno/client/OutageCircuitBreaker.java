package dev.freno.client;

import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;

/**
 * A circuit breaker for the time in which freno does not respond. During an outage, one trial request at a time is
 * sent, with exponential backoff. All other checks fail at once instead of waiting for a timeout.
 *
 * <p>Thread-safe.
 */
final class OutageCircuitBreaker {
    private static final long FIRST_PAUSE_NANOS = Duration.ofMillis(250).toNanos();
    private static final long LONGEST_PAUSE_NANOS = Duration.ofSeconds(5).toNanos();

    private static final long GAP_NANOS = Duration.ofSeconds(30).toNanos();

    private final long trialNanos;

    /** Two failed requests further apart than this count as separate outages, as freno may have been up in between. */
    private final long gapNanos;

    private boolean inProgress;
    private long sinceNanos;
    private long failedNanos;
    private long nextNanos;
    private long pauseNanos;

    /**
     * Creates a circuit breaker with no outage in progress.
     *
     * @param trial the longest time that one trial request can take
     */
    OutageCircuitBreaker(Duration trial) {
        this.trialNanos = trial.toNanos();
        this.gapNanos = GAP_NANOS + trialNanos;
    }

    /** Returns whether a request may be sent now. If so, the caller must record the request's success or failure. */
    synchronized boolean allowsRequest(long now) {
        if (inProgress && now < nextNanos) {
            return false;
        }
        nextNanos = now + trialNanos;
        return true;
    }

    synchronized boolean isOutageInProgress() {
        return inProgress;
    }

    /**
     * Returns whether another request has failed since this time. When a node dies, the requests of all waiting workers
     * fail together. They must count as one failure, or the backoff would begin at its maximum.
     */
    synchronized boolean hasFailedSince(long askedNanos) {
        return inProgress && failedNanos - askedNanos > 0;
    }

    /** Returns the duration of the current outage, or zero if there is none or no request has failed recently. */
    synchronized Duration outageDuration(long now) {
        return inProgress && now - failedNanos <= gapNanos ? Duration.ofNanos(now - sinceNanos) : Duration.ZERO;
    }

    /**
     * Records a request to which freno did not respond, and schedules the next trial.
     *
     * @param missingNanos the time since which the response has been overdue
     * @return whether this failure starts a new outage
     */
    synchronized boolean recordFailure(long missingNanos, long now) {
        boolean isNewOutage = !inProgress;
        if (isNewOutage || now - failedNanos > gapNanos) {
            sinceNanos = missingNanos;
            pauseNanos = FIRST_PAUSE_NANOS;
        }
        inProgress = true;
        failedNanos = now;
        nextNanos = now + ThreadLocalRandom.current().nextLong(pauseNanos / 2, pauseNanos);
        pauseNanos = Math.min(2 * pauseNanos, LONGEST_PAUSE_NANOS);
        return isNewOutage;
    }

    /**
     * Records a response from freno, which ends any outage.
     *
     * @return the duration of the outage that has ended, or zero if there was none
     */
    synchronized Duration recordSuccess(long now) {
        Duration length = inProgress ? Duration.ofNanos(now - sinceNanos) : Duration.ZERO;
        inProgress = false;
        return length;
    }
}
