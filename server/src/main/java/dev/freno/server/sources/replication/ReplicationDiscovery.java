package dev.freno.server.sources.replication;

import dev.freno.core.reading.ProbeFailureKind;
import dev.freno.core.rules.Rules;
import dev.freno.core.rules.SkippedHost;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.time.Moment;
import dev.freno.core.time.TimeSource;
import dev.freno.server.config.HostDiscoverySettings;
import dev.freno.server.json.JsonFields;
import dev.freno.server.json.JsonWritable;
import dev.freno.server.net.ConnectionBudget;
import dev.freno.server.net.RenewalLimit;
import dev.freno.server.net.SqlConnection;
import dev.freno.server.sources.DiscoveredHosts;
import dev.freno.server.sources.HostControls;
import dev.freno.server.sources.HostDiscoverySource;
import dev.freno.server.sources.KnownStandbys;
import dev.freno.server.sources.ReplicationFindings;
import dev.freno.server.sources.ReplicationFindings.Problem;
import dev.freno.server.sources.SharedServers;
import dev.freno.server.topology.ServerIdentity;
import dev.freno.server.topology.ServerMatcher;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the servers of a store by following replication from its seeds. A fetch never fails: a server that does not
 * answer stays in the list, and whatever may hide a replica is returned as a problem. Thread-safe.
 */
public final class ReplicationDiscovery implements HostDiscoverySource, SharedServers {
    private static final Duration INTERVAL = Duration.ofSeconds(1);
    private static final Duration FETCH_TIMEOUT = Duration.ofMinutes(1);

    /** A first round logs in to a seed, to its source, and to the replicas of both, one step after the other. */
    private static final int LOGINS_IN_A_ROUND = 5;

    private final HostDiscoverySettings.Replication settings;
    private final HostDiscoverySettings.Replication.Store store;
    private final DiscoveryLogin login;
    private final KnownClusterFile file;
    private final Supplier<Rules> rules;
    private final TimeSource moments;
    private final long createdMillis;
    private final RecentDumpThreads recentDumpThreads;
    private final GhostChangelogLookup ghostChangelogs;
    private final ServerPoller<MySqlReport> mySql;
    private final ServerPoller<PostgresReport> postgres;
    private final AtomicReference<KnownStandbys> standbys = new AtomicReference<>(KnownStandbys.NONE);

    /** What the last round has found; null until the file has been read. */
    private @Nullable KnownCluster cluster;

    /** The result of the last round for other nodes, whose requests must not wait for the lock; null before it. */
    private volatile @Nullable KnownCluster published;

    private final Set<ServerIdentity> formerIdentities = new HashSet<>();

    /** The server that has last answered at each host. */
    private final Map<InstanceKey, ServerIdentity> serversByHost = new HashMap<>();

    private final AbsenceTimer absences;

    private volatile long addressesTestedUntilNanos = Long.MAX_VALUE;
    private Set<InstanceKey> lastHosts = Set.of();
    private boolean hasMetPrimary;
    private boolean isClosed;

    /** Creates the discovery of a store, without connecting or reading the file yet. */
    public ReplicationDiscovery(
            HostDiscoverySettings.Replication settings,
            KnownClusterFile file,
            Supplier<Rules> rules,
            ConnectionBudget connections,
            TimeSource moments) {
        this.settings = settings;
        this.store = Objects.requireNonNull(settings.store());
        this.login = (DiscoveryLogin) store.database();
        this.file = file;
        this.rules = rules;
        this.moments = moments;
        this.createdMillis = moments.now().epochMillis();
        this.absences = new AbsenceTimer(settings.forgetAfter());
        var connector = new DiscoveryConnector(
                login,
                store.probeDeadline(),
                connections.shareOf(store.key().toString(), ConnectionBudget.Purpose.MONITORING),
                moments);
        this.recentDumpThreads = new RecentDumpThreads(moments);
        this.ghostChangelogs = new GhostChangelogLookup(moments);
        this.mySql = new ServerPoller<>(connector, this::readMySqlReport, moments);
        this.postgres = new ServerPoller<>(connector, PostgresReport::read, moments);
    }

    private MySqlReport readMySqlReport(SqlConnection connection) throws SQLException {
        return MySqlReportReader.read(connection, recentDumpThreads, ghostChangelogs);
    }

    @Override
    public DiscoveredHosts fetchHosts(Duration deadline) {
        return fetchHosts(deadline, RenewalLimit.Queue.NORMAL);
    }

    @Override
    public synchronized DiscoveredHosts fetchHosts(Duration deadline, RenewalLimit.Queue renewals) {
        if (isClosed) {
            return DiscoveredHosts.of(lastHosts);
        }
        try {
            if (cluster == null) {
                cluster = file.readAtStoreStart(settings.seeds());
                standbys.set(cluster.standbys());
            }
            return search(cluster, renewals);
        } catch (IOException unusableFile) {
            Problem problem = new Problem(
                    settings.seeds().getFirst(),
                    ProbeFailureKind.NO_DATA,
                    String.valueOf(unusableFile.getMessage()),
                    "",
                    false);
            return toDiscoveredHosts(
                    new DiscoveryRound.Result(settings.seeds(), List.of(), List.of(problem), null),
                    Set.of(),
                    List.of(),
                    null);
        }
    }

    /** What a round has found, and what is known after it. */
    private record Outcome(
            DiscoveryRound.Result result, Set<InstanceKey> retired, List<String> expired, KnownCluster cluster) {}

    private DiscoveredHosts search(KnownCluster before, RenewalLimit.Queue renewals) {
        Outcome outcome = runRound(before, renewals);
        KnownCluster left = findLeftCluster(before, outcome.cluster());
        if (left != null) {
            KnownCluster recalled = left.toAdopted(before.appliedCommands());
            standbys.set(recalled.standbys());
            outcome = runRound(recalled, renewals);
        }
        List<KnownCluster> otherStores = findOtherStores(before, outcome.cluster());
        if (!otherStores.isEmpty()) {
            otherStores.forEach(
                    other -> standbys.updateAndGet(known -> known.withStandbysOfOtherStore(other.standbys())));
            outcome = runRound(
                    otherStores.stream().reduce(outcome.cluster(), KnownCluster::withServersOfOtherStore), renewals);
        }
        cluster = outcome.cluster();
        published = outcome.cluster();
        return toDiscoveredHosts(outcome.result(), outcome.retired(), outcome.expired(), file.write(outcome.cluster()));
    }

    /**
     * If the store has just met a cluster that a store of this node has left earlier, returns what was known then; otherwise
     * null. Only that copy has the replicas that are disconnected now.
     */
    private @Nullable KnownCluster findLeftCluster(KnownCluster before, KnownCluster found) {
        if (!hasMetNewCluster(before, found)) {
            return null;
        }
        // PostgreSQL has a system identifier. Unrelated MariaDB clusters often agree in all but their host names.
        return file.findLeftCluster(left ->
                left.isFoundAgainIn(found, isMySql() ? ServerMatcher::isRestartOf : ServerMatcher::isSameCluster));
    }

    private boolean hasMetNewCluster(KnownCluster before, KnownCluster found) {
        boolean mayBeNew = before.isBlank() || !before.seeds().equals(settings.seeds());
        return mayBeNew && !found.isBlank() && !before.isContinuedBy(found) && !before.hasStandbysOf(found);
    }

    /** Returns what the node's other stores know about the primary, if this store has just met that primary for the first time. */
    private List<KnownCluster> findOtherStores(KnownCluster before, KnownCluster found) {
        boolean mayBeFirstMeeting = before.findPrimaries().isEmpty() || hasMetNewCluster(before, found);
        if ((hasMetPrimary && !mayBeFirstMeeting) || found.findPrimaries().isEmpty()) {
            return List.of();
        }
        hasMetPrimary = true;
        KnownServer primary = found.findPrimaries().getFirst();
        String systemId = isMySql() ? "" : primary.identity().serverId();
        if (!mayBeFirstMeeting && !file.isNewOrOutdated(systemId)) {
            return List.of();
        }
        Predicate<KnownCluster> hasPrimary = isMySql()
                ? other -> other.sharesMySqlPrimaryWith(found)
                : other -> other.hasPostgresPrimary(systemId, primary.address());
        List<InstanceKey> hosts = Stream.concat(Stream.of(primary.address()), settings.replicas().stream())
                .toList();
        return file.findOtherStores(systemId, found.listAddresses(), hasPrimary).stream()
                .map(other -> other.toSeenBy(
                        store.key(), hosts, rules.get(), moments.now().epochMillis()))
                .toList();
    }

    private boolean isMySql() {
        return store.key().type().equals("mysql");
    }

    private Outcome runRound(KnownCluster before, RenewalLimit.Queue renewals) {
        boolean isMySql = isMySql();
        ServerPoller<?> poller = isMySql ? mySql : postgres;
        poller.startRound();
        if (!isOfJob()) {
            // Only a new login shows that a PostgreSQL server is shutting down, and waits for its sessions.
            poller.renewOldConnections(isMySql ? settings.seeds() : poller.addresses(), renewals);
        }
        Rules latestRules = rules.get();
        Moment now = moments.now();
        KnownServers servers = new KnownServers(
                before,
                formerIdentities,
                settings.seeds(),
                !login.isPrimaryConfigured(),
                poller,
                host -> latestRules.isHostSkipped(host, store.key().name(), now.epochMillis()));
        DiscoveryRound round = new DiscoveryRound(settings, latestRules, now, servers);
        Set<String> applied = applyForgetCommands(round, before.appliedCommands());
        boolean hasOtherSeeds = !before.seeds().equals(settings.seeds());
        boolean forgetsServers = !settings.forgetAfter().isZero();
        List<String> expired;
        DiscoveryRound.Result result;
        if (isMySql) {
            poller.poll(Stream.concat(
                            Stream.concat(settings.seeds().stream(), settings.replicas().stream()),
                            servers.addresses().stream().filter(server -> !round.isIgnored(server)))
                    .toList());
            if (new NewClusterDetector(servers, servers.activeSeeds(), poller).isClusterNew(hasOtherSeeds)) {
                servers.startAfresh(hasOtherSeeds);
            }
            expired = forgetsServers ? new AbsentMySqlServers(round, mySql).forgetExpired(absences) : List.of();
            result = new MySqlSearch(round, mySql, !login.isPrimaryConfigured()).run();
            if (!result.problems().isEmpty()
                    || result.hosts().stream().anyMatch(host -> mySql.reportOf(host) == null)) {
                // A replica may have moved to another address, which only its dump thread shows.
                recentDumpThreads.clear();
            }
        } else {
            result = new PostgresSearch(round, postgres, Objects.requireNonNull(standbys.get())).run(hasOtherSeeds);
            expired = forgetsServers
                    ? new AbsentStandbys(round, postgres, standbys).forgetExpired(absences, result.hosts())
                    : List.of();
        }
        for (InstanceKey seed : servers.activeSeeds()) {
            result = result.withProblem(isOfJob() ? null : round.findRefusingSeed(seed, poller.rejectionOf(seed)));
        }
        recordServersAt(result.hosts(), servers, poller);
        addressesTestedUntilNanos =
                isOfJob() ? Long.MAX_VALUE : poller.addressesTestedUntilNanos(servers.activeSeeds());
        // Until a new seed has answered, it is open whether it belongs to the known cluster.
        boolean hasAnsweringSeed = settings.seeds().stream().anyMatch(seed -> poller.reportOf(seed) != null);
        // On MySQL, each seed is a host of the store, and so is reported by its probes.
        if (!isMySql
                && !hasAnsweringSeed
                && !before.isBlank()
                && settings.seeds().stream().noneMatch(before::hasAddress)) {
            result = result.withProblem(
                    DiscoveryRound.describeUnconfirmedSeed(settings.seeds().getFirst(), poller));
        }
        KnownCluster latest = new KnownCluster(
                hasAnsweringSeed || before.seeds().isEmpty() ? settings.seeds() : before.seeds(),
                servers.toSave(),
                servers.forgotten(),
                servers.superseded(),
                applied,
                Objects.requireNonNull(standbys.get()));
        return new Outcome(result, servers.findRetiredAddresses(), expired, latest);
    }

    /** The connection of {@code freno change} stays with one server, so its store must not follow a seed that moves. */
    private boolean isOfJob() {
        return settings.isFromFlags() && login.isPrimaryConfigured();
    }

    private void recordServersAt(List<InstanceKey> hosts, KnownServers servers, ServerPoller<?> poller) {
        serversByHost.keySet().retainAll(Set.copyOf(hosts));
        for (InstanceKey host : hosts) {
            ServerPoller.Report report = poller.reportOf(host);
            KnownServer known = servers.at(host);
            if (report != null) {
                serversByHost.put(host, report.identity());
            } else if (poller.failureOf(host) == null) {
                // Discovery does not poll a named replica, and so would never learn that it has been rebuilt.
                serversByHost.remove(host);
            } else if (known != null && known.identity().isKnown()) {
                serversByHost.putIfAbsent(host, known.identity());
            }
        }
    }

    /** Returns the known servers in the format of their file, for other nodes; null before the first round has ended. */
    @Override
    public @Nullable JsonWritable exportKnownServers() {
        KnownCluster latest = published;
        // A node imports only once, so it must also get the standbys that the probes have seen since the last round.
        KnownStandbys seen = Objects.requireNonNull(standbys.get());
        return latest == null ? null : json -> KnownClusterFile.writeFields(json, latest.withStandbys(seen));
    }

    /**
     * Adds the servers that another member of the group has exported. Returns false, and adds nothing, while the two
     * nodes are not {@linkplain KnownCluster#isInStepWith in step}. Waits for a running round.
     *
     * @throws IOException if the other member has a newer format
     */
    @Override
    public synchronized boolean importKnownServers(JsonFields exported) throws IOException {
        KnownCluster member = KnownClusterFile.decode(exported);
        if (cluster == null || !cluster.isInStepWith(member)) {
            return false;
        }
        cluster = cluster.withServersOf(member);
        standbys.updateAndGet(known -> known.withNamesOf(member.standbys()));
        return true;
    }

    /** Carries out the {@code forget-host} commands that are new, and returns all that have been carried out. */
    private Set<String> applyForgetCommands(DiscoveryRound round, Set<String> appliedBefore) {
        long nowMillis = round.now().epochMillis();
        // Keep a command until it expires even if the rules lack it: a node gets its rules some time after its start.
        Set<String> applied = appliedBefore.stream()
                .filter(command -> Long.parseLong(command.substring(0, command.indexOf(' '))) > nowMillis)
                .collect(Collectors.toCollection(HashSet::new));
        for (SkippedHost command : round.rules().forgottenHosts()) {
            if (command.isActiveAt(nowMillis) && applied.add(KnownCluster.toAppliedCommand(command))) {
                Predicate<InstanceKey> isNamed =
                        host -> command.forgetsHost(host, store.key().name());
                boolean wasMissed = command.origin().atMillis() < createdMillis;
                // Of PostgreSQL standbys that share a name, this round finds the connected ones again.
                Set<InstanceKey> sharedNames =
                        Objects.requireNonNull(standbys.get()).findSharedNames(isNamed);
                round.servers()
                        .forget(isNamed.or(sharedNames::contains)
                                .and(host -> !(wasMissed && isReplicaOfKnownServer(host, round))));
                standbys.updateAndGet(
                        known -> known.withoutForgotten(command, store.key().name()));
            }
        }
        return applied;
    }

    /**
     * Returns whether a running MySQL or MariaDB server has a channel to a known server. A node that was down during
     * {@code forget-host} keeps such a server, because it may have connected again after the command.
     */
    private boolean isReplicaOfKnownServer(InstanceKey host, DiscoveryRound round) {
        if (!isMySql() || host.port() == InstanceKey.NO_PORT) {
            return false;
        }
        mySql.poll(List.of(host));
        MySqlReport report = mySql.reportOf(host);
        return report != null && report.sources().stream().anyMatch(round.servers()::hasAddress);
    }

    private DiscoveredHosts toDiscoveredHosts(
            DiscoveryRound.Result result, Set<InstanceKey> forgotten, List<String> expired, @Nullable String warning) {
        Set<InstanceKey> removed = lastHosts;
        lastHosts = Set.copyOf(result.hosts());
        return new DiscoveredHosts(
                lastHosts,
                Map.of(),
                removed,
                Set.of(),
                Duration.ZERO,
                warning,
                new ReplicationFindings(
                        lastHosts,
                        result.replicas(),
                        result.problems(),
                        result.assumedPrimary(),
                        forgotten,
                        expired,
                        serversByHost,
                        standbys));
    }

    @Override
    public long addressesTestedUntilNanos() {
        return addressesTestedUntilNanos;
    }

    @Override
    public void retryAbortedLogins() {
        mySql.retryAbortedLogins();
    }

    @Override
    public String exportName() {
        return store.key().toString();
    }

    @Override
    public Duration fetchTimeout() {
        return Duration.ofNanos(Math.max(
                FETCH_TIMEOUT.toNanos(),
                LOGINS_IN_A_ROUND * store.probeDeadline().toNanos()));
    }

    @Override
    public Duration refreshInterval() {
        return INTERVAL;
    }

    @Override
    public HostControls controls() {
        return new HostControls(true, settings.isFromFlags(), settings.forgetAfter());
    }

    @Override
    public String describe() {
        return "replication from "
                + settings.seeds().stream().map(InstanceKey::toString).collect(Collectors.joining(", "));
    }

    /** Saves the standbys that the probes have seen since the last round. */
    @Override
    public void saveState() {
        KnownStandbys latest = Objects.requireNonNull(standbys.get());
        if (!latest.equals(KnownStandbys.NONE)) {
            file.writeStandbys(latest);
        }
    }

    @Override
    public synchronized void close() {
        isClosed = true;
        mySql.close();
        postgres.close();
    }
}
