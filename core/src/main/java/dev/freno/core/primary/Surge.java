package dev.freno.core.primary;

/**
 * Detects a <em>surge</em>: the application has far more active sessions than usual. Its requests may queue behind the
 * jobs, or it may only be busier. Once its connection pool is exhausted, no further harm shows in its sessions.
 */
final class Surge {
    /** The weight of the latest count. A burst in one count is no surge, but an exhausted pool is after two or three. */
    private static final double GAIN = 0.15;

    /**
     * The squared step between two counts of independent requests averages twice their mean. An exhausted pool, or a
     * queue that drains, stays far below this multiple.
     */
    private static final double INDEPENDENT_SCATTER = 1.6;

    /** A busier application or a backup becomes usual after this many seconds, which outlast a burst and its queue. */
    private static final double BUSIER_SECONDS = 90;

    /**
     * Steady sessions may be an exhausted pool, so they become usual only when most incidents would be over. Test:
     * {@code steadySessionsBecomeUsualOnlyAfterAnHour}.
     */
    private static final double STEADY_SECONDS = 3600;

    /** Turns without a session can hide a surge for this many seconds, so a shorter gap does not restart its time. */
    private static final double MAX_GAP = 3;

    /**
     * For this many seconds after the first count, the usual number of sessions may have been learned in an overload.
     * Scene: {@code nodeThatStartsDuringAStallSparesTheApplication}.
     */
    private static final double CAUTIOUS_SECONDS = 300;

    /** Two seconds of frequent counts show well enough how the sessions vary. */
    private static final int COUNTS_FOR_SCATTER = 40;

    /** A surge that has lasted for this many counts without chunks holds all turns, so that its queue can drain. */
    private static final int COUNTS_BEFORE_REST = 40;

    /** Sessions that stay for this many counts without chunks are no queue that the jobs keep up. */
    private static final int COUNTS_AFTER_REST = 80;

    private final UsualSessions usual;
    private double observedSeconds;
    private double recent;
    private int latest;
    private boolean isOn;
    private double seconds;
    private double gapSeconds;
    /** The variance of the sessions before the surge; 0 if the application had too few sessions to vary reliably. */
    private double varianceBefore;
    /** The counts without chunks since the queue has last drained, and the steps that led to them. */
    private Sample counts = Sample.EMPTY;

    private Sample steps = Sample.EMPTY;

    Surge(UsualSessions usual) {
        this.usual = usual;
    }

    void recordCount(int applicationSessions, boolean hasChunks, double elapsed) {
        if (seconds == 0) {
            varianceBefore = usual.mean() < 1 ? 0 : usual.variance();
        }
        if (seconds == 0 || (!hasChunks && applicationSessions <= usual.mean())) {
            counts = Sample.EMPTY;
            steps = Sample.EMPTY;
        } else if (!hasChunks) {
            counts = counts.plus(applicationSessions);
            steps = steps.plus(applicationSessions - latest);
        }
        latest = applicationSessions;
        recent += GAIN * (latest - recent);
        observedSeconds += elapsed;
        double level = observedSeconds < CAUTIOUS_SECONDS ? usual.cautiousQueueLevel() : usual.queueLevel();
        isOn = recent > level - (isOn ? 1 : 0);
        boolean isAboveUsual = isOn && recent > usual.tolerated();
        gapSeconds = isAboveUsual ? 0 : gapSeconds + elapsed;
        seconds = gapSeconds > MAX_GAP ? 0 : seconds + (isAboveUsual ? elapsed : 0);
    }

    /** Returns the mean of the application's sessions in the latest counts. */
    double sessions() {
        return recent;
    }

    boolean isOn() {
        return isOn;
    }

    /** Returns whether the application's requests queue at present. */
    boolean hasQueue() {
        if (isOnlyBusier()) {
            return isOn && latest > UsualSessions.queueLevelAbove(counts.mean());
        }
        return isOn && (isLatestCountHigh() || needsRest());
    }

    /** Returns whether the sessions are too many for a few reports, and so matter to people even if no chunk waits. */
    boolean isSevere() {
        return recent > usual.severeLevel();
    }

    /**
     * Returns whether the extra sessions look like a parallel backup: they are few, they have stayed while no job ran, and
     * the counts still vary. The counts of an exhausted connection pool are almost constant. Scene:
     * {@code jobThatStartsDuringAParallelBackupKeepsItsSpeed}.
     */
    boolean isLikeBackgroundWork() {
        return hasOutlastedRest() && !isSevere() && steps.variance() >= varianceBefore;
    }

    /**
     * Returns whether to hold the turns even after a low count. Chunks that start whenever the application's queue is short
     * can keep that queue from ever emptying. Scene: {@code one-lane one-worker long-chunks stall}.
     */
    private boolean needsRest() {
        return counts.size() >= COUNTS_BEFORE_REST && !hasOutlastedRest();
    }

    private boolean hasOutlastedRest() {
        return counts.size() >= COUNTS_AFTER_REST;
    }

    boolean isLatestCountHigh() {
        return latest > usual.queueLevel();
    }

    /** Returns whether counts without chunks may change the usual sessions. */
    boolean allowsLearning() {
        return gapSeconds > 0 || hasBecomeUsual();
    }

    boolean hasBecomeUsual() {
        return seconds > (isOnlyBusier() || isLikeBackgroundWork() ? BUSIER_SECONDS : STEADY_SECONDS);
    }

    /** Returns for how long the sessions have been far above the usual number; 0 if they are not. */
    double seconds() {
        return seconds;
    }

    /**
     * Returns whether the sessions vary as independent requests do, and so are no exhausted pool. Scene:
     * {@code applicationThatIsOnlyBusierLeavesAJobPartOfItsSpeed}.
     */
    boolean isOnlyBusier() {
        return counts.size() >= COUNTS_FOR_SCATTER && steps.squares() > INDEPENDENT_SCATTER * counts.sum();
    }

    void forgetRecentCounts() {
        recent = usual.mean();
    }
}
