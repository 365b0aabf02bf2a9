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
public final class Experiment implements AutoCloseable {
    private static final Duration LAG_INTERVAL = Duration.ofMillis(100);

    private final BenchPrimary primary;
    private final LoadScenario scene;
    private final Duration time;
    private final SimulatedUsers users;
    private final BusySessionMonitor busy;

    /**
     * Opens the connections of the simulated users, and starts counting busy sessions.
     *
     * @param time the duration of each run
     */
    public Experiment(BenchPrimary primary, LoadScenario scene, Duration time) throws SQLException {
        this.primary = primary;
        this.scene = scene;
        this.time = time;
        this.users = new SimulatedUsers(primary);
        this.busy = new BusySessionMonitor(primary);
    }

    /** Measures the server's maximum throughput in transactions per second, as the best of several trials. */
    public double capacity(int trials) throws InterruptedException, ExecutionException {
        return users.capacity(trials);
    }

    /**
     * Returns a pacing strategy that pauses the bulk job while more than this many database sessions are busy,
     * including the job's own session.
     */
    public Pacing busyAtMost(double sessions) {
        return new Pacing(
                String.format(Locale.ROOT, "busy ≤ %.2f", sessions), Pacing.Kind.BUSY, _ -> busy.awaitAtMost(sessions));
    }

    /**
     * Runs the bulk job once with the given pacing, and measures the latency of the users' transactions.
     *
     * @param rate the users' transactions per second
     * @param seed the random seed for the start times of the users' transactions
     */
    public RunResult run(Pacing pacing, double rate, long seed)
            throws InterruptedException, ExecutionException, SQLException, IOException {
        primary.cleanUpAfterRun();
        if (scene == LoadScenario.SLOW) {
            primary.slowReplica();
        }
        long[] plan = OpenLoad.plan(rate, time, scene == LoadScenario.SURGE, new SplittableRandom(seed));
        FutureTask<Percentiles> load = new FutureTask<>(() -> users.run(plan));
        long begin = System.nanoTime();
        Duration othersBefore = ProcessUsage.cpuOfOthers();
        BulkJob job = pacing.kind() == Pacing.Kind.NO_JOB ? null : BulkJob.start(primary, pacing.pause());
        Thread.ofPlatform().daemon().name("users").start(load);
        double lag = 0;
        List<Double> sessions = new ArrayList<>();
        while (!load.isDone()) {
            lag = Math.max(lag, primary.lag());
            sessions.add(busy.average());
            Thread.sleep(LAG_INTERVAL);
        }
        double nanos = System.nanoTime() - begin;
        double others =
                Math.max(0, ProcessUsage.cpuOfOthers().minus(othersBefore).toNanos() / nanos);
        double rows = job == null ? 0 : job.stop() * 1e9 / nanos;
        Percentiles latencies = load.get();
        return new RunResult(
                rows,
                latencies.at(0.5),
                latencies.at(0.95),
                latencies.at(0.99),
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
