package dev.freno.core.backlog;

import dev.freno.core.store.InstanceKey;

/**
 * The writes that one replica lacks.
 *
 * @param seconds the time that the replica needs for these bytes at its recent speed. For a replica that is
 *     late, this is at least the time that it has already spent on the next write
 * @param predictedLag the lag that a write would have if it were committed now
 * @param fill the part of the backlog that waiting would remove, as a share of its limit. From 1, jobs wait
 * @param isGuess whether the backlog is full only by a speed or a short stall that the replica's next position may disprove
 * @param stalledFor for how long the replica has applied nothing; 0 unless its next position is late
 * @param usualDelay the delay of a write that meets no queue
 * @param positionInterval the usual time between two steps of the replica's position
 * @param bytesPerSecond the replica's {@link ApplySpeed}
 */
public record Backlog(
        InstanceKey host,
        double bytes,
        double seconds,
        double predictedLag,
        double fill,
        boolean isGuess,
        double stalledFor,
        double usualDelay,
        double positionInterval,
        double bytesPerSecond) {
    /** Creates a backlog that is certain, without the estimates that it stems from. */
    public Backlog(InstanceKey host, double bytes, double seconds, double predictedLag, double fill) {
        this(host, bytes, seconds, predictedLag, fill, false, 0, 0, 0, 0);
    }

    public boolean isFull() {
        return fill >= 1;
    }
}
