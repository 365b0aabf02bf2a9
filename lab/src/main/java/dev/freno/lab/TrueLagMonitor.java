package dev.freno.lab;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.locks.LockSupport;

/**
 * Measures the actual replication lag of a test cluster, independently of Seconds_Behind_Master, by polling the
 * {@linkplain PrimaryHeartbeatWriter heartbeat} on each server. A server lags from the commit of the first heartbeat that it has not
 * applied. Only this JVM's clock is used, and an idle primary causes no lag.
 *
 * <p>Thread-safe. Runs one thread per server until closed.
 */
public final class TrueLagMonitor implements AutoCloseable {
    /**
     * How long the measurements of each server's replication lag are kept for later comparison with freno's answers.
     */
    private static final long REMEMBERED_NANOS = Duration.ofMinutes(5).toNanos();

    private static final long NEVER = Long.MAX_VALUE;

    private final PrimaryHeartbeatWriter heartbeat;
    private final long intervalNanos;
    /**
     * The results of polling the heartbeat on each server: the time at which each query was sent, mapped to the time
     * since which the server was then lagging.
     */
    private final Map<MariaDbTestServer, ConcurrentSkipListMap<Long, Long>> readings = new LinkedHashMap<>();

    private volatile boolean running = true;

    /** Starts polling the heartbeat on all servers of the cluster, at the given interval. */
    public TrueLagMonitor(MariaDbCluster lab, Duration interval) {
        this.heartbeat = lab.heartbeatWriter();
        this.intervalNanos = interval.toNanos();
        lab.servers().forEach(server -> readings.put(server, new ConcurrentSkipListMap<>()));
        readings.forEach((server, serverReadings) -> Thread.ofPlatform()
                .daemon()
                .name("true-lag " + server.name())
                .start(() -> pollHeartbeat(server, serverReadings)));
    }

    private void pollHeartbeat(MariaDbTestServer server, ConcurrentSkipListMap<Long, Long> serverReadings) {
        while (running) {
            try (Connection connection = server.connect();
                    PreparedStatement query = connection.prepareStatement(PrimaryHeartbeatWriter.APPLIED_QUERY)) {
                while (running) {
                    recordReading(query, serverReadings);
                    LockSupport.parkNanos(intervalNanos);
                }
            } catch (SQLException e) {
                LockSupport.parkNanos(intervalNanos);
            }
        }
    }

    private void recordReading(PreparedStatement query, ConcurrentSkipListMap<Long, Long> serverReadings)
            throws SQLException {
        long sentNanos = System.nanoTime();
        try (ResultSet row = query.executeQuery()) {
            if (row.next()) {
                serverReadings.put(
                        sentNanos, heartbeat.laggingSinceNanos(row.getLong(1)).orElse(NEVER));
            }
        }
        serverReadings.headMap(sentNanos - REMEMBERED_NANOS).clear();
    }

    private ConcurrentSkipListMap<Long, Long> lagReadingsOf(MariaDbTestServer server) {
        return Objects.requireNonNull(readings.get(server), () -> server.name() + " is not watched");
    }

    /** Returns the current replication lag of a server, based on its latest reading. */
    public Duration currentLag(MariaDbTestServer server) {
        return nonNegativeDuration(laggingSinceNanos(server), System.nanoTime());
    }

    /**
     * Returns the {@link System#nanoTime()} since which the server is lagging, or Long.MAX_VALUE if it is caught up.
     */
    public long laggingSinceNanos(MariaDbTestServer server) {
        Map.Entry<Long, Long> last = lagReadingsOf(server).lastEntry();
        return last == null ? NEVER : last.getValue();
    }

    /**
     * Returns a lower bound for the replication lag of the slowest given server throughout a {@link System#nanoTime()}
     * interval. The bound holds because a heartbeat that a server had still not applied after the interval was also
     * missing during the interval. Call {@link #awaitFreshReadings} first.
     */
    public Duration lagLowerBound(Collection<MariaDbTestServer> servers, long fromNanos, long untilNanos) {
        Duration worst = Duration.ZERO;
        for (MariaDbTestServer server : servers) {
            Map.Entry<Long, Long> after = lagReadingsOf(server).ceilingEntry(untilNanos);
            Duration lag = after == null ? Duration.ZERO : nonNegativeDuration(after.getValue(), fromNanos);
            worst = worst.compareTo(lag) >= 0 ? worst : lag;
        }
        return worst;
    }

    /**
     * Returns an upper bound for the replication lag of the slowest given server during a time interval. The bound
     * holds because a heartbeat that a server had applied before the interval was also present during the interval.
     */
    public Duration lagUpperBound(Collection<MariaDbTestServer> servers, long fromNanos, long untilNanos) {
        long sinceNanos = NEVER;
        for (MariaDbTestServer server : servers) {
            // The last heartbeat query sent before the interval may have finished inside the interval, so use the query
            // before that one.
            Long last = lagReadingsOf(server).lowerKey(fromNanos);
            Map.Entry<Long, Long> before =
                    last == null ? null : lagReadingsOf(server).lowerEntry(last);
            sinceNanos = Math.min(sinceNanos, before == null ? 0 : Math.min(before.getKey(), before.getValue()));
        }
        return nonNegativeDuration(sinceNanos, untilNanos);
    }

    /**
     * Returns how long before the given time the heartbeat was last read from a server. This grows while the server is
     * down.
     */
    public Duration timeSinceLastReading(MariaDbTestServer server, long nanos) {
        Long lastReadingNanos = lagReadingsOf(server).lowerKey(nanos);
        return nonNegativeDuration(lastReadingNanos == null ? 0 : lastReadingNanos, nanos);
    }

    /**
     * Waits until the heartbeat has been read from every server at least once more, so that the lag up to now is known.
     * All servers must be up, or come up.
     */
    public void awaitFreshReadings() {
        long now = System.nanoTime();
        Eventually.eventually(
                "readings of all servers",
                () -> readings.values().stream().allMatch(serverReadings -> serverReadings.ceilingKey(now) != null));
    }

    private static Duration nonNegativeDuration(long missingSinceNanos, long nanos) {
        return missingSinceNanos >= nanos ? Duration.ZERO : Duration.ofNanos(nanos - missingSinceNanos);
    }

    @Override
    public void close() {
        running = false;
    }
}
