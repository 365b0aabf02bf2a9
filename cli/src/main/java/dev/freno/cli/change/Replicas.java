package dev.freno.cli.change;

import dev.freno.cli.login.Database;
import dev.freno.cli.login.DatabaseUrl;
import dev.freno.cli.login.Right;
import dev.freno.client.change.sql.Sql;
import dev.freno.core.store.InstanceKey;
import dev.freno.server.stores.postgresql.PostgresKind;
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
 * What replicates from the primary of a job, as far as the job's account can find out.
 *
 * <p>Immutable.
 *
 * @param connected the number of each server that MySQL or MariaDB lists, watched or not
 * @param names of those that will be watched
 * @param logins where to log in for that; none if the primary itself reports how far they are
 * @param missing why some cannot be watched, as the end of a sentence about the primary; empty if all can
 */
record Replicas(Set<String> connected, List<String> names, List<InstanceKey> logins, String missing) {
    private static final int UNKNOWN = -1;

    private static final String STANDBYS =
            "SELECT application_name, host(client_addr) AS address, state FROM pg_stat_replication WHERE state IS NULL OR (replay_lsn IS NOT NULL"
                    + " AND pid IN (SELECT pid FROM pg_stat_activity WHERE datid IS NULL))"; // others are logical

    private static final String ADDRESSES =
            "SELECT host FROM information_schema.processlist WHERE command LIKE 'Binlog Dump%'";

    private static final int ALIVE_SECONDS = 5;

    /** All of these can be watched. */
    static Replicas watched(List<String> names, List<InstanceKey> logins) {
        return new Replicas(Set.of(), names, logins, "");
    }

    /** The same without those that must not hold the job. */
    Replicas without(List<String> ignored) {
        return new Replicas(
                connected,
                names.stream()
                        .filter(name -> !ignored.contains(name)
                                && !ignored.contains("standby." + name)
                                && !ignored.contains(name.replaceFirst(":\\d+$", "")))
                        .toList(),
                logins.stream().filter(login -> !isNamed(login, ignored)).toList(),
                missing);
    }

    static boolean isNamed(InstanceKey server, List<String> names) {
        return names.contains(server.toString()) || names.contains(server.host());
    }

    static Replicas missing(String why) {
        return new Replicas(Set.of("unknown"), List.of(), List.of(), why);
    }

    /** Those to watch that were not there before. */
    List<String> joinedSince(Replicas before) {
        return names.stream().filter(name -> !before.names.contains(name)).toList();
    }

    /** Whether one that cannot be watched was not there before. One that only refuses logins for a while was. */
    boolean hasUnwatchedSince(Replicas before) {
        return !missing.isEmpty() && !before.connected.containsAll(connected);
    }

    /**
     * Those that a job has to wait for: the ones that are named, or else all that replicate from the primary. That is
     * asked, and with MySQL and MariaDB each replica, too: whether it is the one that the primary means.
     */
    static Replicas of(Database database, Connection primary, Change.Guard guard) throws SQLException {
        List<InstanceKey> named = guard.replicas();
        if (guard.ignoresReplicas()) {
            return watched(List.of(), List.of());
        }
        Replicas all = !named.isEmpty()
                ? watched(named.stream().map(InstanceKey::toString).toList(), named)
                : database.url().kind() == DatabaseUrl.Kind.POSTGRESQL
                        ? ofPostgres(primary)
                        : ofMySql(database, primary, guard.ignored());
        return all.without(guard.ignored());
    }

    private static Replicas ofPostgres(Connection primary) throws SQLException {
        List<Map<String, String>> standbys = Sql.rows(primary, STANDBYS);
        String user = Sql.text(primary, "SELECT current_user"); // a role can have another one set
        return standbys.stream()
                        .anyMatch(standby -> standby.getOrDefault("state", "").isEmpty())
                ? missing("has " + counted(standbys.size()) + ", and '" + user
                        + "' may not see how far behind they are: GRANT pg_monitor TO "
                        + Sql.text(primary, "SELECT quote_ident(current_user)"))
                : watched(standbys.stream().map(Replicas::name).toList(), List.of());
    }

    /** As checks name it, so that {@code --ignore} means the same one. */
    static String name(Map<String, String> standby) {
        String address = standby.getOrDefault("address", "");
        return PostgresKind.standby(standby.getOrDefault("application_name", ""), address.isEmpty() ? null : address)
                .replaceFirst("^standby\\.", "");
    }

    private static Replicas ofMySql(Database database, Connection primary, List<String> ignored) throws SQLException {
        boolean isMariaDb = Database.isMariaDb(primary);
        int members = isMariaDb ? 0 : members(primary);
        if (members > 1) {
            return missing("is in a group of " + members + " servers: name the others with --replica");
        }
        if (members == UNKNOWN) {
            return missing("is in a group, and '" + database.url().user()
                    + "' may not ask for its members: name the others with --replica");
        }
        String count = isMariaDb ? Database.value(primary, "SHOW GLOBAL STATUS LIKE 'Slaves_connected'") : "";
        if (count.equals("0")) {
            return watched(List.of(), List.of());
        }
        List<Map<String, String>> listed;
        try {
            listed = isMariaDb
                    ? Sql.rows(primary, "SHOW SLAVE HOSTS")
                    : Database.rows(primary, "SHOW REPLICAS", "SHOW SLAVE HOSTS");
        } catch (SQLException refused) {
            if (!primary.isValid(ALIVE_SECONDS)) {
                throw refused;
            }
            return missing((count.isEmpty() ? "may have replicas" : "has " + counted(Integer.parseInt(count)))
                    + ", and '" + database.url().user() + "' may not ask which: "
                    + database.grant(primary, Right.LIST_REPLICAS));
        }
        return reached(database, primary, listed, ignored);
    }

    /** How many servers replicate as a group, or {@link #UNKNOWN}; the list of replicas does not have them. */
    private static int members(Connection primary) throws SQLException {
        try {
            return Sql.rows(
                            primary,
                            "SELECT member_id FROM performance_schema.replication_group_members WHERE member_id <> ''")
                    .size();
        } catch (SQLException refused) {
            // Every account may read the variable. It is not there without the plugin.
            return Database.value(primary, Database.GROUP).isEmpty() ? 0 : UNKNOWN;
        }
    }

    /**
     * An address from the primary can lead to another server, behind a gateway or in a container. So each has to say
     * its number.
     */
    private static Replicas reached(
            Database database, Connection primary, List<Map<String, String>> listed, List<String> ignored)
            throws SQLException {
        Set<String> wanted = new LinkedHashSet<>();
        Set<InstanceKey> addresses = new LinkedHashSet<>();
        for (Map<String, String> replica : listed) {
            wanted.add(replica.getOrDefault("server_id", ""));
            String host = replica.getOrDefault("host", "");
            int port = Integer.parseInt(replica.getOrDefault("port", "0"));
            List<String> hosts = host.isEmpty() ? addresses(primary) : List.of(host);
            hosts.forEach(its -> addresses.add(
                    new InstanceKey(its, port == 0 ? database.url().kind().port() : port)));
        }
        int all = addresses.size();
        addresses.removeIf(address -> isNamed(address, ignored));
        int leftOut = all - addresses.size();
        Map<InstanceKey, String> numbers = new LinkedHashMap<>();
        List<String> problems = new ArrayList<>();
        for (InstanceKey address : addresses) {
            try (Connection replica = database.connect(address)) {
                numbers.put(address, Sql.text(replica, "SELECT @@server_id"));
            } catch (SQLException refused) {
                problems.add(address + " ("
                        + String.valueOf(refused.getMessage())
                                .lines()
                                .findFirst()
                                .orElse("") + ")");
            }
        }
        return reached(wanted, leftOut, numbers, problems);
    }

    /**
     * Those that are what the primary means.
     *
     * @param wanted the numbers that it lists
     * @param leftOut how many addresses are ignored
     * @param numbers what the servers at the other addresses have reported
     * @param problems with the addresses that have not
     */
    static Replicas reached(Set<String> wanted, int leftOut, Map<InstanceKey, String> numbers, List<String> problems) {
        List<InstanceKey> reached = new ArrayList<>();
        Set<String> found = new HashSet<>();
        numbers.forEach((address, number) -> {
            if (wanted.contains(number) && found.add(number)) {
                reached.add(address);
            }
        });
        List<String> names = reached.stream().map(InstanceKey::toString).toList();
        boolean isRestIgnored = problems.isEmpty() && found.size() + leftOut >= wanted.size();
        // While one of them is down, a new one must still be noticed.
        return new Replicas(
                wanted,
                names,
                reached,
                found.size() == wanted.size() || isRestIgnored
                        ? ""
                        : "has " + counted(wanted.size()) + ", and freno cannot log in to "
                                + (problems.isEmpty()
                                        ? "all of them: grant PROCESS to find their addresses, or set report_host there"
                                        : String.join(" and ", problems)));
    }

    private static List<String> addresses(Connection primary) throws SQLException {
        return Sql.rows(primary, ADDRESSES).stream()
                .map(row -> row.getOrDefault("host", "").replaceFirst(":\\d+$", ""))
                .toList();
    }

    static String counted(int replicas) {
        return replicas == 1 ? "a replica" : replicas + " replicas";
    }
}
