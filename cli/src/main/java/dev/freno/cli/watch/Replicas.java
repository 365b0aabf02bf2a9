package dev.freno.cli.watch;

import dev.freno.change.sql.Sql;
import dev.freno.cli.login.Database;
import dev.freno.cli.login.DatabaseUrl;
import dev.freno.core.store.InstanceKey;
import dev.freno.server.sources.ReplicationFindings;
import dev.freno.server.stores.postgresql.PostgresStoreKind;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * The replicas of a primary at one moment, as far as the account can find them. Immutable.
 *
 * @param names the names of the replicas that are watched
 * @param addresses the addresses at which freno logs in to watch them; empty if the primary reports their lag
 * @param problem why some replicas cannot be watched, with the remedy; empty if all can be watched
 */
public record Replicas(List<String> names, List<InstanceKey> addresses, String problem) {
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
        return new Replicas(names, addresses, "");
    }

    /**
     * Returns the replicas that {@code --replica} names, or else discovers the primary's. Omits those in {@code
     * --ignore}.
     */
    public static Replicas of(Database database, Connection primary, ReplicaWatchOptions options, ReplicaSearch search)
            throws SQLException {
        List<InstanceKey> named = options.replicas();
        if (options.ignoresReplicas()) {
            return ofMonitorableReplicas(List.of(), List.of());
        }
        Replicas all = !named.isEmpty()
                ? ofMonitorableReplicas(
                        named.stream().map(InstanceKey::toString).toList(), named)
                : database.url().kind() == DatabaseUrl.DatabaseProduct.POSTGRESQL
                        ? findStandbys(database, primary)
                        : findMySqlReplicas(database, search);
        return all.withoutIgnored(options.ignored());
    }

    Replicas withoutIgnored(List<String> ignored) {
        return new Replicas(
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

    static Replicas findStandbys(Database database, Connection primary) throws SQLException {
        List<Map<String, String>> standbys = Sql.queryRows(primary, STANDBYS);
        // The suggested GRANT must name current_user, which differs from the login role after SET ROLE.
        String role = Sql.queryString(primary, "SELECT quote_ident(current_user)");
        return standbys.stream()
                        .anyMatch(standby -> standby.getOrDefault("state", "").isEmpty())
                ? new Replicas(
                        List.of(),
                        List.of(),
                        database.url().server() + " has " + formatCount(standbys.size()) + ", and '" + role
                                + "' may not see how far behind they are:\n  GRANT pg_monitor TO " + role + ";")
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

    /** Returns the replicas below a MySQL or MariaDB primary, including those that an earlier search has found. */
    public static Replicas findMySqlReplicas(Database database, ReplicaSearch search) {
        boolean isAtStart = !search.hasRun();
        ReplicationFindings found = search.run();
        // In a master-master pair, the primary is a replica, too.
        List<InstanceKey> addresses = found.replicas().stream()
                .filter(replica -> !replica.equals(database.url().server()))
                .toList();
        return new Replicas(
                addresses.stream().map(InstanceKey::toString).toList(),
                addresses,
                found.problems().stream()
                        // Galera's own flow control slows a job down.
                        .filter(problem -> !problem.isAboutGaleraNodes())
                        // During a job, an outage of the primary is left to the job's own session.
                        .filter(problem -> problem.cause() != null || isAtStart)
                        .map(ReplicationFindings.Problem::describeForTerminal)
                        .collect(Collectors.joining("\n")));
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
