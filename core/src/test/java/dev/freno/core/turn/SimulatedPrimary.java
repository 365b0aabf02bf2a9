package dev.freno.core.turn;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.DoubleUnaryOperator;

/**
 * A primary whose disk serves the application and the jobs in the order of their arrival. The application has a bounded
 * pool of connections, so its further requests queue where freno cannot see them.
 */
final class SimulatedPrimary {
    private static final double DISK_TIME_OF_REQUEST = 0.01;

    int poolSize = 16;
    /** By time: the application's requests a second. The disk serves 100. */
    DoubleUnaryOperator requestRate = _ -> 35;
    /** For how long a request keeps its connection after its statement. The active sessions of an exhausted pool then vary. */
    double idleTimeOfRequest;
    /** The share of a chunk's time for which the chunk needs the disk. */
    double diskShareOfChunk = 0.25;

    double measureWaitFrom;
    int activeSessions;

    private final SimulatedTime time;
    private final Deque<Double> queuedRequests = new ArrayDeque<>();
    private int usedConnections;
    private double diskFreeAt = Double.NEGATIVE_INFINITY;
    private double longestWait;

    SimulatedPrimary(SimulatedTime time) {
        this.time = time;
        time.after(0, this::receiveRequest);
    }

    /** Lets another session occupy the disk again and again, each time for {@code holdTime}. */
    void stall(double from, double until, double holdTime) {
        if (from < until) {
            time.after(from - time.now, () -> useDisk(holdTime, () -> stall(time.now, until, holdTime)));
        }
    }

    /** Returns the longest time from the arrival of a request until its answer, or until now if it still queues. */
    double longestWait() {
        return Math.max(longestWait, queuedRequests.isEmpty() ? 0 : time.now - queuedRequests.element());
    }

    boolean isOverloaded() {
        return !queuedRequests.isEmpty();
    }

    void runChunk(double duration, Runnable afterCommit) {
        useDisk(diskShareOfChunk * duration, () -> time.after((1 - diskShareOfChunk) * duration, afterCommit));
    }

    private void useDisk(double seconds, Runnable afterwards) {
        diskFreeAt = Math.max(diskFreeAt, time.now) + seconds;
        time.after(diskFreeAt - time.now, afterwards);
    }

    private void receiveRequest() {
        queuedRequests.add(time.now);
        serveRequest();
        time.after(time.random.nextExponential() / requestRate.applyAsDouble(time.now), this::receiveRequest);
    }

    private void serveRequest() {
        if (usedConnections == poolSize || queuedRequests.isEmpty()) {
            return;
        }
        double arrivedAt = queuedRequests.remove();
        usedConnections++;
        activeSessions++;
        useDisk(time.jitter(DISK_TIME_OF_REQUEST, 0.5), () -> {
            activeSessions--;
            longestWait = time.now < measureWaitFrom ? 0 : Math.max(longestWait, time.now - arrivedAt);
            time.after(idleTimeOfRequest * time.random.nextExponential(), () -> {
                usedConnections--;
                serveRequest();
            });
        });
    }
}
