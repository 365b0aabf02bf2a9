package dev.freno.server.stores.lag;

import dev.freno.core.position.PrimaryPositionHistory;
import dev.freno.core.position.ReplicationPosition;
import dev.freno.core.reading.KnownProblem;
import dev.freno.core.reading.MetricReading;
import dev.freno.core.reading.MetricReading.Failure;
import dev.freno.core.reading.MetricReading.Value;
import dev.freno.core.reading.ProbeFailureKind;
import dev.freno.core.reading.ReadingExplanation;
import dev.freno.core.store.InstanceKey;
import dev.freno.server.config.StoreConfig;
import dev.freno.server.stores.positions.ReplicaLagCalculator;
import dev.freno.server.stores.probe.BinlogProgress;
import dev.freno.server.stores.probe.ProbeRequest;
import dev.freno.server.stores.probe.ServerSettings;
import dev.freno.server.stores.schedule.StoreSchedule;
import dev.freno.server.stores.servers.BinlogHop;
import dev.freno.server.stores.servers.ProbedServer;
import dev.freno.server.stores.servers.ProbedServers;
import dev.freno.server.topology.PrimaryConflict;
import dev.freno.server.topology.ReplicationRoles;
import dev.freno.server.topology.ServerStatus;
import dev.freno.server.topology.SplitBrainCheck;
import dev.freno.server.topology.Topology.LagBaseline;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Computes a server's replication lag from its position and its primary's position, or the reason why the lag is
 * unknown. Guarded by the store's lock.
 *
 * @param schedule has the interval of the primaries' position probes
 */
public record ReplicationLag(StoreConfig config, ProbedServers servers, StoreSchedule schedule) {
    /**
     * Computes a server's replication lag from its position, or returns a failure. Returns null if the lag is not known
     * yet, or if freno must use the lag that the server reports itself, such as {@code Seconds_Behind_Source}; a probe
     * for that value is then scheduled at once.
     *
     * @param state the replication status from the probe that began at {@code askedNanos}
     */
    public @Nullable MetricReading computeLag(
            ProbedServer server, int metric, ServerStatus state, long askedNanos, long nowNanos) {
        if (servers.targets().countsPrimaryInLagMetric(server.key, metric) && server.isReadOnlyProbePending()) {
            return null;
        }
        if (servers.targets().reportsAuroraReaders(server)) {
            server.queueImmediateProbe(new ProbeRequest(ProbeRequest.ProbeType.METRIC_OF_FOLLOWERS, metric, 0));
            return null;
        }
        if (state.prefersReportedLag()) {
            server.queueImmediateProbe(ProbeRequest.forSelfReportedLag(metric, null));
            return null;
        }
        if (server.primariesUsedForLag().equals(LagBaseline.NONE) && mayHavePromotedServerInChain(server)) {
            return null;
        }
        if (server.mayHaveBecomeWritableDuringOutage()
                && servers.topology().current().needsPositionProbe(server.key)) {
            return null; // the position probe that follows reads read_only
        }
        MetricReading lag = lagFromGtidOrLsn(server.key, metric, state, askedNanos, nowNanos);
        // Only a replica can report its own lag, so never fall back to that query on a PostgreSQL primary.
        if (mayUseSelfReportedLag(metric)
                && !state.isPostgresPrimary()
                && lag instanceof Failure unknown
                && unknown.kind() == ProbeFailureKind.PRIMARY_UNKNOWN) {
            server.queueImmediateProbe(ProbeRequest.forSelfReportedLag(metric, unknown.detail()));
            return null;
        }
        return lag instanceof Value value ? failIfInconclusive(value, metric) : lag;
    }

    /** Only a list or pool of hosts has the original freno's meaning, which needs no login on the primary. */
    private boolean mayUseSelfReportedLag(int metric) {
        return ServerSettings.of(config).lagMethod(metric) == ServerSettings.LagMethod.BY_POSITION_IF_POSSIBLE
                && !config.source().findsAllReplicas();
    }

    /** Turns a lower bound of the lag into a failure, unless the bound already exceeds the metric's threshold. */
    private MetricReading failIfInconclusive(Value lag, int metric) {
        if (!lag.isLowerBound()
                || lag.value() > config.databaseMetrics().get(metric).threshold()) {
            return lag;
        }
        ReadingExplanation bound = ReadingExplanation.of("it is at least " + (long) lag.value() + " s behind");
        return new Failure(
                ProbeFailureKind.NOT_CAUGHT_UP,
                Objects.requireNonNull(ReadingExplanation.join(bound, lag.note())),
                lag.atNanos());
    }

    /**
     * Returns whether freno must finish its first probes before it reports a stopped replication channel on this server
     * or upstream of it. The server with that channel may be a promoted primary. Reporting a failure too early would
     * refuse checks for a moment after each configuration reload.
     */
    private boolean mayHavePromotedServerInChain(ProbedServer replica) {
        Set<InstanceKey> visited = new HashSet<>();
        ProbedServer server = replica;
        while (server != null
                && server.isMySqlWithoutGaleraOrGroup()
                && !server.replicationChannels().isEmpty()
                && visited.add(server.key)) {
            InstanceKey source = server.replicationChannels().getFirst().address();
            if (server.isConnected()
                    && !server.hasConnectedChannel()
                    && !server.isKnownReadOnly()
                    && (servers.topology().isFirstProbePending(server.key)
                            || servers.topology().isFirstProbePending(source)
                            || !servers.topology().hasProbedAllHosts())) {
                return true;
            }
            server = servers.probedServers().get(source);
        }
        return false;
    }

    /** Times the end of a server's binary log, if {@link HopByHopLag} measures a replica against that server. */
    public void recordBinlogEnd(ProbedServer server, ServerStatus state, long askedNanos, long nowNanos) {
        BinlogHop hop = server.hop;
        hop.isReplica &= !state.sources().isEmpty();
        if (!hop.isSource) {
            return;
        }
        List<ProbedServer> replicas = servers.topology().findHopReplicasOf(server);
        if (replicas.isEmpty()) {
            hop.isSource = false;
            hop.forgetBinlogEnds();
            return;
        }
        hop.requirePrimaries(servers.topology().current().lagBaselineOf(server.key));
        MetricReading lag = servers.roles().isPrimaryWithoutLag(server.key)
                ? new Value(0, askedNanos)
                : lagFromGtidOrLsn(server.key, firstLagMetric(), state, askedNanos, nowNanos);
        BinlogProgress binlog = hop.progress();
        if (lag != null && binlog != null && binlog.end() != null) {
            PrimaryPositionHistory ends = hop.binlogEnds();
            boolean wasAwaited = ends != null
                    && ends.newestSampleNanos() < servers.scheduler().lastFullProbeRoundNanos();
            hop.recordBinlogEnd(binlog.end(), lag, askedNanos, nowNanos);
            if (wasAwaited) {
                replicas.forEach(servers.scheduler()::probeLagAgain);
            }
        }
    }

    private int firstLagMetric() {
        return IntStream.range(0, config.databaseMetrics().size())
                .filter(metric -> ServerSettings.measuresLagByPosition(config, metric))
                .findFirst()
                .orElseThrow();
    }

    /**
     * Validates a server's reading of a metric against the current replication topology. Returns the reading, a
     * corrected reading or a failure; null if the reading is outdated, for example by a failover.
     */
    public @Nullable MetricReading validateReading(
            ProbedServer server, ProbeRequest request, @Nullable MetricReading answer, long askedNanos) {
        if (ServerSettings.measuresLagByPosition(config, request.metric())
                && !server.hadSamePrimariesAtLastProbe(
                        servers.topology().current().lagBaselineOf(server.key))) {
            return null; // the primary has changed since the probe was sent
        }
        if (request.fallbackReason() != null && answer instanceof Failure) {
            server.recordLostReplication(askedNanos);
        } else if (request.fallbackReason() != null && mayPrimaryBeReachableAgain(server)) {
            return null;
        }
        String stoppedRelay = request.fallbackReason() == null ? null : findStoppedRelay(server);
        if (stoppedRelay != null) {
            return new Failure(
                    ProbeFailureKind.REPLICATION_BROKEN,
                    "it replicates from " + stoppedRelay + ", whose own replication has stopped",
                    askedNanos);
        }
        if (!(answer instanceof Value value)) {
            return answer;
        }
        if (request.fallbackReason() == null) {
            // A server that reports its own lag, as on Aurora, may name the cause of the lag in its replication status.
            // Add that cause to the reading.
            ServerStatus state = server.replicationStatus();
            return state != null
                            && state.prefersReportedLag()
                            && value.note() == null
                            && ServerSettings.measuresLagByPosition(config, request.metric())
                    ? new Value(value.value(), value.atNanos(), value.mayJump(), state.note())
                    : value;
        }
        // Seconds_Behind_Source can jump at any moment.
        return new Value(
                value.value(),
                value.atNanos(),
                true,
                ReadingExplanation.of("the replica itself says: " + request.fallbackReason()));
    }

    /** Returns the address of the replica's relay if that relay's own replication has stopped; otherwise null. */
    private @Nullable String findStoppedRelay(ProbedServer replica) {
        ServerStatus state = replica.replicationStatus();
        return state == null
                ? null
                : state.sources().stream()
                        .map(source -> servers.probedServers().get(source.address()))
                        .filter(source -> source != null && hasStoppedReplicating(source))
                        .map(source -> source.key.toString())
                        .findFirst()
                        .orElse(null);
    }

    private boolean hasStoppedReplicating(ProbedServer source) {
        ServerStatus state = source.replicationStatus();
        // A primary that also replicates from another primary, as in a master-master pair, acts as a relay, so its own
        // replication can stop, too.
        boolean isPrimaryWithoutSource = servers.roles().isPrimary(source.key)
                && servers.roles()
                        .primariesOf()
                        .getOrDefault(source.key, Set.of())
                        .isEmpty();
        boolean isClusterNode = state != null && state.view() != null && state.refusal() == null;
        if (state == null || !source.reportsReplicationStatus() || isPrimaryWithoutSource || isClusterNode) {
            return false;
        }
        boolean leads = state.timeline() != null && state.timeline().isPostgresPrimary();
        return !leads && state.sources().stream().noneMatch(ServerStatus.SourceChannel::isReceiving);
    }

    /**
     * Returns whether a replica is replicating again although freno's last attempt to connect to the replica's primary
     * failed. A new primary may now answer at that address, so freno probes the address before it trusts the replica's
     * {@code Seconds_Behind_Source}.
     */
    private boolean mayPrimaryBeReachableAgain(ProbedServer replica) {
        return servers.roles().primariesOf().getOrDefault(replica.key, Set.of()).stream()
                .map(servers.probedServers()::get)
                .anyMatch(primary -> primary != null
                        && primary.connectionFailure() != null
                        && primary.connectionFailure().kind() == ProbeFailureKind.CONNECT
                        && primary.connectionFailure().atNanos() <= replica.replicationLostAtNanos());
    }

    private @Nullable MetricReading lagFromGtidOrLsn(
            InstanceKey server, int metric, ServerStatus state, long askedNanos, long nowNanos) {
        if (state.refusal() != null && state.applied() == null) {
            return state.toFailedReading(askedNanos);
        }
        if (state.isPostgresPrimary()) {
            return lagReadingForPostgresPrimary(server, state, askedNanos);
        }
        PrimaryConflict conflict = servers.topology().current().primaryConflictOf(server);
        if (conflict != null) {
            return new Failure(
                    ProbeFailureKind.PRIMARY_UNCLEAR,
                    new ReadingExplanation(conflict.describe(), KnownProblem.TWO_POSSIBLE_PRIMARIES),
                    askedNanos);
        }
        if (servers.targets().countsPrimaryInLagMetric(server, metric)) {
            return lagOfPrimaryWithoutReplicas(server, askedNanos);
        }
        ReplicationRoles roles = servers.roles();
        Set<InstanceKey> primaries = new MultiSourceReplicaFilter(servers)
                .primariesToMeasureLagAgainst(roles.primariesOf().getOrDefault(server, Set.of()));
        String splitBrainRisk =
                new SplitBrainCheck(servers.topology().clusterServers(), roles).findSplitBrainRisk(server, primaries);
        if (splitBrainRisk != null) {
            return servers.topology().hasProbedAllHosts()
                    ? new Failure(ProbeFailureKind.REPLICATION_BROKEN, splitBrainRisk, askedNanos)
                    : null;
        }
        for (InstanceKey primary : primaries) {
            ProbedServer probed = servers.probedServers().get(primary);
            ReadingExplanation hangingCommits = probed == null ? null : probed.hangingCommits();
            if (hangingCommits != null) {
                return new Failure(
                        ProbeFailureKind.TIMEOUT,
                        hangingCommits.withPrefixAndSuffix("its primary " + primary + " ", ""),
                        askedNanos);
            }
            if (roles.movedAddresses().contains(primary)) {
                return new Failure(
                        ProbeFailureKind.REPLICATION_BROKEN,
                        new ReadingExplanation(
                                "at the address of its primary, " + primary
                                        + ", freno reaches another server than the one that it replicates from",
                                KnownProblem.ELSEWHERE),
                        askedNanos);
            }
        }
        if (primaries.isEmpty()) {
            return lagOfServerWithoutSource(server, state, askedNanos);
        }
        if (state.sources().isEmpty() && servers.topology().current().wasReplacedByPromotion(server)) {
            return failureForDemotedPrimary(primaries, askedNanos);
        }
        if (state.sources().isEmpty() && state.applied() == null && state.timeline() == null && state.view() == null) {
            String text = "it has no replication source, and the store's primary is " + joinAddresses(primaries);
            return new Failure(
                    ProbeFailureKind.NOT_A_REPLICA, new ReadingExplanation(text, KnownProblem.REPLACED), askedNanos);
        }
        ProbedServer replica = Objects.requireNonNull(servers.probedServers().get(server));
        ServerStatus status = addTransactionsFilteredByRelays(state);
        MetricReading lag = lagBehindPrimaries(primaries, server, metric, status, askedNanos, nowNanos);
        if (lag instanceof Failure failure && hasIncomparablePosition(state, primaries, failure)) {
            return new HopByHopLag(servers)
                    .measureLag(replica, primaries, failure, measurementContext(primaries, metric, nowNanos));
        }
        replica.hop.isReplica &= lag == null;
        for (InstanceKey relay : servers.topology()
                .current()
                .upstreamWritableRelays(replica, servers.topology().clusterServers())) {
            if (lag instanceof Value worst) {
                lag = switch (lagBehindPrimaries(Set.of(relay), server, metric, status, askedNanos, nowNanos)) {
                    case null -> null;
                    case Value behindRelay -> worst.higherOf(behindRelay);
                    // If the lag behind the relay cannot be measured, keep the lag behind the primary. The relay's
                    // failure is reported separately.
                    case Failure _ -> worst;
                };
            }
        }
        return lag;
    }

    /** Returns whether the lag of a MySQL replica is unknown although freno has a position of each of its primaries. */
    private boolean hasIncomparablePosition(ServerStatus replica, Set<InstanceKey> primaries, Failure failure) {
        return failure.kind() == ProbeFailureKind.PRIMARY_UNKNOWN
                && replica.timeline() == null
                && !replica.sources().isEmpty()
                && primaries.stream()
                        .allMatch(primary -> servers.primaryPositions().latestPrimaryPosition(primary) != null);
    }

    private MetricReading lagOfPrimaryWithoutReplicas(InstanceKey address, long askedNanos) {
        ProbedServer primary = Objects.requireNonNull(servers.probedServers().get(address));
        ReadingExplanation error = primary.missingPositionReason();
        if (primary.isReadOnly() == null && error != null) {
            return new Failure(ProbeFailureKind.QUERY, error.withPrefixAndSuffix("it ", ""), askedNanos);
        }
        ReadingExplanation hangingCommits = primary.hangingCommits();
        if (hangingCommits != null) {
            return new Failure(ProbeFailureKind.TIMEOUT, hangingCommits.withPrefixAndSuffix("it ", ""), askedNanos);
        }
        String note = servers.hostList().hasSkippedHosts()
                ? "it is the primary, and all of its replicas are skipped"
                : "it is the primary, and has no replicas";
        return new Value(0, askedNanos, false, ReadingExplanation.of(note));
    }

    private @Nullable MetricReading lagBehindPrimaries(
            Set<InstanceKey> writers,
            InstanceKey replica,
            int metric,
            ServerStatus state,
            long askedNanos,
            long nowNanos) {
        boolean estimatesReplayTime = ServerSettings.of(config).lagMethod(metric) == ServerSettings.LagMethod.TO_COME;
        return servers.primaryPositions()
                .measureLag(
                        new ReplicaLagCalculator.MeasuredReplica(
                                replica, state, servers.roles(), writers, askedNanos, estimatesReplayTime),
                        measurementContext(writers, metric, nowNanos),
                        primary -> explainMissingPosition(primary, askedNanos));
    }

    private ReplicaLagCalculator.MeasurementContext measurementContext(
            Set<InstanceKey> primaries, int metric, long nowNanos) {
        return new ReplicaLagCalculator.MeasurementContext(
                nowNanos,
                config.databaseMetrics().get(metric).threshold(),
                schedule.plan(nowNanos).positionNanos(),
                awaitedPositionsSinceNanos(primaries),
                schedule.isDormantOrWaking());
    }

    /** A round does not wait for the position of a primary to which it has already failed to connect. */
    private long awaitedPositionsSinceNanos(Set<InstanceKey> primaries) {
        long sinceNanos = servers.scheduler().lastFullProbeRoundNanos();
        boolean haveAllFailed = schedule.isRoundAfterPauseRunning()
                && primaries.stream()
                        .map(servers.probedServers()::get)
                        .allMatch(primary -> primary != null
                                && primary.connectionFailure() != null
                                && primary.connectionFailure().atNanos() >= sinceNanos);
        return haveAllFailed ? Long.MIN_VALUE / 2 : sinceNanos;
    }

    /**
     * Adds the transactions that relays above a replica have filtered out to the replica's position. A MariaDB relay
     * with {@code replicate-do-db} does not log them, so the replica never receives them.
     */
    private ServerStatus addTransactionsFilteredByRelays(ServerStatus replica) {
        ReplicationPosition position = replica.applied();
        Set<InstanceKey> visited = new HashSet<>();
        ServerStatus below = replica;
        while (position != null && below.sources().size() == 1) {
            ServerStatus.SourceChannel channel = below.sources().getFirst();
            ProbedServer source = servers.probedServers().get(channel.address());
            ServerStatus relay = source == null ? null : source.replicationStatus();
            ReplicationPosition relayed = relay == null ? null : relay.applied();
            if (relay == null
                    || relayed == null
                    || !relay.id().equals(channel.id())
                    || !visited.add(channel.address())) {
                break;
            }
            position = position.withTransactionsFilteredByRelay(relayed);
            below = relay;
        }
        return position == null || position.equals(replica.applied()) ? replica : replica.withAppliedPosition(position);
    }

    private @Nullable MetricReading lagOfServerWithoutSource(InstanceKey server, ServerStatus state, long askedNanos) {
        if (servers.roles().isPrimary(server) || !servers.topology().hasProbedAllHosts()) {
            return null;
        }
        return state.view() != null && state.view().dataNodeCount() == 1
                ? new Value(0, askedNanos)
                : new Failure(ProbeFailureKind.NOT_A_REPLICA, explainMissingSource(state), askedNanos);
    }

    private ReadingExplanation explainMissingSource(ServerStatus state) {
        ServerStatus.Timeline term = state.timeline();
        Set<InstanceKey> primariesById = servers.roles().primaries().keySet();
        if (term != null && !primariesById.isEmpty()) {
            String cluster = term.cluster();
            if (primariesById.stream()
                    .noneMatch(leader -> servers.topology().mayBeInPostgresCluster(cluster, leader))) {
                return new ReadingExplanation(
                        "its system identifier is not that of the primary", KnownProblem.OTHER_CLUSTER);
            }
        }
        return ReadingExplanation.of("it has no replication source, and no other server of the store replicates"
                + " from it" + describeRelayRefusingLogin());
    }

    /**
     * Returns a hint for an error message that names a replication source which refuses freno's login. freno cannot see
     * which primary such a relay replicates from. The hint is empty if no source refuses the login.
     */
    private String describeRelayRefusingLogin() {
        return servers.roles().upstreamServers().stream()
                .sorted()
                .map(servers.probedServers()::get)
                .filter(probed -> probed != null
                        && probed.replicationStatus() == null
                        && probed.connectionFailure() != null
                        && probed.connectionFailure().kind().isLoginRefused())
                .map(probed -> "; " + probed.key
                        + " may be its replica, but refuses freno's login: set Primary to the server that takes"
                        + " writes")
                .findFirst()
                .orElse("");
    }

    /**
     * Returns the lag of a PostgreSQL server that is not in recovery: 0 if it is the only primary of its cluster, and a
     * failure after a failover or in a split brain.
     */
    private MetricReading lagReadingForPostgresPrimary(InstanceKey server, ServerStatus state, long askedNanos) {
        String cluster = Objects.requireNonNull(state.timeline()).cluster();
        Map<InstanceKey, String> primariesById = new TreeMap<>(servers.roles().primaries());
        primariesById.keySet().removeIf(leader -> !servers.topology().mayBeInPostgresCluster(cluster, leader));
        if (!servers.roles().isPrimary(server)) {
            return failureForDemotedPrimary(primariesById.keySet(), askedNanos);
        }
        return Set.copyOf(primariesById.values()).size() > 1
                ? new Failure(
                        ProbeFailureKind.PRIMARY_UNKNOWN,
                        "several servers report that they are the primary: " + joinAddresses(primariesById.keySet()),
                        askedNanos)
                : new Value(
                        0,
                        askedNanos,
                        false,
                        ReadingExplanation.join(state.note(), multipleClustersWarning(primariesById)));
    }

    private static Failure failureForDemotedPrimary(Set<InstanceKey> successors, long askedNanos) {
        String text = successors.isEmpty()
                ? "it is on an older timeline than another server, and does not replicate from that server"
                : "it does not replicate from the primary " + joinAddresses(successors)
                        + ", and lacks its transactions";
        return new Failure(
                ProbeFailureKind.NOT_A_REPLICA, new ReadingExplanation(text, KnownProblem.REPLACED), askedNanos);
    }

    private static String joinAddresses(Set<InstanceKey> servers) {
        return servers.stream().sorted().map(InstanceKey::toString).collect(Collectors.joining(", "));
    }

    private @Nullable ReadingExplanation multipleClustersWarning(Map<InstanceKey, String> primariesById) {
        return servers.roles().primaries().size() == primariesById.size()
                ? null
                : ReadingExplanation.of("the store has several clusters: the lag between them is not measured");
    }

    /**
     * Returns a failure that explains why freno has no GTID set or LSN of a primary; null while the probe of that
     * primary is pending. If the primary was reachable earlier and is down now, the failure is a timeout, which
     * prevents the fallback to {@code Seconds_Behind_Source}.
     */
    private @Nullable Failure explainMissingPosition(InstanceKey primary, long askedNanos) {
        ProbedServer probed = servers.probedServers().get(primary);
        Failure failure = probed == null ? null : probed.connectionFailure();
        boolean isDown = probed != null
                && probed.replicationStatus() != null
                && failure != null
                && failure.kind() == ProbeFailureKind.CONNECT;
        if (failure != null && (isDown || failure.kind() == ProbeFailureKind.TIMEOUT)) {
            // Report the replica's failure as TIMEOUT, although the primary's failure may be CONNECT. The configuration
            // can ignore hosts with a CONNECT failure, and a reachable replica must not be ignored because its primary
            // is down.
            return new Failure(
                    ProbeFailureKind.TIMEOUT,
                    new ReadingExplanation(
                            "its primary " + primary + " does not answer: "
                                    + failure.why().text(),
                            Objects.requireNonNullElse(failure.cause(), KnownProblem.PRIMARY_DOWN)),
                    askedNanos);
        }
        // A demoted PostgreSQL primary has no write position. That is no failure: wait for the next status probe, which
        // reports the server as a standby.
        ReadingExplanation missingPosition = probed == null
                        || (probed.replicationStatus() != null
                                && probed.replicationStatus().timeline() != null)
                ? null
                : probed.missingPositionReason();
        ReadingExplanation why = probed == null
                ? ReadingExplanation.of("is not probed: there are too many replication sources")
                : failure != null ? failure.why().withPrefixAndSuffix("cannot be asked: ", "") : missingPosition;
        return why == null
                ? null
                : new Failure(
                        ProbeFailureKind.PRIMARY_UNKNOWN,
                        why.withPrefixAndSuffix("its primary " + primary + " ", ""),
                        askedNanos);
    }
}
