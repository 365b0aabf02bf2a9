package dev.freno.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
final class MariaDbInstallationIT {

    @Test
    void twoJvmsExtractingConcurrentlyShareOneInstallation(@TempDir Path cache) throws Exception {
        Process first = start(cache);
        Process second = start(cache);
        String found = output(first);
        assertThat(found).startsWith(cache + "/freno/mariadb-").isEqualTo(output(second));
        try (Stream<Path> files = Files.list(cache.resolve("freno"))) {
            assertThat(files.map(file -> file.getFileName().toString()))
                    .containsExactly(Path.of(found).getFileName().toString());
        }
    }

    private static Process start(Path cache) throws IOException {
        ProcessBuilder builder = FrozenMariaDbReplicaMain.childJvmBuilder(UnpackMariaDbMain.class, cache);
        builder.environment().put("XDG_CACHE_HOME", cache.toString());
        return builder.start();
    }

    private static String output(Process process) throws Exception {
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
        assertThat(process.waitFor()).as(output).isZero();
        return output;
    }
}
