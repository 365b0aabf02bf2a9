package dev.freno.core.primary;

/**
 * Holds all turns for a moment, to count the sessions without chunks. There are two reasons for that:
 *
 * <ul>
 *   <li>The application has more sessions than usual, but the usual number may be out of date.
 *   <li>The running turns could hide a queue. A worker that waits for a pooled connection has a turn but no session, so
 *       25 turns do not explain 20 sessions. This pause ends as soon as the sessions have fallen with the turns.
 *       Scene: {@code rising own-pool}.
 * </ul>
 */
final class MeasuringPause {
    private enum Phase {
        NONE,
        /** Until the sessions are too few for a queue, or no turn is left to explain them. */
        CHECKING,
        /** Until the turns have ended, and the queue that they have left has drained. */
        DRAINING,
        COUNTING
    }

    /** Long enough for twenty frequent counts. */
    private static final double COUNTING_SECONDS = 1;

    /** Without a surge, sessions that stay for this many seconds after the last chunk are no queue of the jobs. */
    static final double MAX_DRAIN_SECONDS = 3;

    /** Jobs work this many times as long as a pause has taken before the next pause. */
    private static final double WORK_PER_PAUSE = 20;

    /** Sessions that were the jobs' own are checked again after this many seconds, because the chunks may have changed. */
    private static final double CHECK_SECONDS = 30;

    /** A check waits for this many seconds, which spares short jobs, and those whose turns are still growing in number. */
    private static final double CHECK_DELAY_SECONDS = 3;

    /** So few turns cannot hide a queue, even if none of them has a session. */
    static final int FEW_TURNS = 2;

    /** The weight of the latest count in the recent sessions, and in the turns that lack a session. */
    private static final double GAIN = 0.15;

    private final UsualSessions usual;
    private final Surge surge;
    private Phase phase = Phase.NONE;
    private Sample counts = Sample.EMPTY;
    private boolean hasJustDrained;
    private boolean hasBegunInSurge;
    private double beganAt;
    private double phaseBeganAt;
    private double allowedAt = Double.NEGATIVE_INFINITY;
    private double recentSessions;
    /** The sessions that the last check has shown to be those of the jobs. */
    private double sessionsOfJobs;

    private double checkedAt;
    private double turnsWithoutSession;
    /** When turns were first seen to lack sessions since the last check. Only such turns can hide a queue. */
    private double lackSeenAt = Double.POSITIVE_INFINITY;

    MeasuringPause(UsualSessions usual, Surge surge) {
        this.usual = usual;
        this.surge = surge;
    }

    boolean isOn() {
        return phase != Phase.NONE;
    }

    boolean isChecking() {
        return phase == Phase.CHECKING;
    }

    /** Begins to measure the usual sessions, unless the last pause was too recent. */
    void requestMeasurement(double now) {
        if (hasJustDrained) {
            begin(Phase.COUNTING, now);
        } else if (surge.allowsLearning()) {
            begin(Phase.DRAINING, now);
        }
    }

    /** Begins a check if the sessions could include a queue. */
    void requestCheck(double now) {
        double explained = now - checkedAt < CHECK_SECONDS ? sessionsOfJobs : 0;
        boolean mayHideQueue =
                now - lackSeenAt > CHECK_DELAY_SECONDS && recentSessions - explained > usual.queueLevel();
        if (mayHideQueue && !surge.isOn() && begin(Phase.CHECKING, now)) {
            sessionsOfJobs = 0;
            checkedAt = now;
            lackSeenAt = Double.POSITIVE_INFINITY;
        }
    }

    /** Ends a pause whose counts have failed. */
    void cancel() {
        if (isChecking()) {
            sessionsOfJobs = 0; // the unfinished check has not shown whose sessions these are
        }
        phase = Phase.NONE;
    }

    void recordStart() {
        hasJustDrained = false;
    }

    private boolean begin(Phase first, double now) {
        if (isOn() || now < allowedAt) {
            return false;
        }
        phase = first;
        beganAt = now;
        hasBegunInSurge = surge.isOn();
        phaseBeganAt = now;
        counts = Sample.EMPTY;
        return true;
    }

    /** @param quietSeconds for how long no turn has run */
    void recordCount(int sessions, int chunks, double quietSeconds, double now) {
        turnsWithoutSession += GAIN * (chunks + usual.mean() - sessions - turnsWithoutSession);
        if (chunks > 0 && turnsWithoutSession > FEW_TURNS) {
            lackSeenAt = Math.min(lackSeenAt, now);
        }
        hasJustDrained = quietSeconds > 0 && usual.showsNoQueue(sessions);
        Phase next =
                switch (phase) {
                    case NONE -> Phase.NONE;
                    case CHECKING -> check(sessions, quietSeconds);
                    case DRAINING -> drain(sessions, quietSeconds);
                    case COUNTING -> count(sessions, now);
                };
        // Short chunks have all ended by the first count of a check, so check() needs the mean from before this count.
        recentSessions += GAIN * (sessions - recentSessions);
        if (isOn() && next == Phase.NONE) {
            allowedAt = now + WORK_PER_PAUSE * (now - beganAt);
        }
        phaseBeganAt = next == phase ? phaseBeganAt : now;
        phase = next;
    }

    private Phase check(int sessions, double quietSeconds) {
        if (surge.isOn()) {
            sessionsOfJobs = 0;
            return quietSeconds > 0 ? Phase.NONE : Phase.CHECKING;
        }
        sessionsOfJobs = Math.max(sessionsOfJobs, Math.max(recentSessions, sessions) - usual.mean());
        return sessions <= usual.queueLevel() ? Phase.NONE : Phase.CHECKING;
    }

    private Phase drain(int sessions, double quietSeconds) {
        boolean hasDrained = usual.showsNoQueue(sessions) || surge.isOnlyBusier() || quietSeconds > MAX_DRAIN_SECONDS;
        if (quietSeconds > 0 && hasDrained) {
            return Phase.COUNTING;
        }
        return surge.allowsLearning() ? Phase.DRAINING : Phase.NONE;
    }

    private Phase count(int sessions, double now) {
        counts = counts.plus(sessions);
        if (now - phaseBeganAt < COUNTING_SECONDS) {
            return Phase.COUNTING;
        }
        // A surge that returns after its queue has drained is not the jobs'. A new surge may be a stall.
        // Test: smallSurgeThatReturnsAfterItsQueueHasDrainedBecomesUsual.
        if ((hasBegunInSurge && counts.mean() <= usual.severeLevel()) || surge.allowsLearning()) {
            usual.recordPause(counts, surge.hasBecomeUsual());
        }
        return Phase.NONE;
    }
}
