package dev.freno.server.features.journal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RotatingLineFileTest {
    @TempDir
    private Path directory;

    private Path file() {
        return directory.resolve("log").resolve("audit.jsonl");
    }

    private Path old(int number) {
        return file().resolveSibling("audit.jsonl." + number);
    }

    @Test
    void fullFileIsRotatedAndTheConfiguredNumberOfOldFilesIsKept() throws IOException {
        try (RotatingLineFile file = new RotatingLineFile(file(), 8, 2, true)) {
            for (int line = 1; line <= 7; line++) {
                file.append("l " + line + "\n");
            }
        }
        assertThat(file()).hasContent("l 7\n");
        assertThat(old(1)).hasContent("l 5\nl 6\n");
        assertThat(old(2)).hasContent("l 3\nl 4\n");
        assertThat(old(3)).doesNotExist();
    }

    @Test
    void newFileIsReadableOnlyByItsOwner() throws IOException {
        try (RotatingLineFile file = new RotatingLineFile(file(), 100, 1, true)) {
            file.append("x\n");
        }
        assertThat(Files.getPosixFilePermissions(file())).isEqualTo(PosixFilePermissions.fromString("rw-------"));
    }

    /** Moves the file away as logrotate does. */
    @Test
    void newFileIsStartedAfterExternalLogRotation() throws IOException {
        try (RotatingLineFile file = new RotatingLineFile(file(), 100, 1, true)) {
            file.append("1\n");
            Files.move(file(), old(9));
            file.append("2\n");
            Files.move(file(), old(8));
            Files.createFile(file());
            file.append("3\n");
        }
        assertThat(old(9)).hasContent("1\n");
        assertThat(old(8)).hasContent("2\n");
        assertThat(file()).hasContent("3\n");
    }

    @Test
    void appendFailsUntilTheFileIsWritable() throws IOException {
        Files.createDirectories(file());
        try (RotatingLineFile file = new RotatingLineFile(file(), 100, 1, true)) {
            assertThatThrownBy(() -> file.append("1\n")).isInstanceOf(IOException.class);
            Files.delete(file());
            file.append("2\n");
        }
        assertThat(file()).hasContent("2\n");
    }
}
