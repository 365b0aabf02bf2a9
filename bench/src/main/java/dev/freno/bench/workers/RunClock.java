package dev.freno.bench.workers;

import java.time.Duration;
import java.util.concurrent.locks.LockSupport;

/** The time of one run. Thread-safe. */
final class RunClock {
    private final long startNanos;
    private final double length;

    RunClock(Duration length) {
        this(Duration.ZERO, length);
    }

    /** Creates the clock of a run that starts after a delay. Until then, the time is negative. */
    RunClock(Duration delay, Duration length) {
        this.startNanos = System.nanoTime() + delay.toNanos();
        this.length = length.toNanos() / 1e9;
    }

    /** Returns the seconds since the start of the run. */
    double now() {
        return secondsAt(System.nanoTime());
    }

    double secondsAt(long nanoTime) {
        return (nanoTime - startNanos) / 1e9;
    }

    double secondsAtShare(double shareOfRun) {
        return shareOfRun * length;
    }

    boolean isRunning() {
        return now() < length;
    }

    /** Sleeps until this many seconds after the start, or until the end of the run if that is earlier. */
    void sleepUntil(double seconds) {
        double end = Math.min(seconds, length);
        while (now() < end) {
            LockSupport.parkNanos((long) ((end - now()) * 1e9));
        }
    }

    void sleep(double seconds) {
        sleepUntil(now() + seconds);
    }
}
