package dev.freno.cli.watch;

import dev.freno.change.sql.Sql;
import dev.freno.change.sql.SqlFailure;
import dev.freno.cli.login.Database;
import dev.freno.cli.login.DatabaseUrl;
import dev.freno.cli.login.ReplicaFlag;
import dev.freno.core.store.InstanceKey;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Verifies that a job writes to the primary, and that the watched servers replicate from that primary. Deleting rows on
 * a replica eventually breaks its replication, and an unrelated server never shows the job's lag.
 */
public final class ServerRoles {
    private static final String STANDBY = "SELECT pg_is_in_recovery()";
    private static final String CLUSTER = "SELECT system_identifier FROM pg_control_system()";
    private static final String SENDER =
            "SELECT sender_host || ':' || sender_port FROM pg_stat_wal_receiver WHERE sender_host NOT LIKE '/%'";

    /** The maximum depth of a replication chain that is searched for the primary. */
    private static final int MAX_CHAIN_DEPTH = 5;

    private ServerRoles() {}

    /** The address and {@code server_id} of a MySQL or MariaDB replication source. */
    private record ReplicationSource(InstanceKey address, String serverId) {}

    /**
     * The {@code server_id} and replication group of a MySQL or MariaDB server.
     *
     * @param group the name of its group in group replication; empty without one
     */
    private record ServerIdentity(String serverId, String group) {
        static ServerIdentity of(Connection connection) throws SQLException {
            return new ServerIdentity(
                    Sql.queryString(connection, "SELECT @@server_id"),
                    Database.queryVariable(connection, Database.GROUP_NAME_QUERY));
        }
    }

    /**
     * Verifies before a job starts that {@code --database} is a primary, and that each {@code --replica} replicates
     * from it.
     *
     * @throws IOException if a server has another role; the message suggests a correction
     */
    public static void requirePrimaryAndReplicas(Database database, ReplicaWatchOptions options)
            throws SQLException, IOException {
        try (Connection connection = database.connect()) {
            requirePrimary(database, connection, options);
            for (InstanceKey replica : options.replicas()) {
                if (!Replicas.isServerInList(replica, options.ignored())) {
                    requireReplica(database, connection, replica);
                }
            }
        }
    }

    /**
     * Describes each {@code --replica} that cannot be shown to replicate from the server of {@code --database}. Returns
     * nothing unless that server is a primary, because after a switchover it replicates from one of them.
     */
    public static List<String> findUnrelatedReplicas(Database database, ReplicaWatchOptions options) {
        if (options.replicas().isEmpty()) {
            return List.of();
        }
        List<String> problems = new ArrayList<>();
        try (Connection connection = database.connect()) {
            requirePrimary(database, connection, options);
            for (InstanceKey replica : options.replicas()) {
                try {
                    if (!options.ignoresServer(replica)) {
                        requireReplica(database, connection, replica);
                    }
                } catch (IOException unrelated) {
                    problems.add(String.valueOf(unrelated.getMessage()));
                }
            }
        } catch (SQLException | IOException noPrimary) {
            // The store's probes report why the server is no primary.
        }
        return problems;
    }

    private static void requirePrimary(Database database, Connection connection, ReplicaWatchOptions options)
            throws SQLException, IOException {
        if (database.url().kind() == DatabaseUrl.DatabaseProduct.POSTGRESQL) {
            requirePostgreSqlPrimary(database, connection);
        } else {
            requireMySqlPrimary(database, connection, options.ignored());
        }
    }

    private static void requirePostgreSqlPrimary(Database database, Connection connection)
            throws SQLException, IOException {
        InstanceKey server = database.url().server();
        if (Sql.queryString(connection, STANDBY).equals("t")) {
            String sender = Sql.queryString(connection, SENDER);
            throw new IOException(server + " is a standby, to which nobody can write. Use the address of its primary"
                    + (sender.isEmpty() ? "" : ": it replicates from " + sender));
        }
        if (Sql.queryString(connection, "SHOW transaction_read_only").equals("on")) {
            throw new IOException(
                    "default_transaction_read_only is on for '" + database.url().user() + "' on " + server
                            + ". PGOPTIONS='-c default_transaction_read_only=off' allows this job to write");
        }
    }

    private static void requireMySqlPrimary(Database database, Connection connection, List<String> ignored)
            throws SQLException, IOException {
        InstanceKey server = database.url().server();
        ServerIdentity identity = ServerIdentity.of(connection);
        List<ReplicationSource> sources = readReplicationSources(connection);
        for (ReplicationSource source : sources == null ? List.<ReplicationSource>of() : sources) {
            // A primary may have a replication source, if two primaries replicate from each other.
            if (!Replicas.isServerInList(source.address, ignored)
                    && !Boolean.TRUE.equals(replicatesFrom(database, source.address, identity, MAX_CHAIN_DEPTH))) {
                throw new IOException(server + " is a replica of " + source.address
                        + ": write to that one. If both are primaries, add --ignore " + source.address);
            }
        }
        if (sources == null && isReplicating(connection)) {
            throw new IOException(server + " is a replica: write to its primary. '"
                    + database.url().user() + "' lacks the privilege to see which server that is");
        }
        if (!Sql.queryString(connection, "SELECT @@global.read_only").matches("0|OFF")) {
            throw new IOException(server + " is read-only. If it is the primary, run SET GLOBAL read_only = OFF");
        }
    }

    private static void requireReplica(Database database, Connection primary, InstanceKey replica)
            throws SQLException, IOException {
        boolean isReplica;
        try (Connection connection = database.connect(replica)) {
            if (database.url().kind() == DatabaseUrl.DatabaseProduct.POSTGRESQL) {
                isReplica = Sql.queryString(connection, STANDBY).equals("t")
                        && Sql.queryString(connection, CLUSTER).equals(Sql.queryString(primary, CLUSTER));
            } else {
                ServerIdentity identity = ServerIdentity.of(primary);
                Boolean replicates = replicatesFrom(database, replica, identity, MAX_CHAIN_DEPTH);
                // If the account may not read the replication status, at least reject a --replica that is the primary
                // itself.
                isReplica = replicates == null
                        ? !ServerIdentity.of(connection).serverId.equals(identity.serverId)
                        : replicates;
            }
        } catch (SQLException refused) {
            throw new IOException(
                    "--replica " + replica + ": " + SqlFailure.of(refused).message()
                            + (Database.isLoginRefused(refused)
                                    ? "\n"
                                            + ReplicaFlag.suggestSeparateReplicaLogin(
                                                    replica, database.url().kind())
                                    : ""),
                    refused);
        }
        if (!isReplica) {
            throw new IOException("--replica " + replica + " does not replicate from "
                    + database.url().server() + ". Without --replica, freno looks for the replicas itself");
        }
    }

    /**
     * Whether {@code server} replicates from {@code other}, directly or through relays. Null if the server is
     * unreachable or the account may not read its replication status.
     */
    private static @Nullable Boolean replicatesFrom(
            Database database, InstanceKey server, ServerIdentity other, int steps) {
        List<ReplicationSource> sources;
        try (Connection connection = database.connect(server)) {
            ServerIdentity identity = ServerIdentity.of(connection);
            if (!identity.group.isEmpty() && identity.group.equals(other.group)) {
                return !identity.equals(other);
            }
            sources = readReplicationSources(connection);
        } catch (SQLException unreachable) {
            return null;
        }
        return sources == null
                ? null
                : sources.stream()
                        .anyMatch(source -> source.serverId.equals(other.serverId)
                                || (steps > 1
                                        && Boolean.TRUE.equals(
                                                replicatesFrom(database, source.address, other, steps - 1))));
    }

    /**
     * Returns the sources of all replication channels, running or stopped, except those of group replication. Null if
     * the account may not read the replication status.
     */
    private static @Nullable List<ReplicationSource> readReplicationSources(Connection connection) throws SQLException {
        try {
            List<Map<String, String>> channels = Database.isMariaDb(connection)
                    ? Sql.queryRows(connection, "SHOW ALL SLAVES STATUS")
                    : Database.queryWithLegacyFallback(connection, "SHOW REPLICA STATUS", "SHOW SLAVE STATUS");
            return channels.stream()
                    .filter(channel -> !channel.getOrDefault("channel_name", "").startsWith("group_replication_")
                            && !sourceOrMasterColumnValue(channel, "host").isEmpty())
                    .map(channel -> new ReplicationSource(
                            new InstanceKey(
                                    sourceOrMasterColumnValue(channel, "host"),
                                    Integer.parseInt(sourceOrMasterColumnValue(channel, "port"))),
                            sourceOrMasterColumnValue(channel, "server_id")))
                    .toList();
        } catch (SQLException refused) {
            if (refused.getErrorCode() != Database.MISSING_RIGHT_IN_MYSQL) {
                throw refused;
            }
            return null;
        }
    }

    private static String sourceOrMasterColumnValue(Map<String, String> channel, String name) {
        return channel.getOrDefault("source_" + name, channel.getOrDefault("master_" + name, ""));
    }

    /**
     * Whether {@code Slave_running} is ON. MariaDB shows this status variable to every account; MySQL does not have it.
     */
    private static boolean isReplicating(Connection connection) throws SQLException {
        return Database.queryVariable(connection, "SHOW GLOBAL STATUS LIKE 'Slave_running'")
                .equals("ON");
    }
}
