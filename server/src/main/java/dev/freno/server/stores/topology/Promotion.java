package dev.freno.server.stores.topology;

import dev.freno.core.position.Position;
import dev.freno.core.store.InstanceKey;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The last change of a store's primary. It is remembered so that {@code freno explain} can report a failover, because
 * freno stops probing an old primary that the store does not list.
 *
 * @param current the last server that was the store's only writable primary; null if there has been none
 * @param previous the primary before that; null if freno has seen no other
 */
record Promotion(@Nullable Primary current, @Nullable Primary previous) {
    static final Promotion NONE = new Promotion(null, null);

    /**
     * The address, id and position of the current or a former primary.
     *
     * @param position the primary's position when the topology was last computed; null if it has reported none
     */
    record Primary(InstanceKey address, String id, @Nullable Position position) {
        static Primary of(ServerFacts server) {
            return new Primary(server.address(), server.id(), server.history().position());
        }
    }

    /** Updates the current and the previous primary from the newly computed replication roles. */
    Promotion update(StoreFacts store, Roles roles) {
        Primary last = current;
        ServerFacts lastFacts = last == null ? null : store.server(last.address());
        if (last != null
                && lastFacts != null
                && lastFacts.id().equals(last.id())
                && lastFacts.history().position() != null) {
            last = Primary.of(lastFacts);
        }
        List<InstanceKey> writable = roles.primaries().keySet().stream()
                .filter(primary -> roles.isPurePrimary(primary) && store.acceptsWrites(primary))
                .sorted()
                .toList();
        boolean isOneServer =
                writable.stream().map(roles.primaries()::get).distinct().count() == 1;
        ServerFacts primary = isOneServer ? store.server(writable.getFirst()) : null;
        if (primary == null || (last != null && primary.id().equals(last.id()))) {
            return new Promotion(last, previous);
        }
        // If the last known primary is still a primary, as when the store lists two shards, no failover has happened.
        boolean isReplaced = last != null
                && (!roles.isPurePrimary(last.address()) || last.address().equals(primary.address()));
        return new Promotion(Primary.of(primary), isReplaced ? last : null);
    }
}
