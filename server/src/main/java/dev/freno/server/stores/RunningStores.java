package dev.freno.server.stores;

import dev.freno.core.store.StoreKey;
import dev.freno.core.time.Moment;
import dev.freno.server.config.HostDiscoverySettings;
import dev.freno.server.config.StoreConfig;
import dev.freno.server.events.Event;
import dev.freno.server.sources.HostDiscoverySource;
import dev.freno.server.sources.HostInventory;
import dev.freno.server.sources.ReplicationFindings;
import dev.freno.server.sources.StoreHostInventory;
import dev.freno.server.sources.replication.SavedStandbys;
import dev.freno.server.stores.check.LiveStore;
import dev.freno.server.stores.check.StoreReadings;
import dev.freno.server.stores.check.StoreRegistry;
import dev.freno.server.stores.report.StoreReport;
import dev.freno.server.stores.schedule.IdleStoreSettings;
import dev.freno.server.stores.schedule.ProbeBudget;
import dev.freno.server.stores.schedule.StoreSchedule;
import dev.freno.server.stores.schedule.StoreTimers;
import dev.freno.server.stores.servers.StoreDiscovery;
import dev.freno.server.stores.services.StoreServices;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the stores that are configured under {@code Stores}: {@link #start} starts them, {@link #reloadStores} exchanges
 * them on a reload while checks continue, and {@link #close} stops them.
 *
 * <p>A store with a changed configuration is built next to the old one, and replaces it once its hosts have been
 * probed. If the hosts or host discovery do not answer, the new store takes over after {@link StoreSchedule#readingsTimeout} anyway, and
 * refuses checks until it has readings.
 *
 * <p>Thread-safe. Checks never wait for a reload, because they read {@link StoreRegistry}, which is replaced atomically.
 */
public final class RunningStores implements AutoCloseable {
    /** The time allowed for the first readings of a store that replaces none. */
    private static final Duration FIRST_READINGS_TIMEOUT = Duration.ofSeconds(10);

    private static final Logger LOG = LoggerFactory.getLogger(RunningStores.class);

    private final StoreDependencies services;
    private volatile @Nullable BiFunction<StoreKey, String, SavedStandbys> savedStandbys;
    private volatile Consumer<Map<StoreKey, StoreConfig>> configurationListener = _ -> {};
    /** The stores that answer checks. Reports read this map without the lock. */
    private final Map<StoreKey, StartedStore> serving = new ConcurrentHashMap<>();

    /** The stores that a reload has created, and that are waiting for their first readings. */
    private final Map<StoreKey, StartedStore> pending = new ConcurrentHashMap<>();

    private final ScheduledExecutorService thread;
    private final StoreTimers timers;
    private final ApplicableMetrics applicableMetrics = new ApplicableMetrics();

    /** The configuration of each store, with the metrics that apply at present. */
    private Map<StoreKey, StoreConfig> configured = Map.of();

    /**
     * The services that are needed to build and publish stores.
     *
     * @param stores the index in which checks find the stores
     * @param sources creates the host discovery of a store
     * @param thread runs the timers of the stores
     * @param changed called after the set of served stores has changed
     */
    public record StoreDependencies(
            StoreRegistry stores,

            HostInventory inventory,
            Function<HostDiscoverySettings, HostDiscoverySource> sources,
            NodeGroupEventDispatcher group,
            StoreServices shared,
            ScheduledExecutorService thread,
            Runnable changed) {}

    /**
     * A started store with its host discovery.
     *
     * @param firstReadings completes when the store may answer checks
     * @param replaced the store from before the reload, perhaps under another name; null if there is none
     */
    private record StartedStore(
            RunningStore store,
            StoreHostInventory hosts,
            CompletableFuture<Void> firstReadings,
            @Nullable StartedStore replaced) {
        StoreKey key() {
            return store.key();
        }

        boolean isFallbackStore() {
            return store.config().spec().policy().fallback();
        }
    }

    public RunningStores(StoreDependencies services) {
        this.services = services;
        this.thread = services.thread();
        ProbeBudget budget = services.shared().budget();
        this.timers =
                new StoreTimers(thread, budget, services.shared().moments(), this::rebuildStoresWhoseMetricsChange);
        services.stores().setProbeDelaySource(budget::delay);
    }

    public static ScheduledExecutorService newTimerThread() {
        return Executors.newSingleThreadScheduledExecutor(
                Thread.ofPlatform().daemon().name("freno-stores").factory());
    }

    /**
     * Creates further stores, starts probing their hosts, and makes the stores available to checks at once.
     *
     * @throws IllegalArgumentException if a store's settings are invalid; the message names the store and the reason
     */
    public synchronized void start(List<StoreConfig> stores) {
        List<StoreConfig> all = Stream.concat(applicableMetrics.configuredStores().stream(), stores.stream())
                .toList();
        applicableMetrics.setConfiguredStores(all);
        configured = indexByKey(
                all.stream().map(applicableMetrics::withApplicableMetrics).toList());
        services.shared().budget().setStoreCount(all.size());
        List<RunningStore> newStores = buildStores(stores);
        configurationListener.accept(configured);
        serving.putAll(startStores(newStores, List.of()));
        updateStoreRegistry();
        timers.tickSoon();
    }

    /** Ends the probes of a store that gets no checks, but keeps its connections open. */
    public void suspend(StoreKey store) {
        Objects.requireNonNull(serving.get(store)).store().schedule().suspend();
    }

    /** Rebuilds a store, as a reload does, when its first replica appears or its last one is skipped or forgotten. */
    private void rebuildStoresWhoseMetricsChange() {
        try {
            applicableMetrics.storesDependentOnReplicas().forEach(this::rebuildStoreIfMetricsChange);
        } catch (RuntimeException e) {
            LOG.error("a store could not be rebuilt", e);
        }
    }

    private synchronized void rebuildStoreIfMetricsChange(StoreKey key) {
        StartedStore running = serving.get(key);
        if (running != null
                && !thread.isShutdown()
                && !running.store().isPaused()
                && applicableMetrics.recordReplicas(key, running.store().hasCountedReplicas())) {
            var _ = reloadStores(applicableMetrics.configuredStores());
        }
    }

    /**
     * Applies a reloaded configuration. Unchanged stores keep running. A store that was removed from the configuration
     * is stopped as soon as no running store depends on it. Returns before the hosts of new stores have been probed.
     *
     * @throws IllegalArgumentException if a store's settings are invalid; nothing has changed in that case
     */
    public synchronized Event.ConfigurationReloaded reloadStores(List<StoreConfig> latest) {
        List<StoreConfig> stores =
                latest.stream().map(applicableMetrics::withApplicableMetrics).toList();
        ProbeBudget budget = services.shared().budget();
        budget.setStoreCount(stores.size());
        List<RunningStore> newStores;
        try {
            newStores = buildStores(stores.stream()
                    .filter(store -> !isRunningWithConfig(store, serving) && !isRunningWithConfig(store, pending))
                    .toList());
        } catch (IllegalArgumentException invalid) {
            budget.setStoreCount(configured.size());
            throw invalid;
        }
        applicableMetrics.setConfiguredStores(latest);
        Map<StoreKey, StoreConfig> before = configured;
        configured = indexByKey(stores);
        configurationListener.accept(configured);
        List<StartedStore> removedStores = new ArrayList<>();
        removeMatchingStores(
                pending,
                next -> !next.store()
                        .config()
                        .equals(configured.get(next.store().key())),
                removedStores);
        removeMatchingStores(serving, this::isStoreObsolete, removedStores);
        serving.values().forEach(running -> running.store().retryRefusedLogins());
        pending.values().forEach(running -> running.store().retryRefusedLogins());
        Map<StoreKey, StartedStore> startedStores = startStores(newStores, removedStores);
        pending.putAll(startedStores);
        serving.values().forEach(running -> running.hosts().retryAbortedLogins());
        pending.values().forEach(running -> running.hosts().retryAbortedLogins());
        updateStoreRegistry();
        stopStores(removedStores);
        for (StartedStore next : startedStores.values()) {
            var _ = next.firstReadings().thenRun(this::scheduleStoreActivation);
        }
        scheduleStoreActivation(); // a new store may have been waiting for a required store that is now removed
        return describeChanges(before, configured);
    }

    private static Event.ConfigurationReloaded describeChanges(
            Map<StoreKey, StoreConfig> before, Map<StoreKey, StoreConfig> after) {
        List<StoreKey> added = storeKeysMissingFrom(after, before);
        List<StoreKey> changed = after.keySet().stream()
                .filter(store -> before.containsKey(store) && !Objects.equals(after.get(store), before.get(store)))
                .sorted()
                .toList();
        return new Event.ConfigurationReloaded(
                added, changed, storeKeysMissingFrom(before, after), after.size() - added.size() - changed.size());
    }

    private static List<StoreKey> storeKeysMissingFrom(
            Map<StoreKey, StoreConfig> stores, Map<StoreKey, StoreConfig> others) {
        return stores.keySet().stream()
                .filter(store -> !others.containsKey(store))
                .sorted()
                .toList();
    }

    private static Map<StoreKey, StoreConfig> indexByKey(List<StoreConfig> stores) {
        return stores.stream().collect(Collectors.toMap(store -> store.spec().key(), Function.identity()));
    }

    private static boolean isRunningWithConfig(StoreConfig config, Map<StoreKey, StartedStore> stores) {
        StartedStore found = stores.get(config.spec().key());
        return found != null && found.store().config().equals(config);
    }

    /** Moves the stores that match a filter from the map to the list, and returns whether any store matched. */
    private static boolean removeMatchingStores(
            Map<StoreKey, StartedStore> stores, Predicate<StartedStore> filter, List<StartedStore> removed) {
        List<StartedStore> found = stores.values().stream().filter(filter).toList();
        stores.values().removeAll(found);
        return removed.addAll(found);
    }

    /** Creates and validates the stores, without starting any probe. */
    private List<RunningStore> buildStores(List<StoreConfig> stores) {
        IdleStoreSettings idleStores = services.shared().budget().settings();
        List<RunningStore> newStores = new ArrayList<>();
        for (StoreConfig store : stores) {
            try {
                StoreReadings readings = new StoreReadings(store.spec(), idleStores.wakeLimitOf(store));
                readings.live().demand().setFirstCheckCallback(timers::tickSoon);
                RunningStore created = new RunningStore(store, readings, services.shared());
                newStores.add(created);
                BiFunction<StoreKey, String, SavedStandbys> files = savedStandbys;
                if (files != null) {
                    created.useSavedStandbys(
                            systemId -> files.apply(store.spec().key(), systemId));
                }
                // Create the store's host discovery only to validate its settings, such as a certificate file.
                var _ = services.sources().apply(store.source());
            } catch (IllegalArgumentException e) {
                throw new IllegalArgumentException("store " + store.spec().key() + ": " + e.getMessage(), e);
            }
        }
        return newStores;
    }

    /** Lets the stores that are created from now on keep their PostgreSQL standbys, by store and system identifier. */
    public void useSavedStandbys(BiFunction<StoreKey, String, SavedStandbys> files) {
        savedStandbys = files;
    }

    /** Sets the listener that receives all configured stores, before any new store starts. */
    public void setConfigurationListener(Consumer<Map<StoreKey, StoreConfig>> listener) {
        configurationListener = listener;
    }

    /**
     * Starts the probes and the host discovery of new stores.
     *
     * @param removedStores the removed stores; a new store may be one of these under a new name
     */
    private Map<StoreKey, StartedStore> startStores(List<RunningStore> newStores, List<StartedStore> removedStores) {
        Map<RunningStore, StartedStore> replaced = new HashMap<>();
        for (RunningStore store : newStores) {
            StartedStore same = serving.get(store.key());
            StartedStore before =
                    same == null ? findRenamedStore(store.config(), removedStores, replaced.values()) : same;
            if (before != null) {
                replaced.put(store, before);
                store.prepareToReplace(before.store());
            }
        }
        services.group().addStores(newStores);
        Map<StoreKey, StartedStore> startedStores = new HashMap<>();
        for (RunningStore store : newStores) {
            StartedStore before = replaced.get(store);
            Duration limit = before == null ? FIRST_READINGS_TIMEOUT : StoreSchedule.readingsTimeout(store.config());
            StoreHostInventory hosts = startHostDiscovery(store, before);
            store.setHostDiscovery(StoreDiscovery.of(services.inventory(), hosts, store::discoveryPlan));
            startedStores.put(store.key(), new StartedStore(store, hosts, store.awaitFirstReadings(limit), before));
        }
        return startedStores;
    }

    /**
     * Finds the store that was renamed to the given one: a removed store of the same type with the same host discovery.
     * Returns null if there is none.
     *
     * @param taken the old stores that already have a successor
     */
    private @Nullable StartedStore findRenamedStore(
            StoreConfig store, List<StartedStore> removedStores, Collection<StartedStore> taken) {
        return Stream.concat(removedStores.stream(), serving.values().stream())
                .filter(old -> !configured.containsKey(old.key())
                        && old.key().type().equals(store.spec().key().type())
                        && old.store().config().source().equals(store.source()))
                .map(old -> old.replaced() == null ? old : old.replaced())
                .filter(old -> !taken.contains(old))
                .findFirst()
                .orElse(null);
    }

    private StoreHostInventory startHostDiscovery(RunningStore store, @Nullable StartedStore before) {
        HostDiscoverySettings source = store.config().source();
        if (before != null && before.store().config().source().equals(source)) {
            services.inventory().subscribe(before.hosts(), store.key(), store, store::hostsChanged);
            return before.hosts();
        }
        return services.inventory()
                .startDiscoveryForStore(
                        store.key(),
                        services.sources().apply(source),
                        store,
                        store::hostsChanged,
                        before == null ? null : before.hosts());
    }

    private void scheduleStoreActivation() {
        try {
            thread.execute(this::activateReadyStores);
        } catch (RejectedExecutionException closed) {
            LOG.debug("closed meanwhile", closed);
        }
    }

    /**
     * Switches checks over to all reloaded stores that have their first readings, in one step, and stops the stores
     * that they replace.
     */
    private synchronized void activateReadyStores() {
        List<StartedStore> ready = new ArrayList<>();
        List<StartedStore> removedStores = new ArrayList<>();
        if (removeMatchingStores(pending, this::isReadyToAnswerChecks, ready)) {
            for (StartedStore next : ready) {
                if (next.replaced() != null) {
                    next.store().replaceStoreOnReload(next.replaced().store());
                }
                StartedStore replaced = serving.put(
                        next.key(), new StartedStore(next.store(), next.hosts(), next.firstReadings(), null));
                if (replaced != null) {
                    removedStores.add(replaced);
                }
            }
            updateStoreRegistry();
            if (removeMatchingStores(serving, this::isStoreObsolete, removedStores)) {
                updateStoreRegistry();
            }
            stopStores(removedStores);
        }
    }

    /**
     * Returns whether a store that a configuration reload has created may start answering checks. The store, and all
     * stores that it depends on, must have probed their hosts once. If the reload moves the role of fallback store (for
     * unknown store names) to another store, that store must be ready, too.
     */
    private boolean isReadyToAnswerChecks(StartedStore next) {
        StartedStore present = serving.get(next.key());
        return next.firstReadings().isDone()
                && (present == null
                        || !present.isFallbackStore()
                        || fallbackStores(pending, next.key().type())
                                .allMatch(other -> other.firstReadings().isDone()))
                && next.store().config().spec().policy().required().stream()
                        .map(pending::get)
                        .allMatch(required -> required == null || isReadyToAnswerChecks(required));
    }

    /**
     * Returns whether a store can be stopped after a reload: it was removed from the configuration, no running store
     * depends on it, and it is no longer needed to answer checks for unknown store names.
     */
    private boolean isStoreObsolete(StartedStore old) {
        if (configured.containsKey(old.key())) {
            return false;
        }
        boolean isRequired = serving.values().stream()
                .filter(other -> configured.containsKey(other.key()))
                .anyMatch(other -> services.stores()
                        .requiredStores(other.store().stateForChecks())
                        .containsKey(old.key()));
        boolean isLastFallback = old.isFallbackStore()
                && fallbackStores(serving, old.key().type()).count() == 1
                && configured.values().stream()
                        .anyMatch(next -> next.spec().policy().fallback()
                                && next.spec().key().type().equals(old.key().type()));
        return !isRequired && !isLastFallback;
    }

    private static Stream<StartedStore> fallbackStores(Map<StoreKey, StartedStore> stores, String type) {
        return stores.values().stream()
                .filter(store -> store.isFallbackStore() && store.key().type().equals(type));
    }

    private void updateStoreRegistry() {
        services.stores()
                .replaceStores(
                        serving.values().stream()
                                .map(running -> running.store().stateForChecks())
                                .toList(),
                        pending.values().stream()
                                .map(running -> running.store().config().spec())
                                .toList());
        timers.setStores(Stream.concat(serving.values().stream(), pending.values().stream())
                .map(StartedStore::store)
                .sorted(Comparator.comparing(RunningStore::key))
                .toList());
        services.changed().run();
    }

    private void stopStores(Collection<StartedStore> removedStores) {
        services.group()
                .removeStores(removedStores.stream().map(StartedStore::store).toList());
        removedStores.forEach(running -> services.inventory().unsubscribe(running.hosts(), running.store()));
        removedStores.forEach(running -> running.store().stop());
    }

    /** Returns the status report of a store; null if no store with this key is running. */
    public @Nullable StoreReport report(StoreKey store) {
        StartedStore found = serving.get(store);
        if (found == null) {
            return null;
        }
        StoreRegistry stores = services.stores();
        LiveStore live = found.store().stateForChecks();

        Moment now = services.shared().moments().now();

        return found.store()
                .report(found.hosts().state())
                .withRequiredStores(
                        stores.statesOfRequiredStores(live),
                        stores.writeRefusalPeriod(live),
                        stores.unhealthyInShareDomain(live, now.nanos()));
    }

    /** Returns what discovery by replication has last found for a store; null before its first result. */
    public @Nullable ReplicationFindings findings(StoreKey store) {
        StartedStore found = serving.get(store);
        return found == null ? null : found.hosts().findings();
    }

    /** Returns the stores that answer checks at present. Thread-safe. */
    public List<RunningStore> activeStores() {
        return serving.values().stream().map(StartedStore::store).toList();
    }

    /** Stops all stores, without waiting for running probes. */
    @Override
    public synchronized void close() {
        var _ = thread.shutdownNow();
        List<StartedStore> all = new ArrayList<>(serving.values());
        all.addAll(pending.values());
        pending.clear();
        stopStores(all);
    }
}
