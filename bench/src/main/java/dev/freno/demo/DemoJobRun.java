package dev.freno.demo;

import dev.freno.client.Freno;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/**
 * One run of the demo's bulk job. Injects the scheduled faults, and displays the replication lag until all replicas
 * have caught up. All times are in seconds.
 */
final class DemoJobRun {
    private static final double REFUSED_PAUSE = 0.05;
    private static final long PICTURE_NANOS = 100_000_000;
    private static final double CATCH_UP_LIMIT = 30;
    private static final double CAUGHT_UP = 0.3;

    private final DemoScenario scenario;
    private final Freno freno;
    private final DemoProgressView view;
    private final boolean isThrottled;
    private final AtomicInteger done = new AtomicInteger();
    private final AtomicLong waitedNanos = new AtomicLong();
    private volatile boolean waiting;

    /**
     * The measurements of one run of the demo's bulk job.
     *
     * @param waited the seconds that the job spent throttled
     * @param lags the replication lag from the start of the run until all replicas had caught up
     * @param rest further results of the scenario, from {@link DemoScenario#endRun()}
     */
    record Result(String name, double time, double waited, LagSeries lags, List<String> rest) {}

    DemoJobRun(DemoScenario scenario, Freno freno, DemoProgressView view, boolean isThrottled) {
        this.scenario = scenario;
        this.freno = freno;
        this.view = view;
        this.isThrottled = isThrottled;
    }

    /** Runs the bulk job while injecting faults and displaying the lag. Call this method only once. */
    Result run() throws SQLException, InterruptedException {
        scenario.beginRun();
        // Warm up the client, so that the slow first check of a JVM is not counted in the job's time.
        var _ = freno.check("onlooker", scenario.storeName());
        NavigableMap<Double, Runnable> events = new TreeMap<>();
        scenario.scheduledFaults().forEach(trouble -> {
            events.put(trouble.from(), trouble.begin());
            events.put(trouble.until(), trouble.end());
        });
        long start = System.nanoTime();
        FutureTask<Double> job = new FutureTask<>(() -> {
            executeChunks();
            return secondsSince(start);
        });
        Thread.ofPlatform().daemon().name("bulk-job").start(job);
        List<LagSeries.LagSample> points = new ArrayList<>();
        try {
            double worst = 0;
            while (!job.isDone() || !events.isEmpty() || worst > CAUGHT_UP) {
                double elapsed = secondsSince(start);
                if (job.isDone() && elapsed > job.get() + CATCH_UP_LIMIT) {
                    break;
                }
                List<Double> lags = scenario.measureLags();
                worst = Collections.max(lags);
                points.add(new LagSeries.LagSample(elapsed, worst));
                while (!events.isEmpty() && events.firstKey() <= elapsed) {
                    events.pollFirstEntry().getValue().run();
                }
                String doing = job.isDone() ? "is done" : waiting ? "waits" : "works";
                view.showProgress(elapsed, doing, done.get(), lags, new LagSeries(points));
                LockSupport.parkNanos(PICTURE_NANOS);
            }
            return new Result(
                    isThrottled ? "asking freno" : "without asking",
                    job.get(),
                    waitedNanos.get() / 1e9,
                    new LagSeries(points),
                    scenario.endRun());
        } catch (ExecutionException e) {
            throw new SQLException("the job has failed", e.getCause());
        }
    }

    private static double secondsSince(long nanos) {
        return (System.nanoTime() - nanos) / 1e9;
    }

    /** Executes all chunks of the bulk job. A throttled job sends a check to freno before each chunk. */
    private void executeChunks() throws SQLException {
        try (Connection connection = scenario.lab.primary().connect();
                Statement statement = connection.createStatement()) {
            while (done.get() < scenario.rows) {
                long start = System.nanoTime();
                waiting = isThrottled && !freno.isWritable(Demo.APP, scenario.storeName());
                if (!waiting) {
                    statement.executeUpdate(scenario.chunkSql(done.getAndAdd(scenario.chunk)));
                }
                double least = waiting ? REFUSED_PAUSE : scenario.pace;
                LockSupport.parkNanos((long) ((least - secondsSince(start)) * 1e9));
                waitedNanos.addAndGet(waiting ? System.nanoTime() - start : 0);
            }
        }
    }
}
