package dev.freno.server.stores.mysql;

import dev.freno.core.position.ReplicationPosition;

/**
 * The position of a Galera node. It cannot be compared with that of an asynchronous replica, which numbers transactions
 * differently.
 *
 * @param cluster the node's {@code wsrep_cluster_state_uuid}
 * @param lastCommitted the node's {@code wsrep_last_committed}
 */
record GaleraPosition(String cluster, long lastCommitted) implements ReplicationPosition {
    @Override
    public boolean contains(ReplicationPosition other) {
        return other instanceof GaleraPosition otherPosition
                && cluster.equals(otherPosition.cluster)
                && lastCommitted >= otherPosition.lastCommitted;
    }

    /** Positions are comparable only within one Galera cluster, because each cluster numbers its own write sets. */
    @Override
    public boolean isComparableWith(ReplicationPosition primary) {
        return primary instanceof GaleraPosition otherPosition && cluster.equals(otherPosition.cluster);
    }

    @Override
    public boolean isComparableOnlyWithinCluster() {
        return true;
    }

    /**
     * Always returns false: Galera nodes share one history of write sets, so a node that is catching up receives only
     * write sets that the other nodes already have.
     */
    @Override
    public boolean needsTransactionsBetween(ReplicationPosition from, ReplicationPosition to) {
        return false;
    }
}
