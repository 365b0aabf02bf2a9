package dev.freno.server.topology;

import dev.freno.core.position.ReplicationPosition;
import dev.freno.core.store.InstanceKey;
import dev.freno.server.topology.ServerStatus.ServerId;
import dev.freno.server.topology.ServerStatus.SourceChannel;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Detects MySQL and MariaDB failovers from GTID sets, because these databases have no timeline. Replication channels
 * alone are not enough: a new primary may keep its channel to the old one, and an old primary may come back writable.
 *
 * <p>A server can have replaced another one only if it receives nothing from a primary, shares a history with the other
 * server, and has transactions that the other server lacks. Usually these must have been written on the server itself.
 *
 * <h2>Split brain after an outage</h2>
 *
 * <p>While the primary is down, a writable replica may have been promoted. So when the primary is back, freno reports a
 * split brain in two cases:
 *
 * <ul>
 *   <li>The replica got its first local write during the outage. freno reports the split brain until somebody writes to
 *       the primary, or you set {@code Primary}.
 *   <li>The replica has an errant transaction from before the outage. freno reports the split brain until the replica
 *       reconnects to the primary, somebody writes to the primary, or you set {@code Primary}.
 * </ul>
 */
record FailoverDetector(ClusterServers store) {
    /**
     * If the last writes of two servers are closer together than this, both servers count as actively writing, which
     * suggests a split brain. The time exceeds the usual heartbeat interval of one second, so that the result does not
     * alternate with each heartbeat.
     */
    private static final long CONCURRENT_WRITES_NANOS = 3_000_000_000L;

    /**
     * The evidence that a server has been promoted to primary.
     *
     * @param replaced the servers that lack the promoted server's transactions, and are former primaries or stopped
     *     replicas
     * @param rivals the writable servers that lack the promoted server's transactions, and may be the primary just as
     *     well
     * @param hasAbandonedChannels whether the promoted server's replication channels are left over, see
     *     {@link UnusedChannelDetector}
     */
    record PromotionEvidence(Set<InstanceKey> replaced, Set<InstanceKey> rivals, boolean hasAbandonedChannels) {
        static final PromotionEvidence NONE = new PromotionEvidence(Set.of(), Set.of(), false);

        boolean involvesServer(InstanceKey server) {
            return replaced.contains(server) || rivals.contains(server);
        }
    }

    private enum Relation {
        NONE,
        REPLACED,
        RIVAL
    }

    /** Returns the evidence of a promotion for each server that appears to have been promoted. */
    Map<InstanceKey, PromotionEvidence> findPromotionEvidence() {
        Map<InstanceKey, PromotionEvidence> evidenceByServer = new HashMap<>();
        for (ObservedServer server : store.servers().values()) {
            PromotionEvidence evidence = promotionEvidenceOf(server);
            if (!evidence.equals(PromotionEvidence.NONE)) {
                evidenceByServer.put(server.address(), evidence);
            }
        }
        return Map.copyOf(evidenceByServer);
    }

    /**
     * Returns whether the failovers detected so far are unaffected by a new probe of one server. To save time, only the
     * findings that involve the probed server are recomputed; other servers are examined when they are probed.
     */
    boolean isEvidenceUnchangedAfterProbe(Map<InstanceKey, PromotionEvidence> evidenceByServer, ObservedServer probed) {
        if (!promotionEvidenceOf(probed)
                .equals(evidenceByServer.getOrDefault(probed.address(), PromotionEvidence.NONE))) {
            return false;
        }
        for (Map.Entry<InstanceKey, PromotionEvidence> entry : evidenceByServer.entrySet()) {
            ObservedServer candidate = store.findByAddress(entry.getKey());
            PromotionEvidence evidence = entry.getValue();
            if (candidate != null
                    && (evidence.involvesServer(probed.address())
                            || (evidence.hasAbandonedChannels() && store.hasChannelTo(candidate, probed)))
                    && !promotionEvidenceOf(candidate).equals(evidence)) {
                return false;
            }
        }
        return true;
    }

    private PromotionEvidence promotionEvidenceOf(ObservedServer server) {
        if (!server.isMySqlWithoutGaleraOrGroup()) {
            return PromotionEvidence.NONE;
        }
        boolean hasAbandonedChannels = new UnusedChannelDetector(store).areAllChannelsAbandoned(server);
        ReplicationPosition position = server.writeHistory().position();
        if (position == null || receivesFromPrimary(server) || !mayHaveBeenPromoted(server)) {
            return hasAbandonedChannels ? new PromotionEvidence(Set.of(), Set.of(), true) : PromotionEvidence.NONE;
        }
        ReplicationPosition localTransactions = position.transactionsWrittenBy(server.serverId());
        Set<InstanceKey> replaced = new HashSet<>();
        Set<InstanceKey> rivals = new HashSet<>();
        for (ObservedServer other : store.servers().values()) {
            if (other.hasUniqueServerId()
                    && !other.hasConnectedChannel()
                    && (other.writeHistory().lacksTransactions(localTransactions)
                            || lacksInheritedTransactions(other, server))
                    && (hasChannelTo(server, other) || haveCommonHistory(other, server))) {
                switch (classifyFailoverOrSplitBrain(server, other)) {
                    case REPLACED -> replaced.add(other.address());
                    case RIVAL -> rivals.add(other.address());
                    case NONE -> {}
                }
            }
        }
        // By running skip-host on one of two possible primaries, an operator chooses the other one. So do not treat the
        // excluded server as promoted, provided that the other server is reachable.
        if (store.isSkipped(server) && (!rivals.isEmpty() || replaced.stream().anyMatch(store::isConnectedToServer))) {
            return PromotionEvidence.NONE;
        }
        return new PromotionEvidence(Set.copyOf(replaced), Set.copyOf(rivals), hasAbandonedChannels);
    }

    /**
     * Returns whether a writable server without a source lacks any transaction of a second primary, wherever that
     * transaction was written. After failovers from A to B and from B to C, only B's transactions show that A is out of
     * date, until somebody writes to C.
     */
    private boolean lacksInheritedTransactions(ObservedServer server, ObservedServer primary) {
        return isWritableWithoutSource(server)
                && isWritableWithoutSource(primary)
                && server.writeHistory().lacksTransactions(lastPositionOf(primary))
                && !store.directReplicasOf(primary).isEmpty();
    }

    private static boolean isWritableWithoutSource(ObservedServer server) {
        return server.acceptsWrites() && server.replicationChannels().isEmpty();
    }

    /**
     * Returns whether a server's own transactions may have been written while it was a primary, rather than all being
     * errant transactions on a replica.
     */
    private static boolean mayHaveBeenPromoted(ObservedServer server) {
        if (server.isKnownReadOnly()) {
            LocalWrites writes = server.writeHistory().localWrites();
            return writes.mayHaveWrittenAsPrimary() || writes.mayHaveBeenDemoted();
        }
        return server.replicationChannels().isEmpty() || server.hasNonErrantLocalWrites();
    }

    /**
     * Decides whether a server has replaced another server as the primary, competes with it in a split brain, or
     * neither. The other server lacks transactions of the first one.
     */
    private Relation classifyFailoverOrSplitBrain(ObservedServer server, ObservedServer other) {
        boolean hasAllOfOther = server.writeHistory().containsTransactions(lastPositionOf(other));
        boolean wroteLast =
                server.writeHistory().lastWriteNanos() > other.writeHistory().lastWriteNanos();
        Relation relationByRecency = hasAllOfOther || wroteLast ? Relation.REPLACED : Relation.NONE;
        if (!other.isConnected() || other.isKnownReadOnly()) {
            // This server is read-only and has transactions of its own, but freno did not see whether it was a primary
            // when it wrote them. Do not infer a failover from these transactions.
            boolean isUnexplained = server.isKnownReadOnly()
                    && server.writeHistory().localWrites().kind() == LocalWrites.WriteRole.UNOBSERVED;
            // When a primary becomes read-only for a switchover, a relay that writes a heartbeat also has the most
            // recent write. That does not make the relay the new primary.
            boolean isBehindSource = other.isKnownReadOnly() && !hasAllOfOther && store.isDownstreamOf(server, other);
            return isUnexplained || isBehindSource ? Relation.NONE : relationByRecency;
        }
        if (store.isConfiguredPrimary(other)) {
            return Relation.NONE;
        }
        if (!server.isConnected() || server.isKnownReadOnly()) {
            if (wasPromotedAfter(other, server)) {
                return Relation.NONE;
            }
            return relationByRecency == Relation.NONE && isSwitchoverUnfinished(server, other)
                    ? Relation.RIVAL
                    : splitBrainIfBehindSource(server, other, hasAllOfOther, relationByRecency);
        }
        if (store.isConfiguredPrimary(server)) {
            return Relation.REPLACED;
        }
        if (store.isSkipped(other)) {
            return server.writeHistory().localWrites().mayHaveWrittenAsPrimary()
                    ? Relation.REPLACED
                    : relationByRecency;
        }
        if (store.isDownstreamOf(server, other)) {
            // A promoted server that has all transactions of its former source can safely count as the primary, because
            // its replicas miss nothing. The source's GTID set must have been read after replication stopped; an older
            // set, as after a pause of the freno process, proves nothing.
            boolean isCurrent = other.writeHistory().probedNanos()
                    >= server.channelHistory().changedNanos();
            if (hasAllOfOther && isCurrent && !store.directReplicasOf(server).isEmpty()) {
                return Relation.REPLACED;
            }
            // Keep reporting a split brain while a server that has written as a primary is idle. Otherwise one stray
            // write on that server's former replication source would make the source the primary.
            boolean wroteAsPrimary = server.writeHistory().localWrites().kind() == LocalWrites.WriteRole.AS_PRIMARY;
            boolean mayBePrimary =
                    isListedOrHasReplicas(server) ? wroteAsPrimary || wroteRecently(server, other) : wroteLast;
            return hasAllOfOther || mayBePrimary ? Relation.RIVAL : Relation.NONE;
        }
        return !hasAllOfOther && (areBothWriting(server, other) || areBothIdlePrimaries(server, other))
                ? Relation.RIVAL
                : relationByRecency;
    }

    /**
     * Returns whether a server was made read-only and has not been given a new source, while the writable server lacks
     * its last transactions. A write on the writable server does not prove a switchover then: it may be a stray write on
     * an old primary. If the writable server replicates from the read-only one, {@link PrimaryConflictFinder} reports an
     * unconfirmed promotion instead.
     */
    private boolean isSwitchoverUnfinished(ObservedServer demoted, ObservedServer writable) {
        return demoted.isConnected()
                && writable.writeHistory().lacksWritesBeforeDemotionOf(demoted.writeHistory())
                && demoted.channelHistory().repointedNanos()
                        <= demoted.writeHistory().lastWriteNanos()
                && !store.isDownstreamOf(writable, demoted)
                && isListedOrHasReplicas(demoted);
    }

    /**
     * Reports a split brain instead of a failover if the apparently promoted server lacks transactions of its writable
     * replication source. The server's replicas still need those transactions.
     */
    private Relation splitBrainIfBehindSource(
            ObservedServer server, ObservedServer other, boolean hasAllOfOther, Relation relationByRecency) {
        return relationByRecency == Relation.REPLACED && !hasAllOfOther && store.isDownstreamOf(server, other)
                ? Relation.RIVAL
                : relationByRecency;
    }

    /**
     * Returns whether a server's replication channels were removed ({@code RESET REPLICA ALL}) after the old primary's
     * last write. If so, the server is the new primary, even if the old primary has extra transactions that were lost
     * in the failover.
     */
    private static boolean wasPromotedAfter(ObservedServer promoted, ObservedServer former) {
        long removedNanos = promoted.channelHistory().removedNanos();
        return promoted.replicationChannels().isEmpty()
                && removedNanos > former.writeHistory().lastWriteNanos()
                && !promoted.writeHistory().becameUnreachableAfter(removedNanos);
    }

    private boolean areBothWriting(ObservedServer one, ObservedServer other) {
        return one.writeHistory().localWrites().mayHaveWrittenAsPrimary()
                && other.writeHistory().localWrites().mayHaveWrittenAsPrimary()
                && wroteRecently(one, other)
                && wroteRecently(other, one)
                && !one.writeHistory().wroteAfterFailureOf(other.writeHistory())
                && !other.writeHistory().wroteAfterFailureOf(one.writeHistory())
                && isListedOrHasReplicas(one)
                && isListedOrHasReplicas(other);
    }

    /**
     * Returns whether two servers each have replicas and no source, and freno has seen no write on either, as just after
     * its start. Nothing then shows which of the two was promoted last.
     */
    private boolean areBothIdlePrimaries(ObservedServer one, ObservedServer other) {
        return Stream.of(one, other)
                .allMatch(server -> isWritableWithoutSource(server)
                        && server.writeHistory().lastWriteNanos() == ReplicationChannelHistory.NEVER
                        && !store.directReplicasOf(server).isEmpty());
    }

    /** Returns whether a server wrote last, or less than three seconds before the last write of the other server. */
    private static boolean wroteRecently(ObservedServer server, ObservedServer other) {
        return server.writeHistory().lastWriteNanos() > other.writeHistory().lastWriteNanos() - CONCURRENT_WRITES_NANOS;
    }

    /**
     * Returns whether a server is one of the store's hosts or has a replica. Any other server is probed only because it
     * appears to have been promoted.
     */
    private boolean isListedOrHasReplicas(ObservedServer server) {
        return store.listed().contains(server.address())
                || !store.directReplicasOf(server).isEmpty();
    }

    private boolean receivesFromPrimary(ObservedServer server) {
        return server.isConnected()
                && server.replicationChannels().stream().anyMatch(channel -> carriesWritesOfPrimary(channel, server));
    }

    /**
     * Returns whether a running replication channel delivers the writes of a current primary. For example, the result
     * is false if a promoted server's leftover channel has reconnected to the old primary, which has restarted but
     * receives no writes.
     */
    private boolean carriesWritesOfPrimary(SourceChannel channel, ObservedServer replica) {
        if (!channel.isReceiving()) {
            return false;
        }
        ObservedServer source = store.findByAddress(channel.address());
        ServerStatus sourceState = source == null ? null : source.replicationStatus();
        if (source == null || sourceState == null || channel.isConnectedToOtherServerThan(sourceState)) {
            return true;
        }
        ObservedServer writer = findUpstreamWriter(source);
        return !writer.address().equals(replica.address()) && !wasPromotedDuringOutage(replica, writer);
    }

    /**
     * Returns whether a server was promoted while the old primary was unreachable, judging by the server's writes
     * during the outage. If the server already wrote as a replica, for example a heartbeat, writes prove nothing, so
     * another replica must also have been repointed to the server.
     */
    private boolean wasPromotedDuringOutage(ObservedServer server, ObservedServer formerPrimary) {
        LocalWrites writes = server.writeHistory().localWrites();
        boolean isDemoted =
                server.isKnownReadOnly() || server.channelHistory().repointedNanos() > writes.lastWriteNanos();
        return writes.kind() == LocalWrites.WriteRole.AS_PRIMARY
                && !isDemoted
                && server.writeHistory().wroteAfterFailureOf(formerPrimary.writeHistory())
                && (!writes.wroteAsReplica()
                        || store.directReplicasOf(server).stream()
                                .anyMatch(replica -> replica.channelHistory().repointedNanos()
                                        > formerPrimary.writeHistory().unreachableNanos()));
    }

    /**
     * Follows replication channels upstream, and returns the server at the top of the chain. With circular replication,
     * returns the server that wrote last.
     */
    private ObservedServer findUpstreamWriter(ObservedServer bottom) {
        Set<ObservedServer> chain = new LinkedHashSet<>();
        ObservedServer next = bottom;
        while (next != null && next.replicationStatus() != null && chain.add(next)) {
            List<SourceChannel> sources = next.replicationChannels();
            if (sources.size() != 1) {
                return next;
            }
            next = store.findByAddress(sources.getFirst().address());
        }
        return Collections.max(
                chain, Comparator.comparingLong(server -> server.writeHistory().lastWriteNanos()));
    }

    /**
     * Returns whether two servers belong to the same replicated database, so that one can have replaced the other.
     * Returns false for the primaries of two shards, and for two sources of one multi-source replica.
     */
    private boolean haveCommonHistory(ObservedServer one, ObservedServer other) {
        // Make sure that these are two different servers. Equal server_ids may come from unrelated clusters, so such
        // servers are not compared. Equal server_uuids mean one server at two addresses, or a cloned disk.
        boolean areTwoServers = ServerStatus.isUuid(one.serverId())
                ? !one.isSameServerAs(other)
                : !one.serverId().equals(other.serverId());
        return areTwoServers
                && (sharesGtidHistoryWith(other, one)
                        || sharesGtidHistoryWith(one, other)
                        || !Collections.disjoint(
                                one.writeHistory().upstreamServerIds(),
                                other.writeHistory().upstreamServerIds()))
                && store.servers().values().stream()
                        .noneMatch(replica -> hasChannelTo(replica, one) && hasChannelTo(replica, other));
    }

    private static boolean sharesGtidHistoryWith(ObservedServer server, ObservedServer other) {
        Set<String> ancestorIds = other.writeHistory().upstreamServerIds().stream()
                .map(ServerId::id)
                .collect(Collectors.toSet());
        return lastPositionOf(server).sharesHistoryWith(lastPositionOf(other), ancestorIds);
    }

    /**
     * Returns whether a replica has a replication channel to the source's address. Server ids are not compared, because
     * unrelated servers can have the same {@code server_id}.
     */
    private static boolean hasChannelTo(ObservedServer replica, ObservedServer source) {
        return replica.replicationChannels().stream()
                .anyMatch(channel -> channel.address().equals(source.address()));
    }

    private static ReplicationPosition lastPositionOf(ObservedServer server) {
        return Objects.requireNonNull(server.writeHistory().position());
    }
}
