package dev.freno.server.topology;

import dev.freno.core.position.ReplicationPosition;
import dev.freno.core.reading.KnownProblem;
import dev.freno.core.store.InstanceKey;
import dev.freno.server.topology.LastPromotion.PrimarySnapshot;
import dev.freno.server.topology.ServerStatus.SourceChannel;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Determines a store's replication situation, such as a failover or a split brain, for {@code freno explain}. If
 * several situations apply, the one that most needs an operator's attention is chosen.
 */
final class TopologyDiagnoser {
    private final ClusterServers store;
    private final Topology topology;
    private final ReplicationRoles roles;
    private final LastPromotion promotion;

    /** All probed servers, sorted by address so that the same topology always produces the same message. */
    private final List<ObservedServer> servers;

    /** The store's hosts, except those that an operator has excluded with {@code skip-host}. */
    private final List<ObservedServer> counted;

    TopologyDiagnoser(ClusterServers store, Topology topology, LastPromotion promotion) {
        this.store = store;
        this.topology = topology;
        this.roles = topology.roles();
        this.promotion = promotion;
        this.servers = store.servers().values().stream()
                .map(ObservedServer.class::cast)
                .sorted(Comparator.comparing(ObservedServer::address))
                .toList();
        this.counted = servers.stream()
                .filter(server -> store.listed().contains(server.address())
                        && !store.skipped().contains(server.address()))
                .toList();
    }

    TopologyDiagnosis diagnose() {
        return findPrimaryConflict()
                .or(this::findSplitCluster)
                .or(this::findClonedUuid)
                .or(this::findUnknownPrimary)
                .or(this::findUnavailablePrimary)
                .or(this::findStrandedReplica)
                .or(this::findServerWithoutSource)
                .or(this::findPrimaryWithChannel)
                .or(this::findWritesOnReplica)
                .or(this::findLastPromotion)
                .orElseGet(() ->
                        new TopologyDiagnosis(ReplicationSituation.STEADY, "writes go to " + describePrimaries()));
    }

    private Optional<TopologyDiagnosis> findPrimaryConflict() {
        return counted.stream()
                .map(server -> topology.primaryConflictOf(server.address()))
                .filter(Objects::nonNull)
                .findFirst()
                .map(conflict -> new TopologyDiagnosis(conflict.situation(), conflict.describe()));
    }

    /** Finds two PostgreSQL primaries on one timeline, or a Galera cluster or replication group that has split. */
    private Optional<TopologyDiagnosis> findSplitCluster() {
        SplitBrainCheck check = new SplitBrainCheck(store, roles);
        for (ObservedServer server : counted) {
            ServerStatus state = server.replicationStatus();
            Set<InstanceKey> upstreamPrimaries = roles.primariesOf().getOrDefault(server.address(), Set.of());
            if (state != null
                    && state.isPostgresPrimary()
                    && roles.isPrimary(server.address())
                    && !upstreamPrimaries.isEmpty()) {
                return diagnosisOf(
                        ReplicationSituation.SPLIT_BRAIN, describePrimaries() + " are primaries on the same timeline");
            }
            String splitBrainRisk =
                    server.clusterView() == null ? null : check.findSplitBrainRisk(server.address(), upstreamPrimaries);
            if (splitBrainRisk != null) {
                return diagnosisOf(ReplicationSituation.SPLIT_BRAIN, server.address() + ": " + splitBrainRisk);
            }
        }
        return Optional.empty();
    }

    private Optional<TopologyDiagnosis> findClonedUuid() {
        Map<String, ObservedServer> byUuid = new HashMap<>();
        for (ObservedServer server : servers) {
            ServerStatus state = server.replicationStatus();
            if (state == null || !server.isConnected() || !server.isMySqlWithoutGaleraOrGroup()) {
                continue;
            }
            if (state.note() != null && state.note().cause() == KnownProblem.SAME_ID) {
                return diagnosisOf(
                        ReplicationSituation.CLONED_UUID, server.address() + " has the id of another server");
            }
            ObservedServer twin = ServerStatus.isUuid(state.id()) ? byUuid.putIfAbsent(state.id(), server) : null;
            if (twin != null && !twin.isSameServerAs(server)) {
                return diagnosisOf(
                        ReplicationSituation.CLONED_UUID,
                        twin.address() + " and " + server.address() + " have one server_uuid");
            }
        }
        return Optional.empty();
    }

    private Optional<TopologyDiagnosis> findUnknownPrimary() {
        if (roles.primaries().isEmpty()) {
            return diagnosisOf(ReplicationSituation.CANNOT_TELL, "no server is known to be the primary");
        }
        return roles.movedAddresses().stream()
                .filter(roles::isPrimary)
                .sorted()
                .findFirst()
                .map(address -> new TopologyDiagnosis(
                        ReplicationSituation.CANNOT_TELL,
                        "freno and the replicas reach different servers at " + address));
    }

    private Optional<TopologyDiagnosis> findUnavailablePrimary() {
        if (roles.readOnly() != null) {
            return diagnosisOf(ReplicationSituation.PRIMARY_READ_ONLY, roles.readOnly() + " accepts no writes");
        }
        return servers.stream()
                .filter(server -> roles.isPrimary(server.address()) && !server.isConnected())
                .filter(server -> !server.isKnownReadOnly() && !server.isStoppedClusterNode())
                .findFirst()
                .map(primary -> new TopologyDiagnosis(
                        ReplicationSituation.PRIMARY_UNREACHABLE, "freno cannot probe " + primary.address()));
    }

    private Optional<TopologyDiagnosis> findStrandedReplica() {
        for (ObservedServer replica : counted) {
            for (SourceChannel channel : replica.replicationChannels()) {
                ObservedServer source = store.findByAddress(channel.address());
                if (source != null && !roles.isPrimary(replica.address()) && isReplacedPrimary(source)) {
                    return diagnosisOf(
                            ReplicationSituation.STRANDED_REPLICA,
                            replica.address() + " replicates from " + source.address() + ", but writes go to "
                                    + describePrimaries());
                }
            }
        }
        return Optional.empty();
    }

    private boolean isReplacedPrimary(ObservedServer server) {
        ServerStatus state = server.replicationStatus();
        return state != null
                && state.sources().isEmpty()
                && (topology.wasReplacedByPromotion(server.address())
                        || (state.isPostgresPrimary() && !roles.isPrimary(server.address())));
    }

    private Optional<TopologyDiagnosis> findServerWithoutSource() {
        for (ObservedServer server : counted) {
            ServerStatus state = server.replicationStatus();
            if (state != null
                    && server.isConnected()
                    && state.sources().isEmpty()
                    && (state.isPostgresPrimary()
                            || (state.isStandalone() && state.view() == null && state.applied() == null))
                    && !roles.isPrimaryWithoutLag(server.address())) {
                PrimarySnapshot previous = promotion.previous();
                boolean wasPrimary = state.isPostgresPrimary()
                        || (previous != null && previous.id().equals(server.serverId()))
                        || (topology.wasReplacedByPromotion(server.address())
                                && server.hasNonErrantLocalWrites()
                                && server.writeHistory().localWrites().kind() != LocalWrites.WriteRole.ERRANT);
                return diagnosisOf(
                        wasPrimary ? ReplicationSituation.OLD_PRIMARY_RETURNS : ReplicationSituation.DETACHED_REPLICA,
                        server.address() + " does not replicate from " + describePrimaries());
            }
        }
        return Optional.empty();
    }

    private Optional<TopologyDiagnosis> findPrimaryWithChannel() {
        for (ObservedServer primary : servers) {
            if (!primary.isMySqlWithoutGaleraOrGroup() || !roles.isPrimaryWithoutLag(primary.address())) {
                continue;
            }
            for (SourceChannel channel : primary.replicationChannels()) {
                ObservedServer source = store.findByAddress(channel.address());
                // If freno has never reached the primary's replication source, assume that the source is the passive
                // server of a master-master pair, unless freno saw replicas being pointed at the primary.
                boolean isPair = source != null
                        && (source.replicationStatus() == null
                                ? !hasRepointedReplica(primary)
                                : store.hasChannelTo(source, primary));
                if (source != null && isPair && channel.wasStarted() && !source.isConnected()) {
                    return diagnosisOf(
                            ReplicationSituation.PASSIVE_PRIMARY_DOWN,
                            "writes go to " + primary.address() + ", whose source " + source.address() + " is down");
                }
                if (!isPair || !channel.wasStarted()) {
                    return diagnosisOf(
                            ReplicationSituation.CHANNEL_NOT_RESET,
                            "writes go to " + primary.address() + ", which still has a replication channel to "
                                    + channel.address());
                }
            }
        }
        return Optional.empty();
    }

    private boolean hasRepointedReplica(ObservedServer source) {
        return store.directReplicasOf(source).stream()
                .anyMatch(replica -> replica.channelHistory().repointedNanos() != ReplicationChannelHistory.NEVER);
    }

    private Optional<TopologyDiagnosis> findWritesOnReplica() {
        List<ObservedServer> writtenReplicas = servers.stream()
                .filter(server -> server.isMySqlWithoutGaleraOrGroup() && !roles.isPrimary(server.address()))
                .filter(server -> !server.replicationChannels().isEmpty())
                .filter(server -> server.writeHistory().localWrites().kind() != LocalWrites.WriteRole.NOT_SEEN)
                .toList();
        return writtenReplicas.stream()
                .filter(server -> topology.isWritableRelay(server.address()))
                .findFirst()
                .map(relay -> new TopologyDiagnosis(
                        ReplicationSituation.WRITABLE_RELAY,
                        "the relay " + relay.address() + " accepts writes, so its replicas need its transactions and"
                                + " those of " + describePrimaries()))
                .or(() -> writtenReplicas.stream()
                        .findFirst()
                        .map(replica -> new TopologyDiagnosis(
                                ReplicationSituation.ERRANT_TRANSACTION,
                                "the replica " + replica.address() + " was written to; the primary is "
                                        + describePrimaries())));
    }

    private Optional<TopologyDiagnosis> findLastPromotion() {
        PrimarySnapshot previous = promotion.previous();
        PrimarySnapshot current = promotion.current();
        ObservedServer primary = current == null ? null : store.findByAddress(current.address());
        if (previous == null || primary == null || !roles.isPrimary(primary.address())) {
            return Optional.empty();
        }
        String detail = primary.address().equals(previous.address())
                ? "a promoted server has replaced the former primary at " + primary.address()
                : primary.address() + " has replaced " + previous.address();
        ReplicationPosition old = previous.position();
        ReplicationPosition latest = primary.writeHistory().position();
        boolean hasLostTransactions = old != null
                && latest != null
                && latest.isComparableWith(old)
                && primary.writeHistory().lacksTransactions(old.transactionsWrittenBy(previous.id()));
        return hasLostTransactions
                ? diagnosisOf(
                        ReplicationSituation.PROMOTION_WITH_LOST_TRANSACTIONS,
                        detail + ", and lacks some of its transactions")
                : diagnosisOf(ReplicationSituation.CLEAN_PROMOTION, detail);
    }

    /** Returns the addresses of the primaries that accept writes or, if none does, of all primaries. */
    private String describePrimaries() {
        List<InstanceKey> all = roles.primaries().keySet().stream().sorted().toList();
        List<InstanceKey> writable = all.stream()
                .filter(primary -> store.isServerWritable(primary) && !topology.wasReplacedByPromotion(primary))
                .toList();
        return (writable.isEmpty() ? all : writable)
                .stream().map(InstanceKey::toString).collect(Collectors.joining(" and "));
    }

    private static Optional<TopologyDiagnosis> diagnosisOf(ReplicationSituation situation, String detail) {
        return Optional.of(new TopologyDiagnosis(situation, detail));
    }
}
