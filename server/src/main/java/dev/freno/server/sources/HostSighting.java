package dev.freno.server.sources;

import java.util.Set;

/**
 * What the probes of a store show at the address of one host.
 *
 * @param lineage the ids of the server, of its replication sources and of its PostgreSQL cluster; empty if they are unknown.
 *     A server that shares none of them with an earlier sighting belongs to another cluster
 */
public record HostSighting(State state, Set<String> lineage) {
    /** The states of a host, from the weakest reason to keep it in the store to the strongest. */
    public enum State {
        UNREACHABLE,
        /** The server denies freno's login, or freno's query fails there. */
        UNREADABLE,
        /** The first probe is still running, or the server has no connection left. */
        UNKNOWN,
        /** The server has no replication source, and is not the source of another host. */
        DETACHED,
        /** The server takes part in replication or is a former PostgreSQL primary, or the store's metrics do not depend on that. */
        MEASURED
    }

    public HostSighting {
        lineage = Set.copyOf(lineage);
    }

    public HostSighting(State state) {
        this(state, Set.of());
    }

    boolean isReadable() {
        return state == State.DETACHED || state == State.MEASURED;
    }
}
