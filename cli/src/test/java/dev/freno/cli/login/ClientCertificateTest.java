package dev.freno.cli.login;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import dev.freno.lab.LabCertificates;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.util.Arrays;
import java.util.Base64;
import javax.crypto.Cipher;
import javax.crypto.EncryptedPrivateKeyInfo;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ClientCertificateTest {
    @TempDir
    private Path directory;

    private LabCertificates files;
    private PrivateKey key;

    @BeforeEach
    void createCertificate() throws IOException {
        files = LabCertificates.create(directory);
        key = read(files.serverKey(), "");
    }

    private PrivateKey read(Path keyFile, String passphrase) throws IOException {
        return ClientCertificate.fromFiles(files.serverCertificate(), keyFile, passphrase)
                .getPrivateKey("");
    }

    private Path pem(String label, byte[] der) throws IOException {
        return Files.writeString(
                directory.resolve("client.key"),
                "-----BEGIN " + label + "-----\n" + Base64.getMimeEncoder().encodeToString(der) + "\n-----END " + label
                        + "-----\n");
    }

    @Test
    void privateKeyIsReadFromDerAndTraditionalPem() throws IOException {
        byte[] pkcs8 = key.getEncoded();
        assertThat(read(Files.write(directory.resolve("client.pk8"), pkcs8), ""))
                .isEqualTo(key);
        // For P-256, the traditional key follows the sequence's header, the version, the algorithm and its own header.
        int start = (pkcs8[1] < 0 ? 3 : 2) + 3 + 21 + 2;
        assertThat(read(pem("EC PRIVATE KEY", Arrays.copyOfRange(pkcs8, start, pkcs8.length)), ""))
                .isEqualTo(key);
    }

    @Test
    void keyAndCertificateCanShareOneFile() throws IOException {
        Path both = Files.writeString(
                directory.resolve("both.pem"),
                Files.readString(files.serverKey()) + Files.readString(files.serverCertificate()));
        assertThat(ClientCertificate.fromFiles(both, both, "").getPrivateKey(""))
                .isEqualTo(key);
    }

    @Test
    void encryptedKeyNeedsTheCorrectPassphrase() throws IOException, GeneralSecurityException {
        String algorithm = "PBEWithSHA1AndDESede";
        Cipher cipher = Cipher.getInstance(algorithm);
        cipher.init(
                Cipher.ENCRYPT_MODE,
                SecretKeyFactory.getInstance(algorithm).generateSecret(new PBEKeySpec("secret".toCharArray())));
        byte[] encrypted = cipher.doFinal(key.getEncoded());
        Path file = pem(
                "ENCRYPTED PRIVATE KEY", new EncryptedPrivateKeyInfo(cipher.getParameters(), encrypted).getEncoded());
        assertThat(read(file, "secret")).isEqualTo(key);
        assertThatIOException().isThrownBy(() -> read(file, "")).withMessageContaining("is encrypted");
        assertThatIOException().isThrownBy(() -> read(file, "other")).withMessageContaining("the passphrase is wrong");
    }

    @Test
    void keyOfAnotherCertificateIsRejectedWithBothFileNames() throws IOException {
        Path otherKey = LabCertificates.create(Files.createDirectory(directory.resolve("other")))
                .serverKey();
        assertThatIOException()
                .isThrownBy(() -> read(otherKey, ""))
                .withMessage(
                        "the key in " + otherKey + " does not belong to the certificate " + files.serverCertificate());
        assertThatIOException()
                .isThrownBy(() -> read(files.authority(), ""))
                .withMessageContaining("holds no private key");
    }
}
