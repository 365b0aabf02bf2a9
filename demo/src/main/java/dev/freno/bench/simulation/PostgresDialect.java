package dev.freno.bench.simulation;

import dev.freno.core.position.Position;
import dev.freno.core.store.InstanceKey;
import dev.freno.server.stores.postgresql.WalPosition;
import dev.freno.server.stores.topology.LatestWrite;
import dev.freno.server.stores.topology.ServerState;
import dev.freno.server.stores.topology.ServerState.Source;
import dev.freno.server.stores.topology.ServerState.Term;
import java.util.List;

/**
 * Simulates PostgreSQL with streaming replication: all servers share one WAL, and each promotion starts a new timeline.
 */
final class PostgresDialect implements Dialect {
    /** The size in bytes of each simulated transaction in the WAL. */
    private static final int BYTES = 200;

    @Override
    public String type() {
        return "postgresql";
    }

    @Override
    public boolean allowsWritesOnReplicas() {
        return false;
    }

    @Override
    public String id(Database server) {
        return server.systemIdentifier + " since " + server.name + " " + server.starts;
    }

    @Override
    public String writer(Database server, String domain) {
        return "";
    }

    /** A standby can replicate from a source only if the standby's WAL is a prefix of the source's WAL. */
    @Override
    public boolean canReplicate(Database standby, Database source) {
        int size = standby.log.size();
        return standby.timeline <= source.timeline
                && size <= source.log.size()
                && (size == 0
                        || standby.log.getLast().index()
                                == source.log.get(size - 1).index());
    }

    @Override
    public Position position(Database server) {
        return new WalPosition(server.systemIdentifier, server.timeline, BYTES * server.ranges.last(""));
    }

    @Override
    public ServerState state(Database server) {
        Position position = position(server);
        InstanceKey sourceAddress = server.sourceAddress;
        boolean isPrimary = sourceAddress == null;
        List<Source> sources = sourceAddress == null || server.source == null
                ? List.of()
                : List.of(new Source(sourceAddress, "", true));
        return new ServerState(
                id(server),
                sources,
                position,
                false,
                null,
                null,
                new Term(isPrimary, server.timeline, server.systemIdentifier),
                isPrimary ? written(server) : null,
                null);
    }

    @Override
    public LatestWrite written(Database server) {
        return server.sourceAddress == null ? Dialect.super.written(server) : new LatestWrite(null, true);
    }

    @Override
    public String toString() {
        return "PostgreSQL";
    }
}
