package dev.freno.server.stores.topology;

import dev.freno.core.position.Position;
import dev.freno.core.store.InstanceKey;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The last change of a store's primary. freno stops probing an old primary that the store does not list, so this is
 * remembered to name the {@link Situation}.
 *
 * @param current the last server that was the store's only writable primary; null if there has been none
 * @param previous the primary before that; null if freno has seen no other
 */
record Promotion(@Nullable Primary current, @Nullable Primary previous) {
    static final Promotion NONE = new Promotion(null, null);

    /**
     * A present or former primary.
     *
     * @param position its position when the topology was last computed; null if it has reported none
     */
    record Primary(InstanceKey address, String id, @Nullable Position position) {
        static Primary of(ServerFacts server) {
            return new Primary(server.address(), server.id(), server.history().position());
        }
    }

    /** Returns the last change of the primary, given newly computed roles. */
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
        // A primary that is still one, such as that of a second shard, has not been replaced.
        boolean isReplaced = last != null
                && (!roles.isPurePrimary(last.address()) || last.address().equals(primary.address()));
        return new Promotion(Primary.of(primary), isReplaced ? last : null);
    }
}
