package dev.freno.server;

import dev.freno.core.store.StoreKey;
import dev.freno.core.time.Moments;
import dev.freno.server.config.StoreConfig;
import dev.freno.server.events.Events;
import dev.freno.server.group.PrivateGroup;
import dev.freno.server.http.check.LocalChecks;
import dev.freno.server.stores.GroupToStores;
import dev.freno.server.stores.check.Dormancy;
import dev.freno.server.stores.check.WaitingChecks;
import dev.freno.server.stores.report.StoreListener;
import dev.freno.server.stores.report.StoreReport;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.List;
import java.util.Objects;

/**
 * A freno node embedded in the process of one job. It probes stores and decides checks like any node, but listens on no
 * port and writes nothing to disk.
 *
 * <p>Thread-safe. {@link #start} and {@link #close} block briefly.
 */
public final class PrivateNode implements AutoCloseable {
    private static final Duration STANDBY = Duration.ofSeconds(1);

    private final ShutdownSequence toStop = new ShutdownSequence();
    private final NodeCore core;
    private final LocalChecks checks;

    private PrivateNode(Events events) {
        FrenoServer.shortenDnsCaching();
        Moments moments = new FrenoServer.SystemMoments();
        Vertx vertx = FrenoServer.createVertx(1, moments, toStop);
        PrivateGroup group = new PrivateGroup();
        GroupToStores groupToStores = new GroupToStores(events, moments);
        core = NodeCore.assemble(
                new NodeCore.Setting(
                        vertx,
                        group,
                        groupToStores,
                        Dormancy.DEFAULT,
                        STANDBY,
                        store -> StoreListener.all(List.of()),
                        events,
                        moments),
                toStop);
        checks = new LocalChecks(core.checker(), toStop.add("waiting checks", new WaitingChecks(core.checker())));
        groupToStores.leadershipChanged(true);
    }

    /**
     * Starts an embedded node that probes these stores.
     *
     * @param events receives the events of the stores
     * @throws IllegalArgumentException naming the store that cannot be served, and why; nothing is left running
     */
    public static PrivateNode start(List<StoreConfig> stores, Events events) {
        PrivateNode node = new PrivateNode(events);
        try {
            node.core.running().start(stores);
            node.core.inventory().start();
            return node;
        } catch (RuntimeException | Error e) {
            node.close();
            throw e;
        }
    }

    /** Returns the in-process API for checks, which gives the same answers as the HTTP API. */
    public LocalChecks checks() {
        return checks;
    }

    /** Returns the current report on one of this node's stores. */
    public StoreReport report(StoreKey store) {
        return Objects.requireNonNull(core.running().report(store), () -> "no store " + store);
    }

    @Override
    public void close() {
        toStop.close();
    }
}
