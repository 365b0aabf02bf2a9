package dev.freno.bench.users;

import dev.freno.bench.Percentiles;
import dev.freno.bench.ProcessUsage;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;

/**
 * Runs an application workload on one primary, together with a bulk job whose pacing differs from run to run. Not
 * thread-safe.
 */
public final class LatencyExperiment implements AutoCloseable {
    private static final Duration LAG_INTERVAL = Duration.ofMillis(100);

    private final LatencyBenchDatabase primary;
    private final LoadScenario scenario;
    private final Duration time;
    private final SimulatedUsers users;
    private final BusySessionMonitor busy;

    /**
     * Opens the connections of the simulated users, and starts counting busy sessions.
     *
     * @param time the duration of each run
     */
    public LatencyExperiment(LatencyBenchDatabase primary, LoadScenario scenario, Duration time) throws SQLException {
        this.primary = primary;
        this.scenario = scenario;
        this.time = time;
        this.users = new SimulatedUsers(primary);
        this.busy = new BusySessionMonitor(primary);
    }

    /** Measures the server's maximum throughput in transactions per second, as the best of several trials. */
    public double measureCapacity(int trials) throws InterruptedException, ExecutionException {
        return users.measureCapacity(trials);
    }

    /**
     * Returns a pacing strategy that pauses the bulk job while more than this many database sessions are busy,
     * including the job's own session.
     */
    public JobPacing throttleOnActiveSessions(double sessions) {
        return new JobPacing(
                String.format(Locale.ROOT, "busy ≤ %.2f", sessions),
                JobPacing.PacingKind.BUSY,
                _ -> busy.awaitBusySessionsAtMost(sessions));
    }

    /**
     * Runs the bulk job once with the given pacing, and measures the latency of the users' transactions.
     *
     * @param rate the users' transactions per second
     * @param seed the random seed for the start times of the users' transactions
     */
    public LatencyRunResult run(JobPacing pacing, double rate, long seed)
            throws InterruptedException, ExecutionException, SQLException, IOException {
        primary.cleanUpAfterRun();
        if (scenario == LoadScenario.SLOW) {
            primary.slowDownReplica();
        }
        long[] plan =
                OpenLoopLoad.generateSchedule(rate, time, scenario == LoadScenario.SURGE, new SplittableRandom(seed));
        FutureTask<Percentiles> load = new FutureTask<>(() -> users.run(plan));
        long begin = System.nanoTime();
        Duration othersBefore = ProcessUsage.cpuTimeOfOtherProcesses();
        BulkJob job = pacing.kind() == JobPacing.PacingKind.NO_JOB ? null : BulkJob.start(primary, pacing.pause());
        Thread.ofPlatform().daemon().name("users").start(load);
        double lag = 0;
        List<Double> sessions = new ArrayList<>();
        while (!load.isDone()) {
            lag = Math.max(lag, primary.replicaLagSeconds());
            sessions.add(busy.averageBusySessions());
            Thread.sleep(LAG_INTERVAL);
        }
        double nanos = System.nanoTime() - begin;
        double others = Math.max(
                0, ProcessUsage.cpuTimeOfOtherProcesses().minus(othersBefore).toNanos() / nanos);
        double rows = job == null ? 0 : job.stop() * 1e9 / nanos;
        Percentiles latencies = load.get();
        return new LatencyRunResult(
                rows,
                latencies.percentile(0.5),
                latencies.percentile(0.95),
                latencies.percentile(0.99),
                new Percentiles(sessions).mean(),
                lag,
                others);
    }

    @Override
    public void close() throws SQLException {
        users.close();
        busy.close();
    }
}
