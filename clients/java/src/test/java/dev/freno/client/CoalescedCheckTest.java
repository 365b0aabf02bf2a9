package dev.freno.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CoalescedCheckTest {
    /**
     * The third case is a regression: a job kept writing on a cached permission for 250 ms while a replica fell behind.
     */
    @ParameterizedTest
    @CsvSource({"0.02, 0.02, 250", "0.05, 0.05, 250", "0.2, 0.2, 50", "0.4, 0.9, 50", "0.96, 0.96, 20", "0.99, 0.99, 0"
    })
    void permissionIsCachedOnlyBrieflyWhenTheReplicaMayBeFallingBehind(double value, double load, long millis) {
        Answer permission = Answer.of(
                CheckRequest.forWrite("a", "mysql/m", false),
                200,
                "{\"StatusCode\":200,\"Value\":%s,\"Threshold\":1,\"Reason\":\"OK\",\"AgeMillis\":20,\"Load\":%s}"
                        .formatted(value, load));

        assertThat(Duration.ofNanos(CoalescedCheck.answerCacheNanos(permission)).toMillis())
                .isBetween(millis - 1, millis);
    }
}
