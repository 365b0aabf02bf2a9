package dev.freno.server.counters;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.time.Moment;
import dev.freno.server.responses.LastAppCheck;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

class RecentAppsTest {
    private final AtomicReference<Moment> now = new AtomicReference<>(new Moment(1, 1_000_000_000L));
    private final RecentApps recent = new RecentApps(now::get);

    private void recordCheck(String app, String remote) {
        recent.recordCheck(app, remote, now.get());
    }

    private void advance(Duration by) {
        now.updateAndGet(moment -> moment.plusNanos(by.toNanos()));
    }

    @Test
    void newCheckUpdatesTheLastCheckTimeOfTheApp() {
        recordCheck("a", "10.0.0.1");
        advance(Duration.ofMinutes(3));
        assertThat(recent.lastChecksByClient(0)).containsEntry("a/10.0.0.1", new LastAppCheck(1_000_000, 3));

        recordCheck("a", "10.0.0.1");
        assertThat(recent.lastChecksByClient(0)).containsEntry("a/10.0.0.1", new LastAppCheck(1_000_180, 0));
    }

    @Test
    void reportOfTheLastMinutesOmitsOlderApps() {
        recordCheck("old", "h");
        advance(Duration.ofMinutes(10));
        recordCheck("new", "h");

        assertThat(recent.lastChecksByClient(10)).containsOnlyKeys("old/h", "new/h");
        assertThat(recent.lastChecksByClient(9)).containsOnlyKeys("new/h");
    }

    @Test
    void recentAppEntriesExpireAfterADay() {
        recordCheck("a", "h");
        advance(RecentApps.RETENTION.plusSeconds(1));

        assertThat(recent.lastChecksByClient(0)).isEmpty();
    }

    @Test
    void floodOfNewAppsDoesNotEvictAnAppThatChecksRegularly() {
        for (int i = 0; i < 3 * RecentApps.MAX_ENTRIES; i++) {
            recordCheck("flood-" + i, "h");
            if (i % 100 == 0) {
                recordCheck("regular", "h");
            }
        }

        assertThat(recent.lastChecksByClient(0))
                .hasSizeLessThanOrEqualTo(RecentApps.MAX_ENTRIES)
                .containsKey("regular/h");
    }

    @Test
    void newAppsAreAdmittedAtALimitedRateOnceTheListIsFull() {
        for (int i = 0; i < RecentApps.MAX_ENTRIES; i++) {
            recordCheck("old-" + i, "h");
        }
        recent.lastChecksByClient(0);
        for (int second = 0; second < 3; second++) {
            advance(Duration.ofSeconds(1));
            for (int i = 0; i < RecentApps.MAX_ADMISSIONS; i++) {
                recordCheck("flood-" + second + "-" + i, "h");
            }
            recordCheck("late", "h");
        }

        assertThat(recent.lastChecksByClient(0))
                .hasSizeLessThanOrEqualTo(RecentApps.MAX_ENTRIES)
                .doesNotContainKey("late/h");
    }

    @Test
    void clientAddressIsTruncatedAndSanitized() {
        recordCheck("a", "x".repeat(65) + "\n");
        recordCheck("a", "1.2.3.4,\u0001\u00e9");

        assertThat(recent.lastChecksByClient(0)).containsOnlyKeys("a/" + "x".repeat(64), "a/1.2.3.4,??");
    }

    @Test
    void lastCheckTimeOfAnAppCoversItsSubAppsAndAllAddresses() {
        recordCheck("Batch:archive", "10.0.0.1");
        advance(Duration.ofMinutes(3));
        recordCheck("batch:clean", "10.0.0.2");
        recordCheck("batch", "10.0.0.3");

        assertThat(recent.lastCheckSecondsByApp())
                .containsExactlyInAnyOrderEntriesOf(
                        Map.of("batch", 1_000_180L, "batch:archive", 1_000_000L, "batch:clean", 1_000_180L));

        for (int i = 0; i < RecentApps.MAX_ENTRIES; i++) {
            recordCheck("flood-" + i, "h");
        }
        assertThat(recent.lastCheckSecondsByApp()).isNull();
    }
}
