package dev.freno.server.group;

import dev.freno.core.time.Moment;
import dev.freno.core.time.TimeSource;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;

/** The clocks of this machine, which a test can move forward, each separately. Thread-safe. */
public final class MovableMoments implements TimeSource {
    private final long startNanos = System.nanoTime();
    private final AtomicLong movedNanos = new AtomicLong();
    private final AtomicLong movedMillis = new AtomicLong();

    /** Moves the clock that measures how long something takes. */
    public void moveMonotonicClock(Duration forward) {
        movedNanos.addAndGet(forward.toNanos());
    }

    /** Moves the clock that has the time of day, as an administrator can. */
    public void moveWallClock(Duration forward) {
        movedMillis.addAndGet(forward.toMillis());
    }

    @Override
    public Moment now() {
        return new Moment(
                System.nanoTime() - startNanos + movedNanos.get(), System.currentTimeMillis() + movedMillis.get());
    }
}
