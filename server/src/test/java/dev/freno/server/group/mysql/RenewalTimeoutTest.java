package dev.freno.server.group.mysql;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class RenewalTimeoutTest {
    private final RenewalTimeout timeout = new RenewalTimeout();

    private void recordWrites(int count, long millis) {
        for (int i = 0; i < count; i++) {
            timeout.recordWrite(Duration.ofMillis(millis).toNanos());
        }
    }

    @Test
    void fastBackendLeavesTimeToRetryALostRenewal() {
        recordWrites(3, 5);
        assertThat(timeout.current()).hasSeconds(1);
    }

    @Test
    void retryAfterATimeoutGetsThreeTimesAsLong() {
        recordWrites(1, 1_000);
        assertThat(timeout.current()).hasSeconds(3);
    }

    @Test
    void timeoutNeverExceedsTheClaimAndShrinksAgainAfterALongPause() {
        recordWrites(1, 3_600_000);
        assertThat(timeout.current()).isEqualTo(LeaseElection.CLAIM_DURATION);
        recordWrites(130, 5);
        assertThat(timeout.current()).hasSeconds(1);
    }
}
