package dev.freno.server.stores.check;

import dev.freno.core.backlog.Backlog;
import dev.freno.core.check.Decision;
import dev.freno.core.check.MetricCheckResult;
import dev.freno.core.check.SessionCount;
import dev.freno.core.check.StoreState;
import dev.freno.core.reading.HostReading;
import dev.freno.core.reading.HostStatus;
import dev.freno.core.reading.KnownProblem;
import dev.freno.core.reading.MetricAggregate;
import dev.freno.core.reading.MetricReading;
import dev.freno.core.reading.ProbeFailureKind;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.store.MetricSpec;
import dev.freno.core.store.MetricSpec.ProbeTarget;
import dev.freno.core.store.StoreKey;
import dev.freno.core.store.StoreSpec;
import dev.freno.core.store.TurnSettings;
import dev.freno.core.time.Moment;
import dev.freno.server.sources.StoreHostInventory.DiscoveryStatus;
import dev.freno.server.stores.report.StoreReport;
import dev.freno.server.stores.turn.TurnQueue;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The state of one store as checks see it. A new reading is visible to checks when {@link #recordReading} returns.
 *
 * <p>Methods that read or change hosts, statuses or readings require the store's lock. Any thread may read the
 * published state, and may read or set the flag that blocks low-priority checks.
 */
public final class LiveStore {
    /** A primary that only chunks have filled has room again within this time. */
    private static final long LASTING_FULL_NANOS = Duration.ofSeconds(3).toNanos();

    private static final long NOT_FULL = Long.MAX_VALUE;

    private final StoreSpec spec;
    private final List<MetricState> metrics = new ArrayList<>();
    private BiFunction<MetricSpec, InstanceKey, HostStatus> statuses = (metric, host) -> HostStatus.COUNTED;
    private @Nullable InstanceKey readOnlyPrimary;

    /** The failures that host discovery reports, such as a replica whose address it cannot find. */
    private List<HostReading> discoveryFailures = List.of();

    private volatile StoreState state;
    private volatile long lowPriorityUntilNanos = -1;
    private volatile WriteRefusalPeriod refusal = WriteRefusalPeriod.NONE;
    private final Set<Runnable> stateListeners = new CopyOnWriteArraySet<>();
    private final OnDemandProbing readings;
    private final ReplicaProgressReader replicaProgress;
    private volatile TurnQueue turns = new TurnQueue();
    private volatile Map<String, List<Backlog>> backlogs = Map.of();
    private volatile boolean lacksByteCounts;
    private volatile @Nullable InstanceKey lostPrimary;
    private volatile boolean hasDemandForSessionCounts;
    private volatile long primaryFullSinceNanos = NOT_FULL;
    private double slowProbeSeconds;
    private final boolean hasForesight;
    private final @Nullable OverloadRecovery recovery;
    /** Whether several changes to the store are being applied as a batch, which checks must see only as a whole. */
    private boolean isInBatch;

    /** Creates the state of a store that has no readings yet and never becomes dormant. */
    public LiveStore(StoreSpec spec) {
        this(spec, new OnDemandProbing());
    }

    /** Creates the state of a store that has no readings yet. */
    public LiveStore(StoreSpec spec, OnDemandProbing readings) {
        this.spec = spec;
        this.readings = readings;
        this.hasForesight = spec.metrics().stream().anyMatch(MetricSpec::foresight);
        this.replicaProgress = new ReplicaProgressReader(spec.metrics().size());
        StoreSpec.RecoveryPeriod settings = spec.policy().recovery();
        this.recovery = settings == null ? null : new OverloadRecovery(settings);
        for (MetricSpec metric : spec.metrics()) {
            metrics.add(new MetricState(metric, spec));
        }
        this.state = StoreState.withoutReadings(spec);
        applyTurnSettings();
    }

    private void applyTurnSettings() {
        turns.setCapacity(spec.policy().turns().capacity());
        turns.setPrimaryLimiting(hasCapacity() || spec.policy().turns().mode() == TurnSettings.Mode.ON);
    }

    /** Returns whether the store has the key {@code Capacity}. Thread-safe. */
    boolean hasCapacity() {
        return spec.policy().turns().capacity() > 0;
    }

    public StoreKey key() {
        return spec.key();
    }

    /** Returns whether the store's hosts are probed slowly because no client sends checks. Thread-safe. */
    public boolean isDormant() {
        return readings.isDormant();
    }

    /** Returns the store's latest published state. Thread-safe. */
    public StoreState state() {
        return state;
    }

    /** Adds a callback that runs each time the store publishes a new state. It must be quick. Thread-safe. */
    public void addStateListener(Runnable listener) {
        stateListeners.add(listener);
    }

    /** Removes a callback for new states. A publication in progress may still call it once. Thread-safe. */
    public void removeStateListener(Runnable listener) {
        stateListeners.remove(listener);
    }

    /** Returns the tracker that makes checks wait for newer readings. Thread-safe. */
    public OnDemandProbing onDemandProbing() {
        return readings;
    }

    /** Returns the store's turns. Thread-safe. */
    public TurnQueue turns() {
        return turns;
    }

    /** Returns the backlog of each replica that counts, the longest first; empty while no job asks. Thread-safe. */
    public List<Backlog> backlogs() {
        Set<InstanceKey> listed = new HashSet<>();
        return backlogs.values().stream()
                .flatMap(List::stream)
                .sorted(Comparator.comparingDouble(Backlog::seconds).reversed().thenComparing(Backlog::host))
                .filter(backlog -> listed.add(backlog.host()))
                .toList();
    }

    /** Publishes the backlogs of the replicas, by the name of their lag metric. */
    public void setBacklogs(Map<String, List<Backlog>> latest) {
        if (latest.equals(backlogs)) {
            return;
        }
        backlogs = latest;
        // Prefer a full backlog that is measured to one that is guessed from an assumed speed of the replica.
        Comparator<Backlog> byFill = Comparator.comparing((Backlog backlog) -> backlog.isFull() && !backlog.isGuess())
                .thenComparingDouble(Backlog::fill)
                .thenComparingDouble(Backlog::seconds);
        Map<String, Backlog> fullest = new HashMap<>();
        latest.forEach((metric, replicas) -> fullest.put(metric, Collections.max(replicas, byFill)));
        state = state.withBacklogs(fullest);
    }

    /** Returns whether the store has replicas with an exact lag, but no count of its primary's bytes. Thread-safe. */
    public boolean lacksByteCounts() {
        return lacksByteCounts;
    }

    public void setLacksByteCounts(boolean latest) {
        lacksByteCounts = latest;
    }

    /** Returns why the primary's sessions cannot be counted, with the remedy; otherwise null. Thread-safe. */
    public @Nullable String sessionCountProblem() {
        return state.sessions() instanceof SessionCount.Failed(String problem) ? problem : null;
    }

    /** Withdraws the count of sessions from plain checks. The problem is null if a new count is only pending. */
    public void setSessionCountProblem(@Nullable String problem) {
        setSessionCount(problem == null ? SessionCount.PENDING : new SessionCount.Failed(problem));
    }

    /** Publishes the latest count of the primary's sessions to plain checks. */
    public void setSessionCount(SessionCount latest) {
        if (!latest.equals(state.sessions())) {
            state = state.withSessions(latest);
            int capacity = spec.policy().turns().capacity();
            primaryFullSinceNanos =
                    latest instanceof SessionCount.Counted count && count.sessions() >= capacity && capacity > 0
                            ? Math.min(primaryFullSinceNanos, count.atNanos())
                            : NOT_FULL;
        }
    }

    /** Returns whether all counts of the last few seconds have reached the store's capacity. Thread-safe. */
    boolean hasPrimaryStayedFull(long nowNanos) {
        return primaryFullSinceNanos <= nowNanos - LASTING_FULL_NANOS;
    }

    /** Records that a job's request depends on the capacity, if the store has one. Thread-safe. */
    void recordDemandForSessionCounts() {
        if (!hasDemandForSessionCounts && hasCapacity()) {
            hasDemandForSessionCounts = true;
        }
    }

    /** Returns whether a request has depended on the capacity since the last call. Requires the store's lock. */
    public boolean takeDemandForSessionCounts() {
        if (!hasDemandForSessionCounts) {
            return false;
        }
        hasDemandForSessionCounts = false;
        return true;
    }

    /** Keeps the backlog and the sessions measured if plain checks depend on them. Thread-safe. */
    public void recordPlainWriteCheck() {
        recordDemandForSessionCounts();
        if (hasForesight) {
            readings.recordWriteDemand(OnDemandProbing.WriteDemand.CHECK);
        }
    }

    /** Returns whether a host's value is part of a metric: the host is not skipped, ignored or still joining. */
    public boolean countsInChecks(InstanceKey host, int metric, long nowNanos) {
        return metrics.get(metric).countsInChecks(host, nowNanos);
    }

    /** Returns the reader of the lag that releases turns. Thread-safe. */
    public ReplicaProgressReader replicaProgress() {
        return replicaProgress;
    }

    /** Records a check, and returns whether it must wait for newer readings before it is decided. Thread-safe. */
    public boolean needsNewReadings(@Nullable Double threshold, long nowNanos) {
        return readings.needsNewReadings(threshold, state, nowNanos);
    }

    /** Returns whether low-priority checks of the store are refused at the given instant. Thread-safe. */
    public boolean isLowPriorityBlocked(long nowNanos) {
        return nowNanos < lowPriorityUntilNanos;
    }

    /** Refuses low-priority checks of the store for a short time from now. Thread-safe. */
    public void blockLowPriorityChecks(long nowNanos) {
        lowPriorityUntilNanos = nowNanos + Decision.LOW_PRIORITY_MARK_NANOS;
    }

    /**
     * Sets the time since which the store's own metrics have caused checks to be refused. Requires the store's lock.
     */
    public void setWriteRefusalPeriod(WriteRefusalPeriod latest) {
        refusal = latest;
    }

    /** Returns since when the store has refused writes. Thread-safe. */
    public WriteRefusalPeriod writeRefusalPeriod() {
        return refusal;
    }

    /** Returns for how long the store has refused writes without a break; 0 if it allows them. Thread-safe. */
    public long writeRefusalDurationNanos(long nowNanos) {
        long since = refusal.unbrokenSinceNanos();
        return since == WriteRefusalPeriod.NEVER ? 0 : Math.max(0, nowNanos - since);
    }

    /**
     * Copies state from the old store after a configuration reload: the turns, the start of an ongoing refusal, the timer for
     * recovery from an overload, and the time that new hosts have left to catch up. Requires the locks of both stores.
     */
    public void inheritStateOnReload(LiveStore before) {
        lowPriorityUntilNanos = before.lowPriorityUntilNanos;
        refusal = before.refusal;
        turns = before.turns;
        applyTurnSettings();
        metrics.forEach(metric -> metric.inheritStateOnReload(before.metrics));
        if (recovery != null) {
            recovery.inheritStateOnReload(before.recovery);
        }
        updateStateSnapshot();
    }

    /**
     * Returns whether host discovery has finished, and each host that counts in checks has been probed, successfully or
     * not. Requires the store's lock.
     */
    public boolean hasAllReadings() {
        return metrics.stream().allMatch(MetricState::hasAllReadings);
    }

    /** Sets the same hosts for all metrics of the store. Removed hosts are forgotten, together with their readings. */
    public void setHosts(Collection<InstanceKey> hosts, Moment now) {
        setHosts(metric -> hosts, null, now);
    }

    /**
     * Sets the hosts of each metric of the store, which may differ from metric to metric.
     *
     * @param readOnly the primary if it is read-only; otherwise null
     */
    public void setHosts(
            Function<MetricSpec, Collection<InstanceKey>> hosts, @Nullable InstanceKey readOnly, Moment now) {
        readOnlyPrimary = readOnly;
        metrics.forEach(metric -> metric.setHosts(hosts.apply(metric.spec()), statuses, now.nanos()));
        updateStateSnapshot();
    }

    /**
     * Re-evaluates which hosts count in checks, after a {@code skip-host}, a failover or a new result of an HTTP health
     * check.
     */
    public void updateHostStatuses(BiFunction<MetricSpec, InstanceKey, HostStatus> latest, Moment now) {
        statuses = latest;
        metrics.forEach(metric -> metric.updateHostStatuses(latest, now.nanos()));
        updateStateSnapshot();
    }

    /**
     * Sets the failures that host discovery reports. One that counts fails each metric that has not failed already,
     * whatever {@code IgnoreHostsCount} allows, because any number of replicas may be unwatched.
     */
    public void setDiscoveryFailures(List<HostReading> failures) {
        discoveryFailures = List.copyOf(failures);
        updateStateSnapshot();
    }

    private MetricAggregate addDiscoveryFailure(MetricAggregate aggregate) {
        for (HostReading host : discoveryFailures) {
            if (host.status() == HostStatus.COUNTED
                    && host.reading() instanceof MetricReading.Failure failure
                    && !(aggregate instanceof MetricAggregate.Failed failed
                            && !replacesFailureOf(host, failed.host())
                            && !explainsMissingReplicas(failure, failed.failure()))) {
                return new MetricAggregate.Failed(host.host(), failure);
            }
        }
        return aggregate;
    }

    private List<HostReading> addDiscoveryFailures(List<HostReading> probed) {
        if (discoveryFailures.isEmpty()) {
            return probed;
        }
        Map<InstanceKey, HostReading> all = new TreeMap<>();
        probed.forEach(host -> all.put(host.host(), host));
        for (HostReading host : discoveryFailures.reversed()) {
            HostReading existing = all.get(host.host());
            if (existing == null
                    || !(existing.reading() instanceof MetricReading.Failure)
                    || replacesFailureOf(host, host.host())) {
                all.put(host.host(), host);
            }
        }
        return List.copyOf(all.values());
    }

    /** A probe describes an outage best. Only discovery can explain what a replica that refuses the login needs. */
    private static boolean replacesFailureOf(HostReading discovered, InstanceKey host) {
        return discovered.host().equals(host)
                && discovered.reading() instanceof MetricReading.Failure failure
                && failure.cause() == KnownProblem.UNWATCHABLE_REPLICA;
    }

    /**
     * A primary whose only replica was pointed at another cluster is reported as "not a replica". The advice for that
     * failure would be to skip or forget the primary, so the replica's failure is shown instead.
     */
    private static boolean explainsMissingReplicas(MetricReading.Failure discovered, MetricReading.Failure probed) {
        return discovered.kind() == ProbeFailureKind.REPLICATION_BROKEN
                && probed.kind() == ProbeFailureKind.NOT_A_REPLICA;
    }

    /** Applies several changes to the store's hosts and readings, and publishes them to checks as one new state. */
    public void applyChangesAtomically(Runnable changes, Moment now) {
        isInBatch = true;
        try {
            changes.run();
        } finally {
            isInBatch = false;
        }
        updateStateSnapshot();
        releaseWaitingChecks(now);
    }

    /**
     * Records the long probe interval that is used on a follower node or while the store is dormant. The measured lag
     * can be too high by up to that interval.
     */
    public void setSlowProbeInterval(Duration interval) {
        slowProbeSeconds = interval.toNanos() / 1e9;
        if (recovery != null) {
            recovery.setSlowProbeInterval(interval);
        }
    }

    /** Records a host's new reading of a metric. A reading from a host that has left the store is dropped. */
    public void recordReading(InstanceKey host, int metric, MetricReading reading, Moment now) {
        if (metrics.get(metric).recordReading(host, reading, now.nanos())) {
            updateStateSnapshot();
        }
        releaseWaitingChecks(now);
    }

    /** Returns whether a host's latest reading is a value rather than a failure. Requires the store's lock. */
    public boolean hasMetricValue(InstanceKey host, int metric) {
        return metrics.get(metric).findReading(host) instanceof MetricReading.Value;
    }

    /** Returns the reading behind a metric's result; null if the result is about no host's reading. */
    public @Nullable MetricReading findReading(MetricCheckResult result) {
        for (int metric = 0; metric < metrics.size(); metric++) {
            if (spec.metrics().get(metric).name().equals(result.metric())) {
                return metrics.get(metric).findReading(result.host());
            }
        }
        return null;
    }

    /** Returns the primary whose failed probes explain the lag by which the store refuses writes, or null. Thread-safe. */
    public @Nullable InstanceKey lostPrimary() {
        return lostPrimary;
    }

    public void setLostPrimary(@Nullable InstanceKey latest) {
        lostPrimary = latest;
    }

    /** Recomputes each metric's value over all hosts if a host's reading has expired. Cheap if none has expired. */
    public void reaggregateIfReadingsExpired(Moment now) {
        updateMetricsAndSnapshot(metric -> metric.reaggregateIfReadingsExpired(now.nanos()));
        releaseWaitingChecks(now);
    }

    /**
     * Returns when {@link #reaggregateIfReadingsExpired} must next be called, in monotonic nanoseconds. The result is
     * {@link Long#MAX_VALUE} if no reading will expire, and {@link Long#MIN_VALUE} (at once) while checks wait for
     * fresh probes. Requires the store's lock.
     */
    public long nextAggregationDueNanos() {
        if (readings.isProbeRoundRunning()) {
            return Long.MIN_VALUE;
        }
        long soonest = Long.MAX_VALUE;
        for (MetricState metric : metrics) {
            soonest = Math.min(soonest, metric.nextAggregationDueNanos());
        }
        return soonest;
    }

    private void releaseWaitingChecks(Moment now) {
        if (isInBatch) {
            return;
        }
        readings.finishProbeRoundIfDone(
                sinceNanos -> {
                    boolean hasAllReadings = metrics.stream()
                            // External metrics are polled at a fixed rate, so checks do not wait for them.
                            .filter(metric -> metric.spec().probeTarget() != ProbeTarget.ELSEWHERE)
                            .allMatch(metric -> metric.hasReadingsSince(sinceNanos));
                    if (hasAllReadings) {
                        // Recompute each metric's value over all hosts, so that the waiting checks see all new
                        // readings.
                        updateMetricsAndSnapshot(metric -> metric.runPendingAggregation(now.nanos()));
                    }
                    return hasAllReadings && !mayOverstateLag(sinceNanos, now.nanos());
                },
                now.nanos());
    }

    /**
     * Returns whether a lag may exceed its threshold only because the store was probed slowly until the given instant. A
     * replica that is 20 ms behind lacks the primary's newest position, and the previous position can be a minute old.
     * The lag is then too high by at most one slow interval, until the replica reaches a position from after that instant.
     */
    private boolean mayOverstateLag(long sinceNanos, long nowNanos) {
        if (!readings.mayBeStaleFromSlowProbing()) {
            return false;
        }
        double secondsAtFullRate = (nowNanos - sinceNanos) / 1e9;
        for (int i = 0; i < metrics.size(); i++) {
            MetricSpec metric = metrics.get(i).spec();
            double configured = metric.watchOnly() ? Double.POSITIVE_INFINITY : metric.threshold();
            // The threshold of a read check applies to the first metric.
            double threshold = i == 0 ? Math.min(configured, readings.lowestThreshold(nowNanos)) : configured;
            if (metric.probeTarget() != ProbeTarget.ELSEWHERE
                    && metrics.get(i).aggregate() instanceof MetricAggregate.HighestValue lag
                    && !lag.mayJump()
                    && lag.oldest() != null
                    && lag.oldest().maxPossibleLag(nowNanos) > Math.max(threshold, secondsAtFullRate)
                    && lag.value() - slowProbeSeconds <= threshold + secondsAtFullRate) {
                return true;
            }
        }
        return false;
    }

    /** Applies an update to every metric, and publishes a new state if any update returns true. */
    private void updateMetricsAndSnapshot(Predicate<MetricState> update) {
        boolean changed = false;
        for (MetricState metric : metrics) {
            changed |= update.test(metric);
        }
        if (changed) {
            updateStateSnapshot();
        }
    }

    /** Returns each host's reading of one metric, sorted by host. Requires the store's lock. */
    public List<HostReading> hostReadings(int metric) {
        return addDiscoveryFailures(metrics.get(metric).hostReadings());
    }

    /** Returns the hosts' readings of all metrics, in the order of the metrics. Requires the store's lock. */
    public List<List<HostReading>> hostReadings() {
        return metrics.stream()
                .map(metric -> addDiscoveryFailures(metric.hostReadings()))
                .toList();
    }

    /** Returns a report with the store's state and the readings behind it. Requires the store's lock. */
    public StoreReport report(DiscoveryStatus inventory) {
        return report(inventory, hostReadings(), List.of(), null);
    }

    /**
     * Returns a report of the store that includes the given readings, failure times and warning. {@link StoreReport}
     * describes the parameters.
     */
    public StoreReport report(
            DiscoveryStatus inventory,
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

    /**
     * After a failure, a metric stays "not collected" until each host has a first reading. Discovery often finds new
     * replicas just as the primary becomes reachable again, and a lagging replica may be the last to answer.
     */
    private MetricAggregate aggregateToPublish(int metric) {
        MetricAggregate latest = addDiscoveryFailure(metrics.get(metric).aggregate());
        boolean regainsValue = latest instanceof MetricAggregate.HighestValue
                && !(state.aggregates().get(metric) instanceof MetricAggregate.HighestValue);
        return regainsValue && metrics.get(metric).isAnyFirstReadingPending() ? MetricAggregate.NOT_COLLECTED : latest;
    }

    private void updateStateSnapshot() {
        if (isInBatch) {
            return;
        }
        List<MetricAggregate> aggregates = new ArrayList<>(metrics.size());
        for (int metric = 0; metric < metrics.size(); metric++) {
            aggregates.add(aggregateToPublish(metric));
            metrics.get(metric).recordPublishedAggregate(aggregates.getLast());
        }
        StoreState latest =
                new StoreState(spec, aggregates, readOnlyPrimary, false, state.backlogs(), state.sessions());
        state = recovery == null
                ? latest
                : latest.withRecoveringFromOverload(
                        recovery.recordState(latest, isDormant() || readings.mayBeStaleFromSlowProbing()));
        stateListeners.forEach(Runnable::run);
    }
}
