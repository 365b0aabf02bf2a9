package dev.freno.server.stores.postgresql;

import dev.freno.core.reading.Cause;
import dev.freno.core.reading.FailureKind;
import dev.freno.core.reading.Note;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.time.Moments;
import dev.freno.server.config.Tls;
import dev.freno.server.net.BoundedSocket;
import dev.freno.server.net.DriverSockets;
import dev.freno.server.net.HostNames;
import dev.freno.server.net.MySqlFailure;
import dev.freno.server.net.PostgresTls;
import dev.freno.server.net.Retry;
import dev.freno.server.net.ServerLogin;
import dev.freno.server.net.ServerLogins;
import dev.freno.server.net.SqlConnection;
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
    private final Duration limit;
    private final Moments moments;
    private final Driver driver;

    PostgresLogin(PostgresSettings settings, Duration limit, Moments moments) {
        try {
            this.driver = DriverManager.getDriver("jdbc:postgresql:");
        } catch (SQLException missing) {
            throw new IllegalStateException(missing);
        }
        this.settings = settings;
        this.limit = limit;
        this.moments = moments;
    }

    SqlConnection connect(InstanceKey server) throws ServerException {
        ServerLogins logins = settings.logins();
        if (logins == null) {
            return connect(server, null, settings.tls().mode(), true);
        }
        try {
            ServerLogin login = logins.loginFor(server);
            return connect(server, login, login.tls(), true);
        } catch (IOException unusableFile) {
            throw new ServerException(FailureKind.AUTH, String.valueOf(unusableFile.getMessage()), Retry.LATER);
        }
    }

    /** @param login the login to use; null for the configured user, password and TLS settings */
    private SqlConnection connect(
            InstanceKey server, @Nullable ServerLogin login, Tls.Mode tls, boolean limitsStatements)
            throws ServerException {
        BoundedSocket socket = new AnswerSocket(moments, limit, tls != Tls.Mode.DISABLED);
        try {
            socket.connect(
                    login == null
                            ? new InetSocketAddress(HostNames.find(server.host()), server.port())
                            : login.resolve(server),
                    Math.toIntExact(limit.toMillis()));
            // Close with a TCP reset, so that neither side keeps an abandoned connection in a closing state.
            socket.setSoLinger(true, 0);
            String url = "jdbc:postgresql://" + server + "/"
                    + URLEncoder.encode(settings.database(), StandardCharsets.UTF_8);
            Properties options = options(limitsStatements);
            ScopedValue.Carrier forDriver = ScopedValue.where(DriverSockets.NEXT, socket);
            if (login == null) {
                addConfiguredLogin(options);
            } else {
                addLogin(options, login, tls);
                forDriver = forDriver.where(ServerLogin.CURRENT, login);
            }
            Connection made = forDriver.call(() -> driver.connect(url, options));
            socket.loggedIn();
            return new PostgresConnection(made, socket, socket.getInetAddress());
        } catch (IOException unreachable) {
            close(socket);
            throw ServerException.unreachable(unreachable);
        } catch (SQLException refused) {
            close(socket);
            if (limitsStatements && POOLER_STATES.contains(String.valueOf(refused.getSQLState()))) {
                return connect(server, login, tls, false);
            }
            if (login != null && login.isTlsOptional() && isRefusedWithTls(refused, tls)) {
                return connect(server, login, Tls.Mode.DISABLED, limitsStatements);
            }
            throw failure(refused);
        }
    }

    /**
     * Returns whether a refused login should be retried without TLS, as libpq does with {@code sslmode=prefer}. A
     * {@code hostnossl} line in {@code pg_hba.conf} may allow that login.
     */
    private static boolean isRefusedWithTls(SQLException refused, Tls.Mode tls) {
        return tls != Tls.Mode.DISABLED && "28000".equals(refused.getSQLState());
    }

    /**
     * A socket that checks the first byte from the server, to detect that the port belongs to a program other than
     * PostgreSQL.
     */
    private static final class AnswerSocket extends BoundedSocket {
        private final String first;
        private boolean isKnown;

        /** @param isEncrypted whether the server's first byte is the reply to an SSLRequest */
        AnswerSocket(Moments moments, Duration limit, boolean isEncrypted) {
            super(moments, limit, MAX_ANSWER_BYTES);
            this.first = isEncrypted ? "SNE" : "RENv";
        }

        @Override
        protected boolean isTooLarge(byte[] bytes, int offset, int count) throws IOException {
            if (!isKnown && count > 0 && first.indexOf(bytes[offset]) < 0) {
                throw new ConnectException("no PostgreSQL server answers there, but another program");
            }
            isKnown |= count > 0;
            return false;
        }
    }

    private static void close(BoundedSocket socket) {
        try {
            socket.close();
        } catch (IOException alreadyOver) {
            // The socket is being discarded, so a failure to close it does not matter.
        }
    }

    private Properties options(boolean limitsStatements) {
        Properties options = new Properties();
        options.setProperty("ApplicationName", "freno");
        options.setProperty("socketFactory", DriverSockets.class.getName());
        // freno's own socket enforces the timeout and ignores this value. But without any socketTimeout, the driver
        // would retry timed-out reads forever.
        options.setProperty("socketTimeout", "1");
        if (limitsStatements) {
            options.setProperty("options", "-c statement_timeout=" + BoundedSocket.statementMillis(limit));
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
    private static void addLogin(Properties options, ServerLogin login, Tls.Mode tls) {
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
        Tls tls = settings.tls();
        if (tls.mode() != Tls.Mode.VERIFY_FULL) {
            options.setProperty("requireAuth", "!password");
        }
        switch (tls.mode()) {
            case DISABLED -> options.setProperty("sslmode", "disable");
            case REQUIRED -> {
                options.setProperty("sslmode", "require");
                options.setProperty("sslfactory", "org.postgresql.ssl.NonValidatingFactory");
            }
            case VERIFY_CA, VERIFY_FULL -> {
                options.setProperty("sslmode", tls.mode() == Tls.Mode.VERIFY_CA ? "verify-ca" : "verify-full");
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
    static ServerException failure(SQLException error) {
        String text = ACCOUNT.matcher(
                        String.valueOf(error.getMessage()).lines().findFirst().orElse(""))
                .replaceAll("$1 …");
        String detail = text.length() <= MAX_DETAIL ? text : text.substring(0, MAX_DETAIL) + "…";
        if (SqlConnection.cause(error, SSLException.class) != null) {
            return new ServerException(
                    FailureKind.AUTH, new Note("TLS failed: " + detail, Cause.BAD_CERTIFICATE), Retry.LATER);
        }
        ConnectException stranger = SqlConnection.cause(error, ConnectException.class);
        if (stranger != null) {
            return new ServerException(FailureKind.CONNECT, String.valueOf(stranger.getMessage()), Retry.SLOWLY);
        }
        SocketTimeoutException late = SqlConnection.cause(error, SocketTimeoutException.class);
        if (late != null) {
            return new ServerException(FailureKind.TIMEOUT, String.valueOf(late.getMessage()), Retry.SOON);
        }
        String state = String.valueOf(error.getSQLState());
        return switch (state) {
            // These SQL states mean: wrong password, login not authorised, no such database, insufficient privilege.
            case "28P01", "28000", "3D000", "42501" ->
                new ServerException(FailureKind.AUTH, new Note(detail, cause(state, detail)), Retry.LATER);
            // The query was cancelled, usually by the statement_timeout that freno set at login.
            case "57014" -> new ServerException(FailureKind.TIMEOUT, MySqlFailure.STOPPED, Retry.SOON);
            case "53300" ->
                new ServerException(
                        FailureKind.AUTH,
                        new Note("it has no connection left for freno: " + detail, Cause.NO_CONNECTION_LEFT),
                        Retry.SLOWLY);
            // The server is starting up or shutting down, and accepts no connections. Recovery can last for hours, and
            // the server logs each attempt, so retry slowly.
            case "57P03" -> new ServerException(FailureKind.QUERY, detail, Retry.SLOWLY);
            default ->
                detail.contains("requireAuth")
                        ? new ServerException(
                                FailureKind.LOGIN_METHOD,
                                "the server asks for the password in clear, which it gets only with TLS of the mode verify-full",
                                Retry.LATER)
                        : new ServerException(FailureKind.QUERY, detail, Retry.SOON);
        };
    }

    /**
     * Returns why a login was refused. The message text is needed, because all refusals by {@code pg_hba.conf} have the
     * same SQL state.
     */
    private static Cause cause(String state, String detail) {
        return switch (state) {
            case "3D000" -> Cause.NO_SUCH_DATABASE;
            case "42501" -> Cause.RIGHT_MISSING;
            default ->
                !detail.contains("pg_hba.conf")
                        ? Cause.WRONG_PASSWORD
                        : detail.endsWith("no encryption") || detail.endsWith("SSL off")
                                ? Cause.NOT_LET_IN_PLAIN
                                : Cause.NOT_LET_IN;
        };
    }
}
