package dev.freno.server.net;

import java.time.Duration;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Limits the number of concurrent database logins. A login costs a hundred times the CPU of a probe, in freno and on
 * the server, so a thousand simultaneous logins would mostly time out and start over. Each timeout halves the limit,
 * and every other login raises it by one. Thread-safe.
 *
 * <p>A socket enters the queue only after its TCP connection is open, so unreachable hosts delay no other login.
 */
public final class LoginQueue {
    /** The login queue for sockets that the current thread connects. If this value is not bound, logins do not wait. */
    public static final ScopedValue<LoginQueue> CURRENT = ScopedValue.newInstance();

    static final int MAX_SLOTS = 32;
    static final int MIN_SLOTS = 4;

    /**
     * The longest wait for a slot in the login queue, since hanging servers may hold all slots. It is below MySQL's
     * {@code connect_timeout} of ten seconds, after which the server drops a client that has not logged in.
     */
    private static final Duration MAX_WAIT = Duration.ofSeconds(8);

    private final ReentrantLock lock = new ReentrantLock();
    private final Condition slotFreed = lock.newCondition();
    private final Duration maxWait;
    private int slots = MAX_SLOTS;
    private int taken;

    public LoginQueue() {
        this(MAX_WAIT);
    }

    LoginQueue(Duration maxWait) {
        this.maxWait = maxWait;
    }

    /**
     * Waits for a login slot, which {@link #releaseSlot} must release. After the maximum wait, proceeds even without a free
     * slot.
     */
    void acquireSlot() {
        lock.lock();
        try {
            long left = maxWait.toNanos();
            while (taken >= slots && left > 0) {
                left = slotFreed.awaitNanos(left);
            }
        } catch (InterruptedException over) {
            Thread.currentThread().interrupt();
        } finally {
            taken++;
            lock.unlock();
        }
    }

    /**
     * Releases a login slot. Halves the limit on concurrent logins if this login has timed out, and otherwise raises it
     * by one.
     */
    void releaseSlot(boolean timedOut) {
        lock.lock();
        try {
            taken--;
            slots = timedOut ? Math.max(MIN_SLOTS, slots / 2) : Math.min(MAX_SLOTS, slots + 1);
            // Wake two waiters: one for the released slot, and one for the slot that a higher limit adds.
            slotFreed.signal();
            slotFreed.signal();
        } finally {
            lock.unlock();
        }
    }
}
