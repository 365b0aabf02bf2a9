package dev.freno.server.net;

import dev.freno.core.store.InstanceKey;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Properties;

/**
 * What {@link MySqlSessions} and {@link PostgresSessions} need to open one session.
 *
 * @param database the session's database; on MySQL, empty for none
 * @param sessionOptions the JDBC driver's options for this kind of session, such as {@code ApplicationName}. They cannot
 *     override a protection of the login
 * @param connectTimeout the time limit for opening the TCP connection; zero for none
 */
public record SessionRequest(
        InstanceKey server,
        ServerLogin login,
        String database,
        Map<String, String> sessionOptions,
        Duration connectTimeout) {
    public SessionRequest {
        sessionOptions = Map.copyOf(sessionOptions);
    }

    int connectTimeoutMillis() {
        return Math.clamp(connectTimeout.toMillis(), 0, Integer.MAX_VALUE);
    }

    /** Connects a socket to the server, or closes the socket if that fails. */
    <S extends DatabaseSocket> S connect(S socket) throws IOException {
        try {
            socket.connect(login.resolveAddress(server), connectTimeoutMillis());
            return socket;
        } catch (IOException unreachable) {
            socket.closeQuietly();
            throw unreachable;
        }
    }

    /** Returns the driver's options for the session, the account, and the restrictions of the login. */
    Properties buildDriverOptions() {
        Properties options = new Properties();
        options.putAll(sessionOptions);
        options.putAll(login.driverOptions());
        options.setProperty("user", login.user());
        options.setProperty("password", login.password().reveal());
        return options;
    }
}
