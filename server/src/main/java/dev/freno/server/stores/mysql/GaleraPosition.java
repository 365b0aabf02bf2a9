package dev.freno.server.stores.mysql;

import dev.freno.core.position.Position;

/**
 * The position of a Galera node. It cannot be compared with that of an asynchronous replica, which numbers transactions
 * differently.
 *
 * @param cluster the node's {@code wsrep_cluster_state_uuid}
 * @param last the node's {@code wsrep_last_committed}
 */
record GaleraPosition(String cluster, long last) implements Position {
    @Override
    public boolean covers(Position other) {
        return other instanceof GaleraPosition sets && cluster.equals(sets.cluster) && last >= sets.last;
    }

    /** Positions are comparable only within one Galera cluster, because each cluster numbers its own write sets. */
    @Override
    public boolean isComparableWith(Position primary) {
        return primary instanceof GaleraPosition sets && cluster.equals(sets.cluster);
    }

    @Override
    public boolean isWithinCluster() {
        return true;
    }

    /**
     * Always returns false: Galera nodes share one history of write sets, so a node that is catching up receives only
     * write sets that the other nodes already have.
     */
    @Override
    public boolean needs(Position from, Position to) {
        return false;
    }
}
