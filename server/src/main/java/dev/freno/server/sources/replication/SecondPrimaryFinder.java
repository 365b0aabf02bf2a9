package dev.freno.server.sources.replication;

import dev.freno.core.reading.ProbeFailureKind;
import dev.freno.core.store.InstanceKey;
import dev.freno.server.sources.ReplicationFindings.Problem;
import dev.freno.server.sources.replication.MySqlReport.Channel;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Finds a second MySQL or MariaDB primary that has replicas of its own and no seed. It can join a store if a replica is
 * pointed at it while the store's primary is down, because that looks like a failover. The store measures each replica
 * against its own primary, so that replica would show no lag although it receives none of the application's writes.
 */
record SecondPrimaryFinder(DiscoveryRound round, ServerPoller<MySqlReport> poller) {
    /** Returns a problem for each such primary. A primary without replicas is refused by the store itself. */
    List<Problem> findProblems() {
        List<List<KnownServer>> trees = round.servers().all().stream()
                .filter(this::isRunningPrimary)
                .map(this::listWithReplicas)
                .filter(tree -> tree.size() > 1)
                .toList();
        return trees.stream()
                .filter(tree -> tree.stream().noneMatch(this::isSeed))
                .flatMap(tree -> trees.stream()
                        .filter(other -> Collections.disjoint(tree, other))
                        .limit(1)
                        .map(other -> describe(tree, other)))
                .toList();
    }

    private boolean isRunningPrimary(KnownServer server) {
        MySqlReport report = poller.reportOf(server.address());
        return report != null && List.of().equals(report.channels()) && !round.isSkipped(server.address());
    }

    private boolean isSeed(KnownServer server) {
        return round.seeds().stream().anyMatch(server::hasAddress);
    }

    /** Returns a primary, followed by all servers that replicate from it, directly or through relays. */
    private List<KnownServer> listWithReplicas(KnownServer primary) {
        List<KnownServer> tree = new ArrayList<>(List.of(primary));
        for (int i = 0; i < tree.size(); i++) {
            KnownServer source = tree.get(i);
            for (KnownServer server : round.servers().all()) {
                MySqlReport report = poller.reportOf(server.address());
                if (report != null
                        && !tree.contains(server)
                        && report.readableChannels().stream().anyMatch(channel -> leadsTo(channel, source))) {
                    tree.add(server);
                }
            }
        }
        return tree;
    }

    /** Prefers the address to the ids, because unrelated MariaDB primaries often have the same {@code server_id}. */
    private boolean leadsTo(Channel channel, KnownServer source) {
        return round.servers().hasAddress(channel.source())
                ? source.hasAddress(channel.source())
                : channel.leadsTo(source.identity());
    }

    private static Problem describe(List<KnownServer> tree, List<KnownServer> other) {
        InstanceKey primary = tree.getFirst().address();
        return new Problem(
                primary,
                ProbeFailureKind.NO_DATA,
                "the store has two primaries: " + describe(tree) + ", and " + describe(other)
                        + ". Point the replicas of this cluster at the primary to which your applications write. Then"
                        + " run 'freno forget-host' for the other primary, and for each replica that stays with it",
                "",
                true);
    }

    private static String describe(List<KnownServer> tree) {
        return tree.stream()
                .skip(1)
                .map(server -> server.address().toString())
                .collect(Collectors.joining(", ", tree.getFirst().address() + " (replicas: ", ")"));
    }
}
