package dev.freno.server.sources.replication;

import dev.freno.core.time.TimeSource;
import dev.freno.server.net.Backoff;
import dev.freno.server.net.MySqlConnection;
import dev.freno.server.sources.replication.MySqlReport.DumpThread;
import dev.freno.server.sources.replication.MySqlReport.OtherSession;
import dev.freno.server.topology.ServerIdentity;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Confirms that a dump thread whose account also runs SQL is gh-ost's, by the changelog table {@code _NAME_ghc} to which
 * gh-ost writes its heartbeat. The sessions alone prove too little: a monitor on a replica's host may use the replica's
 * account. InnoDB shows the names of all its tables to an account with {@code PROCESS}. One instance per store. Thread-safe.
 */
final class GhostChangelogLookup {
    /** gh-ost creates the table just after it has begun to read the binary log, and the query scans all table names. */
    private static final Backoff.Pauses PAUSES = new Backoff.Pauses(Duration.ofMillis(500), Duration.ofHours(1));

    private static final int UNKNOWN_TABLE = 1109;

    /** MySQL's {@code innodb_tables} would load each table into the dictionary cache. */
    private static final String TABLES_OF_MYSQL_8 = "innodb_tablespaces_brief";

    private static final String TABLES_OF_OTHER_SERVERS = "innodb_sys_tables";

    private static final class Lookup {
        final Backoff backoff = new Backoff();
        volatile boolean hasFoundChangelog;
    }

    private final TimeSource moments;

    /** For the location of each server, the lookups for its present dump threads. */
    private final Map<String, Map<String, Lookup>> lookupsByServer = new ConcurrentHashMap<>();

    GhostChangelogLookup(TimeSource moments) {
        this.moments = moments;
    }

    /** Returns the threads, of which only those count as working beside which a changelog table has been seen. */
    List<DumpThread> confirmWorkingThreads(ServerIdentity server, List<DumpThread> threads, MySqlConnection connection)
            throws SQLException {
        Map<String, Lookup> before = lookupsByServer.getOrDefault(server.location(), Map.of());
        Map<String, Lookup> latest = new HashMap<>();
        List<Lookup> due = new ArrayList<>();
        long nowNanos = moments.now().nanos();
        for (DumpThread thread : threads) {
            Lookup lookup = before.getOrDefault(thread.keyOn(server), new Lookup());
            latest.put(thread.keyOn(server), lookup);
            if (thread.otherSession().isWorking() && !lookup.hasFoundChangelog && lookup.backoff.isDue(nowNanos)) {
                lookup.backoff.recordFailure(nowNanos, PAUSES);
                due.add(lookup);
            }
        }
        lookupsByServer.put(server.location(), latest);
        lookupsByServer.values().removeIf(Map::isEmpty);
        if (!due.isEmpty() && hasChangelog(connection)) {
            due.forEach(lookup -> lookup.hasFoundChangelog = true);
        }
        return threads.stream()
                .map(thread -> thread.otherSession().isWorking()
                                && !Objects.requireNonNull(latest.get(thread.keyOn(server))).hasFoundChangelog
                        ? thread.withOtherSession(OtherSession.UNRELATED)
                        : thread)
                .toList();
    }

    private static boolean hasChangelog(MySqlConnection connection) throws SQLException {
        for (String tables : List.of(TABLES_OF_MYSQL_8, TABLES_OF_OTHER_SERVERS)) {
            try {
                String sql = "select name from information_schema." + tables
                        + " where name like '%/|_%|_ghc' escape '|' limit 1";
                return connection.query(sql).rowCount() > 0;
            } catch (SQLException refused) {
                if (connection.isClosed()) {
                    throw refused;
                }
                if (refused.getErrorCode() != UNKNOWN_TABLE) {
                    return false;
                }
            }
        }
        return false;
    }
}
