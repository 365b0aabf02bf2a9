package dev.freno.core.turn;

import dev.freno.core.backlog.UsualDelay;

/**
 * The delay that a window aims at.
 *
 * @param headroom where the target lies between the usual delay (0) and the threshold (1)
 */
record Target(double usualDelay, double threshold, double headroom) {
    /** The lag is measured to about a tenth of the threshold, so a smaller rise of the delay shows no queue. */
    private static final double NOISE = 0.1;

    /** For this many thresholds after a delay has shown a queue, the replicas count as busy. */
    private static final double QUEUE_MEMORY = 2;

    double delay() {
        return usualDelay + allowedQueue();
    }

    /** Returns the higher delay that a window may risk while the replicas show no queue. */
    double probingDelay() {
        return delay() + allowedQueue();
    }

    /** Returns whether turns run for so long that a queue can come and go during one turn. */
    boolean isLongTurn(double runTime) {
        return runTime > usualDelay + threshold / 4;
    }

    private double allowedQueue() {
        return headroom * Math.max(threshold - usualDelay, NOISE * threshold);
    }

    /** Returns until when the replicas count as busy, after a turn with this delay. */
    double extendBusyPeriod(double busyUntil, double delay, double now) {
        return showsQueue(delay) ? now + QUEUE_MEMORY * threshold : busyUntil;
    }

    boolean showsQueue(double delay) {
        double noise = Math.max(NOISE * threshold, UsualDelay.RESOLUTION);
        return delay - usualDelay > Math.max(noise, allowedQueue() / 2);
    }
}
