package dev.freno.cli.watch;

import dev.freno.cli.login.Database;
import dev.freno.cli.login.DatabaseUrl;
import dev.freno.cli.terminal.DisplayFormat;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.store.StoreKey;
import dev.freno.server.config.HostDiscoverySettings;
import dev.freno.server.config.StoreConfig;
import dev.freno.server.sources.ReplicationFindings;
import dev.freno.server.stores.probe.AuroraReaders;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * The store of {@code freno serve --database} and {@code freno config init --database}. It is named after the database,
 * and finds its servers by following replication from the hosts of the address.
 *
 * @param seeds all hosts of the address, of which {@code database} names only the one that accepted the login
 */
public record SeededStore(Database database, List<InstanceKey> seeds, ReplicaWatchOptions options) {
    public StoreKey storeKey() {
        return new StoreKey(database.url().kind().storeType(), database.url().database());
    }

    /**
     * Returns the store's configuration for a node in this process.
     *
     * @throws IllegalArgumentException if the database's name is not a valid store name
     */
    public StoreConfig storeConfig() {
        return define().toStore()
                .withHostDiscovery(new HostDiscoverySettings.Replication(seeds, options.replicas(), true, null));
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
        StoreDefinition definition =
                new StoreDefinition(database, storeKey().name(), seeds, options).withHostsAsSeeds();
        if (isMySql()) {
            return definition.withMetric("lag").withLoadMetricWhileNoReplicaCounts();
        }
        return options.replicas().isEmpty()
                ? definition.withMetric("standbys", "MetricQuery", "standbys-until-skipped")
                : definition;
    }

    private boolean isMySql() {
        return database.url().kind() == DatabaseUrl.DatabaseProduct.MYSQL;
    }

    /** Returns the names of the replicas that discovery has found, and of those that the server reports itself. */
    public List<String> findReplicaNames(Connection server, ReplicationFindings found) throws SQLException {
        List<String> names = new ArrayList<>();
        found.replicas().forEach(replica -> names.add(replica.toString()));
        if (options.replicas().isEmpty()) {
            AuroraReaders.Engine engine = isMySql() ? AuroraReaders.Engine.MYSQL : AuroraReaders.Engine.POSTGRESQL;
            if (engine.isAurora(server)) {
                engine.listReaders(server).forEach(reader -> names.add(reader.host()));
            } else if (!isMySql()) {
                names.addAll(Replicas.findStandbys(database, server)
                        .withoutIgnored(options.ignored())
                        .names());
            }
        }
        return names;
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
        return !isComplete
                ? "Watching no replicas yet"
                : "No replicas to watch"
                        + (isMySql() ? ", limit " + StoreDefinition.MAX_THREADS_RUNNING + " running threads" : "");
    }
}
