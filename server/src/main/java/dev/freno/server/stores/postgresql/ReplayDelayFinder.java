package dev.freno.server.stores.postgresql;

import dev.freno.core.reading.KnownProblem;
import dev.freno.core.reading.ReadingExplanation;
import dev.freno.core.time.TimeSource;
import dev.freno.server.events.DurationText;
import dev.freno.server.net.SqlConnection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Finds out why WAL replay on a standby is delayed. Most causes are visible only with {@code pg_monitor}. One instance
 * per connection.
 */
final class ReplayDelayFinder {
    private static final Duration REFRESH_INTERVAL = Duration.ofSeconds(1);

    /**
     * Reads the startup process's wait event, and the session that probably blocks it: the lock holder, or else the one
     * with the oldest xmin. {@code pg_blocking_pids()} does not cover the startup process, but on a standby only that
     * process requests exclusive locks.
     */
    private static final String WAIT = """
            select startup.wait_event_type, startup.wait_event, query.pid, query.usename,
              extract(epoch from clock_timestamp() - query.xact_start)
            from pg_stat_activity startup left join pg_stat_activity query
              on query.backend_type = 'client backend' and query.xact_start is not null and query.application_name <> 'freno'
                and query.query not like '/* freno probe %'
            where startup.backend_type = 'startup'
            order by startup.wait_event_type = 'Lock' and query.pid in (
                select owner.pid from pg_locks wanted join pg_locks owner using (database, relation)
                where wanted.mode = 'AccessExclusiveLock' and not wanted.granted and owner.granted) desc nulls last,
              age(query.backend_xmin) desc nulls last limit 1
            """;

    private static final String FROM_ARCHIVE = """
            select count(*) = 2 from pg_settings
            where (name = 'primary_conninfo' and setting = '') or (name = 'restore_command' and setting <> '')
            """;

    private final SqlConnection connection;
    private final TimeSource moments;
    /** When the cause of the replay delay was last queried; 0 for never. */
    private long queriedNanos;

    private @Nullable ReadingExplanation delayCause;

    ReplayDelayFinder(SqlConnection connection, TimeSource moments) {
        this.connection = connection;
        this.moments = moments;
    }

    /**
     * Returns why the standby's replay is delayed; null if no cause is visible.
     *
     * @param isConnected whether the standby has a running WAL receiver
     */
    @Nullable ReadingExplanation findDelayCause(boolean isConnected) throws SQLException {
        long now = moments.now().nanos();
        if (queriedNanos == 0 || now - queriedNanos > REFRESH_INTERVAL.toNanos()) {
            ReadingExplanation wait = readStartupProcessWaitEvent();
            delayCause = wait != null || isConnected
                    ? wait
                    : "t".equals(connection.query(FROM_ARCHIVE).rows().getFirst()[0])
                            ? ReadingExplanation.of("it restores WAL from the archive, and so is a whole segment late")
                            : new ReadingExplanation(
                                    "it receives nothing from its primary", KnownProblem.NOT_RECEIVING);
            queriedNanos = now;
        }
        return delayCause;
    }

    private @Nullable ReadingExplanation readStartupProcessWaitEvent() throws SQLException {
        List<@Nullable Object[]> rows = connection.query(WAIT).rows();
        if (rows.isEmpty()) {
            return null;
        }
        @Nullable Object[] row = rows.getFirst();
        String event = String.valueOf(row[1]);
        if (event.equals("RecoveryApplyDelay")) {
            return new ReadingExplanation("delayed on purpose, by recovery_min_apply_delay", KnownProblem.DELAYED);
        }
        boolean isConflict = event.startsWith("RecoveryConflict")
                || List.of("Lock", "BufferPin").contains(String.valueOf(row[0]));
        if (!isConflict) {
            return null;
        }
        String blocker = row[2] == null
                ? ""
                : ": pid " + row[2] + " of " + row[3] + ", for "
                        + DurationText.formatInOneUnit(
                                Duration.ofSeconds((long) Double.parseDouble(String.valueOf(row[4]))));
        return new ReadingExplanation("its replay waits for a query there" + blocker, KnownProblem.REPLAY_WAITS);
    }
}
