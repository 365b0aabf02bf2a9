package dev.freno.server.group;

import dev.freno.server.config.PemFiles;
import dev.freno.server.config.PemFiles.PemException;
import java.net.Socket;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Trusts certificates signed by the certificate authorities (CAs) in a PEM file. The file is reread at each TLS
 * handshake; while it is unusable, its last valid content applies. Thread-safe.
 */
public final class CaFileTrustManager extends X509ExtendedTrustManager {
    private static final Logger LOG = LoggerFactory.getLogger(CaFileTrustManager.class);

    private final Path caFile;
    private volatile X509ExtendedTrustManager lastValid;
    /** The last logged error about the CA file, so that the same error is not logged at every handshake. */
    private volatile String lastLoggedError = "";

    /**
     * Loads the certificate authorities from a PEM file.
     *
     * @throws PemException if the file is unreadable or invalid
     */
    public CaFileTrustManager(Path caFile) throws PemException {
        this.caFile = caFile;
        lastValid = PemFiles.createTrustManager(caFile);
    }

    private X509ExtendedTrustManager reloadAuthorities() {
        try {
            lastValid = PemFiles.createTrustManager(caFile);
        } catch (PemException unusable) {
            String why = String.valueOf(unusable.getMessage());
            if (!why.equals(lastLoggedError)) {
                lastLoggedError = why;
                LOG.warn("{}: the previous CA certificates stay in use until that is fixed", why);
            }
        }
        return lastValid;
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine) throws CertificateException {
        reloadAuthorities().checkClientTrusted(chain, type, engine);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine) throws CertificateException {
        reloadAuthorities().checkServerTrusted(chain, type, engine);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket) throws CertificateException {
        reloadAuthorities().checkClientTrusted(chain, type, socket);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket) throws CertificateException {
        reloadAuthorities().checkServerTrusted(chain, type, socket);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
        reloadAuthorities().checkClientTrusted(chain, type);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
        reloadAuthorities().checkServerTrusted(chain, type);
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return lastValid.getAcceptedIssuers();
    }
}
