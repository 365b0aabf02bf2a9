package dev.freno.server.stores.check;

import dev.freno.core.check.Decision;
import dev.freno.core.check.StoreState;
import dev.freno.core.reading.Aggregate;
import dev.freno.core.reading.HostReading;
import dev.freno.core.reading.HostStatus;
import dev.freno.core.reading.Reading;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.store.MetricSpec;
import dev.freno.core.store.MetricSpec.Ask;
import dev.freno.core.store.StoreKey;
import dev.freno.core.store.StoreSpec;
import dev.freno.core.time.Moment;
import dev.freno.server.sources.StoreInventory.InventoryState;
import dev.freno.server.stores.report.StoreReport;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The live state of one store. A new reading is visible to checks when {@link #accept} returns.
 *
 * <p>Methods that change hosts, statuses or readings, or tell of them, are called with the store's lock held. The state
 * and the low-priority mark may be used from any thread.
 */
public final class LiveStore {
    private final StoreSpec spec;
    private final List<MetricState> metrics = new ArrayList<>();
    private BiFunction<MetricSpec, InstanceKey, HostStatus> statuses = (metric, host) -> HostStatus.COUNTED;
    private @Nullable InstanceKey readOnlyPrimary;
    private volatile StoreState state;
    private volatile long lowPriorityUntilNanos = -1;
    private volatile Refusal refusal = Refusal.NONE;
    private final Set<Runnable> watchers = new CopyOnWriteArraySet<>();
    private final FreshReadings readings;
    private final @Nullable Recovery recovery;
    /** Whether more changes follow that checks are to see together with the last one. */
    private boolean isChanging;

    /** Of a store that is never dormant, and of which nothing is known yet. */
    public LiveStore(StoreSpec spec) {
        this(spec, new FreshReadings());
    }

    /** Of a store of which nothing is known yet. */
    public LiveStore(StoreSpec spec, FreshReadings readings) {
        this.spec = spec;
        this.readings = readings;
        StoreSpec.Recovery settings = spec.policy().recovery();
        this.recovery = settings == null ? null : new Recovery(settings);
        for (MetricSpec metric : spec.metrics()) {
            metrics.add(new MetricState(metric, spec));
        }
        this.state = StoreState.notCollected(spec);
    }

    public StoreKey key() {
        return spec.key();
    }

    /** Whether its hosts are asked slowly at present, because nobody asks about it; any thread. */
    public boolean isDormant() {
        return readings.isDormant();
    }

    /** The newest state; any thread. */
    public StoreState state() {
        return state;
    }

    /** From now on this one is called after each new state; it must be quick. Any thread. */
    public void watch(Runnable watcher) {
        watchers.add(watcher);
    }

    /** It is no longer called, but for the state that comes just then. Any thread. */
    public void unwatch(Runnable watcher) {
        watchers.remove(watcher);
    }

    /** What checks may have to wait for; any thread. */
    public FreshReadings readings() {
        return readings;
    }

    /** A client asks: whether the check has to wait for newer {@link #readings} before it is decided. Any thread. */
    public boolean needsNewReadings(@Nullable Double threshold, long nowNanos) {
        return readings.needsNewReadings(threshold, state, nowNanos);
    }

    /** Whether low-priority checks are held back at this instant; any thread. */
    public boolean isLowPriorityMarked(long nowNanos) {
        return nowNanos < lowPriorityUntilNanos;
    }

    /** Holds low-priority checks back for a while from now on; any thread. */
    public void markLowPriority(long nowNanos) {
        lowPriorityUntilNanos = nowNanos + Decision.LOW_PRIORITY_MARK_NANOS;
    }

    /** Publishes since when the store refuses writes by its own thresholds, whatever it requires; with the lock. */
    public void refuses(Refusal latest) {
        refusal = latest;
    }

    /** Since when it refuses writes; any thread. */
    public Refusal refusal() {
        return refusal;
    }

    /** For how long it has refused writes without a break; 0 where it allows them. Any thread. */
    public long refusedNanos(long nowNanos) {
        long since = refusal.unbrokenSinceNanos();
        return since == Refusal.NEVER ? 0 : Math.max(0, nowNanos - since);
    }

    /** Goes on with what is known of the store that it takes the place of, and of its hosts; with the locks of both. */
    public void succeed(LiveStore before) {
        lowPriorityUntilNanos = before.lowPriorityUntilNanos;
        refusal = before.refusal;
        metrics.forEach(metric -> metric.succeed(before.metrics));
        if (recovery != null) {
            recovery.succeed(before.recovery);
        }
        publish();
    }

    /**
     * Whether all is known that can be: its hosts, whether each of them counts, and a reading of each that does, be it
     * a failure. With the lock.
     */
    public boolean isRead() {
        return metrics.stream().allMatch(MetricState::isRead);
    }

    /** The inventory now holds exactly these hosts: others are forgotten with their readings, new ones join. */
    public void hostsChanged(Collection<InstanceKey> hosts, Moment now) {
        hostsChanged(metric -> hosts, null, now);
    }

    /**
     * The same where not all metrics are asked of the same hosts.
     *
     * @param readOnly the primary, if it takes no writes; null else
     */
    public void hostsChanged(
            Function<MetricSpec, Collection<InstanceKey>> hosts, @Nullable InstanceKey readOnly, Moment now) {
        readOnlyPrimary = readOnly;
        metrics.forEach(metric -> metric.hostsChanged(hosts.apply(metric.spec()), statuses, now.nanos()));
        publish();
    }

    /** Which hosts count may have changed, by rules or host checks. */
    public void statusesChanged(BiFunction<MetricSpec, InstanceKey, HostStatus> latest, Moment now) {
        statuses = latest;
        metrics.forEach(metric -> metric.statusesChanged(latest, now.nanos()));
        publish();
    }

    /** Checks see all of these changes together. */
    public void together(Runnable changes, Moment now) {
        isChanging = true;
        try {
            changes.run();
        } finally {
            isChanging = false;
        }
        publish();
        letWaitingChecksGo(now);
    }

    /** Its hosts are asked this rarely from now on, until checks need them more often. */
    public void askedEvery(Duration interval) {
        if (recovery != null) {
            recovery.askedEvery(interval);
        }
    }

    /** A new reading of a metric; one of a host that has left is dropped. */
    public void accept(InstanceKey host, int metric, Reading reading, Moment now) {
        if (metrics.get(metric).accept(host, reading, now.nanos())) {
            publish();
        }
        letWaitingChecksGo(now);
    }

    /** Whether the newest reading of a host is a value; with the lock. */
    public boolean hasValue(InstanceKey host, int metric) {
        return metrics.get(metric).hasValue(host);
    }

    /**
     * Lets time pass: aggregates that rest on readings past their deadline are made again. Cheap when there are none.
     */
    public void review(Moment now) {
        publishIfAny(metric -> metric.review(now.nanos()));
        letWaitingChecksGo(now);
    }

    /**
     * When {@link #review} has something to do if nothing else happens before, monotonic nanoseconds:
     * {@link Long#MAX_VALUE} for never, {@link Long#MIN_VALUE} for all the time, as while a wake goes on. Cheap; with
     * the lock.
     */
    public long reviewAtNanos() {
        if (readings.isUnderWay()) {
            return Long.MIN_VALUE;
        }
        long soonest = Long.MAX_VALUE;
        for (MetricState metric : metrics) {
            soonest = Math.min(soonest, metric.reviewAtNanos());
        }
        return soonest;
    }

    private void letWaitingChecksGo(Moment now) {
        if (isChanging) {
            return;
        }
        readings.settle(
                sinceNanos -> {
                    boolean areRead = metrics.stream()
                            // Other programs are not asked any sooner for it.
                            .filter(metric -> metric.spec().ask() != Ask.ELSEWHERE)
                            .allMatch(metric -> metric.isReadSince(sinceNanos));
                    if (areRead) {
                        // What all hosts have answered decides the checks that waited for it.
                        publishIfAny(metric -> metric.catchUp(now.nanos()));
                    }
                    return areRead;
                },
                now.nanos());
    }

    /** Does this to all metrics, and publishes what any of them has made anew. */
    private void publishIfAny(Predicate<MetricState> makesAnew) {
        boolean changed = false;
        for (MetricState metric : metrics) {
            changed |= makesAnew.test(metric);
        }
        if (changed) {
            publish();
        }
    }

    /** What is known of each host for one metric, in the order of hosts; with the lock. */
    public List<HostReading> hosts(int metric) {
        return metrics.get(metric).hosts();
    }

    /** The same for all metrics, in their order. */
    public List<List<HostReading>> hosts() {
        return metrics.stream().map(MetricState::hosts).toList();
    }

    /** The state and what it was made of; with the lock. */
    public StoreReport report(InventoryState inventory) {
        return report(inventory, hosts(), List.of(), null);
    }

    /** The same with what others know: see {@link StoreReport}. */
    public StoreReport report(
            InventoryState inventory,
            List<List<HostReading>> hosts,
            List<Map<InstanceKey, Long>> failingSinceNanos,
            @Nullable String unwatched) {
        return new StoreReport(
                state,
                hosts,
                isDormant(),
                inventory,
                List.of(),
                Map.of(),
                Set.of(),
                failingSinceNanos,
                refusal,
                unwatched,
                null,
                Set.of());
    }

    private void publish() {
        if (isChanging) {
            return;
        }
        List<Aggregate> aggregates = new ArrayList<>(metrics.size());
        metrics.forEach(metric -> aggregates.add(metric.aggregate()));
        StoreState latest = new StoreState(spec, aggregates, readOnlyPrimary);
        state = recovery == null
                ? latest
                : latest.withRecovering(recovery.observe(latest, isDormant() || readings.isForAll()));
        watchers.forEach(Runnable::run);
    }
}
