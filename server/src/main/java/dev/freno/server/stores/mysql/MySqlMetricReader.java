package dev.freno.server.stores.mysql;

import dev.freno.core.reading.MetricReading;
import dev.freno.core.reading.ReadingExplanation;
import dev.freno.server.net.MySqlConnection;
import dev.freno.server.net.QueryResult;
import dev.freno.server.stores.probe.ActiveSessionAverage;
import dev.freno.server.stores.probe.QueryResultReader;
import java.sql.SQLException;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Reads the metrics of a MySQL or MariaDB server. One instance per connection. */
final class MySqlMetricReader {
    private static final String THREADS = "show global status like 'Threads_running'";
    private static final String HISTORY = "show global status like 'Innodb_history_list_length'";
    /** Reads the history list length on MySQL, which unlike MariaDB has no status variable for it. */
    private static final String MYSQL_HISTORY =
            "select status, `count` from information_schema.innodb_metrics where name = 'trx_rseg_history_len'";

    private final MySqlConnection connection;
    private final ServerDialect dialect;
    private final ReplicationReader replication;
    private final MySqlSessionCounter sessionCounter;
    private final Map<MetricQuery.HeartbeatQuery, HeartbeatLagReader> heartbeats;
    private final AuroraLagReader auroraLag = new AuroraLagReader();
    private final ActiveSessionAverage busy = new ActiveSessionAverage();
    private boolean hasHistoryStatusVariable = true;

    /** @param heartbeats this server's heartbeat readers, which are kept across connections */
    MySqlMetricReader(
            MySqlConnection connection,
            ServerDialect dialect,
            ReplicationReader replication,
            MySqlSessionCounter sessionCounter,
            Map<MetricQuery.HeartbeatQuery, HeartbeatLagReader> heartbeats) {
        this.connection = connection;
        this.dialect = dialect;
        this.replication = replication;
        this.sessionCounter = sessionCounter;
        this.heartbeats = heartbeats;
    }

    /**
     * Reads a metric from the server. Returns null if there is no reading yet: Aurora's lag needs two samples, and the
     * lag behind a new replication source counts only once that source is in the store's topology.
     */
    @Nullable MetricReading readMetric(MetricQuery query, long at) throws SQLException {
        return switch (query) {
            case MetricQuery.SelectQuery select ->
                QueryResultReader.readSingleNumber(connection.query(select.text()), at);
            case MetricQuery.ShowQuery show ->
                QueryResultReader.readShowResult(show.text(), connection.query(show.text()), at);
            case MetricQuery.HeartbeatQuery heartbeat ->
                Objects.requireNonNull(heartbeats.get(heartbeat)).queryLag(connection, this::readStatusIfPermitted, at);
            case MetricQuery.BuiltInQuery named ->
                switch (named) {
                    case LAG, USUAL_LAG, ADDED_LAG -> {
                        // An Aurora cluster can also replicate from an external server, so read the replication status
                        // first.
                        ReplicationStatus status = dialect.readReplicationStatus();
                        if (status.isEmpty() && replication.clusterKind() == ClusterKind.AURORA) {
                            yield auroraLag.queryLag(connection, at);
                        }
                        yield status.isEmpty() || replication.areSourcesUnchanged(status.sources())
                                ? status.secondsBehindSource(at)
                                : null;
                    }
                    case REPLICATION_LAG -> dialect.readReplicationStatus().secondsBehindSource(at);
                    case COARSE_LAG ->
                        withImpreciseLagWarning(dialect.readReplicationStatus().secondsBehindSource(at));
                    case PERFORMANCE_SCHEMA_LAG -> PerformanceSchemaLag.queryLag(connection, at);
                    case THREADS_RUNNING -> QueryResultReader.readShowResult(connection.query(THREADS), at);
                    case THREADS_RUNNING_WITHOUT_REPLICAS ->
                        withNoteOnThreads(QueryResultReader.readShowResult(connection.query(THREADS), at));
                    case BUSY -> busy.addSample(sessionCounter.countBusySessions(), at);
                    case HISTORY_LIST_LENGTH -> {
                        QueryResult shown = hasHistoryStatusVariable ? connection.query(HISTORY) : QueryResult.EMPTY;
                        hasHistoryStatusVariable = shown.rowCount() > 0;
                        yield hasHistoryStatusVariable
                                ? QueryResultReader.readShowResult(shown, at)
                                : QueryResultReader.readInnoDbCounter(connection.query(MYSQL_HISTORY), at);
                    }
                };
        };
    }

    /**
     * Labels the value as a number of threads. freno switches to this metric by itself while no replica counts, so an
     * operator could take the value for seconds of lag.
     */
    private static MetricReading withNoteOnThreads(MetricReading threads) {
        return threads instanceof MetricReading.Value value
                ? new MetricReading.Value(
                        value.value(),
                        value.atNanos(),
                        false,
                        ReadingExplanation.of("running threads, which limit jobs while no replica counts"))
                : threads;
    }

    private static MetricReading withImpreciseLagWarning(MetricReading lag) {
        return lag instanceof MetricReading.Value value
                ? new MetricReading.Value(
                        value.value(),
                        value.atNanos(),
                        true,
                        ReadingExplanation.of(
                                "the replica itself reports, in whole seconds, because the threshold is below "
                                        + MySqlStoreKind.MIN_POSITION_THRESHOLD_SECONDS + " s"))
                : lag;
    }

    private @Nullable ReplicationStatus readStatusIfPermitted() throws SQLException {
        try {
            return dialect.readReplicationStatus();
        } catch (SQLException refused) {
            if (connection.isClosed()) {
                throw refused;
            }
            return null;
        }
    }
}
