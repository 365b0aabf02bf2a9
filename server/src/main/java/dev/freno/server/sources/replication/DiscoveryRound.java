package dev.freno.server.sources.replication;

import dev.freno.core.reading.ProbeFailureKind;
import dev.freno.core.rules.Rules;
import dev.freno.core.rules.SkippedHost;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.time.Moment;
import dev.freno.server.config.HostDiscoverySettings;
import dev.freno.server.sources.HostAliases;
import dev.freno.server.sources.HostControls;
import dev.freno.server.sources.ReplicationFindings;
import dev.freno.server.sources.ReplicationFindings.Problem;
import dev.freno.server.topology.ChannelRoles;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The inputs of one round of discovery: the store's settings, the operators' rules, and the known servers. */
record DiscoveryRound(HostDiscoverySettings.Replication settings, Rules rules, Moment now, KnownServers servers) {
    /** For how long a primary that has listed its replicas before may fail to do so, until checks are refused. */
    private static final Duration MAX_LISTING_OUTAGE = Duration.ofSeconds(10);

    /** The result of a round, apart from the changes to {@link #servers}. */
    record Result(
            List<InstanceKey> hosts,
            List<InstanceKey> replicas,
            List<Problem> problems,
            @Nullable InstanceKey assumedPrimary) {
        /** Returns this result with one more problem, unless it has one of the same host already. */
        Result withProblem(@Nullable Problem added) {
            return added == null
                            || problems.stream()
                                    .anyMatch(problem -> problem.host().equals(added.host()))
                    ? this
                    : new Result(
                            hosts,
                            replicas,
                            Stream.concat(problems.stream(), Stream.of(added)).toList(),
                            assumedPrimary);
        }
    }

    List<InstanceKey> seeds() {
        return settings.seeds();
    }

    boolean isIgnored(InstanceKey host) {
        return store().ignoresHost(host) || HostAliases.isIgnored(store().ignoredHosts(), host);
    }

    /** Returns whether an operator has ignored a known server, by its address or its id. A seed cannot be ignored. */
    boolean isIgnored(KnownServer server) {
        return !seeds().contains(server.address())
                && (isIgnored(server.address())
                        || isServerIdIgnored(server.identity().serverId()));
    }

    boolean isSkipped(InstanceKey host) {
        return rules.isHostSkipped(host, store().key().name(), now.epochMillis());
    }

    private boolean isNameIgnored(String name) {
        return store().ignoredHosts().contains(name) || store().ignoredHosts().contains("=" + name);
    }

    /** Returns whether an operator has ignored a replica as {@code server_id=7}, or in the older form {@code server-id-7}. */
    boolean isServerIdIgnored(String serverId) {
        return isNameIgnored("server_id=" + serverId) || isNameIgnored("server-id-" + serverId);
    }

    boolean isServerIdLeftOut(String serverId) {
        return isServerIdIgnored(serverId) || isNameLeftOut(ReplicationFindings.SERVER_ID_PREFIX + serverId);
    }

    /** Returns whether an operator has ignored or skipped a name that is no address. */
    boolean isNameLeftOut(String name) {
        return isNameIgnored(name) || isSkipped(new InstanceKey(name, InstanceKey.NO_PORT));
    }

    /**
     * Returns the roles of the known MySQL or MariaDB servers that have reported their channels in this round.
     *
     * @param isIncluded whether a server's channels are to be considered
     */
    ChannelRoles computeRoles(ServerPoller<MySqlReport> poller, Predicate<InstanceKey> isIncluded) {
        Map<InstanceKey, List<InstanceKey>> sourcesByServer = new HashMap<>();
        for (KnownServer server : servers.all()) {
            MySqlReport report = poller.reportOf(server.address());
            if (report != null
                    && isIncluded.test(server.address())
                    && (report.channels() != null || (isSeed(server) && !server.isReplica()))) {
                sourcesByServer.put(
                        server.address(),
                        report.readableChannels().stream()
                                .map(servers::findAddressOfSource)
                                .toList());
            }
        }
        return ChannelRoles.of(sourcesByServer);
    }

    /** Returns whether two servers have reported the same Galera cluster or replication group in this round. */
    boolean areInOneCluster(ServerPoller<MySqlReport> poller, InstanceKey one, InstanceKey other) {
        MySqlReport first = poller.reportOf(one);
        MySqlReport second = poller.reportOf(other);
        return first != null && second != null && first.cluster().isSameClusterAs(second.cluster());
    }

    boolean isSeed(KnownServer server) {
        return seeds().stream().anyMatch(server::hasAddress);
    }

    /** Returns how to name the replicas, with a flag or in the configuration, as part of a sentence. */
    String adviseNaming(String what) {
        return "name " + what + (settings.isFromFlags() ? " with --replica" : " in ReplicationSettings.Replicas");
    }

    /** Returns how to leave something out for good, with a flag or in the configuration, as part of a sentence. */
    String adviseIgnoring(String name) {
        return settings.isFromFlags() ? "add --ignore " + name : "add \"=" + name + "\" to IgnoreHosts";
    }

    /** Returns a sentence, without its full stop, on how a server that is gone leaves the store without a command. */
    String adviseOnForgetAfter() {
        return new HostControls(true, settings.isFromFlags(), settings.forgetAfter())
                .adviseOnForgetAfter()
                .replaceAll("`|\\.$", "");
    }

    /** Returns the argument that limits a command to this store, because other clusters may have the same ids. */
    String qualifyWithStore(InstanceKey name) {
        return name + SkippedHost.STORE_SIGN + store().key().name();
    }

    String adviseIgnoringServerId(String serverId) {
        String name = "server_id=" + serverId;
        return settings.isFromFlags() ? adviseIgnoring(name) : "add \"" + name + "\" to IgnoreHosts";
    }

    /**
     * Returns the problem of a server that may be the primary and gives no report; null while that is harmless. Without
     * this, a primary that only the store's probes can reach would count as one without replicas.
     */
    @Nullable Problem findUnansweredListing(InstanceKey server, ServerPoller.@Nullable PollFailure failure) {
        boolean isHarmless = failure == null
                || (failure.hasEverAnswered() && now.nanos() - failure.sinceNanos() < MAX_LISTING_OUTAGE.toNanos());
        return failure == null || isHarmless
                ? null
                : new Problem(
                        server,
                        failure.kind(),
                        "freno cannot ask " + server + " for its replicas (" + failure.detail() + ")",
                        "",
                        true,
                        null);
    }

    /**
     * Returns the problem of a seed that has answered before and keeps refusing the login; otherwise null. The seed may
     * lead to a new cluster that lacks freno's account, while the store's connections stay with the former cluster.
     */
    @Nullable Problem findRefusingSeed(InstanceKey seed, ServerPoller.@Nullable PollFailure failure) {
        return failure == null || now.nanos() - failure.sinceNanos() < MAX_LISTING_OUTAGE.toNanos()
                ? null
                : new Problem(
                        seed,
                        failure.kind(),
                        seed + " refuses new connections (" + failure.detail() + "), so freno cannot tell whether"
                                + " that address still leads to the same cluster. Let the account log in there,"
                                + " or give freno the new password. If wrong passwords can lock the account, freno"
                                + " tries the same password again only after a restart",
                        "",
                        true);
    }

    /** Describes a new seed that has never answered, while the store still watches the servers of its former seeds. */
    static Problem describeUnconfirmedSeed(InstanceKey seed, ServerPoller<?> poller) {
        ServerPoller.PollFailure failure = poller.failureOf(seed);
        return new Problem(
                seed,
                failure == null ? ProbeFailureKind.TIMEOUT : failure.kind(),
                "the new seed " + seed + " has not answered" + (failure == null ? "" : " (" + failure.detail() + ")")
                        + ", so freno cannot tell which cluster to watch. Correct the seed, or add one that answers",
                "",
                true);
    }

    private HostDiscoverySettings.Replication.Store store() {
        return Objects.requireNonNull(settings.store());
    }
}
