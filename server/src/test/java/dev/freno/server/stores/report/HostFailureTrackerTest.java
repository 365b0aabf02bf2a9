package dev.freno.server.stores.report;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.reading.MetricReading;
import dev.freno.core.reading.ProbeFailureKind;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.store.StoreKey;
import dev.freno.server.events.Event;
import dev.freno.server.stores.report.HostFailureTracker.HostMetric;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class HostFailureTrackerTest {
    private static final InstanceKey HOST = new InstanceKey("db1", 3306);
    private static final StoreKey MAIN = new StoreKey("mysql", "main");
    private static final HostMetric METRIC = new HostMetric(HOST, "default");
    private static final MetricReading.Failure DOWN = new MetricReading.Failure(ProbeFailureKind.CONNECT, "refused", 0);
    private static final MetricReading.Value UP = new MetricReading.Value(1, 3_000_000);
    private static final Event FAILS =
            new Event.HostProbeFailed(MAIN, HOST, "default", ProbeFailureKind.CONNECT, "refused");

    private final List<Event> events = new ArrayList<>();
    private final HostFailureTracker watch = new HostFailureTracker(events::add);

    @Test
    void hostFailureAndRecoveryAreEachPublishedOnce() {
        for (MetricReading reading : List.of(UP, UP, DOWN, DOWN, DOWN, UP, UP)) {
            watch.recordReading(MAIN, METRIC, reading);
        }
        assertThat(events).containsExactly(FAILS, new Event.HostRecovered(MAIN, HOST, "default", Duration.ofMillis(3)));
    }

    /**
     * Regression: "Host is blocked" was never published, because the failure of the authentication plugin that caused
     * it came first.
     */
    @Test
    void newReasonForARefusedLoginIsPublishedToo() {
        MetricReading.Failure method = new MetricReading.Failure(ProbeFailureKind.LOGIN_METHOD, "ed25519", 1_000_000);
        MetricReading.Failure barred = new MetricReading.Failure(ProbeFailureKind.BARRED, "Host is blocked", 2_000_000);
        for (MetricReading reading : List.of(DOWN, method, method, DOWN, method, barred, barred, UP)) {
            watch.recordReading(MAIN, METRIC, reading);
        }
        assertThat(events)
                .containsExactly(
                        FAILS,
                        new Event.HostProbeFailed(MAIN, HOST, "default", ProbeFailureKind.LOGIN_METHOD, "ed25519"),
                        new Event.HostProbeFailed(MAIN, HOST, "default", ProbeFailureKind.BARRED, "Host is blocked"),
                        new Event.HostRecovered(MAIN, HOST, "default", Duration.ofMillis(3)));
    }

    /**
     * Regression: a timeout during startup was the only failure ever published for a query that could never succeed.
     */
    @Test
    void otherNewFailureReasonsArePublishedAfterAQuietPeriod() {
        long later = HostFailureTracker.INITIAL_QUIET_PERIOD.toNanos();
        for (MetricReading reading : List.of(
                DOWN,
                new MetricReading.Failure(ProbeFailureKind.QUERY, "no such table", later - 1),
                new MetricReading.Failure(ProbeFailureKind.PARSE, "no row", later),
                new MetricReading.Failure(ProbeFailureKind.PARSE, "no row", 10 * later))) {
            watch.recordReading(MAIN, METRIC, reading);
        }
        assertThat(events)
                .containsExactly(
                        FAILS, new Event.HostProbeFailed(MAIN, HOST, "default", ProbeFailureKind.PARSE, "no row"));
    }

    @Test
    void removedHostsFailureIsForgotten() {
        watch.recordReading(MAIN, METRIC, DOWN);
        watch.retainHosts(List.of(), Set.of(METRIC.metric()));
        watch.recordReading(MAIN, METRIC, UP);
        assertThat(events).containsExactly(FAILS);
    }
}
