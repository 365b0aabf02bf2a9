package dev.freno.change.guard;

import dev.freno.change.catalog.Catalog.TriggerEvent;
import dev.freno.change.chunk.write.ChunkWriter;
import dev.freno.change.plan.ChangePlan;
import dev.freno.change.plan.FiredTriggers;
import dev.freno.change.plan.UnseenWrites.Counter;
import dev.freno.change.sql.JobStoppedException;
import dev.freno.change.sql.Sql;
import dev.freno.change.table.TableRowCount;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * Confirms on PostgreSQL that the triggers of a chunk have done nothing that the job's plan rules out. It compares the
 * server's counters for the transaction, and the settings that the job reads, before and after the chunk. The counters
 * can include earlier transactions of the session, so only their difference has a meaning.
 */
public final class TriggerConfirmation {
    /** Lists the tables with the given OIDs, each with its partitions and the tables that inherit from it. */
    private static final String PARTS = """
            WITH RECURSIVE part (root, id) AS (
                SELECT id, id FROM unnest(CAST(string_to_array(?, ',') AS oid[])) id
                UNION SELECT root, inhrelid FROM pg_inherits JOIN part ON inhparent = id)
            """;

    private static final String WRITTEN_ROWS = PARTS + """
            SELECT root, sum(pg_stat_get_xact_tuples_inserted(id)) AS inserted,
                sum(pg_stat_get_xact_tuples_updated(id)) AS updated, sum(pg_stat_get_xact_tuples_deleted(id)) AS deleted
            FROM part GROUP BY root""";

    /** Counts the deleted rows in each permanent table of a user, other than the given tables. */
    private static final String ROWS_DELETED_ELSEWHERE = PARTS + """
            SELECT CAST(oid AS regclass) AS name, pg_stat_get_xact_tuples_deleted(oid) AS deleted FROM pg_class
            WHERE oid >= 16384 AND relkind = 'r' AND relpersistence <> 't' AND oid NOT IN (SELECT id FROM part)
                AND pg_stat_get_xact_tuples_deleted(oid) > 0""";

    private static final String UNLINKED_OBJECTS =
            "SELECT pg_stat_get_xact_tuples_deleted('pg_catalog.pg_largeobject_metadata'::regclass)";

    /** The SQLSTATEs of {@code RAISE EXCEPTION}, and of {@code check_violation}. */
    private static final List<String> RAISED_STATES = List.of("P0001", "23514");

    /** Thrown if a trigger has changed what the condition reads, and {@link ChangePlan#planWithKeyList} can deal with that. */
    public static final class KeyListNeededException extends SQLException {
        private static final long serialVersionUID = 1;

        private KeyListNeededException(String effect) {
            super(effect);
        }

        /** Returns the error for a job that cannot start again with a key list. */
        public JobStoppedException toRollback() {
            return rollback(String.valueOf(getMessage()));
        }
    }

    private record Reading(
            Map<Counter, Long> writtenRows,
            Map<String, Long> deletedElsewhere,
            long unlinkedObjects,
            List<String> settings) {}

    private TriggerConfirmation() {}

    /**
     * Writes a chunk within the caller's transaction, which the caller must roll back after an exception.
     *
     * @throws JobStoppedException if the job cannot continue
     */
    public static ChunkWriter.Result writeChunk(
            Connection connection, ChangePlan plan, ChunkWriter writer, ChunkWriter.Request request)
            throws SQLException {
        FiredTriggers triggers = plan.triggers();
        boolean needsCounters = !triggers.counters().isEmpty() || triggers.mayUnlinkLargeObjects();
        if (triggers.areAllowed() || (!needsCounters && triggers.settings().isEmpty())) {
            return writer.writeChunk(connection, request);
        }
        if (needsCounters && !Sql.queryString(connection, "SHOW track_counts").equals("on")) {
            throw new JobStoppedException("track_counts is off, so freno cannot confirm what the triggers change."
                    + " Turn that setting on, and run the same command again. " + FiredTriggers.WAY_OUT);
        }
        Reading before = read(connection, triggers);
        ChunkWriter.Result result = writer.writeChunk(connection, request);
        // Deferred triggers would otherwise run at the commit, after the second reading.
        Sql.execute(connection, "SET CONSTRAINTS ALL IMMEDIATE");
        Reading after = read(connection, triggers);
        if (after.unlinkedObjects() > before.unlinkedObjects()) {
            throw rollback("has deleted large objects, to which the moved rows may still refer");
        }
        for (Map.Entry<String, Long> deleted : after.deletedElsewhere().entrySet()) {
            if (deleted.getValue() > before.deletedElsewhere().getOrDefault(deleted.getKey(), 0L)) {
                throw rollback("has deleted rows of " + deleted.getKey() + ", which would have no copy");
            }
        }
        if (!after.settings().equals(before.settings())) {
            throw rollback(
                    "has changed a setting that the job reads (" + String.join(" or ", triggers.settings()) + ")");
        }
        confirmWrittenRows(plan, before, after, result);
        return result;
    }

    private static void confirmWrittenRows(ChangePlan plan, Reading before, Reading after, ChunkWriter.Result result)
            throws KeyListNeededException {
        String curableEffect = "";
        for (Counter counter : plan.triggers().counters()) {
            long written = after.writtenRows().getOrDefault(counter, 0L)
                    - before.writtenRows().getOrDefault(counter, 0L);
            TableRowCount.Action action = actionOf(counter.event());
            long reported = result.tables().stream()
                    .filter(count -> counter.includesOwnRows() && count.action() == action)
                    .mapToLong(TableRowCount::rows)
                    .sum();
            if (written > reported) {
                String effect = "has " + participleOf(counter.event()) + " further rows of " + counter.tableName()
                        + ", which the job reads, so the result could depend on the order of the rows";
                if (!counter.keyListHelps() || plan.planWithKeyList() == null) {
                    throw rollback(effect);
                }
                curableEffect = effect;
            }
        }
        if (!curableEffect.isEmpty()) {
            throw new KeyListNeededException(curableEffect);
        }
    }

    private static TableRowCount.Action actionOf(TriggerEvent event) {
        return switch (event) {
            case INSERT -> TableRowCount.Action.INSERTED;
            case UPDATE -> TableRowCount.Action.UPDATED;
            case DELETE -> TableRowCount.Action.DELETED;
        };
    }

    /** Returns {@code inserted}, {@code updated} or {@code deleted}, which is also a column of {@link #WRITTEN_ROWS}. */
    private static String participleOf(TriggerEvent event) {
        return actionOf(event).name().toLowerCase(Locale.ROOT);
    }

    /**
     * Adds advice to an error that a trigger may have raised only because the chunk has split rows that belong together,
     * such as the entries of a booking that must balance. Returns any other error as it is.
     */
    public static SQLException addAdviceOnGroups(ChangePlan plan, SQLException failure) {
        if (plan.triggers().dependOnChunks().isEmpty()
                || !RAISED_STATES.contains(String.valueOf(failure.getSQLState()))) {
            return failure;
        }
        return new SQLException(
                "a trigger has rejected a chunk. If it checks rows that belong together, write the keys of their groups into a"
                        + " table with a primary key, name that table with --table, and add to each condition:"
                        + " AND group_id IN (SELECT id FROM that_table WHERE {chunk}). The server reports: "
                        + failure.getMessage(),
                failure.getSQLState(),
                failure);
    }

    private static Reading read(Connection connection, FiredTriggers triggers) throws SQLException {
        List<String> settings = new ArrayList<>();
        for (String name : triggers.settings()) {
            settings.add(Sql.queryString(connection, "SELECT coalesce(current_setting(?, true), '')", name));
        }
        return new Reading(
                readWrittenRows(connection, triggers.counters()),
                readRowsDeletedElsewhere(connection, triggers.onlyDeletesFrom()),
                triggers.mayUnlinkLargeObjects() ? Long.parseLong(Sql.queryString(connection, UNLINKED_OBJECTS)) : 0,
                settings);
    }

    private static Map<Counter, Long> readWrittenRows(Connection connection, List<Counter> counters)
            throws SQLException {
        Map<Counter, Long> values = new HashMap<>();
        for (Map<String, String> table : queryTables(
                connection,
                WRITTEN_ROWS,
                counters.stream().map(Counter::tableOid).toList())) {
            for (Counter counter : counters) {
                if (counter.tableOid().equals(table.get("root"))) {
                    values.put(counter, Long.parseLong(table.getOrDefault(participleOf(counter.event()), "")));
                }
            }
        }
        return values;
    }

    private static Map<String, Long> readRowsDeletedElsewhere(Connection connection, List<String> tableOids)
            throws SQLException {
        Map<String, Long> values = new HashMap<>();
        for (Map<String, String> table : queryTables(connection, ROWS_DELETED_ELSEWHERE, tableOids)) {
            values.put(table.getOrDefault("name", ""), Long.parseLong(table.getOrDefault("deleted", "")));
        }
        return values;
    }

    private static List<Map<String, String>> queryTables(Connection connection, String sql, List<String> tableOids)
            throws SQLException {
        return tableOids.isEmpty() ? List.of() : Sql.queryRows(connection, sql, String.join(",", tableOids));
    }

    private static JobStoppedException rollback(String effect) {
        return new JobStoppedException("rolled back, because a trigger " + effect + ". " + FiredTriggers.WAY_OUT);
    }
}
