package dev.freno.bench.simulation;

import dev.freno.core.position.Position;
import dev.freno.server.stores.mysql.GtidSet;

/** Simulates MySQL replication with GTIDs and auto-positioning. */
final class MySqlDialect implements Dialect {
    @Override
    public String id(Database server) {
        return "uuid-" + server.uuid;
    }

    @Override
    public String writer(Database server, String domain) {
        return id(server);
    }

    /** A MySQL source refuses a replica that has more of the source's own transactions than the source itself. */
    @Override
    public boolean canReplicate(Database replica, Database source) {
        return replica.ranges.last(id(source)) <= source.ranges.last(id(source));
    }

    @Override
    public Position position(Database server) {
        Position position = server.cachedPosition;
        if (position == null) {
            position = GtidSet.ofMySql(server.ranges.gtidExecuted(), false);
            server.cachedPosition = position;
        }
        return position;
    }

    @Override
    public String toString() {
        return "MySQL";
    }
}
