package dev.freno.core.primary;

import org.jspecify.annotations.Nullable;

/** Guesses whether a primary without a capacity has room for a turn. The application's queue goes first. */
final class RoomGuess {
    /** An overloaded primary may be too slow for a count, so the guess outlasts missing counts for this many seconds. */
    static final double UNCOUNTED_SECONDS = 600;

    /**
     * After a surge, the turns that start between two counts grow by this factor, which doubles them in 0.4 s. Scene:
     * {@code thirty-apps}.
     */
    private static final double START_GROWTH = 1.1;

    /** A high count is recent for this many seconds, within which the next chunk or attempt may cause another one. */
    private static final double HIGH_COUNT_SECONDS = 10;

    /** Workers count as held without a break if the next one is held within this many seconds. */
    private static final double MAX_GAP_IN_HOLD = 10;

    /** A new node takes this many counts of a busy application quickly, because a few counts can be far off the mean. */
    private static final int FIRST_COUNTS = 100;

    private final UsualSessions usual = new UsualSessions();
    private final Surge surge = new Surge(usual);
    private final MeasuringPause pause = new MeasuringPause(usual, surge);
    private CoreShortage cores = new CoreShortage();
    private ConcurrencyLimit limit = new ConcurrencyLimit(usual);

    private final @Nullable UsualSessions upperBound;

    private long counts;
    private double startsPerCount = Double.POSITIVE_INFINITY;
    private int startsSinceCount;
    private boolean wasHeldSinceLastStart;
    /** Whether the latest high count was high only because of a {@link CoreShortage}. */
    private boolean isQueueUnseen;

    private double turnEndedAt = Double.NEGATIVE_INFINITY;
    private double highCountAt = Double.NEGATIVE_INFINITY;
    private double hadRoomAt = Double.NEGATIVE_INFINITY;
    private double heldAt = Double.NEGATIVE_INFINITY;
    private double heldSince;

    /** @param upperBound the limit for the usual sessions that the first counts show; null if there is none */
    RoomGuess(@Nullable UsualSessions upperBound) {
        this.upperBound = upperBound;
    }

    /** Returns why the turn must wait, and records that demand. */
    HoldReason requestRoom(Demand demand, boolean isFloorDue, double ageOfCount, double now) {
        if (ageOfCount > PrimaryGate.STALE_SECONDS) {
            return isFloorDue || !surge.isOn() || ageOfCount > UNCOUNTED_SECONDS ? HoldReason.NONE : HoldReason.SURGE;
        }
        HoldReason reason = findHoldReason(demand, now);
        if (reason != HoldReason.NONE) {
            heldSince = now - heldAt > MAX_GAP_IN_HOLD ? now : heldSince;
            heldAt = now;
            wasHeldSinceLastStart = true;
        } else if (!surge.isLatestCountHigh() || (demand.trial().hasPassed() && !surge.isSevere())) {
            hadRoomAt = now;
        }
        if (surge.hasBecomeUsual() || (wasHeldSinceLastStart && limit.isHarmed())) {
            pause.requestMeasurement(now);
        } else if (demand.running() > MeasuringPause.FEW_TURNS) {
            pause.requestCheck(now);
        }
        if (pause.isOn()) {
            return HoldReason.PAUSE;
        }
        if (reason == HoldReason.NONE || isFloorDue) {
            return HoldReason.NONE;
        }
        // A shortage of cores acts through the surge and the limit, as if the application had many sessions.
        return isQueueUnseen && now - highCountAt < HIGH_COUNT_SECONDS ? HoldReason.CORES : reason;
    }

    private HoldReason findHoldReason(Demand demand, double now) {
        if (demand.trial().requestRoom(demand.runningOfApp(), surge, now)) {
            return HoldReason.NONE;
        }
        if (surge.hasQueue()) {
            return HoldReason.QUEUE;
        }
        // The limit would let idle threads stop a job. Scene: applicationThatIsOnlyBusierLeavesAJobPartOfItsSpeed.
        // It would also let the long turns of one app delay all others. Test: firstTurnOfAnAppDoesNotWaitForTheLimit.
        // But the first turns of several apps can overload a primary, too. Scene: six-apps small-pool.
        if (demand.hasIdleWorkers() || (demand.runningOfApp() == 0 && !limit.isExhausted())) {
            return demand.running() == 0 || startsSinceCount + 1 <= startsPerCount ? HoldReason.NONE : HoldReason.SURGE;
        }
        if (surge.isOn()) {
            return demand.running() == 0 ? HoldReason.NONE : HoldReason.SURGE;
        }
        return limit.requestRoom(demand.running()) ? HoldReason.NONE : HoldReason.LIMIT;
    }

    /** Returns whether the turn is to be timed. */
    boolean recordStart(ChunkTrial trial, int runningOfApp, double now) {
        startsSinceCount++;
        wasHeldSinceLastStart = false;
        pause.recordStart();
        boolean meetsSurge = surge.isLatestCountHigh() || surge.seconds() == 0 || surge.isLikeBackgroundWork();
        return trial.recordStart(runningOfApp, meetsSurge, now);
    }

    void recordChunkTime(ChunkTrial trial, double startedAt, double now) {
        trial.recordChunk(startedAt, surge, now);
    }

    void recordEnd(double now) {
        turnEndedAt = now;
    }

    void recordCount(Count count, double elapsed, double now) {
        if (elapsed >= PrimaryGate.STALE_SECONDS) {
            pause.cancel();
        }
        int running = count.running();
        cores.recordCount(count.queryTime(), running > 0);
        int applicationSessions = estimateApplicationSessions(count);
        double quietSeconds = running > 0 ? 0 : now - turnEndedAt;
        boolean isHighAgain = surge.isLatestCountHigh() && applicationSessions > usual.queueLevel();
        boolean mayLearn = isHighAgain ? surge.hasBecomeUsual() : surge.allowsLearning();
        if (!usual.isKnown()) {
            recordFirstCount(applicationSessions, elapsed);
        } else if (quietSeconds > MeasuringPause.MAX_DRAIN_SECONDS && mayLearn) {
            usual.recordCount(applicationSessions, elapsed);
        }
        if (quietSeconds > MeasuringPause.MAX_DRAIN_SECONDS) {
            cores.acceptLatestCountAsUsual();
        }
        surge.recordCount(applicationSessions, running > 0, elapsed);
        if (!pause.isOn() || surge.isOn()) {
            limit.recordCount(applicationSessions, running, now);
        }
        double toleratedBefore = usual.tolerated();
        pause.recordCount(count.sessions(), count.chunks(), quietSeconds, now);
        if (usual.mean() > toleratedBefore) {
            // The application has become busier, and the turns were limited for that. Scene: busier.
            forgetLimit();
        }
        if (surge.isLatestCountHigh()) {
            highCountAt = now;
            isQueueUnseen = cores.isOn() && count.sessions() - count.chunks() <= usual.queueLevel();
        }
        startsSinceCount = 0;
        counts++;
        if (surge.isOn()) {
            startsPerCount = 1;
        } else {
            startsPerCount = needsFrequentCounts(now) ? START_GROWTH * startsPerCount : Double.POSITIVE_INFINITY;
        }
    }

    private void recordFirstCount(int applicationSessions, double elapsed) {
        usual.recordCount(applicationSessions, elapsed);
        if (usual.isKnown() && upperBound != null) {
            usual.limitTo(upperBound);
        }
    }

    /** A shortage of cores counts as a queue. It never holds a single turn, because the node's own machine may be the cause. */
    private int estimateApplicationSessions(Count count) {
        boolean hasUnseenQueue = cores.isOn() && count.running() > 1 && usual.hasApplication();
        return Math.max(count.sessions() - count.chunks(), hasUnseenQueue ? (int) usual.severeLevel() : 0);
    }

    boolean isLookingForHiddenQueue() {
        return pause.isChecking() && !surge.isOn();
    }

    boolean needsFrequentCounts(double now) {
        return pause.isOn() || now - highCountAt < HIGH_COUNT_SECONDS;
    }

    boolean needsFirstCounts() {
        return counts < FIRST_COUNTS && !usual.isAlmostIdle();
    }

    void forgetLimit() {
        limit = new ConcurrencyLimit(usual);
    }

    void forgetQueryTimes() {
        cores = new CoreShortage();
    }

    void forgetRecentCounts() {
        surge.forgetRecentCounts();
        forgetLimit();
    }

    UsualSessions usual() {
        return usual;
    }

    double overloadedSeconds(double now) {
        return Math.min(surge.seconds(), now - hadRoomAt);
    }

    double heldSeconds(double now) {
        return now - heldAt > MAX_GAP_IN_HOLD ? 0 : heldAt - heldSince;
    }
}
