package dev.freno.server.net;

import dev.freno.server.config.TlsSettings;
import java.util.List;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;
import org.mariadb.jdbc.client.tls.MariaDbX509TrustingManager;

/**
 * How one connection to a database server is encrypted.
 *
 * @param isOptional whether the session is unencrypted, instead of refused, if the server does not offer TLS
 * @param trust checks the server's certificate
 * @param clientKey presents the client certificate; null if there is none
 * @param protocols the permitted TLS versions, such as {@code TLSv1.3}; empty for Java's default
 * @param sendsServerName whether a handshake with PostgreSQL may name the host (SNI), which is visible on the network
 */
public record LoginTls(
        TlsSettings.Mode mode,
        boolean isOptional,
        TrustManager trust,
        @Nullable KeyManager clientKey,
        List<String> protocols,
        boolean sendsServerName) {
    public static final LoginTls DISABLED =
            new LoginTls(TlsSettings.Mode.DISABLED, false, new MariaDbX509TrustingManager(), null, List.of(), true);

    public LoginTls {
        protocols = List.copyOf(protocols);
    }

    boolean isEnabled() {
        return mode != TlsSettings.Mode.DISABLED;
    }

    KeyManager @Nullable [] keyManagers() {
        return clientKey == null ? null : new KeyManager[] {clientKey};
    }

    /** Applies the TLS versions and the choice of SNI to a socket, before its handshake. */
    SSLSocket restrictHandshake(SSLSocket socket) {
        SSLParameters parameters = socket.getSSLParameters();
        if (!protocols.isEmpty()) {
            parameters.setProtocols(protocols.toArray(String[]::new));
        }
        if (!sendsServerName) {
            parameters.setServerNames(List.of());
        }
        socket.setSSLParameters(parameters);
        return socket;
    }
}
