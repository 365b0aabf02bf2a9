package dev.freno.change.watch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.change.session.GaveWayException;
import dev.freno.change.sql.SqlFailure;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class GiveWayPolicyTest {
    private final GiveWayPolicy policy = new GiveWayPolicy();

    /** Regression: beside a view that was refreshed every few seconds, a job cancelled its count without end. */
    @Test
    void jobWithoutProgressLetsOthersWaitLongerAndThenFails() {
        List<Long> waits = new ArrayList<>();
        do {
            waits.add(policy.allowedWait().toSeconds());
        } while (policy.recordCancellation(Duration.ofMinutes(waits.size()).toNanos()) && waits.size() < 100);
        assertThat(waits).containsExactly(0L, 0L, 0L, 2L, 4L, 8L);
        assertThat(SqlFailure.of(GaveWayException.tooOften()).kind()).isEqualTo(SqlFailure.Kind.FINAL);
    }

    @Test
    void migrationsWithManyStatementsNeverWaitForAJobThatMakesProgressBetweenThem() {
        for (int hour = 0; hour < 10; hour++) {
            for (int second = 0; second < 10; second++) {
                assertThat(policy.allowedWait()).isZero();
                assertThat(policy.recordCancellation(
                                Duration.ofHours(hour).plusSeconds(second).toNanos()))
                        .isTrue();
            }
            policy.recordProgress();
        }
    }
}
