package dev.freno.bench.users;

import dev.freno.bench.Percentiles;
import dev.freno.bench.ProcessUsage;
import java.io.IOException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;

/**
 * Runs an application and a contender's job on one primary. The application and the measurement begin with the job's first
 * commit, because the start of a JVM would otherwise take processors from the database. Not thread-safe.
 */
public final class LatencyExperiment implements AutoCloseable {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(5);

    private final LatencyBenchDatabase primary;
    private final JobKind job;
    private final Duration time;
    private final SimulatedUsers users;
    private final Connection observer;
    private int version;

    /**
     * Opens the application's connections.
     *
     * @param time the duration of each run
     * @param rowsRead how many rows each of the application's transactions reads
     */
    public LatencyExperiment(LatencyBenchDatabase primary, JobKind job, Duration time, int rowsRead)
            throws SQLException {
        this.primary = primary;
        this.job = job;
        this.time = time;
        primary.cleanUpAfterRun();
        this.users = new SimulatedUsers(primary::connect, rowsRead);
        this.observer = primary.connect();
    }

    /** Measures the server's maximum throughput in transactions per second, as the median of several trials. */
    public double measureCapacity(int trials) throws InterruptedException, ExecutionException {
        return users.measureCapacity(trials);
    }

    /**
     * Runs a contender's job for the experiment's time, and then restores the table.
     *
     * @param capacity the transactions per second that the server can do without a job
     * @param seed the random seed for the start times of the application's transactions
     */
    public LatencyRunResult run(Contender contender, LoadScenario scenario, double capacity, long seed)
            throws InterruptedException, ExecutionException, SQLException, IOException {
        version++;
        long[] schedule = OpenLoopLoad.generateSchedule(
                scenario.shareOfCapacity * capacity, time, scenario == LoadScenario.SURGE, new SplittableRandom(seed));
        FutureTask<Percentiles> application =
                new FutureTask<>(() -> schedule.length == 0 ? new Percentiles(List.of(0.0)) : users.run(schedule));
        long launchNanos = System.nanoTime();
        double startSeconds;
        double rowsPerSecond;
        double otherProgramsCpu;
        try (RunningJob running = contender.starter().start(primary, job, version)) {
            while (contender.kind() != Contender.Kind.NONE && !isChanged(0)) {
                running.requireRunning();
                Thread.sleep(POLL_INTERVAL);
            }
            long beginNanos = System.nanoTime();
            Thread.ofPlatform().daemon().name("application").start(application);
            int rowsBefore = countChangedRows();
            Duration othersBefore = ProcessUsage.cpuTimeOfOtherProcesses();
            OpenLoopLoad.Clock.SYSTEM.sleepUntil(beginNanos + time.toNanos());
            int rows = countChangedRows() - rowsBefore;
            double nanos = System.nanoTime() - beginNanos;
            Duration others = ProcessUsage.cpuTimeOfOtherProcesses().minus(othersBefore);
            running.requireRunning();
            startSeconds = (beginNanos - launchNanos) / 1e9;
            rowsPerSecond = rows * 1e9 / nanos;
            otherProgramsCpu = Math.max(0, others.toNanos() / nanos);
        }
        Percentiles latencies = application.get();
        restoreTable();
        return new LatencyRunResult(
                startSeconds,
                rowsPerSecond,
                latencies.median(),
                latencies.percentile(0.95),
                latencies.percentile(0.99),
                otherProgramsCpu);
    }

    private void restoreTable() throws SQLException {
        int changedRows = countChangedRows();
        primary.cleanUpAfterRun();
        if (job == JobKind.PURGE && changedRows > 0) {
            primary.insertFirstOrders(changedRows);
            primary.cleanUpAfterRun();
        }
    }

    /** All contenders follow the primary key, so a binary search counts their rows without a scan of the table. */
    private int countChangedRows() throws SQLException {
        int low = 0;
        int high = primary.rows();
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (isChanged(middle)) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    private boolean isChanged(int id) throws SQLException {
        try (PreparedStatement query = observer.prepareStatement("select version from orders where id = ?")) {
            query.setInt(1, id);
            try (ResultSet row = query.executeQuery()) {
                return !row.next() || row.getInt(1) == version;
            }
        }
    }

    @Override
    public void close() throws SQLException {
        try (observer) {
            users.close();
        }
    }
}
