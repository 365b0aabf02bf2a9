package dev.freno.server.net;

import java.time.Duration;

/** A pause between attempts that doubles with each failure, up to a limit. Thread-safe. */
public final class Backoff {
    /** The pause after the last failure; 0 if nothing has failed since the last {@link #reset}. */
    private long pauseNanos;

    private long failedNanos;
    private boolean isPauseCancelled;

    /** The pause after the first failure, and the longest pause. */
    public record Pauses(Duration first, Duration longest) {}

    public synchronized boolean isDue(long nowNanos) {
        return pauseNanos == 0 || isPauseCancelled || nowNanos - failedNanos >= pauseNanos;
    }

    /** Doubles the pause within the given limits, and starts it at the given instant. */
    public synchronized void recordFailure(long atNanos, Pauses pauses) {
        pauseNanos = Math.clamp(2 * pauseNanos, pauses.first.toNanos(), pauses.longest.toNanos());
        restartPause(atNanos);
    }

    /** Starts the pause again without doubling it, so that other threads wait while one thread makes its attempt. */
    public synchronized void restartPause(long atNanos) {
        failedNanos = atNanos;
        isPauseCancelled = false;
    }

    /** Allows an attempt at once. If that attempt fails, too, the pause continues to grow from its present length. */
    public synchronized void cancelPause() {
        isPauseCancelled = true;
    }

    public synchronized void reset() {
        pauseNanos = 0;
    }

    public synchronized long pauseNanos() {
        return pauseNanos;
    }

    /** Returns whether the last failure since a {@link #reset} was at this instant or later. */
    public synchronized boolean hasFailedSince(long nanos) {
        return pauseNanos != 0 && failedNanos - nanos >= 0;
    }
}
