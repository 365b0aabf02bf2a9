package dev.freno.bench.users;

import java.time.Duration;

/**
 * A strategy for pacing the bulk job, such as a fixed sleep or waiting for freno's permission.
 *
 * @param name the label in tables and charts
 * @param pause the wait before each chunk
 */
public record JobPacing(String name, PacingKind kind, PauseBeforeChunk pause) {
    /** The benchmark's baseline, in which no bulk job runs. Every pacing strategy is compared with it. */
    public static final JobPacing NO_JOB = new JobPacing("no job", PacingKind.NO_JOB, _ -> {});

    /**
     * The categories of strategies for pacing the bulk job, which the benchmark's report and charts show differently.
     */
    public enum PacingKind {
        NO_JOB,
        FIXED_SLEEP,
        BUSY,
        OTHER
    }

    /** Blocks until the bulk job may start its next chunk. */
    @FunctionalInterface
    public interface PauseBeforeChunk {
        void awaitNextChunk(Duration lastChunk) throws InterruptedException;
    }

    /** Returns a pacing that sleeps for a fixed number of milliseconds before each chunk; 0 means no pause. */
    public static JobPacing fixedSleep(int millis) {
        return new JobPacing(
                millis == 0 ? "no pause" : "sleep " + millis + " ms",
                PacingKind.FIXED_SLEEP,
                _ -> Thread.sleep(millis));
    }

    @Override
    public String toString() {
        return name;
    }
}
