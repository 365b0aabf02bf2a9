package dev.freno.server.sources.replication;

import dev.freno.core.store.InstanceKey;
import dev.freno.server.stores.mysql.ScriptedMySqlServer;
import dev.freno.server.stores.mysql.ScriptedMySqlServer.Answer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;

/** A loopback address that answers the SQL of host discovery as the MySQL server that a test has put there. */
final class ScriptedAddress implements AutoCloseable {
    private static final String REPLICATION_USER = "replica";

    private final ScriptedMySqlServer listener = ScriptedMySqlServer.of("8.4.0", this::answer);

    /** The server at this address; null while none answers. */
    volatile Server server;

    /** A MySQL server without GTIDs. */
    static final class Server {
        final String id;
        final String uuid;
        final String hostName;
        final String generatedUuid =
                "00000000-0000-1000" + UUID.randomUUID().toString().substring(18);
        volatile List<List<String>> channels = List.of();
        volatile List<List<String>> replicas = List.of();
        volatile int idleSessions;

        /** The rows of {@code replication_group_members}: host, port, id and role. */
        volatile List<List<String>> groupMembers = List.of();

        /** The readers of the binary log and their other sessions; null for one dump thread for each replica. */
        volatile List<List<String>> sessions;

        /** Whether InnoDB has a table with the name of a gh-ost changelog. */
        volatile boolean hasGhostChangelog;

        volatile boolean mayListReplicas = true;
        volatile boolean maySeeSessions = true;
        volatile String logReplicaUpdates = "ON";
        volatile Answer.Refusal refusal;

        Server(int id, String uuid, String hostName) {
            this.id = Integer.toString(id);
            this.uuid = uuid;
            this.hostName = hostName;
        }
    }

    InstanceKey key() {
        return listener.key();
    }

    long countProcessLists() {
        return listener.queries().stream().filter("show processlist"::equals).count();
    }

    long countChangelogLookups() {
        return listener.queries().stream().filter(sql -> sql.contains("_ghc")).count();
    }

    /** Connects this server to a source, which lists the server without a {@code report_host}. */
    void replicateFrom(ScriptedAddress source) {
        setChannel(source, "Yes");
        source.server.replicas = Stream.concat(
                        source.server.replicas.stream(),
                        Stream.of(List.of(server.id, server.uuid, "", "" + key().port())))
                .toList();
    }

    /** Leaves this server with a stopped channel to a source. */
    void disconnectFrom(ScriptedAddress source) {
        setChannel(source, "No");
        source.server.replicas = source.server.replicas.stream()
                .filter(row -> !row.getFirst().equals(server.id))
                .toList();
    }

    private void setChannel(ScriptedAddress source, String isRunning) {
        server.channels = List.of(List.of(
                "127.0.0.1",
                "" + source.key().port(),
                source.server.id,
                source.server.uuid,
                isRunning,
                REPLICATION_USER));
    }

    private Answer answer(String sql) {
        Server current = server;
        if (current == null) {
            return new Answer.HangUp();
        }
        if (current.refusal != null) {
            return current.refusal;
        }
        if (sql.contains("@@hostname")) {
            return rows(
                    "id uuid hostname generated_uuid",
                    List.of(List.of(current.id, current.uuid, current.hostName, current.generatedUuid)));
        }
        if (sql.contains("_ghc")) {
            return rows("name", current.hasGhostChangelog ? List.of(List.of("shop/_orders_ghc")) : List.of());
        }
        if (sql.contains("log_replica_updates")) {
            return rows("name value", List.of(List.of("log_replica_updates", current.logReplicaUpdates)));
        }
        if (sql.contains("replication_group_members")) {
            return rows("MEMBER_HOST MEMBER_PORT MEMBER_ID MEMBER_ROLE", current.groupMembers);
        }
        if (sql.contains("group_replication_group_name") && !current.groupMembers.isEmpty()) {
            return rows("name value", List.of(List.of("group_replication_group_name", "g")));
        }
        return switch (sql) {
            case "select user()" -> rows("user", List.of(List.of("freno@127.0.0.1")));
            case "show replica status" ->
                rows(
                        "Source_Host Source_Port Source_Server_Id Source_UUID Replica_IO_Running Source_User",
                        current.channels);
            case "show replicas" ->
                current.mayListReplicas
                        ? rows("Server_Id Replica_UUID Host Port", current.replicas)
                        : new Answer.Refusal(1227, "42000", "Access denied");
            case "show processlist" -> listSessions(current);
            default -> rows("name value", List.of());
        };
    }

    /** Lists freno's own session, a binlog dump thread for each replica, and the idle sessions. */
    private static Answer listSessions(Server server) {
        List<String> ownSession = List.of("1", "freno", "127.0.0.1", "", "Query", "0", "", "show processlist");
        List<String> dumpThread = List.of("2", REPLICATION_USER, "127.0.0.1", "", "Binlog Dump", "0", "", "");
        List<List<String>> sessions = new ArrayList<>(List.of(ownSession));
        if (server.maySeeSessions) {
            sessions.add(List.of("4", "event_scheduler", "localhost", "", "Daemon", "0", "", ""));
            sessions.addAll(
                    server.sessions == null
                            ? Collections.nCopies(server.replicas.size(), dumpThread)
                            : server.sessions);
        }
        sessions.addAll(
                Collections.nCopies(server.idleSessions, List.of("3", "shop", "app1", "", "Sleep", "0", "", "")));
        return rows("Id User Host db Command Time State Info", sessions);
    }

    private static Answer rows(String columns, List<List<String>> rows) {
        return new Answer.Rows(List.of(columns.split(" ")), rows);
    }

    @Override
    public void close() {
        listener.close();
    }
}
