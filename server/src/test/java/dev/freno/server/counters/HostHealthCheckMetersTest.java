package dev.freno.server.counters;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;

class HostHealthCheckMetersTest {
    private final HostHealthCheckMeters meters = new HostHealthCheckMeters();

    private Map<String, Double> numbers() {
        return CollectedMetrics.collect(meters::writeMetrics);
    }

    @Test
    void hostHealthChecksAreCountedByOutcome() {
        meters.countAnswered(404);
        meters.countAnswered(200);
        meters.countAnswered(200);
        meters.countFailed();
        meters.countSkipped(3);
        assertThat(numbers())
                .containsExactlyInAnyOrderEntriesOf(Map.of(
                        "freno_host_checks_total.200", 2.0,
                        "freno_host_checks_total.404", 1.0,
                        "freno_host_checks_total.error", 1.0,
                        "freno_host_checks_total.other", 0.0,
                        "freno_host_checks_total.skip", 3.0));
    }

    @Test
    void httpStatusesBeyondTheLimitAreCountedAsOther() {
        for (int status = 0; status < 2 * HostHealthCheckMeters.MAX_STATUSES; status++) {
            meters.countAnswered(status);
        }
        meters.countAnswered(0);
        assertThat(numbers())
                .hasSize(HostHealthCheckMeters.MAX_STATUSES + 3)
                .containsEntry("freno_host_checks_total.0", 2.0)
                .containsEntry("freno_host_checks_total.other", (double) HostHealthCheckMeters.MAX_STATUSES);
    }
}
