package dev.freno.server.stores.mysql;

import dev.freno.core.reading.ProbeFailureKind;
import dev.freno.core.store.InstanceKey;
import dev.freno.server.net.MySqlConnection;
import dev.freno.server.net.MySqlFailure;
import dev.freno.server.net.QueryResult;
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
    private List<String> statusStatements;
    private int statusStatementIndex;
    /**
     * The statements to try for the binlog status. MySQL renamed {@code SHOW MASTER STATUS} in 8.2.0, and dropped it in
     * 8.4.
     */
    private List<String> binlogStatusStatements = List.of("show binary log status", "show master status");

    ServerDialect(InstanceKey server, MySqlConnection connection) {
        this.connection = connection;
        this.host = isLocalAddress(connection.address()) ? null : server.host();
        this.isMariaDb = connection.version().mariaDb();
        this.statusStatements = ReplicationStatus.statusStatements(connection.version(), isMariaDb);
    }

    private static boolean isLocalAddress(InetAddress address) {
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
    <T> T runWithDialectFallback(Query<T> query) throws SQLException {
        try {
            return query.run();
        } catch (SQLException refused) {
            if (!MySqlFailure.isUnsupportedStatement(refused)) {
                throw refused;
            }
            String previousId = id;
            switchDialect(!isMariaDb);
            id = "";
            try {
                return query.run();
            } catch (SQLException secondError) {
                switchDialect(!isMariaDb);
                id = previousId;
                throw MySqlFailure.isUnsupportedStatement(secondError) ? refused : secondError;
            }
        }
    }

    private void switchDialect(boolean mariaDb) {
        isMariaDb = mariaDb;
        statusStatements = ReplicationStatus.statusStatements(connection.version(), mariaDb);
        statusStatementIndex = 0;
    }

    /** Returns MariaDB's {@code server_id} or MySQL's {@code server_uuid}; empty until {@link #readServerId} has read it. */
    String serverId() {
        return id;
    }

    /**
     * Returns the server's {@code @@hostname:@@port}, which distinguishes servers with the same {@code server_id} or a
     * cloned {@code server_uuid}. Empty until {@link #readServerId} has been called.
     */
    String hostAndPort() {
        return machine;
    }

    void readServerId() throws SQLException {
        if (id.isEmpty()) {
            QueryResult identity = connection.query(isMariaDb ? MARIADB_ID : MYSQL_ID);
            machine = identity.firstRowText(1);
            id = identity.firstRowText(0);
        }
    }

    /** Reads the replication status, trying each form of the statement, and remembers the form that works. */
    ReplicationStatus readReplicationStatus() throws SQLException {
        while (true) {
            String statement = statusStatementIndex < statusStatements.size()
                    ? statusStatements.get(statusStatementIndex)
                    : ReplicationStatus.RDS_STATUS_CALL;
            try {
                QueryResult answer = connection.query(statement);
                if (ReplicationStatus.hasMariaDbColumns(answer, isMariaDb) == isMariaDb) {
                    return ReplicationStatus.of(answer, host);
                }
                switchDialect(!isMariaDb);
            } catch (SQLException refused) {
                boolean mayBeRds = isMariaDb
                        && MySqlFailure.of(refused).kind() == ProbeFailureKind.AUTH
                        && statusStatementIndex < statusStatements.size();
                if (mayBeRds && isRds()) {
                    statusStatementIndex = statusStatements.size();
                } else if (MySqlFailure.isUnsupportedStatement(refused)
                        && statusStatementIndex < statusStatements.size() - 1) {
                    statusStatementIndex++;
                } else {
                    throw refused;
                }
            }
        }
    }

    private boolean isRds() {
        try {
            return connection.query(ReplicationStatus.RDS_STATUS_CALL) != null;
        } catch (SQLException noSuchRoutine) {
            return false;
        }
    }

    /** Reads the current binlog file and offset of a MySQL server; null if the server has no binary log. */
    @Nullable BinlogCoordinates readBinlogEnd() throws SQLException {
        QueryResult log;
        try {
            log = connection.query(binlogStatusStatements.getFirst());
        } catch (SQLException refused) {
            if (!MySqlFailure.isUnsupportedStatement(refused)) {
                throw refused;
            }
            binlogStatusStatements = binlogStatusStatements.reversed();
            log = connection.query(binlogStatusStatements.getFirst());
        }
        return log.rowCount() == 0
                ? null
                : new BinlogCoordinates(id, log.firstRowText(0), Long.parseLong(log.firstRowText(1)));
    }

    /** Returns whether a server variable's value is {@code 0} or {@code OFF}. */
    static boolean isVariableOff(@Nullable Object value) {
        return "0".equals(value) || "OFF".equals(value);
    }
}
