package dev.freno.server;

import dev.freno.core.rules.Rule;
import dev.freno.core.time.Moment;
import dev.freno.core.time.TimeSource;
import dev.freno.server.access.AccessControl;
import dev.freno.server.access.LocalLoginFile;
import dev.freno.server.config.ConfigLoader.ConfigStatus;
import dev.freno.server.config.NodeConfig;
import dev.freno.server.config.NodeGroupSettings;
import dev.freno.server.counters.NodeCounters;
import dev.freno.server.events.Event;
import dev.freno.server.events.EventBus;
import dev.freno.server.features.FeatureContext;
import dev.freno.server.features.RunningFeatures;
import dev.freno.server.group.Group;
import dev.freno.server.group.GroupListener;
import dev.freno.server.group.GroupStartException;
import dev.freno.server.group.InheritedRules;
import dev.freno.server.group.StandaloneGroup;
import dev.freno.server.group.mysql.MySqlGroup;
import dev.freno.server.group.raft.RaftGroup;
import dev.freno.server.http.HttpApi;
import dev.freno.server.http.HttpLimits;
import dev.freno.server.http.check.FastCheckTransport;
import dev.freno.server.http.wire.NodeComponents;
import dev.freno.server.log.UnhandledErrorLogger;
import dev.freno.server.net.ConnectionBudget;
import dev.freno.server.net.HostNameResolver;
import dev.freno.server.net.MySqlSessions;
import dev.freno.server.net.fetch.HttpFetcher;
import dev.freno.server.stores.NodeGroupEventDispatcher;
import dev.freno.server.stores.RunningStores;
import dev.freno.server.stores.report.StoreReport;
import dev.freno.server.stores.schedule.IdleStoreSettings;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.file.FileSystemOptions;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.Security;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A freno node. This class creates and connects all its components, in the order in which they start.
 *
 * <p>Thread-safe. {@link #start} and {@link #close} block.
 */
public final class FrenoServer implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(FrenoServer.class);

    private static final Duration EVENTS_TICK = Duration.ofSeconds(10);

    private static final Duration STEP_LIMIT = Duration.ofSeconds(4);

    /**
     * The timeout for binding the HTTP port. Binding needs a free event loop, which is slow to get on an overloaded
     * machine.
     */
    private static final Duration LISTEN_LIMIT = Duration.ofSeconds(60);

    private final ShutdownSequence shutdown = new ShutdownSequence();
    private int port;
    private @Nullable RunningStores runningStores;
    private @Nullable Function<ConfigReloader.WatchedFiles, ConfigReloader> reload;
    private volatile @Nullable ConfigReloader activeReloader;

    /** The rules of a former node that this node stores before it answers a check. */
    private final List<Rule> inheritedRules;

    private FrenoServer(List<Rule> inheritedRules) {
        this.inheritedRules = inheritedRules;
    }

    /**
     * Starts a node, which serves HTTP when this method returns. Checks can return 200 once a leader is elected and the
     * stores have been probed, which takes a fraction of a second more.
     *
     * @param onFatal called at most once, on a thread of the node, with the reason why the node cannot continue; the
     *     process should then close the node and exit with an error
     * @throws StartException if the node cannot start; nothing is left running
     */
    public static FrenoServer start(NodeConfig config, Consumer<String> onFatal) throws StartException {
        return start(config, List.of(), onFatal);
    }

    /** Starts a single node that first stores the rules of a former node. */
    public static FrenoServer start(NodeConfig config, List<Rule> inheritedRules, Consumer<String> onFatal)
            throws StartException {
        return start(
                new FrenoServer(inheritedRules), config, onFatal, IdleStoreSettings.DEFAULT, new SystemTimeSource());
    }

    /** Starts a node for a test, which controls the clock and how soon unchecked stores are probed less often. */
    static FrenoServer start(
            NodeConfig config, Consumer<String> onFatal, IdleStoreSettings idleStores, TimeSource moments)
            throws StartException {
        return start(new FrenoServer(List.of()), config, onFatal, idleStores, moments);
    }

    private static FrenoServer start(
            FrenoServer server,
            NodeConfig config,
            Consumer<String> onFatal,
            IdleStoreSettings idleStores,
            TimeSource moments)
            throws StartException {
        try {
            server.assembleAndStart(config, onFatal, idleStores, moments);
            return server;
        } catch (GroupStartException e) {
            server.close();
            throw new StartException(String.valueOf(e.getMessage()), e);
        } catch (StartException | RuntimeException | Error e) {
            server.close();
            throw e;
        }
    }

    private void assembleAndStart(
            NodeConfig config, Consumer<String> onFatal, IdleStoreSettings idleStores, TimeSource moments)
            throws GroupStartException, StartException {
        shortenDnsCaching();
        loadSlowClassesInBackground(config);
        shutdown.add("watchdog of virtual threads", new VirtualThreadWatchdog(VirtualThreadWatchdog.INTERVAL))
                .start();
        int cores = Runtime.getRuntime().availableProcessors();
        int checkLoops = HttpApi.defaultEventLoopCount(cores);
        Vertx vertx = createVertx(checkLoops + 1, moments, shutdown);
        ForcedLeadershipWarning.logWarning(config.group(), vertx, ForcedLeadershipWarning.INTERVAL);
        // Register the features first, so that they stop last and still receive the events of all other components.
        String name = NodeAddresses.nodeName(config);
        RunningFeatures features = shutdown.add("features", new RunningFeatures());
        EventBus events = new EventBus(name, moments);
        NodeGroupEventDispatcher groupToStores = new NodeGroupEventDispatcher(events, moments);
        Group group = shutdown.add("group", openConsensusGroup(config, groupToStores, moments, onFatal));

        // Create the stores, their host discovery and their probes.

        ThrottlerComponents throttler = ThrottlerComponents.createComponents(
                new ThrottlerComponents.NodeDependencies(
                        () -> new HttpFetcher(vertx),
                        group,
                        groupToStores,
                        adaptToSilentReaders(idleStores, config),
                        config.followerSettings().probeInterval(),
                        features::createStoreListener,
                        config.knownServersDirectory(),
                        /* countsSessions= */ true,
                        ConnectionBudget.forService(moments),
                        events,
                        moments),
                shutdown);
        NodeCounters counters = throttler.counters();
        RunningStores running = throttler.running();
        runningStores = running;

        // Create the HTTP API on top of the stores, and let the features add their routes and metrics.
        AccessControl access = shutdown.add("logins", new AccessControl(config.access(), moments));
        group.publishLoginsChecksum(config.access().checksum());
        CertificateExpiryMonitor certificates = new CertificateExpiryMonitor(
                config, () -> Instant.ofEpochMilli(moments.now().epochMillis()));
        NodeComponents parts = new NodeComponents(
                config,
                access,
                NodeAddresses.hostName(),
                throttler.checker(),
                throttler.stores(),
                group,
                counters,
                store -> {
                    StoreReport report = running.report(store);
                    return report == null ? null : report.withNotes(features.collectExtraStoreStatusInfo(store));
                },
                events,
                this::configStatus,
                () -> Stream.concat(group.warnings().stream(), certificates.warnings().stream())
                        .toList(),
                moments);
        HttpApi http = new HttpApi(vertx, parts, HttpLimits.DEFAULT);
        FeatureContext node = new FeatureContext(
                name,
                parts,
                http,
                vertx,
                running::activeStores,
                throttler::listSharedServers,
                events,
                features::addMetrics,
                Features.ALL);
        features.setFeatures(
                Features.ALL.stream().map(type -> type.createFeature(node)).toList());
        features.addRoutes(http.routes());
        events.setListener(features);

        // All components are connected, so start them.
        InheritedRules.commit(inheritedRules, group);
        try {
            running.start(config.stores());
        } catch (IllegalArgumentException e) {
            throw new StartException(String.valueOf(e.getMessage()), e);
        }
        throttler.inventory().start();
        features.start();
        var _ = throttler
                .background()
                .scheduleWithFixedDelay(
                        events::logSuppressedEvents,
                        EVENTS_TICK.toMillis(),
                        EVENTS_TICK.toMillis(),
                        TimeUnit.MILLISECONDS);
        var _ = throttler
                .background()
                .scheduleWithFixedDelay(
                        certificates::checkExpiry,
                        0,
                        CertificateExpiryMonitor.CHECK_INTERVAL.toMinutes(),
                        TimeUnit.MINUTES);
        reload = files -> new ConfigReloader(
                config,
                files,
                latest -> {
                    Event.ConfigurationReloaded changes = running.reloadStores(latest.stores());
                    access.applySettings(latest.access());
                    group.publishLoginsChecksum(latest.access().checksum());
                    features.onReload(latest);
                    return changes;
                },
                events,
                counters.reloadCounts(),
                moments);
        shutdown.add("HTTP", () -> awaitFuture(http.close(), STEP_LIMIT));
        shutdown.add("work of features", features::stop);
        port = bindHttpPort(http, config.listenPort(), checkLoops);
        writeLocalLoginFile(config, access);
        shutdown.add("leadership", group::handOverLeadership);
        counters.start(events);
        LOG.info("serving {} stores on port {}", config.stores().size(), port);
        String open = config.anonymousAccessWarning();
        if (open != null) {
            LOG.info(open);
        }
    }

    /** Adapts the settings if clients or other leaders read the health of stores without a check. */
    private static IdleStoreSettings adaptToSilentReaders(IdleStoreSettings settings, NodeConfig config) {
        boolean sharesHealth = isShareDomainEnabled(config);
        if (!sharesHealth && Features.ALL.stream().noneMatch(feature -> feature.publishesHealthOfStores(config))) {
            return settings;
        }
        return settings.withReadersWithoutChecks(
                config.stores(),
                sharesHealth
                        ? "a ShareDomain: the other leaders poll every store"
                        : "MemcacheServers: freno cannot see which stores the clients read there");
    }

    /**
     * Loads on another core what the start would otherwise wait for later: the JMX server with which Ratis registers, and
     * the driver of the first MySQL probe. Together they take about a fifth of the time to the first allowed check.
     */
    private static void loadSlowClassesInBackground(NodeConfig config) {
        Thread.ofPlatform().daemon().name("freno-preload").start(() -> {
            if (config.group() instanceof NodeGroupSettings.Raft) {
                var _ = ManagementFactory.getPlatformMBeanServer();
            }
            if (config.stores().stream()
                    .anyMatch(store -> store.spec().key().type().equals("mysql"))) {
                MySqlSessions.loadDriverClasses();
            }
        });
    }

    /**
     * Shortens DNS caching, so that a group member that restarts with a new IP address is found quickly. The JDK caches
     * addresses for 30 seconds, and so does gRPC, which reads the same setting as a system property. Failed look-ups
     * expire sooner too, because a new pod's name resolves after a moment. Values that an operator has set are kept.
     */
    static void shortenDnsCaching() {
        String ttl = "networkaddress.cache.ttl";
        if (Security.getProperty(ttl) == null) {
            Security.setProperty(ttl, "2");
        }
        if (System.getProperty(ttl) == null) {
            System.setProperty(ttl, "2");
        }
        String unknownTtl = "networkaddress.cache.negative.ttl";
        // A DNS cache time of 10 seconds is the JDK's default, which means that the operator has not set this property.
        if ("10".equals(Security.getProperty(unknownTtl))) {
            Security.setProperty(unknownTtl, "1");
        }
    }

    /**
     * Starts reloading the configuration whenever its files change, until the node is closed. Call this method once.
     */
    public synchronized ConfigReloader watchConfigFiles(ConfigReloader.WatchedFiles files) {
        if (reload == null) {
            throw new IllegalStateException("not started");
        }
        ConfigReloader started = shutdown.add("configuration", reload.apply(files));
        activeReloader = started;
        started.start();
        return started;
    }

    private ConfigStatus configStatus() {
        ConfigReloader reloader = activeReloader;
        return reloader == null ? ConfigStatus.atStartup(List.of()) : reloader.status();
    }

    /**
     * Writes the node's URL and a read-only token to the state directory, for commands on this machine. A failure is
     * not fatal: local commands then need the configured port and a login, like remote clients.
     */
    private void writeLocalLoginFile(NodeConfig config, AccessControl access) {
        Path directory = config.stateDirectory();
        if (directory == null) {
            return;
        }
        try {
            Files.createDirectories(directory);
            shutdown.add(
                    "local access",
                    new LocalLoginFile(config.web().localUrl(port), access.tokenForLocalCli()).write(directory));
        } catch (IOException e) {
            LOG.info(
                    "cannot write the local access file, so local commands must log in like remote ones: {}",
                    e.toString());
        }
    }

    /** Returns the stores of this node, for reports in the process that has started it. */
    public RunningStores stores() {
        return Objects.requireNonNull(runningStores);
    }

    public int port() {
        return port;
    }

    /**
     * Stops the node: hands leadership over, stops accepting requests, finishes those in flight, leaves the group, and
     * closes files and connections. Takes a second or two, and waits at most four seconds for each component.
     * Idempotent.
     */
    @Override
    public synchronized void close() {
        shutdown.close();
    }

    private Group openConsensusGroup(
            NodeConfig config, GroupListener listener, TimeSource moments, Consumer<String> onFatal)
            throws GroupStartException {
        return switch (config.group()) {
            case NodeGroupSettings.Raft raft ->
                RaftGroup.open(raft, NodeAddresses.advertisedHttpAddress(config, raft), listener, moments, onFatal);
            case NodeGroupSettings.Standalone alone ->
                StandaloneGroup.open(NodeAddresses.nodeName(config), alone.directory(), listener, moments);
            case NodeGroupSettings.MySqlBackend backend -> {
                Path directory = config.stateDirectory();
                if (directory != null && RaftGroup.hasRaftData(directory)) {
                    LOG.info(
                            "this node uses the rules in its MySQL backend, and ignores the raft group's rules"
                                    + " in {}: 'freno import-rules' copies them from a node that still runs with raft",
                            directory);
                }
                yield MySqlGroup.open(
                        backend, NodeAddresses.identityInMySqlBackend(config), directory, listener, moments);
            }
        };
    }

    static Vertx createVertx(int loops, TimeSource moments, ShutdownSequence shutdown) {
        // Raft uses the JVM's DNS resolver, and Vert.x has its own. Both must read the same hosts file.
        String hostsFile = System.getProperty("jdk.net.hosts.file");
        VertxOptions options = new VertxOptions()
                .setEventLoopPoolSize(loops)
                // Vert.x reads nothing from the class path, so keep it from creating a cache directory in /tmp.
                .setFileSystemOptions(new FileSystemOptions()
                        .setClassPathResolvingEnabled(false)
                        .setFileCachingEnabled(false))
                .setAddressResolverOptions(
                        HostNameResolver.resolverOptions(hostsFile == null ? null : Path.of(hostsFile)));
        Vertx vertx = Vertx.builder()
                .with(options)
                .withTransport(FastCheckTransport.wrapNativeOrNioTransport())
                .build();
        shutdown.add("network", () -> awaitFuture(vertx.close(), STEP_LIMIT));
        return vertx.exceptionHandler(new UnhandledErrorLogger(moments));
    }

    private static boolean isShareDomainEnabled(NodeConfig config) {
        String domain = config.identity().shareDomain();
        boolean hasBackend = config.group() instanceof NodeGroupSettings.MySqlBackend;
        if (!hasBackend && !domain.isEmpty()) {
            LOG.warn(
                    "ShareDomain '{}' has no effect with raft: leaders find each other in a MySQL backend"
                            + " (BackendMySQLHost) only",
                    domain);
        }
        return hasBackend && !domain.isEmpty();
    }

    private static int bindHttpPort(HttpApi http, int port, int loops) throws StartException {
        try {
            return awaitFuture(http.start(port, loops), LISTEN_LIMIT);
        } catch (CompletionException e) {
            Throwable cause = e.getCause() == null ? e : e.getCause();
            String reason = cause instanceof TimeoutException
                    ? "not done within " + LISTEN_LIMIT
                    : String.valueOf(cause.getMessage());
            throw new StartException("cannot listen on port " + port + ": " + reason, e);
        }
    }

    private static <T> T awaitFuture(Future<T> future, Duration limit) {
        return future.toCompletionStage()
                .toCompletableFuture()
                .orTimeout(limit.toMillis(), TimeUnit.MILLISECONDS)
                .join();
    }

    /** Thrown if a node cannot start; no component is left running. The message tells the operator what to do. */
    public static final class StartException extends Exception {
        public StartException(String message) {
            super(message);
        }

        public StartException(String message, Throwable cause) {
            super(message, cause);
        }
    }

    /** The system's monotonic clock and wall clock. No other class of the server reads them directly. Thread-safe. */
    public static final class SystemTimeSource implements TimeSource {
        private final long startNanos = System.nanoTime();

        @Override
        public Moment now() {
            return new Moment(System.nanoTime() - startNanos, System.currentTimeMillis());
        }
    }
}
