package dev.freno.server.stores.mysql;

import dev.freno.core.reading.MetricReading;
import dev.freno.core.reading.MetricReading.Value;
import dev.freno.core.reading.ReadingExplanation;
import dev.freno.server.net.MySqlConnection;
import dev.freno.server.net.QueryResult;
import dev.freno.server.stores.probe.QueryResultReader;
import java.sql.SQLException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Reads an Aurora reader's lag from {@code replica_host_status}. That table can be outdated on a lagging reader, and
 * keeps rows of renamed instances. So a row counts only while its timestamp keeps changing. One instance per
 * connection.
 */
final class AuroraLagReader {
    /**
     * Reads an Aurora instance's lag, which is 0 on the writer. A writer that was just demoted may still have the
     * writer's row, so the query also tests {@code innodb_read_only}.
     */
    private static final String SQL = "select if(session_id = 'MASTER_SESSION_ID' and not @@innodb_read_only, 0,"
            + " replica_lag_in_milliseconds / 1000),"
            + " if(session_id = 'MASTER_SESSION_ID' and not @@innodb_read_only, 'writer', last_update_timestamp)"
            + " from information_schema.replica_host_status where server_id = @@aurora_server_id"
            + " order by last_update_timestamp desc limit 1";

    private static final String NOTE = "the reader itself reports, because Aurora has no replication positions";
    private static final String WRITER = "writer";

    /**
     * If a reader's row has not changed for this long, its probe fails. This applies to a reader that a list of hosts
     * names by its own endpoint.
     */
    private static final long STALE_ROW_NANOS = Duration.ofSeconds(5).toNanos();

    private static final double NANOS_PER_SECOND = 1e9;

    private String lastTimestamp = "";
    private long changedNanos;
    private boolean hasChanged;

    /**
     * Returns an Aurora instance's lag in seconds, or a failure. Returns null for a reader until freno has seen the
     * timestamp in {@code replica_host_status} change.
     */
    @Nullable MetricReading queryLag(MySqlConnection connection, long atNanos) throws SQLException {
        return parseLag(connection.query(SQL), atNanos);
    }

    @Nullable MetricReading parseLag(QueryResult answer, long atNanos) {
        if (answer.rowCount() == 0 || answer.rows().getFirst()[1] == null) {
            return QueryResultReader.parseFailure(
                    "replica_host_status has no row of this server that shows its time", atNanos);
        }
        @Nullable Object[] row = answer.rows().getFirst();
        String latest = String.valueOf(row[1]);
        boolean isWriter = latest.equals(WRITER);
        if (!latest.equals(lastTimestamp)) {
            hasChanged = !lastTimestamp.isEmpty();
            lastTimestamp = latest;
            changedNanos = atNanos;
        }
        long ageNanos = atNanos - changedNanos;
        if (!isWriter && ageNanos > STALE_ROW_NANOS) {
            long seconds = Math.round(ageNanos / NANOS_PER_SECOND);
            return QueryResultReader.parseFailure(
                    "its row in replica_host_status has not changed for " + seconds + " s", atNanos);
        }
        if (!isWriter && !hasChanged) {
            return null;
        }
        MetricReading lag = QueryResultReader.readNumber(row[0], atNanos);
        return lag instanceof Value value ? new Value(value.value(), atNanos, true, ReadingExplanation.of(NOTE)) : lag;
    }
}
