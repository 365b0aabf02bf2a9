package dev.freno.server.net;

import dev.freno.core.store.InstanceKey;
import dev.freno.server.config.Secret;
import dev.freno.server.config.TlsSettings;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.UnknownHostException;
import javax.net.ssl.KeyManager;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * The credentials and TLS settings for one connection to a database server.
 *
 * @param address overrides the server's host and port, for example with a Unix socket; null for no override
 * @param isTlsOptional whether the session is unencrypted, instead of refused, if the server does not offer TLS
 * @param trust checks the server's certificate
 * @param clientKey presents the client certificate; null if there is none
 */
public record ServerLogin(
        String user,
        Secret password,
        @Nullable SocketAddress address,
        TlsSettings.Mode tls,
        boolean isTlsOptional,
        TrustManager trust,
        @Nullable KeyManager clientKey) {
    /**
     * The settings of the database login that this thread is performing. The TLS plugins read them from here, because
     * the JDBC drivers instantiate plugins by name, without arguments.
     */
    public static final ScopedValue<ServerLogin> CURRENT = ScopedValue.newInstance();

    /** Returns the socket address to connect to for this server. Blocks while the host name is resolved. */
    public SocketAddress resolveAddress(InstanceKey server) throws UnknownHostException {
        return address == null
                ? new InetSocketAddress(HostNameResolver.resolve(server.host()), server.port())
                : address;
    }
}
