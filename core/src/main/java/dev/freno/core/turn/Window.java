package dev.freno.core.turn;

import dev.freno.core.backlog.UsualDelay;

/**
 * A limit on the turns in flight, like TCP's congestion window. Each app has one, and the store one for all apps. Whenever
 * the replicas have applied turns, the window moves towards the size at which their delay would have met the
 * {@link Target} (Little's law):
 *
 * <pre>
 * rate   = turns that were queued on the replicas / their delay
 * wanted = rate * (run time of a turn + target delay)
 * </pre>
 *
 * <p>Above the target delay, the window shrinks to the wanted size within one round, which is a turn plus its delay.
 * Otherwise it grows, to at most twice the turns in use. Its mode sets the target and the pace:
 *
 * <ol>
 *   <li>{@code STARTING}, until the replicas first show a queue: the window begins with two turns, and doubles in each round.
 *   <li>{@code HOLDING}, for two thresholds after each queue: the window grows by an eighth in a round.
 *   <li>{@code PROBING}, afterwards: the window risks twice the queue, and may double in a round.
 * </ol>
 */
final class Window {
    private enum Mode {
        STARTING,
        HOLDING,
        PROBING
    }

    static final double INITIAL_SIZE = 2;

    /**
     * A window is at most this multiple of its use, which bounds the overshoot if chunks suddenly get costly.
     * Scene: {@code freeChunksDoNotInflateTheWindowWithoutBound}.
     */
    private static final double MAX_GROWTH = 2;

    /** For each applied turn. Scene: {@code replicaWhoseSpeedFluctuatesStaysBelowTheThreshold}. */
    private static final double GROWTH_WHILE_HOLDING = 0.125;

    /** Equal chunks vary in duration, so a chunk that takes up to 50 % longer than usual still counts as one turn. */
    private static final double CHUNK_TOLERANCE = 1.5;

    private final Pacer pacer = new Pacer();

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
        /**
         * Returns whether a whole queue was applied at once, as at each beat of a rare heartbeat on an idle replica.
         * Scene: {@code rareHeartbeatsDoNotSlowAJob}.
         */
        boolean hasCaughtUp() {
            return chunkTime > 0 && turns >= queued && turns >= 0.7 * inFlight;
        }

        /**
         * Returns whether the turns have only waited for a rare heartbeat, which itself met no queue. The end of a burst
         * looks the same, so a delay near the threshold always counts as a queue.
         * Scene: {@code rareHeartbeatsDoNotSlowAJobWithLongChunks}.
         */
        boolean hasAwaitedHeartbeat(Target target) {
            boolean hasLagDropped = delay - lag > UsualDelay.RESOLUTION && !target.showsQueue(lag);
            return chunkTime > 0 && turns >= queued && hasLagDropped && delay < target.probingDelay();
        }

        /**
         * Returns the applied turns a second, if no backlog shows whether the chunks commit early or late in a turn.
         * Scene: {@code workersThatComputeBetweenChunksOvershootLittleWithoutByteCounts}.
         */
        double rateWithoutBacklog() {
            double sinceEnd = queued / delay;
            return chunkTime > 0 && inFlight > INITIAL_SIZE
                    ? Math.min(sinceEnd, inFlight / (runTime + delay))
                    : sinceEnd;
        }
    }

    private Mode mode(double now) {
        if (isHolding(now)) {
            return Mode.HOLDING;
        }
        return Double.isFinite(busyUntil) ? Mode.PROBING : Mode.STARTING;
    }

    boolean isHolding(double now) {
        return now < busyUntil;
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
     * Scene: {@code longerChunksDoNotUseTheWindowOfShortChunks}.
     */
    boolean hasRoom(int inFlight, double chunkTime, double now) {
        double weight = provenChunkTime == 0 ? 1 : Math.max(1, chunkTime / (CHUNK_TOLERANCE * provenChunkTime));
        return weight * inFlight < Math.round(size) && (inFlight == 0 || pacer.isGrantDue(now));
    }

    void recordGrant(double now) {
        pacer.recordGrant(now);
    }

    /**
     * Lets the window double again, because the supposed queue has turned out to be a higher usual delay.
     * Scene: {@code lagThatOthersBeginToCauseBecomesTheUsualDelay}.
     */
    void restart() {
        busyUntil = Double.NEGATIVE_INFINITY;
    }

    /** @param delayByBacklog shows a queue earlier than the delay of a turn that has committed long before its end */
    void adjust(Applied applied, Target target, double delayByBacklog, double now) {
        boolean isLong = target.isLongTurn(applied.runTime);
        // Long turns can appear to be applied all at once, even on a busy replica.
        // Scene: workersThatComputeBetweenChunksDoNotWriteInBursts.
        boolean hidesQueue = isLong && target.showsQueue(delayByBacklog);
        boolean hasCaughtUp = applied.hasCaughtUp() && !hidesQueue;
        // At the start, the backlog may rest on a speed that the replica has yet to disprove.
        double delay =
                mode(now) == Mode.STARTING || hasCaughtUp ? applied.delay : Math.max(applied.delay, delayByBacklog);
        boolean wasIdle = isLong && !hidesQueue && applied.hasAwaitedHeartbeat(target);
        busyUntil = target.extendBusyPeriod(busyUntil, wasIdle ? applied.lag : delay, now);
        Mode mode = mode(now);
        targetDelay = mode == Mode.HOLDING ? target.delay() : target.probingDelay();
        recordChunkTime(applied, delay <= targetDelay);

        double rate = isLong && delayByBacklog == 0 ? applied.rateWithoutBacklog() : applied.queued / delay;
        size = Math.max(1, nextSize(mode, applied, rate, delay, target, hasCaughtUp));

        double roundTime =
                mode == Mode.STARTING ? applied.runTime / MAX_GROWTH : applied.runTime + Math.min(delay, targetDelay);
        pacer.spreadGrants(size, roundTime, applied.runTime, target);
    }

    private void recordChunkTime(Applied applied, boolean hasMetTarget) {
        if (provenChunkTime == 0) {
            provenChunkTime = applied.chunkTime;
        } else if (hasMetTarget) {
            // Short chunks lower the average slowly, so a job that has both short and long chunks is not slowed.
            // Scene: occasionalLongChunksDoNotSlowAJobWhileTheReplicaKeepsUp.
            double gain = Math.min(1, applied.turns / size) / (applied.chunkTime < provenChunkTime ? 4 : 1);
            provenChunkTime += gain * (applied.chunkTime - provenChunkTime);
        }
    }

    private double nextSize(Mode mode, Applied applied, double rate, double delay, Target target, boolean hasCaughtUp) {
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
        // Scene: workersWithLongTurnsKeepTheLagLow.
        double growth = applied.turns
                * (mode == Mode.HOLDING && !hasCaughtUp ? GROWTH_WHILE_HOLDING : 1)
                * Math.min(1, (mode == Mode.HOLDING ? 1 : MAX_GROWTH) * targetDelay / applied.runTime);
        return Math.clamp(wanted, size, Math.min(size + growth, useLimit));
    }
}
