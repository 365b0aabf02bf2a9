package dev.freno.bench.simulation;

import dev.freno.core.position.Position;
import dev.freno.server.stores.mysql.MariaDbPosition;
import dev.freno.server.stores.topology.LatestWrite;
import java.util.Map;

/**
 * Simulates MariaDB with GTIDs in several replication domains, with {@code log_slave_updates}, and without
 * {@code gtid_strict_mode}.
 */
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
     * Returns a sequence number that no server has used yet. A real MariaDB server continues from the highest number in
     * its own log, and so can reuse the number of a transaction that was lost in a failover. The simulation avoids
     * that, because freno needs a second to notice that a replica has the lost transaction and not the new one.
     */
    @Override
    public long nextNumber(Database server, String domain) {
        return ++highestNumber;
    }

    /**
     * A MariaDB replica can connect only if the source has the replica's last transaction of each domain in its binary
     * log.
     */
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
