package dev.freno.change;

import dev.freno.change.chunk.ChunkWriter;
import dev.freno.change.plan.ChangePlan;
import dev.freno.change.plan.FiredTriggers;
import dev.freno.change.sql.JobStoppedException;
import dev.freno.change.sql.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/**
 * Confirms on PostgreSQL that the triggers of a chunk have done nothing that the job's plan rules out. It compares the
 * server's counters for the transaction, and the settings that the job reads, before and after the chunk. The counters
 * can include earlier transactions of the session, so only their difference has a meaning.
 */
final class TriggerConfirmation {
    /** Counts the updated rows of a table and its partitions, and also the deleted rows if the second parameter is 1. */
    private static final String CHANGED_ROWS = """
            WITH RECURSIVE part (id) AS (
                SELECT CAST(? AS oid) UNION SELECT inhrelid FROM pg_inherits JOIN part ON inhparent = id)
            SELECT sum(pg_stat_get_xact_tuples_updated(id) + ? * pg_stat_get_xact_tuples_deleted(id)) FROM part""";

    private static final String UNLINKED_OBJECTS =
            "SELECT pg_stat_get_xact_tuples_deleted('pg_catalog.pg_largeobject_metadata'::regclass)";

    /** The SQLSTATEs of {@code RAISE EXCEPTION}, and of {@code check_violation}. */
    private static final List<String> RAISED_STATES = List.of("P0001", "23514");

    private record Reading(long changedRows, long unlinkedObjects, List<String> settings) {}

    private TriggerConfirmation() {}

    /**
     * Writes a chunk within the caller's transaction.
     *
     * @throws JobStoppedException if the caller must roll back
     */
    static ChunkWriter.Result writeChunk(
            Connection connection, ChangePlan plan, ChunkWriter writer, ChunkWriter.Request request)
            throws SQLException {
        FiredTriggers triggers = plan.triggers();
        boolean needsCounters = !triggers.confirmedTableOid().isEmpty() || triggers.mayUnlinkLargeObjects();
        if (triggers.areAllowed() || (!needsCounters && triggers.settings().isEmpty())) {
            return writer.writeChunk(connection, request);
        }
        if (needsCounters && !Sql.queryString(connection, "SHOW track_counts").equals("on")) {
            throw new JobStoppedException("track_counts is off, so freno cannot confirm what the triggers change."
                    + " Turn that setting on, and run the same command again. " + FiredTriggers.WAY_OUT);
        }
        Reading before = read(connection, plan);
        ChunkWriter.Result result = writer.writeChunk(connection, request);
        // Deferred triggers would otherwise run at the commit, after the second reading.
        Sql.execute(connection, "SET CONSTRAINTS ALL IMMEDIATE");
        Reading after = read(connection, plan);
        if (after.changedRows() - before.changedRows() > (plan.isDelete() ? 0 : result.changed())) {
            throw rollback("has changed further rows of " + plan.key().table()
                    + ", so the result could depend on the order of the rows");
        }
        if (after.unlinkedObjects() > before.unlinkedObjects()) {
            throw rollback("has deleted large objects, to which the moved rows may still refer");
        }
        if (!after.settings().equals(before.settings())) {
            throw rollback(
                    "has changed a setting that the job reads (" + String.join(" or ", triggers.settings()) + ")");
        }
        return result;
    }

    /**
     * Adds advice to an error that a trigger may have raised only because the chunk has split rows that belong together,
     * such as the entries of a booking that must balance. Returns any other error as it is.
     */
    static SQLException addAdviceOnGroups(ChangePlan plan, SQLException failure) {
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

    private static Reading read(Connection connection, ChangePlan plan) throws SQLException {
        FiredTriggers triggers = plan.triggers();
        String table = triggers.confirmedTableOid();
        List<String> settings = new ArrayList<>();
        for (String name : triggers.settings()) {
            settings.add(Sql.queryString(connection, "SELECT coalesce(current_setting(?, true), '')", name));
        }
        // A row that a trigger deletes before its own chunk does no harm to a job that deletes.
        return new Reading(
                table.isEmpty()
                        ? 0
                        : Long.parseLong(Sql.queryString(connection, CHANGED_ROWS, table, plan.isDelete() ? 0 : 1)),
                triggers.mayUnlinkLargeObjects() ? Long.parseLong(Sql.queryString(connection, UNLINKED_OBJECTS)) : 0,
                settings);
    }

    private static JobStoppedException rollback(String effect) {
        return new JobStoppedException("rolled back, because a trigger " + effect + ". " + FiredTriggers.WAY_OUT);
    }
}
