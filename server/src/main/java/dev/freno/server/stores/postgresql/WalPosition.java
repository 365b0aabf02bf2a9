package dev.freno.server.stores.postgresql;

import dev.freno.core.position.Position;
import dev.freno.core.reading.Cause;
import org.jspecify.annotations.Nullable;

/**
 * How far a server has come in the write-ahead log of its cluster.
 *
 * @param cluster the number by which servers of one origin know each other; empty where it is not told
 * @param timeline which history this is: after a failover a new one begins, and who still writes the old one has not the new one's log
 * @param lsn the place in the log, in bytes
 */
public record WalPosition(String cluster, long timeline, long lsn) implements Position {
    @Override
    public boolean covers(Position other) {
        return other instanceof WalPosition primary
                && isComparableWith(primary)
                && timeline >= primary.timeline
                && lsn >= primary.lsn;
    }

    @Override
    public boolean isComparableWith(Position other) {
        return other instanceof WalPosition primary && cluster.equals(primary.cluster);
    }

    @Override
    public double missingBytes(Position other) {
        return other instanceof WalPosition primary && isComparableWith(primary) && timeline >= primary.timeline
                ? Math.max(0, primary.lsn - lsn)
                : Double.NaN;
    }

    @Override
    public Cause gapCause() {
        return Cause.OLD_TIMELINE;
    }

    @Override
    public @Nullable String gap(Position other) {
        return other instanceof WalPosition primary && timeline < primary.timeline
                ? "it is still on timeline " + timeline + ", and its primary on " + primary.timeline
                : null;
    }
}
