package dev.freno.cli.watch;

import dev.freno.cli.login.Database;
import dev.freno.cli.login.Privilege;
import dev.freno.cli.watch.ReplicaListing.ListedReplica;
import dev.freno.cli.watch.ReplicaListing.ListingOutcome;
import dev.freno.core.store.InstanceKey;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Keeps track of the replicas of a MySQL or MariaDB primary while the service runs. It lists the replicas of every
 * known server, so it also finds replicas of replicas, and those of a promoted replica after a failover.
 *
 * <p>A replica is never forgotten. {@code SHOW REPLICAS} lists only connected replicas, and a replica that has
 * disconnected is the one that falls behind.
 *
 * <p>Not thread-safe. {@link #refresh} blocks for some seconds for each server that does not answer.
 */
final class ReplicaTracker implements AutoCloseable {
    /** The placeholder host name for all replicas that freno is not allowed to list. */
    private static final String UNLISTED = "unlisted-replicas";

    private final Database database;
    private final ReplicaWatchOptions options;
    private final TrackedServer primary;

    /** The tracked servers: first the primary of {@code --database}, then the replicas in order of discovery. */
    private final Map<InstanceKey, TrackedServer> servers = new LinkedHashMap<>();

    /** The replicas that {@code SHOW REPLICAS} lists but that freno cannot watch, by {@code server_id}. */
    private final Map<String, UnmonitorableReplica> unwatchable = new TreeMap<>();

    /**
     * The backoff timers of the searches for replicas that are unreachable at all known addresses, by {@code
     * server_id}.
     */
    private final Map<String, RetryTimer> searches = new HashMap<>();

    /** The error message for each server whose replicas cannot be listed, by the server's address. */
    private final Map<InstanceKey, String> listingProblems = new TreeMap<>();

    /** The replicas that were promoted: at their last poll, they were writable and had no replication source. */
    private final Set<InstanceKey> promoted = new HashSet<>();

    private boolean isPrimaryRecognizable;

    /**
     * A snapshot of the discovered replicas.
     *
     * @param replicas the addresses of the replicas that freno can watch, connected or not
     * @param unwatchable a name for each other replica, with the reason why freno cannot watch it
     * @param promoted the replicas that are now writable and have no replication source
     * @param isPrimaryRecognizable see {@link ServerRoles#isRecognizableAsPrimary}
     */
    record DiscoveredReplicas(
            List<InstanceKey> replicas,
            Map<InstanceKey, String> unwatchable,
            Set<InstanceKey> promoted,
            boolean isPrimaryRecognizable) {}

    private record UnmonitorableReplica(InstanceKey name, String reason) {}

    ReplicaTracker(Database database, ReplicaWatchOptions options) {
        this.database = database;
        this.options = options;
        this.primary = new TrackedServer(database, database.url().server(), "");
        servers.put(primary.address(), primary);
    }

    /**
     * Finds the replicas for the first time, including replicas of replicas.
     *
     * @throws SQLException if the primary cannot be asked
     */
    DiscoveredReplicas start() throws SQLException {
        findAddressesOfUnreachedReplicas(primary, listReplicas(primary), new HashSet<>(Set.of(primary.serverId())));
        DiscoveredReplicas before;
        DiscoveredReplicas latest = snapshot();
        do {
            before = latest;
            latest = refresh();
        } while (latest.replicas().size() > before.replicas().size());
        return latest;
    }

    /** Runs {@code SHOW REPLICAS} once on each tracked server, and logs in to any new replica. */
    DiscoveredReplicas refresh() {
        Map<TrackedServer, ReplicaListing> listings = new LinkedHashMap<>();
        Set<String> answeringIds = new HashSet<>();
        for (TrackedServer server : servers.values()) {
            try {
                if (server.isPollDue()) {
                    listings.put(server, listReplicas(server));
                    answeringIds.add(server.serverId());
                }
            } catch (SQLException failed) {
                // Print no warning if listing a server's replicas fails, because the node's probes already report an
                // unreachable server.
                server.reconnectLater();
            }
        }
        unwatchable.keySet().removeAll(answeringIds);
        searches.keySet().removeAll(answeringIds);
        listings.forEach((server, listing) -> {
            try {
                findAddressesOfUnreachedReplicas(server, listing, answeringIds);
            } catch (SQLException failed) {
                server.reconnectLater();
            }
        });
        return snapshot();
    }

    private ReplicaListing listReplicas(TrackedServer server) throws SQLException {
        Connection connection = server.connection();
        ReplicaListing listing = ReplicaListing.read(database, connection);
        boolean isPrimary = server == primary;
        String galera = isPrimary ? findGaleraProblem(connection) : "";
        // Jobs must wait if a server has replicas that freno cannot list, or if the primary may have such replicas. A
        // replica that merely denies SHOW REPLICAS blocks no job: its account may have fewer privileges, and a replica
        // seldom has replicas of its own.
        boolean isRefused = listing.outcome() == ListingOutcome.REFUSED
                || (isPrimary && listing.outcome() == ListingOutcome.MAYBE_REPLICAS);
        if (isRefused || !galera.isEmpty()) {
            listingProblems.put(server.address(), server.address() + " " + (isRefused ? listing.problem() : galera));
            server.reconnectLater();
            return new ReplicaListing(ListingOutcome.REFUSED, List.of(), listing.problem());
        }
        // Only a successful SHOW REPLICAS clears an earlier listing error. If no replica is connected now, the replicas
        // that could not be listed may merely have disconnected, and jobs must keep waiting for them.
        if (listing.outcome() == ListingOutcome.LISTED) {
            listingProblems.remove(server.address());
        }
        readRole(server, connection);
        server.recordSuccess();
        return listing;
    }

    private void readRole(TrackedServer server, Connection connection) throws SQLException {
        if (server == primary) {
            // On each new session, test whether the node can detect the primary, because the privilege to read the
            // replication status can be granted later. Once true, the result stays true, so that the node keeps
            // following failovers after the old primary has become a replica.
            isPrimaryRecognizable = isPrimaryRecognizable
                    || (server.hasReconnectedSinceLastPoll()
                            && ServerRoles.isRecognizableAsPrimary(connection, options));
        } else if (ServerRoles.isWritableAndNotReplica(connection)) {
            promoted.add(server.address());
        } else {
            promoted.remove(server.address());
        }
    }

    /**
     * Returns an error text if the server is in a Galera cluster, whose other nodes can lag but are not listed as
     * replicas.
     */
    private static String findGaleraProblem(Connection connection) throws SQLException {
        String nodes = Database.queryVariable(connection, "SHOW GLOBAL STATUS LIKE 'wsrep_cluster_size'");
        return nodes.matches("0?|1")
                ? ""
                : "is in a Galera cluster of " + nodes
                        + " nodes: list them in a configuration file instead of --database";
    }

    /**
     * Searches for the address of each replica that {@code SHOW REPLICAS} lists but that freno has not reached in this
     * poll.
     */
    private void findAddressesOfUnreachedReplicas(
            TrackedServer source, ReplicaListing listing, Set<String> answeringIds) throws SQLException {
        List<ListedReplica> unanswered = listing.replicas().stream()
                .filter(replica -> !answeringIds.contains(replica.serverId()))
                .filter(replica -> !options.ignored().contains(replica.nameFromServerId()))
                .toList();
        if (unanswered.stream().noneMatch(replica -> retryTimerFor(replica).isDue())) {
            return;
        }
        Map<ListedReplica, UnmonitorableReplica> notFound = new LinkedHashMap<>();
        Set<InstanceKey> ignoredAddresses = new HashSet<>();
        List<ListedReplica> perhapsIgnored = new ArrayList<>();
        for (ListedReplica replica : unanswered) {
            retryTimerFor(replica).postpone();
            List<InstanceKey> candidates = replica.candidateAddresses(source.connection());
            UnmonitorableReplica failure = locateReplica(replica, candidates, source.connection());
            if (failure == null) {
                answeringIds.add(replica.serverId());
                unwatchable.remove(replica.serverId());
            } else if (!isTracked(replica.serverId())) {
                notFound.put(replica, failure);
                List<InstanceKey> ignored =
                        candidates.stream().filter(options::ignoresServer).toList();
                ignoredAddresses.addAll(ignored);
                if (!ignored.isEmpty()) {
                    perhapsIgnored.add(replica);
                }
            }
        }
        // freno does not log in to an address in --ignore, and so cannot read its server_id. Assume that each ignored
        // address belongs to one of the replicas that were not found.
        if (perhapsIgnored.size() <= ignoredAddresses.size()) {
            perhapsIgnored.forEach(notFound::remove);
            perhapsIgnored.forEach(replica -> unwatchable.remove(replica.serverId()));
        }
        // A replica that freno cannot watch keeps the name under which it was first reported, because an operator may
        // have used that name with "freno skip-host".
        notFound.forEach((replica, failure) -> unwatchable.merge(
                replica.serverId(),
                failure,
                (earlier, latest) -> new UnmonitorableReplica(earlier.name(), latest.reason())));
        if (!notFound.isEmpty()) {
            // Open a new connection for the next search for replicas, because a global GRANT only affects new sessions.
            source.close();
        }
    }

    private RetryTimer retryTimerFor(ListedReplica replica) {
        return searches.computeIfAbsent(replica.serverId(), _ -> new RetryTimer());
    }

    /**
     * Logs in to each possible address of a replica, and tracks the address that has the replica's {@code server_id}.
     * Returns null on success, or else the reason why the replica cannot be watched.
     */
    private @Nullable UnmonitorableReplica locateReplica(
            ListedReplica replica, List<InstanceKey> candidates, Connection source) throws SQLException {
        List<InstanceKey> untried = candidates.stream()
                .filter(address -> !servers.containsKey(address) && !options.ignoresServer(address))
                .toList();
        List<String> failures = new ArrayList<>();
        for (InstanceKey address : untried) {
            try {
                if (!ReplicaListing.readServerId(database, address).equals(replica.serverId())) {
                    continue;
                }
            } catch (SQLException refused) {
                failures.add(ReplicaListing.describeLoginFailure(database, source, address, refused));
                continue;
            }
            if (!database.canReadReplicationPosition(address)) {
                return new UnmonitorableReplica(
                        address,
                        "the account may not read the replication status of " + address + ": "
                                + database.grantStatement(source, Privilege.READ_POSITION));
            }
            trackReplica(address, replica.serverId());
            return null;
        }
        return new UnmonitorableReplica(
                untried.size() == 1 && !failures.isEmpty()
                        ? untried.getFirst()
                        : placeholderAddress(replica.nameFromServerId()),
                failures.isEmpty()
                        ? "freno finds no address of the replica with server_id " + replica.serverId() + ": "
                                + ReplicaListing.adviceForUnknownReplicaAddress(database, source)
                        : "freno cannot log in to the replica with server_id " + replica.serverId() + " at "
                                + String.join(" or ", failures));
    }

    /** Tracks a replica, and drops any old address with the same {@code server_id}, such as that of a restarted pod. */
    private void trackReplica(InstanceKey address, String serverId) {
        List<TrackedServer> moved = servers.values().stream()
                .filter(server -> server != primary && server.serverId().equals(serverId))
                .toList();
        for (TrackedServer old : moved) {
            old.close();
            servers.remove(old.address());
            listingProblems.remove(old.address());
        }
        servers.put(address, new TrackedServer(database, address, serverId));
    }

    private boolean isTracked(String serverId) {
        return servers.values().stream().anyMatch(server -> server.serverId().equals(serverId));
    }

    private static InstanceKey placeholderAddress(String name) {
        return new InstanceKey(name, InstanceKey.NO_PORT);
    }

    private DiscoveredReplicas snapshot() {
        Map<InstanceKey, String> reasons = new TreeMap<>();
        unwatchable.forEach((serverId, replica) -> {
            // A replica that freno cannot watch is named after its probable address. If another replica has that
            // address, the name is built from the server_id instead.
            boolean isTaken = servers.containsKey(replica.name()) || reasons.containsKey(replica.name());
            reasons.put(
                    isTaken ? placeholderAddress(ListedReplica.nameFromServerId(serverId)) : replica.name(),
                    replica.reason());
        });
        if (!listingProblems.isEmpty() && !options.ignored().contains(UNLISTED)) {
            reasons.put(placeholderAddress(UNLISTED), String.join("; ", listingProblems.values()));
        }
        return new DiscoveredReplicas(
                servers.keySet().stream().skip(1).toList(), reasons, Set.copyOf(promoted), isPrimaryRecognizable);
    }

    @Override
    public void close() {
        servers.values().forEach(TrackedServer::close);
    }
}
