package dev.freno.bench.simulation;

import dev.freno.core.position.Position;
import dev.freno.server.stores.topology.LatestWrite;
import dev.freno.server.stores.topology.ServerState;
import dev.freno.server.stores.topology.ServerState.Source;
import java.util.List;

/** What differs between databases: how they number transactions, who can follow whom, and what they say of that. */
interface Dialect {
    /** What its stores are called. */
    default String type() {
        return "mysql";
    }

    /** By which servers know each other. */
    String id(Database server);

    /** By which the transactions are counted that a server writes. */
    String writer(Database server, String domain);

    /** That of the next transaction. */
    default long number(Database server, String domain) {
        return server.numbers.last(writer(server, domain)) + 1;
    }

    /** Whether a source sends a follower what that one lacks, and does not refuse it. */
    boolean canFollow(Database follower, Database source);

    Position position(Database server);

    /** What a server says when it is asked whom it follows. */
    default ServerState state(Database server) {
        if (server.follows == null) {
            return new ServerState(id(server), List.of(), null, false, null).on(server.name);
        }
        Database last = server.lastSource;
        Source source = new Source(server.follows, last == null ? "" : id(last), last != null, server.source != null);
        return new ServerState(id(server), List.of(source), position(server), false, null).on(server.name);
    }

    /** What a server says when it is asked how far it has come in writing. */
    default LatestWrite written(Database server) {
        return new LatestWrite(position(server), server.isReadOnly);
    }
}
