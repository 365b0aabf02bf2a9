package dev.freno.server.group;

import dev.freno.core.time.Moment;
import dev.freno.core.time.TimeSource;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;

/** The real monotonic clock and wall clock, each with an offset that a test can increase. Thread-safe. */
public final class MovableMoments implements TimeSource {
    private final long startNanos = System.nanoTime();
    private final AtomicLong movedNanos = new AtomicLong();
    private final AtomicLong movedMillis = new AtomicLong();

    /** Moves the monotonic clock forward, which measures durations such as timeouts. */
    public void moveMonotonicClock(Duration forward) {
        movedNanos.addAndGet(forward.toNanos());
    }

    /** Moves the wall clock forward, as if an administrator had changed the system time. */
    public void moveWallClock(Duration forward) {
        movedMillis.addAndGet(forward.toMillis());
    }

    @Override
    public Moment now() {
        return new Moment(
                System.nanoTime() - startNanos + movedNanos.get(), System.currentTimeMillis() + movedMillis.get());
    }
}
