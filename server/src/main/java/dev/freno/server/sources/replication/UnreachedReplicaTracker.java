package dev.freno.server.sources.replication;

import dev.freno.core.reading.ProbeFailureKind;
import dev.freno.core.store.InstanceKey;
import dev.freno.server.sources.ReplicationFindings;
import dev.freno.server.sources.ReplicationFindings.Problem;
import dev.freno.server.sources.replication.MySqlReport.Channel;
import dev.freno.server.sources.replication.MySqlReport.ListedReplica;
import dev.freno.server.sources.replication.UnreachedReplicas.Row;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Updates the {@link UnreachedReplicas} of one source, so that a replica still holds jobs if it disconnects before freno
 * has logged in to it.
 *
 * @param report the report of the source
 */
record UnreachedReplicaTracker(
        DiscoveryRound round, ServerPoller<MySqlReport> poller, InstanceKey source, MySqlReport report) {
    /** For how long a reader of the binary log that may be a replica can be listed without being remembered. */
    static final Duration MAX_VISIT = Duration.ofSeconds(30);

    private static final int MAX_ROWS = 1_000;

    /**
     * Records what the source reports in this round.
     *
     * @param unexplained the listed rows that belong to no known server, and that no operator has left out
     * @param programs the listed rows that belong to programs
     * @param mayLeave whether the accounts of the sessions suggest that the unexplained rows are no replicas either
     * @param haveSessions whether there is a session of another account for each unexplained row. A replica is listed a
     *     moment before its session shows its account, so a row without a session may still be a replica
     */
    void record(List<ListedReplica> unexplained, List<ListedReplica> programs, boolean mayLeave, boolean haveSessions) {
        KnownServer server = round.servers().at(source);
        if (server == null) {
            return;
        }
        List<Row> rows = new ArrayList<>();
        for (Row row : server.unreached().rows()) {
            if (!row.location().isEmpty() && isKnownOrIgnored(row)) {
                round.servers().recordFormerIdentity(row.identity());
            } else if (unexplained.stream().anyMatch(row::matches)) {
                if (!isProbablyProgram(row, mayLeave)) {
                    rows.add(advance(row, mayLeave));
                }
            } else if (row.isConfirmed() && !isListed(row) && !isKnownOrIgnored(row)) {
                rows.add(row);
            }
        }
        programs.forEach(listed -> rows.add(Row.ofProgram(listed)));
        for (ListedReplica listed : unexplained) {
            if (!(mayLeave && haveSessions)
                    && rows.size() < MAX_ROWS
                    && rows.stream().noneMatch(row -> row.matches(listed))) {
                // A MySQL replica always registers with its server_uuid, so a row without one may still be a program.
                long confirmAtMillis = listed.uuid().isEmpty() ? round.now().epochMillis() + MAX_VISIT.toMillis() : 0;
                rows.add(new Row(listed.serverId(), listed.uuid(), confirmAtMillis));
            }
        }
        round.servers().put(server.withUnreached(new UnreachedReplicas(updateLeastCount(server), rows)));
    }

    /** Confirms an unexplained row whose time has come. A row that no longer looks like a program gets that time anew. */
    private Row advance(Row row, boolean mayLeave) {
        long nowMillis = round.now().epochMillis();
        if (row.isProgram()) {
            return new Row(row.serverId(), row.uuid(), nowMillis + MAX_VISIT.toMillis());
        }
        boolean isDue = !row.isConfirmed() && nowMillis >= row.confirmAtMillis();
        return isDue && !mayLeave ? new Row(row.serverId(), row.uuid(), 0) : row;
    }

    /**
     * A program is listed a moment before its session begins to read the binary log, so it may have been remembered
     * before its account was visible.
     */
    private boolean isProbablyProgram(Row row, boolean mayLeave) {
        return mayLeave
                && row.location().isEmpty()
                && report.readers().size() >= report.listedReplicas().size();
    }

    private int updateLeastCount(KnownServer server) {
        int before = server.unreached().leastCount();
        if (areAllReadersIdentified()) {
            return countReplicas() >= before ? 0 : before;
        }
        return new NamedMySqlReplicas(round, poller).mayExplainAllReadersOf(report)
                ? before
                : Math.max(before, countReplicas());
    }

    /** Returns whether the account may list the source's replicas, or need not, because all of them are named. */
    boolean areAllReadersIdentified() {
        return report.replicas() != null || new NamedMySqlReplicas(round, poller).explainAllReadersOf(report);
    }

    /** Counts the sessions that read the source's binary log, and the known replicas that have no such session. */
    private int countReplicas() {
        long disconnected = round.servers().all().stream()
                .filter(server -> server.isReplica() && !server.address().equals(source))
                .filter(server -> isDisconnected(server.address()))
                .count();
        return Math.max(report.connectedReplicas(), report.listedReplicas().size()) + (int) disconnected;
    }

    private boolean isDisconnected(InstanceKey address) {
        MySqlReport replica = poller.reportOf(address);
        if (replica == null) {
            // A replica that refuses the login was found by its row, so its session has been counted.
            KnownServer server = round.servers().at(address);
            return server != null && server.identity().isKnown();
        }
        List<Channel> channels = replica.readableChannels().stream()
                .filter(channel -> channel.leadsTo(report.identity()))
                .toList();
        return !channels.isEmpty() && channels.stream().noneMatch(Channel::isConnected);
    }

    private boolean isListed(Row row) {
        return report.listedReplicas().stream().anyMatch(row::matches);
    }

    private boolean isKnownOrIgnored(Row row) {
        return round.isServerIdIgnored(row.serverId())
                || round.servers().anyMatch(server -> row.isServer(server.identity()));
    }

    /** Returns a problem for each replica that has disconnected before freno could log in to it. */
    List<Problem> findProblems() {
        KnownServer server = round.servers().at(source);
        if (server == null) {
            return List.of();
        }
        List<Problem> problems = new ArrayList<>();
        if (server.unreached().leastCount() > 0 && areAllReadersIdentified()) {
            problems.add(describe(
                    ReplicationFindings.UNLISTED_REPLICAS,
                    "a replica of " + source + " has disconnected while '"
                            + report.grants().user() + "' lacked the privilege to list replicas",
                    ""));
        }
        server.unreached().rows().stream()
                .filter(row -> row.isConfirmed() && !isListed(row) && !isKnownOrIgnored(row))
                .forEach(row -> problems.add(describe(
                        row.name(),
                        "the server with server_id " + row.serverId()
                                + " has disconnected, and freno knows no address at which it answers",
                        ". " + round.adviseOnForgetAfter())));
        return problems;
    }

    private Problem describe(InstanceKey name, String cause, String furtherAdvice) {
        return new Problem(
                name,
                ProbeFailureKind.NO_DATA,
                cause + ". Let it replicate from the primary. If it is gone for good, has been replaced, or was a"
                        + " program that reads the binary log, run 'freno forget-host " + round.qualifyWithStore(name)
                        + "'" + furtherAdvice,
                "",
                round.isSkipped(name));
    }
}
