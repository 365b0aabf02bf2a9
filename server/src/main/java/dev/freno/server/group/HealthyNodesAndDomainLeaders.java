package dev.freno.server.group;

import java.util.List;
import java.util.Map;

/**
 * The healthy freno nodes of this node's domain, and the leaders of related domains. A domain is a group of nodes that
 * elects one leader through the MySQL backend; domains with the same {@code ShareDomain} setting are related.
 *
 * @param leadersByDomain the service id of the leader of each other domain that has the same share domain
 * @param healthy the sorted service ids of the nodes in this node's domain that were healthy at the last poll
 */
public record HealthyNodesAndDomainLeaders(Map<String, String> leadersByDomain, List<String> healthy) {
    public HealthyNodesAndDomainLeaders {
        leadersByDomain = Map.copyOf(leadersByDomain);
        healthy = List.copyOf(healthy);
    }
}
