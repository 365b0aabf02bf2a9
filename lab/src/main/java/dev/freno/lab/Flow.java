package dev.freno.lab;

import java.time.Duration;
import java.util.concurrent.TimeUnit;

/** One direction of traffic through a {@link FaultProxy}, with the faults that apply to it. Thread-safe. */
public final class Flow {
    private volatile boolean dropping;
    private boolean held;
    private long delayNanos;
    private long bytesPerSecond = Long.MAX_VALUE;

    Flow() {}

    synchronized void heal() {
        held = false;
        dropping = false;
        delayNanos = 0;
        limit(Long.MAX_VALUE);
    }

    /** Silently holds back all bytes, ends of streams and new connections, as if the network cable were unplugged. */
    public synchronized void hang() {
        held = true;
    }

    /** Discards all bytes in this direction. A connection that has lost bytes never recovers. */
    public void drop() {
        dropping = true;
    }

    /** Adds latency to all bytes in this direction. A delay of zero removes the latency. */
    public synchronized void delay(Duration delay) {
        delayNanos = delay.toNanos();
    }

    /** Limits the bandwidth of each connection to the given positive number of bytes per second. */
    public synchronized void limit(long bytes) {
        bytesPerSecond = bytes;
        notifyAll();
    }

    boolean isDropping() {
        return dropping;
    }

    /** Blocks until bytes that arrived at this {@link System#nanoTime()} may be forwarded, given any hang or delay. */
    synchronized void awaitPassage(long arrivedNanos) throws InterruptedException {
        while (held || arrivedNanos + delayNanos > System.nanoTime()) {
            if (held) {
                wait();
            } else {
                TimeUnit.NANOSECONDS.timedWait(this, arrivedNanos + delayNanos - System.nanoTime());
            }
        }
    }

    /** Blocks for the time that these bytes take at the bandwidth limit. Changing the limit ends the wait early. */
    synchronized void awaitTransport(int bytes) throws InterruptedException {
        long start = System.nanoTime();
        long limit = bytesPerSecond;
        long nanos = limit == Long.MAX_VALUE ? 0 : bytes * 1_000_000_000L / limit;
        while (limit == bytesPerSecond && start + nanos > System.nanoTime()) {
            TimeUnit.NANOSECONDS.timedWait(this, start + nanos - System.nanoTime());
        }
    }
}
