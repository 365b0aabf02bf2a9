package dev.freno.cli.change.pace;

import dev.freno.cli.change.pace.OwnOvershootDetector.Finding;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a {@link ReplicaChunkLimit} applies to the statements of a command. That limit slows a job beside a distant
 * replica or another writer, so it applies only after the command's own overshoot. If one of a statement's tables has no key, or
 * the command takes no turns, it applies from the first chunk, because a single overshoot can then last many seconds.
 *
 * <p>Pure: all times are parameters, in seconds. Not thread-safe.
 */
public final class ReplicaProtection {
    private final double threshold;
    private final boolean hasTurns;

    /** Serves all statements, because an overshoot can end after the next statement has started. */
    private final OwnOvershootDetector overshoots;

    private boolean hasOvershot;
    private boolean isAlwaysLimited;
    private @Nullable ReplicaChunkLimit limit;

    public ReplicaProtection(double lagThreshold, boolean hasTurns) {
        this.threshold = lagThreshold;
        this.hasTurns = hasTurns;
        this.overshoots = new OwnOvershootDetector(Math.max(lagThreshold, ReplicaChunkLimit.LOWEST_THRESHOLD));
    }

    /** Each limited statement starts with small chunks, because its rows can be much wider than the previous ones. */
    public void startStatement(boolean hasKeylessTable, double now) {
        overshoots.startStatement(now);
        isAlwaysLimited = hasKeylessTable || !hasTurns;
        double lowestDelay =
                Math.min(overshoots.lowestDelay(), limit == null ? Double.POSITIVE_INFINITY : limit.lowestDelay());
        limit = isAlwaysLimited || hasOvershot ? ReplicaChunkLimit.forStatement(lowestDelay, threshold) : null;
    }

    /** Returns the limit that applies now, to which the caller must report the lag; null if none applies. */
    public @Nullable ReplicaChunkLimit limit() {
        return limit;
    }

    public void recordChunk(long changedRows, double now) {
        if (!isAlwaysLimited) {
            overshoots.recordChunk(changedRows, now);
        }
        if (limit != null) {
            limit.recordChunk(changedRows, now);
        }
    }

    /** Whether {@link #lookForOvershoot} could find anything. */
    public boolean needsLag() {
        return overshoots.needsLag();
    }

    /** Whether the last lag was beyond the threshold, so that the next reading can change the limit. */
    public boolean isInOvershoot() {
        return overshoots.isInOvershoot();
    }

    /** Must be called many times a second while the job waits, to see the replicas apply single chunks. */
    public void lookForOvershoot(double lag, double now) {
        Finding finding = overshoots.recordLag(lag, now);
        if (finding != Finding.NOTHING) {
            hasOvershot = finding == Finding.OWN_OVERSHOOT;
            if (!isAlwaysLimited) {
                limit = hasOvershot ? ReplicaChunkLimit.startingAt(overshoots.bestSpeed(), threshold) : null;
            }
        }
        // If the overshoot was another writer's after all, the chunks between its transactions soon raise the limit.
        if (limit != null) {
            limit.allowSpeed(overshoots.provenSpeed());
        }
    }
}
