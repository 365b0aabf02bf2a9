package dev.freno.server.net;

import java.util.concurrent.atomic.AtomicLong;

/** A shared limit on the total number of bytes that concurrent HTTP responses may hold in memory. Thread-safe. */
public final class ByteBudget {
    private final long max;
    private final AtomicLong taken = new AtomicLong();

    public ByteBudget(long max) {
        this.max = max;
    }

    /**
     * Reserves this many bytes and returns true, or reserves nothing and returns false if the limit would be exceeded.
     */
    public boolean tryTake(int bytes) {
        if (taken.addAndGet(bytes) <= max) {
            return true;
        }
        giveBack(bytes);
        return false;
    }

    public void giveBack(long bytes) {
        taken.addAndGet(-bytes);
    }

    long taken() {
        return taken.get();
    }
}
