package dev.freno.core.backlog;

import dev.freno.core.store.InstanceKey;

/**
 * The writes that one replica lacks.
 *
 * @param seconds the time that the replica needs for these bytes at its recent speed
 * @param predictedLag the lag that a write would have if it were committed now
 * @param fill the part of the backlog that waiting would remove, as a share of its limit. From 1, jobs wait
 */
public record Backlog(InstanceKey host, double bytes, double seconds, double predictedLag, double fill) {
    public boolean isFull() {
        return fill >= 1;
    }
}
