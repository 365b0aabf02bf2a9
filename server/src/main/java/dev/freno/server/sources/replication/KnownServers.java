package dev.freno.server.sources.replication;

import dev.freno.core.store.InstanceKey;
import dev.freno.server.topology.ServerIdentity;
import dev.freno.server.topology.ServerMatcher;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The servers of a store during one round of discovery, each at exactly one address. Of a seed and another address of
 * the same server, the other address is used: a seed is often a proxy or a floating address, which leads to a different
 * server after a switchover.
 *
 * <p>An address belongs to the last member that has answered there. A server leaves only by {@code forget-host}, or by
 * being rebuilt at its address. One that seems to have moved, to belong to a former cluster, or to be gone after
 * {@code ForgetAfterSeconds}, is only superseded: its address is still polled. Not thread-safe.
 */
final class KnownServers {
    /** The most retired addresses that are remembered. Beyond this number, the store starts with an empty list. */
    static final int MAX_FORGOTTEN = 1_000;

    private static final int MAX_SUPERSEDED = 32;

    private final List<InstanceKey> seeds;
    private final boolean prefersOtherAddresses;
    private final ServerPoller<?> poller;
    private final Predicate<InstanceKey> isSkipped;
    private final List<KnownServer> serversBefore;
    private final ServerMatcher matcher;
    private final Set<ServerIdentity> formerIdentities;
    private final Map<InstanceKey, KnownServer> servers = new LinkedHashMap<>();
    private final List<KnownServer> setAside = new ArrayList<>();
    private final List<UnreachedReplicas.Row> unassignedRows = new ArrayList<>();
    private final Map<InstanceKey, ServerIdentity> forgotten = new LinkedHashMap<>();
    private final Map<InstanceKey, ServerIdentity> superseded = new LinkedHashMap<>();
    private final Set<InstanceKey> retiredInRound = new HashSet<>();

    /** The servers whose only address leads to a server outside of the cluster in this round. They are not probed. */
    private final Map<InstanceKey, KnownServer> displaced = new LinkedHashMap<>();

    /**
     * @param formerIdentities the earlier identities of known servers, which this round updates. A source lists a
     *     replica under its former ids until the source notices that the old connection is dead
     * @param prefersOtherAddresses false to keep a server at its seed, as if {@code Primary} names that address
     */
    KnownServers(
            KnownCluster before,
            Set<ServerIdentity> formerIdentities,
            List<InstanceKey> seeds,
            boolean prefersOtherAddresses,
            ServerPoller<?> poller,
            Predicate<InstanceKey> isSkipped) {
        this.isSkipped = isSkipped;
        this.serversBefore = before.servers();
        this.matcher = before.matcher();
        this.formerIdentities = formerIdentities;
        this.prefersOtherAddresses = prefersOtherAddresses;
        this.seeds = seeds;
        this.poller = poller;
        before.servers().forEach(server -> servers.put(server.address(), server));
        forgotten.putAll(before.forgotten());
        superseded.putAll(before.superseded());
    }

    List<KnownServer> all() {
        return List.copyOf(servers.values());
    }

    List<InstanceKey> addresses() {
        return List.copyOf(servers.keySet());
    }

    List<KnownServer> displaced() {
        return List.copyOf(displaced.values());
    }

    Map<InstanceKey, ServerIdentity> forgotten() {
        return forgotten;
    }

    /**
     * Returns the addresses that the store must treat as skipped. Those that this round has retired are included even if
     * no server refers to them, because the store keeps probing an unlisted server that may have been promoted.
     */
    Set<InstanceKey> findRetiredAddresses() {
        Set<InstanceKey> retired = new HashSet<>(forgotten.keySet());
        retiredInRound.stream().filter(address -> !hasAddress(address)).forEach(retired::add);
        return retired;
    }

    /** Returns the seeds that are not retired. A retired address may be reused for anything, such as a staging copy. */
    List<InstanceKey> activeSeeds() {
        return seeds.stream().filter(seed -> !forgotten.containsKey(seed)).toList();
    }

    Map<InstanceKey, ServerIdentity> superseded() {
        return superseded;
    }

    Set<ServerIdentity> formerIdentities() {
        return formerIdentities;
    }

    void recordFormerIdentity(ServerIdentity identity) {
        formerIdentities.add(identity);
    }

    @Nullable KnownServer at(InstanceKey address) {
        return servers.get(address);
    }

    boolean anyMatch(Predicate<KnownServer> condition) {
        return servers.values().stream().anyMatch(condition);
    }

    boolean hasAddress(InstanceKey address) {
        return anyMatch(server -> server.hasAddress(address));
    }

    /**
     * Returns the address at which the store has a channel's source; the channel's own if the source is unknown. The
     * address counts before the ids, because unrelated MariaDB primaries often have the same {@code server_id}.
     */
    InstanceKey findAddressOfSource(MySqlReport.Channel channel) {
        return Stream.concat(
                        servers.values().stream().filter(server -> server.hasAddress(channel.source())),
                        servers.values().stream().filter(server -> channel.leadsTo(server.identity())))
                .map(KnownServer::address)
                .findFirst()
                .orElse(channel.source());
    }

    void put(KnownServer server) {
        servers.put(server.address(), server);
    }

    void removeIf(Predicate<KnownServer> condition) {
        servers.values().removeIf(condition);
    }

    /** Leaves servers out of this round, but not out of {@link #toSave}, so that they count again once they are wanted. */
    void setAsideIf(Predicate<KnownServer> condition) {
        all().stream().filter(condition).forEach(server -> setAside.add(servers.remove(server.address())));
    }

    /** Returns the servers of this round, and the displaced or ignored ones that have not appeared at another address. */
    List<KnownServer> toSave() {
        return Stream.concat(
                        all().stream(),
                        Stream.concat(setAside.stream(), displaced.values().stream())
                                .filter(aside -> !anyMatch(server -> server.hasAddress(aside.address())
                                        || ServerMatcher.isSameServer(server.identity(), aside.identity()))))
                .toList();
    }

    /**
     * Retires the servers that an operator has named in {@code forget-host}. Releases up to 1.5 advised naming the source
     * of a replica without an address, so a running source with such replicas stays, and only they are forgotten.
     */
    void forget(Predicate<InstanceKey> isNamed) {
        if (forgotten.size() >= MAX_FORGOTTEN) {
            forgotten.clear();
        }
        superseded.keySet().removeIf(isNamed);
        // A PostgreSQL standby can be a seed without being a known server.
        seeds.stream()
                .filter(seed -> !servers.isEmpty() && !hasAddress(seed) && !forgotten.containsKey(seed))
                .filter(isNamed)
                .forEach(seed -> retire(seed, ServerIdentity.UNKNOWN));
        for (KnownServer server : all()) {
            List<InstanceKey> addresses = Stream.concat(Stream.of(server.address()), server.aliases().stream())
                    .toList();
            if (addresses.stream().noneMatch(isNamed)) {
                put(server.withUnreached(server.unreached().withoutNamed(isNamed)));
                continue;
            }
            if (!server.unreached().equals(UnreachedReplicas.NONE) && isRunning(server)) {
                put(server.withUnreached(UnreachedReplicas.NONE));
            } else {
                servers.remove(server.address());
                unassignedRows.addAll(server.unreached().confirmedRows());
                addresses.stream()
                        .filter(address -> address.port() != InstanceKey.NO_PORT)
                        .forEach(address -> retire(address, server.identity()));
            }
        }
    }

    /** Drops a server that has been absent for long. Unlike after {@link #forget}, it counts again if it answers. */
    void forgetUntilItAnswers(KnownServer server) {
        supersede(server);
        // A seed that is not retired would join the store again as a server that was never reached.
        Stream.concat(Stream.of(server.address()), server.aliases().stream())
                .forEach(address -> retire(address, ServerIdentity.UNKNOWN));
    }

    private void retire(InstanceKey address, ServerIdentity identity) {
        forgotten.put(address, identity);
        retiredInRound.add(address);
    }

    private boolean isRunning(KnownServer server) {
        poller.poll(List.of(server.address()));
        return leadsTo(server.address(), server);
    }

    /**
     * Drops all servers, because the seeds lead to another cluster.
     *
     * @param hasOtherSeeds whether the operator has changed the seeds, and so may mean another cluster
     */
    void startAfresh(boolean hasOtherSeeds) {
        all().forEach(this::supersede);
        if (hasOtherSeeds) {
            superseded.clear();
        }
        unassignedRows.clear();
        forgotten.clear();
    }

    private void supersede(KnownServer server) {
        servers.remove(server.address());
        unassignedRows.addAll(server.unreached().confirmedRows());
        if (server.identity().isKnown()) {
            if (superseded.size() >= MAX_SUPERSEDED) {
                superseded.remove(superseded.keySet().iterator().next());
            }
            superseded.put(server.address(), server.identity());
        }
    }

    /**
     * Returns the addresses at which a superseded server answers again, like the original of a clone that has its
     * {@code server_uuid}. A restored replica has a new UUID, and counts once it has a channel to the cluster.
     * Stops polling an address at which an unrelated server answers.
     */
    List<InstanceKey> findReturnedServers(Predicate<InstanceKey> isIgnored) {
        List<InstanceKey> addresses =
                superseded.keySet().stream().filter(isIgnored.negate()).toList();
        poller.pollSparingly(addresses);
        List<InstanceKey> returned = new ArrayList<>();
        for (InstanceKey address : addresses) {
            ServerPoller.Report report = poller.reportOf(address);
            if (report == null) {
                continue;
            }
            ServerIdentity former = Objects.requireNonNull(superseded.get(address));
            if (ServerMatcher.isRestartOf(former, report.identity())
                    || report.sources().stream().anyMatch(source -> hasAddress(source) || seeds.contains(source))) {
                returned.add(address);
                superseded.remove(address);
            } else if (!ServerMatcher.replacesAtSameAddress(former, report.identity())) {
                superseded.remove(address);
            }
        }
        return returned;
    }

    /**
     * Returns the server to which the only address of a known replica leads instead, if the store has that server at
     * another address; otherwise null. The replica has not been replaced then, so it must stay known.
     */
    @Nullable InstanceKey findServerThatHides(InstanceKey address) {
        KnownServer replica = servers.get(address);
        if (replica == null
                || !replica.isReplica()
                || !replica.identity().isKnown()
                || !replica.aliases().isEmpty()
                || seeds.contains(address)) {
            return null;
        }
        return servers.values().stream()
                .filter(other -> !ServerMatcher.isSameServer(other.identity(), replica.identity())
                        && !other.address().equals(address)
                        && leadsTo(address, other)
                        && leadsTo(other.address(), other))
                .map(KnownServer::address)
                .findFirst()
                .orElse(null);
    }

    /**
     * Returns whether the server that answers at a known address belongs to the store. In a pool of addresses, it can be
     * a server of another cluster, even with the same {@code server_id}.
     */
    boolean isMemberAt(InstanceKey address, ServerPoller.Report report) {
        KnownServer before = servers.get(address);
        Stream<ServerIdentity> expected = Stream.concat(
                serversBefore.stream().map(KnownServer::identity),
                all().stream().map(KnownServer::identity));
        return seeds.contains(address)
                || (before != null && !before.identity().isKnown())
                || expected.anyMatch(known -> ServerMatcher.isRestartOf(known, report.identity()))
                || serversBefore.stream()
                        .flatMap(server -> server.unreached().rows().stream())
                        .anyMatch(row -> ServerMatcher.hasSameLocation(row.identity(), report.identity()))
                || report.sources().stream().anyMatch(this::hasAddress);
    }

    /** Records that an address leads to a server that does not belong to the store. */
    void recordStrangerAt(InstanceKey address) {
        all().stream()
                .filter(server -> server.hasAddress(address))
                .forEach(server -> takeAddressFrom(server, address, null));
    }

    /**
     * Takes an alias from its server if a source or a replica reports other ids for that address, and a new connection
     * does not reach the server there. A pod's former address can go to any other pod.
     */
    void releaseAliasIfReassigned(InstanceKey address, Predicate<ServerIdentity> hasReportedIds) {
        for (KnownServer server : all()) {
            if (server.aliases().contains(address)
                    && !seeds.contains(address)
                    && !hasReportedIds.test(server.identity())) {
                poller.pollSparingly(List.of(address));
                if (!leadsTo(address, server)) {
                    takeAddressFrom(server, address, null);
                }
            }
        }
    }

    /** Records that an address leads to a server of the store. */
    void recordServerAt(InstanceKey address, ServerIdentity identity, boolean isReplica) {
        forgotten.remove(address);
        Stream.ofNullable(displaced.remove(address)).forEach(this::put);
        all().stream()
                .filter(server -> server.hasAddress(address) && !isReportOf(server, identity))
                .forEach(server -> takeAddressFrom(server, address, identity));
        KnownServer same = findEntryOf(address, identity);
        if (same == null) {
            displaced.values().removeIf(server -> matcher.replaces(server.identity(), identity));
            for (KnownServer server : all()) {
                if (hasMovedAway(server, identity)) {
                    supersede(server);
                    recordFormerIdentity(server.identity());
                }
            }
            put(new KnownServer(address, Set.of(), identity.withoutProcessMark(), isReplica, UnreachedReplicas.NONE));
            return;
        }
        InstanceKey chosen = isBetterAddress(address, same) ? address : same.address();
        Set<InstanceKey> aliases = new HashSet<>(same.aliases());
        if (!same.hasAddress(address)) {
            // Otherwise a pod that freno reaches by a stable name would collect one more alias with each restart.
            poller.pollSparingly(aliases);
            aliases.removeIf(alias -> !seeds.contains(alias) && !leadsTo(alias, same));
        }
        aliases.add(address);
        if (seeds.contains(same.address())) {
            aliases.add(same.address());
        }
        aliases.remove(chosen);
        if (!chosen.equals(same.address())) {
            servers.remove(same.address());
        }
        put(new KnownServer(chosen, aliases, identity.withoutProcessMark(), isReplica, same.unreached()));
    }

    /**
     * Returns the entry of the server that answers at an address; null if the server is new. Drops the address's own entry
     * if another entry leads to the same process, as when two Services have moved one after the other.
     */
    private @Nullable KnownServer findEntryOf(InstanceKey address, ServerIdentity reported) {
        KnownServer entry = servers.values().stream()
                .filter(server -> isReportOf(server, reported))
                .min(Comparator.comparing((KnownServer server) -> !leadsTo(server.address(), server))
                        .thenComparing(server -> !server.aliases().contains(address)))
                .orElse(null);
        KnownServer duplicate = servers.get(address);
        if (duplicate != null && !duplicate.equals(entry)) {
            servers.remove(address);
            unassignedRows.addAll(duplicate.unreached().confirmedRows());
        }
        return entry;
    }

    /**
     * Moves the evidence of servers without an address to a running server, by preference the primary, because only the
     * evidence of running servers is evaluated. The last resort is any server, so that the evidence is saved.
     */
    void assignUnreachedReplicasToARunningServer() {
        KnownServer holder = all().stream()
                .min(Comparator.comparing((KnownServer server) -> poller.reportOf(server.address()) == null)
                        .thenComparing(KnownServer::isReplica))
                .orElse(null);
        if (holder == null) {
            return;
        }
        for (KnownServer server : all()) {
            if (!server.equals(holder) && poller.reportOf(server.address()) == null) {
                unassignedRows.addAll(server.unreached().confirmedRows());
                put(server.withUnreached(
                        new UnreachedReplicas(server.unreached().leastCount(), List.of())));
            }
        }
        put(holder.withUnreached(holder.unreached().withRows(unassignedRows)));
        unassignedRows.clear();
    }

    /**
     * Handles a server one of whose addresses now leads elsewhere, as after a switchover or when two pods restart. If
     * another member has taken its last address, the server is remembered by its ids, unless it has been rebuilt.
     *
     * @param successor the server of the store that has the address now; null if there is none
     */
    private void takeAddressFrom(KnownServer server, InstanceKey address, @Nullable ServerIdentity successor) {
        Set<InstanceKey> aliases = new HashSet<>(server.aliases());
        aliases.remove(address);
        if (!server.address().equals(address)) {
            put(server.withAddresses(server.address(), aliases));
            return;
        }
        servers.remove(address);
        poller.poll(aliases);
        aliases.removeIf(alias -> poller.reportOf(alias) != null && !leadsTo(alias, server));
        InstanceKey alias = aliases.stream().sorted().findFirst().orElse(null);
        if (alias != null) {
            aliases.remove(alias);
            put(server.withAddresses(alias, aliases));
            return;
        }
        ServerIdentity former = server.identity();
        unassignedRows.addAll(server.unreached().confirmedRows());
        if (!former.isKnown()) {
            return;
        }
        if (successor == null) {
            displaced.put(address, server.withAddresses(address, Set.of()).withUnreached(UnreachedReplicas.NONE));
            recordFormerIdentity(former);
        } else if (isRebuiltAs(server, successor)) {
            recordFormerIdentity(former);
        } else {
            String location = matcher.hasOwnLocation(former) ? former.location() : "";
            unassignedRows.add(new UnreachedReplicas.Row(former.serverId(), former.uuid(), 0, location));
        }
    }

    /** An operator skips a server to rebuild it, so a new member at a skipped address needs none of the former ids. */
    private boolean isRebuiltAs(KnownServer server, ServerIdentity successor) {
        return ServerMatcher.replacesAtSameAddress(server.identity(), successor)
                || (isSkipped.test(server.address())
                        && serversBefore.stream().noneMatch(other -> matcher.replaces(other.identity(), successor)));
    }

    /** Returns whether a server has left its address and has just appeared at another one, like a restarted pod. */
    private boolean hasMovedAway(KnownServer server, ServerIdentity appeared) {
        return !leadsTo(server.address(), server)
                && !seeds.contains(server.address())
                && matcher.replaces(server.identity(), appeared);
    }

    private boolean isBetterAddress(InstanceKey address, KnownServer server) {
        boolean mayFloat = prefersOtherAddresses
                && seeds.contains(server.address())
                && !server.address().host().equals("localhost");
        // Keep the server's own address for one more round. The seed may have answered just before the server died,
        // and leads to another server after a failover.
        boolean mayHaveDied = seeds.contains(address) && poller.hasJustStoppedAnswering(server.address());
        return (!leadsTo(server.address(), server) && !mayHaveDied) || (mayFloat && !seeds.contains(address));
    }

    private boolean leadsTo(InstanceKey address, KnownServer server) {
        ServerPoller.Report report = poller.reportOf(address);
        return report != null && isReportOf(server, report.identity());
    }

    /** Returns whether a report of this round comes from a known server, and not from a twin that runs beside it. */
    boolean isReportOf(KnownServer server, ServerIdentity reported) {
        ServerPoller.Report atOwnAddress = poller.reportOf(server.address());
        boolean isTwin = atOwnAddress != null
                && ServerMatcher.isSameServer(atOwnAddress.identity(), reported)
                && !ServerMatcher.isSameProcess(atOwnAddress.identity(), reported);
        return ServerMatcher.isSameServer(reported, server.identity()) && !isTwin;
    }
}
