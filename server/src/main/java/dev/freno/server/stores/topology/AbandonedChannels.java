package dev.freno.server.stores.topology;

import dev.freno.core.position.Position;
import dev.freno.server.stores.topology.ServerState.Source;
import java.util.List;

/**
 * Recognizes a primary that still has a replication channel which is no longer in use (an "abandoned" channel). That is
 * normal in a master-master pair whose passive server is down, and after a switchover by a tool that runs {@code RESET
 * REPLICA} without {@code ALL}.
 *
 * <p>A writable relay that has lost its primary looks much the same. So a channel counts as abandoned only if there is
 * evidence of a promotion, and the channel's source cannot be receiving writes or has been skipped by an operator.
 */
record AbandonedChannels(StoreFacts store) {
    /**
     * The tolerance when the times of two steps of a switchover are compared. Each server's replication status is read
     * only once a second, so freno can see the steps in the wrong order.
     */
    private static final long STATUS_DELAY_NANOS = 2_000_000_000L;

    /**
     * Returns whether all replication channels of a writable server are left over from before its promotion, or lead to
     * a passive partner that is down, so that the server counts as a primary.
     */
    boolean areAllAbandoned(ServerFacts server) {
        if (store.configuredPrimary() != null
                || server.sources().isEmpty()
                || !server.acceptsWrites()
                || (server.isReceiving() && store.skipped().isEmpty())
                || store.isSkipped(server)) {
            return false;
        }
        List<ServerFacts> replicas = store.directReplicasOf(server);
        return !replicas.isEmpty()
                && server.sources().stream().allMatch(channel -> isAbandoned(channel, server, replicas));
    }

    /**
     * Returns whether every replication source of a server is down or read-only, and is not itself a relay of another
     * primary.
     */
    boolean haveNoActiveSource(ServerFacts server) {
        return server.sources().stream().allMatch(channel -> {
            ServerFacts source = store.server(channel.address());
            return source != null
                    && (source.isUnreachable() || source.isKnownReadOnly())
                    && (isTopOfChain(source, server) || store.isBelow(source, server));
        });
    }

    private boolean isAbandoned(Source channel, ServerFacts server, List<ServerFacts> replicas) {
        ServerFacts source = store.server(channel.address());
        if (source == null || source.isUnknown() || !isTopOfChain(source, server)) {
            return false;
        }
        if (store.isSkipped(source)) {
            return isAbandonedByOperator(channel, server, source, replicas);
        }
        if (channel.isReceiving() || !(source.isUnreachable() || source.isKnownReadOnly())) {
            return false;
        }
        if (source.isConnected()) {

            return !channel.isConnected()
                    || sawHandover(channel, server, source, replicas)
                    || (hasCaughtUp(server, source) && feedsOwnWrites(server, replicas));
        }
        if (sawHandover(channel, server, source, replicas)) {
            return true;
        }
        // A timeout does not prove that the replication source is down: the source may still be taking writes in
        // another data center.
        boolean isDown = source.isStopped() || source.isKnownReadOnly() || !channel.isConnected();
        return isDown
                && !mayHaveBeenWriting(source, server)
                && (!channel.isConnected() || feedsOwnWrites(server, replicas));
    }

    private boolean isAbandonedByOperator(
            Source channel, ServerFacts server, ServerFacts source, List<ServerFacts> replicas) {
        if (source.isConnected() && !source.isKnownReadOnly()) {
            return !channel.isReceiving() && server.hasUnexplainedTransactions();
        }
        if (channel.isReceiving()) {
            // The replication channel to a source whose machine was switched off looks connected until
            // replica_net_timeout has passed.
            return source.isConnected() ? feedsOwnWrites(server, replicas) : store.hasChannel(source, server);
        }
        // An operator has skipped the replication source. If freno has never reached that source, it may be just a
        // relay, so further evidence is needed that this server is the primary.
        return source.state() != null
                || !channel.isConnected()
                || server.logsWithoutGtids()
                || feedsOwnWrites(server, replicas)
                || sawHandover(channel, server, source, replicas);
    }

    /**
     * Returns whether a replication source is not known to replicate from any server, other than its partner in a
     * master-master pair.
     */
    private boolean isTopOfChain(ServerFacts source, ServerFacts partner) {
        return !source.address().equals(partner.address())
                && source.view() == null
                && source.sources().stream().allMatch(channel -> store.leadsTo(channel, partner));
    }

    private static boolean hasCaughtUp(ServerFacts server, ServerFacts source) {
        Position sourcePosition = source.history().position();
        return sourcePosition != null && server.history().contains(sourcePosition);
    }

    /** Returns whether any replica of a server has applied transactions that originated on that server. */
    private static boolean feedsOwnWrites(ServerFacts server, List<ServerFacts> replicas) {
        return replicas.stream()
                .map(replica -> replica.history().position())
                .anyMatch(position -> position != null && position.hasAnyOf(server.id()));
    }

    /**
     * Returns whether freno has observed a step of a switchover: an operator reset the server's replication channel, or
     * pointed a replica at the server. The step counts only if it came after the channel had stopped and after the last
     * write on the channel's source.
     */
    private static boolean sawHandover(
            Source channel, ServerFacts server, ServerFacts source, List<ServerFacts> replicas) {
        long sourceActiveNanos = Math.max(
                server.channelHistory().receivingNanos(), source.history().lastWriteNanos());
        long earliestNanos = source.isKnownReadOnly() && hasCaughtUp(server, source)
                ? Math.max(ChannelHistory.NEVER, sourceActiveNanos - STATUS_DELAY_NANOS)
                : sourceActiveNanos;
        return (!channel.isConnected() && server.channelHistory().changedNanos() > earliestNanos)
                || replicas.stream()
                        .anyMatch(replica -> replica.channelHistory().repointedNanos() > earliestNanos);
    }

    /**
     * Returns whether a replication source that is now down or read-only may have been the active primary. Returns
     * false for a source that freno has never reached, and for the passive server of a master-master pair.
     */
    private boolean mayHaveBeenWriting(ServerFacts source, ServerFacts server) {
        if (source.state() == null) {
            return false;
        }
        Position position = source.history().position();
        boolean hasUnreplicatedWrites = position != null && server.history().lacks(position.writtenBy(source.id()));
        if (source.isKnownReadOnly()) {
            return hasUnreplicatedWrites && source.history().localWrites().mayBeOfPrimary();
        }
        boolean isPassive = store.hasChannel(source, server)
                && server.history().localWrites().mayBeOfPrimary()
                && !source.history().localWrites().mayBeOfPrimary();
        return hasUnreplicatedWrites || !isPassive;
    }
}
