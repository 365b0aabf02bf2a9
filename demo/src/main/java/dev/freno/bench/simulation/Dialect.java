package dev.freno.bench.simulation;

import dev.freno.core.position.Position;
import dev.freno.server.stores.topology.LatestWrite;
import dev.freno.server.stores.topology.ServerState;
import dev.freno.server.stores.topology.ServerState.Source;
import java.util.List;

/**
 * The behaviour that differs between simulated MySQL, MariaDB and PostgreSQL servers: transaction ids, replication
 * rules, and answers to probes.
 */
interface Dialect {
    /** Returns the store type as it appears in the URL of a check: {@code mysql} or {@code postgresql}. */
    default String type() {
        return "mysql";
    }

    /** Returns whether a replica can commit transactions of its own. A PostgreSQL standby cannot. */
    default boolean allowsWritesOnReplicas() {
        return true;
    }

    /**
     * Returns whether a replication source sends every transaction that a replica lacks. MariaDB sends only those after
     * the replica's last GTID, so an old errant transaction of a promoted server never reaches the other replicas.
     */
    default boolean sendsAllMissingTransactions() {
        return true;
    }

    /**
     * Returns the id that identifies a server in the replication status, such as its {@code server_uuid} or
     * {@code server_id}.
     */
    String id(Database server);

    /**
     * Returns the GTID without its sequence number for the transactions that a server commits: MySQL's
     * {@code server_uuid}, or MariaDB's domain and {@code server_id}.
     */
    String writer(Database server, String domain);

    /** Returns the sequence number for the next transaction that a server commits. */
    default long nextNumber(Database server, String domain) {
        return server.ranges.last(writer(server, domain)) + 1;
    }

    /**
     * Returns whether a source can serve a replica from the replica's position. If not, the replica must be rebuilt
     * from a backup.
     */
    boolean canReplicate(Database replica, Database source);

    /** Returns the GTID position or LSN that a replica reports as applied. */
    Position position(Database server);

    /** Returns what a simulated server answers to a probe of its replication status. */
    default ServerState state(Database server) {
        if (server.sourceAddress == null) {
            return new ServerState(id(server), List.of(), null, false, null).on(server.name);
        }
        Database last = server.lastSource;
        Source source =
                new Source(server.sourceAddress, last == null ? "" : id(last), last != null, server.source != null);
        return new ServerState(id(server), List.of(source), position(server), false, null).on(server.name);
    }

    /** Returns what a simulated primary answers to a probe of its position and its {@code read_only} setting. */
    default LatestWrite written(Database server) {
        return new LatestWrite(position(server), server.isReadOnly);
    }
}
