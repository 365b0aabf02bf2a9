package dev.freno.server.stores.probe;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.server.net.ReconnectPolicy;
import java.time.Duration;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class ReconnectScheduleTest {
    private static final long SECOND = Duration.ofSeconds(1).toNanos();
    private static final long FIRST = ReconnectPolicy.SOON.pauses().first().toNanos();

    private final ReconnectSchedule backoff = new ReconnectSchedule(new SplittableRandom(7));

    @Test
    void retryDelayDoublesUpToTheCapWithJitter() {
        for (long step = FIRST; step < 100 * SECOND; step *= 2) {
            long bounded =
                    Math.min(step, ReconnectPolicy.SOON.pauses().longest().toNanos());
            assertThat(backoff.nextRetryNanos(ReconnectPolicy.SOON, 0, 0)).isBetween(bounded / 2, bounded);
        }
    }

    @Test
    void slowFailedAttemptIsRetriedAlmostImmediately() {
        for (int i = 0; i < 20; i++) {
            assertThat(backoff.nextRetryNanos(ReconnectPolicy.SOON, 0, SECOND))
                    .isBetween(SECOND + FIRST / 2, SECOND + FIRST);
        }
    }

    @Test
    void fastReconnectPolicyWaitsLessThanASecond() {
        assertThat(ReconnectPolicy.SOON.pauses().longest().toNanos()).isLessThan(SECOND);
    }

    @Test
    void resetRestoresTheShortestDelay() {
        for (int i = 0; i < 10; i++) {
            var _ = backoff.nextRetryNanos(ReconnectPolicy.SOON, 0, 0);
        }
        backoff.reset();
        assertThat(backoff.nextRetryNanos(ReconnectPolicy.SOON, 0, 0)).isLessThanOrEqualTo(FIRST);
    }
}
