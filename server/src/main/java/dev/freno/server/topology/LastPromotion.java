package dev.freno.server.topology;

import dev.freno.core.position.ReplicationPosition;
import dev.freno.core.store.InstanceKey;
import dev.freno.server.topology.ServerStatus.Timeline;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The last change of a store's primary. It is remembered so that {@code freno explain} can report a failover, because
 * freno stops probing an old primary that the store does not list.
 *
 * @param current the last server that was the store's only writable primary; null if there has been none
 * @param previous the primary before that; null if freno has seen no other
 */
record LastPromotion(
        @Nullable PrimarySnapshot current, @Nullable PrimarySnapshot previous) {
    static final LastPromotion NONE = new LastPromotion(null, null);

    /**
     * The address, id and position of the current or a former primary.
     *
     * @param position the primary's position when the topology was last computed; null if it has reported none
     * @param timeline the timeline of a PostgreSQL primary; null for MySQL and MariaDB
     */
    record PrimarySnapshot(
            InstanceKey address,
            String id,
            @Nullable ReplicationPosition position,
            @Nullable Timeline timeline) {
        static PrimarySnapshot of(ObservedServer server) {
            ServerStatus state = server.replicationStatus();
            return new PrimarySnapshot(
                    server.address(),
                    server.serverId(),
                    server.writeHistory().position(),
                    state == null ? null : state.timeline());
        }
    }

    /** Updates the current and the previous primary from the newly computed replication roles. */
    LastPromotion updateFromRoles(ClusterServers store, ReplicationRoles roles) {
        PrimarySnapshot last = current;
        ObservedServer lastFacts = last == null ? null : store.findByAddress(last.address());
        if (last != null
                && lastFacts != null
                && lastFacts.serverId().equals(last.id())
                && lastFacts.writeHistory().position() != null) {
            last = PrimarySnapshot.of(lastFacts);
        }
        List<InstanceKey> writable = roles.primaries().keySet().stream()
                .filter(primary -> roles.isPrimaryWithoutLag(primary) && store.isServerWritable(primary))
                .sorted()
                .toList();
        boolean isOneServer =
                writable.stream().map(roles.primaries()::get).distinct().count() == 1;
        ObservedServer primary = isOneServer ? store.findByAddress(writable.getFirst()) : null;
        if (primary == null || (last != null && primary.serverId().equals(last.id()))) {
            return new LastPromotion(last, previous);
        }
        PrimarySnapshot latest = PrimarySnapshot.of(primary);
        if (last != null && last.timeline() != null && last.timeline().equals(latest.timeline())) {
            // A PostgreSQL server gets a new id with each restart, but only a promotion starts a new timeline.
            return new LastPromotion(latest, previous);
        }
        // A second writable primary means a failover only if the previous primary has lost its role. A store with two
        // shards has two primaries at once.
        boolean isReplaced = last != null
                && (!roles.isPrimaryWithoutLag(last.address()) || last.address().equals(primary.address()));
        return new LastPromotion(latest, isReplaced ? last : null);
    }
}
