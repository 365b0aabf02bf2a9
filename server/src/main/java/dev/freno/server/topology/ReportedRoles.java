package dev.freno.server.topology;

import dev.freno.core.store.InstanceKey;
import dev.freno.server.topology.ServerStatus.SourceChannel;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The {@link ChannelRoles} around the server to which a job writes, from one status of each server. Unlike a store's
 * {@link Topology}, it infers no promotion: a writable relay whose source is unreachable stays a replica, because a
 * job's writes on it would be errant transactions.
 *
 * <p>Immutable.
 */
public final class ReportedRoles {
    private final InstanceKey target;
    private final Map<InstanceKey, ServerStatus> statuses;
    private final ChannelRoles roles;

    private ReportedRoles(InstanceKey target, Map<InstanceKey, ServerStatus> statuses) {
        this.target = target;
        this.statuses = statuses;
        this.roles = new ChannelRoles(statuses, Set.of(target));
    }

    /**
     * Starts with the status of the server to which a job writes.
     *
     * @param isIgnoredSource whether the user has declared that a channel from this address does not make it a replica
     */
    public static ReportedRoles of(InstanceKey target, ServerStatus status, Predicate<InstanceKey> isIgnoredSource) {
        List<SourceChannel> channels = status.sources().stream()
                .filter(channel -> !isGaleraPeer(channel, status) && !isIgnoredSource.test(channel.address()))
                .toList();
        return new ReportedRoles(target, Map.of(target, status.withReplicationChannels(channels)));
    }

    /** A Galera node lists the other nodes as sources without an id. Each of them accepts writes. */
    private static boolean isGaleraPeer(SourceChannel channel, ServerStatus status) {
        return status.view() != null && channel.isReceiving() && channel.id().isEmpty();
    }

    /** Returns these roles with the status of one more server. */
    public ReportedRoles withServer(InstanceKey address, ServerStatus status) {
        Map<InstanceKey, ServerStatus> all = new HashMap<>(statuses);
        all.putIfAbsent(address, status);
        return new ReportedRoles(target, Map.copyOf(all));
    }

    /** Returns the replication sources whose status is missing, and can change the roles. On PostgreSQL, none can. */
    public List<InstanceKey> findSourcesWithoutStatus() {
        return statuses.values().stream()
                .filter(status -> status.timeline() == null)
                .flatMap(status -> status.sources().stream())
                .filter(channel -> !statuses.containsKey(channel.address()) && !hasStatusOfSource(channel))
                .map(SourceChannel::address)
                .distinct()
                .sorted()
                .toList();
    }

    /** A replica can reach its source by another address than freno does. */
    private boolean hasStatusOfSource(SourceChannel channel) {
        return channel.wasStarted()
                && !channel.id().isEmpty()
                && statuses.values().stream().anyMatch(status -> status.id().equals(channel.id()));
    }

    /** Returns whether the job's server is a primary. In a master-master pair, both servers are. */
    public boolean isTargetPrimary() {
        return roles.isPrimary(target);
    }

    /** Returns the addresses from which the job's server replicates, without the ignored ones. */
    public List<InstanceKey> sourcesOfTarget() {
        return targetStatus().sources().stream().map(SourceChannel::address).toList();
    }

    /** Returns whether a server receives the writes of the job's server, directly or through relays. */
    public boolean replicatesFromTarget(InstanceKey server) {
        return !isTarget(server) && roles.primariesOf(server).stream().anyMatch(this::isTarget);
    }

    /** Returns whether an address leads to the job's server. */
    public boolean isTarget(InstanceKey address) {
        return address.equals(target)
                || Stream.ofNullable(statuses.get(address)).anyMatch(targetStatus()::isFromSameServerAs);
    }

    private ServerStatus targetStatus() {
        return Objects.requireNonNull(statuses.get(target));
    }
}
