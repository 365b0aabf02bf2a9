package dev.freno.server.stores.mysql;

import dev.freno.core.position.ReplicationPosition;
import org.jspecify.annotations.Nullable;

/**
 * The position of a Galera node that also replicates from a server outside the cluster.
 *
 * @param clusterPosition the position that is compared with the other nodes
 * @param externalPosition the position that is compared with the external source
 */
record GaleraReplicaPosition(GaleraPosition clusterPosition, ReplicationPosition externalPosition)
        implements ReplicationPosition {
    @Override
    public boolean contains(ReplicationPosition other) {
        return other instanceof GaleraReplicaPosition replica
                ? clusterPosition.contains(replica.clusterPosition)
                        && externalPosition.contains(replica.externalPosition)
                : clusterPosition.contains(other) || externalPosition.contains(other);
    }

    @Override
    public boolean isComparableWith(ReplicationPosition primary) {
        return clusterPosition.isComparableWith(primary) || externalPosition.isComparableWith(primary);
    }

    @Override
    public boolean needsTransactionsBetween(ReplicationPosition from, ReplicationPosition to) {
        return (clusterPosition.isComparableWith(to) ? clusterPosition : externalPosition)
                .needsTransactionsBetween(from, to);
    }

    @Override
    public @Nullable String describeTransactionGap(ReplicationPosition other) {
        return externalPosition.describeTransactionGap(other);
    }
}
