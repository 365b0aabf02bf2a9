package dev.freno.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class SlowDiskIT {
    private static final String JAVA =
            Path.of(System.getProperty("java.home"), "bin", "java").toString();

    /** Exits with 0 if each way to flush a file takes at least 300 ms. A busy machine only makes a flush slower. */
    private static final String FLUSHING_PROGRAM = """
        void main(String[] arguments) throws Exception {
            try (var file = new FileOutputStream(arguments[0])) {
                long start = System.nanoTime();
                file.getChannel().force(false);
                long forced = System.nanoTime();
                file.getFD().sync();
                System.exit(Math.min(forced - start, System.nanoTime() - forced) >= 300_000_000 ? 0 : 1);
            }
        }
        """;

    @TempDir
    private Path directory;

    @Test
    void eachWayToFlushAFileIsDelayed() throws IOException {
        SlowDisk disk = new SlowDisk(directory);
        disk.setFsyncDelay(Duration.ofMillis(300));
        Path source = Files.writeString(directory.resolve("Flush.java"), FLUSHING_PROGRAM);
        assertThat(disk.worksWith(List.of(JAVA, "" + source, "" + directory.resolve("data"))))
                .isTrue();
    }
}
