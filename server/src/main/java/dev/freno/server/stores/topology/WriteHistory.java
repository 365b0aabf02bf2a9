package dev.freno.server.stores.topology;

import dev.freno.core.position.Position;
import dev.freno.server.stores.topology.ServerState.ServerId;
import java.util.Collection;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What a server was seen to do. These are facts of the server, and not of its address: they end when another one
 * answers there, and go with it to another address.
 *
 * <p>Immutable.
 *
 * @param position how far it had come when it was last asked; null if it has not answered
 * @param own what of that it had written itself; null if it has not answered since there is a connection
 * @param first what it had written itself when it was first asked; null if it was not
 * @param wroteNanos when it was last seen to write
 * @param lostNanos when it last ceased to answer
 * @param origins itself, and all that it has replicated from alone
 */
public record WriteHistory(
        @Nullable Position position,
        @Nullable Position own,
        @Nullable Position first,
        long wroteNanos,
        long lostNanos,
        Set<ServerId> origins) {
    private static final long NOT_SEEN = Long.MIN_VALUE;
    private static final long NEVER = Long.MAX_VALUE;

    public static final WriteHistory UNKNOWN = new WriteHistory(null, null, null, NOT_SEEN, NEVER, Set.of());

    /** It has answered how far it has come. */
    public WriteHistory at(Position latest, String id, long askedNanos) {
        Position written = latest.writtenBy(id);
        Position before = first == null ? written : first;
        if (!latest.hasAnyOf(id) || (own != null && own.covers(written))) {
            return new WriteHistory(latest, own, before, wroteNanos, lostNanos, origins);
        }
        return new WriteHistory(latest, written, before, own == null ? wroteNanos : askedNanos, lostNanos, origins);
    }

    /** Others have this from it. It may have written that long ago. */
    public WriteHistory passedOn(Position latest) {
        return new WriteHistory(latest, own, first, wroteNanos, lostNanos, origins);
    }

    /** It is these servers, or has got everything from them. */
    public WriteHistory from(Collection<ServerId> servers) {
        if (origins.containsAll(servers)) {
            return this;
        }
        Set<ServerId> all = new HashSet<>(origins);
        all.addAll(servers);
        return new WriteHistory(position, own, first, wroteNanos, lostNanos, Set.copyOf(all));
    }

    public WriteHistory lostAt(long atNanos) {
        return new WriteHistory(position, own, first, wroteNanos, atNanos, origins);
    }

    /** There is another connection: nobody knows when it wrote what it has now. */
    public WriteHistory reconnected() {
        return new WriteHistory(position, null, first, wroteNanos, lostNanos, origins);
    }

    /** The same after a reload: positions of different times cannot be compared. */
    public WriteHistory reloaded() {
        return new WriteHistory(null, null, first, wroteNanos, lostNanos, origins);
    }

    /** Whether it has written since it was first asked: what it had before may have been a mistake. */
    public boolean hasWritten() {
        return wroteNanos != NOT_SEEN || (first != null && own != null && !first.covers(own));
    }

    /** Whether this server has written since the other one ceased to answer, and the other one has not. */
    public boolean wroteInsteadOf(WriteHistory other) {
        return wroteNanos > other.lostNanos && other.wroteNanos <= other.lostNanos;
    }
}
