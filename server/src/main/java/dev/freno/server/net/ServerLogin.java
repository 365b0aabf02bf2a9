package dev.freno.server.net;

import dev.freno.core.store.InstanceKey;
import dev.freno.server.config.Secret;
import java.net.SocketAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The credentials and all protections of one connection to a database server. {@link MySqlSessions} and {@link
 * PostgresSessions} apply them to the sessions of jobs and probes alike.
 *
 * @param address overrides the server's host and port, for example with a Unix socket; null for no override
 * @param driverOptions the JDBC driver's options that restrict the login, such as {@code requireAuth}
 */
public record ServerLogin(
        String user,
        Secret password,
        @Nullable SocketAddress address,
        LoginTls tls,
        ClearTextPassword clearText,
        Map<String, String> driverOptions,
        LoginTimeout timeout) {
    /** Whether a server may request the password in clear text, as for LDAP or PAM. */
    public enum ClearTextPassword {
        REFUSED,
        /**
         * Only a MariaDB server may, and only through TLS or a Unix socket. This is the default of {@code --database}:
         * the client {@code mariadb} sends such a password without being told to, and {@code mysql} does not.
         */
        ONLY_TO_PROTECTED_MARIADB,
        ALLOWED
    }

    public ServerLogin {
        driverOptions = Map.copyOf(driverOptions);
    }

    /** Returns the socket addresses of this server, in the order in which to try them. Blocks while the name is resolved. */
    List<SocketAddress> resolveAddresses(InstanceKey server) throws UnknownHostException {
        return address == null ? HostNameResolver.resolveAll(server) : List.of(address);
    }
}
