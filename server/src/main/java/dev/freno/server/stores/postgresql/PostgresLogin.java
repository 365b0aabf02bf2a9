package dev.freno.server.stores.postgresql;

import dev.freno.core.reading.KnownProblem;
import dev.freno.core.reading.ProbeFailureKind;
import dev.freno.core.reading.ReadingExplanation;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.time.TimeSource;
import dev.freno.server.config.TlsSettings;
import dev.freno.server.net.ConnectedSocketFactory;
import dev.freno.server.net.HostNameResolver;
import dev.freno.server.net.MySqlFailure;
import dev.freno.server.net.PostgresTls;
import dev.freno.server.net.ReconnectPolicy;
import dev.freno.server.net.ServerLogin;
import dev.freno.server.net.ServerLoginProvider;
import dev.freno.server.net.SqlConnection;
import dev.freno.server.net.TimeLimitedDatabaseSocket;
import dev.freno.server.stores.probe.ServerException;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.Driver;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Properties;
import java.util.Set;
import java.util.regex.Pattern;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * Opens a freno node's connections to the PostgreSQL servers of one store, and classifies their errors. Immutable and
 * thread-safe. Connecting and each query block for at most the store's probe timeout.
 */
final class PostgresLogin {
    private static final int MAX_ANSWER_BYTES = 512 << 10;
    private static final int MAX_DETAIL = 200;

    /**
     * The SQL states with which poolers such as PgBouncer refuse the startup parameter {@code statement_timeout}. freno
     * then connects without that parameter, and does not {@code SET} it later: the timeout would stay on the pooled
     * connection, and cancel the statements of other clients.
     */
    private static final Set<String> POOLER_STATES = Set.of("08P01", "0A000");

    private static final Pattern ACCOUNT = Pattern.compile("(user|role) \"[^\"]*\"");

    private final PostgresSettings settings;
    private final Duration timeout;
    private final TimeSource moments;
    private final Driver driver;

    PostgresLogin(PostgresSettings settings, Duration timeout, TimeSource moments) {
        try {
            this.driver = DriverManager.getDriver("jdbc:postgresql:");
        } catch (SQLException missing) {
            throw new IllegalStateException(missing);
        }
        this.settings = settings;
        this.timeout = timeout;
        this.moments = moments;
    }

    SqlConnection connect(InstanceKey server) throws ServerException {
        ServerLoginProvider logins = settings.logins();
        if (logins == null) {
            return connect(server, null, settings.tls().mode(), true);
        }
        try {
            ServerLogin login = logins.loginFor(server);
            return connect(server, login, login.tls(), true);
        } catch (IOException unusableFile) {
            throw new ServerException(
                    ProbeFailureKind.AUTH, String.valueOf(unusableFile.getMessage()), ReconnectPolicy.LATER);
        }
    }

    /** @param login the login to use; null for the configured user, password and TLS settings */
    private SqlConnection connect(
            InstanceKey server, @Nullable ServerLogin login, TlsSettings.Mode tls, boolean limitsStatements)
            throws ServerException {
        TimeLimitedDatabaseSocket socket =
                new ProtocolCheckingSocket(moments, timeout, tls != TlsSettings.Mode.DISABLED);
        try {
            socket.connect(
                    login == null
                            ? new InetSocketAddress(HostNameResolver.resolve(server.host()), server.port())
                            : login.resolveAddress(server),
                    Math.toIntExact(timeout.toMillis()));
            // Close with a TCP reset, so that neither side keeps an abandoned connection in a closing state.
            socket.setSoLinger(true, 0);
            String url = "jdbc:postgresql://" + server + "/"
                    + URLEncoder.encode(settings.database(), StandardCharsets.UTF_8);
            Properties options = driverOptions(limitsStatements);
            ScopedValue.Carrier forDriver = ScopedValue.where(ConnectedSocketFactory.NEXT, socket);
            if (login == null) {
                addConfiguredLogin(options);
            } else {
                addLogin(options, login, tls);
                forDriver = forDriver.where(ServerLogin.CURRENT, login);
            }
            Connection connection = forDriver.call(() -> driver.connect(url, options));
            socket.markLoggedIn();
            return new PostgresConnection(connection, socket, socket.getInetAddress());
        } catch (IOException unreachable) {
            closeQuietly(socket);
            throw ServerException.unreachable(unreachable);
        } catch (SQLException refused) {
            closeQuietly(socket);
            if (limitsStatements && POOLER_STATES.contains(String.valueOf(refused.getSQLState()))) {
                return connect(server, login, tls, false);
            }
            if (login != null && login.isTlsOptional() && isRefusedWithTls(refused, tls)) {
                return connect(server, login, TlsSettings.Mode.DISABLED, limitsStatements);
            }
            throw toServerException(refused);
        }
    }

    /**
     * Returns whether a refused login should be retried without TLS, as libpq does with {@code sslmode=prefer}. A
     * {@code hostnossl} line in {@code pg_hba.conf} may allow that login.
     */
    private static boolean isRefusedWithTls(SQLException refused, TlsSettings.Mode tls) {
        return tls != TlsSettings.Mode.DISABLED && "28000".equals(refused.getSQLState());
    }

    /**
     * A socket that checks the first byte from the server, to detect that the port belongs to a program other than
     * PostgreSQL.
     */
    private static final class ProtocolCheckingSocket extends TimeLimitedDatabaseSocket {
        private final String expectedFirstBytes;
        private boolean hasCheckedFirstByte;

        /** @param isEncrypted whether the server's first byte is the reply to an SSLRequest */
        ProtocolCheckingSocket(TimeSource moments, Duration timeout, boolean isEncrypted) {
            super(moments, timeout, MAX_ANSWER_BYTES);
            this.expectedFirstBytes = isEncrypted ? "SNE" : "RENv";
        }

        @Override
        protected boolean isPacketTooLarge(byte[] bytes, int offset, int count) throws IOException {
            if (!hasCheckedFirstByte && count > 0 && expectedFirstBytes.indexOf(bytes[offset]) < 0) {
                throw new ConnectException("no PostgreSQL server answers there, but another program");
            }
            hasCheckedFirstByte |= count > 0;
            return false;
        }
    }

    private static void closeQuietly(TimeLimitedDatabaseSocket socket) {
        try {
            socket.close();
        } catch (IOException alreadyOver) {
            // The socket is being discarded, so a failure to close it does not matter.
        }
    }

    private Properties driverOptions(boolean limitsStatements) {
        Properties options = new Properties();
        options.setProperty("ApplicationName", "freno");
        options.setProperty("socketFactory", ConnectedSocketFactory.class.getName());
        // freno's own socket enforces the timeout and ignores this value. But without any socketTimeout, the driver
        // would retry timed-out reads forever.
        options.setProperty("socketTimeout", "1");
        if (limitsStatements) {
            options.setProperty(
                    "options", "-c statement_timeout=" + TimeLimitedDatabaseSocket.statementTimeoutMillis(timeout));
        }
        options.setProperty("gssEncMode", "disable");
        // The simple query protocol works through PgBouncer, where prepared statements may land on another connection.
        options.setProperty("preferQueryMode", "simple");
        // Limit the size of a result in the driver, which checks it before allocating memory for a row. The socket's
        // own size limit would apply too late.
        options.setProperty("maxResultBuffer", Integer.toString(MAX_ANSWER_BYTES));
        return options;
    }

    /**
     * Adds the login that was given to a freno command to the driver options. Every authentication method is allowed,
     * including those with a cleartext password such as LDAP, because the command's own connection has already used
     * this login.
     */
    private static void addLogin(Properties options, ServerLogin login, TlsSettings.Mode tls) {
        options.setProperty("user", login.user());
        options.setProperty("password", login.password().reveal());
        options.setProperty("sslfactory", PostgresTls.class.getName());
        options.setProperty(
                "sslmode",
                switch (tls) {
                    case DISABLED -> "disable";
                    case REQUIRED -> login.isTlsOptional() ? "prefer" : "require";
                    case VERIFY_CA -> "verify-ca";
                    case VERIFY_FULL -> "verify-full";
                });
    }

    private void addConfiguredLogin(Properties options) {
        options.setProperty("user", settings.user());
        options.setProperty("password", settings.password().reveal());
        TlsSettings tls = settings.tls();
        if (tls.mode() != TlsSettings.Mode.VERIFY_FULL) {
            options.setProperty("requireAuth", "!password");
        }
        switch (tls.mode()) {
            case DISABLED -> options.setProperty("sslmode", "disable");
            case REQUIRED -> {
                options.setProperty("sslmode", "require");
                options.setProperty("sslfactory", "org.postgresql.ssl.NonValidatingFactory");
            }
            case VERIFY_CA, VERIFY_FULL -> {
                options.setProperty("sslmode", tls.mode() == TlsSettings.Mode.VERIFY_CA ? "verify-ca" : "verify-full");
                if (tls.ca() == null) {
                    options.setProperty("sslfactory", "org.postgresql.ssl.DefaultJavaSSLFactory");
                } else {
                    options.setProperty("sslrootcert", tls.ca().toString());
                }
            }
        }
    }

    /**
     * Classifies a driver error as a failure, with a cause and a retry delay. Account names are removed from the
     * message.
     */
    static ServerException toServerException(SQLException error) {
        String text = ACCOUNT.matcher(
                        String.valueOf(error.getMessage()).lines().findFirst().orElse(""))
                .replaceAll("$1 …");
        String detail = text.length() <= MAX_DETAIL ? text : text.substring(0, MAX_DETAIL) + "…";
        if (SqlConnection.findCause(error, SSLException.class) != null) {
            return new ServerException(
                    ProbeFailureKind.AUTH,
                    new ReadingExplanation("TLS failed: " + detail, KnownProblem.BAD_CERTIFICATE),
                    ReconnectPolicy.LATER);
        }
        ConnectException wrongProtocol = SqlConnection.findCause(error, ConnectException.class);
        if (wrongProtocol != null) {
            return new ServerException(
                    ProbeFailureKind.CONNECT, String.valueOf(wrongProtocol.getMessage()), ReconnectPolicy.SLOWLY);
        }
        SocketTimeoutException timedOut = SqlConnection.findCause(error, SocketTimeoutException.class);
        if (timedOut != null) {
            return new ServerException(
                    ProbeFailureKind.TIMEOUT, String.valueOf(timedOut.getMessage()), ReconnectPolicy.SOON);
        }
        String state = String.valueOf(error.getSQLState());
        return switch (state) {
            // These SQL states mean: wrong password, login not authorised, no such database, insufficient privilege.
            case "28P01", "28000", "3D000", "42501" ->
                new ServerException(
                        ProbeFailureKind.AUTH,
                        new ReadingExplanation(detail, loginFailureCause(state, detail)),
                        ReconnectPolicy.LATER);
            // The query was cancelled, usually by the statement_timeout that freno set at login.
            case "57014" -> new ServerException(ProbeFailureKind.TIMEOUT, MySqlFailure.STOPPED, ReconnectPolicy.SOON);
            case "53300" ->
                new ServerException(
                        ProbeFailureKind.AUTH,
                        new ReadingExplanation(
                                "it has no connection left for freno: " + detail, KnownProblem.NO_CONNECTION_LEFT),
                        ReconnectPolicy.SLOWLY);
            // The server is starting up or shutting down, and accepts no connections. Recovery can last for hours, and
            // the server logs each attempt, so retry slowly.
            case "57P03" ->
                new ServerException(
                        ProbeFailureKind.QUERY,
                        new ReadingExplanation(detail, KnownProblem.STARTING_OR_STOPPING),
                        ReconnectPolicy.SLOWLY);
            // The server has ended the session, usually because it is shutting down.
            case "57P01" ->
                new ServerException(
                        ProbeFailureKind.QUERY,
                        new ReadingExplanation(detail, KnownProblem.STARTING_OR_STOPPING),
                        ReconnectPolicy.SOON);
            default ->
                detail.contains("requireAuth")
                        ? new ServerException(
                                ProbeFailureKind.LOGIN_METHOD,
                                "the server asks for the password in clear, which it gets only with TLS of the mode verify-full",
                                ReconnectPolicy.LATER)
                        : new ServerException(ProbeFailureKind.QUERY, detail, ReconnectPolicy.SOON);
        };
    }

    /**
     * Returns why a login was refused. The message text is needed, because all refusals by {@code pg_hba.conf} have the
     * same SQL state.
     */
    private static KnownProblem loginFailureCause(String state, String detail) {
        return switch (state) {
            case "3D000" -> KnownProblem.NO_SUCH_DATABASE;
            case "42501" -> KnownProblem.RIGHT_MISSING;
            default ->
                !detail.contains("pg_hba.conf")
                        ? KnownProblem.WRONG_PASSWORD
                        : detail.endsWith("no encryption") || detail.endsWith("SSL off")
                                ? KnownProblem.NOT_LET_IN_PLAIN
                                : KnownProblem.NOT_LET_IN;
        };
    }
}
