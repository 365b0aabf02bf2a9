package dev.freno.cli.login;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CRL;
import java.security.cert.CRLException;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertPathValidatorException.BasicReason;
import java.security.cert.CertStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.CollectionCertStoreParameters;
import java.security.cert.PKIXBuilderParameters;
import java.security.cert.PKIXCertPathChecker;
import java.security.cert.TrustAnchor;
import java.security.cert.X509CertSelector;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import javax.net.ssl.CertPathTrustManagerParameters;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;

/** Checks a server's certificate against trusted authorities and revocation lists, as OpenSSL does for the clients. */
final class CertificateAuthorities {
    private CertificateAuthorities() {}

    /**
     * Returns a trust manager for these authorities. If there are revocation lists, each certificate of the server's
     * chain needs a current list from its issuer, and must not be on that list.
     */
    static TrustManager createTrustManager(List<? extends Certificate> authorities, List<Path> revocationFiles)
            throws IOException, GeneralSecurityException {
        List<CRL> revocationLists = new ArrayList<>();
        for (Path file : revocationFiles) {
            revocationLists.addAll(readRevocationLists(file));
        }
        // Unlike OpenSSL, Java would trust an authority that has itself expired or been revoked.
        Set<TrustAnchor> anchors = new HashSet<>();
        for (Certificate authority : authorities) {
            if (authority instanceof X509Certificate certificate
                    && isCurrent(certificate)
                    && revocationLists.stream().noneMatch(list -> list.isRevoked(certificate))) {
                anchors.add(new TrustAnchor(certificate, null));
            }
        }
        if (anchors.isEmpty()) {
            throw new IOException("each trusted authority has expired, is not valid yet, or has been revoked");
        }
        PKIXBuilderParameters parameters = new PKIXBuilderParameters(anchors, new X509CertSelector());
        parameters.setRevocationEnabled(!revocationLists.isEmpty());
        parameters.addCertPathChecker(new RevokedOnAnyList(revocationLists));
        parameters.addCertStore(
                CertStore.getInstance("Collection", new CollectionCertStoreParameters(revocationLists)));
        TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
        factory.init(new CertPathTrustManagerParameters(parameters));
        return factory.getTrustManagers()[0];
    }

    /** Rejects a certificate that any list names. Of several current lists of one issuer, Java reads only one. */
    private static final class RevokedOnAnyList extends PKIXCertPathChecker {
        private final List<CRL> revocationLists;

        RevokedOnAnyList(List<CRL> revocationLists) {
            this.revocationLists = revocationLists;
        }

        @Override
        public void check(Certificate certificate, Collection<String> extensions) throws CertPathValidatorException {
            if (revocationLists.stream().anyMatch(list -> list.isRevoked(certificate))) {
                throw new CertPathValidatorException(
                        "the certificate has been revoked", null, null, -1, BasicReason.REVOKED);
            }
        }

        @Override
        public void init(boolean forward) {}

        @Override
        public boolean isForwardCheckingSupported() {
            return false;
        }

        @Override
        public Set<String> getSupportedExtensions() {
            return Set.of();
        }
    }

    private static boolean isCurrent(X509Certificate certificate) {
        try {
            certificate.checkValidity();
            return true;
        } catch (CertificateException expiredOrNotYetValid) {
            return false;
        }
    }

    private static List<CRL> readRevocationLists(Path file) throws IOException, CertificateException {
        if (!TextFiles.isReadable(file)) {
            throw new IOException("cannot read the revocation list " + file);
        }
        try (InputStream content = Files.newInputStream(file)) {
            List<CRL> lists =
                    List.copyOf(CertificateFactory.getInstance("X.509").generateCRLs(content));
            if (lists.isEmpty()) {
                throw new CRLException("the file is empty");
            }
            return lists;
        } catch (CRLException damaged) {
            throw new IOException(file + " holds no revocation list: " + damaged.getMessage(), damaged);
        }
    }
}
