package dev.freno.server.stores;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.check.CheckReason;
import dev.freno.core.check.CheckRequest;
import dev.freno.core.check.CheckVerdict;
import dev.freno.core.reading.MetricReading;
import dev.freno.core.store.HostIgnoreRules;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.store.MetricSpec;
import dev.freno.core.store.StoreKey;
import dev.freno.core.store.StoreSpec;
import dev.freno.core.store.StoreSpec.CheckPolicy;
import dev.freno.core.time.Moment;
import dev.freno.core.time.TimeSource;
import dev.freno.lab.Eventually;
import dev.freno.server.VertxCleanup;
import dev.freno.server.config.HostDiscoverySettings;
import dev.freno.server.config.StoreConfig;
import dev.freno.server.config.StoreConfig.ProbeSettings;
import dev.freno.server.events.Event;
import dev.freno.server.net.fetch.HttpFetcher;
import dev.freno.server.sources.HostDiscoveryFactory;
import dev.freno.server.sources.HostInventory;
import dev.freno.server.stores.check.Checker;
import dev.freno.server.stores.check.StoreRegistry;
import dev.freno.server.stores.probe.DatabaseSession;
import dev.freno.server.stores.probe.ProbeObserver;
import dev.freno.server.stores.probe.ProbeThreads;
import dev.freno.server.stores.probe.ServerSettings;
import dev.freno.server.stores.report.StoreListener;
import dev.freno.server.stores.schedule.IdleStoreSettings;
import dev.freno.server.stores.schedule.ProbeBudget;
import dev.freno.server.stores.services.StoreServices;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ScheduledExecutorService;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests that a reload applies the changed keys, and keeps the state of the hosts. */
class RunningStoresTest {
    private static final long SECOND = 1_000_000_000;
    private static final long HOUR = 3600 * SECOND;
    private static final TimeSource MOMENTS = () -> new Moment(System.nanoTime(), System.currentTimeMillis());
    private static final MetricSpec LAG = new MetricSpec("lag", 1, 5 * SECOND);

    private final Map<String, Double> lags = new ConcurrentHashMap<>();
    /** Servers whose probes block until their latch is released. */
    private final Map<String, CountDownLatch> hang = new ConcurrentHashMap<>();

    /** The servers that have been probed. */
    private final Set<String> asked = ConcurrentHashMap.newKeySet();
    /** The servers on which a reload has requested a retry of rejected queries. */
    private final Set<String> triedAgain = ConcurrentHashMap.newKeySet();

    private final List<Event> events = Collections.synchronizedList(new ArrayList<>());
    private final ServerSettings kind = new Kind();
    private final Vertx vertx = Vertx.vertx();
    private final HttpFetcher fetcher = new HttpFetcher(vertx);
    private final HostDiscoveryFactory sources = new HostDiscoveryFactory(vertx, MOMENTS);
    private final ProbeThreads threads = new ProbeThreads(MOMENTS);
    private final HostInventory inventory = new HostInventory(events::add, MOMENTS, new SplittableRandom(1));
    private final ScheduledExecutorService time = RunningStores.newTimerThread();
    private final NodeGroupEventDispatcher group = new NodeGroupEventDispatcher(events::add, MOMENTS);
    private final StoreRegistry stores = new StoreRegistry(Set.of("mysql"), List.of());
    private final Checker checker = new Checker(stores, new ScriptedGroup(), MOMENTS, () -> 0);
    private final RunningStores running = new RunningStores(new RunningStores.StoreDependencies(
            stores,
            inventory,
            sources::create,
            group,
            new StoreServices(
                    threads,
                    new ProbeBudget(IdleStoreSettings.DEFAULT),
                    ProbeObserver.NONE,
                    new RecordingObserver(),
                    fetcher,
                    time,
                    MOMENTS,
                    new SplittableRandom(1),
                    Duration.ofSeconds(1),
                    store -> StoreListener.combine(List.of()),
                    events::add),
            time,
            () -> {}));

    /** Server settings whose servers return the value that the test has set for their host name. */
    private final class Kind implements ServerSettings {
        @Override
        public DatabaseConnector newConnector(Duration deadline, TimeSource moments) {
            return server -> new DatabaseSession() {
                @Override
                public void retryRejectedQueries() {
                    triedAgain.add(server.host());
                }

                @Override
                public MetricReading readMetric(int metric, long askedNanos) {
                    asked.add(server.host());
                    CountDownLatch hangs = hang.get(server.host());
                    try {
                        if (hangs != null) {
                            hangs.await();
                        }
                    } catch (InterruptedException closed) {
                        Thread.currentThread().interrupt();
                    }
                    return new MetricReading.Value(lags.getOrDefault(server.host(), 0.0), askedNanos);
                }

                @Override
                public void close() {}
            };
        }
    }

    /** A configured cluster, by default with a join grace period of one hour. */
    private record Cluster(
            String name, long graceNanos, CheckPolicy policy, List<MetricSpec> metrics, List<String> hosts) {
        Cluster(String name, String... hosts) {
            this(name, HOUR, CheckPolicy.NONE, List.of(LAG), List.of(hosts));
        }

        Cluster requires(String... others) {
            List<StoreKey> required =
                    Stream.of(others).map(other -> new StoreKey("mysql", other)).toList();
            return new Cluster(name, graceNanos, new CheckPolicy(required, null, false), metrics, hosts);
        }

        Cluster isFallback() {
            return new Cluster(name, graceNanos, new CheckPolicy(List.of(), null, true), metrics, hosts);
        }

        Cluster metrics(MetricSpec... latest) {
            return new Cluster(name, graceNanos, policy, List.of(latest), hosts);
        }
    }

    private List<StoreConfig> configuration(Cluster... clusters) {
        return Stream.of(clusters)
                .map(cluster -> new StoreConfig(
                        new StoreSpec(
                                new StoreKey("mysql", cluster.name),
                                cluster.metrics,
                                HostIgnoreRules.NONE,
                                cluster.graceNanos,
                                cluster.policy),
                        kind,
                        new ProbeSettings(Duration.ofMillis(20), Duration.ZERO, Duration.ofSeconds(1)),
                        new HostDiscoverySettings.StaticList(cluster.hosts.stream()
                                .map(host -> new InstanceKey(host, 3306))
                                .toList()),
                        List.of(),
                        null))
                .toList();
    }

    private void start(Cluster... clusters) {
        group.leadershipChanged(true);
        running.start(configuration(clusters));
        inventory.start();
        for (Cluster cluster : clusters) {
            Eventually.eventually(cluster.name, () -> check(cluster.name).isAllowed());
        }
    }

    private CheckVerdict check(String store) {
        // A check reads the registry several times, and is refused if a reload removes its store between two reads.
        synchronized (running) {
            CheckRequest request = checker.resolveFallbackStore(CheckRequest.forWriteCheck("job", "mysql", store));
            return checker.check(request);
        }
    }

    /**
     * Reloads with these clusters and waits until they are served. Meanwhile it continuously checks the store {@code
     * asked}.
     */
    private void reload(@Nullable String asked, Cluster... clusters) {
        List<StoreConfig> latest = configuration(clusters);
        running.reloadStores(latest);
        Eventually.awaitWithInvariant("the new configuration", () -> isServed(latest), () -> {
            if (asked != null) {
                assertThat(check(asked).reason()).isEqualTo(CheckReason.OK);
            }
        });
    }

    private boolean isServed(List<StoreConfig> latest) {
        synchronized (running) { // the lock ensures that checks see the new stores, too
            return Set.copyOf(running.activeStores().stream()
                            .map(RunningStore::config)
                            .toList())
                    .equals(Set.copyOf(latest));
        }
    }

    @AfterEach
    void close() {
        hang.values().forEach(CountDownLatch::countDown);
        running.close();
        inventory.close();
        threads.close();
        sources.close();
        fetcher.close();
        VertxCleanup.close(vertx);
    }

    /**
     * Regression: any reload ended the grace period of a new host, so jobs waited for hours until the host had caught
     * up.
     */
    @Test
    void reloadKeepsTheGracePeriodOfANewHost() {
        lags.put("b", 7200.0);
        start(new Cluster("main", "a"));
        reload("main", new Cluster("main", "a", "b"));
        MetricSpec higher = new MetricSpec("lag", 2, 5 * SECOND);
        reload("main", new Cluster("main", "a", "b").metrics(higher));
        reload("main", new Cluster("main", "a", "b").metrics(new MetricSpec("delay", 2, 5 * SECOND)));
        reload("main", new Cluster("main", "a", "b").metrics(higher, new MetricSpec("other", 3, 5 * SECOND)));
        for (int threshold = 3; threshold < 6; threshold++) {
            // Each reload is replaced by the next one before its store is served.
            running.reloadStores(
                    configuration(new Cluster("main", "a", "b").metrics(new MetricSpec("lag", threshold, 5 * SECOND))));
        }
        reload("main", new Cluster("main", "c", "b"));
        reload(null, new Cluster("renamed", "c", "b"));
        assertThat(check("renamed").reason()).isEqualTo(CheckReason.OK);

        reload(null, new Cluster("main", 0, CheckPolicy.NONE, List.of(LAG), List.of("a", "b")));
        assertThat(check("main").reason()).as("without a grace").isEqualTo(CheckReason.THRESHOLD_EXCEEDED);
        reload(null, new Cluster("main", "a", "b"));
        assertThat(check("main").reason()).as("it is no new host").isEqualTo(CheckReason.THRESHOLD_EXCEEDED);
    }

    /**
     * Regression: a removed cluster disappeared before the clusters that required it were replaced, so checks returned
     * 404 for up to 10 s.
     */
    @Test
    void reloadKeepsARemovedClusterWhileAnotherStillRequiresIt() {
        start(new Cluster("pair", "a"), new Cluster("orders", "b").requires("pair"));
        CountDownLatch late = new CountDownLatch(1);
        hang.put("c", late);
        List<StoreConfig> latest =
                configuration(new Cluster("renamed", "a"), new Cluster("orders", "c").requires("renamed"));
        running.reloadStores(latest);
        Eventually.eventually("the hosts of orders", () -> events.toString().contains("c:3306"));
        assertThat(check("orders").reason()).isEqualTo(CheckReason.OK);
        assertThat(isServed(latest)).isFalse();
        late.countDown();
        Eventually.awaitWithInvariant(
                "the new configuration",
                () -> isServed(latest),
                () -> assertThat(check("orders").reason()).isEqualTo(CheckReason.OK));
        assertThat(check("pair").reason()).isEqualTo(CheckReason.NO_SUCH_STORE);
    }

    /**
     * Regression: after a privilege was granted, a reload did not retry the servers of a configuration that was still
     * waiting to replace the old one.
     */
    @Test
    void reloadRetriesTheServersOfAPendingConfiguration() {
        start(new Cluster("main", "a"));
        hang.put("b", new CountDownLatch(1));
        List<StoreConfig> latest = configuration(new Cluster("main", "b", "c"));
        running.reloadStores(latest);
        Eventually.eventually("the new server", () -> asked.contains("c"));
        running.reloadStores(latest);
        Eventually.eventually("another try", () -> triedAgain.contains("c"));
    }

    /** While another cluster became the fallback, names that are not configured were answered 404. */
    @Test
    void reloadThatChangesTheFallbackClusterLeavesNoGapWithoutOne() {
        start(new Cluster("one", "a").isFallback(), new Cluster("two", "b"));
        CountDownLatch late = new CountDownLatch(1);
        hang.put("b", late);
        List<StoreConfig> latest = configuration(new Cluster("one", "a"), new Cluster("two", "b").isFallback());
        running.reloadStores(latest);
        late.countDown();
        Eventually.awaitWithInvariant(
                "the new configuration",
                () -> isServed(latest),
                () -> assertThat(check("unknown").reason()).isEqualTo(CheckReason.OK));
        reload("unknown", new Cluster("three", "a").isFallback());
    }

    /**
     * Regression: a reload published an ongoing refusal a second time, and never published its end if the new
     * configuration had ended it.
     */
    @Test
    void reloadDuringARefusalPublishesItsEndButNoSecondStart() {
        start(new Cluster("main", "a"));
        lags.put("a", 5.0);
        Eventually.eventually("refusal", () -> countEvents(Event.StoreRefusesWrites.class) == 1);
        reload(null, new Cluster("main", "a").metrics(new MetricSpec("lag", 2, 5 * SECOND)));
        assertThat(checker.retryAfterSeconds(
                        CheckRequest.forWriteCheck("job", "mysql", "main"), check("main"), MOMENTS.now()))
                .isPositive();
        reload(null, new Cluster("main", "a").metrics(new MetricSpec("lag", 6, 5 * SECOND)));
        Eventually.eventually("end", () -> countEvents(Event.StoreAllowsWrites.class) == 1);
        assertThat(countEvents(Event.StoreRefusesWrites.class)).isEqualTo(1);
    }

    private long countEvents(Class<? extends Event> kind) {
        return List.copyOf(events).stream().filter(kind::isInstance).count();
    }

    /**
     * Regression: until its hosts were read, a new cluster counted as not configured, so {@code check-if-exists}
     * allowed writes to it.
     */
    @Test
    void checkIfExistsRefusesANewClusterUntilItsHostsAreRead() {
        start(new Cluster("main", "a"));
        CountDownLatch late = new CountDownLatch(1);
        hang.put("b", late);
        running.reloadStores(configuration(new Cluster("main", "a"), new Cluster("new", "b")));
        assertThat(ifExists("new").reason()).isEqualTo(CheckReason.NOT_COLLECTED_YET);
        assertThat(ifExists("other").isAllowed()).isTrue();
        late.countDown();
        Eventually.eventually("its hosts", () -> ifExists("new").reason() == CheckReason.OK);
    }

    private CheckVerdict ifExists(String store) {
        return checker.check(
                new CheckRequest("job", "mysql", store, null, true, false, CheckRequest.CheckOrigin.CLIENT));
    }
}
