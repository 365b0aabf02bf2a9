package dev.freno.bench;

import java.io.PrintStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;

/**
 * Measures a node's CPU time for a turn, beside that for a plain GET. Each worker has its own connection and thread,
 * because a worker may have to wait until another worker asks again.
 */
final class TurnCostMeasurement {
    private static final List<Integer> WORKER_COUNTS = List.of(100, 1_000);
    private static final Duration CHUNK_TIME = Duration.ofMillis(20);
    private static final Duration ANSWER_LIMIT = Duration.ofSeconds(10);
    private static final int WARM_UP_FACTOR = 5;

    private final FrenoNodeProcess node;

    /** The CPU time includes the node's probes and refusals, and is divided by the number of permissions. */
    private record Cost(double permissionsPerSecond, double cpuMicros, long otherAnswers) {}

    TurnCostMeasurement(FrenoNodeProcess node) {
        this.node = node;
    }

    void printComparison(PrintStream out, int rounds, Duration time) throws InterruptedException {
        var _ = measure(WORKER_COUNTS.getLast(), true, time.multipliedBy(WARM_UP_FACTOR));
        out.print("""

                | workers | plain GETs/s | CPU µs | turns/s | CPU µs | CPU of a turn, beside a GET | answers without a turn |
                |---|---|---|---|---|---|---|
                """);
        for (int workers : WORKER_COUNTS) {
            List<Cost> plain = new ArrayList<>();
            List<Cost> turns = new ArrayList<>();
            for (int round = 0; round < rounds; round++) {
                plain.add(measure(workers, false, time));
                turns.add(measure(workers, true, time));
            }
            double plainMicros = Percentiles.of(plain, Cost::cpuMicros).median();
            double turnMicros = Percentiles.of(turns, Cost::cpuMicros).median();
            out.printf(
                    Locale.ROOT,
                    "| %,d | %,.0f | %.1f | %,.0f | %.1f | %.2f | %d |%n",
                    workers,
                    Percentiles.of(plain, Cost::permissionsPerSecond).median(),
                    plainMicros,
                    Percentiles.of(turns, Cost::permissionsPerSecond).median(),
                    turnMicros,
                    turnMicros / plainMicros,
                    turns.stream().mapToLong(Cost::otherAnswers).sum());
        }
    }

    /** Runs the workers for twice the given time. The first half, in which they connect, is not measured. */
    private Cost measure(int workers, boolean takesTurns, Duration time) throws InterruptedException {
        Load load = new Load(takesTurns);
        ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
        try {
            IntStream.range(0, workers).forEach(worker -> threads.execute(() -> load.runWorker(worker)));
            Thread.sleep(time);
            Duration cpuBefore = ProcessUsage.cpuTime(node.pid());
            long begin = System.nanoTime();
            load.permissions.set(0);
            load.otherAnswers.set(0);
            Thread.sleep(time);
            double cpuMicros = ProcessUsage.cpuTime(node.pid()).minus(cpuBefore).toNanos() / 1e3;
            long permissions = load.permissions.get();
            return new Cost(
                    permissions * 1e9 / (System.nanoTime() - begin), cpuMicros / permissions, load.otherAnswers.get());
        } finally {
            load.isRunning = false;
            threads.close();
        }
    }

    /** The workers of one measurement, and the counts of their answers. */
    private final class Load {
        final AtomicLong permissions = new AtomicLong();
        final AtomicLong otherAnswers = new AtomicLong();
        final boolean takesTurns;
        volatile boolean isRunning = true;

        Load(boolean takesTurns) {
            this.takesTurns = takesTurns;
        }

        void runWorker(int number) {
            String workerPath = StoresConfigJson.CHECK_PATH + "?worker=w" + number;
            try (SimpleHttpClient client = new SimpleHttpClient(node.httpAddress(), ANSWER_LIMIT)) {
                while (isRunning) {
                    TimedResponse response =
                            client.get(takesTurns ? workerPath + "&wait=3s" : StoresConfigJson.CHECK_PATH);
                    // Beyond its limits, a node answers a request for a turn like a plain check.
                    boolean isGranted = response.status() == 200
                            && (!takesTurns || response.body().contains("\"TurnReuseMillis\""));
                    (isGranted ? permissions : otherAnswers).incrementAndGet();
                    LockSupport.parkNanos(CHUNK_TIME.toNanos());
                }
                if (takesTurns) {
                    var _ = client.get(workerPath + "&done");
                }
            }
        }
    }
}
