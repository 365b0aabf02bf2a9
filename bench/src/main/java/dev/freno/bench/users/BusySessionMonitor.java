package dev.freno.bench.users;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;

/**
 * Tracks the number of busy sessions on the primary, as a moving average over about half a second. A session is busy if
 * it executes a statement and waits neither for a lock nor for its client. The benchmark evaluates this number as a
 * candidate for a freno metric. Thread-safe.
 */
final class BusySessionMonitor implements AutoCloseable {
    /** How often the number of busy database sessions is sampled. It equals freno's probe interval. */
    private static final Duration INTERVAL = Duration.ofMillis(50);

    private static final double SHARE_OF_NEWEST = 0.1;

    private final Connection connection;
    private final String query;
    private final Thread thread = Thread.ofPlatform().daemon().name("busy").unstarted(this::sampleSessions);
    private volatile double average;
    private volatile boolean running = true;

    BusySessionMonitor(LatencyBenchDatabase primary) throws SQLException {
        connection = primary.connect();
        query = primary.busySessionsQuery();
        thread.start();
    }

    private void sampleSessions() {
        try (Statement statement = connection.createStatement()) {
            double sum = 0;
            while (running) {
                try (ResultSet row = statement.executeQuery(query)) {
                    row.next();
                    sum += SHARE_OF_NEWEST * (row.getInt(1) - sum);
                    average = sum;
                }
                LockSupport.parkNanos(INTERVAL.toNanos());
            }
        } catch (SQLException e) {
            // The monitor's connection was closed or has failed. Setting the average to NaN makes awaitAtMost() throw
            // instead of using an outdated value.
            average = Double.NaN;
        }
    }

    double averageBusySessions() {
        return average;
    }

    /** Blocks until the average number of busy sessions is at most the threshold. */
    void awaitBusySessionsAtMost(double threshold) throws InterruptedException {
        while (average > threshold) {
            Thread.sleep(5);
        }
        if (Double.isNaN(average)) {
            throw new IllegalStateException("the busy sessions cannot be counted");
        }
    }

    @Override
    public void close() throws SQLException {
        running = false;
        connection.close();
    }
}
