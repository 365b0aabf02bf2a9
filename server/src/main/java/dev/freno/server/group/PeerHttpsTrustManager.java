package dev.freno.server.group;

import dev.freno.server.config.PemFiles;
import dev.freno.server.config.PemFiles.PemException;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Verifies the HTTPS certificate of another node. A certificate that is in this node's own certificate file is always
 * accepted, so that all nodes can share one. Any other certificate must match the peer's host name, and be signed by a
 * CA in that file or in the JVM's trust store.
 *
 * <p>The file is reread at each handshake; while it is unusable, its last valid content applies.
 */
final class PeerHttpsTrustManager extends SslEngineTrustManager {
    private final Path certificateFile;
    private final X509ExtendedTrustManager jvmTrust = PemFiles.defaultTrustManager();
    private volatile @Nullable X509ExtendedTrustManager lastValid;

    PeerHttpsTrustManager(Path certificateFile) {
        this.certificateFile = certificateFile;
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine) throws CertificateException {
        X509ExtendedTrustManager file = reloadOwnCertificateFile();
        if (List.of(file.getAcceptedIssuers()).contains(chain[0])) {
            return;
        }
        try {
            file.checkServerTrusted(chain, type, engine);
        } catch (CertificateException unknown) {
            jvmTrust.checkServerTrusted(chain, type, engine);
        }
    }

    private X509ExtendedTrustManager reloadOwnCertificateFile() throws CertificateException {
        X509ExtendedTrustManager fileTrust = lastValid;
        try {
            fileTrust = PemFiles.createTrustManager(certificateFile);
            lastValid = fileTrust;
            return fileTrust;
        } catch (PemException unusable) {
            if (fileTrust == null) {
                throw new CertificateException(unusable.getMessage(), unusable);
            }
            return fileTrust;
        }
    }
}
