package dev.freno.core.turn;

/**
 * Guesses when the turn of a silent worker is over. The worker may still run its chunk, or be an idle thread of a pool.
 *
 * <p>A guess must not stop a job. If an app has stood still for silent workers, the guess becomes <em>lenient</em> for
 * twenty times as long: silent turns end soon, and the primary does not limit them. So wrong guesses cost a job only a
 * small share of its time, whatever its habits are. Scenes: {@code WorkerHabitsTest}.
 *
 * <p>On a strained primary, silent workers are more probably slow than idle. Unless the app has recently shown
 * idle or exited workers, the guess then waits longer. Whether the next turns end soon shows if that wait was in vain.
 * Scenes: {@code applicationCatchesUpAfterAStall} and {@code processForEachTaskKeepsItsSpeedBesideABusierApplication}.
 */
final class TurnTimeout {
    /** A turn times out after this multiple of the mean run time. */
    private static final double MARGIN = 4;

    private static final double MIN_TIMEOUT = 0.2;
    private static final double MAX_TIMEOUT = 10;

    /** The longest standstill for workers that do not report the ends of their turns, and the shortest for the others. */
    private static final double PATIENCE = 1.25;

    private static final double PATIENCE_UNDER_STRAIN = 4;
    private static final double LENIENCE_PER_STANDSTILL = 20;

    /** The weight of the latest turn in the mean run time. */
    private static final double GAIN = 0.1;

    private double meanRunTime;

    /** Whether any worker has reported the end of a turn. A tight loop of blocks reports only its first end. */
    private boolean reportsEnds;
    /** Whether silent workers have turned out to be at work, so that only their timeout counts as a standstill. */
    private boolean wereAtWork;

    private double lenientUntil = Double.NEGATIVE_INFINITY;
    private double idleWorkersSeenAt = Double.NEGATIVE_INFINITY;

    /** Returns 0 while no worker has ended a turn. */
    double meanRunTime() {
        return meanRunTime;
    }

    /**
     * @param isReported whether the worker has reported the end, and has not merely asked again
     * @param sinceGrant the time since the app's latest grant
     */
    void recordEnd(double runTime, boolean isReported, double sinceGrant, double now) {
        reviewSilentWorkers(runTime, isReported, sinceGrant, now);
        // A thread that asks again after a long time has probably been idle.
        double plausible = Math.min(runTime, isReported ? MAX_TIMEOUT : strictTimeout());
        meanRunTime += (meanRunTime == 0 ? 1 : GAIN) * (plausible - meanRunTime);
        reportsEnds |= isReported;
    }

    /** Concludes from the end of a turn whether the workers that were taken for idle really are idle. */
    private void reviewSilentWorkers(double runTime, boolean isReported, double sinceGrant, double now) {
        if (sinceGrant > Math.max(PATIENCE, strictTimeout()) && !hasShownIdleWorkers(now)) {
            lenientUntil = Double.NEGATIVE_INFINITY; // the standstill was the end of a job, or a stall
        }
        boolean wasSlowBlock = isReported && runTime > PATIENCE;
        // An idle thread returns only after a grant to another thread.
        // A short chunk proves little, because the threads of a pool also return at once within a batch.
        boolean wasSlowChunk = runTime == sinceGrant && runTime > PATIENCE / 2 && !isLenient(now);
        boolean hasTimeoutHelped = reportsEnds
                ? isLenient(now - PATIENCE) && sinceGrant < PATIENCE
                : isLenient(now - sinceGrant) && !isReported && sinceGrant < PATIENCE_UNDER_STRAIN;
        if (wasSlowBlock || wasSlowChunk) {
            idleWorkersSeenAt = Double.NEGATIVE_INFINITY;
            wereAtWork = true;
        } else if (hasTimeoutHelped) {
            idleWorkersSeenAt = now;
        }
        if (wasSlowBlock || meanRunTime == 0) {
            lenientUntil = Double.NEGATIVE_INFINITY;
        }
    }

    /**
     * Records that workers wait while the app's running turns are silent. The wait was in vain if a turn now times out.
     *
     * @param seconds the time since a turn of the app began or ended
     * @param oldestRunTime for how long the app's oldest turn has run
     */
    void recordStandstill(double seconds, double oldestRunTime, boolean isStrained, double now) {
        if (expectsSlowChunks(isStrained, now)) {
            if (!isLenient(now) && seconds > PATIENCE && oldestRunTime > seconds(isStrained, now)) {
                // With blocks, one more turn shows whether chunks still finish. Without blocks, the workers may be
                // idle threads of a pool, which ask again only after every thread has had a turn.
                lenientUntil = now + (reportsEnds ? 0 : PATIENCE);
            }
            return;
        }
        boolean isInVain = oldestRunTime > strictTimeout() || (seconds > PATIENCE && !reportsEnds && !wereAtWork);
        if (isInVain && !isLenient(now)) {
            // Short standstills must first add up to a second, so that a slow chunk does not lift the primary's limit.
            double from = seconds > PATIENCE ? now : Math.max(lenientUntil, now - LENIENCE_PER_STANDSTILL);
            lenientUntil = from + LENIENCE_PER_STANDSTILL * seconds;
            wereAtWork = false;
        }
    }

    /**
     * Ends the lenience, because the replicas have not kept up. The silent workers were probably at work.
     * Scene: {@code chunksOfSeveralSecondsSettleBelowAHighThreshold}.
     */
    void recordOvershoot() {
        if (meanRunTime > 0) {
            lenientUntil = Double.NEGATIVE_INFINITY;
            wereAtWork = true;
        }
    }

    /** The lenience does not end for workers that never end a turn, as with a new process for each chunk. */
    boolean isLenient(double now) {
        return now < lenientUntil || (meanRunTime == 0 && Double.isFinite(lenientUntil));
    }

    double seconds(boolean isStrained, double now) {
        if (isLenient(now)) {
            return MIN_TIMEOUT;
        }
        if (!expectsSlowChunks(isStrained, now)) {
            return strictTimeout();
        }
        return Math.clamp(MARGIN * meanRunTime, PATIENCE_UNDER_STRAIN, MAX_TIMEOUT);
    }

    private boolean expectsSlowChunks(boolean isStrained, double now) {
        return isStrained && !hasShownIdleWorkers(now);
    }

    private boolean hasShownIdleWorkers(double now) {
        return now - idleWorkersSeenAt < LENIENCE_PER_STANDSTILL * PATIENCE;
    }

    /** Returns for how long a turn usually runs before it ends or times out. */
    double expectedRunTime(double now) {
        double timeout = seconds(false, now);
        return meanRunTime == 0 ? timeout : Math.min(meanRunTime, timeout);
    }

    private double strictTimeout() {
        return meanRunTime == 0
                ? MAX_TIMEOUT
                : Math.clamp(MARGIN * meanRunTime, reportsEnds ? PATIENCE : MIN_TIMEOUT, MAX_TIMEOUT);
    }
}
