package dev.freno.server.stores.postgresql;

import dev.freno.core.reading.Cause;
import dev.freno.core.reading.Note;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.time.Moments;
import dev.freno.server.net.SqlConnection;
import dev.freno.server.stores.topology.LatestWrite;
import dev.freno.server.stores.topology.ServerState;
import dev.freno.server.stores.topology.ServerState.Source;
import dev.freno.server.stores.topology.ServerState.Term;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads a PostgreSQL server's role, WAL position and replication source. Primaries and standbys have separate queries,
 * because these run very often and the primary's takes a third of the time. One instance per connection, which survives
 * a promotion.
 */
final class WalStatusReader {
    private static final String ID = "select (select system_identifier from pg_control_system()),"
            + " extract(epoch from pg_postmaster_start_time())";

    /**
     * Reads a primary's WAL positions, and returns no row on a standby. Kept short, because servers may log every
     * statement.
     */
    private static final String PRIMARY =
            "select pg_current_wal_flush_lsn() - '0/0', pg_current_wal_insert_lsn() - '0/0',"
                    + " pg_current_snapshot() where not pg_is_in_recovery()";

    /**
     * Reads a primary's rarely changing values: its timeline, {@code wal_writer_delay}, and the number of physical
     * standbys. That number is 0 if the account may not see other sessions.
     */
    private static final String LEADER = """
            select ('x' || substr(pg_walfile_name(pg_current_wal_lsn()), 1, 8))::bit(32)::int,
              extract(epoch from current_setting('wal_writer_delay')::interval) * 1000000000,
              (select count(*) from pg_stat_replication
                where replay_lsn is not null and pid in (select pid from pg_stat_activity where datid is null))
            where not pg_is_in_recovery()
            """;

    private static final Duration LEADER_PAUSE = Duration.ofSeconds(10);

    private static final String STANDBY = """
            select pg_last_wal_replay_lsn() - '0/0'::pg_lsn, greatest(received_tli, (select timeline_id from pg_control_checkpoint()),
                (select min_recovery_end_timeline from pg_control_recovery())),
              sender_host, sender_port, pid is not null, pg_is_wal_replay_paused(),
              pg_last_wal_receive_lsn() > pg_last_wal_replay_lsn(),
              case when pg_last_wal_receive_lsn() > pg_last_wal_replay_lsn()
                  and (pg_last_wal_receive_lsn() - '0/0'::pg_lsn) % current_setting('wal_block_size')::int = 0
                then pg_last_wal_receive_lsn() - '0/0'::pg_lsn end
            from (select 1) one left join pg_stat_wal_receiver on true where pg_is_in_recovery()
            """;

    private static final String WAITS_FOR_MORE =
            "select wait_event = 'RecoveryWalStream' from pg_stat_activity where backend_type = 'startup'";

    private final SqlConnection connection;
    private final Moments moments;
    private final ReadOnlyDetector writes;
    private final CommitsOnDisk commits = new CommitsOnDisk();
    private final ReplayDelayFinder replay;
    private String cluster = "";
    private String id = "";
    /** The primary's cached timeline, {@code wal_writer_delay} and number of standbys; null on a standby. */
    private @Nullable Object @Nullable [] leader;

    private long leaderNanos;

    private boolean isStandby;
    private boolean isAurora;
    /** Whether the server is known not to be an Aurora instance. */
    private boolean isUsual;

    WalStatusReader(SqlConnection connection, Moments moments) {
        this.connection = connection;
        this.moments = moments;
        this.writes = new ReadOnlyDetector(connection, moments);
        this.replay = new ReplayDelayFinder(connection, moments);
    }

    /** Returns the server's id, made of its system identifier and start time; empty before the first probe. */
    String id() {
        return id;
    }

    /** Returns the server's system identifier; empty before the first probe, and on Aurora. */
    String cluster() {
        return cluster;
    }

    /** Returns whether the server is an Aurora instance, which has no WAL position; false before the first probe. */
    boolean isAurora() {
        return isAurora;
    }

    ServerState state() throws SQLException {
        if (isAurora) {
            return Aurora.state(connection, writes);
        }
        try {
            ServerState state = readStandardState();
            isUsual = true;
            return state;
        } catch (SQLException refusal) {
            if (isUsual || !Aurora.mayBe(refusal)) {
                throw refusal;
            }
            return tryAuroraState(refusal);
        }
    }

    private ServerState tryAuroraState(SQLException refusal) throws SQLException {
        try {
            ServerState state = Aurora.state(connection, writes);
            isAurora = true;
            return state;
        } catch (SQLException other) {
            isUsual = true;
            throw refusal;
        }
    }

    private ServerState readStandardState() throws SQLException {
        if (id.isEmpty()) {
            @Nullable Object[] named = connection.query(ID).rows().getFirst();
            cluster = String.valueOf(named[0]);
            id = cluster + " since " + named[1];
        }
        ServerState state = queryByLastRole();
        if (state == null) {
            // The query for the server's last known role returned no row, so the server has been promoted or demoted
            // since the last probe.
            isStandby = !isStandby;
            state = queryByLastRole();
        }
        if (state == null) {
            throw new SQLException("it is being promoted");
        }
        return state;
    }

    private @Nullable ServerState queryByLastRole() throws SQLException {
        return isStandby ? standby() : primary();
    }

    private @Nullable ServerState primary() throws SQLException {
        @Nullable Object[] primarySettings = leader;
        if (primarySettings == null || moments.now().nanos() - leaderNanos > LEADER_PAUSE.toNanos()) {
            primarySettings = row(LEADER);
            leader = primarySettings;
            leaderNanos = moments.now().nanos();
        }
        long askedNanos = moments.now().nanos();
        @Nullable Object[] columns = primarySettings == null ? null : row(PRIMARY);
        if (primarySettings == null || columns == null) {
            leader = null;
            return null;
        }
        WalPosition position = new WalPosition(cluster, number(primarySettings[0]), number(columns[0]));
        long completeNanos = commits.completeUntilNanos(
                String.valueOf(columns[2]),
                position.lsn(),
                number(columns[1]),
                (long) Double.parseDouble(String.valueOf(primarySettings[1])),
                askedNanos);
        ReadOnlyDetector.State jobs = writes.state();
        LatestWrite written = new LatestWrite(position, jobs.isReadOnly(), askedNanos - completeNanos);
        Term term = new Term(true, position.timeline(), cluster);
        return new ServerState(id, List.of(), position, false, jobs.why(), null, term, written, null)
                .feeding((int) number(primarySettings[2]));
    }

    private @Nullable Object @Nullable [] row(String sql) throws SQLException {
        List<@Nullable Object[]> rows = connection.query(sql).rows();
        return rows.isEmpty() ? null : rows.getFirst();
    }

    private @Nullable ServerState standby() throws SQLException {
        @Nullable Object[] columns = row(STANDBY);
        if (columns == null) {
            return null;
        }
        long timeline = number(columns[1]);
        boolean isConnected = "t".equals(columns[4]);
        Note note = "t".equals(columns[5])
                ? new Note("its replay is paused", Cause.REPLAY_PAUSED)
                : isConnected && !"t".equals(columns[6]) ? null : replay.findDelayCause(isConnected);
        WalPosition position = columns[0] == null
                ? null
                : new WalPosition(
                        cluster,
                        timeline,
                        columns[7] != null && isWaitingForWal() ? number(columns[7]) : number(columns[0]));
        return new ServerState(
                id, sources(columns), position, false, note, null, new Term(false, timeline, cluster), null, null);
    }

    /**
     * Returns whether the standby's startup process is waiting for more WAL. While nothing commits, the primary flushes
     * whole pages, so the last record is incomplete. A standby that waits for the rest of that record has replayed all
     * it can.
     */
    private boolean isWaitingForWal() throws SQLException {
        List<@Nullable Object[]> startup = connection.query(WAITS_FOR_MORE).rows();
        return !startup.isEmpty() && "t".equals(startup.getFirst()[0]);
    }

    private static List<Source> sources(@Nullable Object[] standby) {
        if (standby[2] == null || standby[3] == null) {
            return List.of();
        }
        try {
            return List.of(new Source(
                    new InstanceKey(String.valueOf(standby[2]), Math.toIntExact(number(standby[3]))), "", true));
        } catch (IllegalArgumentException socketFile) {
            return List.of();
        }
    }

    private static long number(@Nullable Object cell) {
        return Long.parseLong(String.valueOf(cell));
    }
}
