package dev.freno.server.sources.replication;

import dev.freno.core.store.InstanceKey;
import dev.freno.server.sources.ReplicationFindings.Problem;
import dev.freno.server.sources.replication.MySqlReport.Channel;
import dev.freno.server.sources.replication.MySqlReport.ListedReplica;
import dev.freno.server.topology.ServerIdentity;
import dev.freno.server.topology.ServerMatcher;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The addresses of {@code --replica} on MySQL and MariaDB. They do not limit the set of replicas. On Amazon RDS, the
 * primary lists {@code server_id} 7 at a private address, so freno matches that row with the id at the named endpoint.
 * The named addresses must have been polled.
 */
record NamedMySqlReplicas(DiscoveryRound round, ServerPoller<MySqlReport> poller) {
    /** Returns whether a row is a named replica, ignored or not, so that the address in the row need not be tried. */
    boolean includes(ListedReplica row) {
        return findReports()
                .anyMatch(replica -> row.isServer(replica.identity())
                        && row.serverId().equals(replica.identity().serverId())
                        // Otherwise the row may belong to another MariaDB replica with the same server_id.
                        && (replica.channels() == null
                                || replica.readableChannels().stream().anyMatch(Channel::isConnected)));
    }

    /** Returns whether a source has sessions that read its binary log, and the named replicas explain all of them. */
    boolean explainAllReadersOf(MySqlReport source) {
        return source.connectedReplicas() > 0
                && source.connectedReplicas()
                        <= countReplicasOf(source, address -> !round.isSkipped(address) && !round.isIgnored(address));
    }

    /** Returns whether each reader may be a named replica, including a skipped one whose session has outlasted it. */
    boolean mayExplainAllReadersOf(MySqlReport source) {
        return source.connectedReplicas() <= countReplicasOf(source, address -> !round.isIgnored(address));
    }

    private int countReplicasOf(MySqlReport source, Predicate<InstanceKey> countsIfStopped) {
        return (int) round.settings().replicas().stream()
                .flatMap(address ->
                        Stream.ofNullable(findIdentityIfReplicaOf(source, address, countsIfStopped.test(address))))
                .distinct()
                .count();
    }

    /**
     * An idle source keeps the session of a replica that has stopped. Such a replica surely explains a session only while it
     * holds jobs itself. A replica whose channels freno cannot read explains only a session on the primary.
     */
    private @Nullable ServerIdentity findIdentityIfReplicaOf(
            MySqlReport source, InstanceKey address, boolean countsIfStopped) {
        MySqlReport replica = poller.reportOf(address);
        if (replica == null) {
            KnownServer known = round.servers().at(address);
            return countsIfStopped && !isKnownAsReplica(source) && known != null && known.isReplica()
                    ? known.identity()
                    : null;
        }
        boolean isReplicaOfSource = replica.channels() == null
                ? (countsIfStopped || replica.isReplicating())
                        && !isKnownAsReplica(source)
                        && !ServerMatcher.isSameServer(replica.identity(), source.identity())
                : replica.readableChannels().stream()
                        .anyMatch(channel ->
                                channel.leadsTo(source.identity()) && (countsIfStopped || channel.isConnected()));
        return isReplicaOfSource ? replica.identity() : null;
    }

    private boolean isKnownAsReplica(MySqlReport report) {
        return round.servers()
                .anyMatch(server ->
                        server.isReplica() && ServerMatcher.isSameServer(server.identity(), report.identity()));
    }

    /**
     * Returns a problem for each named address at which no server has ever answered. Such an address does not become a
     * known server, so that a corrected typing error needs no {@code forget-host}.
     */
    List<Problem> findProblems() {
        List<Problem> problems = new ArrayList<>();
        for (InstanceKey address : round.settings().replicas()) {
            ServerPoller.PollFailure failure = poller.failureOf(address);
            if (failure != null
                    && !round.isIgnored(address)
                    && !round.servers().hasAddress(address)
                    && !round.servers().forgotten().containsKey(address)) {
                problems.add(new Problem(
                        address,
                        failure.kind(),
                        "freno cannot log in to the named replica " + address + " (" + failure.detail()
                                + "). Let the account log in there, or correct the address in "
                                + (round.settings().isFromFlags() ? "--replica" : "ReplicationSettings.Replicas"),
                        "",
                        true));
            }
        }
        return problems;
    }

    private Stream<MySqlReport> findReports() {
        return round.settings().replicas().stream().flatMap(address -> Stream.ofNullable(poller.reportOf(address)));
    }
}
