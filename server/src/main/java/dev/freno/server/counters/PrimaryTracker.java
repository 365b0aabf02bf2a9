package dev.freno.server.counters;

import dev.freno.core.primary.PrimaryLoad;
import dev.freno.server.events.DurationText;
import dev.freno.server.events.EventText;
import dev.freno.server.responses.AppAtWork;
import java.time.Duration;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Follows the load of one primary, to report each lasting overload once, and to give advice. Not thread-safe. */
final class PrimaryTracker {
    /** Pacing drains a queue sooner, so an overload of this length needs an operator. */
    private static final int LASTING_SECONDS = 30;

    /** An overload that returns within this time is the same incident, and causes no second event. */
    private static final long CALM_NANOS = Duration.ofMinutes(1).toNanos();

    /** A job that waits for a lock sends no check, and the queue behind that lock can take this long to build up. */
    static final int QUEUE_BUILDUP_SECONDS = 30;

    /** The alert outlasts a shorter gap, as after missed counts, when the time of an overload starts anew. */
    private static final int CALM_SAMPLES = 5;

    /** A stalled primary may be too slow for a count, so the alert outlasts missing counts for this time. */
    private static final long UNCOUNTED_NANOS = Duration.ofMinutes(10).toNanos();

    /** A job regains its speed within about this time after a surge. */
    private static final int LONG_HOLD_SECONDS = 60;

    /** An operator who is called to an overload should still find the advice. */
    private static final long ADVICE_NANOS = Duration.ofMinutes(15).toNanos();

    private static final String SET_CAPACITY =
            "Set --capacity, or the store's Capacity, to the number of sessions that the primary can serve at once";

    private static final String FIND_LOCK =
            "The sessions stay high. Look for a lock or a slow query on the primary, also among the sessions of jobs";

    private static final String RAISE_ONLY_IF_FAST = "Raise the capacity only if the application is as fast as usual";

    private final CapacityDiagnosis diagnosis = new CapacityDiagnosis();
    private boolean hasLastingOverload;
    private boolean isReported;
    private long overloadedAtNanos;
    private int calmSamples;

    /** The apps that sent plain checks during the latest overload that had any. A count does not show whose sessions it has. */
    private final SortedSet<String> plainApps = new TreeSet<>();

    private long plainAppAtNanos;

    /** Whether an app sent plain checks at the time of the latest count. */
    private boolean hasPlainApps;

    /**
     * Returns whether an overload must be reported now.
     *
     * @param counted the load by which the gate decides; null without a fresh count
     */
    boolean recordSample(@Nullable PrimaryLoad counted, List<AppAtWork> apps, long nowNanos) {
        if (counted != null) {
            hasPlainApps = apps.stream().anyMatch(PrimaryTracker::sendsPlainChecks);
            diagnosis.recordSample(counted, hasPlainApps, nowNanos);
        }
        PrimaryLoad load = counted == null ? null : correctLoad(counted, nowNanos);
        if (load == null || !load.isOverloaded()) {
            calmSamples = load == null ? 0 : Math.min(CALM_SAMPLES, calmSamples + 1);
            hasLastingOverload &= calmSamples < CALM_SAMPLES && nowNanos - overloadedAtNanos < UNCOUNTED_NANOS;
            return false;
        }
        if (!hasLastingOverload && nowNanos - overloadedAtNanos > CALM_NANOS) {
            isReported = false;
        }
        calmSamples = 0;
        overloadedAtNanos = nowNanos;
        recordPlainApps(apps, nowNanos);
        hasLastingOverload |= load.overloadedSeconds() >= LASTING_SECONDS
                && !listInvolvedApps(load, apps).isEmpty();
        boolean isNew = hasLastingOverload && !isReported;
        isReported |= isNew;
        return isNew;
    }

    /** Keeps an app that was throttled meanwhile, whose queue would otherwise be blamed on the remaining apps. */
    private void recordPlainApps(List<AppAtWork> apps, long nowNanos) {
        for (AppAtWork app : apps) {
            if (sendsPlainChecks(app)) {
                if (nowNanos - plainAppAtNanos > CALM_NANOS) {
                    plainApps.clear();
                }
                if (plainApps.size() < CheckCounters.MAX_APPS) {
                    plainApps.add(app.app());
                }
                plainAppAtNanos = nowNanos;
            }
        }
    }

    /** Returns the sorted names of the apps that have asked during the overload, or while its queue built up. */
    static List<String> listInvolvedApps(PrimaryLoad load, List<AppAtWork> apps) {
        return apps.stream()
                .filter(app -> app.silentSeconds() + AppAtWork.ROUNDED_SECONDS
                        <= load.overloadedSeconds() + QUEUE_BUILDUP_SECONDS)
                .map(AppAtWork::app)
                .sorted()
                .toList();
    }

    private static boolean sendsPlainChecks(AppAtWork app) {
        boolean isHeldByRule =
                !app.cause().isEmpty() && WaitCause.Kind.valueOf(app.cause()).isRule();
        return app.turnShare() == null && app.workers() == 0 && app.silentSeconds() == 0 && !isHeldByRule;
    }

    /** Returns whether an overload that involves a job has lasted for half a minute, and has not ended since. */
    boolean hasLastingOverload() {
        return hasLastingOverload;
    }

    /** Returns the load that all reports show, given the load by which the primary's gate decides. */
    PrimaryLoad correctLoad(PrimaryLoad counted, long nowNanos) {
        return diagnosis.correctLoad(counted, nowNanos);
    }

    /**
     * Returns what an operator should do, without a final full stop; null if there is nothing to do. freno does not see
     * the application's latency, so the advice to raise a capacity always depends on it.
     *
     * @param load a result of {@link #correctLoad}
     */
    @Nullable String findAdvice(PrimaryLoad load, long nowNanos) {
        return load.capacity() > 0 ? adviseWithCapacity(load, nowNanos) : adviseWithoutCapacity(load, nowNanos);
    }

    private @Nullable String adviseWithCapacity(PrimaryLoad load, long nowNanos) {
        if (diagnosis.isOvershooting(nowNanos)) {
            return "The sessions keep rising far above the capacity. Meanwhile, " + EventText.describeApps(plainApps)
                    + " asked without taking turns. If the sessions fall during a pause, throttle the app that has many"
                    + " workers, or let it take turns. " + RAISE_ONLY_IF_FAST;
        }
        if (diagnosis.isUsuallyFull(load, nowNanos)) {
            String condition = hasPlainApps
                    ? "The usual sessions fill the capacity, but include those of apps that take no turns. If they stay"
                            + " during a pause, and the application is fast"
                    : "The application alone fills the capacity, which leaves little room for jobs. If the application is fast";
            return condition + ", the capacity is too low: raise it above " + Math.round(load.usualSessions())
                    + ". If the application is slow, look for a lock or a slow query";
        }
        return load.overloadedSeconds() >= LASTING_SECONDS ? FIND_LOCK + ". " + RAISE_ONLY_IF_FAST : null;
    }

    private @Nullable String adviseWithoutCapacity(PrimaryLoad load, long nowNanos) {
        if (load.overloadedSeconds() >= LASTING_SECONDS && !hasPlainApps) {
            return FIND_LOCK + ". If the application is as fast as usual, jobs may wait needlessly. " + SET_CAPACITY;
        }
        if (!plainApps.isEmpty() && nowNanos - plainAppAtNanos < ADVICE_NANOS) {
            return "The primary was overloaded while " + EventText.describeApps(plainApps)
                    + " asked without taking turns. For such apps, freno protects the primary only with a capacity. "
                    + SET_CAPACITY;
        }
        return load.heldSeconds() >= LONG_HOLD_SECONDS
                ? "For " + DurationText.formatDuration(Math.round(1_000 * load.heldSeconds()))
                        + ", freno has held workers back by a guess of the primary's room. " + SET_CAPACITY
                : null;
    }
}
