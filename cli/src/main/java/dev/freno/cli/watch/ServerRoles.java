package dev.freno.cli.watch;

import dev.freno.cli.login.Database;
import dev.freno.cli.login.DatabaseUrl;
import dev.freno.cli.login.ReplicaFlag;
import dev.freno.client.change.sql.Sql;
import dev.freno.client.change.sql.SqlFailure;
import dev.freno.core.store.InstanceKey;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Makes sure that a job writes to the primary, and that the servers that it is to watch replicate from there.
 * Rows that are deleted on a replica alone stop its replication sooner or later, and what does not replicate is never
 * behind.
 */
public final class ServerRoles {
    private static final String STANDBY = "SELECT pg_is_in_recovery()";
    private static final String CLUSTER = "SELECT system_identifier FROM pg_control_system()";
    private static final String SENDER =
            "SELECT sender_host || ':' || sender_port FROM pg_stat_wal_receiver WHERE sender_host NOT LIKE '/%'";

    /** Replicas of replicas are replicas, too. */
    private static final int MOST_STEPS = 5;

    private ServerRoles() {}

    /** Where a server of MySQL or MariaDB gets its data from. */
    private record Source(InstanceKey address, String number) {}

    /**
     * Who a server of MySQL or MariaDB is.
     *
     * @param group whose members replicate from each other; empty without one
     */
    private record Identity(String number, String group) {
        static Identity of(Connection connection) throws SQLException {
            return new Identity(Sql.text(connection, "SELECT @@server_id"), Database.value(connection, Database.GROUP));
        }
    }

    /**
     * Asks all of these servers. For the time before a job starts.
     *
     * @throws IOException if one of them has another role, with what to write instead
     */
    public static void require(Database database, WatchOptions options) throws SQLException, IOException {
        try (Connection connection = database.connect()) {
            if (database.url().kind() == DatabaseUrl.Kind.POSTGRESQL) {
                requirePostgreSqlPrimary(database, connection);
            } else {
                requireMySqlPrimary(database, connection, options.ignored());
            }
            for (InstanceKey replica : options.replicas()) {
                if (!Replicas.isNamed(replica, options.ignored())) {
                    requireReplica(database, connection, replica);
                }
            }
        }
    }

    /**
     * Whether a node can find out by itself that this MySQL or MariaDB server is the primary. It cannot if the account
     * may not read the replication status, or if the server replicates from another primary that {@code --ignore}
     * names.
     */
    static boolean isRecognizableAsPrimary(Connection connection, WatchOptions options) throws SQLException {
        List<Source> sources = sources(connection);
        return sources != null && sources.stream().noneMatch(source -> options.ignores(source.address));
    }

    /** Whether a MySQL or MariaDB server is writable and has no replication source, as after a promotion. */
    static boolean isWritableWithoutSource(Connection connection) throws SQLException {
        return Sql.text(connection, "SELECT @@global.read_only").matches("0|OFF")
                && List.of().equals(sources(connection));
    }

    private static void requirePostgreSqlPrimary(Database database, Connection connection)
            throws SQLException, IOException {
        InstanceKey server = database.url().server();
        if (Sql.text(connection, STANDBY).equals("t")) {
            String sender = Sql.text(connection, SENDER);
            throw new IOException(server + " is a standby, to which nobody can write. Use the address of its primary"
                    + (sender.isEmpty() ? "" : ": it replicates from " + sender));
        }
        if (Sql.text(connection, "SHOW transaction_read_only").equals("on")) {
            throw new IOException(
                    "default_transaction_read_only is on for '" + database.url().user() + "' on " + server
                            + ". PGOPTIONS='-c default_transaction_read_only=off' allows this job to write");
        }
    }

    private static void requireMySqlPrimary(Database database, Connection connection, List<String> ignored)
            throws SQLException, IOException {
        InstanceKey server = database.url().server();
        Identity identity = Identity.of(connection);
        List<Source> sources = sources(connection);
        for (Source source : sources == null ? List.<Source>of() : sources) {
            // Two primaries can replicate from each other.
            if (!Replicas.isNamed(source.address, ignored)
                    && !Boolean.TRUE.equals(follows(database, source.address, identity, MOST_STEPS))) {
                throw new IOException(server + " is a replica of " + source.address
                        + ": write to that one. If both are primaries, add --ignore " + source.address);
            }
        }
        if (sources == null && isReplicating(connection)) {
            throw new IOException(server + " is a replica: write to its primary. '"
                    + database.url().user() + "' may not ask which one that is");
        }
        if (!Sql.text(connection, "SELECT @@global.read_only").matches("0|OFF")) {
            throw new IOException(
                    server + " is read-only, so it is no primary. SET GLOBAL read_only = OFF makes it one");
        }
    }

    private static void requireReplica(Database database, Connection primary, InstanceKey replica)
            throws SQLException, IOException {
        boolean isReplica;
        try (Connection connection = database.connect(replica)) {
            if (database.url().kind() == DatabaseUrl.Kind.POSTGRESQL) {
                isReplica = Sql.text(connection, STANDBY).equals("t")
                        && Sql.text(connection, CLUSTER).equals(Sql.text(primary, CLUSTER));
            } else {
                Identity identity = Identity.of(primary);
                Boolean follows = follows(database, replica, identity, MOST_STEPS);
                // Without the right to ask, at least the primary itself is noticed.
                isReplica = follows == null ? !Identity.of(connection).number.equals(identity.number) : follows;
            }
        } catch (SQLException refused) {
            throw new IOException(
                    "--replica " + replica + ": " + SqlFailure.of(refused).message()
                            + (Database.isLogin(refused)
                                    ? "\n"
                                            + ReplicaFlag.adviseOtherAccount(
                                                    replica, database.url().kind())
                                    : ""),
                    refused);
        }
        if (!isReplica) {
            throw new IOException("--replica " + replica + " does not replicate from "
                    + database.url().server() + ". Without --replica, freno looks for the replicas itself");
        }
    }

    /** Whether a server gets the data of another one, perhaps through others; null if the account may not ask. */
    private static @Nullable Boolean follows(Database database, InstanceKey server, Identity other, int steps) {
        List<Source> sources;
        try (Connection connection = database.connect(server)) {
            Identity identity = Identity.of(connection);
            if (!identity.group.isEmpty() && identity.group.equals(other.group)) {
                return !identity.equals(other);
            }
            sources = sources(connection);
        } catch (SQLException unreachable) {
            return null;
        }
        return sources == null
                ? null
                : sources.stream()
                        .anyMatch(source -> source.number.equals(other.number)
                                || (steps > 1
                                        && Boolean.TRUE.equals(follows(database, source.address, other, steps - 1))));
    }

    /** Those of all channels, running or not, but for the group's own; null if the account may not ask. */
    private static @Nullable List<Source> sources(Connection connection) throws SQLException {
        try {
            List<Map<String, String>> channels = Database.isMariaDb(connection)
                    ? Sql.rows(connection, "SHOW ALL SLAVES STATUS")
                    : Database.rows(connection, "SHOW REPLICA STATUS", "SHOW SLAVE STATUS");
            return channels.stream()
                    .filter(channel -> !channel.getOrDefault("channel_name", "").startsWith("group_replication_")
                            && !value(channel, "host").isEmpty())
                    .map(channel -> new Source(
                            new InstanceKey(value(channel, "host"), Integer.parseInt(value(channel, "port"))),
                            value(channel, "server_id")))
                    .toList();
        } catch (SQLException refused) {
            if (refused.getErrorCode() != Database.MISSING_RIGHT_IN_MYSQL) {
                throw refused;
            }
            return null;
        }
    }

    private static String value(Map<String, String> channel, String name) {
        return channel.getOrDefault("source_" + name, channel.getOrDefault("master_" + name, ""));
    }

    /** MariaDB reports this to every account, MySQL to none. */
    private static boolean isReplicating(Connection connection) throws SQLException {
        return Database.value(connection, "SHOW GLOBAL STATUS LIKE 'Slave_running'")
                .equals("ON");
    }
}
