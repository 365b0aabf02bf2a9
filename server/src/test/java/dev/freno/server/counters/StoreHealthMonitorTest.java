package dev.freno.server.counters;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.time.Moment;
import org.junit.jupiter.api.Test;

class StoreHealthMonitorTest {
    private static final Moment START = new Moment(0, 1_700_000_000_000L);

    private static Moment afterMillis(long millis) {
        return START.plusNanos(millis * 1_000_000);
    }

    @Test
    void secondsSinceLastHealthyUseTheMonotonicClock() {
        Moment wallClockSetBack = new Moment(afterMillis(8_999).nanos(), 0);
        assertThat(StoreHealthMonitor.secondsSinceLastHealthy(afterMillis(5_000), wallClockSetBack))
                .isEqualTo(3);
        assertThat(StoreHealthMonitor.secondsSinceLastHealthy(afterMillis(5_000), afterMillis(4_000)))
                .isZero();
    }
}
