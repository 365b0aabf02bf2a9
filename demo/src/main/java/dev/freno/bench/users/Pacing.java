package dev.freno.bench.users;

import java.time.Duration;

/**
 * A strategy for pacing the bulk job, such as a fixed sleep or waiting for freno's permission.
 *
 * @param name the label in tables and charts
 * @param pause the wait before each chunk
 */
public record Pacing(String name, Kind kind, Pause pause) {
    /** The benchmark's baseline, in which no bulk job runs. Every pacing strategy is compared with it. */
    public static final Pacing NO_JOB = new Pacing("no job", Kind.NO_JOB, _ -> {});

    /**
     * The categories of strategies for pacing the bulk job, which the benchmark's report and charts show differently.
     */
    public enum Kind {
        NO_JOB,
        FIXED_SLEEP,
        BUSY,
        OTHER
    }

    /** Blocks until the bulk job may start its next chunk. */
    @FunctionalInterface
    public interface Pause {
        void awaitNextChunk(Duration lastChunk) throws InterruptedException;
    }

    /** Returns a pacing that sleeps for a fixed number of milliseconds before each chunk; 0 means no pause. */
    public static Pacing fixedSleep(int millis) {
        return new Pacing(
                millis == 0 ? "no pause" : "sleep " + millis + " ms", Kind.FIXED_SLEEP, _ -> Thread.sleep(millis));
    }

    @Override
    public String toString() {
        return name;
    }
}
