package dev.freno.lab;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/**
 * Measures standby lag and slot retention directly on the PostgreSQL servers, independently of freno. A standby's lag
 * is taken as the age of the newest sampled primary LSN that the standby has replayed. Not thread-safe.
 */
public final class PostgresReplicationMonitor implements AutoCloseable {
    private static final String PRIMARY = """
            SELECT pg_wal_lsn_diff(pg_current_wal_flush_lsn(), '0/0'),
              coalesce(pg_wal_lsn_diff(pg_current_wal_flush_lsn(), restart_lsn), 0), coalesce(safe_wal_size, 0),
              coalesce(wal_status = 'lost', false)
            FROM (VALUES (1)) one LEFT JOIN pg_replication_slots ON slot_type = 'logical'
            """;
    private static final String STANDBY = "SELECT pg_wal_lsn_diff(pg_last_wal_replay_lsn(), '0/0')";

    private final Connection primary;
    private final List<Connection> standbys = new ArrayList<>();
    private final Deque<LsnSample> samples = new ArrayDeque<>();

    private record LsnSample(long position, long nanos) {}

    /**
     * One measurement of a PostgreSQL cluster.
     *
     * @param writtenWalBytes the total number of WAL bytes that the primary has written
     * @param lags the replication lag of each standby
     * @param retainedWalBytes the WAL bytes that the primary retains for the logical replication slot
     * @param safeWalSize the slot's {@code safe_wal_size}: 0 if there is no limit, and negative if the limit is exceeded
     * @param isSlotLost whether the primary has removed WAL that the slot still needs
     */
    public record ReplicationState(
            long writtenWalBytes, List<Duration> lags, long retainedWalBytes, long safeWalSize, boolean isSlotLost) {}

    public PostgresReplicationMonitor(PostgresCluster lab) throws SQLException {
        primary = lab.primary().connect();
        for (PostgresServer standby : lab.replicas()) {
            standbys.add(standby.connect());
        }
    }

    /** Queries the primary and all standbys, and returns the cluster's current state. */
    public ReplicationState measure() throws SQLException {
        long queriedNanos = System.nanoTime();
        try (Statement statement = primary.createStatement();
                ResultSet row = statement.executeQuery(PRIMARY)) {
            row.next();
            samples.addLast(new LsnSample(row.getLong(1), queriedNanos));
            List<Duration> lags = new ArrayList<>();
            for (Connection standby : standbys) {
                lags.add(measureStandbyLag(standby));
            }
            return new ReplicationState(row.getLong(1), lags, row.getLong(2), row.getLong(3), row.getBoolean(4));
        }
    }

    private Duration measureStandbyLag(Connection standby) throws SQLException {
        try (Statement statement = standby.createStatement();
                ResultSet row = statement.executeQuery(STANDBY)) {
            row.next();
            long applied = row.getLong(1);
            long now = System.nanoTime();
            long covered = samples.reversed().stream()
                    .filter(sample -> sample.position <= applied)
                    .findFirst()
                    .orElse(samples.getFirst())
                    .nanos;
            return Duration.ofNanos(now - covered);
        }
    }

    @Override
    public void close() throws SQLException {
        primary.close();
        for (Connection standby : standbys) {
            standby.close();
        }
    }
}
