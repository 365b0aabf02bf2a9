package dev.freno.server.topology;

import dev.freno.core.position.ReplicationPosition;
import dev.freno.core.store.InstanceKey;
import dev.freno.server.topology.FailoverDetector.PromotionEvidence;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Finds the servers whose primary is ambiguous, as in a split brain. freno refuses checks instead of measuring the lag
 * of these servers against a guessed primary.
 */
final class PrimaryConflictFinder {
    private final ClusterServers store;
    private final ReplicationRoles roles;
    private final Map<InstanceKey, PrimaryConflict> conflicts = new HashMap<>();

    private PrimaryConflictFinder(ClusterServers store, ReplicationRoles roles) {
        this.store = store;
        this.roles = roles;
    }

    /**
     * Returns, for each server whose primary is ambiguous, the two servers that may be its primary.
     *
     * @param writableRelays the relays that accept writes, and on which freno has seen writes
     */
    static Map<InstanceKey, PrimaryConflict> findConflicts(
            ClusterServers store,
            ReplicationRoles roles,
            Map<InstanceKey, PromotionEvidence> claims,
            Set<InstanceKey> writableRelays) {
        PrimaryConflictFinder finder = new PrimaryConflictFinder(store, roles);
        // Process the servers in address order, so that a lasting conflict always produces the same message.
        new TreeMap<>(claims).forEach(finder::addCompetingWriters);
        if (store.configuredPrimary() == null) {
            for (ObservedServer server : new TreeMap<>(store.servers()).values()) {
                finder.addUnconfirmedPromotion(
                        server,
                        claims.getOrDefault(server.address(), PromotionEvidence.NONE),
                        writableRelays.contains(server.address()));
            }
        }
        return Map.copyOf(finder.conflicts);
    }

    private void addCompetingWriters(InstanceKey address, PromotionEvidence claim) {
        ObservedServer claimant = store.findByAddress(address);
        if (claimant == null) {
            return;
        }
        for (InstanceKey rivalAddress : new TreeSet<>(claim.rivals())) {
            ObservedServer rival = store.findByAddress(rivalAddress);
            if (rival != null) {
                PrimaryConflict conflict = splitBrainConflict(claimant, rival);
                addConflictForSubtree(claimant, conflict);
                addConflictForSubtree(rival, conflict);
            }
        }
        for (InstanceKey replacedAddress : new TreeSet<>(claim.replaced())) {
            ObservedServer replaced = store.findByAddress(replacedAddress);
            if (replaced != null && mayStillBePrimary(replaced, claimant)) {
                // The replicas of the promoted server receive all writes, whether the promoted server or the old
                // primary is the true primary. So report the conflict only for the old primary and its other replicas.
                PrimaryConflict conflict = splitBrainConflict(claimant, replaced);
                store.servers().values().stream()
                        .filter(server -> isInSubtree(server, replaced) && !isInSubtree(server, claimant))
                        .forEach(server -> conflicts.putIfAbsent(server.address(), conflict));
            }
        }
    }

    /**
     * Returns whether an apparent failover may really be a split brain: the old primary is writable, has its own writes
     * or replicas, and neither the configuration nor an observed outage proves the failover.
     */
    private boolean mayStillBePrimary(ObservedServer replaced, ObservedServer claimant) {
        boolean isProven = store.isConfiguredPrimary(claimant)
                || store.isSkipped(replaced)
                || (!store.isDownstreamOf(claimant, replaced)
                        && claimant.writeHistory().wroteAfterFailureOf(replaced.writeHistory()));
        return replaced.acceptsWrites()
                && replaced.replicationChannels().isEmpty()
                && !isProven
                && (replaced.hasNonErrantLocalWrites()
                        || !store.directReplicasOf(replaced).isEmpty());
    }

    private PrimaryConflict splitBrainConflict(ObservedServer claimant, ObservedServer other) {
        ReplicationPosition position = claimant.writeHistory().position();
        boolean lacksLocalWrites = position != null
                && other.writeHistory().lacksTransactions(position.transactionsWrittenBy(claimant.serverId()));
        String evidence = other.address() + " accepts writes, but lacks transactions that were "
                + (lacksLocalWrites ? "written on " : "replicated to ")
                + claimant.address()
                + (store.isDownstreamOf(claimant, other) && !claimant.hasConnectedChannel()
                        ? ", whose replication has stopped"
                        : "");
        return new PrimaryConflict(ReplicationSituation.SPLIT_BRAIN, claimant.address(), other.address(), evidence);
    }

    /**
     * Records a conflict for a server that acts as a primary but still has a replication channel to a source that is
     * down or read-only, if nothing proves that the server was promoted.
     */
    private void addUnconfirmedPromotion(ObservedServer server, PromotionEvidence claim, boolean isWritableRelay) {
        if (!server.isMySqlWithoutGaleraOrGroup()
                || !server.acceptsWrites()
                || server.replicationChannels().isEmpty()
                || (roles.isPrimaryWithoutLag(server.address())
                        && (claim.hasAbandonedChannels() || !isBehindDemotedSource(server)))
                || store.isSkipped(server)
                || !new UnusedChannelDetector(store).hasNoActiveSource(server)) {
            return;
        }
        InstanceKey source = server.replicationChannels().getFirst().address();
        boolean actsAsPrimary = server.hasConnectedChannel()
                ? isWritableRelay && store.isConnectedToServer(source)
                : server.hasNonErrantLocalWrites()
                        || !store.directReplicasOf(server).isEmpty();
        if (actsAsPrimary) {
            String evidence = server.address() + " accepts writes, but still has a replication channel to " + source
                    + (store.isConnectedToServer(source) ? ", which is read-only" : ", which does not answer");
            addConflictForSubtree(
                    server,
                    new PrimaryConflict(
                            ReplicationSituation.UNCONFIRMED_PROMOTION, server.address(), source, evidence));
        }
    }

    /**
     * Returns whether a server lacks the last transactions of a replication source that was made read-only. Such a server
     * can have the role of a primary merely because it writes a heartbeat that a stopped replica lacks.
     */
    private boolean isBehindDemotedSource(ObservedServer server) {
        return server.replicationChannels().stream()
                .map(channel -> store.findByAddress(channel.address()))
                .anyMatch(source -> source != null
                        && !store.isSkipped(source)
                        && server.writeHistory().lacksWritesBeforeDemotionOf(source.writeHistory()));
    }

    private void addConflictForSubtree(ObservedServer top, PrimaryConflict conflict) {
        store.servers().values().stream()
                .filter(server -> isInSubtree(server, top))
                .forEach(server -> conflicts.putIfAbsent(server.address(), conflict));
    }

    private boolean isInSubtree(ObservedServer server, ObservedServer top) {
        return server.address().equals(top.address()) || store.isDownstreamOf(server, top);
    }
}
