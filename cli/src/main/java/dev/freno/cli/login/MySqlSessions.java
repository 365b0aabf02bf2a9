package dev.freno.cli.login;

import dev.freno.client.change.sql.Sql;
import dev.freno.server.config.TlsSettings;
import dev.freno.server.net.ConnectedSocketFactory;
import dev.freno.server.net.MySqlGreeting;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.UnknownHostException;
import java.security.cert.X509Certificate;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.SQLNonTransientConnectionException;
import java.util.Properties;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSession;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;
import org.mariadb.jdbc.Configuration;
import org.mariadb.jdbc.HostAddress;
import org.mariadb.jdbc.client.tls.HostnameVerifier;
import org.mariadb.jdbc.export.ExceptionFactory;
import org.mariadb.jdbc.plugin.TlsSocketPlugin;
import org.mariadb.jdbc.util.ConfigurableSocketFactory;

/** Opens the command line's JDBC connections to MySQL and MariaDB. */
final class MySqlSessions {
    private static final String TLS_PLUGIN = "freno-command";

    /**
     * Resets the session variables that could make a job go wrong without an error.
     *
     * <ul>
     *   <li>The driver turns on {@code IGNORE_SPACE}, with which some column names are treated as functions.
     *   <li>With a global {@code autocommit = 0}, MySQL tells the driver that autocommit is on although it is off.
     *   <li>A global {@code sql_select_limit} would cut off lists of keys.
     *   <li>A global {@code completion_type} would make each commit begin a transaction, or end the session.
     * </ul>
     */
    private static final String PREPARE_SESSION = "SET sql_mode = IF(@@global.sql_mode LIKE '%IGNORE_SPACE%',"
            + " @@sql_mode, REPLACE(@@sql_mode, 'IGNORE_SPACE', '')),"
            + " autocommit = 1, sql_select_limit = 18446744073709551615, completion_type = 0";

    private static final Pattern UNAVAILABLE_METHOD =
            Pattern.compile("Plugin '(?<ofServer>mysql_native_password)' is not loaded|'sha256_password'");

    private MySqlSessions() {}

    /** Opens a MySQL or MariaDB connection. The address must name a single server. */
    static Connection open(DatabaseUrl url) throws SQLException {
        Properties options = new Properties();
        options.setProperty("user", url.user());
        options.setProperty("password", url.password());
        options.setProperty("connectTimeout", Long.toString(Database.CONNECT_TIMEOUT.toMillis()));
        options.setProperty("allowPublicKeyRetrieval", "true");
        options.setProperty("connectionAttributes", "program_name:" + url.applicationName());
        // Keep the driver from adding STRICT_TRANS_TABLES to the session's sql_mode.
        options.setProperty("jdbcCompliantTruncation", "false");
        options.putAll(url.driverOptions());
        options.setProperty("socketFactory", DriverSocketFactory.class.getName());
        options.setProperty("tlsSocketType", TLS_PLUGIN);
        options.setProperty("sslMode", driverSslMode(url.tlsMode()));
        RedirectedSocket.addTargetToDriverOptions(options, url);
        TlsFiles.of(url).addToDriverOptions(options);
        String jdbcUrl = "jdbc:mariadb://" + url.server() + "/" + (url.isForMonitoring() ? "" : url.database());
        Connection connection;
        try {
            connection = url.isTlsOptional()
                    ? openWithTlsIfOffered(url, jdbcUrl, options)
                    : DriverManager.getConnection(jdbcUrl, options);
        } catch (SQLException refused) {
            throw clarifyAuthPluginError(refused, url);
        }
        try {
            Sql.execute(connection, PREPARE_SESSION);
        } catch (SQLException refused) {
            connection.close();
            throw refused;
        }
        return connection;
    }

    /**
     * Turns an error about an unavailable authentication plugin into "Access denied". To hide which accounts exist,
     * MySQL asks an unknown account for a random plugin, which the driver or the server may lack.
     */
    private static SQLException clarifyAuthPluginError(SQLException refused, DatabaseUrl url) {
        Matcher method = UNAVAILABLE_METHOD.matcher(String.valueOf(refused.getMessage()));
        if (!method.find()) {
            return refused;
        }
        String unavailable = method.group("ofServer") == null
                ? "sha256_password, which freno does not support"
                : method.group("ofServer") + ", which the server has not loaded";
        return new SQLException(
                "Access denied for user '" + url.user() + "': the account does not exist, or it uses " + unavailable
                        + " (caching_sha2_password works)",
                "28000",
                refused);
    }

    private static String driverSslMode(TlsSettings.Mode mode) {
        return switch (mode) {
            case DISABLED -> "disable";
            case REQUIRED -> "trust";
            case VERIFY_CA -> "verify-ca";
            case VERIFY_FULL -> "verify-full";
        };
    }

    /**
     * Connects with TLS if the server's handshake packet offers it, and otherwise without. A single connection is used
     * for both, because MySQL blocks a host after too many aborted handshakes.
     */
    private static Connection openWithTlsIfOffered(DatabaseUrl url, String jdbcUrl, Properties options)
            throws SQLException {
        int timeoutMillis = Configuration.parse(jdbcUrl, options).connectTimeout();
        HandshakeReplaySocket socket = new HandshakeReplaySocket(options);
        try {
            socket.connect(
                    new InetSocketAddress(url.server().host(), url.server().port()), timeoutMillis);
            socket.setSoTimeout(timeoutMillis);
            if (!socket.readHandshakePacket().offersTls()) {
                options.setProperty("sslMode", driverSslMode(TlsSettings.Mode.DISABLED));
            }
        } catch (IOException unreachable) {
            String reason =
                    (unreachable instanceof UnknownHostException ? "unknown host " : "") + unreachable.getMessage();
            SQLException failure = new SQLNonTransientConnectionException(
                    "cannot connect to " + (url.socket() == null ? url.server() + ": " : "") + reason,
                    "08000",
                    unreachable);
            try {
                socket.close();
            } catch (IOException alreadyClosed) {
                failure.addSuppressed(alreadyClosed);
            }
            throw failure;
        }
        return ScopedValue.where(ConnectedSocketFactory.NEXT, socket)
                .call(() -> DriverManager.getConnection(jdbcUrl, options));
    }

    /**
     * A socket from which freno reads MySQL's handshake packet first. The JDBC driver then reads the same packet again.
     */
    private static final class HandshakeReplaySocket extends RedirectedSocket {
        private @Nullable MySqlGreeting greeting;

        HandshakeReplaySocket(Properties options) {
            super(options);
        }

        MySqlGreeting readHandshakePacket() throws IOException {
            greeting = MySqlGreeting.read(super.getInputStream());
            return greeting;
        }

        @Override
        public InputStream getInputStream() throws IOException {
            return greeting == null ? super.getInputStream() : greeting.prependToStream(super.getInputStream());
        }
    }

    /**
     * The {@code socketFactory} for MariaDB's driver. The driver also calls it from other threads, to cancel a
     * statement.
     */
    public static final class DriverSocketFactory extends ConfigurableSocketFactory {
        private Properties options = new Properties();

        @Override
        public void setConfiguration(Configuration configuration, String host) {
            options = configuration.nonMappedOptions();
        }

        @Override
        public Socket createSocket() {
            return ConnectedSocketFactory.NEXT.isBound()
                    ? ConnectedSocketFactory.NEXT.get()
                    : new RedirectedSocket(options);
        }

        @Override
        public Socket createSocket(String host, int port) {
            throw new UnsupportedOperationException();
        }

        @Override
        public Socket createSocket(String host, int port, InetAddress localHost, int localPort) {
            throw new UnsupportedOperationException();
        }

        @Override
        public Socket createSocket(InetAddress host, int port) {
            throw new UnsupportedOperationException();
        }

        @Override
        public Socket createSocket(InetAddress host, int port, InetAddress localHost, int localPort) {
            throw new UnsupportedOperationException();
        }
    }

    /**
     * Supplies the certificates of {@link TlsFiles} to MariaDB's driver, which loads this class with a ServiceLoader.
     */
    public static final class TlsPlugin implements TlsSocketPlugin {
        @Override
        public String type() {
            return TLS_PLUGIN;
        }

        @Override
        public TrustManager[] getTrustManager(Configuration configuration, ExceptionFactory errors, HostAddress host)
                throws SQLException {
            try {
                return new TrustManager[] {
                    TlsFiles.of(configuration.nonMappedOptions()).trustManager()
                };
            } catch (IOException unusable) {
                throw new SQLException(unusable.getMessage(), unusable);
            }
        }

        @Override
        public KeyManager @Nullable [] getKeyManager(Configuration configuration, ExceptionFactory errors)
                throws SQLException {
            try {
                KeyManager clientKey =
                        TlsFiles.of(configuration.nonMappedOptions()).clientKeyManager();
                return clientKey == null ? null : new KeyManager[] {clientKey};
            } catch (IOException unusable) {
                throw new SQLException(unusable.getMessage(), unusable);
            }
        }

        @Override
        public void verify(String host, SSLSession session, long serverThreadId) throws SSLException {
            HostnameVerifier.verify(host, (X509Certificate) session.getPeerCertificates()[0], serverThreadId);
        }
    }
}
