package dev.freno.lab;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Continuously writes the current time into {@code meta.heartbeat} on the primary, from a daemon thread. The age of
 * that timestamp on a replica is the replica's lag. Timestamps are in UTC with microseconds, regardless of the session
 * time zone.
 *
 * <p>While the primary is unreachable, the writer retries ten times a second. Thread-safe.
 */
public final class PrimaryHeartbeatWriter implements AutoCloseable {
    /** A metric query for freno that returns the heartbeat lag in seconds, with microseconds, in any time zone. */
    public static final String LAG_QUERY =
            "select timestampdiff(microsecond, ts, utc_timestamp(6)) * 0.000001 from meta.heartbeat order by ts desc"
                    + " limit 1";

    /** Selects the latest heartbeat timestamp that a server has applied, in microseconds since the epoch. */
    static final String APPLIED_QUERY =
            "select timestampdiff(microsecond, '1970-01-01', ts) from meta.heartbeat where id = 1";

    private static final String UPDATE =
            "update meta.heartbeat set ts = timestampadd(microsecond, ?, '1970-01-01') where id = 1";
    private static final long RETRY_NANOS = Duration.ofMillis(100).toNanos();

    /** How long the commit time of each heartbeat write is remembered for computing the replicas' true lag. */
    private static final long REMEMBERED_NANOS = Duration.ofMinutes(5).toNanos();

    private final Thread thread =
            Thread.ofPlatform().daemon().name("lab-heartbeat").unstarted(this::run);

    /**
     * Maps each heartbeat's timestamp in microseconds to the {@link System#nanoTime()} at which its commit returned.
     */
    private final ConcurrentSkipListMap<Long, Long> commitNanosByTimestamp = new ConcurrentSkipListMap<>();

    private volatile long intervalNanos = Duration.ofMillis(10).toNanos();
    private volatile @Nullable MariaDbTestServer primary;
    private volatile @Nullable Connection connection;
    private volatile boolean running = true;
    private volatile boolean paused;

    PrimaryHeartbeatWriter(MariaDbTestServer primary) {
        this.primary = primary;
    }

    void start() {
        thread.start();
    }

    /** Sets the interval between heartbeat writes. A cluster with replicas begins with 10 ms. */
    public void setInterval(Duration interval) {
        intervalNanos = interval.toNanos();
    }

    /** Stops writing heartbeats until {@link #resume()}. A write in progress may still commit. */
    public void pause() {
        paused = true;
    }

    public void resume() {
        paused = false;
        LockSupport.unpark(thread);
    }

    /**
     * Stops writing heartbeats to the old primary during a failover, and aborts a write that hangs. Call
     * {@link #switchToPrimary} afterwards to continue on the new primary.
     */
    void disconnectFromPrimary() {
        primary = null;
        Connection oldConnection = connection;
        if (oldConnection != null) {
            try {
                oldConnection.abort(Runnable::run);
            } catch (SQLException e) {
                throw new LabException("cannot leave the primary", e);
            }
        }
    }

    /**
     * Switches the heartbeat to a new primary, and waits for the first write unless paused. Heartbeats that the new
     * primary never received are forgotten, so that they do not count as lag.
     */
    void switchToPrimary(MariaDbTestServer next) {
        long applied = next.queryLong(APPLIED_QUERY);
        commitNanosByTimestamp.tailMap(applied, false).clear();
        primary = next;
        LockSupport.unpark(thread);
        if (!paused) {
            Eventually.eventually("a heartbeat on " + next, () -> next.queryLong(APPLIED_QUERY) > applied);
        }
    }

    /**
     * Given the last heartbeat that a replica has applied, returns since when the replica has been lagging: the
     * {@link System#nanoTime()} at which the next heartbeat was committed. Returns empty if no later heartbeat exists.
     */
    OptionalLong laggingSinceNanos(long appliedMicros) {
        Map.Entry<Long, Long> next = commitNanosByTimestamp.higherEntry(appliedMicros);
        return next == null ? OptionalLong.empty() : OptionalLong.of(next.getValue());
    }

    /**
     * Waits for the next heartbeat write on the primary, and returns the {@link System#nanoTime()} of its commit. A
     * replica that was stalled before this call has been lagging since that commit.
     */
    public long awaitNextHeartbeat() {
        long now = nowMicros();
        return Eventually.eventually(
                        "a heartbeat",
                        Eventually.DEFAULT_TIMEOUT,
                        () -> laggingSinceNanos(now),
                        OptionalLong::isPresent)
                .getAsLong();
    }

    private static long nowMicros() {
        return ChronoUnit.MICROS.between(Instant.EPOCH, Instant.now());
    }

    private void run() {
        while (running) {
            MariaDbTestServer server = primary;
            if (server != null) {
                try (Connection opened = server.connect();
                        PreparedStatement update = opened.prepareStatement(UPDATE)) {
                    connection = opened;
                    writeHeartbeats(server, update);
                } catch (SQLException e) {
                    // The heartbeat write failed because the primary is down, or a failover aborted the connection.
                    // Retry after a pause.
                }
            }
            LockSupport.parkNanos(RETRY_NANOS);
        }
    }

    private void writeHeartbeats(MariaDbTestServer server, PreparedStatement update) throws SQLException {
        long next = System.nanoTime();
        while (running && primary == server) {
            if (!paused) {
                long micros = nowMicros();
                update.setLong(1, micros);
                update.executeUpdate();
                long nanos = System.nanoTime();
                commitNanosByTimestamp.put(micros, nanos);
                while (commitNanosByTimestamp.firstEntry().getValue() < nanos - REMEMBERED_NANOS) {
                    commitNanosByTimestamp.pollFirstEntry();
                }
            }
            next = Math.max(next + intervalNanos, System.nanoTime());
            LockSupport.parkNanos(next - System.nanoTime());
        }
    }

    /** Stops the heartbeat writer permanently, without waiting for a write in progress. */
    @Override
    public void close() {
        running = false;
        LockSupport.unpark(thread);
    }
}
