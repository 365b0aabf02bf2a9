package dev.freno.server.sources;

import dev.freno.core.rules.Rules;
import dev.freno.core.rules.SkippedHost;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.store.StoreKey;
import dev.freno.core.time.TimeSource;
import dev.freno.server.events.Event;
import dev.freno.server.events.EventPublisher;
import dev.freno.server.json.JsonFields;
import dev.freno.server.json.JsonWritable;
import dev.freno.server.net.fetch.FetchException;
import dev.freno.server.sources.InventoryFiles.SavedHosts;
import dev.freno.server.sources.replication.ReplicationDiscovery;
import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds the host list of one store, and schedules its refreshes. Confined to the inventory thread, which calls
 * {@link #refreshIfDue}. Fetches run on other threads, one at a time, and hand their results back to the inventory thread.
 *
 * <p>While fetches fail, the store keeps its hosts until the list is {@link #MAX_AGE} old, and then has no hosts. Until
 * the first success, the fetch is retried every second.
 */
public final class StoreHostInventory {
    static final Duration REFRESH = Duration.ofSeconds(10);
    static final Duration FIRST_RETRY = Duration.ofSeconds(1);

    /** The shorter refresh interval while a host is unreachable, so that a failover is discovered quickly. */
    static final Duration FAILOVER_REFRESH = Duration.ofSeconds(2);

    private static final Duration REACHABILITY_INTERVAL = Duration.ofSeconds(1);

    /** The time after which a host list that cannot be refreshed is discarded, because new hosts may be missing. */
    static final Duration MAX_AGE = Duration.ofMinutes(60);

    /** The minimum time between two events about failing host discovery whose error message keeps changing. */
    static final Duration MIN_FAILURE_EVENT_INTERVAL = Duration.ofMinutes(1);

    /** An operator may run {@code forget-host} this long before freno's next fetch shows that the host is no longer listed. */
    private static final Duration FORGET_AHEAD = REFRESH.plusSeconds(2);

    /** A discovered host list with more hosts than this is rejected as a failure of host discovery. */
    static final int MAX_HOSTS = 10_000;

    private static final Logger LOG = LoggerFactory.getLogger(StoreHostInventory.class);
    private static final double JITTER = 0.1;

    private final HostDiscoverySource source;
    private final HostInventoryDependencies context;
    private final boolean isStatic;

    /** Whether the source can omit a replica, as a proxy does. Discovery by replication has its own memory. */
    private final boolean keepsOmittedHosts;

    /** The store name used in events. A configuration reload may rename the store. */
    private volatile StoreKey store;
    /**
     * The stores that use this host list, with their listeners. During a configuration reload, both the old and the new
     * instance of a store are subscribed.
     */
    private final Map<HostProbeStatus, Consumer<List<InstanceKey>>> subscribers = new LinkedHashMap<>();
    /** The probe results from before a configuration reload changed the store's host discovery settings. */
    private Set<HostProbeStatus> formerSubscribers = Set.of();

    private final HostProbeStatus probeStatus = new CombinedProbeStatus();

    private volatile @Nullable StoreHostList members;

    /** For each member that the source does not list, since when that is so. An older {@code forget-host} has no effect. */
    private final Map<InstanceKey, Long> omittedSinceMillis = new HashMap<>();

    /**
     * For each member, when the source is last known to have listed it. After a downtime or a pause, that is long before this
     * node notices the omission. Other nodes get this time, so that a {@code forget-host} from in between applies there.
     */
    private final Map<InstanceKey, Long> lastListedMillis = new ConcurrentHashMap<>();

    private final SharedServers sharedHosts = new SharedHosts();

    /** The result of the last successful fetch, if the source can omit a replica. */
    private volatile @Nullable DiscoveredHosts lastAnswer;

    private @Nullable Long confirmedNanos;
    private @Nullable String warning;
    private @Nullable String failure;
    /** The host list that events last reported to operators, or null before the first report. */
    private @Nullable List<InstanceKey> reportedHosts;

    /** The host list last passed to the listeners, or null before the first list. */
    private @Nullable List<InstanceKey> deliveredHosts;

    private Set<InstanceKey> reportedKeptHosts = Set.of();

    /** The hosts that an operator has taken out of the inventory, as with {@code MAINT}. */
    private Set<InstanceKey> removedHosts = Set.of();

    /** The findings of the latest fetch, if the source follows replication. */
    private @Nullable ReplicationFindings findings;

    private volatile @Nullable ReplicationFindings deliveredFindings;

    private volatile DiscoveryStatus state;
    /**
     * The monotonic time at which {@link #refreshIfDue} was last called, which serves as the current time between two calls.
     */
    private long nowNanos;

    /** For how long the store's probes have been paused since the last call of {@link #refreshIfDue}. */
    private long pausedNanos;

    private long reachabilityCheckedNanos;

    private boolean isFetching;
    private boolean isLate;
    private long lastFetchStartedNanos = Long.MIN_VALUE / 2;
    private long nextFetchNanos;

    /** Null until a fetch has ended. */
    private volatile @Nullable Validity validity;

    /** The first check that was waiting when the last fetch began. */
    private OptionalLong servedFirstCheckNanos = OptionalLong.empty();

    private @Nullable String reportedFailure;
    private long reportedFailureNanos;

    /**
     * What the inventories of all stores share.
     *
     * @param inventoryThread runs tasks on the inventory thread
     * @param fetching runs fetches, which may block, and rejects a task when all threads are busy
     * @param virtualFetching runs the fetches of discovery by replication, if the store's plan asks for virtual threads
     * @param rules supplies the node's present rules, which include the {@code forget-host} commands
     */
    record HostInventoryDependencies(
            EventPublisher events,
            RandomGenerator random,
            Executor inventoryThread,
            Executor fetching,
            Executor virtualFetching,
            InventoryFiles files,
            Supplier<Rules> rules,
            TimeSource moments) {}

    /** When the next fetch, and the next login to a seed, were due after the last fetch that has ended. */
    private record Validity(long fetchDueNanos, long loginDueNanos) {}

    /** Creates the inventory of a store, without any listeners yet. */
    StoreHostInventory(StoreKey store, HostDiscoverySource source, HostInventoryDependencies context) {
        this.store = store;
        this.source = source;
        this.context = context;
        this.isStatic = source instanceof HostDiscoveryFactory.StaticDiscovery;
        this.keepsOmittedHosts = !isStatic && !(source instanceof ReplicationDiscovery);
        this.state = new DiscoveryStatus(source.describe(), 0, null, null, null, source.controls());
    }

    /** Returns the latest status of host discovery for this store. May be called from any thread. */
    public DiscoveryStatus state() {
        return state;
    }

    /** Returns the findings that the store has last received; null before the first. May be called from any thread. */
    public @Nullable ReplicationFindings findings() {
        return deliveredFindings;
    }

    /**
     * Returns whether the store has the result of each fetch that was due at the given instant. A first check also needs each
     * login that was due. Thread-safe.
     */
    public boolean wasCurrentAt(long nanos, DiscoveryPlan plan) {
        Validity last = validity;
        return last != null
                && nanos - findPostponementNanos(plan) <= last.fetchDueNanos
                && (plan.firstCheckNanos().isEmpty() || nanos <= last.loginDueNanos);
    }

    /** Returns by how much the plan postpones a due fetch. A problem holds jobs, so its end is looked for at the full rate. */
    private long findPostponementNanos(DiscoveryPlan plan) {
        ReplicationFindings latest = deliveredFindings;
        return plan.firstCheckNanos().isPresent()
                        || latest == null
                        || !latest.problems().isEmpty()
                ? 0
                : Math.max(0, plan.minInterval().minus(source.refreshInterval()).toNanos());
    }

    /** During a reload, the old and the new instance of a store each have a plan. */
    private DiscoveryPlan findMostUrgentPlan() {
        return subscribers.keySet().stream()
                .map(HostProbeStatus::discoveryPlan)
                .max(Comparator.comparing(DiscoveryPlan::renewalQueue)
                        .thenComparingLong(plan -> plan.firstCheckNanos().orElse(0)))
                .orElse(DiscoveryPlan.CONTINUOUS);
    }

    /** Returns whether a first check waits for a fetch or a login, and no fetch has been started for that check. */
    private boolean isAwaitedByFirstCheck(DiscoveryPlan plan) {
        OptionalLong firstCheckNanos = plan.firstCheckNanos();
        return firstCheckNanos.isPresent()
                && !firstCheckNanos.equals(servedFirstCheckNanos)
                && !wasCurrentAt(firstCheckNanos.getAsLong(), plan);
    }

    /** Lets time pass if the inventory is paused, and returns whether it is. Otherwise, the time would count as a JVM pause. */
    boolean skipIfPaused(long now) {
        boolean isPaused = isPaused();
        if (isPaused) {
            pausedNanos += now - nowNanos;
            nowNanos = now;
        }
        return isPaused;
    }

    /** Returns whether no fetch is running, and no store needs one. A static list is always read, which costs nothing. */
    private boolean isPaused() {
        if (isFetching || (isStatic && confirmedNanos == null)) {
            return false;
        }
        for (HostProbeStatus subscriber : subscribers.keySet()) {
            if (!subscriber.isPaused()) {
                return false;
            }
        }
        return !subscribers.isEmpty();
    }

    /** Returns the servers that this store remembers; empty for a static list. May be called from any thread. */
    Optional<SharedServers> sharedServers() {
        if (source instanceof SharedServers ofDiscovery) {
            return Optional.of(ofDiscovery);
        }
        return keepsOmittedHosts ? Optional.of(sharedHosts) : Optional.empty();
    }

    /** Lets the next fetch log in even if an earlier login was aborted. May be called from any thread. */
    public void retryAbortedLogins() {
        source.retryAbortedLogins();
    }

    /** Lets the source save its state from any thread. Blocks while a file is written. */
    void saveSourceState() {
        source.saveState();
    }

    /** Closes the source's connections, on a thread of its own because a running fetch may delay that. */
    void closeSource() {
        if (source instanceof ReplicationDiscovery) {
            Thread.ofPlatform().daemon().name("freno-source-close").start(source::close);
        }
    }

    /**
     * Subscribes a store to this host list.
     *
     * @param user provides the results of the store's probes
     * @param listener receives the sorted, distinct hosts when they are first known and whenever they change. Called on
     *     the inventory thread, and must not block
     */
    void addSubscriber(StoreKey name, HostProbeStatus user, Consumer<List<InstanceKey>> listener) {
        if (keepsOmittedHosts && confirmedNanos != null && !name.equals(store)) {
            context.files().discardCopy(name);
        }
        store = name;
        reportedFailure = null; // Report failing host discovery once more after a reload.
        subscribers.put(user, listener);
        user.removedHostsChanged(removedHosts);
        ReplicationFindings delivered = deliveredFindings;
        if (deliveredHosts != null && delivered != null) {
            user.findingsChanged(deliveredHosts, delivered);
        } else if (deliveredHosts != null) {
            listener.accept(deliveredHosts);
        }
    }

    /** Unsubscribes a store from this host list, and returns whether no subscribers are left. */
    boolean removeSubscriber(HostProbeStatus user) {
        subscribers.remove(user);
        return subscribers.isEmpty();
    }

    /**
     * Takes over the store's previous hosts after a reload has changed its host discovery settings. A replica
     * that the new discovery does not list is kept; a static list drops it at once. Must be called before the first {@link #refreshIfDue}.
     */
    void inheritHostsFrom(StoreHostInventory before) {
        reportedHosts = before.reportedHosts;
        reportedKeptHosts = before.reportedKeptHosts;
        if (!isStatic) {
            members = before.members;
            omittedSinceMillis.putAll(before.omittedSinceMillis);
            lastListedMillis.putAll(before.lastListedMillis);
            nowNanos = before.nowNanos;
            formerSubscribers = Set.copyOf(before.subscribers.keySet());
        }
    }

    /** Returns the monotonic time at which the last fetch began, or a time far in the past before the first fetch. */
    long lastFetchStartedNanos() {
        return lastFetchStartedNanos;
    }

    /** Starts a fetch if one is due, and drops unlisted hosts that have become unreachable. */
    void refreshIfDue(long now) {
        extendTimeoutsAfterProbePause();
        if (members != null && now - nowNanos > REACHABILITY_INTERVAL.toNanos()) {
            members = members.extendTimeoutsAfterJvmPause(now - nowNanos, now);
        }
        nowNanos = now;
        if (isFetching
                && !isLate
                && nowNanos - lastFetchStartedNanos >= source.fetchTimeout().toNanos()) {
            isLate = true;
            recordFailure("no answer within " + source.fetchTimeout().toSeconds() + " s");
        }
        boolean hasUnconfirmedHosts =
                members != null && !members.hostsMissingFromDiscovery().isEmpty();
        boolean isEarlyRefreshDue = false;
        if (members != null && !isStatic) {
            if (nowNanos - reachabilityCheckedNanos >= REACHABILITY_INTERVAL.toNanos()) {
                reachabilityCheckedNanos = nowNanos;
                members = reviewMembers(members);
            }
            isEarlyRefreshDue = nowNanos - lastFetchStartedNanos >= FAILOVER_REFRESH.toNanos()
                    && members.hasRecentlyUnreachableHost(nowNanos);
        }
        if (!isFetching) {
            DiscoveryPlan plan = findMostUrgentPlan();
            boolean isDue = nowNanos - findPostponementNanos(plan) >= nextFetchNanos;
            if (isDue || isEarlyRefreshDue || isAwaitedByFirstCheck(plan)) {
                startFetch(nowNanos, plan);
            }
        }
        if (hasUnconfirmedHosts || failure != null) {
            updateState();
        }
    }

    private void extendTimeoutsAfterProbePause() {
        if (members != null && pausedNanos > 0) {
            members = members.extendTimeoutsAfterProbePause(pausedNanos);
        }
        pausedNanos = 0;
    }

    /** Adds the hosts of another node. They leave like any omitted host, so {@code forget-host} applies before they count. */
    private void importHosts(SavedHosts imported) {
        DiscoveredHosts answer = lastAnswer;
        if (answer == null || !imported.belongTo(source, answer)) {
            return;
        }
        extendTimeoutsAfterProbePause();
        members = Objects.requireNonNull(members).withImportedHosts(imported.lineages(), answer, nowNanos);
        imported.omittedSinceMillis().forEach((host, millis) -> {
            omittedSinceMillis.merge(host, millis, Math::max);
            lastListedMillis.merge(host, millis, Math::max);
        });
        updateState();
    }

    /** Applies the latest probes and the {@code forget-host} commands to the members, and saves the result. */
    private StoreHostList reviewMembers(StoreHostList before) {
        StoreHostList latest = before.dropLostHosts(probeStatus, nowNanos);
        long nowMillis = context.moments().now().epochMillis();
        Set<InstanceKey> omitted = latest.hostsMissingFromDiscovery();
        omitted.forEach(host -> omittedSinceMillis.putIfAbsent(host, nowMillis));
        if (!omitted.isEmpty()) {
            List<SkippedHost> commands = context.rules().get().forgottenHosts();
            latest = latest.forget(host -> commands.stream()
                    .anyMatch(command -> command.forgetsHost(host, store.name())
                            && command.origin().atMillis() + FORGET_AHEAD.toMillis()
                                    >= omittedSinceMillis.getOrDefault(host, nowMillis)));
        }
        omittedSinceMillis.keySet().retainAll(latest.hostsMissingFromDiscovery());
        if (keepsOmittedHosts && confirmedNanos != null) {
            context.files()
                    .save(store, new SavedHosts(source.describe(), latest.lineages(), Map.copyOf(omittedSinceMillis)));
        }
        return latest;
    }

    /** Makes the next periodic call of {@link #refreshIfDue} fetch the host list, unless a fetch is already running. */
    void refreshSoon() {
        nextFetchNanos = Long.MIN_VALUE;
    }

    private void startFetch(long now, DiscoveryPlan plan) {
        long lastAskedNanos = lastFetchStartedNanos;
        isFetching = true;
        isLate = false;
        lastFetchStartedNanos = now;
        servedFirstCheckNanos = plan.firstCheckNanos();
        Duration pause = confirmedNanos == null ? FIRST_RETRY : source.refreshInterval();
        StoreKey storeToRestore = keepsOmittedHosts && confirmedNanos == null ? store : null;
        boolean hasMembers = members != null;
        try {
            long dueNanos = now
                    + (long) (pause.toNanos()
                            * (1 - JITTER + 2 * JITTER * context.random().nextDouble()));
            chooseExecutor(plan).execute(() -> {
                Runnable applyResult = runFetch(now, plan, storeToRestore, hasMembers);
                Validity latest =
                        new Validity(isStatic ? Long.MAX_VALUE : dueNanos, source.addressesTestedUntilNanos());
                context.inventoryThread().execute(() -> {
                    applyResult.run();
                    validity = latest;
                    fetchForWaitingFirstCheck();
                });
            });
            nextFetchNanos = dueNanos;
        } catch (RejectedExecutionException | OutOfMemoryError noThread) {
            // All threads for fetching host lists are busy. The next periodic tick tries again.
            isFetching = false;
            lastFetchStartedNanos = lastAskedNanos;
            servedFirstCheckNanos = OptionalLong.empty();
        }
    }

    private Executor chooseExecutor(DiscoveryPlan plan) {
        if (isStatic) {
            // A static list never blocks, and thousands of stores may have one, so do not use a pool thread.
            return Runnable::run;
        }
        return plan.usesVirtualThreads() && source instanceof ReplicationDiscovery
                ? context.virtualFetching()
                : context.fetching();
    }

    /** A first check may have come during a fetch in the background, which has left out the logins that the check needs. */
    private void fetchForWaitingFirstCheck() {
        DiscoveryPlan plan = findMostUrgentPlan();
        if (isAwaitedByFirstCheck(plan)) {
            startFetch(Math.max(nowNanos, plan.firstCheckNanos().orElseThrow()), plan);
        }
    }

    /**
     * Runs the blocking fetch, and returns the task that applies its result on the inventory thread.
     *
     * @param storeToRestore the store whose saved hosts are read, too; null after the first successful fetch
     * @param hasMembers whether the inventory has hosts from before a reload, which are newer than the store's own file
     */
    private Runnable runFetch(
            long startedNanos, DiscoveryPlan plan, @Nullable StoreKey storeToRestore, boolean hasMembers) {
        try {
            DiscoveredHosts answer = source.fetchHosts(source.fetchTimeout(), plan.renewalQueue());
            SavedHosts restored =
                    storeToRestore == null ? SavedHosts.NONE : restoreHosts(storeToRestore, answer, hasMembers);
            return () -> onFetchSucceeded(answer, restored, startedNanos);
        } catch (FetchException e) {
            return () -> onFetchFailed(String.valueOf(e.getMessage()));
        } catch (RuntimeException | Error e) {
            LOG.error("{} of {} failed", source.describe(), store, e);
            return () -> onFetchFailed(e.toString());
        }
    }

    private SavedHosts restoreHosts(StoreKey name, DiscoveredHosts answer, boolean hasMembers) throws FetchException {
        SavedHosts adopted = context.files().adoptFilesOfFormerNames(name, source.describe(), answer);
        if (adopted != null) {
            return adopted;
        }
        SavedHosts own = context.files().read(name);
        boolean isNewInventory = hasMembers ? !own.hasHostOf(answer) : !own.belongTo(source, answer);
        if (isNewInventory) {
            return context.files().findLeftHosts(name, source.describe(), answer);
        }
        return hasMembers ? SavedHosts.NONE : own;
    }

    private void onFetchSucceeded(DiscoveredHosts answer, SavedHosts saved, long startedNanos) {
        int found = answer.hosts().size() + answer.unconfirmed().size();
        if (found > MAX_HOSTS) {
            onFetchFailed(found + " hosts are more than the " + MAX_HOSTS + " that a store can have");
            return;
        }
        isFetching = false;
        if (failure != null) {
            context.events().publish(new Event.HostDiscoveryRecovered(store, source.describe()));
        }
        if (confirmedNanos == null && members != null && !members.overlapsDiscoveredHosts(answer)) {
            // After a reload, the new host discovery lists none of the store's previous hosts, so drop all of them.
            members = null;
        }
        if (saved.belongTo(source, answer)) {
            lastListedMillis.putAll(saved.omittedSinceMillis());
            omittedSinceMillis.putAll(saved.omittedSinceMillis());
            members = members == null
                    ? StoreHostList.fromSavedHosts(saved.lineages(), answer, nowNanos)
                    : members.withImportedHosts(saved.lineages(), answer, nowNanos);
        } else {
            members = StoreHostList.fromDiscoveredHosts(members, answer, nowNanos);
        }
        if (keepsOmittedHosts) {
            long nowMillis = context.moments().now().epochMillis();
            lastListedMillis.keySet().retainAll(members.hosts());
            answer.hosts().forEach(host -> lastListedMillis.put(host, nowMillis));
            lastAnswer = answer;
        }
        // Date the host list from the start of the fetch, because later changes may be missing from the response.
        confirmedNanos = startedNanos - answer.age().toNanos();
        warning = answer.warning();
        findings = answer.findings();
        removedHosts = findings == null ? answer.removed() : Set.of();
        subscribers.keySet().forEach(user -> user.removedHostsChanged(removedHosts));
        for (String server : findings == null ? List.<String>of() : findings.expired()) {
            context.events()
                    .publish(new Event.ServerForgotten(
                            store, server, source.controls().forgetAfter()));
        }
        failure = null;
        reportedFailure = null;
        updateState();
    }

    private void onFetchFailed(String why) {
        isFetching = false;
        recordFailure(why);
        updateState();
    }

    private void recordFailure(String why) {
        failure = why;
        boolean shouldReport = reportedFailure == null
                || (!why.equals(reportedFailure)
                        && nowNanos - reportedFailureNanos >= MIN_FAILURE_EVENT_INTERVAL.toNanos());
        if (shouldReport) {
            reportedFailure = why;
            reportedFailureNanos = nowNanos;
            context.events()
                    .publish(new Event.HostDiscoveryFailed(
                            store, source.describe(), why, reportedHosts == null ? 0 : reportedHosts.size()));
        }
    }

    private void updateState() {
        Long confirmed = confirmedNanos;
        if (members == null || confirmed == null) {
            state = new DiscoveryStatus(source.describe(), 0, null, null, failure, source.controls());
            return;
        }
        members = reviewMembers(members);
        boolean isExpired = failure != null && nowNanos - confirmed >= MAX_AGE.toNanos();
        String why =
                isExpired ? failure + "; discovery has failed for an hour, so the list of hosts has expired" : failure;
        String warnings = Stream.of(warning, members.describeHostsMissingFromDiscovery())
                .filter(text -> text != null)
                .collect(Collectors.joining("; "));
        List<InstanceKey> hosts = List.copyOf(members.hosts());
        state = new DiscoveryStatus(
                source.describe(),
                hosts.size(),
                confirmed,
                warnings.isEmpty() ? null : warnings,
                why,
                source.controls()
                        .withKeptHosts(members.hostsMissingFromDiscovery())
                        .withReportedNames(findings));
        notifyHostListeners(isExpired ? List.of() : hosts, isExpired ? Set.of() : members.hostsMissingFromDiscovery());
    }

    private void notifyHostListeners(List<InstanceKey> hosts, Set<InstanceKey> kept) {
        boolean shouldReport = !hosts.equals(reportedHosts);
        if (shouldReport || !reportedKeptHosts.containsAll(kept)) {
            List<InstanceKey> before = reportedHosts == null ? List.of() : reportedHosts;
            String why = members == null || kept.isEmpty()
                    ? ""
                    : String.valueOf(members.describeHostsMissingFromDiscovery());
            context.events()
                    .publish(new Event.HostsChanged(
                            store, hosts.size(), subtractHosts(hosts, before), subtractHosts(before, hosts), why));
        }
        reportedKeptHosts = Set.copyOf(kept);
        reportedHosts = hosts;
        ReplicationFindings latest = findings;
        if (latest != null && !(hosts.equals(deliveredHosts) && latest.equals(deliveredFindings))) {
            deliveredHosts = hosts;
            subscribers.keySet().forEach(user -> user.findingsChanged(hosts, latest));
            deliveredFindings = latest;
        } else if (!hosts.equals(deliveredHosts)) {
            deliveredHosts = hosts;
            subscribers.values().forEach(listener -> listener.accept(hosts));
        }
    }

    private static List<InstanceKey> subtractHosts(List<InstanceKey> hosts, List<InstanceKey> others) {
        Set<InstanceKey> excluded = Set.copyOf(others);
        return hosts.stream().filter(host -> !excluded.contains(host)).toList();
    }

    /** The hosts of a store with an inventory, as the nodes of a group exchange them. */
    private final class SharedHosts implements SharedServers {
        @Override
        public String exportName() {
            return store + "/inventory";
        }

        /** Includes the listed hosts, because the inventory may have dropped one since this node's last fetch. */
        @Override
        public @Nullable JsonWritable exportKnownServers() {
            StoreHostList latest = lastAnswer == null ? null : members;
            if (latest == null) {
                return null;
            }
            Map<InstanceKey, Long> listedMillis = latest.hosts().stream()
                    .collect(Collectors.toMap(host -> host, host -> lastListedMillis.getOrDefault(host, 0L)));
            return json -> InventoryFiles.writeFields(
                    json, new SavedHosts(source.describe(), latest.lineages(), listedMillis));
        }

        @Override
        public boolean importKnownServers(JsonFields exported) throws IOException {
            SavedHosts imported = InventoryFiles.decode(exported);
            if (lastAnswer == null) {
                return false;
            }
            context.inventoryThread().execute(() -> importHosts(imported));
            return true;
        }
    }

    /** Combines the probe results of all stores that use this host list, including the stores from before a reload. */
    private final class CombinedProbeStatus implements HostProbeStatus {
        @Override
        public HostSighting describeHost(InstanceKey host) {
            return Stream.concat(subscribers.keySet().stream(), formerSubscribers.stream())
                    .map(user -> user.describeHost(host))
                    .max(Comparator.comparing(HostSighting::state))
                    .orElse(new HostSighting(HostSighting.State.UNREACHABLE));
        }
    }

    /**
     * The status of host discovery for one store, for reports.
     *
     * @param hosts the number of hosts in the store, 0 before the first successful fetch
     * @param confirmedAtNanos the monotonic time of the last successful fetch, or null before the first
     * @param warning the source's warning, and the hosts that are kept although the source does not list them, or null
     * @param failure the error of the latest fetch, without secrets, or null if no fetch has failed since the last
     *     success
     */
    public record DiscoveryStatus(
            String source,
            int hosts,
            @Nullable Long confirmedAtNanos,
            @Nullable String warning,
            @Nullable String failure,
            HostControls controls) {
        /** Creates the status of a store whose hosts only its configuration can change. */
        public DiscoveryStatus(
                String source,
                int hosts,
                @Nullable Long confirmedAtNanos,
                @Nullable String warning,
                @Nullable String failure) {
            this(source, hosts, confirmedAtNanos, warning, failure, HostControls.CONFIGURATION);
        }

        /** Returns whether the latest fetch of the host list failed. */
        public boolean isFailing() {
            return failure != null;
        }
    }
}
