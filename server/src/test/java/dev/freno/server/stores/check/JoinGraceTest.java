package dev.freno.server.stores.check;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.reading.HostReading;
import dev.freno.core.reading.HostStatus;
import dev.freno.core.reading.MetricAggregate;
import dev.freno.core.store.InstanceKey;
import dev.freno.server.stores.check.MetricState.NewHostGracePeriods;
import org.junit.jupiter.api.Test;

class JoinGraceTest {
    private static final InstanceKey HOST = new InstanceKey("a", 3306);
    private static final long GRACE = 1_000_000_000_000L;
    private static final long ABSENCE = NewHostGracePeriods.MIN_ABSENCE.toNanos();

    private final NewHostGracePeriods newcomers = new NewHostGracePeriods(GRACE, 5);

    private static HostReading host(InstanceKey key, long sinceNanos) {
        return new HostReading(key, HostStatus.COUNTED, sinceNanos, null);
    }

    private HostReading join(long nanos) {
        return newcomers.applyGracePeriod(host(HOST, nanos), true);
    }

    private void collect(double value) {
        newcomers.recordAggregate(new MetricAggregate.HighestValue(value, HOST, 0, 0));
    }

    @Test
    void hostGetsNoGracePeriodBeforeTheMetricWasEverHealthy() {
        collect(5.1);
        newcomers.recordAggregate(MetricAggregate.NO_HOSTS);
        newcomers.recordAggregate(MetricAggregate.NOT_COLLECTED);
        assertThat(join(7).graceUntilNanos()).isEqualTo(HostReading.NO_GRACE);
    }

    /** It suffices that the store was healthy once, even if it is lagging when the host joins. */
    @Test
    void hostGetsTheFullGracePeriodOnceTheMetricWasHealthy() {
        collect(5);
        collect(600);
        assertThat(join(7).graceUntilNanos()).isEqualTo(7 + GRACE);
    }

    @Test
    void hostGetsNoGracePeriodUnlessOneIsConfigured() {
        NewHostGracePeriods none = new NewHostGracePeriods(0, 5);
        none.recordAggregate(new MetricAggregate.HighestValue(0, HOST, 0, 0));
        assertThat(none.applyGracePeriod(host(HOST, 7), true).graceUntilNanos()).isEqualTo(HostReading.NO_GRACE);
        none.recordRemovedHost(host(HOST, 7), 8);
        assertThat(none.removedHostCount()).isZero();
    }

    /** A flapping inventory must not exclude a lagging host forever by renewing its grace period. */
    @Test
    void brieflyAbsentHostResumesItsOldGracePeriod() {
        collect(1);
        HostReading first = join(0);
        newcomers.recordRemovedHost(first, 10);
        HostReading again = join(10 + ABSENCE);
        assertThat(again.graceUntilNanos()).isEqualTo(GRACE);
        newcomers.recordRemovedHost(again.withGracePeriodEnd(HostReading.NO_GRACE), ABSENCE + 20);
        assertThat(join(ABSENCE + 30).graceUntilNanos()).isEqualTo(HostReading.NO_GRACE);
    }

    @Test
    void longAbsentHostGetsANewGracePeriod() {
        collect(1);
        newcomers.recordRemovedHost(join(0), 10);
        assertThat(join(11 + ABSENCE).graceUntilNanos()).isEqualTo(11 + ABSENCE + GRACE);
    }

    @Test
    void removedHostIsForgottenAfterTheAbsenceLimit() {
        newcomers.recordRemovedHost(host(new InstanceKey("b", 1), 0), 0);
        newcomers.recordRemovedHost(host(new InstanceKey("c", 1), 0), ABSENCE);
        assertThat(newcomers.removedHostCount()).isEqualTo(2);
        newcomers.recordRemovedHost(host(HOST, 0), ABSENCE + 1);
        assertThat(newcomers.removedHostCount()).isEqualTo(2);
    }

    @Test
    void onlyTheMostRecentlyRemovedHostsAreRemembered() {
        collect(1);
        for (int i = 0; i <= NewHostGracePeriods.MAX_REMEMBERED; i++) {
            newcomers.recordRemovedHost(host(new InstanceKey("h" + i, 1), 0), 1);
        }
        assertThat(newcomers.removedHostCount()).isEqualTo(NewHostGracePeriods.MAX_REMEMBERED);
        assertThat(newcomers
                        .applyGracePeriod(host(new InstanceKey("h0", 1), 2), true)
                        .graceUntilNanos())
                .isEqualTo(2 + GRACE);
        assertThat(newcomers
                        .applyGracePeriod(host(new InstanceKey("h1", 1), 2), true)
                        .graceUntilNanos())
                .isEqualTo(HostReading.NO_GRACE);
    }
}
