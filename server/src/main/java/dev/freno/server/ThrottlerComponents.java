package dev.freno.server;

import dev.freno.core.time.TimeSource;
import dev.freno.server.counters.NodeCounters;
import dev.freno.server.events.EventPublisher;
import dev.freno.server.group.Group;
import dev.freno.server.net.ConnectionBudget;
import dev.freno.server.net.fetch.HttpFetcher;
import dev.freno.server.sources.FormerStoreFiles;
import dev.freno.server.sources.HostDiscoveryFactory;
import dev.freno.server.sources.HostInventory;
import dev.freno.server.sources.InventoryFiles;
import dev.freno.server.sources.SharedServers;
import dev.freno.server.stores.NodeGroupEventDispatcher;
import dev.freno.server.stores.RunningStore;
import dev.freno.server.stores.RunningStores;
import dev.freno.server.stores.check.Checker;
import dev.freno.server.stores.check.LiveStore;
import dev.freno.server.stores.check.StoreRegistry;
import dev.freno.server.stores.probe.ProbeThreads;
import dev.freno.server.stores.report.StoreListener;
import dev.freno.server.stores.schedule.IdleStoreSettings;
import dev.freno.server.stores.schedule.ProbeBudget;
import dev.freno.server.stores.services.StoreServices;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The components that answer checks: the stores, their host discovery and their probes. A full node adds HTTP, a group
 * and features.
 *
 * @param checker decides checks from the latest state that the stores have published
 * @param running the stores; empty before {@link RunningStores#start}
 * @param inventory discovers the stores' hosts; idle before {@link HostInventory#start}
 * @param sources holds the standbys of the PostgreSQL stores without seeds
 * @param background runs short tasks that a check must not wait for
 */
record ThrottlerComponents(
        StoreRegistry stores,
        Checker checker,
        NodeCounters counters,
        RunningStores running,
        HostInventory inventory,
        HostDiscoveryFactory sources,
        ScheduledExecutorService background) {
    /** A random generator that all threads may share, because it delegates to {@link ThreadLocalRandom}. */
    private static final RandomGenerator RANDOM =
            () -> ThreadLocalRandom.current().nextLong();

    /**
     * The dependencies of {@link ThrottlerComponents} that differ between a full node and a {@link EmbeddedNode}.
     *
     * @param group supplies the rules and the leadership
     * @param groupToStores passes changes in the group on to the stores
     * @param standbyInterval the minimum probe interval while this node is a follower
     * @param listeners creates the listener for a store's probe results
     * @param knownServersDirectory where host discovery keeps the servers that it has found; null for nowhere
     * @param countsSessions whether the stores count the active sessions of their primaries
     */
    record NodeDependencies(
            Supplier<HttpFetcher> newFetcher,
            Group group,
            NodeGroupEventDispatcher groupToStores,
            IdleStoreSettings idleStores,
            Duration standbyInterval,
            Function<LiveStore, StoreListener> listeners,
            @Nullable Path knownServersDirectory,
            boolean countsSessions,
            ConnectionBudget connections,
            EventPublisher events,
            TimeSource moments) {}

    /** Creates and connects the components that answer checks. No store is running yet. */
    static ThrottlerComponents createComponents(NodeDependencies node, ShutdownSequence shutdown) {
        TimeSource moments = node.moments();
        StoreRegistry stores = new StoreRegistry(StoreKinds.typeNames(), List.of());
        Checker checker = new Checker(stores, node.group(), moments, RANDOM);
        NodeCounters counters = shutdown.add("counters", new NodeCounters(stores, checker, node.group(), moments));

        HttpFetcher fetcher = shutdown.add("host checks", node.newFetcher().get());
        ProbeThreads threads = shutdown.add("threads that ask servers", new ProbeThreads(moments, node.connections()));
        ScheduledExecutorService background = RunningStores.newTimerThread();
        FormerStoreFiles formerStores = new FormerStoreFiles();
        InventoryFiles inventoryFiles =
                shutdown.add("saved hosts", new InventoryFiles(node.knownServersDirectory(), formerStores, moments));
        HostInventory inventory = shutdown.add(
                "inventory", new HostInventory(node.events(), moments, RANDOM, inventoryFiles, node.group()::rules));
        NodeGroupEventDispatcher groupToStores = node.groupToStores();
        groupToStores.setCallbacks(counters::countLeadershipChange, inventory::refreshHostsNow, node.group()::rules);
        groupToStores.onChange(checker.waitingCheckCounts()::reevaluateWaitingChecks);
        HostDiscoveryFactory sources = shutdown.add(
                "host sources",
                new HostDiscoveryFactory(
                        node.newFetcher().get(),
                        moments,
                        node.connections(),
                        node.knownServersDirectory(),
                        formerStores,
                        node.group()::rules));
        RunningStores running = shutdown.add(
                "stores",
                new RunningStores(new RunningStores.StoreDependencies(
                        stores,
                        inventory,
                        sources::create,
                        groupToStores,
                        new StoreServices(
                                threads,
                                new ProbeBudget(node.idleStores()),
                                counters.probeMeters(),
                                counters.hostHealthCheckMeters(),
                                fetcher,
                                background,
                                moments,
                                RANDOM,
                                node.standbyInterval(),
                                node.listeners(),
                                node.events(),
                                node.countsSessions()),
                        background,
                        counters::onStoresChanged)));
        running.useSavedStandbys(sources::savedStandbysOf);
        running.setConfigurationListener(sources::setConfiguredStores);
        return new ThrottlerComponents(stores, checker, counters, running, inventory, sources, background);
    }

    /** Returns the servers that the running stores remember. */
    List<SharedServers> listSharedServers() {
        List<SharedServers> shared = new ArrayList<>(inventory.listSharedServers());
        shared.addAll(sources.listSavedStandbys(
                running.activeStores().stream().map(RunningStore::key).collect(Collectors.toSet())));
        return shared;
    }
}
