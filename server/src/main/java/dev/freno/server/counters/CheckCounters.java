package dev.freno.server.counters;

import dev.freno.core.check.CheckRequest;
import dev.freno.core.check.Reason;
import dev.freno.core.check.Verdict;
import dev.freno.core.store.StoreKey;
import dev.freno.server.stores.check.LiveStore;
import dev.freno.server.stores.check.Stores;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Counts every check by app, store and reason. Clients choose app and store names freely, so both are bounded: apps
 * past {@link #MAX_APPS}, and pairs past {@link #MAX_PAIRS}, count under the app {@code other}; stores that are not
 * configured count under {@code unknown}. Where there is no room, apps that have been silent for {@link #SILENT} make some.
 *
 * <p>What was counted of an app or a store that is gone stays in the sums over all of them, so that none shrinks.
 *
 * <p>Thread-safe. Counting costs a few look-ups and one addition; it makes no string and, but for the first check of a pair, takes no
 * lock.
 */
public final class CheckCounters {
    /** The most apps that are told apart. */
    public static final int MAX_APPS = 200;

    /** The most pairs of an app and a configured store that are told apart, not counting those of {@code other}. */
    public static final int MAX_PAIRS = 5_000;

    /** How long an app keeps its place at least after it has asked. */
    static final Duration SILENT = Duration.ofMinutes(10);

    /** How often {@link #review} is to be called. */
    public static final Duration REVIEW = Duration.ofMinutes(1);

    private static final String OTHER = "other";
    private static final String UNKNOWN = "unknown";
    private static final String ANY = "any";
    private static final String GONE = "";

    /** Stands for all stores that were configured and no longer are: checks of these were not of an unknown store. */
    private static final StoreKey REMOVED = new StoreKey("removed", "removed");

    private static final Reason[] REASONS = Reason.values();

    private final Stores stores;
    private final Map<Pair, Tally> tallies = new ConcurrentHashMap<>();

    /** What was counted of stores that are gone, by app, and of all apps that are gone under {@link #GONE}. */
    private final Map<Pair, Tally> past = new HashMap<>();

    /** The apps that are told apart, but for {@code other}. */
    private final Map<String, Activity> apps = new ConcurrentHashMap<>();

    private volatile int pairs;

    /** Whose checks are counted together; the store is null for all that are not configured. */
    record Pair(String app, @Nullable StoreKey store) {}

    /** How many checks of an app there were when it was seen to ask last. */
    private record Activity(long checks, long atNanos) {}

    /** How a check went, as coarsely as it is counted for each app and store. */
    private enum Outcome {
        ALLOWED,
        /** A rule, a threshold or the request itself speaks against it. */
        REFUSED,
        /** freno does not know the state of the store. */
        FAILED;

        /** Of a check that was not excused. */
        private static Outcome of(Reason reason) {
            return switch (reason) {
                case OK, EXEMPT -> ALLOWED;
                case NO_SUCH_STORE,
                        THRESHOLD_EXCEEDED,
                        THRESHOLD_AHEAD,
                        READ_ONLY,
                        RECOVERING,
                        SHARE_DOMAIN,
                        APP_DENIED,
                        LOW_PRIORITY,
                        NOT_COLLECTED_YET,
                        NO_APP,
                        NO_LEADER -> REFUSED;
                case NO_HOSTS, PROBE_FAILED, STALE -> FAILED;
            };
        }
    }

    /** The checks of one app on one store, or on all that are not configured, by reason. Thread-safe. */
    public static final class Tally {
        private final Counts<Reason> counts = new Counts<>(Reason.class);

        /** Those of an unknown store that were allowed because the client asked for that. */
        private final LongAdder excused = new LongAdder();

        /** Counts one answered check. */
        public void add(Verdict verdict) {
            if (verdict.reason() == Reason.NO_SUCH_STORE && verdict.allows()) {
                excused.increment();
            } else {
                counts.add(verdict.reason(), 1);
            }
        }

        private void add(Tally other) {
            for (Reason reason : REASONS) {
                counts.add(reason, other.counts.get(reason));
            }
            excused.add(other.excused.sum());
        }

        private long count() {
            return counts.sum() + excused.sum();
        }

        private long count(Reason reason) {
            return counts.get(reason) + (reason == Reason.NO_SUCH_STORE ? excused.sum() : 0);
        }

        /** The same, but that an excused check counts as {@link Reason#OK}, since the app may write. */
        private long effect(Reason reason) {
            return counts.get(reason) + (reason == Reason.OK ? excused.sum() : 0);
        }

        private long count(Outcome outcome) {
            return Arrays.stream(REASONS)
                    .filter(reason -> Outcome.of(reason) == outcome)
                    .mapToLong(this::effect)
                    .sum();
        }
    }

    /** Takes a number of checks. */
    @FunctionalInterface
    public interface CheckTaker {
        /** Of one app; the store is null for all that are not configured. */
        void take(String app, @Nullable StoreKey store, Reason reason, long checks);
    }

    public CheckCounters(Stores stores) {
        this.stores = stores;
        tallies.put(new Pair(OTHER, null), new Tally());
    }

    /** Counts one answered check. */
    public void count(CheckRequest request, Verdict verdict) {
        tally(request).add(verdict);
    }

    /** Where checks like this one are counted; to be looked up anew after a second. */
    public Tally tally(CheckRequest request) {
        LiveStore store = stores.find(request.storeType(), request.storeName());
        StoreKey key = store == null ? null : store.key();
        Tally known = tallies.get(new Pair(request.app(), key));
        if (known == null && !hasRoom(request.app(), key)) {
            known = tallies.get(new Pair(OTHER, key));
        }
        return known == null ? newTally(request.app(), key) : known;
    }

    /** Whether a new pair can be told apart. */
    private boolean hasRoom(String app, @Nullable StoreKey store) {
        return !app.isEmpty()
                && !app.equals(OTHER)
                && (store == null || pairs < MAX_PAIRS)
                && (apps.size() < MAX_APPS || apps.containsKey(app));
    }

    private synchronized Tally newTally(String app, @Nullable StoreKey store) {
        boolean isApart = hasRoom(app, store);
        // No app has this count, so that the next review notes when it was there, also if nothing was counted of it.
        if (isApart && apps.putIfAbsent(app, new Activity(-1, 0)) == null) {
            tallies.put(new Pair(app, null), new Tally());
        }
        Tally added = new Tally();
        Tally known = tallies.putIfAbsent(new Pair(isApart ? app : OTHER, store), added);
        if (known == null && isApart) {
            pairs++;
        }
        return known == null ? added : known;
    }

    /** The stores are other ones than before. */
    public synchronized void storesChanged() {
        retire(pair -> pair.store != null && stores.find(pair.store) == null, pair -> new Pair(pair.app, REMOVED));
    }

    /** Has apps go that have been silent for long, where others need their room. Takes milliseconds at most. */
    public synchronized void review(long nowNanos) {
        Map<String, Long> checks = new HashMap<>();
        tallies.forEach((pair, tally) -> checks.merge(pair.app, tally.count(), Long::sum));
        apps.replaceAll((app, last) -> {
            long count = checks.getOrDefault(app, 0L);
            return count == last.checks ? last : new Activity(count, nowNanos);
        });
        if (apps.size() >= MAX_APPS || pairs >= MAX_PAIRS) {
            apps.values().removeIf(last -> nowNanos - last.atNanos >= SILENT.toNanos());
            retire(
                    pair -> !apps.containsKey(pair.app) && !Set.of(OTHER, GONE).contains(pair.app),
                    pair -> new Pair(GONE, pair.store));
        }
    }

    /** What was counted of pairs that are gone is added to what others have left, so that no sum shrinks. */
    private void retire(Predicate<Pair> isGone, UnaryOperator<Pair> heir) {
        for (Map<Pair, Tally> all : List.of(tallies, past)) {
            for (Map.Entry<Pair, Tally> each : List.copyOf(all.entrySet())) {
                if (isGone.test(each.getKey())) {
                    all.remove(each.getKey());
                    past.computeIfAbsent(heir.apply(each.getKey()), added -> new Tally())
                            .add(each.getValue());
                }
            }
        }
        pairs = (int) tallies.keySet().stream()
                .filter(pair -> pair.store != null && !pair.app.equals(OTHER))
                .count();
    }

    /** What is counted at present, of all apps that are told apart and of the others together. */
    synchronized Map<Pair, Tally> tallies() {
        return Map.copyOf(tallies);
    }

    /**
     * For who wants to know of checks as time passes: hands over at each call what was counted since the one before, or since now.
     * Counting costs no more for it. Takes a millisecond at most. For one thread; several may each have their own.
     */
    public Consumer<CheckTaker> reader() {
        Map<Tally, long[]> read = new HashMap<>();
        Consumer<CheckTaker> reader = taker -> {
            Map<Pair, Tally> present = tallies();
            read.keySet().retainAll(Set.copyOf(present.values()));
            present.forEach((pair, tally) -> {
                long[] before = read.computeIfAbsent(tally, added -> new long[REASONS.length]);
                for (int i = 0; i < REASONS.length; i++) {
                    long now = tally.effect(REASONS[i]);
                    if (now > before[i]) {
                        taker.take(pair.app, pair.store, REASONS[i], now - before[i]);
                        before[i] = now;
                    }
                }
            });
        };
        reader.accept((app, store, reason, checks) -> {});
        return reader;
    }

    public synchronized void addTo(MetricWriter metrics) {
        tallies.forEach((pair, tally) -> {
            String store = pair.store == null ? UNKNOWN : pair.store.toString();
            for (Outcome outcome : Outcome.values()) {
                String name = outcome.name().toLowerCase(Locale.ROOT);
                metrics.add("freno_checks_total", tally.count(outcome), pair.app, store, name);
            }
        });
        for (Reason reason : REASONS) {
            long count = Stream.concat(tallies.values().stream(), past.values().stream())
                    .mapToLong(tally -> tally.count(reason))
                    .sum();
            metrics.add("freno_verdicts_total", count, reason.name());
        }
    }

    /** Adds {@code check.<app>.total} and its likes, for each app and store, for each app, and for all together. */
    public synchronized void addTo(Map<String, Number> vars) {
        for (Map<Pair, Tally> all : List.of(tallies, past)) {
            all.forEach((pair, tally) -> {
                // An app may have the name of the total.
                boolean isTotal = pair.app.equals(GONE) || (pair.app + ".").startsWith(ANY + ".");
                for (String app : isTotal ? List.of(ANY) : List.of(ANY, pair.app)) {
                    add(vars, "check." + app, tally);
                    if (pair.store == null) {
                        add(vars, "check." + app + "." + UNKNOWN, tally);
                    } else if (!pair.store.equals(REMOVED)) {
                        add(vars, "check." + app + "." + pair.store.type() + "." + pair.store.name(), tally);
                    }
                }
            });
        }
    }

    private static void add(Map<String, Number> vars, String key, Tally tally) {
        long failures = tally.count(Outcome.FAILED);
        long errors = tally.count(Outcome.REFUSED) + failures;
        vars.merge(key + ".total", tally.count(Outcome.ALLOWED) + errors, CheckCounters::plus);
        vars.merge(key + ".error", errors, CheckCounters::plus);
        vars.merge(key + ".internal-error", failures, CheckCounters::plus);
    }

    private static Number plus(Number one, Number other) {
        return one.longValue() + other.longValue();
    }
}
