package dev.freno.core.reading;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.reading.MetricReading.Failure;
import dev.freno.core.reading.MetricReading.Value;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.store.MetricSpec;
import dev.freno.core.store.MetricUnitKind;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class HostReadingTest {
    private static final InstanceKey HOST = new InstanceKey("h", 1);
    private static final long FRESHNESS = 100;
    private static final double THRESHOLD = 5;
    private static final MetricSpec METRIC = new MetricSpec("lag", THRESHOLD, FRESHNESS);

    private static HostReading joinedAt(long sinceNanos, long graceUntilNanos) {
        return new HostReading(HOST, HostStatus.COUNTED, sinceNanos, null, graceUntilNanos, null);
    }

    @Test
    void changingReadingOrStatusPreservesTheOtherFields() {
        HostReading host = joinedAt(5, 70);
        MetricReading high = new Value(6, 8);
        assertThat(host.withStatus(HostStatus.COUNTED)).isSameAs(host);
        assertThat(host.withReading(high, METRIC).withStatus(HostStatus.SKIPPED))
                .isEqualTo(new HostReading(HOST, HostStatus.SKIPPED, 5, high, 70, null));
    }

    /** A value that equals the threshold is within it. */
    @Test
    void valueWithinTheThresholdEndsTheGracePeriodPermanently() {
        HostReading within = joinedAt(5, 70).withReading(new Value(THRESHOLD, 6), METRIC);
        assertThat(within.graceUntilNanos()).isEqualTo(HostReading.NO_GRACE);
        assertThat(within.withReading(new Value(600, 7), METRIC).newHostExclusionReason(FRESHNESS, 8))
                .isNull();
    }

    @Test
    void failedProbeDoesNotEndTheGracePeriod() {
        assertThat(joinedAt(5, 70)
                        .withReading(new Failure(ProbeFailureKind.QUERY, "", 6), METRIC)
                        .graceUntilNanos())
                .isEqualTo(70);
    }

    @Test
    void newHostWithoutAReadingIsExcludedUntilItsDeadlineOrGracePeriodEnds() {
        assertThat(joinedAt(5, HostReading.NO_GRACE).newHostExclusionReason(FRESHNESS, 105))
                .isEqualTo(NewHostExclusionReason.FIRST_READING);
        assertThat(joinedAt(5, HostReading.NO_GRACE).newHostExclusionReason(FRESHNESS, 106))
                .isNull();
        assertThat(joinedAt(5, 300).newHostExclusionReason(FRESHNESS, 300))
                .isEqualTo(NewHostExclusionReason.FIRST_READING);
        assertThat(joinedAt(5, 300).newHostExclusionReason(FRESHNESS, 301)).isNull();
    }

    @Test
    void newHostAboveTheThresholdIsExcludedDuringItsGracePeriod() {
        HostReading high = joinedAt(5, 300).withReading(new Value(600, 6), METRIC);
        assertThat(high.newHostExclusionReason(FRESHNESS, 300)).isEqualTo(NewHostExclusionReason.GRACE);
        assertThat(high.status(FRESHNESS, 300)).isEqualTo(HostStatus.JOINING);
        assertThat(high.newHostExclusionReason(FRESHNESS, 301)).isNull();
        assertThat(high.status(FRESHNESS, 301)).isEqualTo(HostStatus.COUNTED);
    }

    /** Regression: reports showed the host as waiting for an HTTP check, even in stores without HTTP checks. */
    @Test
    void newHostIsExcludedFromAPrimaryMetricUntilThePrimaryIsIdentified() {
        MetricSpec load = new MetricSpec(
                "load", THRESHOLD, FRESHNESS, MetricUnitKind.NUMBER, false, MetricSpec.ProbeTarget.PRIMARY);
        HostReading host = joinedAt(5, HostReading.NO_GRACE).withStatus(HostStatus.JOINING);
        assertThat(host.newHostExclusionReason(load, 1_000)).isEqualTo(NewHostExclusionReason.PRIMARY);
        assertThat(host.newHostExclusionReason(METRIC, 1_000)).isEqualTo(NewHostExclusionReason.FIRST_HTTP_CHECK);
    }

    @Test
    void newHostIsExcludedUntilItsFirstHttpCheck() {
        HostReading unchecked = joinedAt(5, HostReading.NO_GRACE)
                .withReading(new Value(1, 6), METRIC)
                .withStatus(HostStatus.JOINING);
        assertThat(unchecked.newHostExclusionReason(FRESHNESS, 1_000_000))
                .isEqualTo(NewHostExclusionReason.FIRST_HTTP_CHECK);
        assertThat(unchecked.withStatus(HostStatus.COUNTED).newHostExclusionReason(FRESHNESS, 7))
                .isNull();
    }

    /** A host that is skipped, ignored or failing its HTTP check is reported as such, even during its grace period. */
    @ParameterizedTest
    @EnumSource(names = {"SKIPPED", "IGNORED", "HTTP_CHECK_404"})
    void excludedStatusTakesPrecedenceOverJoining(HostStatus out) {
        HostReading host = joinedAt(5, 300).withStatus(out);
        assertThat(host.status(FRESHNESS, 6)).isEqualTo(out);
        assertThat(host.newHostExclusionReason(FRESHNESS, 6)).isNull();
    }
}
