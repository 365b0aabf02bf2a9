package dev.freno.server.group;

import java.util.List;
import java.util.Map;

/**
 * The healthy nodes of this node's domain (its election group in the MySQL backend), and the leaders of related
 * domains.
 *
 * @param leadersByDomain the service id of the leader of each other domain that has the same share domain
 * @param healthy the sorted service ids of the nodes in this node's domain that were healthy at the last poll
 */
public record DomainServices(Map<String, String> leadersByDomain, List<String> healthy) {
    public DomainServices {
        leadersByDomain = Map.copyOf(leadersByDomain);
        healthy = List.copyOf(healthy);
    }
}
