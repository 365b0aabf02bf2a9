package dev.freno.bench.workers;

import dev.freno.lab.FreePorts;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/**
 * Measures whether an application catches up after an {@link Incident}, beside a job. The application's requests queue for
 * a pool of connections. All sessions share a "disk", which is a row lock, so that the machine's speed matters little.
 * The application needs 35 % of the disk's time, and each worker of the job up to 25 %.
 */
public final class IncidentRun {
    public static final String HEADER = """
            | incident | gate | workers | application's longest wait, s | in the end, s | chunks at once in the incident | in the end |
            |---|---|---|---|---|---|---|""";

    private static final int WORKERS = 16;
    private static final int REQUESTS_PER_SECOND = 35;
    private static final int SURGE_REQUESTS_PER_SECOND = 105;
    private static final double REQUEST_DISK_SECONDS = 0.01;
    private static final double CHUNK_DISK_SECONDS = 0.04;
    private static final double CHUNK_OTHER_SECONDS = 0.12;
    private static final double STALL_DISK_SECONDS = 0.8;

    /** How long the application runs alone before the job or the incident begins. */
    private static final int LEAD_SECONDS = 15;

    /** The last part of a run, by which an application beside one worker has caught up. */
    private static final int END_SECONDS = 5;

    private final Testbed testbed;
    private final Incident incident;
    private final Gate gate;
    private final RunClock clock;
    private final Queue<Span> requests = new ConcurrentLinkedQueue<>();
    private final Queue<Span> chunks = new ConcurrentLinkedQueue<>();

    private record Span(double begin, double end) {}

    private interface SessionTask {
        void run(Statement session) throws SQLException;
    }

    private IncidentRun(Testbed testbed, Incident incident, Gate gate) {
        this.testbed = testbed;
        this.incident = incident;
        this.gate = gate;
        this.clock = new RunClock(
                Duration.ofSeconds(LEAD_SECONDS - Math.min(0L, incident.begin)),
                Duration.ofSeconds(30 + 2L * incident.seconds));
    }

    /**
     * Starts new servers and a node, and returns a row for the table of {@link #HEADER}.
     *
     * @param gate with {@link Gate#NONE}, the job has only one worker, which is the baseline
     * @param pool the number of the application's connections
     */
    public static String measure(Servers servers, List<String> serveCommandLine, Incident incident, Gate gate, int pool)
            throws IOException, SQLException, InterruptedException, ExecutionException {
        Scene scene = new Scene(incident.toString(), servers, Set.of(), List.of());
        try (Testbed testbed = servers.start(Path.of("/"));
                SceneNodes nodes = new SceneNodes(serveCommandLine, testbed, scene, gate, FreePorts.allocate())) {
            nodes.awaitAllowedCheck();
            int workers = gate == Gate.NONE ? 1 : WORKERS;
            IncidentRun run = new IncidentRun(testbed, incident, gate);
            run.runSessions(nodes, workers, pool);
            return run.formatRow(workers);
        }
    }

    private void runSessions(SceneNodes nodes, int workers, int pool) throws InterruptedException, ExecutionException {
        Queue<Double> arrivals = drawArrivals();
        try (ExecutorService threads = Executors.newCachedThreadPool()) {
            List<Future<?>> sessions = new ArrayList<>();
            sessions.add(startSession(threads, this::stallDisk));
            for (int i = 0; i < pool; i++) {
                sessions.add(startSession(threads, session -> serveRequests(session, arrivals)));
            }
            for (int i = 0; i < workers; i++) {
                sessions.add(startSession(threads, session -> runChunks(session, nodes)));
            }
            for (Future<?> session : sessions) {
                session.get();
            }
        }
    }

    private Future<?> startSession(ExecutorService threads, SessionTask task) {
        return threads.submit(() -> {
            try (Connection connection = testbed.connectToPrimary();
                    Statement session = connection.createStatement()) {
                task.run(session);
                return null;
            }
        });
    }

    private Queue<Double> drawArrivals() {
        Queue<Double> arrivals = new ConcurrentLinkedQueue<>();
        Random random = new Random(1);
        double time = clock.now();
        while (time < clock.secondsAtShare(1)) {
            arrivals.add(time);
            boolean isSurge = incident.isInProgress(Incident.Cause.SURGE, time);
            time += random.nextExponential() / (isSurge ? SURGE_REQUESTS_PER_SECOND : REQUESTS_PER_SECOND);
        }
        return arrivals;
    }

    private void serveRequests(Statement session, Queue<Double> arrivals) throws SQLException {
        for (Double arrival = arrivals.poll(); arrival != null && clock.isRunning(); arrival = arrivals.poll()) {
            clock.sleepUntil(arrival);
            useDisk(session, REQUEST_DISK_SECONDS);
            requests.add(new Span(arrival, clock.now()));
        }
    }

    private void runChunks(Statement session, SceneNodes nodes) throws SQLException {
        clock.sleepUntil(0);
        try (WorkerClient client = new WorkerClient(
                nodes.addressesFor(0),
                nodes.checkPath("backfill"),
                gate,
                Job.Habit.USUAL,
                clock,
                new RunCounters(),
                () -> testbed.countActiveSessions(session))) {
            while (client.awaitPermission()) {
                double begin = clock.now();
                useDisk(session, CHUNK_DISK_SECONDS);
                session.execute(testbed.sleepSql(CHUNK_OTHER_SECONDS));
                chunks.add(new Span(begin, clock.now()));
                client.endChunk();
            }
        }
    }

    private void stallDisk(Statement session) throws SQLException {
        clock.sleepUntil(incident.begin);
        while (incident.isInProgress(Incident.Cause.STALL, clock.now())) {
            useDisk(session, STALL_DISK_SECONDS);
        }
    }

    private void useDisk(Statement session, double seconds) throws SQLException {
        session.execute(testbed.sleepWithRowLockSql(seconds));
    }

    private String formatRow(int workers) {
        double end = clock.secondsAtShare(1);
        return String.format(
                Locale.ROOT,
                "| %s | %s | %d | %.1f | %.1f | %.1f | %.1f |",
                incident,
                gate,
                workers,
                longestWaitAfter(0),
                longestWaitAfter(end - END_SECONDS),
                meanChunksAtOnce(Math.max(0, incident.begin), incident.begin + incident.seconds),
                meanChunksAtOnce(end - END_SECONDS, end));
    }

    private double longestWaitAfter(double time) {
        return requests.stream()
                .filter(request -> request.end > time)
                .mapToDouble(request -> request.end - request.begin)
                .max()
                .orElse(Double.NaN);
    }

    private double meanChunksAtOnce(double from, double until) {
        double chunkSeconds = chunks.stream()
                .mapToDouble(chunk -> Math.max(0, Math.min(until, chunk.end) - Math.max(from, chunk.begin)))
                .sum();
        return chunkSeconds / (until - from);
    }
}
