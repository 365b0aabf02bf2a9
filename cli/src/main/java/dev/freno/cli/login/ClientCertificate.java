package dev.freno.cli.login;

import dev.freno.server.config.PemFiles;
import dev.freno.server.config.PemFiles.PemException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyStore;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Arrays;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.crypto.EncryptedPrivateKeyInfo;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;
import javax.net.ssl.X509ExtendedKeyManager;
import org.jspecify.annotations.Nullable;

/**
 * A client certificate with its key, in the formats that OpenSSL reads. Like {@code psql} and {@code mysql}, and unlike
 * the JDK's key managers, it presents the certificate even if the server does not list the certificate's issuer.
 */
final class ClientCertificate extends X509ExtendedKeyManager {
    private static final String ALIAS = "client";
    private static final Pattern PEM_KEY = Pattern.compile(
            "-----BEGIN (?<kind>RSA |EC |ENCRYPTED |)PRIVATE KEY-----(?<body>.*?)-----END ", Pattern.DOTALL);

    private static final int DER_SEQUENCE = 0x30;
    private static final int DER_OCTET_STRING = 0x04;
    private static final int DER_LONG_LENGTH = 0x80;
    private static final byte[] DER_VERSION_0 = {0x02, 0x01, 0x00};

    private final PrivateKey key;
    private final List<Certificate> chain;

    /** Thrown if the client certificate's private key is encrypted, and no passphrase was given. */
    static final class PassphraseNeeded extends IOException {
        PassphraseNeeded(Path key) {
            super(key + " is encrypted. Give its passphrase as sslpassword (PostgreSQL) or ssl-passphrase (MySQL)");
        }
    }

    private ClientCertificate(PrivateKey key, List<Certificate> chain) {
        this.key = key;
        this.chain = chain;
    }

    /** Loads a client certificate and its private key. The passphrase is empty if none was given. */
    static ClientCertificate fromFiles(Path certificate, Path keyFile, String passphrase) throws IOException {
        try {
            List<Certificate> chain = PemFiles.readCertificates(certificate);
            PublicKey publicKey = chain.getFirst().getPublicKey();
            PrivateKey key = KeyFactory.getInstance(publicKey.getAlgorithm())
                    .generatePrivate(readKey(keyFile, publicKey, passphrase));
            if (!PemFiles.isKeyPair(publicKey, key)) {
                throw new IOException("the key in " + keyFile + " does not belong to the certificate " + certificate);
            }
            return new ClientCertificate(key, chain);
        } catch (PemException unusable) {
            throw new IOException(unusable.getMessage(), unusable);
        } catch (GeneralSecurityException | IllegalArgumentException unusable) {
            throw new IOException(
                    keyFile + " holds no private key for the certificate " + certificate
                            + (passphrase.isEmpty() ? "" : ", or the passphrase is wrong"),
                    unusable);
        }
    }

    /** Loads the client certificate from a Java or PKCS #12 key store, using the first private key in that store. */
    static ClientCertificate fromKeyStore(KeyStore store, String password, String file) throws IOException {
        try {
            for (String alias : Collections.list(store.aliases())) {
                if (store.getKey(alias, password.toCharArray()) instanceof PrivateKey key) {
                    return new ClientCertificate(key, List.of(store.getCertificateChain(alias)));
                }
            }
        } catch (GeneralSecurityException unusable) {
            throw new IOException("cannot read the key in " + file + ": " + unusable.getMessage(), unusable);
        }
        throw new IOException(file + " holds no private key");
    }

    private static PKCS8EncodedKeySpec readKey(Path file, PublicKey publicKey, String passphrase)
            throws IOException, GeneralSecurityException {
        if (!TextFiles.isReadable(file)) {
            throw new IOException("cannot read the private key " + file);
        }
        byte[] content = Files.readAllBytes(file);
        Matcher pem = PEM_KEY.matcher(new String(content, StandardCharsets.ISO_8859_1));
        // A key file without a PEM header is in binary DER format, like the postgresql.pk8 of PostgreSQL's driver.
        if (!pem.find()) {
            return passphrase.isEmpty() ? new PKCS8EncodedKeySpec(content) : decrypt(content, passphrase, file);
        }
        if (pem.group("body").contains("Proc-Type:")) {
            throw new IOException(adviseKeyConversion(file));
        }
        byte[] der = Base64.getMimeDecoder().decode(pem.group("body"));
        return switch (pem.group("kind")) {
            case "" -> new PKCS8EncodedKeySpec(der);
            case "ENCRYPTED " -> {
                if (passphrase.isEmpty()) {
                    throw new PassphraseNeeded(file);
                }
                yield decrypt(der, passphrase, file);
            }
            default -> wrapInPkcs8(der, publicKey);
        };
    }

    private static String adviseKeyConversion(Path file) {
        return "freno cannot read the encryption of " + file + ". Convert the key: openssl pkcs8 -topk8 -in " + file
                + " -out NEW_FILE";
    }

    private static PKCS8EncodedKeySpec decrypt(byte[] der, String passphrase, Path file)
            throws IOException, GeneralSecurityException {
        EncryptedPrivateKeyInfo encrypted;
        try {
            encrypted = new EncryptedPrivateKeyInfo(der);
        } catch (IOException unknownCipher) {
            throw new IOException(adviseKeyConversion(file), unknownCipher);
        }
        return encrypted.getKeySpec(SecretKeyFactory.getInstance(encrypted.getAlgName())
                .generateSecret(new PBEKeySpec(passphrase.toCharArray())));
    }

    /**
     * Converts a private key such as MySQL's {@code BEGIN RSA PRIVATE KEY} to PKCS #8, the only format that the JDK
     * reads. PKCS #8 is a sequence of a version, the algorithm and the original key. The algorithm is copied from the
     * start of the encoded public key.
     */
    private static PKCS8EncodedKeySpec wrapInPkcs8(byte[] key, PublicKey publicKey) {
        byte[] encoded = publicKey.getEncoded();
        int algorithmStart = 2 + ((encoded[1] & DER_LONG_LENGTH) == 0 ? 0 : encoded[1] & ~DER_LONG_LENGTH & 0xff);
        ByteArrayOutputStream elements = new ByteArrayOutputStream();
        elements.writeBytes(DER_VERSION_0);
        elements.writeBytes(
                Arrays.copyOfRange(encoded, algorithmStart, algorithmStart + 2 + encoded[algorithmStart + 1]));
        elements.writeBytes(encodeDer(DER_OCTET_STRING, key));
        return new PKCS8EncodedKeySpec(encodeDer(DER_SEQUENCE, elements.toByteArray()));
    }

    private static byte[] encodeDer(int tag, byte[] content) {
        ByteArrayOutputStream element = new ByteArrayOutputStream();
        element.write(tag);
        if (content.length > 0xff) {
            element.write(DER_LONG_LENGTH | 2);
            element.write(content.length >> 8);
        } else if (content.length >= DER_LONG_LENGTH) {
            element.write(DER_LONG_LENGTH | 1);
        }
        element.write(content.length);
        element.writeBytes(content);
        return element.toByteArray();
    }

    @Override
    public @Nullable String chooseClientAlias(String[] keyTypes, Principal[] issuers, Socket socket) {
        return List.of(keyTypes).contains(key.getAlgorithm()) ? ALIAS : null;
    }

    @Override
    public String[] getClientAliases(String keyType, Principal[] issuers) {
        return new String[] {ALIAS};
    }

    @Override
    public X509Certificate[] getCertificateChain(String alias) {
        return chain.stream().map(X509Certificate.class::cast).toArray(X509Certificate[]::new);
    }

    @Override
    public PrivateKey getPrivateKey(String alias) {
        return key;
    }

    @Override
    public String @Nullable [] getServerAliases(String keyType, Principal[] issuers) {
        return null;
    }

    @Override
    public @Nullable String chooseServerAlias(String keyType, Principal[] issuers, Socket socket) {
        return null;
    }
}
