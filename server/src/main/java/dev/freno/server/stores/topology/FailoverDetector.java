package dev.freno.server.stores.topology;

import dev.freno.core.position.Position;
import dev.freno.core.store.InstanceKey;
import dev.freno.server.stores.topology.ServerState.ServerId;
import dev.freno.server.stores.topology.ServerState.Source;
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

/**
 * Detects MySQL and MariaDB failovers from GTID sets, because these databases have no timeline. Replication channels
 * alone are not enough: a new primary may keep its channel to the old one, and an old primary may come back writable.
 *
 * <p>A server can have replaced another one only if it receives nothing from a primary, shares a history with the other
 * server, and has written transactions that the other server lacks.
 */
record FailoverDetector(StoreFacts store) {
    /**
     * Two servers that wrote within this time of each other both count as writing. It is longer than the usual
     * heartbeat interval of one second, so that the result does not alternate with each heartbeat.
     */
    private static final long CONCURRENT_WRITES_NANOS = 3_000_000_000L;

    /**
     * The evidence that one server is a primary.
     *
     * @param replaced the servers that lack its transactions, and are older primaries or stopped replicas
     * @param rivals the writable servers that lack its transactions, and may be the primary just as well
     * @param hasAbandonedChannels whether its replication channels are left over, see {@link AbandonedChannels}
     */
    record Claim(Set<InstanceKey> replaced, Set<InstanceKey> rivals, boolean hasAbandonedChannels) {
        static final Claim NONE = new Claim(Set.of(), Set.of(), false);

        boolean mentions(InstanceKey server) {
            return replaced.contains(server) || rivals.contains(server);
        }
    }

    private enum Relation {
        NONE,
        REPLACED,
        RIVAL
    }

    /** Returns the claim of each server that has one. */
    Map<InstanceKey, Claim> findClaims() {
        Map<InstanceKey, Claim> claims = new HashMap<>();
        for (ServerFacts server : store.servers().values()) {
            Claim claim = claimOf(server);
            if (!claim.equals(Claim.NONE)) {
                claims.put(server.address(), claim);
            }
        }
        return Map.copyOf(claims);
    }

    /**
     * Returns whether the claims still hold after a probe of one server. A new position can change that server's own
     * claim, and can end claims that concern the server. Other claims are found when their own server is probed.
     */
    boolean isUnchangedAfterProbe(Map<InstanceKey, Claim> claims, ServerFacts probed) {
        if (!claimOf(probed).equals(claims.getOrDefault(probed.address(), Claim.NONE))) {
            return false;
        }
        for (Map.Entry<InstanceKey, Claim> entry : claims.entrySet()) {
            ServerFacts claimant = store.server(entry.getKey());
            Claim claim = entry.getValue();
            if (claimant != null
                    && (claim.mentions(probed.address())
                            || (claim.hasAbandonedChannels() && store.hasChannel(claimant, probed)))
                    && !claimOf(claimant).equals(claim)) {
                return false;
            }
        }
        return true;
    }

    private Claim claimOf(ServerFacts server) {
        if (!server.usesClassicReplication()) {
            return Claim.NONE;
        }
        boolean hasAbandonedChannels = new AbandonedChannels(store).areAllAbandoned(server);
        Position position = server.history().position();
        if (position == null || receivesFromPrimary(server) || !mayHaveBeenPromoted(server)) {
            return hasAbandonedChannels ? new Claim(Set.of(), Set.of(), true) : Claim.NONE;
        }
        Position localTransactions = position.writtenBy(server.id());
        Set<InstanceKey> replaced = new HashSet<>();
        Set<InstanceKey> rivals = new HashSet<>();
        for (ServerFacts other : store.servers().values()) {
            if (other.hasUniqueServerId()
                    && !other.isReceiving()
                    && other.history().lacks(localTransactions)
                    && (hasChannelTo(server, other) || haveCommonHistory(other, server))) {
                switch (compare(server, other)) {
                    case REPLACED -> replaced.add(other.address());
                    case RIVAL -> rivals.add(other.address());
                    case NONE -> {}
                }
            }
        }
        // An operator who skips this server has chosen the other one, provided that the other one answers.
        if (store.isSkipped(server) && (!rivals.isEmpty() || replaced.stream().anyMatch(store::isConnected))) {
            return Claim.NONE;
        }
        return new Claim(Set.copyOf(replaced), Set.copyOf(rivals), hasAbandonedChannels);
    }

    /** Returns false if all transactions that were written on the server are errant ones. */
    private static boolean mayHaveBeenPromoted(ServerFacts server) {
        if (server.isKnownReadOnly()) {
            return server.history().localWrites().mayBeOfPrimary();
        }
        return server.sources().isEmpty() || server.hasUnexplainedTransactions();
    }

    /** Returns the relation of a server to another one that lacks the server's local transactions. */
    private Relation compare(ServerFacts server, ServerFacts other) {
        boolean hasAllOfOther = server.history().contains(position(other));
        boolean wroteLast = server.history().lastWriteNanos() > other.history().lastWriteNanos();
        Relation byAge = hasAllOfOther || wroteLast ? Relation.REPLACED : Relation.NONE;
        if (!other.isConnected() || other.isKnownReadOnly()) {
            // A write that freno cannot explain matters only beside a server that would otherwise count as the primary.
            boolean isUnexplained =
                    server.isKnownReadOnly() && server.history().localWrites().kind() == LocalWrites.Kind.UNOBSERVED;
            // A relay with a heartbeat writes last, too, when its source becomes read-only for a switchover.
            boolean isBehindSource = other.isKnownReadOnly() && !hasAllOfOther && store.isBelow(server, other);
            return isUnexplained || isBehindSource ? Relation.NONE : byAge;
        }
        if (store.isConfiguredPrimary(other)) {
            return Relation.NONE;
        }
        if (!server.isConnected() || server.isKnownReadOnly()) {
            return wasPromotedAfter(other, server) ? Relation.NONE : rivalIfSource(server, other, hasAllOfOther, byAge);
        }
        if (store.isConfiguredPrimary(server)) {
            return Relation.REPLACED;
        }
        if (store.isSkipped(other)) {
            return server.history().localWrites().mayBeOfPrimary() ? Relation.REPLACED : byAge;
        }
        if (store.isBelow(server, other)) {
            // Replicas that are measured against this server get the source's transactions, too, if it has them all.
            // After a freeze of freno, the source's position can be from before the channel stopped.
            boolean isCurrent =
                    other.history().probedNanos() >= server.channelHistory().changedNanos();
            if (hasAllOfOther && isCurrent && !store.directReplicasOf(server).isEmpty()) {
                return Relation.REPLACED;
            }
            boolean isStillWriting = isInUse(server) ? wroteRecently(server, other) : wroteLast;
            return hasAllOfOther || isStillWriting ? Relation.RIVAL : Relation.NONE;
        }
        return !hasAllOfOther && areBothWriting(server, other) ? Relation.RIVAL : byAge;
    }

    /** A server never replaces a writable source whose transactions it lacks: its replicas still need those. */
    private Relation rivalIfSource(ServerFacts server, ServerFacts other, boolean hasAllOfOther, Relation byAge) {
        return byAge == Relation.REPLACED && !hasAllOfOther && store.isBelow(server, other) ? Relation.RIVAL : byAge;
    }

    /**
     * Returns whether an operator removed the replication channels of a server after the last write of a former
     * primary. The former primary can have more transactions, which the failover lost, and has not replaced that
     * server.
     */
    private static boolean wasPromotedAfter(ServerFacts promoted, ServerFacts former) {
        long removedNanos = promoted.channelHistory().removedNanos();
        return promoted.sources().isEmpty()
                && removedNanos > former.history().lastWriteNanos()
                && !promoted.history().wasLostAfter(removedNanos);
    }

    private boolean areBothWriting(ServerFacts one, ServerFacts other) {
        return one.history().localWrites().mayBeOfPrimary()
                && other.history().localWrites().mayBeOfPrimary()
                && wroteRecently(one, other)
                && wroteRecently(other, one)
                && !one.history().wroteAfterFailureOf(other.history())
                && !other.history().wroteAfterFailureOf(one.history())
                && isInUse(one)
                && isInUse(other);
    }

    /** Returns false if the other server has gone on writing for a while since the last write of this server. */
    private static boolean wroteRecently(ServerFacts server, ServerFacts other) {
        return server.history().lastWriteNanos() > other.history().lastWriteNanos() - CONCURRENT_WRITES_NANOS;
    }

    /** Returns false for a server that has left the store, and is probed only because it has a claim. */
    private boolean isInUse(ServerFacts server) {
        return store.listed().contains(server.address())
                || !store.directReplicasOf(server).isEmpty();
    }

    private boolean receivesFromPrimary(ServerFacts server) {
        return server.isConnected()
                && server.sources().stream().anyMatch(channel -> carriesWritesOfPrimary(channel, server));
    }

    /**
     * Returns whether a running channel brings the writes of a primary. A promoted server whose channel was not reset
     * reconnects when the old primary returns, but the old primary has nothing to send until it writes again.
     */
    private boolean carriesWritesOfPrimary(Source channel, ServerFacts replica) {
        if (!channel.isReceiving()) {
            return false;
        }
        ServerFacts source = store.server(channel.address());
        ServerState sourceState = source == null ? null : source.state();
        if (source == null || sourceState == null || channel.isAnotherThan(sourceState)) {
            return true;
        }
        ServerFacts writer = findWriter(source);
        return !writer.address().equals(replica.address()) && !wasPromotedDuringOutage(replica, writer);
    }

    /** A heartbeat that ran before the outage goes on during it, and shows a promotion only if replicas were moved. */
    private boolean wasPromotedDuringOutage(ServerFacts server, ServerFacts formerPrimary) {
        LocalWrites writes = server.history().localWrites();
        boolean isDemoted =
                server.isKnownReadOnly() || server.channelHistory().repointedNanos() > writes.lastWriteNanos();
        return writes.kind() == LocalWrites.Kind.AS_PRIMARY
                && !isDemoted
                && server.history().wroteAfterFailureOf(formerPrimary.history())
                && (!writes.wroteAsReplica()
                        || store.directReplicasOf(server).stream()
                                .anyMatch(replica -> replica.channelHistory().repointedNanos()
                                        > formerPrimary.history().lostNanos()));
    }

    /** Returns the server at the top of a chain of replicas or, in a circle, the server that wrote last. */
    private ServerFacts findWriter(ServerFacts bottom) {
        Set<ServerFacts> chain = new LinkedHashSet<>();
        ServerFacts next = bottom;
        while (next != null && next.state() != null && chain.add(next)) {
            List<Source> sources = next.sources();
            if (sources.size() != 1) {
                return next;
            }
            next = store.server(sources.getFirst().address());
        }
        return Collections.max(
                chain, Comparator.comparingLong(server -> server.history().lastWriteNanos()));
    }

    /** Returns false for the primaries of two shards, and for two sources of one multi-source replica. */
    private boolean haveCommonHistory(ServerFacts one, ServerFacts other) {
        // A server_id may repeat across clusters. A server_uuid repeats only at a second address or on a cloned disk.
        boolean areTwoServers =
                ServerState.isUuid(one.id()) ? !one.isSameAs(other) : !one.id().equals(other.id());
        return areTwoServers
                && (continues(other, one)
                        || continues(one, other)
                        || !Collections.disjoint(
                                one.history().ancestorIds(), other.history().ancestorIds()))
                && store.servers().values().stream()
                        .noneMatch(replica -> hasChannelTo(replica, one) && hasChannelTo(replica, other));
    }

    private static boolean continues(ServerFacts server, ServerFacts other) {
        Set<String> ancestorIds =
                other.history().ancestorIds().stream().map(ServerId::id).collect(Collectors.toSet());
        return position(server).continues(position(other), ancestorIds);
    }

    /** Compares addresses only: an equal {@code server_id} does not prove a common history. */
    private static boolean hasChannelTo(ServerFacts replica, ServerFacts source) {
        return replica.sources().stream().anyMatch(channel -> channel.address().equals(source.address()));
    }

    private static Position position(ServerFacts server) {
        return Objects.requireNonNull(server.history().position());
    }
}
