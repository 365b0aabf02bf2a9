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
 * What apps have asked lately: how many checks a minute, how those are answered by now, and who waits for which store. As many apps
 * and stores as {@link CheckCounters} tells apart. For one thread.
 */
final class RecentChecks {
    /** How often {@link #endStep} is to be called. */
    static final Duration STEP = Duration.ofSeconds(5);

    private static final int STEPS = (int) Duration.ofMinutes(1).dividedBy(STEP);

    /** An app waits for a store that has refused it within so many steps, even if the store takes writes again. */
    private static final int WAITS_STEPS = 2;

    /** A refusal holds an app for so many steps: the longest rest that freno asks for, and a little. */
    private static final int HELD_STEPS =
            (int) Duration.ofSeconds(RetryAfter.LONGEST_SECONDS + 10).dividedBy(STEP);

    /** After so many steps without a check an app is forgotten. */
    private static final int KEPT_STEPS = (int) Duration.ofMinutes(5).dividedBy(STEP);

    private final Consumer<CheckCountConsumer> checks;
    private final NavigableMap<String, NavigableMap<StoreKey, Tally>> apps = new TreeMap<>();
    private int knownSteps = 1;

    /** The checks of an app on a store: by who answered, those of each step, the newest first. */
    private static final class Tally {
        private final long[] allowed = new long[STEPS];
        private final long[] byRule = new long[STEPS];
        private final long[] byStore = new long[STEPS];
        private int silentSteps;

        /** How long ago a rule refused the app, if it was not allowed since. */
        private int deniedSteps = HELD_STEPS;

        /** How long ago the store refused the app, if it was not answered otherwise since. */
        private int refusedSteps = HELD_STEPS;

        /** Those that are not answered yet: the store has refused them, and they wait. */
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

        /** All of the last minute, shared out as the newest of them were answered: a store that turns bad shows at once. */
        private long[] aMinute(int knownSteps) {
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

    /** Takes note of what was counted until now. */
    void read() {
        checks.accept(this::add);
    }

    private void add(String app, @Nullable StoreKey store, Reason reason, long count) {
        if (store != null && !AppName.isInternal(app)) {
            Tally tally = of(app, store);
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

    private Tally of(String app, StoreKey store) {
        return apps.computeIfAbsent(app, name -> new TreeMap<>()).computeIfAbsent(store, key -> new Tally());
    }

    /** Takes note of who waits for which store by now: a check counts only when it is answered, a minute later perhaps. */
    void noteWaiting(Map<StoreKey, List<Waiting.App>> waiting) {
        apps.values().forEach(stores -> stores.values().forEach(tally -> tally.waiting = 0));
        waiting.forEach((store, all) -> all.stream()
                .filter(app -> !app.name().isEmpty() && !AppName.isInternal(app.name()))
                .filter(app -> apps.containsKey(app.name()) || apps.size() < CheckCounters.MAX_APPS)
                .forEach(app -> {
                    Tally tally = of(app.name(), store);
                    tally.waiting = app.checks();
                    tally.silentSteps = 0;
                }));
    }

    void endStep() {
        read();
        knownSteps = Math.min(knownSteps + 1, STEPS);
        for (NavigableMap<StoreKey, Tally> stores : apps.values()) {
            for (Tally tally : stores.values()) {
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

    /** Puts what each app asks into the snapshot: checks a minute of each store. */
    void put(LiveSnapshot snapshot) {
        apps.forEach((app, stores) -> {
            Map<StoreKey, long[]> now = new TreeMap<>();
            stores.forEach((store, tally) -> now.put(store, tally.aMinute(knownSteps)));
            // A tenth more or less need not be told.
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

    /** The apps that rules refuse on each store: those that were not allowed since, and may only rest. */
    Map<StoreKey, Set<String>> denied() {
        Map<StoreKey, Set<String>> denied = new HashMap<>();
        apps.forEach((app, stores) -> stores.forEach((store, tally) -> {
            if (tally.deniedSteps < HELD_STEPS) {
                denied.computeIfAbsent(store, key -> new TreeSet<>()).add(app);
            }
        }));
        return denied;
    }

    /**
     * The apps that each store refuses at present, those with most checks first.
     *
     * @param refusing the stores that refuse writes now: apps that rest between two checks still wait for them
     */
    Map<StoreKey, List<String>> waiting(Set<StoreKey> refusing) {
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
