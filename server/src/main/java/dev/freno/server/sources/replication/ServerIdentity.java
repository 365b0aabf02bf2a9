package dev.freno.server.sources.replication;

import java.util.Collections;
import java.util.Set;

/**
 * Identifies a database server, whatever address leads to it.
 *
 * @param serverId the {@code server_id}; on PostgreSQL, the system identifier
 * @param uuid MySQL's {@code server_uuid}; otherwise empty
 * @param location the server's own host name, port and data directory, which tell clones with equal ids apart
 * @param origins what the servers of one cluster share: the UUIDs in MySQL's GTID set, or PostgreSQL's system
 *     identifier. MariaDB has no such id, so its {@code server_id} is used, with the data directory and with the
 *     host name and port
 * @param progress a number that a server does not lose: the highest sequence number in MariaDB's GTIDs, rounded down to
 *     a power of two so that it seldom changes, or PostgreSQL's timeline; 0 on MySQL
 */
record ServerIdentity(String serverId, String uuid, String location, Set<String> origins, long progress) {
    /** The identity of a server that freno has never logged in to. */
    static final ServerIdentity UNKNOWN = new ServerIdentity("", "", "", Set.of(), 0);

    ServerIdentity {
        origins = Set.copyOf(origins);
    }

    boolean isKnown() {
        return !serverId.isEmpty();
    }

    boolean isSameServerAs(ServerIdentity other) {
        return isKnown()
                && serverId.equals(other.serverId)
                && uuid.equals(other.uuid)
                && location.equals(other.location);
    }

    /** Returns whether a replication channel or a row of {@code SHOW REPLICAS} with these ids means this server. */
    boolean hasIds(String otherServerId, String otherUuid) {
        boolean lacksUuid = uuid.isEmpty() || otherUuid.isEmpty();
        return isKnown() && (lacksUuid ? serverId.equals(otherServerId) : uuid.equals(otherUuid));
    }

    /** Returns whether this server has the data of an earlier server, rather than those of a new cluster. */
    boolean continuesHistoryOf(ServerIdentity earlier) {
        return !Collections.disjoint(origins, earlier.origins) && progress >= earlier.progress / 2;
    }
}
