package dev.freno.server.sources;

import dev.freno.core.store.InstanceKey;
import dev.freno.core.time.Moments;
import dev.freno.server.config.Secret;
import dev.freno.server.config.Tls;
import dev.freno.server.net.FetchException;
import dev.freno.server.net.MySqlConnection;
import dev.freno.server.net.MySqlFailure;
import dev.freno.server.net.MySqlLogin;
import dev.freno.server.net.Table;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * One admin interface of ProxySQL under one account, asked once for all sources that use it: it builds its whole table of servers again
 * for each question, under a lock that its own clients need. Thread-safe; blocks.
 *
 * <p>The interface looks like MySQL and is not: it knows hardly any statement, so that the driver must send none of its own.
 */
final class ProxySqlAdmin {
    /** How long a connect, a login and an answer may take each. */
    static final Duration LIMIT = Duration.ofMillis(1500);

    /** The largest answer that is taken: all the rows that are, with names of 100 characters. */
    static final int MAX_ANSWER_BYTES = 16 << 20;

    private final InstanceKey address;
    private final MySqlLogin login;
    private final SharedAnswer<PoolTable> answer;

    /** Where it is, who asks, and how that is protected. */
    record Access(InstanceKey address, String user, Secret password, Tls tls) {}

    ProxySqlAdmin(Access access, Moments moments) {
        this.address = access.address();
        this.login = new MySqlLogin(
                new MySqlLogin.Account(access.user(), access.password(), "stats", "", access.tls()),
                LIMIT,
                MAX_ANSWER_BYTES,
                moments);
        this.answer = new SharedAnswer<>("ProxySQL at " + address, limit -> table(), moments);
    }

    /** The servers of all hostgroups. */
    SharedAnswer.DatedValue<PoolTable> ask(Duration limit) throws FetchException {
        return answer.ask(limit);
    }

    private PoolTable table() throws FetchException {
        try (MySqlConnection connection = login.connectWithoutStatements(address)) {
            return new PoolTable(connection.query(PoolTable.SQL, PoolTable.MAX_ROWS));
        } catch (IOException e) {
            throw new FetchException(MySqlFailure.of(e).detail());
        } catch (SQLException e) {
            throw new FetchException(MySqlFailure.of(e).detail());
        }
    }

    @Override
    public String toString() {
        return address.toString();
    }

    /**
     * The servers of all hostgroups with their statuses, as ProxySQL shows its connection pool. A row that makes no sense spoils its
     * hostgroup: to leave it out might leave out the very host that is behind. Not changed once it is read.
     */
    static final class PoolTable {
        /** No more rows than this are taken from one answer. */
        static final int MAX_ROWS = 100_000;

        static final String SQL = "SELECT hostgroup, srv_host, srv_port, status FROM stats_mysql_connection_pool";

        static final String GONE = "OFFLINE_HARD";
        private static final int MAX_SHOWN = 40;

        private final Map<Integer, Map<InstanceKey, String>> statuses = new HashMap<>();
        private final Map<Integer, String> spoiled = new HashMap<>();
        /** The hostgroup of each server that is not gone there. */
        private final Map<InstanceKey, Integer> inUse = new HashMap<>();

        PoolTable(Table answer) throws FetchException {
            if (answer.columns().size() != 4) {
                throw new FetchException("an answer of " + answer.columns().size() + " columns instead of 4");
            }
            if (answer.rowCount() > MAX_ROWS) {
                throw new FetchException("an answer of more than " + MAX_ROWS + " rows");
            }
            for (@Nullable Object[] row : answer.rows()) {
                int hostgroup = number(row[0]);
                if (hostgroup < 0) {
                    throw new FetchException("a server of hostgroup " + shown(row[0]));
                }
                String status = row[3] == null ? "" : row[3].toString();
                try {
                    InstanceKey host = new InstanceKey(row[1] == null ? "" : row[1].toString(), number(row[2]));
                    statuses.computeIfAbsent(hostgroup, first -> new HashMap<>())
                            .merge(host, status, (one, next) -> one.equals(GONE) ? next : one);
                    if (!status.equals(GONE)) {
                        inUse.putIfAbsent(host, hostgroup);
                    }
                } catch (IllegalArgumentException noServer) {
                    spoiled.putIfAbsent(
                            hostgroup,
                            "hostgroup " + hostgroup + " has no server: host " + shown(row[1]) + ", port "
                                    + shown(row[2]));
                }
            }
        }

        private static int number(@Nullable Object cell) {
            return cell != null && cell.toString().matches("[0-9]{1,9}") ? Integer.parseInt(cell.toString()) : -1;
        }

        /** A cell for a message: quoted, and bounded in length. */
        private static String shown(@Nullable Object cell) {
            String text = String.valueOf(cell);
            return cell == null
                    ? "NULL"
                    : "'" + (text.length() <= MAX_SHOWN ? text : text.substring(0, MAX_SHOWN) + "…") + "'";
        }

        /**
         * The servers of a hostgroup and their statuses, maybe none. One that ProxySQL has moved to another hostgroup is shown as gone for a
         * while, like one that somebody has removed; here it has the status of {@link #moved}.
         */
        Map<InstanceKey, String> servers(int hostgroup) throws FetchException {
            String why = spoiled.get(hostgroup);
            if (why != null) {
                throw new FetchException(why);
            }
            Map<InstanceKey, String> servers = new HashMap<>(statuses.getOrDefault(hostgroup, Map.of()));
            servers.replaceAll((host, status) -> status.equals(GONE) && moved(host) != null ? moved(host) : status);
            return servers;
        }

        /** Of a server that was in another hostgroup before, where it is now; null if it is nowhere. */
        @Nullable String moved(InstanceKey host) {
            Integer hostgroup = inUse.get(host);
            return hostgroup == null ? null : "moved to hostgroup " + hostgroup;
        }
    }
}
