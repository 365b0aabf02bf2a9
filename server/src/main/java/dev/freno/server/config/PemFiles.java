package dev.freno.server.config;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.time.Instant;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;
import javax.net.ssl.X509KeyManager;
import org.jspecify.annotations.Nullable;

/** Reads certificates and private keys from PEM files. Error messages name the file, but never show its content. */
public final class PemFiles {
    private static final Pattern KEY =
            Pattern.compile("-----BEGIN PRIVATE KEY-----([A-Za-z0-9+/=\\s]+)-----END PRIVATE KEY-----", Pattern.DOTALL);

    private static final Pattern ANY_KEY = Pattern.compile(
            "-----BEGIN ([A-Z ]*PRIVATE KEY|EC PARAMETERS)-----.*?-----END \\1-----\\R?", Pattern.DOTALL);

    /** The signature algorithm for each supported type of TLS key. */
    private static final Map<String, String> SIGNATURES =
            Map.of("RSA", "SHA256withRSA", "EC", "SHA256withECDSA", "EdDSA", "EdDSA");

    private static final String ALIAS = "node";
    private static final char[] NO_PASSWORD = new char[0];

    private PemFiles() {}

    /** An action that reads PEM files, run by {@link #reportUnusableFiles} to validate them. */
    interface PemReadAction {
        Object read() throws PemException;
    }

    /** Reads the PEM files that a configuration key names, and reports a failure as a problem of that key. */
    static void reportUnusableFiles(ConfigSection section, String key, PemReadAction files) {
        try {
            files.read();
        } catch (PemException e) {
            section.reportError(key, String.valueOf(e.getMessage()));
        }
    }

    /**
     * Creates a key manager that presents the certificate in a PEM file.
     *
     * @throws PemException if a file cannot be used, or the private key does not match the certificate
     */
    public static X509KeyManager createKeyManager(Path certificate, Path key) throws PemException {
        List<Certificate> chain = readCertificates(certificate);
        PrivateKey privateKey = readPrivateKey(key);
        try {
            if (!isKeyPair(chain.getFirst().getPublicKey(), privateKey)) {
                throw new PemException(
                        "the key in " + key + " does not belong to the first certificate in " + certificate);
            }
            return createKeyManager(privateKey, chain.toArray(new Certificate[0]));
        } catch (GeneralSecurityException | IOException e) {
            throw new PemException("cannot use the certificate in " + certificate + ": " + e.getMessage(), e);
        }
    }

    /** Creates a key manager that presents a certificate chain held in memory. */
    public static X509KeyManager createKeyManager(PrivateKey key, Certificate... chain)
            throws GeneralSecurityException, IOException {
        KeyStore store = emptyKeyStore();
        store.setKeyEntry(ALIAS, key, NO_PASSWORD, chain);
        KeyManagerFactory factory = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        factory.init(store, NO_PASSWORD);
        return (X509KeyManager) factory.getKeyManagers()[0];
    }

    /**
     * Creates a trust manager that accepts certificates signed by the CAs in a PEM file.
     *
     * @throws PemException if the file cannot be used
     */
    public static X509ExtendedTrustManager createTrustManager(Path authorities) throws PemException {
        List<Certificate> trusted = readCertificates(authorities);
        try {
            KeyStore store = emptyKeyStore();
            for (Certificate authority : trusted) {
                store.setCertificateEntry("authority" + store.size(), authority);
            }
            return createTrustManager(store);
        } catch (GeneralSecurityException | IOException e) {
            throw new PemException("cannot use the authorities in " + authorities + ": " + e.getMessage(), e);
        }
    }

    /** Creates a trust manager that accepts certificates signed by the JVM's default CAs. */
    public static X509ExtendedTrustManager defaultTrustManager() {
        try {
            return createTrustManager((KeyStore) null);
        } catch (GeneralSecurityException broken) {
            throw new IllegalStateException("the authorities of this Java cannot be read", broken);
        }
    }

    private static X509ExtendedTrustManager createTrustManager(@Nullable KeyStore authorities)
            throws GeneralSecurityException {
        TrustManagerFactory factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        factory.init(authorities);
        return (X509ExtendedTrustManager) factory.getTrustManagers()[0];
    }

    private static KeyStore emptyKeyStore() throws GeneralSecurityException, IOException {
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(null, NO_PASSWORD);
        return store;
    }

    /**
     * Returns the earliest expiry time of the certificates in a PEM file.
     *
     * @throws PemException if the file cannot be used
     */
    public static Instant earliestExpiry(Path certificates) throws PemException {
        return readCertificates(certificates).stream()
                .map(certificate ->
                        ((X509Certificate) certificate).getNotAfter().toInstant())
                .min(Comparator.naturalOrder())
                .orElseThrow();
    }

    /**
     * Returns the certificates in a PEM file, in file order; at least one.
     *
     * @throws PemException if the file cannot be used
     */
    public static List<Certificate> readCertificates(Path file) throws PemException {
        // A file can hold the private key, too, on which the JDK's parser would fail.
        byte[] content = ANY_KEY.matcher(new String(read(file), StandardCharsets.ISO_8859_1))
                .replaceAll("")
                .getBytes(StandardCharsets.ISO_8859_1);
        try {
            List<Certificate> found = List.copyOf(
                    CertificateFactory.getInstance("X.509").generateCertificates(new ByteArrayInputStream(content)));
            if (!found.isEmpty()) {
                return found;
            }
        } catch (GeneralSecurityException e) {
            throw new PemException(file + " does not hold certificates in PEM: " + e.getMessage(), e);
        }
        throw new PemException(file + " holds no certificate");
    }

    private static PrivateKey readPrivateKey(Path file) throws PemException {
        Matcher pem = KEY.matcher(new String(read(file), StandardCharsets.ISO_8859_1));
        if (!pem.find()) {
            throw new PemException(
                    file + " does not hold a private key as PEM in PKCS #8 without a password (BEGIN PRIVATE KEY)");
        }
        for (String kind : SIGNATURES.keySet()) {
            try {
                byte[] bytes = Base64.getMimeDecoder().decode(pem.group(1));
                return KeyFactory.getInstance(kind).generatePrivate(new PKCS8EncodedKeySpec(bytes));
            } catch (IllegalArgumentException | GeneralSecurityException ofAnotherKind) {
                // Try the next key algorithm.
            }
        }
        throw new PemException(file + " holds a private key that is damaged, or neither RSA, EC nor EdDSA");
    }

    /** Returns true if the public key and the private key form a key pair. */
    public static boolean isKeyPair(PublicKey publicKey, PrivateKey privateKey) throws GeneralSecurityException {
        String algorithm = SIGNATURES.get(publicKey.getAlgorithm());
        if (algorithm == null || !publicKey.getAlgorithm().equals(privateKey.getAlgorithm())) {
            return false;
        }
        byte[] sample = ALIAS.getBytes(StandardCharsets.US_ASCII);
        Signature signature = Signature.getInstance(algorithm);
        signature.initSign(privateKey);
        signature.update(sample);
        byte[] signed = signature.sign();
        signature.initVerify(publicKey);
        signature.update(sample);
        return signature.verify(signed);
    }

    private static byte[] read(Path file) throws PemException {
        try {
            return Files.readAllBytes(file);
        } catch (IOException e) {
            throw new PemException("cannot read " + file + ": " + ConfigReadContext.describeReadFailure(e), e);
        }
    }

    /** Thrown if a certificate or key file cannot be used. The message names the file, but never shows its content. */
    public static final class PemException extends Exception {
        PemException(String message) {
            super(message);
        }

        PemException(String message, Throwable cause) {
            super(message, cause);
        }
    }
}
