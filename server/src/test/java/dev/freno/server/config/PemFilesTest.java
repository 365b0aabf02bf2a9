package dev.freno.server.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.freno.lab.LabCertificates;
import dev.freno.server.config.PemFiles.PemException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class PemFilesTest {
    @TempDir
    private Path directory;

    private LabCertificates files;

    @BeforeEach
    void create() {
        files = LabCertificates.create(directory);
    }

    @Test
    void matchingKeyAndCertificateLoad() throws PemException {
        assertThat(PemFiles.createKeyManager(files.serverCertificate(), files.serverKey()))
                .isNotNull();
        assertThat(PemFiles.createTrustManager(files.authority())).isNotNull();
    }

    @Test
    void keyOfAnotherCertificateIsRejected() {
        assertThatThrownBy(() -> PemFiles.createKeyManager(files.authority(), files.serverKey()))
                .isInstanceOf(PemException.class)
                .hasMessage("the key in " + files.serverKey() + " does not belong to the first certificate in "
                        + files.authority());
    }

    @Test
    void missingFileIsNamedInTheError() {
        Path missing = directory.resolve("missing.pem");

        assertThatThrownBy(() -> PemFiles.createKeyManager(missing, files.serverKey()))
                .isInstanceOf(PemException.class)
                .hasMessageStartingWith("cannot read " + missing);
        assertThatThrownBy(() -> PemFiles.createTrustManager(missing)).hasMessageStartingWith("cannot read " + missing);
    }

    @Test
    void invalidPemFileIsNamedWithoutShowingItsContent() throws IOException {
        Path garbage = Files.writeString(directory.resolve("garbage.pem"), "secret garbage");
        Path empty = Files.createFile(directory.resolve("empty.pem"));
        Path damaged = Files.writeString(
                directory.resolve("damaged.pem"), "-----BEGIN PRIVATE KEY-----\nc2VjcmV0\n-----END PRIVATE KEY-----\n");

        assertThatThrownBy(() -> PemFiles.createKeyManager(garbage, files.serverKey()))
                .hasMessageContaining(garbage.toString());
        assertThatThrownBy(() -> PemFiles.createKeyManager(empty, files.serverKey()))
                .hasMessage(empty + " holds no certificate");
        assertThatThrownBy(() -> PemFiles.createKeyManager(files.serverCertificate(), garbage))
                .hasMessageContaining("BEGIN PRIVATE KEY")
                .hasMessageNotContaining("secret");
        assertThatThrownBy(() -> PemFiles.createKeyManager(files.serverCertificate(), damaged))
                .hasMessageContaining("damaged, or neither RSA, EC nor EdDSA")
                .hasMessageNotContaining("c2Vj");
    }
}
