package dev.freno.server.sources.replication;

import java.util.List;
import java.util.stream.Stream;

/**
 * The evidence that a MySQL or MariaDB source has replicas for which freno has no working address. It is saved with the
 * source, because the source itself shows no trace of a replica that has disconnected.
 *
 * @param leastCount how many replicas the source has had at least while the account could not list them; 0 once that
 *     many have been found
 * @param rows the rows of {@code SHOW REPLICAS} that belong to no known server, and the servers that have lost their
 *     last address
 */
record UnreachedReplicas(int leastCount, List<Row> rows) {
    static final UnreachedReplicas NONE = new UnreachedReplicas(0, List.of());

    /**
     * @param confirmAtMillis from when on the row counts as a replica rather than a program, if it is still listed then;
     *     0 if it counts as a replica already
     */
    record Row(String serverId, String uuid, long confirmAtMillis) {
        boolean isConfirmed() {
            return confirmAtMillis == 0;
        }

        boolean matches(MySqlReport.ListedReplica listed) {
            return serverId.equals(listed.serverId()) && uuid.equals(listed.uuid());
        }
    }

    UnreachedReplicas {
        rows = List.copyOf(rows);
    }

    List<Row> confirmedRows() {
        return rows.stream().filter(Row::isConfirmed).toList();
    }

    UnreachedReplicas withRows(List<Row> more) {
        return new UnreachedReplicas(
                leastCount,
                Stream.concat(rows.stream(), more.stream()).distinct().toList());
    }

    UnreachedReplicas withConfirmedReplicasOf(UnreachedReplicas other) {
        return new UnreachedReplicas(Math.max(leastCount, other.leastCount), rows).withRows(other.confirmedRows());
    }
}
