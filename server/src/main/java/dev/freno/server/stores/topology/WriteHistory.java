package dev.freno.server.stores.topology;

import dev.freno.core.position.Position;
import dev.freno.server.stores.topology.LocalWrites.Circumstances;
import dev.freno.server.stores.topology.ServerState.ServerId;
import java.util.Collection;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The transactions that freno has seen on a server. The history belongs to the server, not to its address: it is
 * dropped when another server answers at the address, and it moves with the server to a new address.
 *
 * <p>Immutable.
 *
 * @param position the server's position in its last probe; null if no probe has returned one
 * @param replicated the last position that the server reported as a replica on the present connection. A promoted
 *     MariaDB server without {@code log_slave_updates} has these transactions, although its binary log lacks them
 * @param localWrites the transactions that were written on the server itself
 * @param isProbedOnConnection whether the present connection has returned a position
 * @param lostNanos when the server last became unreachable; {@link Long#MAX_VALUE} if it never did
 * @param ancestorIds the server's own id, and the id of each server that has been its only replication source
 * @param probedNanos when a probe last returned a position
 */
public record WriteHistory(
        @Nullable Position position,
        @Nullable Position replicated,
        LocalWrites localWrites,
        boolean isProbedOnConnection,
        long lostNanos,
        Set<ServerId> ancestorIds,
        long probedNanos) {
    private static final long NEVER_LOST = Long.MAX_VALUE;

    public static final WriteHistory UNKNOWN =
            new WriteHistory(null, null, LocalWrites.NONE, false, NEVER_LOST, Set.of(), ChannelHistory.NEVER);

    /** Returns this history of a server's transactions, updated with the position from a new probe. */
    public WriteHistory recordPosition(Position executed, String serverId, Circumstances probe, long atNanos) {
        boolean isOfReplicationStatus = probe.isReadOnly() == null;
        return new WriteHistory(
                executed,
                isOfReplicationStatus ? executed : replicated,
                localWrites.recordProbe(executed.writtenBy(serverId), probe, !isProbedOnConnection, atNanos),
                true,
                lostNanos,
                ancestorIds,
                atNanos);
    }

    /**
     * Records the position of an unreachable server as inferred from its replica. The time of the writes is unknown.
     */
    public WriteHistory recordInferredPosition(Position inferred) {
        return new WriteHistory(
                inferred, replicated, localWrites, isProbedOnConnection, lostNanos, ancestorIds, probedNanos);
    }

    public WriteHistory recordAncestors(Collection<ServerId> servers) {
        if (ancestorIds.containsAll(servers)) {
            return this;
        }
        Set<ServerId> all = new HashSet<>(ancestorIds);
        all.addAll(servers);
        return new WriteHistory(
                position, replicated, localWrites, isProbedOnConnection, lostNanos, Set.copyOf(all), probedNanos);
    }

    public WriteHistory recordOutage(long atNanos) {
        return new WriteHistory(
                position,
                replicated,
                localWrites.recordOutage(),
                isProbedOnConnection,
                atNanos,
                ancestorIds,
                probedNanos);
    }

    /**
     * Returns this history for a new connection to the server. The position that the server had as a replica is
     * dropped, because the server may have been restored from a backup in the meantime.
     */
    public WriteHistory recordReconnect() {
        return new WriteHistory(position, null, localWrites, false, lostNanos, ancestorIds, probedNanos);
    }

    /**
     * Returns this history without the server's position, for use after a configuration reload. Servers are probed
     * again one by one, and comparing an old position with a new one could look like a failover.
     */
    public WriteHistory recordReload() {
        return new WriteHistory(null, replicated, localWrites, false, lostNanos, ancestorIds, probedNanos);
    }

    /**
     * Returns this history without the server's own GTIDs, after {@code RESET BINARY LOGS AND GTIDS} or {@code RESET
     * MASTER}.
     */
    public WriteHistory recordLogReset() {
        return new WriteHistory(
                position,
                replicated,
                localWrites.recordLogReset(),
                isProbedOnConnection,
                lostNanos,
                ancestorIds,
                probedNanos);
    }

    /** Returns when freno last saw a write on the server that is not known to be errant. */
    public long lastWriteNanos() {
        return localWrites.lastWriteNanos();
    }

    /** Returns whether the server is known to have all of these transactions. */
    boolean contains(Position transactions) {
        return (position != null && position.covers(transactions))
                || (replicated != null && replicated.covers(transactions));
    }

    /** Returns whether the server is known to lack some of these transactions. */
    boolean lacks(Position transactions) {
        return position != null && position.getClass() == transactions.getClass() && !contains(transactions);
    }

    boolean wasLostAfter(long nanos) {
        return lostNanos != NEVER_LOST && lostNanos > nanos;
    }

    /** Returns whether this server has written since the other server became unreachable, and the other one has not. */
    boolean wroteAfterFailureOf(WriteHistory other) {
        return lastWriteNanos() > other.lostNanos && other.lastWriteNanos() <= other.lostNanos;
    }
}
