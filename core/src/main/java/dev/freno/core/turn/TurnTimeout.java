package dev.freno.core.turn;

/**
 * Guesses when the turn of a silent worker is over. The worker may still run its chunk, or be an idle thread of a pool.
 *
 * <p>A guess must not stop a job. If an app has stood still for silent workers, the guess becomes <em>lenient</em> for
 * twenty times as long, and silent turns end soon. So wrong guesses cost a job only a small share of its time, whatever
 * its habits are. Scenes: {@code WorkerHabitsTest}.
 */
final class TurnTimeout {
    /** What the app's silent workers are taken for. */
    private enum Silence {
        /** Probably at work, but the app stands still for them no longer than {@link #PATIENCE}. */
        UNDECIDED,
        /** At work, as a slow chunk has shown. The app waits for their timeout. */
        WORKING,
        /** Idle threads until {@link #idleUntil}, and undecided afterwards. */
        IDLE,
        /** Exited, as with a new process for each chunk, because no worker has ever ended a turn. */
        EXITED
    }

    /** A turn times out after this multiple of the mean run time, which few chunks exceed. */
    private static final double MARGIN = 4;

    /** A shorter timeout would end turns that are still being reused. */
    private static final double MIN_TIMEOUT = 0.2;

    /** A worker that was killed holds the others for no longer. */
    static final double MAX_TIMEOUT = 10;

    /** Outlasts a chunk of one second. Also the shortest timeout of workers that report the ends of their turns. */
    private static final double PATIENCE = 1.25;

    /** A shorter chunk proves little, because the threads of a pool also return at once within a batch. */
    private static final double SLOW_CHUNK = 0.625;

    /** Standstills thus cost a job a twentieth of its time. */
    private static final double LENIENCE_PER_STANDSTILL = 20;

    /** The weight of the latest turn in the mean run time, so that one lock wait changes the timeout little. */
    private static final double GAIN = 0.1;

    private Silence silence = Silence.UNDECIDED;
    private double idleUntil;
    /** When a worker last returned soon after a turn that was granted during the lenience. */
    private double lenienceHelpedAt = Double.NEGATIVE_INFINITY;

    private double meanRunTime;

    /** Whether any worker has reported the end of a turn. A tight loop of blocks reports only its first end. */
    private boolean reportsEnds;

    /** Returns 0 while no worker has ended a turn. */
    double meanRunTime() {
        return meanRunTime;
    }

    /**
     * @param isReported whether the worker has reported the end, and has not merely asked again
     * @param sinceGrant the time since the app's latest grant
     */
    void recordEnd(double runTime, boolean isReported, double sinceGrant, double now) {
        boolean wasSlowBlock = isReported && runTime > PATIENCE;
        // An idle thread returns only after a grant to another thread.
        boolean wasSlowChunk = runTime == sinceGrant && runTime > SLOW_CHUNK && !isLenient(now);
        if (wasSlowBlock || wasSlowChunk) {
            silence = Silence.WORKING;
        } else if (silence == Silence.EXITED || wasEndOfBatch(sinceGrant, now)) {
            silence = Silence.UNDECIDED;
        } else if (isLenient(now - sinceGrant) && sinceGrant < PATIENCE) {
            lenienceHelpedAt = now;
        }
        // A thread that asks again after a long time has probably been idle.
        double plausible = Math.min(runTime, isReported ? MAX_TIMEOUT : strictTimeout());
        meanRunTime += (meanRunTime == 0 ? 1 : GAIN) * (plausible - meanRunTime);
        reportsEnds |= isReported;
    }

    /**
     * At the end of a batch, the threads of a pool fall silent one by one, and so look idle. All of them work in the next batch.
     * Scene: {@code nextBatchOfAPoolDoesNotInheritTheShortTimeout}.
     */
    private boolean wasEndOfBatch(double sinceGrant, double now) {
        boolean hasShownIdleThreads = now - lenienceHelpedAt < LENIENCE_PER_STANDSTILL * PATIENCE;
        return silence == Silence.IDLE && sinceGrant > Math.max(PATIENCE, strictTimeout()) && !hasShownIdleThreads;
    }

    /**
     * Records that workers wait while the app's running turns are silent. The wait was in vain if a turn now times out.
     *
     * @param seconds the time since a turn of the app began or ended
     * @param oldestRunTime for how long the app's oldest turn has run
     */
    void recordStandstill(double seconds, double oldestRunTime, double now) {
        boolean isLong = seconds > PATIENCE;
        boolean isInVain = oldestRunTime > strictTimeout() || (isLong && !reportsEnds && silence != Silence.WORKING);
        if (!isInVain || isLenient(now)) {
            return;
        }
        // Short standstills must first add up to a second, so that one slow chunk does not make the guess lenient.
        double earliest = isLong ? now : now - LENIENCE_PER_STANDSTILL;
        double from = silence == Silence.IDLE ? Math.max(idleUntil, earliest) : earliest;
        idleUntil = from + LENIENCE_PER_STANDSTILL * seconds;
        silence = meanRunTime == 0 ? Silence.EXITED : Silence.IDLE;
    }

    /**
     * Ends the lenience, because the replicas have not kept up. The silent workers were probably at work.
     * Scene: {@code chunksOfSeveralSecondsSettleBelowAHighThreshold}.
     */
    void recordOvershoot() {
        if (meanRunTime > 0) {
            silence = Silence.WORKING;
        }
    }

    boolean presumesExitedWorkers() {
        return silence == Silence.EXITED;
    }

    /** Returns whether the app's chunks may run for much longer than its turns. */
    boolean mayEndTurnsEarly(double now) {
        return isLenient(now) && (meanRunTime == 0 || meanRunTime > PATIENCE);
    }

    boolean isLenient(double now) {
        return silence == Silence.EXITED || (silence == Silence.IDLE && now < idleUntil);
    }

    double seconds(double now) {
        return isLenient(now) ? MIN_TIMEOUT : strictTimeout();
    }

    /** Returns for how long a turn usually runs before it ends or times out. */
    double expectedRunTime(double now) {
        return meanRunTime == 0 ? seconds(now) : Math.min(meanRunTime, seconds(now));
    }

    private double strictTimeout() {
        return meanRunTime == 0
                ? MAX_TIMEOUT
                : Math.clamp(MARGIN * meanRunTime, reportsEnds ? PATIENCE : MIN_TIMEOUT, MAX_TIMEOUT);
    }
}
