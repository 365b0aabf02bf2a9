package dev.freno.server.group.mysql;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The state of a group as stored in the tables of its MySQL backend.
 *
 * @param leases the leader leases of this domain and of its share domain, sorted by domain; at most 1000
 * @param services the nodes of those domains, sorted by domain and name; at most 1000
 * @param errors problems that prevent the group from working
 * @param warnings problems that only limit some features
 */
public record MySqlBackendStatus(
        String backend,
        String domain,
        List<Lease> leases,
        List<NodeHeartbeat> services,
        long throttles,
        long skippedHosts,
        long exemptions,
        long pauses,
        List<String> errors,
        List<String> warnings) {
    /**
     * The leader lease of one domain: a row of {@code service_election}.
     *
     * @param holder the service id of the leader; empty if the lease was released
     * @param ageSeconds the time since the last renewal, on the backend's clock
     * @param live whether the lease is unexpired on the backend's clock
     */
    public record Lease(String domain, String holder, long ageSeconds, boolean live) {
        public boolean hasLeader() {
            return live && !holder.isEmpty();
        }
    }

    /**
     * A node that has written a heartbeat to {@code service_health}.
     *
     * @param ageSeconds the age of the heartbeat, on the backend's clock
     */
    public record NodeHeartbeat(String domain, String serviceId, long ageSeconds) {}

    public MySqlBackendStatus {
        leases = List.copyOf(leases);
        services = List.copyOf(services);
        errors = List.copyOf(errors);
        warnings = List.copyOf(warnings);
    }

    /** Returns the unexpired leader lease of this report's domain, or null if the domain has no leader. */
    public @Nullable Lease leaderLease() {
        return leases.stream()
                .filter(lease -> lease.domain().equals(domain) && lease.hasLeader())
                .findFirst()
                .orElse(null);
    }
}
