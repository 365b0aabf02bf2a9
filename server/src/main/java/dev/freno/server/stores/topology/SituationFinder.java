package dev.freno.server.stores.topology;

import dev.freno.core.position.Position;
import dev.freno.core.reading.Cause;
import dev.freno.core.store.InstanceKey;
import dev.freno.server.stores.topology.Promotion.Primary;
import dev.freno.server.stores.topology.ServerState.Source;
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
final class SituationFinder {
    private final StoreFacts store;
    private final Topology topology;
    private final Roles roles;
    private final Promotion promotion;

    /** All probed servers, sorted by address so that the same topology always produces the same message. */
    private final List<ServerFacts> servers;

    /** The servers that the store lists and that no operator has skipped. */
    private final List<ServerFacts> counted;

    SituationFinder(StoreFacts store, Topology topology, Promotion promotion) {
        this.store = store;
        this.topology = topology;
        this.roles = topology.roles();
        this.promotion = promotion;
        this.servers = store.servers().values().stream()
                .map(ServerFacts.class::cast)
                .sorted(Comparator.comparing(ServerFacts::address))
                .toList();
        this.counted = servers.stream()
                .filter(server -> store.listed().contains(server.address())
                        && !store.skipped().contains(server.address()))
                .toList();
    }

    Diagnosis find() {
        return conflict()
                .or(this::splitCluster)
                .or(this::clonedUuid)
                .or(this::unknownPrimary)
                .or(this::unavailablePrimary)
                .or(this::strandedReplica)
                .or(this::serverWithoutSource)
                .or(this::primaryWithChannel)
                .or(this::writesOnReplica)
                .or(this::lastPromotion)
                .orElseGet(() -> new Diagnosis(Situation.STEADY, "writes go to " + primaries()));
    }

    private Optional<Diagnosis> conflict() {
        return counted.stream()
                .map(server -> topology.conflictOf(server.address()))
                .filter(Objects::nonNull)
                .findFirst()
                .map(conflict -> new Diagnosis(conflict.situation(), conflict.text()));
    }

    /** Finds two PostgreSQL primaries on one timeline, or a Galera cluster or replication group that has split. */
    private Optional<Diagnosis> splitCluster() {
        SplitBrainCheck check = new SplitBrainCheck(store, roles);
        for (ServerFacts server : counted) {
            ServerState state = server.state();
            Set<InstanceKey> above = roles.primariesOf().getOrDefault(server.address(), Set.of());
            if (state != null && state.leads() && roles.isPrimary(server.address()) && !above.isEmpty()) {
                return found(Situation.SPLIT_BRAIN, primaries() + " are primaries on the same timeline");
            }
            String doubt = server.view() == null ? null : check.findDoubt(server.address(), above);
            if (doubt != null) {
                return found(Situation.SPLIT_BRAIN, server.address() + ": " + doubt);
            }
        }
        return Optional.empty();
    }

    private Optional<Diagnosis> clonedUuid() {
        Map<String, ServerFacts> byUuid = new HashMap<>();
        for (ServerFacts server : servers) {
            ServerState state = server.state();
            if (state == null || !server.isConnected() || !server.usesClassicReplication()) {
                continue;
            }
            if (state.note() != null && state.note().cause() == Cause.SAME_ID) {
                return found(Situation.CLONED_UUID, server.address() + " has the id of another server");
            }
            ServerFacts twin = ServerState.isUuid(state.id()) ? byUuid.putIfAbsent(state.id(), server) : null;
            if (twin != null && !twin.isSameAs(server)) {
                return found(
                        Situation.CLONED_UUID, twin.address() + " and " + server.address() + " have one server_uuid");
            }
        }
        return Optional.empty();
    }

    private Optional<Diagnosis> unknownPrimary() {
        if (roles.primaries().isEmpty()) {
            return found(Situation.CANNOT_TELL, "no server is known to be the primary");
        }
        return roles.movedAddresses().stream()
                .filter(roles::isPrimary)
                .sorted()
                .findFirst()
                .map(address -> new Diagnosis(
                        Situation.CANNOT_TELL, "freno and the replicas reach different servers at " + address));
    }

    private Optional<Diagnosis> unavailablePrimary() {
        if (roles.readOnly() != null) {
            return found(Situation.PRIMARY_READ_ONLY, roles.readOnly() + " accepts no writes");
        }
        return servers.stream()
                .filter(server -> roles.isPrimary(server.address()) && !server.isConnected())
                .filter(server -> !server.isKnownReadOnly() && !server.isStoppedClusterNode())
                .findFirst()
                .map(primary ->
                        new Diagnosis(Situation.PRIMARY_UNREACHABLE, "freno cannot probe " + primary.address()));
    }

    private Optional<Diagnosis> strandedReplica() {
        for (ServerFacts replica : counted) {
            for (Source channel : replica.sources()) {
                ServerFacts source = store.server(channel.address());
                if (source != null && !roles.isPrimary(replica.address()) && isReplacedPrimary(source)) {
                    return found(
                            Situation.STRANDED_REPLICA,
                            replica.address() + " replicates from " + source.address() + ", but writes go to "
                                    + primaries());
                }
            }
        }
        return Optional.empty();
    }

    private boolean isReplacedPrimary(ServerFacts server) {
        ServerState state = server.state();
        return state != null
                && state.sources().isEmpty()
                && (topology.isReplaced(server.address()) || (state.leads() && !roles.isPrimary(server.address())));
    }

    private Optional<Diagnosis> serverWithoutSource() {
        for (ServerFacts server : counted) {
            ServerState state = server.state();
            if (state != null
                    && server.isConnected()
                    && state.sources().isEmpty()
                    && (state.leads() || (state.isStandalone() && state.view() == null && state.applied() == null))
                    && !roles.isPurePrimary(server.address())) {
                Primary previous = promotion.previous();
                boolean wasPrimary = state.leads()
                        || (previous != null && previous.id().equals(server.id()))
                        || (topology.isReplaced(server.address())
                                && server.hasUnexplainedTransactions()
                                && server.history().localWrites().kind() != LocalWrites.Kind.ERRANT);
                return found(
                        wasPrimary ? Situation.OLD_PRIMARY_RETURNS : Situation.DETACHED_REPLICA,
                        server.address() + " does not replicate from " + primaries());
            }
        }
        return Optional.empty();
    }

    private Optional<Diagnosis> primaryWithChannel() {
        for (ServerFacts primary : servers) {
            if (!primary.usesClassicReplication() || !roles.isPurePrimary(primary.address())) {
                continue;
            }
            for (Source channel : primary.sources()) {
                ServerFacts source = store.server(channel.address());
                // If freno has never reached the primary's replication source, assume that the source is the passive
                // server of a master-master pair, unless freno saw replicas being pointed at the primary.
                boolean isPair = source != null
                        && (source.state() == null ? !hasRepointedReplica(primary) : store.hasChannel(source, primary));
                if (source != null && isPair && channel.isConnected() && !source.isConnected()) {
                    return found(
                            Situation.PASSIVE_PRIMARY_DOWN,
                            "writes go to " + primary.address() + ", whose source " + source.address() + " is down");
                }
                if (!isPair || !channel.isConnected()) {
                    return found(
                            Situation.CHANNEL_NOT_RESET,
                            "writes go to " + primary.address() + ", which still has a replication channel to "
                                    + channel.address());
                }
            }
        }
        return Optional.empty();
    }

    private boolean hasRepointedReplica(ServerFacts source) {
        return store.directReplicasOf(source).stream()
                .anyMatch(replica -> replica.channelHistory().repointedNanos() != ChannelHistory.NEVER);
    }

    private Optional<Diagnosis> writesOnReplica() {
        List<ServerFacts> written = servers.stream()
                .filter(server -> server.usesClassicReplication() && !roles.isPrimary(server.address()))
                .filter(server -> !server.sources().isEmpty())
                .filter(server -> server.history().localWrites().kind() != LocalWrites.Kind.NOT_SEEN)
                .toList();
        return written.stream()
                .filter(server -> topology.isWritableRelay(server.address()))
                .findFirst()
                .map(relay -> new Diagnosis(
                        Situation.WRITABLE_RELAY,
                        "the replicas of " + relay.address() + " need its own transactions, and those of "
                                + primaries()))
                .or(() -> written.stream()
                        .findFirst()
                        .map(replica -> new Diagnosis(
                                Situation.ERRANT_TRANSACTION,
                                "the replica " + replica.address() + " was written to; the primary is "
                                        + primaries())));
    }

    private Optional<Diagnosis> lastPromotion() {
        Primary previous = promotion.previous();
        Primary current = promotion.current();
        ServerFacts primary = current == null ? null : store.server(current.address());
        if (previous == null || primary == null || !roles.isPrimary(primary.address())) {
            return Optional.empty();
        }
        String detail = primary.address() + " has replaced " + previous.address();
        Position old = previous.position();
        Position latest = primary.history().position();
        boolean hasLostTransactions = old != null
                && latest != null
                && latest.isComparableWith(old)
                && primary.history().lacks(old.writtenBy(previous.id()));
        return hasLostTransactions
                ? found(Situation.PROMOTION_WITH_LOST_TRANSACTIONS, detail + ", and lacks some of its transactions")
                : found(Situation.CLEAN_PROMOTION, detail);
    }

    /** Returns the addresses of the primaries that accept writes or, if none does, of all primaries. */
    private String primaries() {
        List<InstanceKey> all = roles.primaries().keySet().stream().sorted().toList();
        List<InstanceKey> writable = all.stream()
                .filter(primary -> store.acceptsWrites(primary) && !topology.isReplaced(primary))
                .toList();
        return (writable.isEmpty() ? all : writable)
                .stream().map(InstanceKey::toString).collect(Collectors.joining(" and "));
    }

    private static Optional<Diagnosis> found(Situation situation, String detail) {
        return Optional.of(new Diagnosis(situation, detail));
    }
}
