package dev.freno.lab;

import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.CertificateBuilder.KeyUsage;
import io.netty.pkitesting.X509Bundle;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;

/**
 * The TLS certificates of one test cluster, as PEM files that are valid for 30 days and are removed with the cluster.
 * Immutable.
 *
 * @param authority the certificate of the CA that signed the server certificate, for clients to trust
 * @param serverCertificate the certificate of all servers, for {@code localhost}, {@code 127.0.0.1} and {@code ::1}. It
 *     omits the {@linkplain TestClusterConfig#withExtraBindAddresses extra addresses}, so that tests can cause a name mismatch
 * @param serverKey the private key of the server certificate, in PKCS #8
 * @param unrelatedAuthority the certificate of an unrelated CA. A client that trusts only this CA must refuse to connect
 */
public record LabCertificates(Path authority, Path serverCertificate, Path serverKey, Path unrelatedAuthority) {
    /** Generates new CAs and a server certificate, and writes their PEM files into an existing directory. */
    public static LabCertificates create(Path directory) {
        try {
            Instant now = Instant.now();
            CertificateBuilder any = new CertificateBuilder()
                    .ecp256()
                    .notBefore(now.minus(Duration.ofHours(1)))
                    .notAfter(now.plus(Duration.ofDays(30)));
            CertificateBuilder authorities =
                    any.copy().setIsCertificateAuthority(true).setKeyUsage(true, KeyUsage.keyCertSign);
            X509Bundle authority =
                    authorities.copy().subject("CN=freno lab authority").buildSelfSigned();
            X509Bundle unrelatedAuthority =
                    authorities.copy().subject("CN=freno lab stranger").buildSelfSigned();
            X509Bundle server = any.copy()
                    .subject("CN=localhost")
                    .setKeyUsage(true, KeyUsage.digitalSignature)
                    .addExtendedKeyUsageServerAuth()
                    .addExtendedKeyUsageClientAuth()
                    .addSanDnsName("localhost")
                    .addSanIpAddress("127.0.0.1")
                    .addSanIpAddress("::1")
                    .buildIssuedBy(authority);
            return new LabCertificates(
                    Files.writeString(directory.resolve("ca.pem"), authority.getCertificatePEM()),
                    Files.writeString(directory.resolve("server.pem"), server.getCertificatePEM()),
                    Files.writeString(directory.resolve("server-key.pem"), server.getPrivateKeyPEM()),
                    Files.writeString(directory.resolve("stranger-ca.pem"), unrelatedAuthority.getCertificatePEM()));
        } catch (Exception e) {
            // Netty's CertificateBuilder declares "throws Exception", so no narrower type can be caught.
            throw new LabException("cannot make certificates", e);
        }
    }
}
