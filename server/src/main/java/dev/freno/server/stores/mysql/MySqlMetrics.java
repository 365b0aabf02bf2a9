package dev.freno.server.stores.mysql;

import dev.freno.core.reading.Note;
import dev.freno.core.reading.Reading;
import dev.freno.server.net.MySqlConnection;
import dev.freno.server.net.Table;
import dev.freno.server.stores.probe.AnswerReader;
import dev.freno.server.stores.probe.BusySessions;
import java.sql.SQLException;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Reads the metrics of a MySQL or MariaDB server. One instance per connection. */
final class MySqlMetrics {
    private static final String THREADS = "show global status like 'Threads_running'";
    private static final String HISTORY = "show global status like 'Innodb_history_list_length'";
    /** Reads the history list length on MySQL, which unlike MariaDB has no status variable for it. */
    private static final String MYSQL_HISTORY =
            "select status, `count` from information_schema.innodb_metrics where name = 'trx_rseg_history_len'";

    /**
     * Counts the busy sessions. Without the PROCESS privilege, reading {@code innodb_trx} fails instead of giving a
     * wrong 0.
     */
    private static final String BUSY = """
            select greatest(0,
              (select count(*) from information_schema.processlist
                where command in ('Query', 'Execute') and id <> connection_id() and user <> 'system user'
                and coalesce(state, '') not like 'Waiting for%lock')
              - (select count(*) from information_schema.innodb_trx where trx_state = 'LOCK WAIT'))
            """;

    private final MySqlConnection connection;
    private final ServerDialect dialect;
    private final ReplicationReader replication;
    private final Map<MetricQuery.Heartbeat, HeartbeatWatch> heartbeats;
    private final AuroraLag auroraLag = new AuroraLag();
    private final BusySessions busy = new BusySessions();
    private boolean showsHistory = true;

    /** @param heartbeats this server's heartbeat readers, which are kept across connections */
    MySqlMetrics(
            MySqlConnection connection,
            ServerDialect dialect,
            ReplicationReader replication,
            Map<MetricQuery.Heartbeat, HeartbeatWatch> heartbeats) {
        this.connection = connection;
        this.dialect = dialect;
        this.replication = replication;
        this.heartbeats = heartbeats;
    }

    /**
     * Reads a metric from the server. Returns null if there is no reading yet: Aurora's lag needs two samples, and the
     * lag behind a new replication source counts only once that source is in the store's topology.
     */
    @Nullable Reading read(MetricQuery query, long at) throws SQLException {
        return switch (query) {
            case MetricQuery.Select select -> AnswerReader.onlyNumber(connection.query(select.text()), at);
            case MetricQuery.Show show -> AnswerReader.shownNumber(show.text(), connection.query(show.text()), at);
            case MetricQuery.Heartbeat heartbeat ->
                Objects.requireNonNull(heartbeats.get(heartbeat)).ask(connection, this::statusIfAllowed, at);
            case MetricQuery.Named named ->
                switch (named) {
                    case LAG, USUAL_LAG -> {
                        // An Aurora cluster can also replicate from an external server, so read the replication status
                        // first.
                        ReplicationStatus status = dialect.status();
                        if (status.isEmpty() && replication.cluster() == ClusterKind.AURORA) {
                            yield auroraLag.ask(connection, at);
                        }
                        yield status.isEmpty() || replication.hasReported(status.sources()) ? status.lag(at) : null;
                    }
                    case REPLICATION_LAG -> dialect.status().lag(at);
                    case COARSE_LAG -> withCoarseLagNote(dialect.status().lag(at));
                    case PERFORMANCE_SCHEMA_LAG -> PerformanceSchemaLag.ask(connection, at);
                    case THREADS_RUNNING -> AnswerReader.shownNumber(connection.query(THREADS), at);
                    case BUSY -> busy.add(connection.query(BUSY), at);
                    case HISTORY_LIST_LENGTH -> {
                        Table shown = showsHistory ? connection.query(HISTORY) : Table.EMPTY;
                        showsHistory = shown.rowCount() > 0;
                        yield showsHistory
                                ? AnswerReader.shownNumber(shown, at)
                                : AnswerReader.enabledCounter(connection.query(MYSQL_HISTORY), at);
                    }
                };
        };
    }

    private static Reading withCoarseLagNote(Reading lag) {
        return lag instanceof Reading.Value value
                ? new Reading.Value(
                        value.value(),
                        value.atNanos(),
                        true,
                        Note.of("the replica itself reports, in whole seconds, because the threshold is below "
                                + MySqlKind.LEAST_PROVEN + " s"))
                : lag;
    }

    private @Nullable ReplicationStatus statusIfAllowed() throws SQLException {
        try {
            return dialect.status();
        } catch (SQLException refused) {
            if (connection.isClosed()) {
                throw refused;
            }
            return null;
        }
    }
}
