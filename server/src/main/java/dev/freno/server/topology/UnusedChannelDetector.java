package dev.freno.server.topology;

import dev.freno.core.position.ReplicationPosition;
import dev.freno.server.topology.ServerStatus.SourceChannel;
import java.util.List;

/**
 * Recognizes a primary that still has a replication channel which is no longer in use (an "abandoned" channel). That is
 * normal in a master-master pair whose passive server is down, and after a switchover by a tool that runs {@code RESET
 * REPLICA} without {@code ALL}.
 *
 * <p>A writable relay that has lost its primary looks much the same. So a channel counts as abandoned only if there is
 * evidence of a promotion, and the channel's source cannot be receiving writes or has been skipped by an operator.
 *
 * <h2>A promotion without {@code RESET REPLICA ALL}</h2>
 *
 * <p>In "channel not reset", server B has replaced primary A, but still has a channel to A. freno recognises the
 * promotion by any of these signs:
 *
 * <ul>
 *   <li>freno saw that replicas were pointed at B.
 *   <li>freno saw that {@code RESET REPLICA} without {@code ALL} was run on B.
 *   <li>The replicas have transactions that were written on B. This sign counts only if A is read-only, idle or
 *       skipped.
 *   <li>A and B are a pair: B has transactions that were written on it, A is down and skipped, and no other server
 *       counts.
 * </ul>
 *
 * <p>You might also point replicas at B to make B a relay. So the first sign does not count in two cases, in which B
 * may be a relay that is behind:
 *
 * <ul>
 *   <li>A was made read-only, and B still lacks transactions that were written on A before that.
 *   <li>A went down while it was writable, and B lacks transactions that were written on A. In addition, freno saw a
 *       local write on B, such as a heartbeat, while B was still replicating from A.
 * </ul>
 */
record UnusedChannelDetector(ClusterServers store) {
    /**
     * The tolerance when the times of two steps of a switchover are compared. Each server's replication status is read
     * only once a second, so freno can see the steps in the wrong order.
     */
    private static final long STATUS_DELAY_NANOS = 2_000_000_000L;

    /**
     * Returns whether a writable server counts as a primary although it has replication channels. Each channel must be
     * unused: either left over from before the server's promotion, or leading to the stopped passive server of a
     * master-master pair.
     */
    boolean areAllChannelsAbandoned(ObservedServer server) {
        if (store.configuredPrimary() != null
                || server.replicationChannels().isEmpty()
                || !server.acceptsWrites()
                || (server.hasConnectedChannel() && store.skipped().isEmpty())
                || store.isSkipped(server)) {
            return false;
        }
        List<ObservedServer> replicas = store.directReplicasOf(server);
        return replicas.isEmpty()
                ? isPromotedServerOfPair(server)
                : server.replicationChannels().stream()
                        .allMatch(channel -> isChannelAbandoned(channel, server, replicas));
    }

    /**
     * Returns whether a server is all that is left of a pair: it has been written to, and its source is down and
     * skipped. No replica can confirm such a promotion, and none can be behind.
     */
    private boolean isPromotedServerOfPair(ObservedServer server) {
        return !store.skipped().isEmpty()
                && !server.hasConnectedChannel()
                && server.hasNonErrantLocalWrites()
                && store.isOnlyCountedServer(server)
                && server.replicationChannels().stream().allMatch(channel -> {
                    ObservedServer source = store.findByAddress(channel.address());
                    return source != null
                            && source.isUnreachable()
                            && store.isSkipped(source)
                            && hasNoUpstreamSource(source, server);
                });
    }

    /**
     * Returns whether every replication source of a server is down or read-only, and is not itself a relay of another
     * primary.
     */
    boolean hasNoActiveSource(ObservedServer server) {
        return server.replicationChannels().stream().allMatch(channel -> {
            ObservedServer source = store.findByAddress(channel.address());
            return source != null
                    && (source.isUnreachable() || source.isKnownReadOnly())
                    && (hasNoUpstreamSource(source, server) || store.isDownstreamOf(source, server));
        });
    }

    private boolean isChannelAbandoned(SourceChannel channel, ObservedServer server, List<ObservedServer> replicas) {
        ObservedServer source = store.findByAddress(channel.address());
        if (source == null || source.isUnprobed() || !hasNoUpstreamSource(source, server)) {
            return false;
        }
        if (store.isSkipped(source)) {
            return isChannelToSkippedSourceAbandoned(channel, server, source, replicas);
        }
        if (channel.isReceiving() || !(source.isUnreachable() || source.isKnownReadOnly())) {
            return false;
        }
        if (source.isConnected()) {

            return !channel.wasStarted()
                    || wasSwitchoverObserved(channel, server, source, replicas)
                    || (hasCaughtUp(server, source) && hasReplicatedLocalWrites(server, replicas));
        }
        if (wasSwitchoverObserved(channel, server, source, replicas)) {
            return true;
        }
        // A timeout does not prove that the replication source is down: the source may still be taking writes in
        // another data center.
        boolean isDown = source.refusesConnections() || source.isKnownReadOnly() || !channel.wasStarted();
        return isDown
                && !mayHaveBeenActivePrimary(source, server)
                && (!channel.wasStarted() || hasReplicatedLocalWrites(server, replicas));
    }

    private boolean isChannelToSkippedSourceAbandoned(
            SourceChannel channel, ObservedServer server, ObservedServer source, List<ObservedServer> replicas) {
        if (source.isConnected() && !source.isKnownReadOnly()) {
            return !channel.isReceiving() && server.hasNonErrantLocalWrites();
        }
        if (channel.isReceiving()) {
            // The replication channel to a source whose machine was switched off looks connected until
            // replica_net_timeout has passed.
            return source.isConnected()
                    ? hasReplicatedLocalWrites(server, replicas)
                    : store.hasChannelTo(source, server);
        }
        // An operator has excluded the replication source with skip-host. If freno has never reached that source, the
        // source may be a mere relay, so more evidence is needed that this server is the primary.
        return source.replicationStatus() != null
                || !channel.wasStarted()
                || server.logsWithoutGtids()
                || hasReplicatedLocalWrites(server, replicas)
                || wasSwitchoverObserved(channel, server, source, replicas);
    }

    /**
     * Returns whether a replication source is at the top of its replication chain, as far as freno has seen. A channel
     * back to its partner in a master-master pair is ignored.
     */
    private boolean hasNoUpstreamSource(ObservedServer source, ObservedServer partner) {
        return !source.address().equals(partner.address())
                && source.clusterView() == null
                && source.replicationChannels().stream().allMatch(channel -> store.channelLeadsTo(channel, partner));
    }

    private static boolean hasCaughtUp(ObservedServer server, ObservedServer source) {
        ReplicationPosition sourcePosition = source.writeHistory().position();
        return sourcePosition != null && server.writeHistory().containsTransactions(sourcePosition);
    }

    /** Returns whether any replica of a server has applied transactions that originated on that server. */
    private static boolean hasReplicatedLocalWrites(ObservedServer server, List<ObservedServer> replicas) {
        return replicas.stream()
                .map(replica -> replica.writeHistory().position())
                .anyMatch(position -> position != null && position.hasTransactionsFromServer(server.serverId()));
    }

    /**
     * Returns whether freno has observed a step of a switchover: an operator reset the server's replication channel, or
     * pointed a replica at the server. The step counts only if it came after the channel had stopped and after the last
     * write on the channel's source.
     */
    private static boolean wasSwitchoverObserved(
            SourceChannel channel, ObservedServer server, ObservedServer source, List<ObservedServer> replicas) {
        long sourceActiveNanos = Math.max(
                server.channelHistory().receivingNanos(), source.writeHistory().lastWriteNanos());
        long earliestNanos = source.isKnownReadOnly() && hasCaughtUp(server, source)
                ? Math.max(ReplicationChannelHistory.NEVER, sourceActiveNanos - STATUS_DELAY_NANOS)
                : sourceActiveNanos;
        return (!channel.wasStarted() && server.channelHistory().changedNanos() > earliestNanos)
                || (!mayBeLaggingRelay(server, source)
                        && replicas.stream()
                                .anyMatch(replica -> replica.channelHistory().repointedNanos() > earliestNanos));
    }

    /**
     * Returns whether a server may be a relay that is behind its source, so that pointing a replica at the server does not
     * show a promotion. A switchover would have waited for the transactions of a read-only source. After a crash,
     * transactions can be lost, so the server is suspected only if it was already written to as a replica.
     */
    private static boolean mayBeLaggingRelay(ObservedServer server, ObservedServer source) {
        return source.isKnownReadOnly()
                ? server.writeHistory().lacksWritesBeforeDemotionOf(source.writeHistory())
                : server.writeHistory().localWrites().wroteAsReplica() && lacksLocalWritesOf(server, source);
    }

    private static boolean lacksLocalWritesOf(ObservedServer server, ObservedServer source) {
        ReplicationPosition position = source.writeHistory().position();
        return position != null
                && server.writeHistory().lacksTransactions(position.transactionsWrittenBy(source.serverId()));
    }

    /**
     * Returns whether a replication source that is now down or read-only may have been the active primary. Returns
     * false for a source that freno has never reached, and for the passive server of a master-master pair.
     */
    private boolean mayHaveBeenActivePrimary(ObservedServer source, ObservedServer server) {
        if (source.replicationStatus() == null) {
            return false;
        }
        boolean hasUnreplicatedWrites = lacksLocalWritesOf(server, source);
        if (source.isKnownReadOnly()) {
            return hasUnreplicatedWrites && source.writeHistory().localWrites().mayHaveWrittenAsPrimary();
        }
        boolean isPassive = store.hasChannelTo(source, server)
                && server.writeHistory().localWrites().mayHaveWrittenAsPrimary()
                && !source.writeHistory().localWrites().mayHaveWrittenAsPrimary();
        return hasUnreplicatedWrites || !isPassive;
    }
}
