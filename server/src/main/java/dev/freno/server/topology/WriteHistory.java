package dev.freno.server.topology;

import dev.freno.core.position.ReplicationPosition;
import dev.freno.server.topology.LocalWrites.ProbeContext;
import dev.freno.server.topology.ServerStatus.ServerId;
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
 * @param unreachableNanos when the server last became unreachable; {@link Long#MAX_VALUE} if it never did
 * @param upstreamServerIds the server's own id, and the id of each server that has been its only replication source
 * @param probedNanos when a probe last returned a position
 */
public record WriteHistory(
        @Nullable ReplicationPosition position,
        @Nullable ReplicationPosition replicated,
        LocalWrites localWrites,
        boolean isProbedOnConnection,
        long unreachableNanos,
        Set<ServerId> upstreamServerIds,
        long probedNanos) {
    private static final long NEVER_LOST = Long.MAX_VALUE;

    public static final WriteHistory UNKNOWN = new WriteHistory(
            null, null, LocalWrites.NONE, false, NEVER_LOST, Set.of(), ReplicationChannelHistory.NEVER);

    /** Returns this history of a server's transactions, updated with the position from a new probe. */
    public WriteHistory recordPosition(
            ReplicationPosition executed, String serverId, ProbeContext probe, long atNanos) {
        boolean isOfReplicationStatus = probe.isReadOnly() == null;
        return new WriteHistory(
                executed,
                isOfReplicationStatus ? executed : replicated,
                localWrites.recordProbe(
                        executed.transactionsWrittenBy(serverId), probe, !isProbedOnConnection, atNanos),
                true,
                unreachableNanos,
                upstreamServerIds,
                atNanos);
    }

    /**
     * Records the position of an unreachable server as inferred from its replica. The time of the writes is unknown.
     */
    public WriteHistory recordInferredPosition(ReplicationPosition inferred) {
        return new WriteHistory(
                inferred,
                replicated,
                localWrites,
                isProbedOnConnection,
                unreachableNanos,
                upstreamServerIds,
                probedNanos);
    }

    public WriteHistory recordUpstreamServerIds(Collection<ServerId> servers) {
        if (upstreamServerIds.containsAll(servers)) {
            return this;
        }
        Set<ServerId> all = new HashSet<>(upstreamServerIds);
        all.addAll(servers);
        return new WriteHistory(
                position,
                replicated,
                localWrites,
                isProbedOnConnection,
                unreachableNanos,
                Set.copyOf(all),
                probedNanos);
    }

    public WriteHistory recordOutage(long atNanos) {
        return new WriteHistory(
                position,
                replicated,
                localWrites.recordOutage(),
                isProbedOnConnection,
                atNanos,
                upstreamServerIds,
                probedNanos);
    }

    /**
     * Returns this history for a new connection to the server. The position that the server had as a replica is
     * dropped, because the server may have been restored from a backup in the meantime.
     */
    public WriteHistory recordReconnect() {
        return new WriteHistory(position, null, localWrites, false, unreachableNanos, upstreamServerIds, probedNanos);
    }

    /**
     * Returns this history without the server's position, for use after a configuration reload. Servers are probed
     * again one by one, and comparing an old position with a new one could look like a failover.
     */
    public WriteHistory recordConfigReload() {
        return new WriteHistory(null, replicated, localWrites, false, unreachableNanos, upstreamServerIds, probedNanos);
    }

    /**
     * Returns this history without the server's own GTIDs, after {@code RESET BINARY LOGS AND GTIDS} or {@code RESET
     * MASTER}.
     */
    public WriteHistory recordBinlogReset() {
        return new WriteHistory(
                position,
                replicated,
                localWrites.recordBinlogReset(),
                isProbedOnConnection,
                unreachableNanos,
                upstreamServerIds,
                probedNanos);
    }

    /** Returns when freno last saw a write on the server that is not known to be errant. */
    public long lastWriteNanos() {
        return localWrites.lastWriteNanos();
    }

    /** Returns whether the server is known to have all of these transactions. */
    boolean containsTransactions(ReplicationPosition transactions) {
        return (position != null && position.contains(transactions))
                || (replicated != null && replicated.contains(transactions));
    }

    /** Returns whether the server is known to lack some of these transactions. */
    boolean lacksTransactions(ReplicationPosition transactions) {
        return position != null
                && position.getClass() == transactions.getClass()
                && !containsTransactions(transactions);
    }

    /**
     * Returns whether freno saw another server being made read-only, and this server lacks transactions that had been
     * written there by then. A switchover to this server would have waited for these transactions.
     */
    boolean lacksWritesBeforeDemotionOf(WriteHistory demoted) {
        ReplicationPosition written = demoted.localWrites.beforeReadOnly();
        return written != null && lacksTransactions(written);
    }

    boolean becameUnreachableAfter(long nanos) {
        return unreachableNanos != NEVER_LOST && unreachableNanos > nanos;
    }

    /**
     * Returns whether this server has written since the other server became unreachable, while the other server has not
     * written since. That suggests a failover to this server.
     */
    boolean wroteAfterFailureOf(WriteHistory other) {
        return lastWriteNanos() > other.unreachableNanos && other.lastWriteNanos() <= other.unreachableNanos;
    }
}
