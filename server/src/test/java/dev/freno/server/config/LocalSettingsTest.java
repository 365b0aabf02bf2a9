package dev.freno.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.server.config.ConfigLoader.ConfigSources;
import dev.freno.server.config.ConfigLoader.LocalNodeSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** How a command finds the node on its own machine. */
class LocalSettingsTest {
    @TempDir
    private Path directory;

    private LocalNodeSettings of(String first, String second) throws IOException {
        Path one = Files.writeString(directory.resolve("one.json"), first);
        Path two = Files.writeString(directory.resolve("two.json"), second);
        ConfigSources sources = new ConfigSources(List.of(one, two, directory.resolve("none")), false);
        return ConfigLoader.loadLocalSettings(sources.withStateDirectory(Path.of("/state")), Map.of());
    }

    @Test
    void localNodeAddressIsReadDespiteErrorsInOtherKeys() throws IOException {
        LocalNodeSettings found = of("""
                {"ListenPort": 9000, "ListenHost": "10.0.0.1", "Domain": "${NOWHERE}", "Stores": 7}
                """, "{\"RaftDataDir\": \"/data\"} // ours");
        assertThat(found.file()).isEqualTo(directory.resolve("one.json"));
        assertThat(found.unreadable()).isNull();
        assertThat(found.web().localUrl(found.port())).isEqualTo("http://10.0.0.1:9000");
        assertThat(found.dataDirectory()).isEqualTo(Path.of("/data"));
    }

    @Test
    void unparsableFileIsReportedAndTheOtherFileIsUsed() throws IOException {
        LocalNodeSettings found = of("{\"ListenPort\": ", "{\"ListenHost\": \"::\"}");
        assertThat(found.unreadable()).asString().startsWith(directory.resolve("one.json") + ":1: not valid JSON");
        assertThat(found.file()).isEqualTo(directory.resolve("two.json"));
        assertThat(found.web().localUrl(found.port())).isEqualTo("http://localhost:8087");
        assertThat(found.dataDirectory()).isEqualTo(Path.of("/state"));
    }

    @Test
    void missingFilesYieldNeitherAFileNorAnError() {
        LocalNodeSettings found =
                ConfigLoader.loadLocalSettings(new ConfigSources(List.of(directory.resolve("none")), false), Map.of());
        assertThat(found.file()).isNull();
        assertThat(found.unreadable()).isNull();
    }
}
