package dev.freno.core.turn;

import dev.freno.core.turn.TurnRule.Activity;
import dev.freno.core.turn.TurnRule.ChunkWeight;
import dev.freno.core.turn.TurnRule.TurnLength;
import dev.freno.core.turn.TurnRule.Window;
import java.util.LinkedHashSet;
import java.util.SequencedSet;

/** One app's account in a {@link TurnLedger}, which is its only writer. */
public final class AppTurns {
    final boolean isLowPriority;
    /** The turns that have neither ended nor timed out, oldest first. */
    final SequencedSet<Turn> running = new LinkedHashSet<>();
    /** The turns that have timed out, but whose chunks may still be running on the primary, oldest first. */
    final SequencedSet<Turn> overdue = new LinkedHashSet<>();

    Window window = Window.INITIAL;
    TurnLength length = TurnLength.UNKNOWN;
    Activity activity = Activity.NONE;
    ChunkWeight weight = ChunkWeight.UNKNOWN;
    int inFlight;
    /** The sum of the chunk times of the turns that have ended, and that the replicas have not yet applied. */
    double unappliedChunkTime;

    double turnCost = Double.POSITIVE_INFINITY;
    double grantedAt = Double.NEGATIVE_INFINITY;
    double appliedAt = Double.NEGATIVE_INFINITY;
    double resetAt = Double.NEGATIVE_INFINITY;

    public AppTurns(boolean isLowPriority) {
        this.isLowPriority = isLowPriority;
    }

    public int runningTurns() {
        return running.size() + (length.isKnown() ? overdue.size() : 0);
    }

    /** A granted turn. The number tells apart the turns that are granted at the same instant. */
    record Turn(AppTurns app, long number, double grantedAt, double reuseTime) {}
}
