package dev.freno.server.net;

import dev.freno.server.config.PemFiles;
import dev.freno.server.config.PemFiles.PemException;
import dev.freno.server.config.TlsSettings;
import java.security.cert.X509Certificate;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSession;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;
import org.mariadb.jdbc.Configuration;
import org.mariadb.jdbc.HostAddress;
import org.mariadb.jdbc.client.tls.HostnameVerifier;
import org.mariadb.jdbc.client.tls.MariaDbX509TrustingManager;
import org.mariadb.jdbc.export.ExceptionFactory;
import org.mariadb.jdbc.plugin.TlsSocketPlugin;

/**
 * The TLS plugin for the MariaDB JDBC driver, which takes the trusted CAs and the client certificate from
 * {@link ServerLogin#CURRENT}. The driver's default plugin would accept a self-signed certificate even if the
 * configuration asks for verification. The driver finds this class through the service loader.
 */
public final class VerifiedTls implements TlsSocketPlugin {
    static final String TYPE = "freno";

    /**
     * Returns the trust manager for a store's {@code TLS} section.
     *
     * @throws IllegalArgumentException naming the CA file, if that file cannot be used
     */
    static TrustManager createTrustManager(TlsSettings tls) {
        try {
            return !tls.mode().verifiesCertificates()
                    ? new MariaDbX509TrustingManager()
                    : tls.ca() == null ? PemFiles.defaultTrustManager() : PemFiles.createTrustManager(tls.ca());
        } catch (PemException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
    }

    @Override
    public String type() {
        return TYPE;
    }

    @Override
    public TrustManager[] getTrustManager(Configuration options, ExceptionFactory errors, HostAddress host) {
        return new TrustManager[] {ServerLogin.CURRENT.get().trust()};
    }

    @Override
    public KeyManager @Nullable [] getKeyManager(Configuration options, ExceptionFactory errors) {
        KeyManager clientKey = ServerLogin.CURRENT.get().clientKey();
        return clientKey == null ? null : new KeyManager[] {clientKey};
    }

    /** Verifies the host name in the server's certificate. The driver calls this only in the mode verify-full. */
    @Override
    public void verify(String host, SSLSession session, long serverThreadId) throws SSLException {
        HostnameVerifier.verify(host, (X509Certificate) session.getPeerCertificates()[0], serverThreadId);
    }
}
