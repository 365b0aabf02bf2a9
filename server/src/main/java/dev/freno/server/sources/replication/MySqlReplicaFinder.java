package dev.freno.server.sources.replication;

import dev.freno.core.reading.ProbeFailureKind;
import dev.freno.core.store.InstanceKey;
import dev.freno.server.sources.ReplicationFindings;
import dev.freno.server.sources.ReplicationFindings.Problem;
import dev.freno.server.sources.replication.MySqlReport.Channel;
import dev.freno.server.sources.replication.MySqlReport.DumpThread;
import dev.freno.server.sources.replication.MySqlReport.ListedReplica;
import dev.freno.server.topology.ServerIdentity;
import dev.freno.server.topology.ServerMatcher;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Finds the addresses of the replicas of one MySQL or MariaDB server, and describes the replicas that it cannot find.
 *
 * <p>A row of {@code SHOW REPLICAS} at whose address no database answers is a replica behind a firewall, or a program
 * that reads the binary log, such as gh-ost. It holds jobs unless {@link BinlogPrograms} has evidence of a program.
 * Without that evidence, it may still leave if it has another account than the known replicas, or leaves soon and has no
 * UUID. Otherwise, it is remembered: as a known server if it stays at one address, and else by the
 * {@link UnreachedReplicaTracker}.
 *
 * @param report the report of the source
 */
record MySqlReplicaFinder(
        DiscoveryRound round, ServerPoller<MySqlReport> poller, InstanceKey source, MySqlReport report) {

    /** The most addresses that are tried for the replicas of one source in a round. */
    private static final int MAX_CANDIDATES = 256;

    /** Logs in to the possible addresses of the source's replicas, and adds those that replicate from the source. */
    void addReplicas() {
        Set<InstanceKey> candidates = new LinkedHashSet<>();
        Set<InstanceKey> ofNamedReplicas = new HashSet<>();
        for (ListedReplica row : wantedRows()) {
            if (new NamedMySqlReplicas(round, poller).includes(row)) {
                ofNamedReplicas.addAll(report.possibleAddressesOf(row));
                continue;
            }
            // A reported address is tried even if the id is known, because two MariaDB replicas with one server_id
            // take turns in the list.
            if (!row.host().isEmpty() || !isAnsweringAtOwnAddress(row)) {
                candidates.addAll(report.possibleAddressesOf(row));
                report.possibleAddressesOf(row)
                        .forEach(address -> round.servers().releaseAliasIfReassigned(address, row::isServer));
            }
        }
        for (DumpThread thread : findSurplusThreads()) {
            Stream.concat(Stream.of(report.port()), wantedRows().stream().map(ListedReplica::port))
                    .flatMap(port -> Stream.ofNullable(MySqlReportReader.toAddress(thread.host(), port)))
                    .forEach(candidates::add);
        }
        // An earlier run without --replica may have saved the address at which it could not reach that replica.
        round.servers()
                .removeIf(server -> server.isReplica()
                        && !server.identity().isKnown()
                        && ofNamedReplicas.contains(server.address()));
        List<InstanceKey> untried = candidates.stream()
                .filter(address -> !round.servers().hasAddress(address) && !round.isIgnored(address))
                .limit(MAX_CANDIDATES)
                .toList();
        poller.poll(untried);
        for (InstanceKey address : untried) {
            MySqlReport candidate = poller.reportOf(address);
            if (candidate != null && isReplicaOfSource(candidate)) {
                round.servers().recordServerAt(address, candidate.identity(), true);
            }
        }
        List<ListedReplica> unknown = findUnknownRows();
        boolean mayLeave = mayUnknownRowsLeave();
        unknown.stream()
                .flatMap(row -> report.possibleAddressesOf(row).stream()
                        .filter(address -> refusesLogin(address) || (!mayLeave && staysUnreachable(row, address))))
                .filter(address -> untried.contains(address) && !ofNamedReplicas.contains(address))
                .toList()
                .forEach(address -> {
                    round.servers().forgotten().remove(address);
                    round.servers().put(KnownServer.neverReached(address, true));
                });
        new UnreachedReplicaTracker(round, poller, source, report)
                .record(findUnexplainedRows(), findPrograms(), mayLeave, haveAllUnknownRowsOtherAccounts());
    }

    private List<ListedReplica> wantedRows() {
        return report.listedReplicas().stream()
                .filter(row -> !round.isServerIdIgnored(row.serverId()))
                .toList();
    }

    /** The UUID alone does not show that a row is a known replica, because a copy of the disk keeps {@code auto.cnf}. */
    private boolean isAnsweringAtOwnAddress(ListedReplica row) {
        return round.servers()
                .anyMatch(server -> row.isServer(server.identity())
                        && row.serverId().equals(server.identity().serverId())
                        && mayBeConnectedToSource(server)
                        && !round.seeds().contains(server.address()));
    }

    private boolean mayBeConnectedToSource(KnownServer server) {
        MySqlReport replica = poller.reportOf(server.address());
        return replica != null
                && (replica.channels() == null
                        || channelsToSource(replica)
                                .filter(Channel::isConnected)
                                .map(round.servers()::findAddressOfSource)
                                .anyMatch(source::equals));
    }

    /**
     * Returns whether the known replicas explain all sessions that use their accounts, so that any other row is
     * probably a program. Returns false while the accounts of the replicas or of the sessions are unknown.
     */
    private boolean mayUnknownRowsLeave() {
        Set<String> accounts = findAccountsOfReplicas();
        return !accounts.isEmpty()
                && !report.readers().isEmpty()
                && report.readers().stream()
                                .map(DumpThread::user)
                                .filter(accounts::contains)
                                .count()
                        <= report.listedReplicas().stream()
                                .filter(this::isKnown)
                                .count();
    }

    private boolean haveAllUnknownRowsOtherAccounts() {
        Set<String> accounts = findAccountsOfReplicas();
        return report.readers().stream()
                        .filter(thread -> !accounts.contains(thread.user()))
                        .count()
                >= report.listedReplicas().stream().filter(row -> !isKnown(row)).count();
    }

    /** The replicas of all sources count, because the server that a program reads often has no replica of its own. */
    private Set<String> findAccountsOfReplicas() {
        return round.servers().addresses().stream()
                .flatMap(address -> Stream.ofNullable(poller.reportOf(address)))
                .flatMap(replica -> replica.readableChannels().stream())
                .map(Channel::user)
                .collect(Collectors.toSet());
    }

    private boolean staysUnreachable(ListedReplica row, InstanceKey address) {
        ServerPoller.PollFailure failure = poller.failureOf(address);
        return failure != null
                && round.now().nanos() - failure.sinceNanos() >= UnreachedReplicaTracker.MAX_VISIT.toNanos()
                && !isUnconfirmed(row)
                && !isForgotten(row)
                && !round.isServerIdLeftOut(row.serverId())
                && !round.isSkipped(address);
    }

    private boolean isUnconfirmed(ListedReplica listed) {
        return round.servers()
                .anyMatch(server ->
                        server.unreached().rows().stream().anyMatch(row -> row.matches(listed) && !row.isConfirmed()));
    }

    private boolean refusesLogin(InstanceKey address) {
        ServerPoller.PollFailure failure = poller.failureOf(address);
        return failure != null && failure.kind().isLoginRefused();
    }

    private boolean isReplicaOfSource(MySqlReport candidate) {
        ServerIdentity identity = candidate.identity();
        boolean isListed = wantedRows().stream().anyMatch(row -> row.isServer(identity));
        // MariaDB's ids are often equal in unrelated clusters, so only a UUID identifies a source without a row.
        boolean isHiddenByTwin = !identity.uuid().isEmpty()
                && !round.isServerIdIgnored(identity.serverId())
                && channelsToSource(candidate).anyMatch(Channel::isConnected);
        return (isListed && !List.of().equals(candidate.channels())) || isHiddenByTwin;
    }

    private Stream<Channel> channelsToSource(MySqlReport replica) {
        return replica.readableChannels().stream().filter(channel -> channel.leadsTo(report.identity()));
    }

    private boolean isKnown(ListedReplica row) {
        return round.servers().formerIdentities().stream().anyMatch(row::isServer)
                || round.servers()
                        .anyMatch(server -> row.isServer(server.identity())
                                && !ServerMatcher.isSameServer(server.identity(), report.identity()));
    }

    private List<ListedReplica> findUnknownRows() {
        List<ListedReplica> programs = findPrograms();
        return wantedRows().stream()
                .filter(row -> !isKnown(row) && !programs.contains(row))
                .toList();
    }

    /**
     * A refused login shows that a database runs at a row's address. Only gh-ost's default id together with its sessions
     * outweighs that, because gh-ost often runs on a database's machine.
     */
    private List<ListedReplica> findPrograms() {
        BinlogPrograms programs = new BinlogPrograms(report, findAccountsOfReplicas());
        return programs
                .findAmong(report.listedReplicas().stream()
                        .filter(row -> !isKnown(row))
                        .toList())
                .stream()
                .filter(row -> (programs.isGhost(row) && !report.readers().isEmpty())
                        || report.possibleAddressesOf(row).stream().noneMatch(this::refusesLogin))
                .toList();
    }

    /** Returns the unknown rows that no operator has left out, and that no host of the store stands for. */
    private List<ListedReplica> findUnexplainedRows() {
        List<ListedReplica> unknown = findUnknownRows().stream()
                .filter(row -> !round.isServerIdLeftOut(row.serverId()) && !isForgotten(row))
                .toList();
        return unknown.stream().filter(row -> !isAccountedFor(row, unknown)).toList();
    }

    /**
     * Returns the sessions that look like replicas if there are more of them than listed or known replicas. MySQL lists
     * only one of the replicas that share a {@code server_id}. A session looks like a replica if it has the account and
     * the command of a known replica, so that {@code mysqlbinlog}, which has no row either, usually does not count.
     */
    private List<DumpThread> findSurplusThreads() {
        if (report.dumpThreads().size() <= report.listedReplicas().size()) {
            return List.of();
        }
        List<Channel> channels = new ArrayList<>();
        int unlistedButKnown = 0;
        for (KnownServer server : round.servers().all()) {
            MySqlReport replica = poller.reportOf(server.address());
            List<Channel> own =
                    replica == null ? List.of() : channelsToSource(replica).toList();
            channels.addAll(own);
            boolean mayBeConnected = replica == null
                    ? report.listedReplicas().stream()
                            .anyMatch(row ->
                                    row.serverId().equals(server.identity().serverId()))
                    : own.stream().anyMatch(Channel::isConnected);
            if (mayBeConnected && report.listedReplicas().stream().noneMatch(row -> row.isServer(server.identity()))) {
                unlistedButKnown++;
            }
        }
        List<DumpThread> lookalikes = report.dumpThreads().stream()
                .filter(thread -> channels.stream()
                        .anyMatch(channel -> channel.user().equals(thread.user())
                                && channel.dumpCommand().equals(thread.command())))
                .toList();
        long listed = report.listedReplicas().stream()
                .filter(row -> !row.uuid().isEmpty())
                .count();
        return lookalikes.size() > listed + unlistedButKnown ? lookalikes : List.of();
    }

    /** Returns the reasons why the source may have replicas that the store does not watch. */
    List<Problem> findProblems() {
        List<Problem> problems = new ArrayList<>(findListingProblems());
        problems.addAll(new UnreachedReplicaTracker(round, poller, source, report).findProblems());
        if (round.isNameLeftOut(ReplicationFindings.UNLISTED_REPLICAS.host())) {
            problems.clear();
        }
        problems.addAll(0, new ClusterMemberFinder(round, poller, source, report).findProblems());
        findUnexplainedRows().stream().map(this::describeUnknownRow).forEach(problems::add);
        List<DumpThread> surplus = findSurplusThreads();
        if (!surplus.isEmpty() && surplus.stream().noneMatch(this::isLeftOut)) {
            problems.add(problemOfSource(
                    source + " has more replication threads than it lists replicas, which happens if two replicas have"
                            + " the same server_id. The threads come from "
                            + surplus.stream().map(DumpThread::host).distinct().collect(Collectors.joining(", "))
                            + ". Give each replica its own server_id and restart its replication, or "
                            + round.adviseNaming("all replicas")
                            + ". If a thread is a program such as mysqlbinlog, give the program its own account",
                    ""));
        }
        return problems;
    }

    /** An idle source keeps listing a replica that was shut down, until it next tries to send something. */
    private boolean isForgotten(ListedReplica row) {
        return round.servers().forgotten().entrySet().stream()
                .anyMatch(server -> row.isServer(server.getValue())
                        && (!row.uuid().isEmpty()
                                || report.possibleAddressesOf(row).contains(server.getKey())));
    }

    private boolean isLeftOut(DumpThread thread) {
        InstanceKey address = MySqlReportReader.toAddress(thread.host(), report.port());
        return address != null
                && !round.servers().anyMatch(server -> server.address().host().equals(address.host()))
                && (round.isIgnored(address) || round.isSkipped(address));
    }

    private List<Problem> findListingProblems() {
        KnownServer server = round.servers().at(source);
        boolean hasUnlisted = !new UnreachedReplicaTracker(round, poller, source, report).areAllReadersIdentified()
                && server != null
                && (server.unreached().leastCount() > 0 || report.connectedReplicas() > 0);
        // Without PROCESS, MySQL does not even reveal whether it has replicas.
        boolean mayHaveUnlisted = report.replicas() == null
                && report.connectedReplicas() < 0
                && (report.logsReplicatedWrites() || server == null || !server.isReplica() || round.isSeed(server));
        MySqlGrants grants = report.grants();
        if (hasUnlisted || mayHaveUnlisted) {
            int count = report.connectedReplicas();
            return List.of(problemOfSource(
                    source + (count < 0 ? " may have" : count == 0 ? " has had" : " has")
                            + (count == 1 ? " a replica" : count > 1 ? " " + count + " replicas" : " replicas")
                            + ", and '" + grants.user() + "' lacks the privilege to list replicas. Either "
                            + (count < 0
                                    ? round.adviseNaming("all replicas") + " and "
                                            + round.adviseIgnoring(ReplicationFindings.UNLISTED_REPLICAS.host())
                                    : round.adviseNaming("all of them"))
                            + ", or grant that privilege, which also lets the account "
                            + grants.describeSideEffect(),
                    grants.toListReplicas()));
        }
        return report.isReplicating() && round.servers().all().stream().allMatch(KnownServer::isReplica)
                ? List.of(problemOfSource(
                        source + " is a replica, and '" + grants.user() + "' lacks the privilege to see its source",
                        grants.toReadStatus()))
                : List.of();
    }

    /**
     * Returns whether an unknown row is explained by an address that an operator has left out, or that refuses the login
     * and so is a host of the store already. freno cannot read the {@code server_id} there. For rows without a host, it
     * is enough that as many sessions come from such addresses as there are rows.
     */
    private boolean isAccountedFor(ListedReplica row, List<ListedReplica> unknown) {
        if (!row.host().isEmpty()) {
            return report.possibleAddressesOf(row).stream().anyMatch(this::needsNoLogin);
        }
        long rows = unknown.stream()
                .filter(other -> other.host().isEmpty() && other.port() == row.port())
                .count();
        return rows
                <= report.dumpThreads().stream()
                        .flatMap(thread -> Stream.ofNullable(MySqlReportReader.toAddress(thread.host(), row.port())))
                        .filter(this::needsNoLogin)
                        .count();
    }

    private boolean needsNoLogin(InstanceKey address) {
        KnownServer server = round.servers().at(address);
        return server == null
                ? round.isIgnored(address) || round.isSkipped(address)
                : !server.identity().isKnown();
    }

    private Problem describeUnknownRow(ListedReplica row) {
        String replica = "the replica with server_id " + row.serverId() + " of " + source;
        String ifProgram = "If it is a program that reads the binary log, such as gh-ost or a CDC connector, "
                + round.adviseIgnoringServerId(row.serverId())
                + (report.readers().isEmpty() ? ". With PROCESS, freno recognises gh-ost by itself" : "");
        List<InstanceKey> unreachable = report.possibleAddressesOf(row).stream()
                .filter(address -> !round.servers().hasAddress(address) && poller.failureOf(address) != null)
                .toList();
        ServerPoller.PollFailure failure = unreachable.size() == 1 ? poller.failureOf(unreachable.getFirst()) : null;
        if (failure != null) {
            InstanceKey address = unreachable.getFirst();
            return new Problem(
                    address,
                    failure.kind(),
                    "freno cannot log in to " + replica + " at " + address + " (" + failure.detail() + "). " + ifProgram
                            + ". If freno reaches it at another address, " + round.adviseNaming("that address"),
                    "",
                    true);
        }
        return problemOfSource(
                "freno finds no address of " + replica + ". " + ifProgram
                        + ". Otherwise, set report_host and report_port on the replica, or "
                        + round.adviseNaming("its address")
                        + (report.hidesDumpThreads() ? ", or let freno see their connections" : ""),
                report.hidesDumpThreads() ? report.grants().toSeeSessions() : "");
    }

    /** Skipping a relay accepts the lag of all below it. Skipping a primary must not hide its replicas. */
    private Problem problemOfSource(String text, String grant) {
        return new Problem(source, ProbeFailureKind.NO_DATA, text, grant, report.isReplica());
    }
}
