package dev.freno.core.check;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.rules.Expiry;
import dev.freno.core.rules.RuleOrigin;
import dev.freno.core.rules.Throttle;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RetryAfterTest {
    private static final long NOW = 1_700_000_000_000L;

    private static int seconds(CheckVerdict refusal, Duration refused) {
        return RetryAfter.delaySeconds(refusal, refused.toNanos(), NOW);
    }

    private static CheckVerdict held(double ratio, Expiry expiry) {
        return new CheckVerdict.AppDenied(new Throttle("a", null, ratio, expiry, RuleOrigin.ofTimestampOnly(0)), 0);
    }

    @ParameterizedTest
    @CsvSource({"0, 1", "999, 1", "1999, 1", "2000, 2", "45000, 45", "60000, 60", "3600000, 60"})
    void retryAfterGrowsWithTheTimeThatTheStoreHasBeenRefusing(long refusedMillis, int expected) {
        MetricCheckResult behind = new MetricCheckResult("lag", CheckReason.THRESHOLD_EXCEEDED, 5, 1, null, 0, null);
        Duration refused = Duration.ofMillis(refusedMillis);
        assertThat(seconds(new CheckVerdict.MetricsVerdict(behind.reason(), behind, List.of(behind)), refused))
                .isEqualTo(expected);
        assertThat(seconds(new CheckVerdict.LowPriorityDenied(0), refused)).isEqualTo(expected);
    }

    /** If the rule has expired since the verdict, Retry-After is 1, not 0. */
    @ParameterizedTest
    @CsvSource({"-5, 1", "1, 1", "1001, 2", "59001, 60", "3600000, 60"})
    void retryAfterOfAFullThrottleIsItsRemainingTime(long leftMillis, int expected) {
        assertThat(seconds(held(1, new Expiry(NOW + leftMillis)), Duration.ofHours(1)))
                .isEqualTo(expected);
    }

    @Test
    void retryAfterIsTheMaximumWhenOnlyAnOperatorCanEndTheRefusal() {
        assertThat(seconds(held(1, Expiry.NEVER), Duration.ZERO)).isEqualTo(60);
        assertThat(seconds(new CheckVerdict.UnknownStore(0, false), Duration.ZERO))
                .isEqualTo(60);
        assertThat(seconds(new CheckVerdict.MissingAppName(), Duration.ZERO)).isEqualTo(60);
    }

    @Test
    void retryAfterIsOneSecondForAPartialThrottleOrAMissingLeader() {
        assertThat(seconds(held(0.5, Expiry.NEVER), Duration.ofHours(1))).isEqualTo(1);
        assertThat(seconds(new CheckVerdict.NoLeader(), Duration.ofHours(1))).isEqualTo(1);
    }
}
