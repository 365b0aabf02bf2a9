package dev.freno.server.features.live;

import dev.freno.core.check.Reason;
import dev.freno.core.check.RetryAfter;
import dev.freno.core.rules.AppName;
import dev.freno.core.store.StoreKey;
import dev.freno.server.counters.CheckAnswer;
import dev.freno.server.counters.CheckCounters;
import dev.freno.server.counters.CheckCounters.CheckCountConsumer;
import dev.freno.server.net.JsonWriter;
import dev.freno.server.stores.check.Waiting;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Statistics of recent checks for the web page: checks per minute for each app and store, their outcomes, and which
 * apps are waiting. Tracks as many apps and stores as {@link CheckCounters} does. Not thread-safe.
 */
final class RecentChecks {
    /** The interval at which {@link #endStep} must be called. */
    static final Duration STEP = Duration.ofSeconds(5);

    private static final int STEPS = (int) Duration.ofMinutes(1).dividedBy(STEP);

    /**
     * An app is shown as waiting for this many steps after a store refused it, even if the store allows writes again.
     */
    private static final int WAITS_STEPS = 2;

    /**
     * Number of steps for which a refused app counts as throttled: the longest {@code Retry-After} that freno sends,
     * plus ten seconds.
     */
    private static final int HELD_STEPS =
            (int) Duration.ofSeconds(RetryAfter.LONGEST_SECONDS + 10).dividedBy(STEP);

    /** Number of steps without a check after which an app is removed from the statistics. */
    private static final int KEPT_STEPS = (int) Duration.ofMinutes(5).dividedBy(STEP);

    private final Consumer<CheckCountConsumer> checks;
    private final NavigableMap<String, NavigableMap<StoreKey, CheckCounts>> apps = new TreeMap<>();
    private int knownSteps = 1;

    /** The check counts of one app on one store, by outcome and by step, newest step first. */
    private static final class CheckCounts {
        private final long[] allowed = new long[STEPS];
        private final long[] byRule = new long[STEPS];
        private final long[] byStore = new long[STEPS];
        private int silentSteps;

        /** Steps since a rule last refused the app, or {@link #HELD_STEPS} if a check was allowed since. */
        private int deniedSteps = HELD_STEPS;

        /** Steps since the store last refused the app, or {@link #HELD_STEPS} if a check had another outcome since. */
        private int refusedSteps = HELD_STEPS;

        /** Number of the app's pending checks that wait for the store to allow writes. */
        private int waiting;

        private static long sum(long[] steps, int from, int to) {
            return Arrays.stream(steps, from, to).sum();
        }

        private long sum(int from, int to) {
            return sum(allowed, from, to) + sum(byRule, from, to) + sum(byStore, from, to);
        }

        private long refusedLately() {
            return waiting + sum(byStore, 0, WAITS_STEPS);
        }

        /**
         * Returns the checks per minute that were allowed, refused by a rule, and refused by the store. The minute's
         * total is split like the newest checks, so that a store that starts refusing shows at once.
         */
        private long[] checksPerMinute(int knownSteps) {
            int from = 0;
            while (from < STEPS - WAITS_STEPS && sum(from, from + WAITS_STEPS) == 0) {
                from++;
            }
            int to = from + WAITS_STEPS;
            double scale = (double) sum(0, STEPS) * STEPS / knownSteps / Math.max(1, sum(from, to));
            return new long[] {
                Math.round(sum(allowed, from, to) * scale),
                Math.round(sum(byRule, from, to) * scale),
                waiting + Math.round(sum(byStore, from, to) * scale)
            };
        }
    }

    RecentChecks(CheckCounters counters) {
        this.checks = counters.reader();
    }

    /** Adds the checks that were counted since the previous call. */
    void readCounters() {
        checks.accept(this::add);
    }

    private void add(String app, @Nullable StoreKey store, Reason reason, long count) {
        if (store != null && !AppName.isInternal(app)) {
            CheckCounts tally = countsFor(app, store);
            long[] steps =
                    switch (CheckAnswer.of(reason)) {
                        case ALLOWED -> tally.allowed;
                        case REFUSED_BY_RULE -> tally.byRule;
                        case REFUSED_BY_STORE -> tally.byStore;
                    };
            steps[0] += count;
            tally.silentSteps = 0;
            if (reason == Reason.APP_DENIED) {
                tally.deniedSteps = 0;
            } else if (CheckAnswer.of(reason) == CheckAnswer.ALLOWED && tally.deniedSteps > 0) {
                tally.deniedSteps = HELD_STEPS;
            }
            tally.refusedSteps = CheckAnswer.of(reason) == CheckAnswer.REFUSED_BY_STORE ? 0 : HELD_STEPS;
        }
    }

    private CheckCounts countsFor(String app, StoreKey store) {
        return apps.computeIfAbsent(app, name -> new TreeMap<>()).computeIfAbsent(store, key -> new CheckCounts());
    }

    /**
     * Records the checks that are currently waiting. The counters include such a check only when it is answered, which
     * may be a minute later.
     */
    void recordWaiting(Map<StoreKey, List<Waiting.App>> waiting) {
        apps.values().forEach(stores -> stores.values().forEach(tally -> tally.waiting = 0));
        waiting.forEach((store, all) -> all.stream()
                .filter(app -> !app.name().isEmpty() && !AppName.isInternal(app.name()))
                .filter(app -> apps.containsKey(app.name()) || apps.size() < CheckCounters.MAX_APPS)
                .forEach(app -> {
                    CheckCounts tally = countsFor(app.name(), store);
                    tally.waiting = app.checks();
                    tally.silentSteps = 0;
                }));
    }

    void endStep() {
        readCounters();
        knownSteps = Math.min(knownSteps + 1, STEPS);
        for (NavigableMap<StoreKey, CheckCounts> stores : apps.values()) {
            for (CheckCounts tally : stores.values()) {
                tally.silentSteps++;
                tally.deniedSteps = Math.min(tally.deniedSteps + 1, HELD_STEPS);
                tally.refusedSteps = Math.min(tally.refusedSteps + 1, HELD_STEPS);
                for (long[] steps : List.of(tally.allowed, tally.byRule, tally.byStore)) {
                    System.arraycopy(steps, 0, steps, 1, STEPS - 1);
                    steps[0] = 0;
                }
            }
            stores.values().removeIf(tally -> tally.silentSteps >= KEPT_STEPS);
        }
        apps.values().removeIf(Map::isEmpty);
    }

    /** Adds each app's checks per minute on each store to the snapshot. */
    void put(LiveSnapshot snapshot) {
        apps.forEach((app, stores) -> {
            Map<StoreKey, long[]> now = new TreeMap<>();
            stores.forEach((store, tally) -> now.put(store, tally.checksPerMinute(knownSteps)));
            // Compare rates on a logarithmic scale, so that most changes below 10 % are not sent to clients.
            List<?> look = now.entrySet().stream()
                    .map(each -> List.of(
                            each.getKey(),
                            Arrays.stream(each.getValue())
                                    .map(count -> Math.round(10 * Math.log1p((double) count)))
                                    .boxed()
                                    .toList()))
                    .toList();
            snapshot.apps.put(app, look, () -> {
                JsonWriter json = JsonWriter.object().put("Name", app).openArray("Now");
                now.forEach((store, counts) -> json.openObject()
                        .put("Store", store.toString())
                        .put("Allowed", counts[0])
                        .put("RefusedByRule", counts[1])
                        .put("RefusedByStore", counts[2])
                        .closeObject());
                return json.closeArray().closeObject().text();
            });
        });
        snapshot.apps.retain(apps::containsKey);
    }

    /** Returns, for each store, the apps that a rule refused recently and that have not been allowed since. */
    Map<StoreKey, Set<String>> appsDeniedByRule() {
        Map<StoreKey, Set<String>> denied = new HashMap<>();
        apps.forEach((app, stores) -> stores.forEach((store, tally) -> {
            if (tally.deniedSteps < HELD_STEPS) {
                denied.computeIfAbsent(store, key -> new TreeSet<>()).add(app);
            }
        }));
        return denied;
    }

    /**
     * Returns, for each store, the apps that the store currently refuses, ordered by refused checks, most first.
     *
     * @param refusing the stores that refuse writes now; on these, apps that sleep between two checks also count as
     *     waiting
     */
    Map<StoreKey, List<String>> appsWaitingByStore(Set<StoreKey> refusing) {
        Map<StoreKey, NavigableMap<String, Long>> refused = new HashMap<>();
        apps.forEach((app, stores) -> stores.forEach((store, tally) -> {
            if (tally.refusedLately() > 0 || (tally.refusedSteps < HELD_STEPS && refusing.contains(store))) {
                refused.computeIfAbsent(store, key -> new TreeMap<>()).put(app, tally.refusedLately());
            }
        }));
        Map<StoreKey, List<String>> waiting = new HashMap<>();
        refused.forEach((store, checks) -> waiting.put(
                store,
                checks.entrySet().stream()
                        .sorted(Map.Entry.<String, Long>comparingByValue().reversed())
                        .map(Map.Entry::getKey)
                        .toList()));
        return waiting;
    }
}
