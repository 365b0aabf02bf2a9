package dev.freno.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class OutageCircuitBreakerTest {
    private static final long SECOND = Duration.ofSeconds(1).toNanos();

    /** Close to overflow, because {@code System.nanoTime()} can start at any value. */
    private static final long START = Long.MAX_VALUE - 5 * SECOND;

    private final OutageCircuitBreaker outage = new OutageCircuitBreaker(Duration.ofSeconds(4));

    /**
     * Regression: checks at 02:00 and 02:10 each hit a short restart of freno. The client counted an outage of ten
     * minutes, and failed open.
     */
    @Test
    void outageDurationResetsAfterALongGapBetweenRequests() {
        outage.recordFailure(START, START + SECOND);
        long later = START + 600 * SECOND;
        assertThat(outage.outageDuration(later)).isZero();

        outage.recordFailure(later, later + 2 * SECOND);
        assertThat(outage.outageDuration(later + 3 * SECOND)).isEqualTo(Duration.ofSeconds(3));
        assertThat(outage.recordSuccess(later + 600 * SECOND)).isEqualTo(Duration.ofSeconds(600));
    }

    @Test
    void outageDurationCountsFromTheFirstFailedRequest() {
        for (int i = 0; i < 60; i++) {
            outage.recordFailure(START + 10 * i * SECOND, START + (10 * i + 2) * SECOND);
        }
        assertThat(outage.outageDuration(START + 600 * SECOND)).isEqualTo(Duration.ofSeconds(600));
        assertThat(outage.recordSuccess(START + 600 * SECOND)).isEqualTo(Duration.ofSeconds(600));
        assertThat(outage.outageDuration(START + 601 * SECOND)).isZero();
    }

    /** Regression: with two nodes and a timeout of 30 s for each, the client never failed open. */
    @Test
    void slowFailingRequestsCountAsOneContinuousOutage() {
        OutageCircuitBreaker slow = new OutageCircuitBreaker(Duration.ofSeconds(60));
        slow.recordFailure(START, START + 60 * SECOND);
        slow.recordFailure(START + 65 * SECOND, START + 125 * SECOND);
        assertThat(slow.outageDuration(START + 130 * SECOND)).isEqualTo(Duration.ofSeconds(130));
    }

    /** Regression: the 5 s that a long poll asked the server to wait were counted as part of the outage. */
    @Test
    void longPollWaitDoesNotCountAsOutageTime() {
        Duration wait = Duration.ofSeconds(5);
        assertThat(HttpCheck.responseOverdueSinceNanos(START, wait, START + 7 * SECOND))
                .isEqualTo(START + 5 * SECOND);
        assertThat(HttpCheck.responseOverdueSinceNanos(START, wait, START + SECOND))
                .isEqualTo(START + SECOND);
        assertThat(HttpCheck.responseOverdueSinceNanos(START, Duration.ZERO, START + SECOND))
                .isEqualTo(START);
    }

    @Test
    void requestsThatWereInFlightTogetherAreOneFailure() {
        outage.recordFailure(START, START + SECOND);

        assertThat(outage.hasFailedSince(START)).isTrue();
        assertThat(outage.hasFailedSince(START + 2 * SECOND)).isFalse();
    }
}
