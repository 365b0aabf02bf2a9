package dev.freno.server.stores.servers;

import dev.freno.core.store.InstanceKey;
import dev.freno.core.store.MetricSpec.ProbeTarget;
import dev.freno.server.config.StoreConfig;
import dev.freno.server.stores.probe.ServerSettings;
import dev.freno.server.topology.ServerStatus;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Decides on which servers each metric is probed, which depends on the servers' replication roles. Has no state of its own, and
 * requires the store's lock.
 */
public final class MetricTargets {
    private final StoreConfig config;
    private final ServerSettings settings;
    private final HostList hostList;
    private final ProbeLoops loops;
    private final StoreTopology topology;

    MetricTargets(StoreConfig config, HostList hostList, ProbeLoops loops, StoreTopology topology) {
        this.config = config;
        this.settings = ServerSettings.of(config);
        this.hostList = hostList;
        this.loops = loops;
        this.topology = topology;
    }

    /** Returns whether a server is probed for a metric, which depends on the server's replication role. */
    public boolean isProbedForMetric(InstanceKey server, int metric) {
        return switch (config.databaseMetrics().get(metric).probeTarget()) {
            case ALL -> hostList.listed().contains(server);
            case REPLICAS ->
                hostList.listed().contains(server)
                        && (!topology.roles().isPrimaryWithoutLag(server) || countsPrimaryInLagMetric(server, metric));
            case PRIMARY -> topology.isPrimaryOrStandalone(server);
            case FOLLOWERS -> topology.roles().isPrimary(server);
            case ELSEWHERE -> false;
        };
    }

    /**
     * Returns whether losing the connection to a server makes a metric fail. That is true for each metric that is read
     * from the server. While the primary is unknown, any host may be the primary, so the metrics of replication slots
     * and standbys fail, too.
     */
    public boolean doesServerOutageFailMetric(InstanceKey server, int metric) {
        return isProbedForMetric(server, metric)
                || (config.databaseMetrics().get(metric).probeTarget() == ProbeTarget.FOLLOWERS
                        && topology.roles().primaries().isEmpty()
                        && hostList.listed().contains(server));
    }

    /**
     * Returns whether a primary-only metric cannot be read because the store has a single host, and that host has not
     * been identified as a primary.
     */
    public boolean lacksKnownPrimaryForMetric(InstanceKey server, int metric) {
        return config.databaseMetrics().get(metric).probeTarget() == ProbeTarget.PRIMARY
                && topology.roles().primaries().isEmpty()
                && hostList.listed().equals(Set.of(server))
                && !topology.isStandaloneServer(server);
    }

    /**
     * Returns whether a MySQL primary counts in a lag metric, with a lag of 0. It does if none of its replicas counts:
     * otherwise, skipping the only replica would leave the store without hosts, and checks would be refused. A list of
     * only the primary is a mistake if its configuration asks for the lag, but not if it names only load metrics.
     */
    public boolean countsPrimaryInLagMetric(InstanceKey server, int metric) {
        boolean mayLackReplicas = config.source().findsAllReplicas() || settings.hasAddedLag();
        ProbedServer primary = hostList.skipped().isEmpty() && !mayLackReplicas ? null : loops.find(server);
        return primary != null
                && canCountWithoutReplicas(primary, metric)
                && (mayLackReplicas || hostList.hasSkippedHosts())
                && (topology.clusterServers().isOnlyCountedServer(primary) || reportsAuroraReaders(primary));
    }

    /** Returns the names of the lag metrics in which a running primary would count if all its replicas were skipped. */
    public Set<String> findMetricsWithFallbackToPrimary() {
        List<ProbedServer> running = loops.servers().stream()
                .filter(server -> hostList.listed().contains(server.key)
                        && !hostList.skipped().contains(server.key))
                .filter(server -> server.connectionFailure() == null)
                .toList();
        return IntStream.range(0, config.databaseMetrics().size())
                .filter(metric -> running.stream().anyMatch(server -> canCountWithoutReplicas(server, metric)))
                .mapToObj(metric -> config.spec().metrics().get(metric).name())
                .collect(Collectors.toUnmodifiableSet());
    }

    private boolean canCountWithoutReplicas(ProbedServer primary, int metric) {
        InstanceKey server = primary.key;
        boolean findsAllReplicas = config.source().findsAllReplicas();
        return (primary.isMySqlWithoutGaleraOrGroup()
                        || (findsAllReplicas && primary.clusterView() != null && server.equals(settings.primary())))
                && ServerSettings.measuresLagByPosition(config, metric)
                && (topology.roles().isPrimaryWithoutLag(server)
                        || (topology.roles().primaries().isEmpty()
                                && primary.replicationChannels().isEmpty()
                                && primary.acceptsWrites()));
    }

    /** Returns whether the lag metric includes the readers that an Aurora MySQL writer reports. */
    public boolean reportsAuroraReaders(ProbedServer server) {
        ServerStatus state = server.replicationStatus();
        return config.source().findsAllReplicas()
                && state != null
                && state.replicas().isAuroraMySql()
                && topology.roles().isPrimaryWithoutLag(server.key);
    }
}
