package dev.freno.cli.watch;

import dev.freno.cli.login.Database;
import dev.freno.cli.login.Privilege;
import dev.freno.cli.login.ReplicaFlag;
import dev.freno.client.change.sql.Sql;
import dev.freno.core.store.InstanceKey;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * The replicas that are connected to a MySQL or MariaDB server, as that server lists them. Immutable.
 *
 * @param problem for {@link ListingOutcome#REFUSED} and {@link ListingOutcome#MAYBE_REPLICAS}, why the replicas cannot be listed and
 *     what to do, as the rest of a sentence that begins with the server's name; otherwise empty
 */
record ReplicaListing(ListingOutcome outcome, List<ListedReplica> replicas, String problem) {
    private static final int VALIDATION_SECONDS = 5;

    /** ER_HOST_NOT_PRIVILEGED: no account at all may log in from freno's machine. */
    private static final int HOST_NOT_ALLOWED = 1130;

    private static final String GROUP_MEMBERS =
            "SELECT member_id FROM performance_schema.replication_group_members WHERE member_id <> ''";

    private static final String DUMP_THREADS =
            "SELECT host FROM information_schema.processlist WHERE command LIKE 'Binlog Dump%'";

    enum ListingOutcome {
        /** {@code SHOW REPLICAS} has returned the replicas, possibly none. */
        LISTED,
        /**
         * MariaDB's {@code Slaves_connected} is 0, so freno did not run {@code SHOW SLAVE HOSTS}. Whether the account
         * may list replicas is still unknown.
         */
        NONE_CONNECTED,
        /** The server has replicas or group replication peers, but freno cannot list them. */
        REFUSED,
        /** The account may not list the replicas, and MySQL does not report whether there are any. */
        MAYBE_REPLICAS
    }

    /**
     * One row of {@code SHOW REPLICAS}.
     *
     * @param host empty if the replica has no {@code report_host}
     */
    record ListedReplica(String serverId, String host, int port) {
        /**
         * Returns a name for a replica whose address is unknown, for use with {@code --ignore} and
         * {@code freno skip-host}.
         */
        String nameFromServerId() {
            return nameFromServerId(serverId);
        }

        static String nameFromServerId(String serverId) {
            return "server-id-" + serverId;
        }

        /**
         * Returns the replica's possible addresses: its {@code report_host}, or else every host that reads the binary
         * log.
         */
        List<InstanceKey> candidateAddresses(Connection source) throws SQLException {
            List<String> hosts = !host.isEmpty()
                    ? List.of(host)
                    : Sql.queryRows(source, DUMP_THREADS).stream()
                            .map(row -> row.getOrDefault("host", "").replaceFirst(":\\d+$", ""))
                            .distinct()
                            .toList();
            List<InstanceKey> addresses = new ArrayList<>();
            for (String candidate : hosts) {
                try {
                    addresses.add(new InstanceKey(candidate, port));
                } catch (IllegalArgumentException noHostName) {
                    // report_host can be any text. If it is no valid host name, the replica's address stays unknown.
                }
            }
            return addresses;
        }
    }

    /** Lists the replicas of the server at the other end of the connection. */
    static ReplicaListing read(Database database, Connection source) throws SQLException {
        boolean isMariaDb = Database.isMariaDb(source);
        String groupProblem = isMariaDb ? "" : findGroupReplicationProblem(source);
        if (!groupProblem.isEmpty()) {
            return new ReplicaListing(ListingOutcome.REFUSED, List.of(), groupProblem);
        }
        String count = isMariaDb ? Database.queryVariable(source, "SHOW GLOBAL STATUS LIKE 'Slaves_connected'") : "";
        if (count.equals("0")) {
            return new ReplicaListing(ListingOutcome.NONE_CONNECTED, List.of(), "");
        }
        try {
            List<Map<String, String>> rows = isMariaDb
                    ? Sql.queryRows(source, "SHOW SLAVE HOSTS")
                    : Database.queryWithLegacyFallback(source, "SHOW REPLICAS", "SHOW SLAVE HOSTS");
            return new ReplicaListing(
                    ListingOutcome.LISTED,
                    rows.stream().map(row -> parseRow(row, database)).toList(),
                    "");
        } catch (SQLException refused) {
            if (!source.isValid(VALIDATION_SECONDS)) {
                throw refused;
            }
            return new ReplicaListing(
                    count.isEmpty() ? ListingOutcome.MAYBE_REPLICAS : ListingOutcome.REFUSED,
                    List.of(),
                    (count.isEmpty() ? "may have replicas" : "has " + Replicas.formatCount(Integer.parseInt(count)))
                            + ", and '" + database.url().user() + "' lacks the privilege to list replicas: "
                            + database.grantStatement(source, Privilege.LIST_REPLICAS));
        }
    }

    private static ListedReplica parseRow(Map<String, String> row, Database database) {
        int port = Integer.parseInt(row.getOrDefault("port", "0"));
        return new ListedReplica(
                row.getOrDefault("server_id", ""),
                row.getOrDefault("host", ""),
                port == 0 ? database.url().kind().defaultPort() : port);
    }

    /**
     * Returns an error text if the server has group replication peers, which {@code SHOW REPLICAS} omits; otherwise
     * empty.
     */
    private static String findGroupReplicationProblem(Connection source) throws SQLException {
        try {
            int members = Sql.queryRows(source, GROUP_MEMBERS).size();
            return members > 1 ? "is in a group of " + members + " servers: name the others with --replica" : "";
        } catch (SQLException refused) {
            // Fall back to the group's name, which every account may read. That variable does not exist without the
            // plugin.
            return Database.queryVariable(source, Database.GROUP_NAME_QUERY).isEmpty()
                    ? ""
                    : "is in a group, and the account may not ask for its members: name the others with --replica";
        }
    }

    /** Logs in to an address, and returns the {@code server_id} of the server that answers there. */
    static String readServerId(Database database, InstanceKey address) throws SQLException {
        try (Connection server = database.connect(address)) {
            return Sql.queryString(server, "SELECT @@server_id");
        }
    }

    /**
     * Describes a failed login to a replica: the address, the error, and the {@code GRANT} if the account is refused.
     */
    static String describeLoginFailure(Database database, Connection source, InstanceKey address, SQLException failure)
            throws SQLException {
        String error = String.valueOf(failure.getMessage())
                .lines()
                .findFirst()
                .orElse("")
                .replaceFirst("^\\(conn=-?\\d+\\) ", "");
        boolean isRefused = Database.isLoginRefused(failure) || failure.getErrorCode() == HOST_NOT_ALLOWED;
        return address + " (" + error
                + (isRefused
                        ? ". Create the account on that replica, and run there: "
                                + database.grantStatement(source, Privilege.READ_POSITION)
                                + ". "
                                + ReplicaFlag.suggestSeparateReplicaLogin(
                                        address, database.url().kind())
                        : "")
                + ")";
    }

    /** Returns advice for a replica whose address freno cannot find, such as setting {@code report_host}. */
    static String adviceForUnknownReplicaAddress(Database database, Connection source) throws SQLException {
        return "set report_host and report_port on each replica, name them with --replica, or let freno see their"
                + " connections: " + database.grantStatement(source, Privilege.SEE_SESSIONS);
    }
}
