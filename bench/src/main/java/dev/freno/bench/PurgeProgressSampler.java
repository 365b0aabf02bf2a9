package dev.freno.bench;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Samples a database server's progress with a purge every 20 ms, until the sampler is closed. */
final class PurgeProgressSampler implements AutoCloseable {
    private static final Duration INTERVAL = Duration.ofMillis(20);

    private record ProgressSample(long nanos, long progress) {}

    private final String progressQuery;
    private final Connection connection;
    private final List<ProgressSample> samples = new ArrayList<>();
    private final Thread samplingThread = Thread.ofVirtual().unstarted(this::sampleUntilClosed);

    /** Takes the first sample at once, because a short purge can end before the sampling thread has started. */
    PurgeProgressSampler(PurgeBenchServer server) throws SQLException {
        this.progressQuery = server.progressQuery();
        this.connection = server.connect();
        try {
            takeSample();
        } catch (SQLException failed) {
            connection.close();
            throw failed;
        }
        samplingThread.start();
    }

    private void takeSample() throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(progressQuery)) {
            row.next();
            addSample(new ProgressSample(
                    System.nanoTime(), row.getLong(row.getMetaData().getColumnCount())));
        }
    }

    private void sampleUntilClosed() {
        try (connection) {
            while (true) {
                Thread.sleep(INTERVAL);
                takeSample();
            }
        } catch (InterruptedException ended) {
            // The purge is over, and close() has interrupted this thread to end the sampling.
        } catch (SQLException lost) {
            // An interrupt during a query closes the connection, so an SQLException is expected after close().
            if (!Thread.currentThread().isInterrupted()) {
                throw new IllegalStateException(lost);
            }
        }
    }

    private synchronized void addSample(ProgressSample sample) {
        samples.add(sample);
    }

    /**
     * Returns how much the purge slowed down towards its end: the time for the last third of the rows divided by the
     * time for the second third. Returns 0 if the purge was too fast to be sampled.
     */
    synchronized double slowdownFactor() {
        long firstThird = nanoTimeAtFractionDone(1 / 3.0);
        long secondThird = nanoTimeAtFractionDone(2 / 3.0);
        return secondThird == firstThird
                ? 0
                : (double) (nanoTimeAtFractionDone(1) - secondThird) / (secondThird - firstThird);
    }

    /** Returns the {@code nanoTime} at which the given fraction of the purge was done. */
    private long nanoTimeAtFractionDone(double share) {
        long first = samples.getFirst().progress();
        long wanted = first + (long) (share * (samples.getLast().progress() - first));
        return samples.stream()
                .filter(sample -> sample.progress() >= wanted)
                .findFirst()
                .orElseThrow()
                .nanos();
    }

    @Override
    public void close() {
        samplingThread.interrupt();
    }
}
