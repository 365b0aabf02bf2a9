package dev.freno.server.stores.probe;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.reading.MetricReading.Failure;
import dev.freno.core.reading.MetricReading.Value;
import dev.freno.core.reading.ProbeFailureKind;
import dev.freno.core.store.MetricSpec;
import dev.freno.core.store.MetricUnitKind;
import dev.freno.server.config.StoreConfig.ProbeSettings;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class ProbeScheduleTest {
    private static final long MILLI = 1_000_000;
    private static final long INTERVAL = 50 * MILLI;
    /** A time well after a server's first second, during which it is probed at every interval. */
    private static final long LATER = 5_000 * MILLI;

    private double lowestAsked = Double.POSITIVE_INFINITY;
    private boolean isLoadRequested;
    private ProbeSchedule schedule = schedule(MetricUnitKind.AGE, false, Duration.ZERO);

    private ProbeSchedule schedule(MetricUnitKind measure, boolean foresight, Duration cache) {
        MetricSpec metric = new MetricSpec("default", 1, LATER, measure, foresight);
        ProbeSettings settings = new ProbeSettings(
                Duration.ofNanos(INTERVAL), Duration.ofMillis(500), cache, Duration.ofSeconds(1), Duration.ZERO);
        return new ProbeSchedule(List.of(metric), settings, _ -> lowestAsked);
    }

    /** Returns the delay until the next probe, after a probe that returned this value immediately. */
    private long waits(double value, long atNanos) {
        schedule.scheduleAfterProbe(0, new Value(value, atNanos), atNanos, atNanos, INTERVAL, isLoadRequested);
        return schedule.nextProbeDueNanos(0) - atNanos;
    }

    private long settledWaits(double value) {
        waits(value, 0);
        return waits(value, LATER);
    }

    @Test
    void newServerIsProbedAtEveryIntervalAtFirst() {
        assertThat(waits(0, 0)).isEqualTo(INTERVAL);
        assertThat(waits(0, 500 * MILLI)).isEqualTo(INTERVAL);
        assertThat(waits(0, 1_100 * MILLI)).isEqualTo(500 * MILLI);
    }

    /** Regression: a job made freno probe a primary without replicas 20 times a second, for a lag that is always 0. */
    @Test
    void clientThatRequestsTheLoadCausesFrequentProbesOnlyWhereTheLagHasATrend() {
        isLoadRequested = true;
        assertThat(settledWaits(0)).isEqualTo(INTERVAL);

        schedule.scheduleAfterProbe(0, new Value(0, LATER), LATER, LATER, INTERVAL, false);
        assertThat(schedule.nextProbeDueNanos(0) - LATER).isEqualTo(500 * MILLI);
    }

    @Test
    void lagNearOrAboveTheThresholdIsProbedAtEveryInterval() {
        assertThat(settledWaits(0.3)).isEqualTo(INTERVAL);
        assertThat(settledWaits(5)).isEqualTo(INTERVAL);
    }

    @Test
    void probeComesEarlyIfTheLagCouldReachTheThresholdBeforeTheNextInterval() {
        assertThat(settledWaits(0.96)).isEqualTo(20 * MILLI);
    }

    @Test
    void lowerThresholdRequestedByAClientShortensTheProbeInterval() {
        lowestAsked = 0.2;
        assertThat(settledWaits(0)).isEqualTo(100 * MILLI);
    }

    @Test
    void probeIntervalIsNotExtendedIfAMetricCanRiseSuddenly() {
        schedule = schedule(MetricUnitKind.NUMBER, false, Duration.ZERO);
        assertThat(settledWaits(0)).isEqualTo(INTERVAL);

        schedule = schedule(MetricUnitKind.AGE, false, Duration.ZERO);
        schedule.scheduleAfterProbe(0, new Value(0, 0), 0, 0, INTERVAL, false);
        schedule.scheduleAfterProbe(0, new Value(0, LATER, true, null), LATER, LATER, INTERVAL, false);
        assertThat(schedule.nextProbeDueNanos(0) - LATER).as("what may jump").isEqualTo(INTERVAL);
    }

    @Test
    void foresightAloneDoesNotMakeProbesMoreFrequent() {
        schedule = schedule(MetricUnitKind.AGE, true, Duration.ZERO);
        assertThat(settledWaits(0)).isEqualTo(500 * MILLI);
    }

    @Test
    void slowProbeSkipsMissedIntervalsAndStaysOnSchedule() {
        schedule.scheduleAfterProbe(0, new Value(0.5, 0), 0, 120 * MILLI, INTERVAL, false);
        assertThat(schedule.nextProbeDueNanos(0)).isEqualTo(3 * INTERVAL);
    }

    @Test
    void failedProbeIsNotCached() {
        schedule = schedule(MetricUnitKind.NUMBER, false, Duration.ofSeconds(2));
        assertThat(settledWaits(0)).isEqualTo(2_000 * MILLI);
        schedule.probeAt(0);
        assertThat(schedule.nextProbeDueNanos(0)).isEqualTo(LATER + 2_000 * MILLI);
        assertThat(schedule.isReadingCached(0, LATER)).isTrue();
        schedule.scheduleAfterProbe(0, new Failure(ProbeFailureKind.QUERY, "", LATER), LATER, LATER, INTERVAL, false);
        assertThat(schedule.nextProbeDueNanos(0) - LATER).isEqualTo(INTERVAL);
        assertThat(schedule.isReadingCached(0, LATER)).isFalse();
    }

    /** Writes were refused until the cache ended, long after the replica had caught up. */
    @Test
    void lagAboveTheThresholdIsNotCached() {
        schedule = schedule(MetricUnitKind.AGE, false, Duration.ofSeconds(5));
        assertThat(settledWaits(1.1)).isEqualTo(INTERVAL);
        assertThat(schedule.isReadingCached(0, LATER)).isFalse();
        schedule = schedule(MetricUnitKind.NUMBER, false, Duration.ofSeconds(5));
        assertThat(settledWaits(1.1)).as("another metric").isEqualTo(5_000 * MILLI);
    }

    /** Regression: a cached lag needed a refresh before its cache expired, but the cache prevented the probe. */
    @Test
    void cachedLagExpiresBeforeItCouldExceedTheThreshold() {
        schedule = schedule(MetricUnitKind.AGE, false, Duration.ofSeconds(5));
        assertThat(waits(0.1, 0)).isEqualTo(675 * MILLI);
        assertThat(schedule.isReadingCached(0, 674 * MILLI)).isTrue();
        assertThat(schedule.isReadingCached(0, 675 * MILLI)).isFalse();

        schedule.scheduleAfterProbe(0, new Value(0.1, LATER), LATER, LATER, 20 * INTERVAL, false);
        assertThat(schedule.nextProbeDueNanos(0) - LATER).as("on standby").isEqualTo(1_000 * MILLI);
        schedule.probeAt(LATER + 10 * MILLI);
        assertThat(schedule.nextProbeDueNanos(0) - LATER).as("when it leads").isEqualTo(675 * MILLI);
    }
}
