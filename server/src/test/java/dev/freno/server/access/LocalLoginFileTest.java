package dev.freno.server.access;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LocalLoginFileTest {
    @Test
    void localLoginFileIsReadableOnlyByItsOwnerAndDeletedOnClose(@TempDir Path directory) throws Exception {
        assertThat(LocalLoginFile.read(directory)).isNull();
        LocalLoginFile access = new LocalLoginFile("http://localhost:9777", "secret");
        try (AutoCloseable written = access.write(directory)) {
            assertThat(written).isNotNull();
            assertThat(LocalLoginFile.read(directory)).isEqualTo(access);
            assertThat(directory.toFile().list()).hasSize(1);
            Path file = directory.resolve(directory.toFile().list()[0]);
            assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
                    .isEqualTo("rw-------");
        }
        assertThat(directory).isEmptyDirectory();
        assertThat(access.toString()).doesNotContain("secret");
    }
}
