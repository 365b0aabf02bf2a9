package dev.freno.bench.simulation;

import dev.freno.core.position.Position;
import dev.freno.server.stores.topology.LatestWrite;
import dev.freno.server.stores.topology.ServerState;
import dev.freno.server.stores.topology.ServerState.Source;
import java.util.List;

/** What differs between MySQL, MariaDB and PostgreSQL: transaction ids, rules of replication, and answers to probes. */
interface Dialect {
    /** The type of the store, as in the URL of a check. */
    default String type() {
        return "mysql";
    }

    /** Whether a server with a replication channel can commit transactions. A PostgreSQL standby cannot. */
    default boolean allowsWritesOnReplicas() {
        return true;
    }

    /**
     * Whether a source sends every transaction that a replica lacks. MariaDB only sends those after the replica's last
     * GTID, so that an old errant transaction of a promoted server never reaches the other replicas.
     */
    default boolean sendsAllMissingTransactions() {
        return true;
    }

    /** The id by which the replication status names a server. */
    String id(Database server);

    /** The {@link Write#writer} of the transactions that a server commits. */
    String writer(Database server, String domain);

    /** The sequence number of the next transaction that a server commits. */
    default long nextNumber(Database server, String domain) {
        return server.ranges.last(writer(server, domain)) + 1;
    }

    /** Whether the source accepts the replica's position. If not, the replica has to be rebuilt. */
    boolean canReplicate(Database replica, Database source);

    /** The position that a replica reports. */
    Position position(Database server);

    /** The answer to a probe of the replication status. */
    default ServerState state(Database server) {
        if (server.sourceAddress == null) {
            return new ServerState(id(server), List.of(), null, false, null).on(server.name);
        }
        Database last = server.lastSource;
        Source source =
                new Source(server.sourceAddress, last == null ? "" : id(last), last != null, server.source != null);
        return new ServerState(id(server), List.of(source), position(server), false, null).on(server.name);
    }

    /** The answer to a probe of a primary's position. */
    default LatestWrite written(Database server) {
        return new LatestWrite(position(server), server.isReadOnly);
    }
}
