package dev.freno.server.net;

import dev.freno.core.store.InstanceKey;
import dev.freno.core.time.TimeSource;
import dev.freno.server.config.TlsSettings;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import javax.net.ssl.SSLException;

/**
 * Logs in without TLS if the mode is {@code preferred}, and a MySQL server offers TLS that Java cannot use, such as TLS 1.0
 * of MySQL 5.6. The original freno never uses TLS, and so works with such a server.
 *
 * <p>MySQL logs each failed handshake, and blocks a client after {@code max_connect_errors} of them without a login in between.
 * So the next handshake with such a server waits for a growing pause. Thread-safe.
 */
final class MySqlTlsFallback {
    private static final Backoff.Pauses PAUSES = new Backoff.Pauses(Duration.ofSeconds(10), Duration.ofHours(1));

    private final TimeSource moments;
    private final Map<InstanceKey, UnusableTls> servers = new ConcurrentHashMap<>();

    /** Performs one login on a new connection. */
    interface Login<T> {
        T logIn(SessionRequest request) throws IOException, SQLException;
    }

    private static final class UnusableTls {
        final Backoff handshakes = new Backoff();
        volatile boolean hasPlainLoginWorked;
    }

    MySqlTlsFallback(TimeSource moments) {
        this.moments = moments;
    }

    <T> T logIn(SessionRequest request, Login<T> login) throws IOException, SQLException {
        if (request.login().tls().mode() != TlsSettings.Mode.PREFERRED) {
            return login.logIn(request);
        }
        UnusableTls server = servers.get(request.server());
        if (server == null || server.handshakes.isDue(moments.now().nanos())) {
            try {
                T session = login.logIn(request);
                servers.remove(request.server());
                return session;
            } catch (SQLException refused) {
                if (!isHandshakeFailure(refused)) {
                    throw refused;
                }
                server = servers.computeIfAbsent(request.server(), _ -> new UnusableTls());
                server.handshakes.recordFailure(moments.now().nanos(), PAUSES);
            }
        }
        try {
            T session = login.logIn(request.withoutTls());
            server.hasPlainLoginWorked = true;
            return session;
        } catch (IOException | SQLException failure) {
            // A server that has restarted, or has begun to refuse the plain login, may have a working TLS by now.
            boolean isStillRefused =
                    !server.hasPlainLoginWorked && failure instanceof SQLException error && error.getErrorCode() > 0;
            if (!isStillRefused) {
                servers.remove(request.server());
            } else if (server.handshakes.pauseNanos() == PAUSES.first().toNanos()) {
                // One failed handshake may be a network fault, and the account may have REQUIRE SSL.
                server.handshakes.cancelPause();
            }
            throw failure;
        }
    }

    private static boolean isHandshakeFailure(SQLException refused) {
        return SqlConnection.findCause(refused, SSLException.class) != null;
    }
}
