package dev.freno.server.sources.replication;

import dev.freno.change.sql.MySqlSessionList;
import dev.freno.change.sql.ProcessListRow;
import dev.freno.core.store.InstanceKey;
import dev.freno.server.net.MySqlConnection;
import dev.freno.server.net.QueryResult;
import dev.freno.server.net.ServerVersion;
import dev.freno.server.net.SqlConnection;
import dev.freno.server.sources.replication.MySqlReport.Channel;
import dev.freno.server.sources.replication.MySqlReport.DumpThread;
import dev.freno.server.sources.replication.MySqlReport.ListedReplica;
import dev.freno.server.sources.replication.MySqlReport.OtherSession;
import dev.freno.server.sources.replication.RecentDumpThreads.BinlogReaders;
import dev.freno.server.topology.ServerIdentity;
import java.math.BigInteger;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Reads a {@link MySqlReport}. All SQL of discovery on MySQL and MariaDB is here. */
final class MySqlReportReader {
    private static final int MAX_ROWS = 2_000;
    private static final int DEFAULT_PORT = 3306;
    private static final int UNKNOWN_STATEMENT = 1064;
    private static final int TABLE_ACCESS_DENIED = 1142;
    private static final int MISSING_PRIVILEGE = 1227;

    /** Reads the global {@code server_id}, because a MariaDB session keeps the value that it had at the login. */
    private static final String SERVER =
            "select @@global.server_id as id, @@hostname as hostname, @@port as port, @@datadir as datadir,"
                    + " current_user() as account, uuid() as generated_uuid, ";

    private static final String MYSQL_SERVER =
            SERVER + "@@server_uuid as uuid, left(@@global.gtid_executed, 4096) as gtids";
    private static final String MARIADB_SERVER =
            SERVER + "concat(@@global.gtid_current_pos, ',', left(@@global.gtid_binlog_state, 4096)) as gtids";

    private static final String GROUP_MEMBERS =
            "select * from performance_schema.replication_group_members where member_id <> ''";
    private static final String STATUS = "show global status where variable_name in"
            + " ('wsrep_cluster_size', 'wsrep_cluster_state_uuid', 'wsrep_gcomm_uuid',"
            + " 'wsrep_incoming_addresses', 'Slaves_connected', 'Slave_running')";

    private static final String RELAY_SETTINGS =
            "show global variables where variable_name in ('log_bin', 'log_replica_updates', 'log_slave_updates')";

    private static final Set<String> SCHEMAS_OF_PROBES = Set.of("", "information_schema");

    private static final Pattern UUID = Pattern.compile("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}");
    private static final Pattern TIME_BASED_UUID = Pattern.compile("\\w{8}-\\w{4}-1\\w{3}-(.+)");
    private static final Pattern MARIADB_GTID = Pattern.compile("\\d+-(\\d+)-(\\d+)");

    private final MySqlConnection connection;
    private final ServerVersion version;
    private final RecentDumpThreads recentThreads;
    private final GhostChangelogLookup changelogs;

    /** The number of rows in the latest process list. */
    private int sessionCount;

    private boolean seesOtherAccounts;

    private MySqlReportReader(
            MySqlConnection connection, RecentDumpThreads recentThreads, GhostChangelogLookup changelogs) {
        this.connection = connection;
        this.version = connection.version();
        this.recentThreads = recentThreads;
        this.changelogs = changelogs;
    }

    static MySqlReport read(SqlConnection connection, RecentDumpThreads recentThreads, GhostChangelogLookup changelogs)
            throws SQLException {
        return new MySqlReportReader((MySqlConnection) connection, recentThreads, changelogs).readReport();
    }

    private MySqlReport readReport() throws SQLException {
        Row server = query(version.mariaDb() ? MARIADB_SERVER : MYSQL_SERVER).getFirst();
        Map<String, String> status = connection.query(STATUS).valuesByName();
        List<Channel> channels = readChannels();
        int connectedReplicas = Integer.parseInt(status.getOrDefault("slaves_connected", "-1"));
        ServerIdentity identity = toIdentity(server);
        BinlogReaders found = findBinlogReaders(identity, connectedReplicas);
        List<DumpThread> threads = recentThreads.recallSessionsInSchemas(
                identity, changelogs.confirmWorkingThreads(identity, found.threads(), connection));
        return new MySqlReport(
                identity,
                server.port("port"),
                channels,
                found.replicas(),
                threads,
                version.mariaDb() || (threads.isEmpty() && !found.seesOtherAccounts())
                        ? connectedReplicas
                        : threads.size(),
                found.replicas() == null
                        && !connection.query(RELAY_SETTINGS).valuesByName().containsValue("OFF"),
                channels == null && "ON".equals(status.get("slave_running")),
                status.getOrDefault("wsrep_cluster_size", "").matches("0?|1")
                        ? readGroup(identity)
                        : ClusterMembership.ofGalera(
                                status, readVariable("wsrep_cluster_address"), server.port("port")),
                new MySqlGrants(version, server.get("account")));
    }

    private BinlogReaders findBinlogReaders(ServerIdentity server, int connectedReplicas) throws SQLException {
        BinlogReaders recent = recentThreads.find(server);
        if (recent != null
                && recent.connectedReplicas() == connectedReplicas
                && Objects.equals(recent.replicas(), readReplicas())) {
            return recent;
        }
        BinlogReaders latest = readBinlogReaders(connectedReplicas);
        recentThreads.record(server, latest, sessionCount);
        return latest;
    }

    private BinlogReaders readBinlogReaders(int connectedReplicas) throws SQLException {
        List<DumpThread> threads = version.mariaDb() ? new ArrayList<>() : readDumpThreads();
        List<ListedReplica> replicas = readReplicas();
        int replicaCount = replicas == null ? 0 : replicas.size();
        if (threads.size() > replicaCount) {
            // A replica that has disconnected between the two queries has no row, but is not hidden.
            List<String> remaining =
                    readDumpThreads().stream().map(DumpThread::id).toList();
            threads.removeIf(thread -> !remaining.contains(thread.id()));
        }
        if (version.mariaDb() && replicaCount > 0) {
            threads = readDumpThreads();
        }
        return new BinlogReaders(replicas, connectedReplicas, List.copyOf(threads), seesOtherAccounts);
    }

    private ServerIdentity toIdentity(Row server) {
        String location = server.get("hostname") + ":" + server.get("port") + ":" + server.get("datadir");
        Set<String> origins = new HashSet<>();
        origins.add(version.mariaDb() ? server.get("id") + ":" + server.get("datadir") : server.get("uuid"));
        if (version.mariaDb()) {
            // The data directory of a server may be moved to another disk.
            origins.add(server.get("id") + "@" + server.get("hostname") + ":" + server.get("port"));
            // Some container images draw a new server_id at each start. The earlier ids remain in the GTID history.
            origins.add(location);
            MARIADB_GTID
                    .matcher(server.get("gtids"))
                    .results()
                    .forEach(gtid -> origins.add(gtid.group(1) + ":" + server.get("datadir")));
        }
        UUID.matcher(server.get("gtids")).results().forEach(uuid -> origins.add(uuid.group()));
        long progress = !version.mariaDb()
                ? 0
                : MARIADB_GTID
                        .matcher(server.get("gtids"))
                        .results()
                        .mapToLong(gtid -> new BigInteger(gtid.group(2))
                                .min(BigInteger.valueOf(Long.MAX_VALUE))
                                .longValue())
                        .max()
                        .orElse(0);
        return new ServerIdentity(
                server.get("id"),
                server.get("uuid"),
                location,
                origins,
                Long.highestOneBit(progress),
                toProcessMark(server.get("generated_uuid")));
    }

    /**
     * Returns the last two groups of a result of {@code UUID()}: a clock sequence that the server process draws at random,
     * and the machine's MAC address. The uptime would not do, because two pods can start in the same second.
     */
    private static String toProcessMark(String generatedUuid) {
        Matcher groups = TIME_BASED_UUID.matcher(generatedUuid);
        return groups.matches() ? groups.group(1) : "";
    }

    private @Nullable List<Channel> readChannels() throws SQLException {
        List<Row> rows = version.mariaDb()
                ? queryIfAllowed("show all slaves status")
                : queryIfAllowed("show replica status", "show slave status");
        if (rows == null) {
            return null;
        }
        List<Channel> channels = new ArrayList<>();
        for (Row row : rows) {
            InstanceKey source = toAddress(row.get("source_host"), row.port("source_port"));
            if (source != null && !row.get("channel_name").startsWith("group_replication_")) {
                channels.add(new Channel(
                        source,
                        row.get("source_server_id"),
                        row.get("source_uuid"),
                        row.get("replica_io_running").equals("Yes"),
                        row.get("source_user"),
                        row.get("auto_position").equals("1") ? "Binlog Dump GTID" : "Binlog Dump"));
            }
        }
        return channels;
    }

    private @Nullable List<ListedReplica> readReplicas() throws SQLException {
        List<Row> rows = version.mariaDb()
                ? queryIfAllowed("show slave hosts")
                : queryIfAllowed("show replicas", "show slave hosts");
        return rows == null
                ? null
                : rows.stream()
                        .map(row -> new ListedReplica(
                                row.get("server_id"), row.get("replica_uuid"), row.get("host"), row.port("port")))
                        .toList();
    }

    private List<DumpThread> readDumpThreads() throws SQLException {
        String ownUser = connection.readUserName();
        Map<Client, ClientSessions> otherSessions = new HashMap<>();
        MySqlSessionList.Listing listing = connection.readProcessList(MySqlSessionList.Scope.ALL, session -> {
            boolean hasOwnAccount = session.user().equals(ownUser);
            seesOtherAccounts |= !hasOwnAccount;
            // freno's own probes prove nothing about a replica that shares their account.
            boolean isProbe = hasOwnAccount && SCHEMAS_OF_PROBES.contains(session.database());
            if (!session.isBinlogDump() && !isProbe) {
                otherSessions.merge(Client.of(session), ClientSessions.of(session), ClientSessions::union);
            }
            return session.isBinlogDump();
        });
        sessionCount = listing.rowCount();
        List<ProcessListRow> threads = listing.sessions();
        if (threads.size() > MAX_ROWS) {
            throw new SQLException("the server has more than " + MAX_ROWS + " readers of its binary log");
        }
        List<DumpThread> readers = new ArrayList<>();
        for (ProcessListRow row : threads) {
            Client client = Client.of(row);
            ClientSessions sessions = otherSessions.get(client);
            OtherSession other = sessions == null
                    ? OtherSession.NONE
                    : sessions.relateTo(row, row.user().equals(ownUser));
            readers.add(new DumpThread(row.id(), row.user(), client.host(), row.command(), other));
        }
        return readers;
    }

    private ClusterMembership readGroup(ServerIdentity server) throws SQLException {
        // Every account may read the group's name. That variable does not exist without the plugin.
        String name = version.mariaDb() ? "" : readVariable("group_replication_group_name");
        if (name.isEmpty()) {
            return ClusterMembership.NONE;
        }
        List<Row> members;
        try {
            members = query(GROUP_MEMBERS);
        } catch (SQLException denied) {
            if (denied.getErrorCode() != TABLE_ACCESS_DENIED) {
                throw denied;
            }
            return new ClusterMembership(
                    ClusterMembership.Kind.GROUP_WITH_HIDDEN_MEMBERS, name, server.uuid(), 0, List.of(), false);
        }
        if (members.size() <= 1) {
            return ClusterMembership.NONE;
        }
        List<InstanceKey> addresses = members.stream()
                .flatMap(row -> Stream.ofNullable(toAddress(row.get("member_host"), row.port("member_port"))))
                .distinct()
                .toList();
        // MySQL 5.7 has no member_role, so all its members count as secondaries here.
        List<String> primaries = members.stream()
                .filter(row -> row.get("member_role").equals("PRIMARY"))
                .map(row -> row.get("member_id"))
                .toList();
        return new ClusterMembership(
                ClusterMembership.Kind.GROUP,
                name,
                server.uuid(),
                members.size(),
                addresses,
                !primaries.equals(List.of(server.uuid())));
    }

    private String readVariable(String name) throws SQLException {
        List<Row> rows = query("show variables like '" + name + "'");
        return rows.isEmpty() ? "" : rows.getFirst().get("value");
    }

    /** Returns an address, or null if the host is no valid name: {@code report_host} can be any text. */
    static @Nullable InstanceKey toAddress(String host, int port) {
        try {
            return new InstanceKey(host, port);
        } catch (IllegalArgumentException noHostName) {
            return null;
        }
    }

    /** Runs the first spelling of a statement that the server knows. Returns null if the account may not run it. */
    private @Nullable List<Row> queryIfAllowed(String... spellings) throws SQLException {
        for (int i = 0; ; i++) {
            try {
                return query(spellings[i]);
            } catch (SQLException refused) {
                if (refused.getErrorCode() == MISSING_PRIVILEGE) {
                    return null;
                }
                if (refused.getErrorCode() != UNKNOWN_STATEMENT || i == spellings.length - 1) {
                    throw refused;
                }
            }
        }
    }

    private List<Row> query(String sql) throws SQLException {
        QueryResult result = connection.query(sql, MAX_ROWS);
        if (result.rowCount() > MAX_ROWS) {
            throw new SQLException("'" + sql + "' returns more than " + MAX_ROWS + " rows");
        }
        List<String> names = result.columns().stream()
                .map(name -> name.toLowerCase(Locale.ROOT)
                        .replace("master", "source")
                        .replace("slave", "replica"))
                .toList();
        List<Row> rows = new ArrayList<>();
        for (@Nullable Object[] cells : result.rows()) {
            Map<String, String> values = new HashMap<>();
            for (int i = 0; i < cells.length; i++) {
                values.put(names.get(i), Objects.toString(cells[i], ""));
            }
            rows.add(new Row(values));
        }
        return rows;
    }

    /** The account of a session, and its client's host without the port. */
    private record Client(String user, String host) {
        static Client of(ProcessListRow session) {
            return new Client(session.user(), session.host().replaceFirst(":\\d+$", ""));
        }
    }

    /** A row by lower-case column name, with "source" for "master" and "replica" for "slave". */
    private record Row(Map<String, String> values) {
        String get(String column) {
            return values.getOrDefault(column, "");
        }

        int port(String column) {
            return get(column).matches("[1-9]\\d{0,4}") ? Integer.parseInt(get(column)) : DEFAULT_PORT;
        }
    }
}
