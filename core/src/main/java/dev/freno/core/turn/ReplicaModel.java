package dev.freno.core.turn;

import dev.freno.core.backlog.UsualDelay;

/** The state of a store's slowest replica, as far as it concerns the turns of all apps. */
final class ReplicaModel {
    /** The longest reuse of a turn. A pause must reach each worker within a quarter of a second. */
    private static final double MAX_REUSE = 0.15;

    /** A turn is reused for only this share of the room below the threshold, because its next chunks may be heavy. */
    private static final double REUSE_OF_ROOM = 0.05;

    /** Several workers that are held back divide that share. Scene: {@code wideTableAfterANarrowOneOvershootsLittle}. */
    private static final int MAX_REUSE_DIVISOR = 2;

    /** Measured from the ends of turns, because a store without byte counts has no backlog to take it from. */
    private UsualDelay usualDelay = new UsualDelay();

    private double lag;
    /** 0 while no replica is measured. */
    private double threshold;

    private double backlogFill;
    private double appliedAt;
    private double peakQueueTime;
    private double drainUntil = Double.NEGATIVE_INFINITY;

    void recordLag(double latestLag, double lagThreshold, double fill) {
        lag = latestLag;
        threshold = lagThreshold;
        backlogFill = fill;
        peakQueueTime = Math.max(peakQueueTime, queueTime());
    }

    void recordNoReplicas() {
        threshold = 0;
    }

    /**
     * Records the delay of a turn, and returns whether the usual delay has clearly risen.
     *
     * @param isSaturated whether workers wait for the replicas, which must then drain from time to time
     */
    boolean recordDelay(double delay, boolean isSaturated, double now) {
        appliedAt = now;
        double before = usualDelay.seconds();
        double drainTime = usualDelay.record(delay, threshold, now);
        if (isSaturated) {
            drainUntil = Math.max(drainUntil, now + drainTime);
        }
        return usualDelay.seconds() - before > Shares.APP_HEADROOM * threshold;
    }

    /** Shortens a drain, because the replicas have no turn left to apply. */
    void recordAllTurnsApplied(double now) {
        drainUntil = Math.min(drainUntil, now + Pacer.MAX_IDLE_PAUSE);
    }

    /**
     * The usual delay includes the time to apply one chunk, so it does not hold for the next job. A turn that writes
     * nothing even has no delay beside a distant replica, whose distance would then count as the next job's queue.
     * Scene: {@code turnWithoutWritesLetsTheNextJobSpeedUpBesideADistantReplica}.
     *
     * @param startsAlone whether a new job starts while no turn is in flight, so that its first turn meets no queue
     */
    void forgetUsualDelayIfIdle(boolean startsAlone, double now) {
        if (startsAlone || now - appliedAt > Math.min(threshold, AppTurns.IDLE_SECONDS) + lag) {
            usualDelay = new UsualDelay();
        }
    }

    boolean isMeasured() {
        return threshold > 0;
    }

    boolean hasRoom(double now) {
        return backlogFill < 1 && now >= drainUntil;
    }

    /**
     * Returns the delay that the backlog indicates for turns with this run time. A long turn may end when the backlog
     * that it has caused is gone, so the recent peak counts. That peak includes the time to apply the turn's own chunk.
     */
    double delayByBacklog(double runTime) {
        return target(0).isLongTurn(runTime) ? peakQueueTime : usualDelay() + queueTime();
    }

    void forgetPeakOfBacklog() {
        peakQueueTime = 0;
    }

    /** A full backlog takes half of the time between the usual delay and the threshold. */
    private double queueTime() {
        return target(Math.min(1, backlogFill / 2)).delay() - usualDelay();
    }

    double lag() {
        return lag;
    }

    double usualDelay() {
        return usualDelay.seconds();
    }

    Target target(double headroom) {
        return new Target(usualDelay.seconds(), threshold, headroom);
    }

    /**
     * Returns for how long a worker may start further chunks without asking again. The lag is certain to stay within
     * the threshold for that long.
     *
     * @param isUnlimited whether nothing has recently held the app back. The app then needs no proven reuse, which the
     *     delay of a distant replica would never give
     */
    double reuseTime(boolean isUnlimited, double provenReuse, int running) {
        if (!isMeasured()) {
            return isUnlimited ? MAX_REUSE : REUSE_OF_ROOM;
        }
        int divisor = isUnlimited ? 1 : Math.min(running, MAX_REUSE_DIVISOR);
        double byBacklog = Math.min(MAX_REUSE, REUSE_OF_ROOM * threshold / divisor) * (1 - backlogFill);
        return Math.max(0, Math.min(isUnlimited ? byBacklog : Math.min(byBacklog, provenReuse), threshold - lag));
    }
}
