package dev.freno.server.http.wire;

import java.util.concurrent.atomic.AtomicLong;

/**
 * A memory budget for the response bodies that clients have not read yet, over all connections. A report can have
 * megabytes, so a few dozen clients that do not read could exhaust the heap. Small bodies have a separate budget,
 * because one HTTP/2 connection can request a hundred of them. Thread-safe.
 */
public final class ResponseMemoryBudget {
    /**
     * The memory limit for response bodies that clients have not read yet, in bytes. It applies to large and to small
     * bodies separately.
     */
    static final long MAX_BYTES = 32L << 20;

    /** The largest response body that is charged to the budget for small bodies, in bytes. */
    static final int MAX_SMALL_BODY_BYTES = 64 << 10;

    private final AtomicLong large = new AtomicLong();
    private final AtomicLong small = new AtomicLong();

    /**
     * Reserves memory for a response body, or returns false if the budget is exhausted. Each successful reservation
     * must be released exactly once, with {@link #release}.
     */
    public boolean tryReserve(int size) {
        AtomicLong reserved = reservedBytesCounterFor(size);
        long after = reserved.addAndGet(size);
        if (after > MAX_BYTES && after > size) {
            reserved.addAndGet(-size);
            return false;
        }
        return true;
    }

    public void release(int size) {
        reservedBytesCounterFor(size).addAndGet(-size);
    }

    private AtomicLong reservedBytesCounterFor(int size) {
        return size > MAX_SMALL_BODY_BYTES ? large : small;
    }

    public long reservedBytes() {
        return large.get() + small.get();
    }
}
