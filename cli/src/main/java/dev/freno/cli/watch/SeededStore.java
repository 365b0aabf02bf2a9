package dev.freno.cli.watch;

import dev.freno.cli.login.Database;
import dev.freno.cli.terminal.DisplayFormat;
import dev.freno.core.rules.Rules;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.store.StoreKey;
import dev.freno.core.store.TurnSettings;
import dev.freno.core.time.TimeSource;
import dev.freno.server.FrenoServer;
import dev.freno.server.config.HostDiscoverySettings;
import dev.freno.server.config.StoreConfig;
import dev.freno.server.net.ConnectionBudget;
import dev.freno.server.sources.ReplicationFindings;
import dev.freno.server.sources.replication.KnownClusterFile;
import dev.freno.server.sources.replication.ReplicationDiscovery;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The store of {@code freno serve --database}, {@code freno config init --database} and {@code freno change}. It finds
 * its servers by following replication from the hosts of the address.
 *
 * @param seeds all hosts of the address, of which {@code database} names only the one that accepted the login
 */
public record SeededStore(Database database, List<InstanceKey> seeds, ReplicaWatchOptions options) {
    /** The name of a job's store. The name of a database need not be valid for a store. */
    private static final String JOB_STORE = "main";

    /** Returns the key of the service's store, which is named after the database. */
    public StoreKey storeKey() {
        return new StoreKey(database.url().kind().storeType(), database.url().database());
    }

    /** Creates the budget that a job shares with its store, and returns the share of the job's own sessions. */
    public static ConnectionBudget.Share shareOfJob(Database database) {
        StoreKey store = new StoreKey(database.url().kind().storeType(), JOB_STORE);
        return ConnectionBudget.forCommand(new FrenoServer.SystemTimeSource())
                .shareOf(store.toString(), ConnectionBudget.Purpose.JOB);
    }

    /**
     * Returns the store's configuration for a node in this process.
     *
     * @throws IllegalArgumentException if the database's name is not a valid store name
     */
    public StoreConfig storeConfig() {
        return withDiscovery(define());
    }

    /**
     * Returns the store of a job that writes to the server of {@code database}. That server stays the store's primary,
     * so discovery follows replication only downwards. On PostgreSQL it need not run: the primary's probes list the
     * standbys, and discovery would only look for the next primary.
     *
     * @param maxBusy the highest number of active sessions on the primary; null for no limit
     * @param canMeasureLag false if the account lacks a privilege for that on a MySQL primary. The store then only looks
     *     for replicas, because a lag metric would refuse checks even without any
     */
    public StoreConfig storeConfigForJob(@Nullable Double maxBusy, boolean canMeasureLag) {
        List<InstanceKey> named = options.ignoresReplicas()
                ? List.of()
                : options.replicas().stream()
                        .filter(replica -> !options.ignoresServer(replica))
                        .toList();
        // The job pauses for the primary itself, and must not be slowed twice.
        StoreDefinition store =
                watch().defineJobStore(JOB_STORE, named, canMeasureLag).withTurns(TurnSettings.Mode.REPLICAS);
        if (maxBusy != null) {
            store.withMetric("busy", "MetricQuery", "busy").withMetric("busy", "ThrottleThreshold", maxBusy);
            // Only a job without turns slows down as the sessions approach this limit.
            store.withTurns(TurnSettings.Mode.OFF);
        }
        return store.areHostsSeeds() ? withDiscovery(store) : store.toStore();
    }

    private StoreConfig withDiscovery(StoreDefinition store) {
        return store.toStore()
                .withHostDiscovery(new HostDiscoverySettings.Replication(
                        seeds, options.replicas(), options.forgetAfter(), true, null));
    }

    /**
     * Returns the JSON value of the key {@code Stores} for a generated configuration file.
     *
     * @param login the configuration keys of the account, such as {@code User}
     * @param indent the indentation of all lines but the first
     */
    public String toJson(Map<String, Object> login, String indent) {
        return define().toJson(login, indent);
    }

    private StoreDefinition define() {
        StoreDefinition definition = new StoreDefinition(database, storeKey().name(), seeds, options)
                .withHostsAsSeeds()
                .withForesight(options.hasForesight());
        if (options.turns() != TurnSettings.DEFAULT.mode()) {
            definition.withTurns(options.turns());
        }
        return watch().addServiceMetrics(definition);
    }

    /** See {@link DatabaseWatch#restrictsReplicationPosition}. */
    public boolean restrictsReplicationPosition(Connection session) throws SQLException {
        return watch().restrictsReplicationPosition(session);
    }

    private DatabaseWatch watch() {
        return DatabaseWatch.of(database, options);
    }

    /** Runs one round of the store's discovery. Blocks for some seconds if a server does not answer. */
    public ReplicationFindings discoverOnce() {
        TimeSource moments = new FrenoServer.SystemTimeSource();
        ReplicationDiscovery discovery = new ReplicationDiscovery(
                (HostDiscoverySettings.Replication) storeConfig().source(),
                new KnownClusterFile(null, storeKey()),
                () -> Rules.NONE,
                ConnectionBudget.forCommand(moments),
                moments);
        try {
            return Objects.requireNonNull(
                    discovery.fetchHosts(discovery.fetchTimeout()).findings());
        } finally {
            discovery.close();
        }
    }

    /**
     * Returns a sentence for the user that names the watched replicas and the lag threshold.
     *
     * @param isComplete whether freno can tell that there are no other replicas
     */
    public String describeReplicas(List<String> names, boolean isComplete) {
        if (!names.isEmpty()) {
            return "Watching " + Replicas.formatNames(names) + ", limit "
                    + DisplayFormat.formatNumber(options.maxLagSeconds()) + " s of lag";
        }
        return isComplete ? watch().describeServiceWithoutReplicas() : "Watching no replicas yet";
    }
}
