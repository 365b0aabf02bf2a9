package dev.freno.server.stores.mysql;

import dev.freno.core.position.Position;
import org.jspecify.annotations.Nullable;

/**
 * The position of a Galera node that also replicates from a server outside the cluster.
 *
 * @param inside the position that is compared with the other nodes
 * @param outside the position that is compared with the external source
 */
record GaleraReplica(GaleraPosition inside, Position outside) implements Position {
    @Override
    public boolean covers(Position other) {
        return other instanceof GaleraReplica replica
                ? inside.covers(replica.inside) && outside.covers(replica.outside)
                : inside.covers(other) || outside.covers(other);
    }

    @Override
    public boolean isComparableWith(Position primary) {
        return inside.isComparableWith(primary) || outside.isComparableWith(primary);
    }

    @Override
    public boolean needs(Position from, Position to) {
        return (inside.isComparableWith(to) ? inside : outside).needs(from, to);
    }

    @Override
    public @Nullable String gap(Position other) {
        return outside.gap(other);
    }
}
