package dev.freno.server.net;

import dev.freno.server.net.ServerLogin.ClearTextPassword;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.Objects;
import java.util.Properties;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import org.postgresql.Driver;
import org.postgresql.PGConnection;
import org.postgresql.ssl.WrappedFactory;

/** Opens every connection of freno to PostgreSQL, so that jobs and probes get the same protections. */
public final class PostgresSessions {
    /** The SQLSTATE with which {@code pg_hba.conf} rejects a connection. */
    private static final String NOT_AUTHORIZED = "28000";

    private static final String APPLICATION_NAME = "ApplicationName";

    /** The login that this thread is performing, for the classes that the driver instantiates by name. */
    private static final ScopedValue<Attempt> ATTEMPT = ScopedValue.newInstance();

    /** Creates the sockets of one kind of session. A probe's sockets limit the time and size of each response. */
    public interface SocketSource<S extends DatabaseSocket> {
        /** Creates an unconnected socket, whose first message is an SSLRequest if {@code requestsTls} is true. */
        S createSocket(boolean requestsTls);

        /** Returns the socket that the driver uses once TLS begins. */
        default SSLSocket wrapTlsSocket(SSLSocket socket) {
            return socket;
        }
    }

    /** A session that has logged in, and its socket. */
    public record OpenSession<S extends DatabaseSocket>(Connection connection, S socket) {}

    /** One connection to the server, with or without TLS. */
    private static final class Attempt {
        final SessionRequest request;
        final SocketSource<?> sockets;
        final DatabaseSocket socket;
        final AtomicBoolean isSocketTaken = new AtomicBoolean();
        volatile boolean hasBegunTls;
        volatile boolean isLoggedIn;

        Attempt(SessionRequest request, SocketSource<?> sockets, DatabaseSocket socket) {
            this.request = request;
            this.sockets = sockets;
            this.socket = socket;
        }
    }

    private PostgresSessions() {}

    /**
     * Opens a session. If TLS is optional, and the handshake fails or {@code pg_hba.conf} rejects the encrypted
     * connection, this method tries again without TLS, as libpq does with {@code sslmode=prefer}.
     *
     * @throws IOException if the server cannot be reached
     * @throws SQLException if the server was reached, but the login failed
     */
    public static <S extends DatabaseSocket> OpenSession<S> open(SessionRequest request, SocketSource<S> sockets)
            throws IOException, SQLException {
        LoginTls tls = request.login().tls();
        S socket = request.connect(() -> sockets.createSocket(tls.isEnabled()));
        Attempt attempt = new Attempt(request, sockets, socket);
        try {
            return new OpenSession<>(logIn(attempt, tls), socket);
        } catch (SQLException refused) {
            boolean isAboutTls = NOT_AUTHORIZED.equals(refused.getSQLState())
                    || SqlConnection.findCause(refused, SSLException.class) != null
                    || (!attempt.isLoggedIn && socket.wasResetDuring(refused));
            if (!tls.isOptional() || !attempt.hasBegunTls || !isAboutTls) {
                throw refused;
            }
            return retryWithoutTls(request, sockets, refused);
        }
    }

    private static <S extends DatabaseSocket> OpenSession<S> retryWithoutTls(
            SessionRequest request, SocketSource<S> sockets, SQLException refusedWithTls)
            throws IOException, SQLException {
        S socket = request.connect(() -> sockets.createSocket(false));
        try {
            return new OpenSession<>(logIn(new Attempt(request, sockets, socket), LoginTls.DISABLED), socket);
        } catch (SQLException refused) {
            // If the server accepts no unencrypted connection at all, the first error is the one to fix.
            throw NOT_AUTHORIZED.equals(refused.getSQLState()) ? refusedWithTls : refused;
        }
    }

    private static Connection logIn(Attempt attempt, LoginTls tls) throws SQLException {
        SessionRequest request = attempt.request;
        String url = "jdbc:postgresql://" + request.server() + "/"
                + URLEncoder.encode(request.database(), StandardCharsets.UTF_8);
        Properties options = buildDriverOptions(request, tls);
        if (!tls.isEnabled()) {
            attempt.socket.expectSilentLogin();
        }
        try {
            Connection connection = ScopedValue.where(ATTEMPT, attempt).call(() -> new Driver().connect(url, options));
            attempt.isLoggedIn = true;
            Objects.requireNonNull(connection, "the driver does not accept the host name");
            // PgBouncer accepts a login by itself, and may pass the first statement to a frozen server. That is no
            // login that hangs, and must delay no other.
            attempt.socket.markLoggedIn();
            nameUnlessPooled(connection, request.sessionOptions().getOrDefault(APPLICATION_NAME, ""));
            attempt.socket.setFailedLoginCallback(null);
            return connection;
        } catch (SQLException | RuntimeException refused) {
            attempt.socket.close();
            throw refused;
        }
    }

    /**
     * Returns an SQL condition that is false behind a pooler such as PgBouncer. The process id that a pooler sends at login is
     * not that of a backend.
     */
    public static String directConnectionCondition(Connection connection) throws SQLException {
        return "pg_backend_pid() = " + connection.unwrap(PGConnection.class).getBackendPID();
    }

    /** PgBouncer before 1.22 would pass the name on to each later client of the backend that has no name of its own. */
    private static void nameUnlessPooled(Connection connection, String name) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(
                "SELECT set_config('application_name', ?, false) WHERE " + directConnectionCondition(connection))) {
            statement.setString(1, name);
            statement.execute();
        }
    }

    private static Properties buildDriverOptions(SessionRequest request, LoginTls tls) {
        Properties options = request.buildDriverOptions();
        // With a known minimum version, the driver sends the empty name at login, instead of in a statement of its own.
        options.setProperty(APPLICATION_NAME, "");
        options.putIfAbsent("assumeMinServerVersion", "9.0");
        if (request.login().clearText() != ClearTextPassword.ALLOWED) {
            options.setProperty("requireAuth", "!password");
        }
        options.setProperty("socketFactory", Sockets.class.getName());
        options.setProperty("sslfactory", TlsSockets.class.getName());
        options.setProperty("gssEncMode", "disable");
        // With a loginTimeout, the driver would log in on another thread, for which ATTEMPT is not bound.
        options.setProperty("loginTimeout", "0");
        options.setProperty(
                "sslmode",
                switch (tls.mode()) {
                    case DISABLED -> "disable";
                    case PREFERRED, REQUIRED -> tls.isOptional() ? "prefer" : "require";
                    case VERIFY_CA -> "verify-ca";
                    case VERIFY_FULL -> "verify-full";
                });
        return options;
    }

    /** The driver's {@code socketFactory}. The driver keeps it, and opens a second connection to cancel a statement. */
    public static final class Sockets extends DriverSocketFactory {
        private final Attempt attempt = ATTEMPT.get();

        @Override
        public Socket createSocket() throws IOException {
            if (!attempt.isSocketTaken.getAndSet(true)) {
                return attempt.socket;
            }
            if (!attempt.isLoggedIn) {
                // The driver would also give up TLS after a timeout, which libpq never does.
                throw new SocketException("freno decides itself whether to try again without TLS");
            }
            return attempt.request.connectForCancellation();
        }
    }

    /** The driver's {@code sslfactory}. The driver checks the host name itself. */
    public static final class TlsSockets extends WrappedFactory {
        private final Attempt attempt = ATTEMPT.get();

        public TlsSockets() throws GeneralSecurityException {
            LoginTls tls = attempt.request.login().tls();
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(tls.keyManagers(), new TrustManager[] {tls.trust()}, null);
            factory = context.getSocketFactory();
        }

        @Override
        public Socket createSocket(Socket plain, String host, int port, boolean closes) throws IOException {
            attempt.hasBegunTls = true;
            SSLSocket socket = (SSLSocket) super.createSocket(plain, host, port, closes);
            return attempt.sockets.wrapTlsSocket(attempt.request.login().tls().restrictHandshake(socket));
        }
    }
}
