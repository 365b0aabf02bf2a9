package dev.freno.server.net;

import dev.freno.core.store.InstanceKey;
import dev.freno.core.time.TimeSource;
import dev.freno.server.config.Secret;
import dev.freno.server.config.TlsSettings;
import java.io.IOException;
import java.net.ConnectException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Properties;
import org.jspecify.annotations.Nullable;
import org.mariadb.jdbc.Configuration;
import org.mariadb.jdbc.Driver;
import org.mariadb.jdbc.client.impl.StandardClient;
import org.mariadb.jdbc.client.tls.MariaDbX509EphemeralTrustingManager;
import org.mariadb.jdbc.client.util.ClosableLock;

/**
 * Opens a node's connections to MySQL servers. {@code LOAD DATA LOCAL} is off. With a configured account, methods that
 * send the password in clear text need TLS with {@code verify-full}.
 *
 * <p>Immutable and thread-safe. Each step blocks for at most the time limit, except for name resolution.
 */
public final class MySqlConnector {
    /**
     * The authentication plugins that hide the password from an eavesdropper. With {@code caching_sha2_password}, an
     * impostor can still get it: the driver sends the password, encrypted by TLS or by the server's key, to any server
     * that reports a cache miss.
     */
    private static final String METHODS = "mysql_native_password,caching_sha2_password,client_ed25519,parsec";

    private static final String METHODS_IN_CLEAR = ",mysql_clear_password,dialog";

    static {
        // The driver logs each statement at DEBUG, and reads this property when its first class is loaded.
        if (System.getProperty("mariadb.logging.disable") == null) {
            System.setProperty("mariadb.logging.disable", "true");
        }
    }

    private final Account account;
    private final Duration limit;
    private final int maxAnswerBytes;
    private final TimeSource moments;
    private final ServerLoginProvider logins;

    /**
     * True if the credentials come from the {@code --database} option of a freno command. Authentication plugins that
     * send the password in clear text are then allowed, because the command itself has already logged in that way.
     */
    private final boolean allowsEveryMethod;

    /**
     * A MySQL account, with the settings of its sessions.
     *
     * @param schema the session's default database
     * @param collation the session's collation; empty for the default of utf8mb4
     */
    public record Account(String user, Secret password, String schema, String collation, TlsSettings tls) {}

    /**
     * Prepares logins with a configured account, without connecting yet.
     *
     * @param limit the timeout for connecting, for the login, and for each response
     * @param maxAnswerBytes the maximum size of a response
     * @throws IllegalArgumentException naming the CA file, if that file cannot be used
     */
    public MySqlConnector(Account account, Duration limit, int maxAnswerBytes, TimeSource moments) {
        this(account, null, limit, maxAnswerBytes, moments);
    }

    /**
     * Prepares MySQL logins whose credentials may differ from server to server, without connecting yet.
     *
     * @param logins replace the user, the password and the TLS settings of the account; null to use the account's
     */
    public MySqlConnector(
            Account account,
            @Nullable ServerLoginProvider logins,
            Duration limit,
            int maxAnswerBytes,
            TimeSource moments) {
        this.account = account;
        this.limit = limit;
        this.maxAnswerBytes = maxAnswerBytes;
        this.moments = moments;
        this.logins = logins == null ? sameLoginForAllServers(account) : logins;
        this.allowsEveryMethod = logins != null;
    }

    private static ServerLoginProvider sameLoginForAllServers(Account account) {
        TlsSettings tls = account.tls();
        ServerLogin login = new ServerLogin(
                account.user(), account.password(), null, tls.mode(), false, VerifiedTls.createTrustManager(tls), null);
        return _ -> login;
    }

    /**
     * Connects to a MySQL server, logs in, and sets the session's statement timeout.
     *
     * @throws IOException if the host cannot be reached
     * @throws SQLException if the host was reached, but the login failed
     */
    public MySqlConnection connect(InstanceKey host) throws IOException, SQLException {
        return connect(host, false);
    }

    /**
     * Logs in without sending any statement, for servers that support hardly any SQL, such as ProxySQL's admin
     * interface.
     *
     * @throws IOException if the host cannot be reached
     * @throws SQLException if the host was reached, but the login failed
     */
    public MySqlConnection connectWithoutSessionSetup(InstanceKey host) throws IOException, SQLException {
        return connect(host, true);
    }

    private MySqlConnection connect(InstanceKey host, boolean withoutStatements) throws IOException, SQLException {
        ServerLogin login = logins.loginFor(host);
        // A clear-text password is allowed only if the certificate is verified before the login. The self-signed
        // certificate of MariaDB 11.4 is verified with the password's hash, and so only after the login.
        boolean isVerifiedFirst = login.tls() == TlsSettings.Mode.VERIFY_FULL
                && !(login.trust() instanceof MariaDbX509EphemeralTrustingManager);
        GuardedSocket socket = new GuardedSocket(
                moments, limit, maxAnswerBytes, login.tls() != TlsSettings.Mode.DISABLED, isVerifiedFirst);
        try {
            socket.connect(login.resolveAddress(host), timeoutMillis());
            // Close an abandoned connection with a TCP reset, so that neither side keeps a half-closed socket.
            socket.setSoLinger(true, 0);
            TlsSettings.Mode mode =
                    login.isTlsOptional() && !negotiateTls(socket) ? TlsSettings.Mode.DISABLED : login.tls();
            Configuration options = buildDriverOptions(host, login, mode);
            Connection jdbcConnection = ScopedValue.where(ConnectedSocketFactory.NEXT, socket)
                    .where(ServerLogin.CURRENT, login)
                    .call(() -> openJdbcConnection(options, withoutStatements));
            socket.markLoggedIn();
            MySqlConnection connection = new MySqlConnection(jdbcConnection, socket, socket.getInetAddress());
            if (!withoutStatements) {
                setStatementTimeout(connection);
            }
            return connection;
        } catch (IOException | SQLException e) {
            socket.close();
            throw e;
        } catch (RuntimeException garbled) {
            socket.close();
            throw new SQLException(new ConnectException(GuardedSocket.NO_SERVER + " (" + garbled.getMessage() + ")"));
        }
    }

    /**
     * Reads the server's greeting, and returns true if it offers TLS. A failure becomes an SQLException, as in the
     * driver, because the server was reached.
     */
    private static boolean negotiateTls(GuardedSocket socket) throws SQLException {
        try {
            return socket.negotiateTls();
        } catch (IOException failure) {
            throw new SQLException(failure.getMessage(), "08000", failure);
        }
    }

    /**
     * Sets the session's statement timeout, because a server keeps executing a statement after its client has
     * disconnected. MySQL can limit only {@code SELECT}.
     */
    private void setStatementTimeout(MySqlConnection connection) throws SQLException {
        long millis = TimeLimitedDatabaseSocket.statementTimeoutMillis(limit);
        try {
            connection.query(
                    connection.version().mariaDb()
                            ? "set max_statement_time = " + millis / 1e3
                            : "set max_execution_time = " + millis);
            connection.recordStatementTimeout(Duration.ofMillis(millis));
        } catch (SQLException unknown) {
            if (connection.isClosed()) {
                throw unknown;
            }
            // Old servers and proxies lack the variable for the statement timeout, so continue without a timeout. If a
            // statement hangs, freno kills its session after reconnecting.
        }
    }

    private static Connection openJdbcConnection(Configuration options, boolean withoutStatements) throws SQLException {
        if (!withoutStatements) {
            return Driver.connect(options);
        }
        ClosableLock lock = new ClosableLock();
        return new org.mariadb.jdbc.Connection(
                options, lock, new StandardClient(options, options.addresses().getFirst(), lock, true));
    }

    private int timeoutMillis() {
        return Math.toIntExact(Math.max(1, limit.toMillis()));
    }

    private Configuration buildDriverOptions(InstanceKey host, ServerLogin login, TlsSettings.Mode mode)
            throws SQLException {
        Properties options = new Properties();
        options.setProperty("user", login.user());
        options.setProperty("password", login.password().reveal());
        options.setProperty("socketFactory", ConnectedSocketFactory.class.getName());
        options.setProperty("connectTimeout", Integer.toString(timeoutMillis()));
        options.setProperty("socketTimeout", Integer.toString(timeoutMillis()));
        options.setProperty(
                "restrictedAuth",
                METHODS + (allowsEveryMethod || mode == TlsSettings.Mode.VERIFY_FULL ? METHODS_IN_CLEAR : ""));
        options.setProperty("allowPublicKeyRetrieval", "true");
        options.setProperty("allowLocalInfile", "false");
        options.setProperty("permitRedirect", "false");
        options.setProperty("jdbcCompliantTruncation", "false");
        // If the server's default is autocommit=0, the session would keep reading an old snapshot, and block purge.
        options.setProperty("autocommit", "true");
        // Without this cache, the driver scans the class path for codecs at each login.
        options.setProperty("cacheCodecs", "true");
        options.setProperty("connectionAttributes", "program_name:freno");
        if (!account.collation().isEmpty()) {
            options.setProperty("connectionCollation", account.collation());
        }
        options.setProperty(
                "sslMode",
                switch (mode) {
                    case DISABLED -> "disable";
                    case REQUIRED -> "trust";
                    case VERIFY_CA -> "verify-ca";
                    case VERIFY_FULL -> "verify-full";
                });
        options.setProperty("tlsSocketType", VerifiedTls.TYPE);
        String address = "address=(host=" + host.host() + ")(port=" + host.port() + ")";
        return Configuration.parse("jdbc:mariadb://" + address + "/" + account.schema(), options);
    }
}
