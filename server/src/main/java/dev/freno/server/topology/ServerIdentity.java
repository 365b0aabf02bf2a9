package dev.freno.server.topology;

import java.util.Set;

/**
 * What a database server reports about itself, whatever address leads to it. {@link ServerMatcher} compares two of
 * these.
 *
 * @param serverId the {@code server_id}; on PostgreSQL, the system identifier
 * @param uuid MySQL's {@code server_uuid}; otherwise empty
 * @param location the server's own host name, port and data directory; on PostgreSQL, the time of its start
 * @param origins what the servers of one cluster share: the UUIDs in MySQL's GTID set, or PostgreSQL's system
 *     identifier. MariaDB has no such id, so these are its location, and each {@code server_id} in its GTID history
 *     together with the data directory
 * @param progress a number that only a reset lowers: the highest sequence number in MariaDB's GTIDs, rounded down to
 *     a power of two so that it seldom changes, or PostgreSQL's timeline; 0 on MySQL
 * @param processMark a random value that a MySQL or MariaDB server keeps while it runs; empty if it is unknown. It is
 *     never saved, because each restart changes it
 */
public record ServerIdentity(
        String serverId, String uuid, String location, Set<String> origins, long progress, String processMark) {
    /** The identity of a server that freno has never logged in to. */
    public static final ServerIdentity UNKNOWN = ofIds("", "");

    public ServerIdentity {
        origins = Set.copyOf(origins);
    }

    /** Creates an identity without a process mark. */
    public ServerIdentity(String serverId, String uuid, String location, Set<String> origins, long progress) {
        this(serverId, uuid, location, origins, progress, "");
    }

    /** Returns the part of this identity that outlasts a restart. */
    public ServerIdentity withoutProcessMark() {
        return new ServerIdentity(serverId, uuid, location, origins, progress);
    }

    /** Returns the identity that a row of {@code SHOW REPLICAS} or a replication channel shows. */
    public static ServerIdentity ofIds(String serverId, String uuid) {
        return new ServerIdentity(serverId, uuid, "", Set.of(), 0);
    }

    public boolean isKnown() {
        return !serverId.isEmpty();
    }
}
