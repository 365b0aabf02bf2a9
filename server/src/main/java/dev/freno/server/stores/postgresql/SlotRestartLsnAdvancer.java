package dev.freno.server.stores.postgresql;

import dev.freno.server.net.QueryResult;
import dev.freno.server.net.SqlConnection;
import java.sql.SQLException;
import org.jspecify.annotations.Nullable;

/**
 * Helps logical replication slots to advance their {@code restart_lsn}. PostgreSQL logs a point from which decoding can
 * restart only every 15 seconds, so during a bulk job a slot retains far more WAL than its consumer lacks. If freno's
 * account is allowed to, it calls {@code pg_log_standby_snapshot()} after each 16 MB of WAL, which writes a few bytes.
 *
 * <p>A long open transaction keeps the slot from advancing, so another restart point is requested when that transaction
 * ends.
 *
 * <p>Not thread-safe.
 */
final class SlotRestartLsnAdvancer {
    private static final double INTERVAL_BYTES = 16e6;

    /**
     * Reads the WAL position, the oldest open transaction, and whether freno may call {@code pg_log_standby_snapshot},
     * which exists since version 16.
     */
    private static final String STATUS_QUERY = """
            select pg_wal_lsn_diff(pg_current_wal_lsn(), '0/0'),
              (select bool_or(has_function_privilege(oid, 'execute')) from pg_proc where proname = 'pg_log_standby_snapshot'),
              txid_snapshot_xmin(txid_current_snapshot())
            """;

    private double lastRestartPointLsn;
    /** The id of the oldest open transaction when the last restart point was requested. */
    private String oldestTransactionId = "";

    /**
     * Makes the primary log a restart point for logical slots, if one is due.
     *
     * @param isSlotHeldBack whether a slot retains much WAL although its consumer has confirmed nearly all of it
     */
    void logStandbySnapshotIfDue(SqlConnection primary, boolean isSlotHeldBack) throws SQLException {
        if (isStandbySnapshotDue(primary.query(STATUS_QUERY), isSlotHeldBack)) {
            primary.query("select pg_log_standby_snapshot()");
        }
    }

    boolean isStandbySnapshotDue(QueryResult result, boolean isSlotHeldBack) {
        @Nullable Object[] row = result.rows().getFirst();
        double written = Double.parseDouble(String.valueOf(row[0]));
        String open = String.valueOf(row[2]);
        boolean isNeeded = Math.abs(written - lastRestartPointLsn) >= INTERVAL_BYTES
                || (isSlotHeldBack && !open.equals(oldestTransactionId));
        if (!"t".equals(row[1]) || !isNeeded) {
            return false;
        }
        lastRestartPointLsn = written;
        oldestTransactionId = open;
        return true;
    }
}
