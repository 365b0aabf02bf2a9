package dev.freno.server.net;

import dev.freno.core.store.InstanceKey;
import dev.freno.server.config.TlsSettings;
import java.io.IOException;
import java.io.InputStream;
import java.net.ConnectException;
import java.net.ProtocolException;
import java.net.Socket;
import java.net.UnixDomainSocketAddress;
import java.security.cert.X509Certificate;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSession;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;
import org.mariadb.jdbc.Configuration;
import org.mariadb.jdbc.HostAddress;
import org.mariadb.jdbc.client.DataType;
import org.mariadb.jdbc.client.impl.StandardClient;
import org.mariadb.jdbc.client.tls.HostnameVerifier;
import org.mariadb.jdbc.client.tls.MariaDbX509DeferredIdentityTrustManager;
import org.mariadb.jdbc.client.util.ClosableLock;
import org.mariadb.jdbc.export.ExceptionFactory;
import org.mariadb.jdbc.plugin.TlsSocketPlugin;

/**
 * Opens every connection of freno to MySQL, MariaDB and ProxySQL, so that jobs and probes get the same protections.
 * {@code LOAD DATA LOCAL} is off, and the server cannot redirect a session to another server.
 */
public final class MySqlSessions {
    /** The error for a certificate that neither an authority nor the account's password has authenticated. */
    public static final String UNTRUSTED_CERTIFICATE = "no trusted authority has signed the server's certificate";

    /**
     * The authentication plugins that hide the password from an eavesdropper. With {@code caching_sha2_password}, an
     * impostor can still get it: the driver sends the password, encrypted by TLS or by the server's key, to any server
     * that reports a cache miss.
     */
    private static final String HASHING_PLUGINS = "mysql_native_password,caching_sha2_password,client_ed25519,parsec";

    private static final String CLEAR_PASSWORD_PLUGIN = "mysql_clear_password";
    private static final String PAM_PLUGIN = "dialog";
    private static final String CLEAR_TEXT_PLUGINS = "," + CLEAR_PASSWORD_PLUGIN + "," + PAM_PLUGIN;
    private static final String TLS_PLUGIN = "freno";

    /** The login that this thread is performing, for the classes that the driver instantiates by name. */
    private static final ScopedValue<SessionState> LOGIN = ScopedValue.newInstance();

    /** The driver option that keeps a job's {@link SessionState} after the login, for cancelling its statements. */
    private static final String STATE_OPTION = "freno.session";

    static {
        // The driver logs each statement at DEBUG, and reads this property when its first class is loaded.
        if (System.getProperty("mariadb.logging.disable") == null) {
            System.setProperty("mariadb.logging.disable", "true");
        }
    }

    /** A socket from which freno reads the server's greeting first. The JDBC driver then reads the same packet again. */
    interface GreetingReplay {
        /** Keeps the greeting for the driver, and records whether TLS begins after it. */
        void replayGreeting(MySqlGreeting greeting, boolean isEncrypted);
    }

    /** @param unusedSocket the connected socket, until the driver has taken it */
    private record SessionState(SessionRequest request, Socket socket, AtomicReference<@Nullable Socket> unusedSocket) {
        static SessionState of(Configuration options) {
            return options.nonMappedOptions().get(STATE_OPTION) instanceof SessionState kept ? kept : LOGIN.get();
        }

        /** The driver writes each option into a URL. The generated method of a record would take 25 ms to link. */
        @Override
        public String toString() {
            return STATE_OPTION;
        }
    }

    private MySqlSessions() {}

    /**
     * Opens a session whose responses have no limit in time or size, as a job needs it.
     *
     * @throws IOException if the server cannot be reached
     * @throws SQLException if the server was reached, but the login failed
     */
    public static Connection open(SessionRequest request) throws IOException, SQLException {
        return logIn(request, request.connect(UnlimitedSocket::new), true, null);
    }

    /**
     * Logs in on a connected socket, and closes that socket if the login fails.
     *
     * @param setsUpSession whether the driver may send its initial statements
     * @param sharedOptions the options of a node's earlier logins; null for a job. A node's session gets small buffers, and
     *     the driver cannot cancel its statements
     */
    static <S extends DatabaseSocket & GreetingReplay> Connection logIn(
            SessionRequest request, S socket, boolean setsUpSession, @Nullable MySqlDriverOptions sharedOptions)
            throws SQLException {
        boolean hasBegunPreferredTls = false;
        try {
            // The greeting decides about TLS on the same connection, because MySQL blocks a host after too many
            // aborted handshakes.
            socket.setSoTimeout(request.loginTimeoutMillis());
            MySqlGreeting greeting = MySqlGreeting.read(socket.getInputStream());
            LoginTls tls = request.login().tls();
            TlsSettings.Mode mode = tls.isOptional() && !greeting.offersTls() ? TlsSettings.Mode.DISABLED : tls.mode();
            hasBegunPreferredTls = mode == TlsSettings.Mode.PREFERRED;
            socket.replayGreeting(greeting, mode != TlsSettings.Mode.DISABLED);
            SessionState state = new SessionState(request, socket, new AtomicReference<>(socket));
            Configuration options = parseOptions(buildOptions(request, greeting, mode), state, sharedOptions);
            refuseClearPasswordInGreeting(greeting, options, tls);
            ClosableLock lock = new ClosableLock();
            StandardClient client = ScopedValue.where(LOGIN, state)
                    .call(() -> new StandardClient(options, toHostAddress(request.server()), lock, !setsUpSession));
            if (sharedOptions != null) {
                MySqlDriverBuffers.shrink(client);
            }
            Connection connection = new org.mariadb.jdbc.Connection(options, lock, client);
            connection.setNetworkTimeout(
                    Runnable::run, Integer.parseInt(request.buildDriverOptions().getProperty("socketTimeout", "0")));
            socket.markLoggedIn();
            socket.setFailedLoginCallback(null);
            return connection;
        } catch (SQLException refused) {
            socket.close();
            if (hasBegunPreferredTls && socket.wasResetDuring(refused)) {
                // A server that closes the connection before it has read the whole ClientHello causes a reset. Java
                // reports no SSLException for that, which MySqlTlsFallback needs.
                throw new SQLException(refused.getMessage(), "08000", new SSLException("Connection reset", refused));
            }
            throw removeUnsafeAdvice(refused);
        } catch (IOException broken) {
            socket.close();
            throw new SQLException(broken.getMessage(), "08000", broken);
        } catch (RuntimeException garbled) {
            socket.close();
            throw new SQLException(new ConnectException(GuardedSocket.NO_SERVER + " (" + garbled.getMessage() + ")"));
        }
    }

    /** Ends a session from any thread. The driver's {@code abort} would send {@code KILL} to whatever has the address now. */
    public static void closeSocket(Connection connection) throws IOException, SQLException {
        Configuration options = connection
                .unwrap(org.mariadb.jdbc.Connection.class)
                .getContext()
                .getConf();
        SessionState.of(options).socket().close();
    }

    /** Loads and initializes the classes that take the driver longest in its first login. Connects to no server. */
    public static void loadDriverClasses() {
        try {
            var _ = Configuration.parse("jdbc:mariadb://localhost/");
            for (Class<?> type : List.of(DataType.class, StandardClient.class)) {
                Class.forName(type.getName());
            }
        } catch (SQLException | ClassNotFoundException impossible) {
            throw new IllegalStateException(impossible);
        }
    }

    /** Replaces the driver's errors that advise turning off the check of the certificate or of its host name. */
    private static SQLException removeUnsafeAdvice(SQLException refused) {
        String message = String.valueOf(refused.getMessage());
        if (message.contains("sslMode=trust") || message.contains("when certificates are not explicitly passed")) {
            return new SQLException(UNTRUSTED_CERTIFICATE, "08000", new SSLException(UNTRUSTED_CERTIFICATE));
        }
        int advice = message.indexOf("\nThis verification can be disabled");
        return advice < 0 ? refused : new SQLException(message.substring(0, advice), refused.getSQLState());
    }

    private static HostAddress toHostAddress(InstanceKey server) {
        return HostAddress.from(server.host().toLowerCase(Locale.ROOT), server.port(), true);
    }

    private static Configuration parseOptions(
            Properties options, SessionState state, @Nullable MySqlDriverOptions sharedOptions) throws SQLException {
        if (sharedOptions != null) {
            return sharedOptions.parse(options);
        }
        options.put(STATE_OPTION, state);
        InstanceKey server = state.request().server();
        return Configuration.parse(
                "jdbc:mariadb://address=(host=" + server.host() + ")(port=" + server.port() + ")/", options);
    }

    private static Properties buildOptions(SessionRequest request, MySqlGreeting greeting, TlsSettings.Mode mode) {
        Properties options = request.buildDriverOptions();
        restrictPlugins(options, allowsClearText(request.login(), greeting, mode), mode);
        // The driver's connectTimeout would also count this process's own time, and a JVM with little CPU needs seconds
        // for its first TLS handshake. So until the login ends, the limit applies to each read.
        options.setProperty("connectTimeout", "0");
        options.setProperty("socketTimeout", Integer.toString(request.loginTimeoutMillis()));
        options.setProperty("allowLocalInfile", "false");
        options.setProperty("permitRedirect", "false");
        options.setProperty("socketFactory", Sockets.class.getName());
        options.setProperty("tlsSocketType", TLS_PLUGIN);
        options.setProperty(
                "sslMode",
                switch (mode) {
                    case DISABLED -> "disable";
                    case PREFERRED, REQUIRED -> "trust";
                    case VERIFY_CA -> "verify-ca";
                    case VERIFY_FULL -> "verify-full";
                });
        // The database is an option, and not a part of the URL, where a "?" in its name would begin further options.
        if (!request.database().isEmpty()) {
            options.setProperty("database", request.database());
        }
        return options;
    }

    /** Sets the plugins that a server may request. Without TLS, the user's own list cannot add a clear-text plugin. */
    private static void restrictPlugins(Properties options, boolean allowsClearText, TlsSettings.Mode mode) {
        String listed =
                options.getProperty("restrictedAuth", HASHING_PLUGINS + (allowsClearText ? CLEAR_TEXT_PLUGINS : ""));
        Set<String> plugins = new LinkedHashSet<>(List.of(listed.split(",", -1)));
        if (mode == TlsSettings.Mode.DISABLED) {
            plugins.remove(CLEAR_PASSWORD_PLUGIN);
            if (!allowsClearText) {
                plugins.remove(PAM_PLUGIN);
            }
        }
        String permitted = String.join(",", plugins);
        // To the driver, a missing list permits every plugin.
        options.setProperty("restrictedAuth", permitted.isEmpty() ? "none" : permitted);
    }

    private static boolean allowsClearText(ServerLogin login, MySqlGreeting greeting, TlsSettings.Mode mode) {
        return switch (login.clearText()) {
            case REFUSED -> false;
            case ALLOWED -> true;
            case ONLY_TO_PROTECTED_MARIADB ->
                greeting.contains("MariaDB")
                        && (mode != TlsSettings.Mode.DISABLED || login.address() instanceof UnixDomainSocketAddress);
        };
    }

    /**
     * Refuses a greeting that names the clear-text plugin, unless the login permits that plugin. A self-signed
     * certificate of MariaDB 11.4 never suffices, because it is verified only after the password has been sent.
     */
    private static void refuseClearPasswordInGreeting(MySqlGreeting greeting, Configuration options, LoginTls tls)
            throws ProtocolException {
        boolean isAllowed = options.restrictedAuth().contains(CLEAR_PASSWORD_PLUGIN)
                && !(tls.trust() instanceof MariaDbX509DeferredIdentityTrustManager);
        if (greeting.contains(CLEAR_PASSWORD_PLUGIN) && !isAllowed) {
            throw new ProtocolException("the server asks for the password in clear (" + CLEAR_PASSWORD_PLUGIN
                    + "), which it gets only with TLS of the mode verify-full");
        }
    }

    private static final class UnlimitedSocket extends DatabaseSocket implements GreetingReplay {
        private @Nullable MySqlGreeting greetingForDriver;

        @Override
        public void replayGreeting(MySqlGreeting greeting, boolean isEncrypted) {
            greetingForDriver = greeting;
        }

        @Override
        public InputStream getInputStream() throws IOException {
            InputStream server = super.getInputStream();
            return greetingForDriver == null ? server : greetingForDriver.prependToStream(server);
        }
    }

    /** The driver's {@code socketFactory}. To cancel a statement, the driver opens a second connection with it. */
    public static final class Sockets extends DriverSocketFactory {
        private @Nullable SessionState state;

        @Override
        public void setConfiguration(Configuration configuration, String host) {
            state = SessionState.of(configuration);
        }

        @Override
        public Socket createSocket() throws IOException {
            SessionState session = Objects.requireNonNull(state);
            Socket connected = session.unusedSocket().getAndSet(null);
            return connected == null ? session.request().connectForCancellation() : connected;
        }
    }

    /**
     * Gives the driver the certificates of the login. The driver's default plugin would accept a self-signed
     * certificate even if the login asks for verification. The driver's service loader creates one instance for each
     * connection, and calls {@link #getTrustManager} first.
     */
    public static final class TlsPlugin implements TlsSocketPlugin {
        private @Nullable SessionRequest request;

        @Override
        public String type() {
            return TLS_PLUGIN;
        }

        @Override
        public TrustManager[] getTrustManager(Configuration options, ExceptionFactory errors, HostAddress host) {
            request = SessionState.of(options).request();
            return new TrustManager[] {tls().trust()};
        }

        private LoginTls tls() {
            return Objects.requireNonNull(request).login().tls();
        }

        @Override
        public KeyManager @Nullable [] getKeyManager(Configuration options, ExceptionFactory errors) {
            return tls().keyManagers();
        }

        @Override
        public SSLSocket createSocket(Socket socket, SSLSocketFactory factory) throws IOException {
            return tls().restrictHandshake(TlsSocketPlugin.super.createSocket(socket, factory));
        }

        /** Verifies the login's host name, even if the driver connects to an IP address to cancel a statement. */
        @Override
        public void verify(String host, SSLSession session, long serverThreadId) throws SSLException {
            HostnameVerifier.verify(
                    Objects.requireNonNull(request).server().host(),
                    (X509Certificate) session.getPeerCertificates()[0],
                    serverThreadId);
        }
    }
}
