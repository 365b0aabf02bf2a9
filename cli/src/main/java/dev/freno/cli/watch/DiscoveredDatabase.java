package dev.freno.cli.watch;

import dev.freno.cli.login.Database;
import dev.freno.cli.login.DatabaseUrl;
import dev.freno.cli.terminal.DisplayFormat;
import dev.freno.cli.watch.ReplicaTracker.DiscoveredReplicas;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.store.StoreKey;
import dev.freno.server.FrenoServer;
import dev.freno.server.config.HostDiscoverySettings;
import dev.freno.server.config.StoreConfig;
import dev.freno.server.net.BackgroundWorker;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The store of {@code freno serve --database} and {@code freno config init --database}: the primary at one address,
 * with the replicas that freno finds there. The store is named after the database.
 *
 * <p>Thread-safe.
 */
public final class DiscoveredDatabase implements AutoCloseable {
    private static final Duration LISTING_INTERVAL = Duration.ofSeconds(1);

    /**
     * How often the store's configuration is updated from the discovered replicas and the skipped hosts. The update has
     * its own thread, because listing replicas can block for seconds.
     */
    private static final Duration CHANGE_INTERVAL = Duration.ofMillis(100);

    private final Database database;
    private final ReplicaWatchOptions options;
    private final String title;

    /** The standbys that a PostgreSQL primary reported at the start, or the replicas that {@code --replica} names. */
    private final Replicas atStart;

    /**
     * Discovers new MySQL replicas. Null with {@code --replica}, and on PostgreSQL, whose primary reports its standbys'
     * lag.
     */
    private final @Nullable ReplicaTracker tracker;

    private final List<BackgroundWorker> workers = new ArrayList<>();
    private volatile DiscoveredReplicas found;
    private volatile StoreHosts served;

    /**
     * The hosts from which the store's configuration is built.
     *
     * @param lonePrimary the MySQL primary if all other hosts are skipped or absent, so that there is no lag to
     *     measure; otherwise null
     */
    private record StoreHosts(
            DiscoveredReplicas found, @Nullable InstanceKey lonePrimary) {}

    private DiscoveredDatabase(Database database, ReplicaWatchOptions options, Connection primary) throws SQLException {
        this.database = database;
        this.options = options;
        this.title = database.describeServer(primary);
        this.tracker = isMySql() && options.replicas().isEmpty() ? new ReplicaTracker(database, options) : null;
        this.atStart = tracker == null
                ? Replicas.of(database, primary, options)
                : Replicas.ofMonitorableReplicas(List.of(), List.of());
        this.found = tracker == null
                ? new DiscoveredReplicas(
                        atStart.addresses(),
                        Map.of(),
                        Set.of(),
                        isMySql() && ServerRoles.isRecognizableAsPrimary(primary, options))
                : tracker.start();
        this.served = currentHosts(_ -> false);
    }

    /**
     * Verifies that the database is a primary, and discovers its replicas.
     *
     * @throws IOException with a message for the user, if the server is no primary or a query fails
     */
    public static DiscoveredDatabase discover(Database database, ReplicaWatchOptions options) throws IOException {
        try {
            ServerRoles.requirePrimaryAndReplicas(database, options);
            try (Connection primary = database.connect()) {
                return new DiscoveredDatabase(database, options, primary);
            }
        } catch (SQLException failed) {
            throw database.explainError(failed);
        }
    }

    private boolean isMySql() {
        return database.url().kind() == DatabaseUrl.DatabaseProduct.MYSQL;
    }

    private StoreHosts currentHosts(Predicate<InstanceKey> isSkipped) {
        DiscoveredReplicas latest = found;
        InstanceKey address = database.url().server();
        List<InstanceKey> replicas =
                replicaHosts(latest).filter(isSkipped.negate()).toList();
        if (isMySql() && replicas.isEmpty()) {
            return new StoreHosts(latest, address);
        }
        boolean isAloneAfterFailover =
                replicas.size() == 1 && latest.promoted().containsAll(replicas) && isSkipped.test(address);
        return new StoreHosts(latest, isAloneAfterFailover ? replicas.getFirst() : null);
    }

    private static Stream<InstanceKey> replicaHosts(DiscoveredReplicas found) {
        return Stream.concat(found.replicas().stream(), found.unwatchable().keySet().stream());
    }

    public StoreKey storeKey() {
        return new StoreKey(database.url().kind().storeType(), database.url().database());
    }

    /**
     * Returns the store's configuration with the replicas that have been discovered so far.
     *
     * @throws IllegalArgumentException if the database's name is not a valid store name
     */
    public StoreConfig storeConfig() {
        StoreHosts hosts = served;
        List<InstanceKey> addresses = addresses(hosts.found());
        StoreDefinition definition = defineStoreWithReplicas(hosts.found());
        return (isMySql() ? definition.withMetric("lag").withLoadMetricWhileNoReplicaCounts() : definition)
                .toStore()
                .withHostDiscovery(new HostDiscoverySettings.StaticList(
                        addresses, hosts.found().unwatchable(), true));
    }

    /** Returns whether the store is a MySQL primary without watched replicas, so that there is no lag to measure. */
    public boolean hasOnlyAPrimary() {
        return served.lonePrimary() != null;
    }

    /**
     * Returns the JSON value of the key {@code Stores} for a generated configuration file.
     *
     * @param login the configuration keys of the account, such as {@code User}
     * @param indent the indentation of all lines but the first
     */
    public String toJson(Map<String, Object> login, String indent) {
        StoreHosts hosts = served;
        return (hosts.lonePrimary() != null
                        ? defineStoreWithoutReplicas(hosts.lonePrimary()).withThreadsRunningInsteadOfLag()
                        : defineStoreWithReplicas(hosts.found()))
                .toJson(login, indent);
    }

    private StoreDefinition defineStoreWithoutReplicas(InstanceKey primary) {
        return new StoreDefinition(database, storeKey().name(), List.of(primary), options);
    }

    private StoreDefinition defineStoreWithReplicas(DiscoveredReplicas replicas) {
        StoreDefinition definition = new StoreDefinition(database, storeKey().name(), addresses(replicas), options);
        if (!isMySql()) {
            return options.replicas().isEmpty()
                    ? definition.withMetric("standbys", "MetricQuery", "standbys-until-skipped")
                    : definition;
        }
        // If possible, let the node detect the primary, so that it follows a failover.
        return replicas.isPrimaryRecognizable() ? definition : definition.withFixedPrimary();
    }

    private List<InstanceKey> addresses(DiscoveredReplicas replicas) {
        return Stream.concat(Stream.of(database.url().server()), replicaHosts(replicas))
                .toList();
    }

    /** Describes the database for the user, as in "shop on db1 (MariaDB 11.4)". */
    public String description() {
        return title;
    }

    /** Returns a sentence for the user that names the watched replicas and the lag threshold. */
    public String describeReplicas() {
        List<String> names = tracker == null
                ? atStart.names()
                : found.replicas().stream().map(InstanceKey::toString).toList();
        if (!names.isEmpty()) {
            return "Watching " + Replicas.formatNames(names) + ", limit "
                    + DisplayFormat.formatNumber(options.maxLagSeconds()) + " s of lag";
        }
        if (!describeUnmonitorableReplicas().isEmpty()) {
            return "Watching no replicas yet";
        }
        return "No replicas to watch"
                + (isMySql() ? ", limit " + StoreDefinition.MAX_THREADS_RUNNING + " running threads" : "");
    }

    /** Returns an error message with a remedy for the replicas that cannot be watched; empty if all can be watched. */
    public List<String> describeUnmonitorableReplicas() {
        return atStart.problem().isEmpty()
                ? List.copyOf(found.unwatchable().values())
                : List.of(database.url().server() + " " + atStart.problem());
    }

    /** Returns the startup warnings about replicas that cannot be watched, and so block all jobs. */
    public List<String> warnings() {
        return atStart.problem().isEmpty()
                ? found.unwatchable().entrySet().stream()
                        .map(DiscoveredDatabase::formatWarning)
                        .toList()
                : List.of("Warning: " + describeUnmonitorableReplicas().getFirst()
                        + "\n  Checks are refused until that is fixed.");
    }

    private static String formatWarning(Map.Entry<InstanceKey, String> replica) {
        String name = replica.getKey().toString();
        return "Warning: " + replica.getValue()
                + "\n  Checks are refused until that is fixed. To go on without it, run 'freno" + " skip-host " + name
                + "', or start with --ignore " + name;
    }

    /**
     * Starts the threads that add new replicas to the store. They run until {@link #close}.
     *
     * @param isSkipped whether an operator has skipped a host
     * @param reload makes the node call {@link #storeConfig} again
     * @param print prints a message, on any thread
     */
    public synchronized void startTrackingReplicas(
            Predicate<InstanceKey> isSkipped, Runnable reload, Consumer<String> print) {
        ReplicaTracker running = tracker;
        if (running != null) {
            scheduleRepeating("freno-replicas", LISTING_INTERVAL, () -> found = running.refresh());
        }
        scheduleRepeating("freno-store", CHANGE_INTERVAL, () -> {
            StoreHosts before = served;
            StoreHosts latest = currentHosts(isSkipped);
            if (!latest.equals(before)) {
                served = latest;
                reload.run();
                printReplicaChanges(before.found(), latest.found(), print);
            }
        });
    }

    private void scheduleRepeating(String thread, Duration interval, Runnable step) {
        BackgroundWorker worker = new BackgroundWorker(thread, new FrenoServer.SystemTimeSource());
        workers.add(worker);
        worker.runPeriodicallyAfterDelay(interval, step);
    }

    private void printReplicaChanges(DiscoveredReplicas before, DiscoveredReplicas latest, Consumer<String> print) {
        if (!latest.replicas().equals(before.replicas())) {
            print.accept(describeReplicas());
        }
        latest.unwatchable().entrySet().stream()
                .filter(replica ->
                        !replica.getValue().equals(before.unwatchable().get(replica.getKey())))
                .forEach(replica -> print.accept(formatWarning(replica)));
    }

    @Override
    public synchronized void close() {
        boolean isIdle = true;
        for (BackgroundWorker worker : workers) {
            isIdle &= worker.close(LISTING_INTERVAL);
        }
        if (tracker != null && isIdle) {
            tracker.close();
        }
    }
}
