package dev.freno.server;

import dev.freno.core.rules.Rules;
import dev.freno.core.time.Moment;
import dev.freno.core.time.Moments;
import dev.freno.server.access.AccessControl;
import dev.freno.server.access.LocalAccess;
import dev.freno.server.config.ConfigLoader.ConfigStatus;
import dev.freno.server.config.GroupSettings;
import dev.freno.server.config.NodeConfig;
import dev.freno.server.counters.Counters;
import dev.freno.server.events.Event;
import dev.freno.server.events.EventBus;
import dev.freno.server.features.Node;
import dev.freno.server.features.RunningFeatures;
import dev.freno.server.group.Group;
import dev.freno.server.group.GroupListener;
import dev.freno.server.group.GroupStartException;
import dev.freno.server.group.MemoryGroup;
import dev.freno.server.group.mysql.MySqlGroup;
import dev.freno.server.group.raft.RaftGroup;
import dev.freno.server.http.HttpApi;
import dev.freno.server.http.HttpLimits;
import dev.freno.server.http.check.FastCheckTransport;
import dev.freno.server.http.wire.NodeParts;
import dev.freno.server.net.HostNames;
import dev.freno.server.net.UnhandledErrors;
import dev.freno.server.stores.GroupToStores;
import dev.freno.server.stores.RunningStores;
import dev.freno.server.stores.check.Dormancy;
import dev.freno.server.stores.report.StoreReport;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.file.FileSystemOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.Security;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A freno node: all its parts, put together in one place, to be read from top to bottom.
 *
 * <p>Thread-safe. {@link #start} and {@link #close} block.
 */
public final class FrenoServer implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(FrenoServer.class);

    private static final Duration EVENTS_TICK = Duration.ofSeconds(10);

    private static final Duration STEP_LIMIT = Duration.ofSeconds(4);

    /** Binding needs no time, but an event loop that is free, which on an overloaded machine takes some. */
    private static final Duration LISTEN_LIMIT = Duration.ofSeconds(60);

    private final StopOrder toStop = new StopOrder();
    private int port;
    private Supplier<Rules> rules = () -> Rules.NONE;
    private @Nullable Function<ConfigReload.Files, ConfigReload> reload;
    private volatile @Nullable ConfigReload following;

    private FrenoServer() {}

    /**
     * Starts a node. When this returns it answers HTTP; checks are answered with 200 as soon as it leads and its stores
     * have been read, which takes a fraction of a second more.
     *
     * @param onFatal told, at most once and on a thread of the node, why the node cannot go on; the process should then
     *     close it and end with an error
     * @throws StartException if it cannot start; nothing is left running
     */
    public static FrenoServer start(NodeConfig config, Consumer<String> onFatal) throws StartException {
        return start(config, onFatal, Dormancy.DEFAULT, new SystemMoments());
    }

    /** With other limits for stores that no client asks about, and with a clock that a test can move. */
    static FrenoServer start(NodeConfig config, Consumer<String> onFatal, Dormancy dormancy, Moments moments)
            throws StartException {
        FrenoServer server = new FrenoServer();
        try {
            server.assemble(config, onFatal, dormancy, moments);
            return server;
        } catch (GroupStartException e) {
            server.close();
            throw new StartException(String.valueOf(e.getMessage()), e);
        } catch (StartException | RuntimeException | Error e) {
            server.close();
            throw e;
        }
    }

    private void assemble(NodeConfig config, Consumer<String> onFatal, Dormancy dormancy, Moments moments)
            throws GroupStartException, StartException {
        forgetAddressesSoon();
        int cores = Runtime.getRuntime().availableProcessors();
        int checkLoops = HttpApi.defaultLoops(cores);
        Vertx vertx = network(checkLoops + 1, moments, toStop);
        ForcedLeadership.warn(config.group(), vertx, ForcedLeadership.INTERVAL);
        // Events go to the log and to the features, which stop last.
        String name = NodeAddresses.name(config);
        RunningFeatures features = toStop.add("features", new RunningFeatures());
        EventBus events = new EventBus(name, moments);
        GroupToStores groupToStores = new GroupToStores(events, moments);
        Group group = toStop.add("group", openGroup(config, groupToStores, moments, onFatal));
        rules = group::rules;

        // The stores, their hosts, and who asks them.
        Dormancy dormant = dormancy.sharingHealth(sharesHealth(config));
        dormant.warn(config);
        NodeCore core = NodeCore.assemble(
                new NodeCore.Setting(
                        vertx,
                        group,
                        groupToStores,
                        dormant,
                        config.following().probeInterval(),
                        features::listener,
                        events,
                        moments),
                toStop);
        Counters counters = core.counters();
        RunningStores running = core.running();

        // HTTP answers from all of that, and features add what they know.
        AccessControl access = toStop.add("logins", new AccessControl(config.access(), moments));
        CertificateWatch certificates = new CertificateWatch(
                config, () -> Instant.ofEpochMilli(moments.now().epochMillis()));
        NodeParts parts = new NodeParts(
                config,
                access,
                NodeAddresses.hostName(),
                core.checker(),
                core.stores(),
                group,
                counters,
                store -> {
                    StoreReport report = running.report(store);
                    return report == null ? null : report.with(features.notes(store));
                },
                events,
                this::configuration,
                () -> Stream.concat(group.warnings().stream(), certificates.warnings().stream())
                        .toList(),
                moments);
        HttpApi http = new HttpApi(vertx, parts, HttpLimits.DEFAULT);
        Node node = new Node(name, parts, http, vertx, running::all, events, features::addMetrics, Features.ALL);
        features.set(Features.ALL.stream().map(type -> type.make(node)).toList());
        features.addRoutes(http.routes());
        events.listen(features);

        // Everything is there: it begins to work.
        try {
            running.start(config.stores());
        } catch (IllegalArgumentException e) {
            throw new StartException(String.valueOf(e.getMessage()), e);
        }
        core.inventory().start();
        features.start();
        var _ = core.background()
                .scheduleWithFixedDelay(
                        events::tick, EVENTS_TICK.toMillis(), EVENTS_TICK.toMillis(), TimeUnit.MILLISECONDS);
        var _ = core.background()
                .scheduleWithFixedDelay(
                        certificates::look, 0, CertificateWatch.LOOK_EVERY.toMinutes(), TimeUnit.MINUTES);
        reload = files -> new ConfigReload(
                config,
                files,
                latest -> {
                    Event.ConfigurationReloaded changes = running.replace(latest.stores());
                    access.apply(latest.access());
                    features.onReload(latest);
                    return changes;
                },
                events,
                counters.reloads(),
                moments);
        toStop.add("HTTP", () -> await(http.close(), STEP_LIMIT));
        toStop.add("work of features", features::stop);
        port = listen(http, config.listenPort(), checkLoops);
        letInLocally(config, access);
        toStop.add("leadership", group::handOver);
        counters.start();
        LOG.info("serving {} stores on port {}", config.stores().size(), port);
        String open = config.openAccess();
        if (open != null) {
            LOG.info(open);
        }
    }

    /**
     * A node of the group that comes back under another address must be found there. The JDK keeps addresses for 30
     * seconds, and so does gRPC, which reads the same name as a system property. What an operator has set stays. A name
     * that was unknown is one that is about to be known, such as that of a pod.
     */
    static void forgetAddressesSoon() {
        String ttl = "networkaddress.cache.ttl";
        if (Security.getProperty(ttl) == null) {
            Security.setProperty(ttl, "2");
        }
        if (System.getProperty(ttl) == null) {
            System.setProperty(ttl, "2");
        }
        String unknownTtl = "networkaddress.cache.negative.ttl";
        if ("10".equals(Security.getProperty(unknownTtl))) { // the JDK's default
            Security.setProperty(unknownTtl, "1");
        }
    }

    /** Has the node follow the files of its configuration from now on, until it is closed; once. */
    public synchronized ConfigReload follow(ConfigReload.Files files) {
        if (reload == null) {
            throw new IllegalStateException("not started");
        }
        ConfigReload started = toStop.add("configuration", reload.apply(files));
        following = started;
        started.start();
        return started;
    }

    private ConfigStatus configuration() {
        ConfigReload known = following;
        return known == null ? ConfigStatus.started(List.of()) : known.status();
    }

    /**
     * An improvement only: without it commands on this machine need the configured port, and a login where others do.
     */
    private void letInLocally(NodeConfig config, AccessControl access) {
        Path directory = config.stateDirectory();
        if (directory == null) {
            return;
        }
        try {
            Files.createDirectories(directory);
            toStop.add(
                    "local access", new LocalAccess(config.web().localUrl(port), access.localToken()).write(directory));
        } catch (IOException e) {
            LOG.info("commands on this machine need a login where others do: {}", e.toString());
        }
    }

    /** The rules that are in force on this node. */
    public Rules rules() {
        return rules.get();
    }

    public int port() {
        return port;
    }

    /**
     * Stops the node: it hands leadership over, accepts no more requests, finishes those in flight, leaves the group
     * and closes its files and connections. Takes a second or two, and no part of it is waited for longer than four
     * seconds. Idempotent.
     */
    @Override
    public synchronized void close() {
        toStop.close();
    }

    private Group openGroup(NodeConfig config, GroupListener listener, Moments moments, Consumer<String> onFatal)
            throws GroupStartException {
        return switch (config.group()) {
            case GroupSettings.Raft raft ->
                RaftGroup.open(raft, NodeAddresses.http(config, raft), listener, moments, onFatal);
            case GroupSettings.InMemory _ -> MemoryGroup.open(NodeAddresses.name(config), listener, moments);
            case GroupSettings.MySqlBackend backend -> {
                Path directory = config.stateDirectory();
                if (directory != null && RaftGroup.isIn(directory)) {
                    LOG.info(
                            "this node shares the rules of its MySQL backend. Those of the raft group in {} are not among them: 'freno import-rules'"
                                    + " copies them from a node that still runs with raft",
                            directory);
                }
                yield MySqlGroup.open(backend, NodeAddresses.member(config), directory, listener, moments);
            }
        };
    }

    static Vertx network(int loops, Moments moments, StopOrder toStop) {
        // The JVM's resolver, which raft uses, and Vert.x' own must agree on what a name means.
        String hostsFile = System.getProperty("jdk.net.hosts.file");
        VertxOptions options = new VertxOptions()
                .setEventLoopPoolSize(loops)
                // Nothing is read from the class path, so no directory for copies of it is made in the system's /tmp.
                .setFileSystemOptions(new FileSystemOptions()
                        .setClassPathResolvingEnabled(false)
                        .setFileCachingEnabled(false))
                .setAddressResolverOptions(HostNames.resolverOptions(hostsFile == null ? null : Path.of(hostsFile)));
        Vertx vertx = Vertx.builder()
                .with(options)
                .withTransport(FastCheckTransport.best())
                .build();
        toStop.add("network", () -> await(vertx.close(), STEP_LIMIT));
        return vertx.exceptionHandler(new UnhandledErrors(moments));
    }

    private static boolean sharesHealth(NodeConfig config) {
        String domain = config.identity().shareDomain();
        boolean hasBackend = config.group() instanceof GroupSettings.MySqlBackend;
        if (!hasBackend && !domain.isEmpty()) {
            LOG.warn(
                    "ShareDomain '{}' has no effect with raft: leaders find each other in a MySQL backend"
                            + " (BackendMySQLHost) only",
                    domain);
        }
        return hasBackend && !domain.isEmpty();
    }

    private static int listen(HttpApi http, int port, int loops) throws StartException {
        try {
            return await(http.start(port, loops), LISTEN_LIMIT);
        } catch (CompletionException e) {
            Throwable cause = e.getCause() == null ? e : e.getCause();
            String reason = cause instanceof TimeoutException
                    ? "not done within " + LISTEN_LIMIT
                    : String.valueOf(cause.getMessage());
            throw new StartException("cannot listen on port " + port + ": " + reason, e);
        }
    }

    private static <T> T await(Future<T> future, Duration limit) {
        return future.toCompletionStage()
                .toCompletableFuture()
                .orTimeout(limit.toMillis(), TimeUnit.MILLISECONDS)
                .join();
    }

    /** A node cannot start. Nothing of it is left running. The message is for the operator and says what to do. */
    public static final class StartException extends Exception {
        public StartException(String message) {
            super(message);
        }

        public StartException(String message, Throwable cause) {
            super(message, cause);
        }
    }

    /** The machine's clocks: the only place in the daemon that reads them. Thread-safe. */
    public static final class SystemMoments implements Moments {
        private final long startNanos = System.nanoTime();

        @Override
        public Moment now() {
            return new Moment(System.nanoTime() - startNanos, System.currentTimeMillis());
        }
    }
}
