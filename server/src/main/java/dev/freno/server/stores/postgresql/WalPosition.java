package dev.freno.server.stores.postgresql;

import dev.freno.core.position.ReplicationPosition;
import dev.freno.core.reading.KnownProblem;
import org.jspecify.annotations.Nullable;

/**
 * A position in the write-ahead log of a PostgreSQL cluster.
 *
 * @param cluster the {@code system_identifier} from {@code pg_control_system()}; empty if unknown
 * @param timeline the timeline id, which each promotion increases
 * @param lsn the log sequence number, in bytes
 */
public record WalPosition(String cluster, long timeline, long lsn) implements ReplicationPosition {
    @Override
    public boolean contains(ReplicationPosition other) {
        return other instanceof WalPosition primary
                && isComparableWith(primary)
                && timeline >= primary.timeline
                && lsn >= primary.lsn;
    }

    @Override
    public boolean isComparableWith(ReplicationPosition other) {
        return other instanceof WalPosition primary && cluster.equals(primary.cluster);
    }

    @Override
    public double missingBytes(ReplicationPosition other) {
        return other instanceof WalPosition primary && isComparableWith(primary) && timeline >= primary.timeline
                ? Math.max(0, primary.lsn - lsn)
                : Double.NaN;
    }

    @Override
    public KnownProblem transactionGapCause() {
        return KnownProblem.OLD_TIMELINE;
    }

    @Override
    public @Nullable String describeTransactionGap(ReplicationPosition other) {
        return other instanceof WalPosition primary && timeline < primary.timeline
                ? "it is still on timeline " + timeline + ", and its primary on " + primary.timeline
                : null;
    }
}
