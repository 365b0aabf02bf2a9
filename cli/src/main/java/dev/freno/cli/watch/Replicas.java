package dev.freno.cli.watch;

import dev.freno.cli.login.Database;
import dev.freno.cli.login.DatabaseUrl;
import dev.freno.client.change.sql.Sql;
import dev.freno.core.store.InstanceKey;
import dev.freno.server.stores.postgresql.PostgresStoreKind;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The replicas of a primary at one moment, as far as the account can find them. Immutable.
 *
 * @param connected the {@code server_id} of each replica that MySQL or MariaDB lists, watched or not
 * @param names the names of the replicas that are watched
 * @param addresses the addresses at which freno logs in to watch them; empty if the primary reports their lag
 * @param problem why some replicas cannot be watched, as the rest of a sentence that begins with the primary's name;
 *     empty if all can be watched
 */
public record Replicas(Set<String> connected, List<String> names, List<InstanceKey> addresses, String problem) {
    /**
     * Lists PostgreSQL's physical standbys, without logical replication consumers and WAL archivers such as
     * pg_receivewal. Without pg_monitor, {@code state} is null.
     */
    private static final String STANDBYS = """
            SELECT application_name, host(client_addr) AS address, state FROM pg_stat_replication
            WHERE (state IS NULL OR replay_lsn IS NOT NULL)
              AND pid IN (SELECT pid FROM pg_stat_activity WHERE datid IS NULL)
            """;

    /** Creates a list of replicas all of which freno can watch. */
    public static Replicas ofMonitorableReplicas(List<String> names, List<InstanceKey> addresses) {
        return new Replicas(Set.of(), names, addresses, "");
    }

    /** Creates an empty list for a primary whose replicas cannot be listed, with the reason for the user. */
    public static Replicas emptyBecauseListingFailed(String why) {
        return new Replicas(Set.of("unknown"), List.of(), List.of(), why);
    }

    /**
     * Returns the replicas that {@code --replica} names, or else discovers the primary's. Omits those in {@code
     * --ignore}.
     */
    public static Replicas of(Database database, Connection primary, ReplicaWatchOptions options) throws SQLException {
        List<InstanceKey> named = options.replicas();
        if (options.ignoresReplicas()) {
            return ofMonitorableReplicas(List.of(), List.of());
        }
        Replicas all = !named.isEmpty()
                ? ofMonitorableReplicas(
                        named.stream().map(InstanceKey::toString).toList(), named)
                : database.url().kind() == DatabaseUrl.DatabaseProduct.POSTGRESQL
                        ? findStandbys(primary)
                        : findMySqlReplicas(database, primary, options);
        return all.withoutIgnored(options.ignored());
    }

    private Replicas withoutIgnored(List<String> ignored) {
        return new Replicas(
                connected,
                names.stream()
                        .filter(name -> !ignored.contains(name)
                                && !ignored.contains("standby." + name)
                                && !ignored.contains(name.replaceFirst(":\\d+$", "")))
                        .toList(),
                addresses.stream()
                        .filter(login -> !isServerInList(login, ignored))
                        .toList(),
                problem);
    }

    /** Whether a list of host names contains this server, with or without its port. */
    static boolean isServerInList(InstanceKey server, List<String> names) {
        return names.contains(server.toString()) || names.contains(server.host());
    }

    /** Returns the names of the watched replicas that were not in the earlier listing. */
    public List<String> replicasAddedSince(Replicas before) {
        return names.stream().filter(name -> !before.names.contains(name)).toList();
    }

    /** Whether a new replica has connected since the earlier listing, and freno cannot watch all connected replicas. */
    public boolean hasNewUnmonitorableReplica(Replicas before) {
        return !problem.isEmpty() && !before.connected.containsAll(connected);
    }

    private static Replicas findStandbys(Connection primary) throws SQLException {
        List<Map<String, String>> standbys = Sql.queryRows(primary, STANDBYS);
        // The suggested GRANT must name current_user, which differs from the login role after SET ROLE.
        String role = Sql.queryString(primary, "SELECT quote_ident(current_user)");
        return standbys.stream()
                        .anyMatch(standby -> standby.getOrDefault("state", "").isEmpty())
                ? emptyBecauseListingFailed("has " + formatCount(standbys.size()) + ", and '" + role
                        + "' may not see how far behind they are: GRANT pg_monitor TO " + role)
                : ofMonitorableReplicas(
                        standbys.stream().map(Replicas::standbyName).toList(), List.of());
    }

    /**
     * Returns the name of a standby in {@code pg_stat_replication}. Refused checks show the same name, so users can
     * copy it to {@code --ignore}.
     */
    public static String standbyName(Map<String, String> standby) {
        String address = standby.getOrDefault("address", "");
        return PostgresStoreKind.standbyHostName(
                        standby.getOrDefault("application_name", ""), address.isEmpty() ? null : address)
                .replaceFirst("^standby\\.", "");
    }

    private static Replicas findMySqlReplicas(Database database, Connection primary, ReplicaWatchOptions options)
            throws SQLException {
        ReplicaListing listing = ReplicaListing.read(database, primary);
        if (!listing.problem().isEmpty()) {
            return emptyBecauseListingFailed(listing.problem());
        }
        Set<String> listedIds = new LinkedHashSet<>();
        Set<InstanceKey> addresses = new LinkedHashSet<>();
        for (ReplicaListing.ListedReplica replica : listing.replicas()) {
            if (!options.ignored().contains(replica.nameFromServerId())) {
                listedIds.add(replica.serverId());
                addresses.addAll(replica.candidateAddresses(primary));
            }
        }
        int candidates = addresses.size();
        addresses.removeIf(options::ignoresServer);
        Map<InstanceKey, String> serverIds = new LinkedHashMap<>();
        List<String> failures = new ArrayList<>();
        for (InstanceKey address : addresses) {
            try {
                serverIds.put(address, ReplicaListing.readServerId(database, address));
            } catch (SQLException refused) {
                failures.add(ReplicaListing.describeLoginFailure(database, primary, address, refused));
            }
        }
        Replicas found = matchByServerId(listedIds, candidates - addresses.size(), serverIds, failures);
        return found.problem.isEmpty() || !failures.isEmpty()
                ? found
                : new Replicas(
                        found.connected,
                        found.names,
                        found.addresses,
                        found.problem + ": " + ReplicaListing.adviceForUnknownReplicaAddress(database, primary));
    }

    /**
     * Matches the servers that freno has logged in to with the replicas that the primary lists.
     *
     * @param listedIds the {@code server_id} of each listed replica
     * @param ignoredAddresses how many candidate addresses were not tried because they are ignored
     * @param serverIds the {@code server_id} at each address at which the login succeeded
     * @param failures a description of each login that failed
     */
    public static Replicas matchByServerId(
            Set<String> listedIds, int ignoredAddresses, Map<InstanceKey, String> serverIds, List<String> failures) {
        List<InstanceKey> reached = new ArrayList<>();
        Set<String> foundIds = new HashSet<>();
        serverIds.forEach((address, serverId) -> {
            if (listedIds.contains(serverId) && foundIds.add(serverId)) {
                reached.add(address);
            }
        });
        boolean isComplete = foundIds.size() == listedIds.size()
                || (failures.isEmpty() && foundIds.size() + ignoredAddresses >= listedIds.size());
        String problem = "has " + formatCount(listedIds.size()) + ", and freno cannot log in to "
                + (failures.isEmpty() ? "all of them" : String.join(" and ", failures));
        // Return the reachable replicas even if some are not, so that a job notices a new replica while another is
        // down.
        return new Replicas(
                listedIds, reached.stream().map(InstanceKey::toString).toList(), reached, isComplete ? "" : problem);
    }

    /** Formats names as "replicas db2, db3 and db4:3307", without the default ports. */
    public static String formatNames(List<String> names) {
        List<String> shown = names.stream()
                .map(name -> name.replaceFirst(":(3306|5432)$", ""))
                .toList();
        return shown.size() == 1
                ? "replica " + shown.getFirst()
                : "replicas " + String.join(", ", shown.subList(0, shown.size() - 1)) + " and " + shown.getLast();
    }

    static String formatCount(int replicas) {
        return replicas == 1 ? "a replica" : replicas + " replicas";
    }
}
