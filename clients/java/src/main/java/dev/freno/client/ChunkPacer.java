package dev.freno.client;

import java.time.Duration;

/**
 * Computes the pauses between a job's chunks from the load of its stores. Up to a load of 0.5 the job runs at full
 * speed, then it pauses more and more, and above a load of 1 it stops. The replication lag thus settles near the
 * threshold, whereas refusals alone would let the lag overshoot.
 *
 * <p>Thread-safe. Remembers when a store was last overloaded.
 */
final class ChunkPacer {
    private static final double FULL_SPEED_UP_TO = 0.5;
    private static final double MIN_SPEED = 0.1;

    /**
     * The pause after a chunk grows with the chunk's duration, but only up to this duration. A job that takes longer
     * between two checks has probably done other work besides writing.
     */
    private static final long LONGEST_CHUNK_NANOS = Duration.ofSeconds(5).toNanos();

    /**
     * After an overload has cut a job's speed to 30%, the speed doubles at this interval. The gradual ramp is needed
     * because a replica that has caught up may still be slow, which its lag shows only after too much has been written.
     */
    private static final double DOUBLING_NANOS = Duration.ofMillis(800).toNanos();

    private static final double SLOWDOWN_FACTOR = 0.3;

    /** Overloads that are observed within this time of each other count as one, and slow the job only once. */
    private static final long SAME_OVERLOAD_NANOS = Duration.ofMillis(500).toNanos();

    private double speed = 1;
    private long busyNanos = System.nanoTime() - SAME_OVERLOAD_NANOS;

    /** Slows the job down, because a store is above its threshold or about to be. */
    void recordOverload() {
        recordOverload(System.nanoTime());
    }

    synchronized void recordOverload(long nowNanos) {
        if (nowNanos - busyNanos >= SAME_OVERLOAD_NANOS) {
            speed = Math.max(MIN_SPEED, dutyCycleAfterOverload(nowNanos) * SLOWDOWN_FACTOR);
        }
        busyNanos = nowNanos;
    }

    /** Records that an overload lasted until now, so that the job's speed only starts to recover from now. */
    synchronized void recordOverloadEnd() {
        busyNanos = System.nanoTime();
    }

    /** Returns the fraction of time, from 0.1 to 1, that the job may work while it ramps up after an overload. */
    synchronized double dutyCycleAfterOverload(long nowNanos) {
        return Math.min(1, speed * Math.pow(2, (nowNanos - busyNanos) / DOUBLING_NANOS));
    }

    /** Returns the pause to take after a chunk of the given duration, at the job's current speed. */
    long pauseNanos(long chunkNanos, double load) {
        return pauseNanos(chunkNanos, load, dutyCycleAfterOverload(System.nanoTime()));
    }

    /** Returns the fraction of time, from 0.1 to 1, that a job may work at the given store load. */
    static double dutyCycleAtLoad(double load) {
        return load <= FULL_SPEED_UP_TO ? 1 : Math.max(MIN_SPEED, (1 - load) / (1 - FULL_SPEED_UP_TO));
    }

    /** Returns the pause to take after a chunk of the given duration, or Long.MAX_VALUE if the load is above 1. */
    static long pauseNanos(long chunkNanos, double load, double speed) {
        if (load > 1) {
            return Long.MAX_VALUE;
        }
        double share = Math.min(dutyCycleAtLoad(load), speed);
        return (long) (Math.min(chunkNanos, LONGEST_CHUNK_NANOS) * (1 / share - 1));
    }
}
