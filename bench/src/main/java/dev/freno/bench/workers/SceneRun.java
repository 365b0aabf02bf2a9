package dev.freno.bench.workers;

import dev.freno.bench.users.SimulatedUsers;
import dev.freno.bench.workers.Scene.Condition;
import dev.freno.lab.FreePorts;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/**
 * One run of a scene with one gate.
 *
 * @param testbed the scene's running {@link Servers}
 * @param serveCommandLine the command line that starts a node; the path of a configuration file is appended
 */
public record SceneRun(Testbed testbed, List<String> serveCommandLine, Scene scene, Gate gate, Duration length) {
    /** How long freno sees the usual lag, or the application alone, before the workers start. */
    private static final Duration LEAD_TIME = Duration.ofSeconds(4);

    private static final int APPLICATION_TRANSACTIONS_PER_SECOND = 1_000;
    private static final int APPLICATION_ROWS_READ = 10;

    /** A part of the run with its own thread. */
    private interface Task {
        void run() throws IOException, SQLException;
    }

    /**
     * Starts new nodes, runs the workers, and stops the nodes.
     *
     * @param lagListener receives each sample of the true lag during the run, on the calling thread
     */
    public RunResult measure(Consumer<RunResult.LagSample> lagListener)
            throws IOException, SQLException, InterruptedException, ExecutionException {
        return measureOnPort(FreePorts.allocate(), lagListener);
    }

    /** Like {@link #measure}, with a known HTTP port for a single node, so that people can watch the node's page. */
    public RunResult measureOnPort(int port, Consumer<RunResult.LagSample> lagListener)
            throws IOException, SQLException, InterruptedException, ExecutionException {
        testbed.prepareRun(scene);
        List<Worker> workers = new ArrayList<>();
        RunCounters counters = new RunCounters();
        long queriesOfFreno = 0;
        try (SceneNodes nodes = new SceneNodes(serveCommandLine, testbed, scene, gate, port);
                ExecutorService threads = Executors.newCachedThreadPool()) {
            for (Job job : scene.jobs()) {
                AtomicInteger chunksOfJob = new AtomicInteger();
                for (int i = 0; i < job.workers(); i++) {
                    workers.add(new Worker(workers.size(), job, chunksOfJob, testbed, counters));
                }
            }
            nodes.awaitAllowedCheck();
            scene.appsWith(Job.Habit.HALF_RATIO).forEach(nodes::throttleByHalf);

            Duration leadTime = Collections.min(List.of(LEAD_TIME, length));
            List<RunResult.LagSample> lag = List.of();
            double applicationP95 = Double.NaN;
            List<Future<?>> tasks;
            if (testbed.replica().isPresent()) {
                RunClock clock = new RunClock(leadTime, length);
                tasks = startTasks(threads, workers, nodes, clock);
                Future<Long> queriesBefore = threads.submit(() -> {
                    clock.sleepUntil(0);
                    return testbed.countStatements() - counters.statements();
                });
                lag = Heartbeat.measureLag(testbed, clock, lagListener);
                int heartbeats = lag.size();
                queriesOfFreno = testbed.countStatements() - counters.statements() - heartbeats - queriesBefore.get();
            } else {
                try (SimulatedUsers application =
                        new SimulatedUsers(testbed::connectToPrimary, APPLICATION_ROWS_READ)) {
                    var _ = application.runAtRate(APPLICATION_TRANSACTIONS_PER_SECOND, leadTime);
                    tasks = startTasks(threads, workers, nodes, new RunClock(length));
                    applicationP95 = application
                            .runAtRate(APPLICATION_TRANSACTIONS_PER_SECOND, length)
                            .percentile(0.95);
                }
            }
            for (Future<?> task : tasks) {
                task.get();
            }
            return new RunResult(
                    length.toMillis() / 1e3,
                    lag,
                    workers.stream()
                            .flatMap(worker -> worker.commits().stream())
                            .toList(),
                    applicationP95,
                    workers.stream().mapToInt(Worker::errors).sum(),
                    counters.toCost(queriesOfFreno));
        } finally {
            for (Worker worker : workers) {
                worker.close();
            }
        }
    }

    private List<Future<?>> startTasks(
            ExecutorService threads, List<Worker> workers, SceneNodes nodes, RunClock clock) {
        List<Future<?>> tasks = new ArrayList<>();
        workers.forEach(worker -> tasks.add(start(threads, () -> worker.run(nodes, gate, clock))));
        tasks.add(start(threads, () -> {
            clock.sleepUntil(clock.secondsAtShare(Scene.TURNING_POINT));
            disturb(nodes, clock);
            clock.sleepUntil(clock.secondsAtShare(1));
            // Without the nodes, the workers that still wait for an answer end at once.
            nodes.killAll();
        }));
        return tasks;
    }

    private static Future<?> start(ExecutorService threads, Task task) {
        return threads.submit(() -> {
            task.run();
            return null;
        });
    }

    private void disturb(SceneNodes nodes, RunClock clock) throws IOException, SQLException {
        double recovery = clock.secondsAtShare(Scene.RECOVERY_POINT);
        if (scene.has(Condition.LEADER_KILLED)) {
            nodes.killLeader();
        } else if (scene.has(Condition.RELOAD)) {
            nodes.reloadChangedStore();
        } else if (scene.has(Condition.SLOWING)) {
            testbed.requireBinlog().setReplicaSlowness(3);
            clock.sleepUntil(recovery);
            testbed.requireBinlog().setReplicaSlowness(1);
        } else if (scene.has(Condition.STALL)) {
            try (Connection replica = testbed.connect(testbed.replica().orElseThrow());
                    Statement statement = replica.createStatement()) {
                statement.execute("flush tables with read lock");
                clock.sleepUntil(recovery);
            }
        }
    }
}
