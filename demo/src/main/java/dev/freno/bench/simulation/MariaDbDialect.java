package dev.freno.bench.simulation;

import dev.freno.core.position.Position;
import dev.freno.server.stores.mysql.MariaDbPosition;
import dev.freno.server.stores.topology.LatestWrite;
import java.util.Map;

/** MariaDB with GTIDs in several replication domains, {@code log_slave_updates}, and no strict mode. */
final class MariaDbDialect implements Dialect {
    private long highestNumber;

    @Override
    public boolean sendsAllMissingTransactions() {
        return false;
    }

    @Override
    public String id(Database server) {
        return server.name.substring(2);
    }

    @Override
    public String writer(Database server, String domain) {
        return domain + "-" + id(server);
    }

    /**
     * A real server continues from the highest number in its own log, and so can reuse the number of a lost
     * transaction. The simulation never does, because the node needs a second to notice that a replica has the lost
     * transaction and not the new one.
     */
    @Override
    public long nextNumber(Database server, String domain) {
        return ++highestNumber;
    }

    /** The source must find the replica's last transaction of each domain in its own log. */
    @Override
    public boolean canReplicate(Database replica, Database source) {
        return replica.lastApplied.values().stream().allMatch(source::hasExecuted);
    }

    @Override
    public Position position(Database server) {
        Position position = server.cachedPosition;
        if (position == null) {
            position = parse(server.lastApplied, server);
            server.cachedPosition = position;
        }
        return position;
    }

    @Override
    public LatestWrite written(Database server) {
        MariaDbPosition logged = server.lastLogged.equals(server.lastApplied)
                ? (MariaDbPosition) position(server)
                : parse(server.lastLogged, server);
        String writer = server.sourceAddress == null ? "" : id(server);
        return new LatestWrite(
                new MariaDbPosition(logged.last(), logged.numbers(), false, logged.unsent(), writer, false, null),
                server.isReadOnly);
    }

    private static MariaDbPosition parse(Map<String, Write> lastOfEachDomain, Database server) {
        StringBuilder text = new StringBuilder();
        for (Write last : lastOfEachDomain.values()) {
            text.append(text.isEmpty() ? "" : ",")
                    .append(last.writer())
                    .append('-')
                    .append(last.number());
        }
        return MariaDbPosition.of(text + ";" + server.ranges.gtidBinlogState(), false);
    }

    @Override
    public String toString() {
        return "MariaDB";
    }
}
