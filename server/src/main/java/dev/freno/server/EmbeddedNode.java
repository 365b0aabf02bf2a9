package dev.freno.server;

import dev.freno.core.store.InstanceKey;
import dev.freno.core.store.StoreKey;
import dev.freno.core.time.TimeSource;
import dev.freno.server.config.ConfigLoader;
import dev.freno.server.config.StoreConfig;
import dev.freno.server.events.EventPublisher;
import dev.freno.server.group.EmbeddedSingleNodeGroup;
import dev.freno.server.http.check.InProcessCheckApi;
import dev.freno.server.net.ConnectionBudget;
import dev.freno.server.net.fetch.HttpFetcher;
import dev.freno.server.sources.ReplicationFindings;
import dev.freno.server.stores.NodeGroupEventDispatcher;
import dev.freno.server.stores.check.TurnChecks;
import dev.freno.server.stores.report.StoreListener;
import dev.freno.server.stores.report.StoreReport;
import dev.freno.server.stores.schedule.IdleStoreSettings;
import dev.freno.server.topology.ServerStatus;
import io.vertx.core.buffer.Buffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A freno node embedded in the process of one job. It probes stores and decides checks like any node, but listens on no
 * port and writes nothing to disk.
 *
 * <p>Thread-safe. {@link #start} and {@link #close} block briefly.
 */
public final class EmbeddedNode implements AutoCloseable {
    private static final Duration STANDBY = Duration.ofSeconds(1);

    private static final String SAMPLE_STORES = """
            {"MySQL": {"User": "job", "ThrottleThreshold": 1,
               "Clusters": {"main": {"StaticHostsSettings": {"Hosts": ["db1"]}}}}}
            """;

    private final ShutdownSequence shutdown = new ShutdownSequence();
    private final ThrottlerComponents throttler;
    private final InProcessCheckApi checks;

    private EmbeddedNode(EventPublisher events, boolean countsSessions, ConnectionBudget connections) {
        FrenoServer.shortenDnsCaching();
        TimeSource moments = new FrenoServer.SystemTimeSource();
        ShutdownSequence network = shutdown.add("network", new ShutdownSequence());
        EmbeddedSingleNodeGroup group = new EmbeddedSingleNodeGroup();
        NodeGroupEventDispatcher groupToStores = new NodeGroupEventDispatcher(events, moments);
        throttler = ThrottlerComponents.createComponents(
                new ThrottlerComponents.NodeDependencies(
                        () -> HttpFetcher.startingOnDemand(() -> FrenoServer.createVertx(1, moments, network)),
                        group,
                        groupToStores,
                        IdleStoreSettings.DEFAULT.withEveryStoreAsked(),
                        STANDBY,
                        store -> StoreListener.combine(List.of()),
                        null,
                        countsSessions,
                        connections,
                        events,
                        moments),
                shutdown);
        checks = new InProcessCheckApi(
                throttler.checker(), shutdown.add("waiting checks", new TurnChecks(throttler.checker())));
        groupToStores.leadershipChanged(true);
    }

    /**
     * Starts an embedded node that probes these stores.
     *
     * @param events receives the events of the stores
     * @throws IllegalArgumentException naming the store that cannot be served, and why; nothing is left running
     */
    public static EmbeddedNode start(List<StoreConfig> stores, EventPublisher events) {
        return start(stores, events, /* countsSessions= */ false);
    }

    /** Starts an embedded node that may also count the sessions of the primaries, as a service does for a capacity. */
    public static EmbeddedNode start(List<StoreConfig> stores, EventPublisher events, boolean countsSessions) {
        return start(
                stores,
                new EmbeddedNode(
                        events, countsSessions, ConnectionBudget.forCommand(new FrenoServer.SystemTimeSource())));
    }

    /** Starts the embedded node of a job, whose own logins count towards the same budget. */
    public static EmbeddedNode start(List<StoreConfig> stores, EventPublisher events, ConnectionBudget connections) {
        EmbeddedNode node = start(stores, new EmbeddedNode(events, /* countsSessions= */ false, connections));
        // The first check needs Netty's buffers. Initialize them while the first logins run.
        var _ = Buffer.buffer("");
        return node;
    }

    private static EmbeddedNode start(List<StoreConfig> stores, EmbeddedNode node) {
        try {
            node.throttler.running().start(stores);
            node.throttler.inventory().start();
            return node;
        } catch (RuntimeException | Error e) {
            node.close();
            throw e;
        }
    }

    /** Initializes the classes that take longest in reading the configuration for the first {@link #start}. */
    public static void loadClasses() {
        var _ = ConfigLoader.parseStores(SAMPLE_STORES, Map.of(), Features.PLUGINS);
    }

    /**
     * Starts further stores.
     *
     * @throws IllegalArgumentException naming the store that cannot be served, and why
     */
    public void addStores(List<StoreConfig> stores) {
        throttler.running().start(stores);
    }

    /** Ends the probes of a store that gets no checks, but keeps its connections open. */
    public void suspend(StoreKey store) {
        throttler.running().suspend(store);
    }

    /** Returns the in-process API for checks, which gives the same answers as the HTTP API. */
    public InProcessCheckApi inProcessCheckApi() {
        return checks;
    }

    /** Returns the current report on one of this node's stores. */
    public StoreReport storeReport(StoreKey store) {
        return Objects.requireNonNull(throttler.running().report(store), () -> "no store " + store);
    }

    /** Returns what a store's discovery by replication has last found; null before its first result. */
    public @Nullable ReplicationFindings findings(StoreKey store) {
        return throttler.running().findings(store);
    }

    /** Returns the last replication status of one of a store's servers; null if the store has not probed it. */
    public @Nullable ServerStatus replicationStatus(StoreKey store, InstanceKey server) {
        return throttler.running().activeStores().stream()
                .filter(running -> running.key().equals(store))
                .findFirst()
                .map(running -> running.replicationStatusOf(server))
                .orElse(null);
    }

    @Override
    public void close() {
        shutdown.close();
    }
}
