package dev.freno.server.sources.replication;

import dev.freno.core.store.InstanceKey;
import dev.freno.server.topology.ServerIdentity;
import dev.freno.server.topology.ServerMatcher;
import java.util.Set;

/**
 * A server that belongs to a store until an operator forgets it.
 *
 * @param address the one address at which the store probes the server
 * @param aliases other addresses that led to the server, such as a floating address. For a PostgreSQL standby, its name
 *     in checks, such as {@code standby.db2}, so that {@code forget-host} with that name also retires the address
 * @param isReplica whether it had a replication source when it last answered, or a source has listed it
 * @param unreached its replicas for which freno has no working address
 */
record KnownServer(
        InstanceKey address,
        Set<InstanceKey> aliases,
        ServerIdentity identity,
        boolean isReplica,
        UnreachedReplicas unreached) {
    KnownServer {
        aliases = Set.copyOf(aliases);
    }

    /** Creates a server that freno has not been able to log in to yet. */
    static KnownServer neverReached(InstanceKey address, boolean isReplica) {
        return new KnownServer(address, Set.of(), ServerIdentity.UNKNOWN, isReplica, UnreachedReplicas.NONE);
    }

    boolean hasAddress(InstanceKey other) {
        return address.equals(other) || aliases.contains(other);
    }

    /** Returns whether another entry has this server's address or identity. */
    boolean overlaps(KnownServer other) {
        return other.hasAddress(address) || ServerMatcher.isSameServer(other.identity, identity);
    }

    KnownServer withAddresses(InstanceKey latest, Set<InstanceKey> latestAliases) {
        return new KnownServer(latest, latestAliases, identity, isReplica, unreached);
    }

    KnownServer withUnreached(UnreachedReplicas latest) {
        return new KnownServer(address, aliases, identity, isReplica, latest);
    }
}
