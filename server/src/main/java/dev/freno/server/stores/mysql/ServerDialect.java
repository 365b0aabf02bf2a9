package dev.freno.server.stores.mysql;

import dev.freno.core.reading.FailureKind;
import dev.freno.core.store.InstanceKey;
import dev.freno.server.net.MySqlConnection;
import dev.freno.server.net.MySqlFailure;
import dev.freno.server.net.Table;
import dev.freno.server.stores.probe.SqlSession.Question;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.sql.SQLException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Which statements a server understands: MariaDB's or MySQL's, and each in the form of its version. The greeting of the
 * server is only a first guess: that of a proxy is the proxy's own, and managed services choose their versions freely.
 * For one connection.
 */
final class ServerDialect {
    /** Each fails where the other one is right, which distinguishes the dialects. */
    private static final String MARIADB_ID = "select @@server_id, concat(@@hostname, ':', @@port), @@gtid_domain_id";

    private static final String MYSQL_ID = "select @@server_uuid, concat(@@hostname, ':', @@port)";

    private final MySqlConnection connection;
    /** As in {@link ReplicationStatus}. */
    private final @Nullable String host;

    private boolean isMariaDb;
    private String id = "";
    private String machine = "";
    private List<String> statusForms;
    private int statusForm;
    /** MySQL renamed it in 8.2.0, and dropped the old name in 8.4. */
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

    /** Whether the server understands MariaDB's statements, else MySQL's. */
    boolean isMariaDb() {
        return isMariaDb;
    }

    /**
     * Asks again in the other dialect if the server does not know a statement. If that works, the other dialect is
     * kept.
     */
    <T> T ask(Question<T> question) throws SQLException {
        try {
            return question.ask();
        } catch (SQLException refused) {
            if (!MySqlFailure.isUnsupportedStatement(refused)) {
                throw refused;
            }
            String known = id;
            speak(!isMariaDb);
            id = "";
            try {
                return question.ask();
            } catch (SQLException again) {
                speak(!isMariaDb);
                id = known;
                throw MySqlFailure.isUnsupportedStatement(again) ? refused : again;
            }
        }
    }

    private void speak(boolean mariaDb) {
        isMariaDb = mariaDb;
        statusForms = ReplicationStatus.statements(connection.version(), mariaDb);
        statusForm = 0;
    }

    /**
     * The {@code server_id} of MariaDB, or the {@code server_uuid} of MySQL; empty until {@link #readId} has read it.
     */
    String id() {
        return id;
    }

    /**
     * Where a server says that it runs: people give one {@code server_id} to several, and a copied disk has the {@code
     * server_uuid} of the original. Empty until {@link #readId} has read it.
     */
    String machine() {
        return machine;
    }

    void readId() throws SQLException {
        if (id.isEmpty()) {
            Table told = connection.query(isMariaDb ? MARIADB_ID : MYSQL_ID);
            machine = told.firstText(1);
            id = told.firstText(0);
        }
    }

    /** Asks in the form that this server understands, and from then on only in that. */
    ReplicationStatus status() throws SQLException {
        while (true) {
            String form = statusForm < statusForms.size() ? statusForms.get(statusForm) : ReplicationStatus.OF_RDS;
            try {
                Table answer = connection.query(form);
                if (ReplicationStatus.isOfMariaDb(answer, isMariaDb) == isMariaDb) {
                    return ReplicationStatus.of(answer, host);
                }
                speak(!isMariaDb);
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

    /** The end of the binary log of a MySQL server; null if it has no log. */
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

    /** Whether the value of a variable means that it is off. */
    static boolean isOff(@Nullable Object value) {
        return "0".equals(value) || "OFF".equals(value);
    }
}
