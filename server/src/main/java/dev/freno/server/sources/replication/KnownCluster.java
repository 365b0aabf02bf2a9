package dev.freno.server.sources.replication;

import dev.freno.core.rules.Rules;
import dev.freno.core.rules.SkippedHost;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.store.StoreKey;
import dev.freno.server.sources.KnownStandbys;
import dev.freno.server.topology.ServerIdentity;
import dev.freno.server.topology.ServerMatcher;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.stream.Stream;

/**
 * All that the discovery of one store keeps across a restart.
 *
 * @param seeds the seeds from which the servers were found. {@link SavedStandbys} has no servers, and keeps its primary here
 * @param forgotten the addresses that an operator has retired, each with the server that was there
 * @param superseded the unreachable servers that seem to have moved or to belong to a former cluster. They hold no jobs,
 *     but count again as soon as one answers at its address
 * @param appliedCommands the {@code forget-host} commands that this node has carried out. Each is carried out once, so
 *     that a server which returns later is remembered again
 */
record KnownCluster(
        List<InstanceKey> seeds,
        List<KnownServer> servers,
        Map<InstanceKey, ServerIdentity> forgotten,
        Map<InstanceKey, ServerIdentity> superseded,
        Set<String> appliedCommands,
        KnownStandbys standbys) {
    static final KnownCluster NONE =
            new KnownCluster(List.of(), List.of(), Map.of(), Map.of(), Set.of(), KnownStandbys.NONE);

    KnownCluster {
        seeds = List.copyOf(seeds);
        servers = List.copyOf(servers);
        forgotten = Map.copyOf(forgotten);
        superseded = Map.copyOf(superseded);
        appliedCommands = Set.copyOf(appliedCommands);
    }

    ServerMatcher matcher() {
        return new ServerMatcher(servers.stream().map(KnownServer::identity).toList());
    }

    boolean hasAddress(InstanceKey address) {
        return seeds.contains(address) || servers.stream().anyMatch(server -> server.hasAddress(address));
    }

    Set<InstanceKey> listAddresses() {
        Set<InstanceKey> addresses = new HashSet<>(seeds);
        servers.forEach(server -> addresses.add(server.address()));
        servers.forEach(server -> addresses.addAll(server.aliases()));
        return addresses;
    }

    /** Returns the primaries to which discovery has logged in. In a pair or a ring, each server has a source, and counts. */
    List<KnownServer> findPrimaries() {
        boolean isRing = servers.stream().allMatch(KnownServer::isReplica);
        return servers.stream()
                .filter(server -> server.identity().isKnown() && (isRing || !server.isReplica()))
                .toList();
    }

    /** Returns whether both clusters have the same MySQL or MariaDB primary. A copy has the same ids, so an address must match, too. */
    boolean sharesMySqlPrimaryWith(KnownCluster found) {
        return !Collections.disjoint(listAddresses(), found.listAddresses())
                && findPrimaries().stream()
                        .anyMatch(own -> found.findPrimaries().stream()
                                .anyMatch(other -> ServerMatcher.isRestartOf(own.identity(), other.identity())));
    }

    /** Returns whether the cluster has the given primary. The address counts, because copies of a backup share the system identifier. */
    boolean hasPostgresPrimary(String systemId, InstanceKey address) {
        return standbys.systemIdAndTimeline().startsWith(systemId + "/")
                && (servers.isEmpty()
                        ? seeds.contains(address)
                        : servers.stream().anyMatch(server -> !server.isReplica() && server.hasAddress(address)));
    }

    static String toAppliedCommand(SkippedHost command) {
        return command.expiry().epochMillis() + " " + command.host();
    }

    /**
     * Returns this cluster from the file of one store as another store must see it. A file that is no longer written has missed
     * the latest {@code forget-host} commands.
     *
     * @param hosts the primary, and the standbys that the other store measures at their addresses
     */
    KnownCluster toSeenBy(StoreKey store, List<InstanceKey> hosts, Rules rules, long nowMillis) {
        List<KnownServer> remaining = new ArrayList<>(servers);
        KnownStandbys expected = standbys.withOnlyListed(hosts);
        for (SkippedHost command : rules.forgottenHosts()) {
            if (command.isActiveAt(nowMillis) && !appliedCommands.contains(toAppliedCommand(command))) {
                remaining.removeIf(server -> command.forgetsHost(server.address(), store.name()));
                expected = expected.withoutForgotten(command, store.name());
            }
        }
        return new KnownCluster(seeds, remaining, forgotten, superseded, appliedCommands, expected);
    }

    /** Adds the servers that another store knows at the same primary, except those that are retired in this store. */
    KnownCluster withServersOfOtherStore(KnownCluster other) {
        List<KnownServer> wanted = other.servers.stream()
                .filter(server -> !forgotten.containsKey(server.address()))
                .toList();
        return withServersOf(new KnownCluster(seeds, wanted, Map.of(), Map.of(), Set.of(), KnownStandbys.NONE));
    }

    /** Returns whether discovery has never logged in to a server, as at a store's first start. */
    boolean isBlank() {
        return forgotten.isEmpty()
                && servers.stream().noneMatch(server -> server.identity().isKnown());
    }

    /** Returns whether a later round has kept one of these servers, or has found a server with their data. */
    boolean isContinuedBy(KnownCluster later) {
        return anyPairMatches(later, ServerMatcher::isSameServer)
                || anyPairMatches(later, ServerMatcher::isSameCluster);
    }

    /** Returns whether the standbys of a PostgreSQL cluster are still known, as those of the previous cluster are. */
    boolean hasStandbysOf(KnownCluster found) {
        return found.servers.stream()
                .anyMatch(server -> standbys.includesCluster(server.identity().serverId()));
    }

    /**
     * Returns whether discovery has found this cluster again. An address must match, too, because a copy of a cluster has the
     * same ids.
     *
     * @param isOfCluster compares one of these servers with a server that was found
     */
    boolean isFoundAgainIn(KnownCluster found, BiPredicate<ServerIdentity, ServerIdentity> isOfCluster) {
        return anyPairMatches(found, isOfCluster)
                && Stream.concat(found.seeds.stream(), found.servers.stream().map(KnownServer::address))
                        .anyMatch(this::hasAddress);
    }

    /** Returns whether one of these servers and one of the later servers have matching identities. */
    private boolean anyPairMatches(KnownCluster later, BiPredicate<ServerIdentity, ServerIdentity> matches) {
        return servers.stream()
                .anyMatch(own ->
                        later.servers.stream().anyMatch(other -> matches.test(own.identity(), other.identity())));
    }

    /**
     * Returns whether this node may import the database servers of another member of the group. Both nodes must have
     * applied the same {@code forget-host} commands and have seen the same PostgreSQL promotions. Otherwise the import
     * would bring back a retired server or a promoted standby.
     */
    boolean isInStepWith(KnownCluster member) {
        return Set.copyOf(seeds).equals(Set.copyOf(member.seeds))
                && findLatestExpiryByHost().equals(member.findLatestExpiryByHost())
                && standbys.systemIdAndTimeline().equals(member.standbys.systemIdAndTimeline());
    }

    /**
     * Returns the expiry of the latest applied {@code forget-host} command for each host. A repeated command replaces the
     * rule of the earlier command, so a node that was down meanwhile never applies the earlier one.
     */
    private Map<String, Long> findLatestExpiryByHost() {
        Map<String, Long> expiries = new HashMap<>();
        for (String command : appliedCommands) {
            String[] expiryAndHost = command.split(" ", 2);
            expiries.merge(expiryAndHost[expiryAndHost.length - 1], Long.parseLong(expiryAndHost[0]), Math::max);
        }
        return expiries;
    }

    /**
     * Returns the database servers that this node or another member of the group knows, without the old addresses of
     * servers that have moved. The names of PostgreSQL standbys are not merged.
     */
    KnownCluster withServersOf(KnownCluster member) {
        List<KnownServer> all = new ArrayList<>();
        Map<InstanceKey, ServerIdentity> moved = new HashMap<>(superseded);
        for (KnownServer own : servers) {
            if (member.hasSuperseded(own) && acceptsNewAddress(own, member)) {
                moved.put(own.address(), own.identity());
            } else {
                all.add(member.addUnreachedReplicasTo(own));
            }
        }
        Map<InstanceKey, ServerIdentity> retired = new HashMap<>(forgotten);
        for (KnownServer other : member.servers) {
            if (!hasSuperseded(other) && servers.stream().noneMatch(other::overlaps)) {
                all.add(other);
                retired.remove(other.address());
            }
        }
        return new KnownCluster(seeds, all, retired, moved, appliedCommands, standbys);
    }

    /**
     * Returns whether another member has a server, or its replacement, at an address that this node has not superseded.
     * After a replica has moved and moved back, two nodes can each have superseded the address that the other one uses.
     */
    private boolean acceptsNewAddress(KnownServer own, KnownCluster member) {
        ServerMatcher matcher = matcher();
        return member.servers.stream()
                .anyMatch(other -> matcher.replaces(own.identity(), other.identity()) && !hasSuperseded(other));
    }

    private boolean hasSuperseded(KnownServer server) {
        return !hasAddress(server.address())
                && ServerMatcher.isSameServer(
                        server.identity(), superseded.getOrDefault(server.address(), ServerIdentity.UNKNOWN));
    }

    private KnownServer addUnreachedReplicasTo(KnownServer source) {
        return source.withUnreached(servers.stream()
                .filter(source::overlaps)
                .map(KnownServer::unreached)
                .reduce(source.unreached(), UnreachedReplicas::withConfirmedReplicasOf));
    }

    /**
     * Returns these servers and those that another node has found in the same cluster. A server that was forgotten on
     * only one of the nodes stays known.
     */
    KnownCluster union(KnownCluster other, List<InstanceKey> latestSeeds) {
        List<KnownServer> all = new ArrayList<>(other.servers);
        servers.stream()
                .filter(own -> other.servers.stream().noneMatch(own::overlaps))
                .forEach(all::add);
        Map<InstanceKey, ServerIdentity> retired = new HashMap<>(servers.isEmpty() ? other.forgotten : forgotten);
        all.forEach(server -> retired.remove(server.address()));
        // After a promotion, the older list has the standby that is the primary now.
        KnownStandbys latest = standbys.systemIdAndTimeline().equals(other.standbys.systemIdAndTimeline())
                ? other.standbys.withNamesOf(standbys)
                : other.standbys;
        return new KnownCluster(latestSeeds, all, retired, other.superseded, appliedCommands, latest);
    }

    /**
     * Returns this cluster for a store that takes it from a copy or from another store's file. Each inactive PostgreSQL slot
     * counts as a missing standby again, because the file's store may have watched that standby by its address.
     *
     * @param ownCommands the {@code forget-host} commands that the store has carried out already, perhaps for a namesake in
     *     another cluster
     */
    KnownCluster toAdopted(Set<String> ownCommands) {
        Set<String> commands = new HashSet<>(appliedCommands);
        commands.addAll(ownCommands);
        return new KnownCluster(seeds, servers, forgotten, superseded, commands, standbys.withoutUsedSlots());
    }

    KnownCluster withSeeds(List<InstanceKey> latest) {
        return new KnownCluster(latest, servers, forgotten, superseded, appliedCommands, standbys);
    }

    KnownCluster withStandbys(KnownStandbys latest) {
        return new KnownCluster(seeds, servers, forgotten, superseded, appliedCommands, latest);
    }
}
