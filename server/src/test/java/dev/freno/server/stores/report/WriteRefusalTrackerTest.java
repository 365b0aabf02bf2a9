package dev.freno.server.stores.report;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.check.CheckReason;
import dev.freno.core.check.MetricCheckResult;
import dev.freno.core.store.HostIgnoreRules;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.store.MetricSpec;
import dev.freno.core.store.MetricUnitKind;
import dev.freno.core.store.StoreKey;
import dev.freno.core.store.StoreSpec;
import dev.freno.server.events.Event;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class WriteRefusalTrackerTest {
    private static final StoreKey MAIN = new StoreKey("mysql", "main");
    private static final StoreSpec SPEC = new StoreSpec(
            MAIN, List.of(new MetricSpec("default", 1, 1, MetricUnitKind.AGE, false)), HostIgnoreRules.NONE);
    private static final MetricCheckResult BEHIND = finding(CheckReason.THRESHOLD_EXCEEDED, 2);
    private static final MetricCheckResult FINE = finding(CheckReason.OK, 0.5);

    private final List<Event> events = new ArrayList<>();
    private final WriteRefusalTracker watch = new WriteRefusalTracker(events::add);

    private static MetricCheckResult finding(CheckReason reason, double value) {
        return new MetricCheckResult("default", reason, value, 1, new InstanceKey("db1", 3306), 0, null);
    }

    private void observe(MetricCheckResult finding, long millis) {
        watch.recordCheckResult(
                SPEC, finding, null, true, Duration.ofMillis(millis).toNanos());
    }

    @Test
    void refusalIsPublishedImmediatelyAndItsEndAfterAStableSecond() {
        observe(FINE, 0);
        observe(BEHIND, 100);
        observe(BEHIND, 200);
        assertThat(events).containsExactly(new Event.StoreRefusesWrites(MAIN, BEHIND, "s"));

        observe(FINE, 400);
        observe(FINE, 1_399);
        assertThat(events).hasSize(1);
        assertThat(watch.nextEventDueNanos()).isEqualTo(Duration.ofMillis(1_400).toNanos());

        observe(FINE, 1_400);
        observe(FINE, 9_000);
        assertThat(events.subList(1, events.size()))
                .containsExactly(new Event.StoreAllowsWrites(MAIN, Duration.ofMillis(300)));
        assertThat(watch.nextEventDueNanos()).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void storeFlappingAroundItsThresholdPublishesOneRefusal() {
        for (int i = 0; i < 100; i++) {
            observe(i % 2 == 0 ? BEHIND : FINE, i * 50L);
        }
        assertThat(events).containsExactly(new Event.StoreRefusesWrites(MAIN, BEHIND, "s"));
    }

    @Test
    void brieflyUncollectedMetricPublishesNothing() {
        observe(finding(CheckReason.NOT_COLLECTED_YET, 0), 0);
        observe(FINE, 100);
        assertThat(events).isEmpty();
    }

    /**
     * Regression: no event or webhook reported a store that refused writes forever because a metric was never
     * collected.
     */
    @Test
    void metricUncollectedForTenSecondsPublishesARefusal() {
        MetricCheckResult missing = finding(CheckReason.NOT_COLLECTED_YET, 0);
        observe(missing, 500);
        assertThat(watch.nextEventDueNanos())
                .isEqualTo(Duration.ofMillis(10_500).toNanos());
        observe(missing, 10_499);
        assertThat(events).isEmpty();
        observe(missing, 10_500);
        observe(missing, 20_000);
        assertThat(events).containsExactly(new Event.StoreRefusesWrites(MAIN, missing, "s"));
        assertThat(events.getFirst().text()).isEqualTo("mysql/main refuses writes: not collected yet");
        observe(FINE, 21_000);
        observe(FINE, 22_000);
        assertThat(events.getLast()).isEqualTo(new Event.StoreAllowsWrites(MAIN, Duration.ofMillis(20_500)));
    }

    /** Regression: an event stayed due, so the store was evaluated again on every tick. */
    @Test
    void republishingWhileARefusalEndsLeavesNoEventPending() {
        observe(BEHIND, 0);
        observe(FINE, 100);
        watch.republishRefusalEvent();
        observe(FINE, 200);
        assertThat(watch.nextEventDueNanos()).isEqualTo(Long.MAX_VALUE);
    }
}
