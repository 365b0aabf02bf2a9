package dev.freno.server.net;

import dev.freno.server.config.PemFiles;
import dev.freno.server.config.PemFiles.PemException;
import dev.freno.server.config.Tls;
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
 * Trusts the authorities that are configured, and nothing else. The driver's own plugin also takes a certificate that
 * nobody has signed, and looks at the password's proof afterwards: too late where the password itself may be asked for.
 * Found by the driver as a service.
 */
public final class VerifiedTls implements TlsSocketPlugin {
    static final String TYPE = "freno";

    /**
     * Whom connections of this kind trust.
     *
     * @throws IllegalArgumentException naming the file of the authorities, if it cannot be used
     */
    static TrustManager trust(Tls tls) {
        try {
            return !tls.mode().looksAtCertificates()
                    ? new MariaDbX509TrustingManager()
                    : tls.ca() == null ? PemFiles.trustOfTheJvm() : PemFiles.trust(tls.ca());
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

    /** Called with the mode verify-full only. */
    @Override
    public void verify(String host, SSLSession session, long serverThreadId) throws SSLException {
        HostnameVerifier.verify(host, (X509Certificate) session.getPeerCertificates()[0], serverThreadId);
    }
}
