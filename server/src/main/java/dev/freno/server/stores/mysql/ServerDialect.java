package dev.freno.server.stores.mysql;

import dev.freno.core.reading.FailureKind;
import dev.freno.core.store.InstanceKey;
import dev.freno.server.net.MySqlConnection;
import dev.freno.server.net.MySqlFailure;
import dev.freno.server.net.Table;
import dev.freno.server.stores.probe.SqlSession.Query;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.sql.SQLException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Detects whether a server takes MariaDB's or MySQL's statements, and which form its version needs. The version in the
 * handshake is only a first guess, because proxies and managed services report their own. One instance per connection.
 */
final class ServerDialect {
    /**
     * Reads the identity of a MariaDB server. This query fails on MySQL, and the MySQL query fails on MariaDB, which is
     * how freno detects the dialect.
     */
    private static final String MARIADB_ID = "select @@server_id, concat(@@hostname, ':', @@port), @@gtid_domain_id";

    private static final String MYSQL_ID = "select @@server_uuid, concat(@@hostname, ':', @@port)";

    private final MySqlConnection connection;
    /**
     * The server's host name if it runs on another machine than freno; otherwise null. If the server's replication
     * source is a loopback address such as 127.0.0.1, freno uses this name instead.
     */
    private final @Nullable String host;

    private boolean isMariaDb;
    private String id = "";
    private String machine = "";
    private List<String> statusForms;
    private int statusForm;
    /**
     * The statements to try for the binlog status. MySQL renamed {@code SHOW MASTER STATUS} in 8.2.0, and dropped it in
     * 8.4.
     */
    private List<String> logForms = List.of("show binary log status", "show master status");

    ServerDialect(InstanceKey server, MySqlConnection connection) {
        this.connection = connection;
        this.host = isOfThisMachine(connection.address()) ? null : server.host();
        this.isMariaDb = connection.version().mariaDb();
        this.statusForms = ReplicationStatus.statements(connection.version(), isMariaDb);
    }

    private static boolean isOfThisMachine(InetAddress address) {
        try {
            return address.isLoopbackAddress() || NetworkInterface.getByInetAddress(address) != null;
        } catch (SocketException unknown) {
            return true;
        }
    }

    /** Returns whether the server takes MariaDB's statements rather than MySQL's. */
    boolean isMariaDb() {
        return isMariaDb;
    }

    /**
     * Runs a query, and retries it with MariaDB's statements instead of MySQL's, or the reverse, if the server does not
     * recognise it. The dialect that works is kept for later queries.
     */
    <T> T ask(Query<T> query) throws SQLException {
        try {
            return query.ask();
        } catch (SQLException refused) {
            if (!MySqlFailure.isUnsupportedStatement(refused)) {
                throw refused;
            }
            String previousId = id;
            switchDialect(!isMariaDb);
            id = "";
            try {
                return query.ask();
            } catch (SQLException secondError) {
                switchDialect(!isMariaDb);
                id = previousId;
                throw MySqlFailure.isUnsupportedStatement(secondError) ? refused : secondError;
            }
        }
    }

    private void switchDialect(boolean mariaDb) {
        isMariaDb = mariaDb;
        statusForms = ReplicationStatus.statements(connection.version(), mariaDb);
        statusForm = 0;
    }

    /** Returns MariaDB's {@code server_id} or MySQL's {@code server_uuid}; empty until {@link #readId} has read it. */
    String id() {
        return id;
    }

    /**
     * Returns the server's {@code @@hostname:@@port}, which distinguishes servers with the same {@code server_id} or a
     * cloned {@code server_uuid}. Empty until {@link #readId} has been called.
     */
    String machine() {
        return machine;
    }

    void readId() throws SQLException {
        if (id.isEmpty()) {
            Table identity = connection.query(isMariaDb ? MARIADB_ID : MYSQL_ID);
            machine = identity.firstText(1);
            id = identity.firstText(0);
        }
    }

    /** Reads the replication status, trying each form of the statement, and remembers the form that works. */
    ReplicationStatus status() throws SQLException {
        while (true) {
            String form = statusForm < statusForms.size() ? statusForms.get(statusForm) : ReplicationStatus.OF_RDS;
            try {
                Table answer = connection.query(form);
                if (ReplicationStatus.isOfMariaDb(answer, isMariaDb) == isMariaDb) {
                    return ReplicationStatus.of(answer, host);
                }
                switchDialect(!isMariaDb);
            } catch (SQLException refused) {
                boolean mayBeRds = isMariaDb
                        && MySqlFailure.of(refused).kind() == FailureKind.AUTH
                        && statusForm < statusForms.size();
                if (mayBeRds && isRds()) {
                    statusForm = statusForms.size();
                } else if (MySqlFailure.isUnsupportedStatement(refused) && statusForm < statusForms.size() - 1) {
                    statusForm++;
                } else {
                    throw refused;
                }
            }
        }
    }

    private boolean isRds() {
        try {
            return connection.query(ReplicationStatus.OF_RDS) != null;
        } catch (SQLException noSuchRoutine) {
            return false;
        }
    }

    /** Reads the current binlog file and offset of a MySQL server; null if the server has no binary log. */
    @Nullable BinlogCoordinates logEnd() throws SQLException {
        Table log;
        try {
            log = connection.query(logForms.getFirst());
        } catch (SQLException refused) {
            if (!MySqlFailure.isUnsupportedStatement(refused)) {
                throw refused;
            }
            logForms = logForms.reversed();
            log = connection.query(logForms.getFirst());
        }
        return log.rowCount() == 0
                ? null
                : new BinlogCoordinates(id, log.firstText(0), Long.parseLong(log.firstText(1)));
    }

    /** Returns whether a server variable's value is {@code 0} or {@code OFF}. */
    static boolean isOff(@Nullable Object value) {
        return "0".equals(value) || "OFF".equals(value);
    }
}
