package dev.freno.server.counters;

import dev.freno.core.check.CheckRequest;
import dev.freno.core.check.Reason;
import dev.freno.core.check.Verdict;
import dev.freno.core.store.StoreKey;
import dev.freno.core.time.Moment;
import dev.freno.core.time.Moments;
import dev.freno.server.stores.check.Checker;
import dev.freno.server.stores.check.LiveStore;
import dev.freno.server.stores.check.Stores;
import java.time.Duration;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Collectors;

/**
 * Asks for each store, as the app {@code freno}, whether it is fine, and remembers when it last was. These checks are
 * internal: no rule stops them, they leave no low-priority mark, and a share domain does not count. They are counted as
 * any other check.
 *
 * <p>Where this node does not lead, no check says how a store is. What its own probes have read does, so that a node that
 * begins to lead does not call stores unhealthy that were well all the time; nothing is counted then. Nor is it where a store
 * is dormant and its values are old for no other reason.
 *
 * <p>One thread ticks; reading is thread-safe.
 */
public final class HealthMonitor {
    /** How often each store is to be asked about. */
    public static final Duration INTERVAL = Duration.ofMillis(250);

    private final Stores stores;
    private final Checker checker;
    private final CheckCounters counters;
    private final Moments moments;
    private final SortedMap<StoreKey, Moment> lastHealthy = new ConcurrentSkipListMap<>();

    public HealthMonitor(Stores stores, Checker checker, CheckCounters counters, Moments moments) {
        this.stores = stores;
        this.checker = checker;
        this.counters = counters;
        this.moments = moments;
        storesChanged();
    }

    /** The stores are other ones than before; one that has taken the place of another of its name goes on with its health. */
    public void storesChanged() {
        Moment now = moments.now();
        lastHealthy.keySet().retainAll(stores.all().stream().map(LiveStore::key).collect(Collectors.toSet()));
        stores.all().forEach(store -> lastHealthy.putIfAbsent(store.key(), now));
    }

    /** Asks about every store once. */
    public void tick(Moment now) {
        for (LiveStore store : stores.all()) {
            if (isHealthy(store, now)) {
                lastHealthy.replace(store.key(), now);
            }
        }
    }

    private boolean isHealthy(LiveStore store, Moment now) {
        CheckRequest check = Checker.internalCheck(store.key());
        Verdict verdict = checker.check(check);
        if (verdict instanceof Verdict.NoLeader) {
            return checker.isFine(store, now);
        }
        if (!(verdict.reason() == Reason.STALE && store.isDormant())) {
            counters.count(check, verdict);
        }
        return verdict.allows();
    }

    /**
     * When each store was last found healthy, that is, when an internal check of it was last allowed. One that never was counts from the
     * node's start, so that it looks as unhealthy as it is.
     */
    public SortedMap<StoreKey, Moment> lastHealthy() {
        return new TreeMap<>(lastHealthy);
    }

    /** Whole seconds since then, 0 or more, by the monotonic clock. */
    public static long secondsSince(Moment lastHealthy, Moment now) {
        return Math.max(0, now.nanos() - lastHealthy.nanos()) / 1_000_000_000L;
    }
}
