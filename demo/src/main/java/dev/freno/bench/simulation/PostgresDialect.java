package dev.freno.bench.simulation;

import dev.freno.core.position.Position;
import dev.freno.core.store.InstanceKey;
import dev.freno.server.stores.postgresql.WalPosition;
import dev.freno.server.stores.topology.LatestWrite;
import dev.freno.server.stores.topology.ServerState;
import dev.freno.server.stores.topology.ServerState.Source;
import dev.freno.server.stores.topology.ServerState.Term;
import java.util.List;

/** PostgreSQL with streaming replication: all write one log, and each new primary begins a timeline. */
final class PostgresDialect implements Dialect {
    /** How long the log of a transaction is. */
    private static final int BYTES = 200;

    @Override
    public String type() {
        return "postgresql";
    }

    @Override
    public String id(Database server) {
        return server.cluster + " since " + server.name + " " + server.starts;
    }

    @Override
    public String writer(Database server, String domain) {
        return "";
    }

    /** What the follower has must be the beginning of what the source has. */
    @Override
    public boolean canFollow(Database follower, Database source) {
        int size = follower.log.size();
        return follower.timeline <= source.timeline
                && size <= source.log.size()
                && (size == 0
                        || follower.log.getLast().place()
                                == source.log.get(size - 1).place());
    }

    @Override
    public Position position(Database server) {
        return new WalPosition(server.cluster, server.timeline, BYTES * server.numbers.last(""));
    }

    @Override
    public ServerState state(Database server) {
        Position position = position(server);
        InstanceKey follows = server.follows;
        boolean leads = follows == null;
        List<Source> sources =
                follows == null || server.source == null ? List.of() : List.of(new Source(follows, "", true));
        return new ServerState(
                id(server),
                sources,
                position,
                false,
                null,
                null,
                new Term(leads, server.timeline, server.cluster),
                leads ? written(server) : null,
                null);
    }

    @Override
    public LatestWrite written(Database server) {
        return server.follows == null ? Dialect.super.written(server) : new LatestWrite(null, true);
    }

    @Override
    public String toString() {
        return "PostgreSQL";
    }
}
