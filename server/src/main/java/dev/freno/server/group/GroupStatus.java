package dev.freno.server.group;

import dev.freno.core.store.InstanceKey;
import org.jspecify.annotations.Nullable;

/**
 * One node's view of its group, as shown by the status routes.
 *
 * @param serviceId the name of this node in the group
 * @param state this node's role, as the HTTP API names it for this kind of group, for example {@code Leader}
 * @param leader the name of the leader, or null if unknown; this node's own name if its leadership is forced
 * @param leaderHttp the HTTP address of the leader, or null if unknown
 * @param leading whether this node answers checks as the leader
 * @param healthy whether this node is in contact with its group
 * @param forced whether this node acts as leader because of {@code ForceLeadership}, regardless of {@code state}
 * @param services the healthy nodes and the leaders of related domains; null unless the group uses a MySQL backend
 */
public record GroupStatus(
        String serviceId,
        String state,
        @Nullable String leader,
        @Nullable InstanceKey leaderHttp,
        boolean leading,
        boolean healthy,
        boolean forced,
        @Nullable HealthyNodesAndDomainLeaders services) {}
