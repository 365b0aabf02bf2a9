package dev.freno.server.features.live;

import dev.freno.core.check.CheckReason;
import dev.freno.core.check.MetricCheckResult;
import dev.freno.core.rules.AppName;
import dev.freno.core.store.MetricSpec;
import dev.freno.core.store.StoreSpec;
import dev.freno.core.store.TurnSettings;
import dev.freno.server.counters.WaitCause;
import dev.freno.server.events.EventText;
import dev.freno.server.responses.AppAtWork;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Detects that jobs with plain checks drive a store's lag far above its threshold, which {@code Foresight} or
 * {@code TurnApps} would prevent. Such jobs overshoot again after each refusal, unlike a replica that has stopped once.
 * Not thread-safe.
 */
final class OvershootDetector {
    /** The lag that counts as an overshoot, as a multiple of the threshold. */
    private static final double OVERSHOOT_RATIO = 2;

    private static final long REMEMBERED_NANOS = Duration.ofMinutes(15).toNanos();

    private boolean isAboveThreshold;

    /** The apps that were writing when the lag passed the threshold; empty once that overshoot is counted. */
    private List<String> suspectedApps = List.of();

    private @Nullable Overshoot previous;
    private @Nullable Overshoot latest;

    private record Overshoot(List<String> apps, long atNanos) {}

    /** @param apps supplies the store's apps, and is called only when the lag passes the threshold */
    void recordMetric(StoreSpec store, MetricCheckResult finding, Supplier<List<AppAtWork>> apps, long nowNanos) {
        boolean wasAboveThreshold = isAboveThreshold;
        isAboveThreshold = finding.reason() == CheckReason.THRESHOLD_EXCEEDED
                && finding.threshold() > 0
                && store.metrics().stream()
                        .anyMatch(metric -> metric.name().equals(finding.metric()) && metric.isTimeLagMetric());
        if (isAboveThreshold && !wasAboveThreshold) {
            suspectedApps = apps.get().stream()
                    .filter(OvershootDetector::writesWithoutTurns)
                    .map(AppAtWork::app)
                    .sorted()
                    .toList();
        }
        if (isAboveThreshold && !suspectedApps.isEmpty() && finding.valueRatio() >= OVERSHOOT_RATIO) {
            previous = latest;
            latest = new Overshoot(suspectedApps, nowNanos);
            suspectedApps = List.of();
        }
    }

    private static boolean writesWithoutTurns(AppAtWork app) {
        boolean isHeldByRule =
                !app.cause().isEmpty() && WaitCause.Kind.valueOf(app.cause()).isRule();
        return app.turnShare() == null && app.silentSeconds() == 0 && !isHeldByRule;
    }

    /** Returns advice without a final full stop after two recent overshoots, and otherwise null. */
    @Nullable String findAdvice(StoreSpec store, long nowNanos) {
        if (previous == null || latest == null || nowNanos - previous.atNanos() > REMEMBERED_NANOS) {
            return null;
        }
        String remedy = findRemedy(store, latest.apps());
        return remedy == null
                ? null
                : "its lag has repeatedly passed twice the threshold while " + EventText.describeApps(latest.apps())
                        + " asked without taking turns. " + remedy;
    }

    private static @Nullable String findRemedy(StoreSpec store, List<String> apps) {
        if (store.metrics().stream().noneMatch(MetricSpec::foresight)) {
            return "Set \"Foresight\": true for the store, or leave out --no-foresight,"
                    + " so that freno paces such jobs by the replicas' backlog";
        }
        TurnSettings turns = store.policy().turns();
        boolean hasAppToAdd = apps.stream()
                .anyMatch(app ->
                        !isGhOst(app) && AppName.selfAndAncestors(app).stream().noneMatch(turns.apps()::contains));
        if (!hasAppToAdd || turns.mode() == TurnSettings.Mode.OFF) {
            return null;
        }
        boolean isOnlyApp = apps.size() == 1;
        return "If " + (isOnlyApp ? "that app" : "the app that writes most")
                + " checks once before each chunk, and can wait 10 s for an answer, add "
                + (isOnlyApp ? "\"" + AppName.withoutJobId(apps.getFirst()) + "\"" : "its name")
                + " to the store's TurnApps in a configuration file. Do not add gh-ost";
    }

    /** gh-ost keeps writing while its check is delayed, so {@code TurnApps} would make its lag worse. */
    private static boolean isGhOst(String app) {
        return AppName.normalize(app).matches(".*gh[-_]?ost.*");
    }
}
