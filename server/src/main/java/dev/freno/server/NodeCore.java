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
 * What answers checks: the stores, what names their hosts, and who asks these. A node adds HTTP, a group and features.
 *
 * @param checker decides checks by what the stores have published last
 * @param running the stores; none before {@link RunningStores#start}
 * @param inventory their hosts; asks nobody before {@link Inventory#start}
 * @param background for short work that a check must not wait for
 */
record NodeCore(
        Stores stores,
        Checker checker,
        Counters counters,
        RunningStores running,
        Inventory inventory,
        ScheduledExecutorService background) {
    /** Each thread's own random numbers, as one generator that all threads may use. */
    private static final RandomGenerator CHANCE =
            () -> ThreadLocalRandom.current().nextLong();

    /**
     * What differs between nodes.
     *
     * @param group whose rules are in force
     * @param groupToStores hears of that group
     * @param standbyInterval the least time between two questions to a host while the node does not lead
     * @param listeners hear what the hosts of a store report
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

    /** Without any store yet. */
    static NodeCore assemble(Setting node, StopOrder toStop) {
        Moments moments = node.moments();
        Stores stores = new Stores(StoreKinds.types(), List.of());
        Checker checker = new Checker(stores, node.group(), moments, CHANCE);
        Counters counters = toStop.add("counters", new Counters(stores, checker, node.group(), moments));

        HttpFetcher fetcher = toStop.add("host checks", new HttpFetcher(node.vertx()));
        ServerThreads threads = toStop.add("threads that ask servers", new ServerThreads(moments));
        ScheduledExecutorService background = RunningStores.newThread();
        Inventory inventory = toStop.add("inventory", new Inventory(node.events(), moments, CHANCE));
        GroupToStores groupToStores = node.groupToStores();
        groupToStores.connect(counters::leadershipChanged, inventory::refreshNow, node.group()::rules);
        groupToStores.onChange(checker.waiting()::changed);
        RunningStores running = toStop.add(
                "stores",
                new RunningStores(new RunningStores.Parts(
                        stores,
                        node.dormancy(),
                        inventory,
                        toStop.add("host sources", new HostSources(node.vertx(), moments))::of,
                        groupToStores,
                        new RunningStore.Parts(
                                threads,
                                counters.probes(),
                                counters.hostChecks(),
                                fetcher,
                                background,
                                moments,
                                CHANCE,
                                node.standbyInterval(),
                                node.listeners(),
                                node.events()),
                        background,
                        counters::storesChanged)));
        return new NodeCore(stores, checker, counters, running, inventory, background);
    }
}
