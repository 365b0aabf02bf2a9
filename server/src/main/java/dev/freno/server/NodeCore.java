package dev.freno.server;

import dev.freno.core.time.Moments;
import dev.freno.server.counters.Counters;
import dev.freno.server.events.Events;
import dev.freno.server.group.Group;
import dev.freno.server.net.HttpFetcher;
import dev.freno.server.sources.HostSources;
import dev.freno.server.sources.Inventory;
import dev.freno.server.stores.GroupToStores;
import dev.freno.server.stores.RunningStore;
import dev.freno.server.stores.RunningStores;
import dev.freno.server.stores.check.Checker;
import dev.freno.server.stores.check.Dormancy;
import dev.freno.server.stores.check.LiveStore;
import dev.freno.server.stores.check.Stores;
import dev.freno.server.stores.probe.ServerThreads;
import dev.freno.server.stores.report.StoreListener;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;
import java.util.random.RandomGenerator;

/**
 * The components that answer checks: the stores, their host discovery and their probes. A full node adds HTTP, a group
 * and features.
 *
 * @param checker decides checks from the latest state that the stores have published
 * @param running the stores; empty before {@link RunningStores#start}
 * @param inventory discovers the stores' hosts; idle before {@link Inventory#start}
 * @param background runs short tasks that a check must not wait for
 */
record NodeCore(
        Stores stores,
        Checker checker,
        Counters counters,
        RunningStores running,
        Inventory inventory,
        ScheduledExecutorService background) {
    /** A random generator that all threads may share, because it delegates to {@link ThreadLocalRandom}. */
    private static final RandomGenerator RANDOM =
            () -> ThreadLocalRandom.current().nextLong();

    /**
     * The dependencies of {@link NodeCore} that differ between a full node and a {@link PrivateNode}.
     *
     * @param group supplies the rules and the leadership
     * @param groupToStores passes changes in the group on to the stores
     * @param standbyInterval the minimum probe interval while this node is a follower
     * @param listeners creates the listener for a store's probe results
     */
    record Setting(
            Vertx vertx,
            Group group,
            GroupToStores groupToStores,
            Dormancy dormancy,
            Duration standbyInterval,
            Function<LiveStore, StoreListener> listeners,
            Events events,
            Moments moments) {}

    /** Creates and connects the components that answer checks. No store is running yet. */
    static NodeCore assemble(Setting node, ShutdownSequence toStop) {
        Moments moments = node.moments();
        Stores stores = new Stores(StoreKinds.types(), List.of());
        Checker checker = new Checker(stores, node.group(), moments, RANDOM);
        Counters counters = toStop.add("counters", new Counters(stores, checker, node.group(), moments));

        HttpFetcher fetcher = toStop.add("host checks", new HttpFetcher(node.vertx()));
        ServerThreads threads = toStop.add("threads that ask servers", new ServerThreads(moments));
        ScheduledExecutorService background = RunningStores.newThread();
        Inventory inventory = toStop.add("inventory", new Inventory(node.events(), moments, RANDOM));
        GroupToStores groupToStores = node.groupToStores();
        groupToStores.connect(counters::leadershipChanged, inventory::refreshNow, node.group()::rules);
        groupToStores.onChange(checker.waiting()::changed);
        RunningStores running = toStop.add(
                "stores",
                new RunningStores(new RunningStores.Services(
                        stores,
                        node.dormancy(),
                        inventory,
                        toStop.add("host sources", new HostSources(node.vertx(), moments))::of,
                        groupToStores,
                        new RunningStore.Services(
                                threads,
                                counters.probes(),
                                counters.hostChecks(),
                                fetcher,
                                background,
                                moments,
                                RANDOM,
                                node.standbyInterval(),
                                node.listeners(),
                                node.events()),
                        background,
                        counters::storesChanged)));
        return new NodeCore(stores, checker, counters, running, inventory, background);
    }
}
