package dev.freno.server.stores.probe;

import dev.freno.core.reading.KnownProblem;
import dev.freno.core.reading.MetricReading;
import dev.freno.core.reading.MetricReading.Failure;
import dev.freno.core.reading.MetricReading.Value;
import dev.freno.core.reading.ProbeFailureKind;
import dev.freno.core.reading.ReadingExplanation;
import dev.freno.core.store.InstanceKey;
import dev.freno.server.net.QueryResult;
import dev.freno.server.net.SqlConnection;
import dev.freno.server.stores.probe.DatabaseSession.StandbyOrSlotReading;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Measures the lag of Amazon Aurora's readers through their writer. Readers share the writer's storage, so neither
 * {@code SHOW REPLICAS} nor {@code pg_stat_replication} lists them. Aurora has a status table instead, in which each
 * instance keeps one row up to date.
 *
 * <p>That table also keeps the rows of deleted and renamed instances, and those of the cluster from which this one was
 * cloned. A reader that restarts because it has fallen too far behind has a stale row, too. So a stale row holds jobs
 * until it is updated, removed or marked as deleted, or an operator runs {@code forget-host}. Only a row that is older than five minutes when freno first reads it is
 * left out, as AWS's own drivers do.
 *
 * <p>One instance per store, so that a stalled reader still counts after a reconnect. Thread-safe.
 */
public final class AuroraReaders {
    /** Aurora MySQL reports exactly this lag for a deleted reader. A live reader is restarted long before. */
    private static final double DELETED_READER_LAG_SECONDS = 900;

    private static final double NOTABLE_AGE_SECONDS = 0.5;
    private static final double STALE_ROW_SECONDS = 10;
    private static final double DROPPED_ROW_SECONDS = 300;
    private static final double NANOS_PER_SECOND = 1e9;

    /** The name under which a failure is reported that concerns all readers. */
    private static final InstanceKey ALL_READERS = new InstanceKey("readers", InstanceKey.NO_PORT);

    private final Engine engine;

    /** Has one entry for each cluster, because a store may list the writers of several. */
    private final Map<InstanceKey, LastReading> lastReadingByWriter = new HashMap<>();

    private volatile ForgetCommands forgetCommands = (_, _) -> false;

    /** The {@code forget-host} commands of a store. */
    @FunctionalInterface
    public interface ForgetCommands {
        /** Returns whether an operator has forgotten a host during the given time before now. */
        boolean wasForgottenWithin(InstanceKey host, Duration period);
    }

    /**
     * The last reading of one cluster's status table.
     *
     * @param countedReaders stay however old their rows become
     */
    private record LastReading(Set<InstanceKey> countedReaders, double newestRowSeconds, long newestRowChangedNanos) {
        static final LastReading NONE = new LastReading(Set.of(), Double.NaN, 0);
    }

    /**
     * The SQL of Aurora's two editions. The time of a row is compared only with that of other rows, so the session's
     * time zone does not matter.
     */
    public enum Engine {
        MYSQL("show global variables like 'aurora_server_id'", """
                select server_id, session_id = 'MASTER_SESSION_ID', replica_lag_in_milliseconds / 1000,
                  timestampdiff(microsecond, '2000-01-01', last_update_timestamp) / 1e6,
                  server_id = @@aurora_server_id, @@innodb_read_only
                from information_schema.replica_host_status
                """),
        /**
         * Older versions do not list Aurora's functions in {@code pg_proc}, but have {@code aurora_stat_utils} among
         * their extensions. From 13.9, the row of the instance that runs the query has no timestamp.
         */
        POSTGRESQL("""
                select where to_regproc('aurora_replica_status') is not null
                  or exists (select from pg_settings where name = 'rds.extensions' and setting like '%aurora_stat_utils%')
                """, """
                select server_id, (session_id = 'MASTER_SESSION_ID')::int, replica_lag_in_msec / 1000.0,
                  extract(epoch from case when server_id = own_id then clock_timestamp() else last_update_timestamp end),
                  (server_id = own_id)::int, pg_is_in_recovery()::int
                from aurora_replica_status(), aurora_db_instance_identifier() own_id
                """);

        /** Returns a row only on Aurora. */
        private final String detectionQuery;

        private final String statusQuery;

        Engine(String detectionQuery, String statusQuery) {
            this.detectionQuery = detectionQuery;
            this.statusQuery = statusQuery;
        }

        public boolean isAurora(SqlConnection server) throws SQLException {
            return server.query(detectionQuery).rowCount() > 0;
        }

        public boolean isAurora(Connection server) throws SQLException {
            return query(server, detectionQuery).rowCount() > 0;
        }

        /**
         * Returns the sorted names of an Aurora writer's readers, as checks report them.
         *
         * @throws SQLException also if the server is a reader, or if its list is incomplete
         */
        public List<InstanceKey> listReaders(Connection writer) throws SQLException {
            Map<InstanceKey, StandbyOrSlotReading> lags =
                    new AuroraReaders(this).computeLags(query(writer, statusQuery), 0);
            if (lags.get(ALL_READERS) instanceof StandbyOrSlotReading(Failure failure, boolean _)) {
                throw new SQLException(failure.detail());
            }
            return lags.keySet().stream().sorted().toList();
        }

        private static QueryResult query(Connection server, String sql) throws SQLException {
            try (Statement statement = server.createStatement();
                    ResultSet result = statement.executeQuery(sql)) {
                return SqlConnection.readResultSet(result, QueryResult.MAX_ROWS);
            }
        }
    }

    /**
     * One row of the status table. A number that is NULL there is NaN here.
     *
     * @param isOwnRow whether the row describes the instance that ran the query
     * @param isQueriedOnReader whether the instance that ran the query is a reader
     */
    private record InstanceRow(
            String id,
            boolean hasWriterSession,
            double lagSeconds,
            double updatedSeconds,
            boolean isOwnRow,
            boolean isQueriedOnReader) {
        static InstanceRow parse(@Nullable Object[] cells) {
            return new InstanceRow(
                    String.valueOf(cells[0]),
                    parseNumber(cells[1]) == 1,
                    parseNumber(cells[2]),
                    parseNumber(cells[3]),
                    parseNumber(cells[4]) == 1,
                    parseNumber(cells[5]) != 0);
        }

        private static double parseNumber(@Nullable Object cell) {
            return cell == null ? Double.NaN : Double.parseDouble(cell.toString());
        }

        InstanceKey hostName() {
            return new InstanceKey("reader." + id, InstanceKey.NO_PORT);
        }
    }

    public AuroraReaders(Engine engine) {
        this.engine = engine;
    }

    /** Reads the lag of each reader in seconds. A reader with the instance identifier db2 is named {@code reader.db2}. */
    public Map<InstanceKey, StandbyOrSlotReading> queryLags(SqlConnection writer, long askedNanos) throws SQLException {
        return computeLags(writer.query(engine.statusQuery), askedNanos);
    }

    /** Returns the result for a status table that could not be read. */
    public static Map<InstanceKey, StandbyOrSlotReading> failAllReaders(Failure failure) {
        return Map.of(ALL_READERS, new StandbyOrSlotReading(failure, false));
    }

    public void setForgetCommands(ForgetCommands latest) {
        forgetCommands = latest;
    }

    /** Keeps counting the readers that the store has counted before a reload. */
    public synchronized void inheritStateFrom(AuroraReaders before) {
        synchronized (before) {
            lastReadingByWriter.putAll(before.lastReadingByWriter);
        }
    }

    synchronized Map<InstanceKey, StandbyOrSlotReading> computeLags(QueryResult status, long askedNanos) {
        List<InstanceRow> rows = status.rows().stream().map(InstanceRow::parse).toList();
        if (rows.stream().noneMatch(InstanceRow::isOwnRow) || rows.size() < status.rowCount()) {
            return failAllReaders(new Failure(
                    ProbeFailureKind.NO_DATA,
                    "Aurora's list of instances is incomplete, so freno cannot tell which readers exist",
                    askedNanos));
        }
        if (rows.getFirst().isQueriedOnReader()) {
            return failAllReaders(failureForAddressOfReader(rows, askedNanos));
        }
        InstanceKey writer = rows.stream()
                .filter(InstanceRow::isOwnRow)
                .findFirst()
                .orElseThrow()
                .hostName();
        LastReading last = removeLastReading(writer);
        double newest = rows.stream()
                .mapToDouble(InstanceRow::updatedSeconds)
                .filter(Double::isFinite)
                .max()
                .orElse(0);
        long newestRowChangedNanos = newest == last.newestRowSeconds ? last.newestRowChangedNanos : askedNanos;
        double tableAgeSeconds = (askedNanos - newestRowChangedNanos) / NANOS_PER_SECOND;
        Map<InstanceKey, StandbyOrSlotReading> lags = new HashMap<>();
        for (InstanceRow row : sortOldestFirst(rows)) {
            double ageSeconds = newest - row.updatedSeconds();
            boolean isGone = row.lagSeconds() == DELETED_READER_LAG_SECONDS
                    || (ageSeconds > DROPPED_ROW_SECONDS && !last.countedReaders.contains(row.hostName()))
                    || isForgotten(row.hostName(), ageSeconds);
            if (!row.isOwnRow() && !isGone) {
                MetricReading lag = toReading(row, ageSeconds + tableAgeSeconds, askedNanos);
                lags.put(row.hostName(), new StandbyOrSlotReading(lag, false));
            }
        }
        lastReadingByWriter.put(writer, new LastReading(Set.copyOf(lags.keySet()), newest, newestRowChangedNanos));
        return lags;
    }

    /** A reader that has updated its row since the command counts again. */
    private boolean isForgotten(InstanceKey reader, double rowAgeSeconds) {
        return rowAgeSeconds > STALE_ROW_SECONDS
                && forgetCommands.wasForgottenWithin(reader, Duration.ofSeconds((long) rowAgeSeconds));
    }

    /**
     * Removes and returns the last reading of a writer's cluster. After a failover, that reading has the writer as a reader.
     * A clone has stale rows of the same readers, but another writer, and so no last reading.
     */
    private LastReading removeLastReading(InstanceKey writer) {
        LastReading ofSameWriter = lastReadingByWriter.remove(writer);
        if (ofSameWriter != null) {
            return ofSameWriter;
        }
        return lastReadingByWriter.entrySet().stream()
                .filter(cluster -> cluster.getValue().countedReaders.contains(writer))
                .map(Map.Entry::getKey)
                .findFirst()
                .map(lastReadingByWriter::remove)
                .orElse(LastReading.NONE);
    }

    private static List<InstanceRow> sortOldestFirst(List<InstanceRow> rows) {
        return rows.stream()
                .sorted(Comparator.comparingDouble(InstanceRow::updatedSeconds))
                .toList();
    }

    private static MetricReading toReading(InstanceRow reader, double ageSeconds, long askedNanos) {
        // After a failover, the former writer keeps the writer's session id and a lag of 0 until it has restarted.
        if (ageSeconds <= STALE_ROW_SECONDS && !reader.hasWriterSession() && reader.lagSeconds() >= 0) {
            // The reader may have replayed nothing since it wrote its row.
            ReadingExplanation note = ageSeconds > Math.max(reader.lagSeconds(), NOTABLE_AGE_SECONDS)
                    ? ReadingExplanation.of(
                            "most of that is the age of its row in Aurora's status; a healthy row can be 2 s old, so use a threshold of at least 3 s")
                    : null;
            return new Value(reader.lagSeconds() + ageSeconds, askedNanos, true, note);
        }
        String why = ageSeconds > STALE_ROW_SECONDS
                ? "has not updated its status in Aurora for " + Math.round(ageSeconds) + " s"
                : "has not reported its lag to Aurora yet";
        return new Failure(
                ProbeFailureKind.NO_DATA, new ReadingExplanation(why, KnownProblem.AURORA_READER_STALE), askedNanos);
    }

    private static Failure failureForAddressOfReader(List<InstanceRow> rows, long askedNanos) {
        String writer = sortOldestFirst(rows).reversed().stream()
                .filter(row -> row.hasWriterSession() && !row.isOwnRow())
                .map(row -> "; the writer is " + row.id())
                .findFirst()
                .orElse("");
        return new Failure(
                ProbeFailureKind.PRIMARY_UNKNOWN,
                new ReadingExplanation("the address leads to an Aurora reader" + writer, KnownProblem.AURORA_READER),
                askedNanos);
    }
}
