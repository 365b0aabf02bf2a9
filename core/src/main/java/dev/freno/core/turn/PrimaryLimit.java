package dev.freno.core.turn;

import dev.freno.core.turn.ApplicationSessions.State;

/**
 * A limit on the turns that run at once. It halves while the application suffers, and otherwise grows if it holds
 * workers back. Each overload lengthens the rest before the next attempt, because each attempt slows the application.
 */
final class PrimaryLimit {
    /** Without a count for this long, as when the primary rejects the query, the primary limits nothing. */
    private static final double STALE_SECONDS = 3;

    private static final double MIN_REST = 0.5;
    private static final double MAX_REST = 8;

    /** The step from one turn to two doubles the jobs' load, so the rests before that step are this much longer. */
    private static final double CAUTION_AT_FLOOR = 2.5;

    private final ApplicationSessions application = new ApplicationSessions();
    private final SessionSurge surge = new SessionSurge();
    private int turns = 1;
    private double rest;
    private double overloadAt = Double.NEGATIVE_INFINITY;
    private double countedAt = Double.NEGATIVE_INFINITY;
    private boolean hasHeldWorkers;

    /** Returns whether another turn may run. A refusal is recorded, because only a limit that is reached may grow. */
    boolean requestRoom(int running, double now) {
        boolean hasRoom = running < turns || (now - countedAt > STALE_SECONDS && !isSurging(now));
        hasHeldWorkers |= !hasRoom;
        return hasRoom;
    }

    /** An overloaded primary may be too slow for a count, so a surge outlasts missing counts for ten minutes. */
    boolean isSurging(double now) {
        return surge.isSurging() && now - countedAt < 600;
    }

    /** Returns whether the sessions surge, or whether further turns have just harmed the application repeatedly. */
    boolean isStrained(double now) {
        return isSurging(now) || (rest > MAX_REST / 2 && now - countedAt < STALE_SECONDS);
    }

    void recordSessions(int sessions, int running, boolean isAtFloor, double now) {
        boolean wasSurging = surge.isSurging();
        surge.record(sessions, application.variance(), now - countedAt, now);
        if (wasSurging && !surge.isSurging()) {
            application.lowerNormalTo(surge.longTermSessions());
            turns = Math.clamp(running, 1, turns);
        }
        countedAt = now;
        State state = application.record(sessions, isAtFloor);
        if (state == State.UNCERTAIN) {
            return;
        }
        if (state == State.OVERLOADED) {
            halve(running, now);
        } else if (now >= overloadAt + rest) {
            grow();
        }
        hasHeldWorkers = false;
    }

    private void halve(int running, double now) {
        int fewer = Math.max(1, Math.min(turns, running) / 2);
        if (turns == 1) {
            rest = Math.max(rest, MIN_REST);
        } else if (fewer == 1) {
            rest = CAUTION_AT_FLOOR * Math.min(2 * Math.max(rest, MIN_REST), MAX_REST);
        } else {
            rest = Math.clamp(2 * rest, MIN_REST, MAX_REST);
        }
        turns = fewer;
        overloadAt = now;
    }

    private void grow() {
        if (hasHeldWorkers) {
            turns += rest < MIN_REST ? turns : Math.ceilDiv(turns, 4);
        }
        rest *= 0.8;
    }

    /** Forgets counts in which the sessions of a job were taken for the application's. */
    void forgetRecentCounts() {
        surge.forgetRecentCounts();
        reset();
    }

    /** Forgets the limit that was found for an earlier job, whose chunks may have been lighter. */
    void reset() {
        turns = 1;
        rest = 0;
        application.forgetRecentCounts();
    }
}
