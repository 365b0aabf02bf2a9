package dev.freno.server.topology;

import dev.freno.core.store.InstanceKey;
import dev.freno.server.topology.ServerStatus.SourceChannel;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The {@link ReplicationRoles} that follow from one status of each server. Unlike a store's {@link Topology}, this class
 * has no history, and so infers no promotion. It serves host discovery and the start of a job, which both need roles
 * before the store's probes have run.
 *
 * <p>Immutable.
 */
public final class ChannelRoles {
    private final Map<InstanceKey, ServerStatus> statuses;
    private final ReplicationRoles roles;

    ChannelRoles(Map<InstanceKey, ServerStatus> statuses, Set<InstanceKey> listed) {
        this.statuses = statuses;
        this.roles = ReplicationRoles.compute(statuses, listed, Set.of(), Map.of(), null, Map.of());
    }

    /** Computes the roles of MySQL or MariaDB servers, given the addresses from which each one replicates. */
    public static ChannelRoles of(Map<InstanceKey, List<InstanceKey>> sourcesByServer) {
        Map<InstanceKey, ServerStatus> statuses = new HashMap<>();
        sourcesByServer.forEach((server, sources) -> {
            List<SourceChannel> channels = sources.stream()
                    .map(source -> new SourceChannel(source, "", false))
                    .toList();
            statuses.put(server, new ServerStatus("", channels, null, false, null));
        });
        return new ChannelRoles(statuses, statuses.keySet());
    }

    /** Returns whether a server has a status, and is a primary. In a master-master pair, both servers are. */
    public boolean isPrimary(InstanceKey server) {
        ServerStatus status = statuses.get(server);
        return status != null
                && (roles.isPrimary(server)
                        || (status.timeline() == null && status.sources().isEmpty()));
    }

    /** Returns the primaries whose writes a server receives, directly or through relays. */
    public Set<InstanceKey> primariesOf(InstanceKey server) {
        return roles.primariesOf().getOrDefault(server, Set.of());
    }
}
