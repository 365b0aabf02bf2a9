package dev.freno.core.turn;

import dev.freno.core.turn.TurnRule.ApplicationState;
import dev.freno.core.turn.TurnRule.NormalSessions;
import dev.freno.core.turn.TurnRule.PrimaryLimit;

/** Collects the counts of the application's active sessions on a primary, and keeps the resulting {@link PrimaryLimit}. */
final class PrimarySessions {
    /** Without a count for this long, as when the primary rejects the query, the primary limits nothing. */
    private static final double STALE_SECONDS = 3;

    private NormalSessions normal = NormalSessions.UNKNOWN;
    private PrimaryLimit limit = PrimaryLimit.INITIAL;
    private double countedAt = Double.NEGATIVE_INFINITY;
    private int counts;
    private double sessionSum;
    private int mostRunning;
    private boolean hasHeldWorkers;

    /** Returns whether another turn may run. A refusal is recorded, because only a limit that is reached may grow. */
    boolean requestRoom(int running, double now) {
        boolean hasRoom = running < limit.turns() || now - countedAt > STALE_SECONDS;
        hasHeldWorkers |= !hasRoom;
        return hasRoom;
    }

    /** @param isAtFloor whether each app runs at most one turn, so that a lower limit could not help the application */
    void recordSessions(int sessions, int running, boolean isAtFloor, double now) {
        if (isAtFloor || normal.samples() == 0) {
            normal = normal.record(sessions);
        }
        countedAt = now;
        sessionSum += sessions;
        mostRunning = Math.max(mostRunning, running);
        counts++;
        ApplicationState state = normal.judge(sessionSum / counts, counts);
        if (state != ApplicationState.UNCERTAIN) {
            limit = limit.adjust(state == ApplicationState.OVERLOADED, hasHeldWorkers, mostRunning, now);
            clearCounts();
        }
    }

    /** Forgets the limit that was found for an earlier job, whose chunks may have been lighter. */
    void resetLimit() {
        limit = PrimaryLimit.INITIAL;
        clearCounts();
    }

    private void clearCounts() {
        counts = 0;
        sessionSum = 0;
        mostRunning = 0;
        hasHeldWorkers = false;
    }
}
