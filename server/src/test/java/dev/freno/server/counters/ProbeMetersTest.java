package dev.freno.server.counters;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.reading.ProbeFailureKind;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class ProbeMetersTest {
    @Test
    void probeTotalIncludesSuccessfulAndFailedProbes() {
        ProbeMeters meters = new ProbeMeters();
        AtomicLong heard = new AtomicLong();
        meters.latency().setListener(heard::addAndGet);

        meters.countSuccess(7);
        meters.countFailure(ProbeFailureKind.CONNECT);

        assertThat(heard).hasValue(7);
        assertThat(CollectedMetrics.collect(meters::writeMetrics))
                .containsEntry("freno_probes_total", 2.0)
                .containsEntry("freno_probe_failures_total.connect", 1.0);
    }
}
