package dev.freno.server.trials;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.locks.LockSupport;

/**
 * The periods in which this JVM did not run, as during a garbage collection or while the machine was frozen. Instants
 * are values of {@link System#nanoTime()}. Thread-safe.
 */
final class JvmPauses {
    private static final Duration SAMPLE_INTERVAL = Duration.ofMillis(10);
    /** A shorter gap between two samples is ordinary scheduling, and counts as running time. */
    private static final Duration SHORTEST_PAUSE = Duration.ofMillis(100);

    private final ConcurrentSkipListMap<Long, Long> endByStart = new ConcurrentSkipListMap<>();

    /** Samples the clock until the calling thread is interrupted. */
    void watch() {
        long previousNanos = System.nanoTime();
        while (!Thread.currentThread().isInterrupted()) {
            LockSupport.parkNanos(SAMPLE_INTERVAL.toNanos());
            long nowNanos = System.nanoTime();
            recordGap(previousNanos, nowNanos);
            previousNanos = nowNanos;
        }
    }

    void recordGap(long startNanos, long endNanos) {
        if (endNanos - startNanos >= SHORTEST_PAUSE.toNanos()) {
            endByStart.put(startNanos, endNanos);
        }
    }

    /** Returns the instant from which the JVM ran for the given time until {@code untilNanos}, pauses not counted. */
    long subtractRunningTime(long untilNanos, Duration runningTime) {
        long fromNanos = untilNanos - runningTime.toNanos();
        for (Map.Entry<Long, Long> pause :
                endByStart.headMap(untilNanos).descendingMap().entrySet()) {
            if (pause.getValue() > fromNanos) {
                fromNanos -= Math.min(pause.getValue(), untilNanos) - pause.getKey();
            }
        }
        return fromNanos;
    }
}
