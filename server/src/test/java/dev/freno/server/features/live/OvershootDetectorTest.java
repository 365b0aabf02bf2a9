package dev.freno.server.features.live;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.check.CheckReason;
import dev.freno.core.check.MetricCheckResult;
import dev.freno.core.store.HostIgnoreRules;
import dev.freno.core.store.MetricSpec;
import dev.freno.core.store.MetricUnitKind;
import dev.freno.core.store.StoreKey;
import dev.freno.core.store.StoreSpec;
import dev.freno.core.store.TurnSettings;
import dev.freno.server.responses.AppAtWork;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class OvershootDetectorTest {
    private static final AppAtWork PLAIN = new AppAtWork("gh-ost", "mysql/main1", 0, null, "", "", 0, 0);

    private final OvershootDetector detector = new OvershootDetector();

    private static StoreSpec store(boolean foresight) {
        return new StoreSpec(
                new StoreKey("mysql", "main1"),
                List.of(new MetricSpec("lag", 1, 1, MetricUnitKind.AGE, foresight)),
                HostIgnoreRules.NONE);
    }

    private void recordLags(AppAtWork app, double... lags) {
        recordLags(List.of(app), lags);
    }

    private void recordLags(List<AppAtWork> apps, double... lags) {
        for (double lag : lags) {
            CheckReason reason = lag > 1 ? CheckReason.THRESHOLD_EXCEEDED : CheckReason.OK;
            detector.recordMetric(
                    store(false), new MetricCheckResult("lag", reason, lag, 1, null, 0, null), () -> apps, 0);
        }
    }

    @Test
    void repeatedOvershootGetsAdviceUntilItIsOldOrForesightIsOn() {
        recordLags(PLAIN, 0, 1.5, 4, 0, 3, 0);

        assertThat(detector.findAdvice(store(false), 0)).contains("gh-ost", "Foresight");
        assertThat(detector.findAdvice(store(true), 0)).isNull();
        assertThat(detector.findAdvice(store(false), Duration.ofMinutes(16).toNanos()))
                .isNull();
    }

    @Test
    void singleStallAndALagNearTheThresholdGetNoAdvice() {
        recordLags(PLAIN, 0, 3, 30, 300, 0, 1.2, 0, 1.3);

        assertThat(detector.findAdvice(store(false), 0)).isNull();
    }

    @Test
    void appsWithTurnsAndPausedAppsAreNotBlamed() {
        recordLags(new AppAtWork("purge", "mysql/main1", 8, 1.0, "", "", 0, 0), 0, 3, 0, 3);
        recordLags(new AppAtWork("gh-ost", "mysql/main1", 0, null, "PAUSE", "a pause", 0, 0), 0, 3, 0, 3);

        assertThat(detector.findAdvice(store(false), 0)).isNull();
    }

    /** Regression: many workers with plain checks overshot despite Foresight, and no report named the remedy. */
    @Test
    void overshootDespiteForesightGetsTheAdviceOfTurnAppsUntilItIsFollowed() {
        recordLags(new AppAtWork("archiver", "mysql/main1", 0, null, "BACKLOG", "", 0, 0), 0, 4, 0, 3);
        StoreSpec store = store(true);
        var followed = new StoreSpec.CheckPolicy(
                List.of(), null, false, new TurnSettings(TurnSettings.Mode.ON, Set.of("archiver")));

        assertThat(detector.findAdvice(store, 0)).contains("add \"archiver\" to the store's TurnApps");
        assertThat(detector.findAdvice(
                        new StoreSpec(store.key(), store.metrics(), HostIgnoreRules.NONE, 0, followed), 0))
                .isNull();
    }

    /** Regression: the advice named only the app that comes first in the alphabet. */
    @Test
    void adviceNamesAllAppsWithoutTurns() {
        List<AppAtWork> apps = List.of(
                new AppAtWork("cleanup", "mysql/main1", 0, null, "", "", 0, 0),
                new AppAtWork("audit", "mysql/main1", 0, null, "", "", 0, 0));
        recordLags(apps, 0, 4, 0, 3);

        assertThat(detector.findAdvice(store(true), 0))
                .contains("audit and cleanup", "the app that writes most")
                .doesNotContain("\"audit\"");
    }
}
