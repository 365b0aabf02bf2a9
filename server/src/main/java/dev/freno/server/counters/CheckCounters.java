package dev.freno.server.counters;

import dev.freno.core.check.CheckReason;
import dev.freno.core.check.CheckRequest;
import dev.freno.core.check.CheckVerdict;
import dev.freno.core.rules.AppName;
import dev.freno.core.store.StoreKey;
import dev.freno.server.stores.check.LiveStore;
import dev.freno.server.stores.check.StoreRegistry;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Counts every check by app, store and reason. Clients choose app and store names freely, so the number of counters is
 * limited. Apps beyond {@link #MAX_APPS}, and app-store pairs beyond {@link #MAX_PAIRS}, are counted as the app
 * {@code other}. Stores that are not configured are counted as {@code unknown}. At the limit, apps without a check for
 * {@link #MIN_IDLE_TIME} are evicted.
 *
 * <p>The counts of evicted apps and removed stores stay in the totals, so that no total ever decreases.
 *
 * <p>Thread-safe. Counting costs a few look-ups and one addition. It builds no string, and takes a lock only for the
 * first check of a pair.
 */
public final class CheckCounters {
    /** The maximum number of apps that get their own check counters. */
    public static final int MAX_APPS = 200;

    /** The maximum number of app-store pairs that get their own check counters, not counting the app {@code other}. */
    public static final int MAX_PAIRS = 5_000;

    /** The minimum time without a check before an app's counters can be evicted. */
    static final Duration MIN_IDLE_TIME = Duration.ofMinutes(10);

    /** How often {@link #evictIdleApps} must be called to evict the counters of idle apps. */
    public static final Duration EVICTION_INTERVAL = Duration.ofMinutes(1);

    /** The name under which the apps beyond the limits are counted together. */
    public static final String OTHER = "other";

    private static final String UNKNOWN = "unknown";
    private static final String ANY = "any";
    private static final String EVICTED_APPS = "";

    /**
     * The placeholder store name for the check counts of stores that a reload has removed. It keeps these counts apart
     * from the checks of store names that were never configured.
     */
    private static final StoreKey REMOVED = new StoreKey("removed", "removed");

    private static final CheckReason[] REASONS = CheckReason.values();

    private final StoreRegistry stores;
    private final Map<AppAndStore, CountsByReason> tallies = new ConcurrentHashMap<>();

    /**
     * The check counts that remain in the totals after a store was removed or an idle app was evicted. Removed stores
     * are kept by app, and all evicted apps together under {@link #EVICTED_APPS}.
     */
    private final Map<AppAndStore, CountsByReason> retired = new HashMap<>();

    /** The apps that have their own check counters, excluding {@code other}. */
    private final Map<String, AppActivity> apps = new ConcurrentHashMap<>();

    private volatile int pairs;

    /** The app and the store by which checks are counted. The store is null for all stores that are not configured. */
    record AppAndStore(String app, @Nullable StoreKey store) {}

    /** An app's total number of checks, and the time at which that number was last seen to change. */
    private record AppActivity(long checks, long atNanos) {}

    /** The coarse result of a check, as counted for each app and store. */
    private enum CheckOutcome {
        ALLOWED,
        /** The check was refused, for example by a rule, a threshold, or because the request is invalid. */
        REFUSED,
        /** The check failed because the store has no hosts, a failing probe or only stale values. */
        FAILED;

        /**
         * Maps a check's reason to its coarse outcome. A check of an unconfigured store maps to "refused", so the
         * caller must handle {@code /check-if-exists}, which allows such a check.
         */
        private static CheckOutcome of(CheckReason reason) {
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

    /** The check counts of one app and one store (or all unknown stores together), by reason. Thread-safe. */
    public static final class CountsByReason {
        private final EnumCounter<CheckReason> counts = new EnumCounter<>(CheckReason.class);

        /**
         * Counts checks of an unknown store that were allowed at the client's request, as with
         * {@code /check-if-exists}.
         */
        private final LongAdder allowedUnknownStore = new LongAdder();

        /**
         * Shows {@link WaitMeter} whether the latest write check was refused; null if there was none since the meter's
         * last sample. A run of checks with the same reason writes the field once for each sample.
         */
        private final AtomicReference<@Nullable CheckVerdict> latestVerdict = new AtomicReference<>();

        /** Written only when the reason changes, so that concurrent checks do not contend for the field. */
        private volatile CheckReason latestReason = CheckReason.OK;

        /** Counts one answered check. A refused read check begins no wait, because its client can use the primary. */
        public void addCheck(CheckRequest request, CheckVerdict verdict) {
            CheckVerdict latest = latestVerdict.get();
            if (!request.isRead() && (latest == null || latest.reason() != verdict.reason())) {
                latestVerdict.setRelease(verdict);
            }
            if (latestReason != verdict.reason()) {
                latestReason = verdict.reason();
            }
            if (verdict.reason() == CheckReason.NO_SUCH_STORE && verdict.isAllowed()) {
                allowedUnknownStore.increment();
            } else {
                counts.add(verdict.reason(), 1);
            }
        }

        private void addChecks(CountsByReason other) {
            for (CheckReason reason : REASONS) {
                counts.add(reason, other.counts.get(reason));
            }
            allowedUnknownStore.add(other.allowedUnknownStore.sum());
        }

        private long count() {
            return counts.sum() + allowedUnknownStore.sum();
        }

        private long count(CheckReason reason) {
            return counts.get(reason) + (reason == CheckReason.NO_SUCH_STORE ? allowedUnknownStore.sum() : 0);
        }

        /** Returns the count for a reason, with allowed checks of unknown stores counted as {@link CheckReason#OK}. */
        private long countWithAllowedUnknownStoresAsOk(CheckReason reason) {
            return counts.get(reason) + (reason == CheckReason.OK ? allowedUnknownStore.sum() : 0);
        }

        private long count(CheckOutcome outcome) {
            return Arrays.stream(REASONS)
                    .filter(reason -> CheckOutcome.of(reason) == outcome)
                    .mapToLong(this::countWithAllowedUnknownStoresAsOk)
                    .sum();
        }
    }

    /** Receives the number of new checks for each app, store and reason. */
    @FunctionalInterface
    public interface CheckCountCallback {
        /** Receives the number of new checks of one app. The store is null for all stores that are not configured. */
        void acceptCheckCount(String app, @Nullable StoreKey store, CheckReason reason, long checks);
    }

    public CheckCounters(StoreRegistry stores) {
        this.stores = stores;
        tallies.put(new AppAndStore(OTHER, null), new CountsByReason());
    }

    /** Counts one answered check. */
    public void count(CheckRequest request, CheckVerdict verdict) {
        countersFor(request).addCheck(request, verdict);
    }

    /** Returns the counters for this check's app and store. Callers may cache the result for at most a second. */
    public CountsByReason countersFor(CheckRequest request) {
        LiveStore store = stores.findStore(request.storeType(), request.storeName());
        StoreKey key = store == null ? null : store.key();
        CountsByReason existing = tallies.get(new AppAndStore(request.app(), key));
        if (existing == null && !isBelowCounterLimit(request.app(), key)) {
            existing = tallies.get(new AppAndStore(OTHER, key));
        }
        return existing == null ? createCounters(request.app(), key) : existing;
    }

    /** Returns the names under which an app's checks of a store are counted, even if no check has been answered yet. */
    AppAndStore admitPair(String app, StoreKey store) {
        AppAndStore pair = new AppAndStore(app, store);
        if (!tallies.containsKey(pair) && isBelowCounterLimit(app, store)) {
            var _ = createCounters(app, store);
        }
        return tallies.containsKey(pair) ? pair : new AppAndStore(OTHER, store);
    }

    /** Reports the latest verdict of each app and store that had a check since the previous call. */
    void takeLatestVerdicts(BiConsumer<AppAndStore, CheckVerdict> consumer) {
        tallies.forEach((pair, tally) -> {
            CheckVerdict latest = tally.latestVerdict.getAndSet(null);
            if (latest != null) {
                consumer.accept(pair, latest);
            }
        });
    }

    /** Returns true if the limits allow separate counters for this app and store. */
    private boolean isBelowCounterLimit(String app, @Nullable StoreKey store) {
        return !app.isEmpty()
                && !app.equals(OTHER)
                && (store == null || pairs < MAX_PAIRS)
                && (apps.size() < MAX_APPS || apps.containsKey(app));
    }

    private synchronized CountsByReason createCounters(String app, @Nullable StoreKey store) {
        boolean hasOwnCounters = isBelowCounterLimit(app, store);
        // Start the app's check count at -1, which differs from every real count, so that the next search for idle apps
        // records this app as active.
        if (hasOwnCounters && apps.putIfAbsent(app, new AppActivity(-1, 0)) == null) {
            tallies.put(new AppAndStore(app, null), new CountsByReason());
        }
        CountsByReason added = new CountsByReason();
        CountsByReason existing = tallies.putIfAbsent(new AppAndStore(hasOwnCounters ? app : OTHER, store), added);
        if (existing == null && hasOwnCounters) {
            pairs++;
        }
        return existing == null ? added : existing;
    }

    /** Removes the check counters of stores that a reload has removed. Their counts stay in the totals. */
    public synchronized void onStoresChanged() {
        evictCountersKeepingTotals(
                pair -> pair.store != null && stores.findStore(pair.store) == null,
                pair -> new AppAndStore(pair.app, REMOVED));
    }

    /**
     * Records which apps are active, and evicts idle apps if the counter limits are reached. Takes milliseconds at
     * most.
     */
    public synchronized void evictIdleApps(long nowNanos) {
        Map<String, Long> checks = new HashMap<>();
        tallies.forEach((pair, tally) -> checks.merge(pair.app, tally.count(), Long::sum));
        apps.replaceAll((app, last) -> {
            long count = checks.getOrDefault(app, 0L);
            return count == last.checks ? last : new AppActivity(count, nowNanos);
        });
        if (apps.size() >= MAX_APPS || pairs >= MAX_PAIRS) {
            apps.values().removeIf(last -> nowNanos - last.atNanos >= MIN_IDLE_TIME.toNanos());
            evictCountersKeepingTotals(
                    pair -> !apps.containsKey(pair.app)
                            && !Set.of(OTHER, EVICTED_APPS).contains(pair.app),
                    pair -> new AppAndStore(isOfChangeJobs(pair) ? AppName.CHANGE : EVICTED_APPS, pair.store));
        }
    }

    /**
     * Deletes the check counters of idle apps or removed stores, and carries their counts over so that no total
     * decreases.
     */
    private void evictCountersKeepingTotals(Predicate<AppAndStore> isGone, UnaryOperator<AppAndStore> retiredKey) {
        for (Map<AppAndStore, CountsByReason> all : List.of(tallies, retired)) {
            for (Map.Entry<AppAndStore, CountsByReason> each : List.copyOf(all.entrySet())) {
                if (isGone.test(each.getKey())) {
                    all.remove(each.getKey());
                    retired.computeIfAbsent(retiredKey.apply(each.getKey()), added -> new CountsByReason())
                            .addChecks(each.getValue());
                }
            }
        }
        pairs = (int) tallies.keySet().stream()
                .filter(pair -> pair.store != null && !pair.app.equals(OTHER))
                .count();
    }

    /** Returns the current check counters of each app and store, including those of the app {@code other}. */
    synchronized Map<AppAndStore, CountsByReason> countersByAppAndStore() {
        return Map.copyOf(tallies);
    }

    /**
     * Creates a reader that, at each call, reports the checks counted since its previous call or its creation. Readers
     * add no cost to counting, and a call takes at most a millisecond. Each reader is confined to one thread.
     * For each app and store, the reason of the latest check comes last, and shows whether the app still waits.
     */
    public Consumer<CheckCountCallback> newCountDeltaReader() {
        Map<CountsByReason, long[]> read = new HashMap<>();
        Consumer<CheckCountCallback> reader = consumer -> {
            Map<AppAndStore, CountsByReason> present = countersByAppAndStore();
            read.keySet().retainAll(Set.copyOf(present.values()));
            present.forEach((pair, tally) -> {
                long[] before = read.computeIfAbsent(tally, added -> new long[REASONS.length]);
                int latest = Arrays.binarySearch(REASONS, tally.latestReason);
                for (int offset = 1; offset <= REASONS.length; offset++) {
                    int i = (latest + offset) % REASONS.length;
                    long now = tally.countWithAllowedUnknownStoresAsOk(REASONS[i]);
                    if (now > before[i]) {
                        consumer.acceptCheckCount(pair.app, pair.store, REASONS[i], now - before[i]);
                        before[i] = now;
                    }
                }
            });
        };
        reader.accept((app, store, reason, checks) -> {});
        return reader;
    }

    private static boolean isOfChangeJobs(AppAndStore pair) {
        return AppName.withoutJobId(pair.app).equals(AppName.CHANGE);
    }

    /** Adds up the jobs of {@code freno change} as one app. Evicted jobs stay in that sum, which must not decrease. */
    private Map<AppAndStore, CountsByReason> countersByLabels() {
        Map<AppAndStore, CountsByReason> sums = new HashMap<>();
        BiConsumer<AppAndStore, CountsByReason> addToSum = (pair, tally) -> sums.computeIfAbsent(
                        new AppAndStore(AppName.withoutJobId(pair.app), pair.store), _ -> new CountsByReason())
                .addChecks(tally);
        tallies.forEach(addToSum);
        retired.forEach((pair, tally) -> {
            if (isOfChangeJobs(pair) && !REMOVED.equals(pair.store)) {
                addToSum.accept(pair, tally);
            }
        });
        return sums;
    }

    public synchronized void writeMetrics(MetricWriter metrics) {
        countersByLabels().forEach((pair, tally) -> {
            String store = pair.store == null ? UNKNOWN : pair.store.toString();
            for (CheckOutcome outcome : CheckOutcome.values()) {
                String name = outcome.name().toLowerCase(Locale.ROOT);
                metrics.addSample("freno_checks_total", tally.count(outcome), pair.app, store, name);
            }
        });
        for (CheckReason reason : REASONS) {
            long count = Stream.concat(tallies.values().stream(), retired.values().stream())
                    .mapToLong(tally -> tally.count(reason))
                    .sum();
            metrics.addSample("freno_verdicts_total", count, reason.name());
        }
    }

    /**
     * Adds the variables {@code check.<app>.total}, {@code .error} and {@code .internal-error}: per app and store, per
     * app, and in total.
     */
    public synchronized void writeMetrics(Map<String, Number> vars) {
        for (Map<AppAndStore, CountsByReason> all : List.of(tallies, retired)) {
            all.forEach((pair, tally) -> {
                // The variable check.any is the total over all apps. If a client names its app "any", add its checks
                // only once.
                boolean isTotal = pair.app.equals(EVICTED_APPS) || (pair.app + ".").startsWith(ANY + ".");
                for (String app : isTotal ? List.of(ANY) : List.of(ANY, AppName.withoutJobId(pair.app))) {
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

    private static void add(Map<String, Number> vars, String key, CountsByReason tally) {
        long failures = tally.count(CheckOutcome.FAILED);
        long errors = tally.count(CheckOutcome.REFUSED) + failures;
        vars.merge(key + ".total", tally.count(CheckOutcome.ALLOWED) + errors, CheckCounters::sum);
        vars.merge(key + ".error", errors, CheckCounters::sum);
        vars.merge(key + ".internal-error", failures, CheckCounters::sum);
    }

    private static Number sum(Number one, Number other) {
        return one.longValue() + other.longValue();
    }
}
