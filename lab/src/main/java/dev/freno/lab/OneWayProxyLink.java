package dev.freno.lab;

import java.time.Duration;
import java.util.concurrent.TimeUnit;

/** One direction of traffic through a {@link FaultProxy}, with the faults that apply to it. Thread-safe. */
public final class OneWayProxyLink {
    /** A connection that was idle or late may send the bytes of this much time at once. */
    private static final long MAX_CATCH_UP_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    private volatile boolean dropping;
    private boolean isBlocked;
    private long delayNanos;
    private long bytesPerSecond = Long.MAX_VALUE;

    OneWayProxyLink() {}

    synchronized void clearFaults() {
        isBlocked = false;
        dropping = false;
        delayNanos = 0;
        limitBandwidth(Long.MAX_VALUE);
    }

    /**
     * Simulates an unplugged network cable in this direction of the proxy: data, disconnects and new connections are
     * held back, and neither side gets an error.
     */
    public synchronized void blockTraffic() {
        isBlocked = true;
    }

    /** Makes the proxy discard all bytes sent in this direction. A connection that has lost bytes never recovers. */
    public void dropTraffic() {
        dropping = true;
    }

    /** Makes the proxy delay all bytes sent in this direction. A delay of zero removes the added latency. */
    public synchronized void setLatency(Duration delay) {
        delayNanos = delay.toNanos();
    }

    /** Limits the bandwidth of each connection to the given positive number of bytes per second. */
    public synchronized void limitBandwidth(long bytes) {
        bytesPerSecond = bytes;
        notifyAll();
    }

    boolean isDroppingTraffic() {
        return dropping;
    }

    /**
     * Blocks until the proxy may forward bytes that it received at the given {@link System#nanoTime()}: the injected
     * latency has passed, and the traffic is not held back by {@link #blockTraffic}.
     */
    synchronized void waitUntilUnblockedAndDelayed(long arrivedNanos) throws InterruptedException {
        while (isBlocked || arrivedNanos + delayNanos > System.nanoTime()) {
            if (isBlocked) {
                wait();
            } else {
                TimeUnit.NANOSECONDS.timedWait(this, arrivedNanos + delayNanos - System.nanoTime());
            }
        }
    }

    /**
     * Simulates the proxy's bandwidth limit by blocking for as long as the given number of bytes would take to
     * transfer. Changing the limit ends the wait early.
     *
     * @param startNanos when the transfer was due to start. Counting from the present instead would lose bandwidth
     *     whenever a wait ends late
     * @return when the transfer was due to end
     */
    synchronized long awaitBandwidthLimit(int bytes, long startNanos) throws InterruptedException {
        long limit = bytesPerSecond;
        long endNanos = Math.max(startNanos, System.nanoTime() - MAX_CATCH_UP_NANOS) + bytes * 1_000_000_000L / limit;
        while (limit == bytesPerSecond && endNanos > System.nanoTime()) {
            TimeUnit.NANOSECONDS.timedWait(this, endNanos - System.nanoTime());
        }
        return Math.min(endNanos, System.nanoTime());
    }
}
