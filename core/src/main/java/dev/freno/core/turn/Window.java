package dev.freno.core.turn;

import dev.freno.core.backlog.UsualDelay;

/** A limit on the turns in flight, like TCP's congestion window. Each app has one, and the store one for all apps. */
final class Window {
    private enum Mode {
        /** No queue has shown on the replicas so far, so the window doubles in each round. */
        STARTING,
        /** The replicas have a queue, so the window aims at its target, and grows slowly. */
        HOLDING,
        /** The replicas have had no queue for a while, so the window aims above its target, and grows quickly. */
        PROBING
    }

    static final double INITIAL_SIZE = 2;

    /** A window is at most this multiple of its use, which bounds the overshoot if chunks suddenly get costly. */
    private static final double MAX_GROWTH = 2;

    /** A busy replica's speed fluctuates, so its window grows by at most this much for each applied turn. */
    private static final double GROWTH_WHILE_HOLDING = 0.125;

    /** Equal chunks vary in duration, so a chunk that takes up to 50 % longer than usual still counts as one turn. */
    private static final double CHUNK_TOLERANCE = 1.5;

    private final Pacer pacer = new Pacer();

    private Mode mode = Mode.STARTING;
    private double size = INITIAL_SIZE;
    private double targetDelay;
    /** The chunk time with which the window has reached its size. */
    private double provenChunkTime;

    private double busyUntil = Double.NEGATIVE_INFINITY;

    /**
     * The turns that one probe has found applied. Only the last of these turns is measured, because the earlier turns
     * have also waited for the probe.
     *
     * @param inFlight the turns in flight before this probe
     * @param queued the ended turns that were not yet applied when the last turn ended, including that turn
     * @param runTime for how long the app's turns usually run
     * @param chunkTime the mean time of one chunk in these turns; 0 if their workers never end a turn
     * @param lag the age of the newest position or heartbeat that the replicas have applied
     */
    record Applied(int turns, int inFlight, int queued, double runTime, double chunkTime, double delay, double lag) {
        /** Returns whether a whole queue was applied at once, as at each beat of a rare heartbeat on an idle replica. */
        boolean hasCaughtUp() {
            return chunkTime > 0 && turns >= queued && turns >= 0.7 * inFlight;
        }

        /**
         * Returns whether the turns have only waited for a rare heartbeat, which itself met no queue. The end of a burst
         * looks the same, so a delay near the threshold always counts as a queue.
         */
        boolean hasAwaitedHeartbeat(Target target) {
            boolean hasLagDropped = delay - lag > UsualDelay.RESOLUTION && !target.showsQueue(lag);
            return chunkTime > 0 && turns >= queued && hasLagDropped && delay < target.probingDelay();
        }

        /** Returns the applied turns a second, if no backlog shows whether the chunks commit early or late in a turn. */
        double rateWithoutBacklog() {
            double sinceEnd = queued / delay;
            return chunkTime > 0 && inFlight > INITIAL_SIZE
                    ? Math.min(sinceEnd, inFlight / (runTime + delay))
                    : sinceEnd;
        }
    }

    double size() {
        return size;
    }

    /** Returns 0 until a turn has been applied. */
    double targetDelay() {
        return targetDelay;
    }

    /**
     * A statement has the same size in the binary log whatever it costs, so the backlog can miss heavier chunks. Turns
     * whose chunks take much longer than before therefore count as several.
     */
    boolean hasRoom(int inFlight, double chunkTime, double now) {
        double weight = provenChunkTime == 0 ? 1 : Math.max(1, chunkTime / (CHUNK_TOLERANCE * provenChunkTime));
        return weight * inFlight < Math.round(size) && (inFlight == 0 || pacer.isGrantDue(now));
    }

    void recordGrant(double now) {
        pacer.recordGrant(now);
    }

    /** Lets the window double again, because the supposed queue has turned out to be a higher usual delay. */
    void restart() {
        mode = Mode.STARTING;
        busyUntil = Double.NEGATIVE_INFINITY;
    }

    /** @param delayByBacklog shows a queue earlier than the delay of a turn that has committed long before its end */
    void adjust(Applied applied, Target target, double delayByBacklog, double now) {
        boolean isLong = target.isLongTurn(applied.runTime);
        // Long turns can appear to be applied all at once, even on a busy replica.
        boolean hidesQueue = isLong && target.showsQueue(delayByBacklog);
        boolean hasCaughtUp = applied.hasCaughtUp() && !hidesQueue;
        // At the start, the backlog may rest on a speed that the replica has yet to disprove.
        double delay = mode == Mode.STARTING || hasCaughtUp ? applied.delay : Math.max(applied.delay, delayByBacklog);
        boolean wasIdle = isLong && !hidesQueue && applied.hasAwaitedHeartbeat(target);
        busyUntil = target.extendBusyPeriod(busyUntil, wasIdle ? applied.lag : delay, now);
        if (now < busyUntil) {
            mode = Mode.HOLDING;
        } else if (mode == Mode.HOLDING) {
            mode = Mode.PROBING;
        }
        targetDelay = mode == Mode.HOLDING ? target.delay() : target.probingDelay();
        recordChunkTime(applied, delay <= targetDelay);

        double rate = isLong && delayByBacklog == 0 ? applied.rateWithoutBacklog() : applied.queued / delay;
        size = Math.max(1, nextSize(applied, rate, delay, target, hasCaughtUp));

        double roundTime =
                mode == Mode.STARTING ? applied.runTime / MAX_GROWTH : applied.runTime + Math.min(delay, targetDelay);
        pacer.spreadGrants(size, roundTime, applied.runTime, target);
    }

    private void recordChunkTime(Applied applied, boolean hasMetTarget) {
        if (provenChunkTime == 0) {
            provenChunkTime = applied.chunkTime;
        } else if (hasMetTarget) {
            // Short chunks lower the average slowly, so a job that has both short and long chunks is not slowed.
            double gain = Math.min(1, applied.turns / size) / (applied.chunkTime < provenChunkTime ? 4 : 1);
            provenChunkTime += gain * (applied.chunkTime - provenChunkTime);
        }
    }

    /**
     * Moves towards the size at which the delay would have met the target: the rate at which turns were applied, times
     * the wanted time in flight (Little's law).
     */
    private double nextSize(Applied applied, double rate, double delay, Target target, boolean hasCaughtUp) {
        double wanted = rate * (applied.runTime + targetDelay);
        double useLimit = MAX_GROWTH * applied.inFlight;
        // A replica that has caught up was idle for a part of the delay, so fewer turns would hardly shorten the delay.
        if (delay > (hasCaughtUp ? target.probingDelay() : targetDelay)) {
            return size - Math.max(0, size - wanted) * applied.turns / applied.inFlight;
        }
        if (size > useLimit) {
            return size - (size - useLimit) * applied.turns / size / 2;
        }
        if (mode == Mode.STARTING) {
            // A distant replica leaves little headroom to grow by.
            return Math.clamp(
                    Math.max(wanted, MAX_GROWTH * applied.queued), size, Math.min(size + applied.turns, useLimit));
        }
        // The effect of further long turns shows only when they write, so their window grows more slowly.
        double growth = applied.turns
                * (mode == Mode.HOLDING && !hasCaughtUp ? GROWTH_WHILE_HOLDING : 1)
                * Math.min(1, (mode == Mode.HOLDING ? 1 : MAX_GROWTH) * targetDelay / applied.runTime);
        return Math.clamp(wanted, size, Math.min(size + growth, useLimit));
    }
}
