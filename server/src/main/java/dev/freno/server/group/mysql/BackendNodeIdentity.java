package dev.freno.server.group.mysql;

import dev.freno.core.store.InstanceKey;
import org.jspecify.annotations.Nullable;

/**
 * The identity of a node in the tables of the MySQL backend.
 *
 * @param serviceId the node's unique name: the {@code host:port} of its HTTP server
 * @param domain the name of the node's group; each domain elects one leader
 * @param shareDomain the name shared by domains that respect each other's store health; empty for none
 */
public record BackendNodeIdentity(String serviceId, String domain, String shareDomain) {
    /** Parses a service id as the node's HTTP address. Returns null if the id is not of the form {@code host:port}. */
    static @Nullable InstanceKey parseHttpAddress(String serviceId) {
        int colon = serviceId.lastIndexOf(':');
        try {
            return colon < 0 ? null : InstanceKey.parse(serviceId, 1);
        } catch (IllegalArgumentException e) {
            return null;
        }
    }
}
