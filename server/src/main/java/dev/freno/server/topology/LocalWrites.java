package dev.freno.server.topology;

import dev.freno.core.position.ReplicationPosition;
import org.jspecify.annotations.Nullable;

/**
 * The transactions that were written on a server itself, and whether they show that the server was a primary. A
 * heartbeat, {@code FLUSH}, {@code ANALYZE TABLE} or a restored dump also creates such transactions on a replica, even
 * with {@code read_only} on. So what matters is the server's role at the time of the write.
 *
 * @param transactions the GTIDs with the server's own id; null before the first probe
 * @param errant the part of these GTIDs that the server had while it replicated from a writable primary; null for
 *     none, or if the server may have been promoted since
 * @param beforeReadOnly the part of these GTIDs that the server had when freno saw {@code read_only} being switched on,
 *     as at the start of a switchover; null if freno has not seen that, or the server has since become writable or a
 *     replica
 * @param lastWriteNanos when freno last saw a write that is not known to be errant
 * @param kind the server's role during the writes that freno saw
 * @param needsReadOnlyCheck whether the replication status showed a write, and a position probe has yet to read
 *     {@code read_only}
 * @param wroteAsReplica whether freno has ever seen a write while the server replicated from a writable primary
 */
public record LocalWrites(
        @Nullable ReplicationPosition transactions,
        @Nullable ReplicationPosition errant,
        @Nullable ReplicationPosition beforeReadOnly,
        long lastWriteNanos,
        WriteRole kind,
        boolean needsReadOnlyCheck,
        boolean wroteAsReplica) {
    static final LocalWrites NONE =
            new LocalWrites(null, null, null, ReplicationChannelHistory.NEVER, WriteRole.NOT_SEEN, false, false);

    /** The role that a server had when transactions were written on it. */
    public enum WriteRole {
        /**
         * freno has seen no write on the server since it began to probe the server, or since the server became a
         * replica.
         */
        NOT_SEEN,
        /** The writes are errant transactions: the server was read-only, or replicated from a writable primary. */
        ERRANT,
        /**
         * The server's role during its writes is unknown. The server is read-only now, but may have been promoted and
         * demoted between two probes.
         */
        UNOBSERVED,
        /** The server wrote as a primary: it was writable, and did not replicate from a writable primary. */
        AS_PRIMARY
    }

    /**
     * The server's replication state at the time of a probe, which decides whether a new write is an errant
     * transaction.
     *
     * @param isReplicating whether the server has a running replication channel, and its primaries accept writes
     * @param hasWritablePrimary whether the server's primaries are reachable and writable, so that no failover is
     *     expected
     * @param wasReadOnly {@code read_only} in the previous probe; null if unknown
     * @param isReadOnly {@code read_only} in this probe; null if the probe read only the replication status
     * @param isLate whether this probe came much later than planned, for example because freno's machine was frozen
     */
    public record ProbeContext(
            boolean isReplicating,
            boolean hasWritablePrimary,
            @Nullable Boolean wasReadOnly,
            @Nullable Boolean isReadOnly,
            boolean isLate) {}

    /**
     * Returns this record of a server's own transactions, updated with the result of a new probe.
     *
     * @param latest the GTIDs with the server's own id in that probe
     * @param isFirstOnConnection whether the probe is the first after an outage, so that new writes can be of any age
     */
    LocalWrites recordProbe(
            ReplicationPosition latest, ProbeContext probe, boolean isFirstOnConnection, long probedNanos) {
        return recordWrites(latest, probe, isFirstOnConnection, probedNanos).recordReadOnly(probe, isFirstOnConnection);
    }

    private LocalWrites recordWrites(
            ReplicationPosition latest, ProbeContext probe, boolean isFirstOnConnection, long probedNanos) {
        boolean isComparable = transactions != null && transactions.getClass() == latest.getClass();
        boolean hasNewWrites = transactions != null && isComparable && !transactions.contains(latest);
        ReplicationPosition all = isComparable && !hasNewWrites ? transactions : latest;
        if (probe.isReplicating()) {
            WriteRole asReplica = hasNewWrites || kind == WriteRole.ERRANT ? WriteRole.ERRANT : WriteRole.NOT_SEEN;
            return new LocalWrites(all, all, null, lastWriteNanos, asReplica, false, wroteAsReplica || hasNewWrites);
        }
        if (!hasNewWrites && !(needsReadOnlyCheck && probe.isReadOnly() != null)) {
            return copyWith(all, lastWriteNanos, kind, needsReadOnlyCheck);
        }
        long writeNanos = isFirstOnConnection ? lastWriteNanos : probedNanos;
        if (Boolean.FALSE.equals(probe.wasReadOnly()) || Boolean.FALSE.equals(probe.isReadOnly())) {
            return copyWith(all, writeNanos, WriteRole.AS_PRIMARY, false);
        }
        long nanos = probe.wasReadOnly() == null ? writeNanos : lastWriteNanos;
        if (kind == WriteRole.AS_PRIMARY) {
            return copyWith(all, nanos, kind, probe.isReadOnly() == null);
        }
        if (isFirstOnConnection || probe.isLate()) {
            return copyWith(all, writeNanos, WriteRole.UNOBSERVED, false);
        }
        if (probe.isReadOnly() == null) {
            return copyWith(all, nanos, kind, true);
        }
        // If a read-only server has a first write while no primary is writable, the server may have been promoted
        // briefly during a failover. Repeated writes are errant transactions, such as a heartbeat.
        return kind == WriteRole.NOT_SEEN && !probe.hasWritablePrimary()
                ? copyWith(all, writeNanos, WriteRole.UNOBSERVED, false)
                : copyWith(all, lastWriteNanos, WriteRole.ERRANT, false);
    }

    private LocalWrites recordReadOnly(ProbeContext probe, boolean isFirstOnConnection) {
        if (probe.isReadOnly() == null || probe.isReplicating()) {
            return this;
        }
        if (!probe.isReadOnly()) {
            // A server that accepts writes while its primary does not may have been promoted. Its errant transactions
            // are then transactions of the primary, which all other servers need.
            ReplicationPosition stillErrant = probe.hasWritablePrimary() ? errant : null;
            return new LocalWrites(
                    transactions, stillErrant, null, lastWriteNanos, kind, needsReadOnlyCheck, wroteAsReplica);
        }
        // A primary that comes back read-only after an outage has not begun a switchover.
        boolean wasSwitchedOn = Boolean.FALSE.equals(probe.wasReadOnly()) && !isFirstOnConnection;
        return wasSwitchedOn
                ? new LocalWrites(
                        transactions, errant, transactions, lastWriteNanos, kind, needsReadOnlyCheck, wroteAsReplica)
                : this;
    }

    private LocalWrites copyWith(
            @Nullable ReplicationPosition all, long writeNanos, WriteRole latestKind, boolean isUnchecked) {
        return new LocalWrites(all, errant, beforeReadOnly, writeNanos, latestKind, isUnchecked, wroteAsReplica);
    }

    /**
     * Returns an updated copy after freno has lost the connection to the server. If freno had just seen the server's
     * first write and had not yet read {@code read_only}, it stays unknown whether the server wrote as a primary or as
     * a replica.
     */
    LocalWrites recordOutage() {
        return needsReadOnlyCheck && kind == WriteRole.NOT_SEEN
                ? copyWith(transactions, lastWriteNanos, WriteRole.UNOBSERVED, false)
                : this;
    }

    /**
     * Returns this record without the server's old GTIDs, because the binary log was reset and GTIDs start at 1 again.
     */
    LocalWrites recordBinlogReset() {
        return new LocalWrites(null, null, null, lastWriteNanos, kind, false, wroteAsReplica);
    }

    /**
     * Returns whether all of these GTIDs are errant transactions, which the server already had while it replicated from
     * a writable primary.
     */
    boolean areAllErrantTransactions(ReplicationPosition own) {
        return errant != null && errant.getClass() == own.getClass() && errant.contains(own);
    }

    /**
     * Returns whether freno saw {@code read_only} being switched on while the server may have been a primary. An idle
     * primary shows its role by no write, so this is the only evidence that it was one.
     */
    boolean mayHaveBeenDemoted() {
        return beforeReadOnly != null && !areAllErrantTransactions(beforeReadOnly);
    }

    /** Returns whether freno has seen a write that the server may have made as a primary. */
    boolean mayHaveWrittenAsPrimary() {
        return kind == WriteRole.AS_PRIMARY || kind == WriteRole.UNOBSERVED;
    }
}
