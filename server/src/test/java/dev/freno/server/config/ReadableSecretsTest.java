package dev.freno.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.server.Features;
import dev.freno.server.config.ConfigLoader.ConfigSources;
import dev.freno.server.config.ConfigLoader.FlagOverrides;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ReadableSecretsTest {
    private static final String LITERAL = "{\"RaftDataDir\":\"/d\",\"GroupSecret\":\"\",\"Stores\":{\"MySQL\":{"
            + "\"User\":\"freno\",\"Password\":\"pw\",\"ProxySQLPassword\":\"pw\"}}}";

    private Path directory;
    private Path file;

    /** Does not use the usual test directory, because other users may have no access to it. */
    @BeforeEach
    void create() throws IOException {
        directory = Files.createTempDirectory(Path.of("/tmp"), "freno-test-");
        file = directory.resolve("freno.json");
        allow(directory, "rwxr-xr-x");
    }

    @AfterEach
    void delete() throws IOException {
        Files.deleteIfExists(file);
        Files.delete(directory);
    }

    private static void allow(Path path, String permissions) throws IOException {
        Files.setPosixFilePermissions(path, PosixFilePermissions.fromString(permissions));
    }

    private List<String> warnings(String content, String permissions) throws IOException {
        Files.writeString(file, content);
        allow(file, permissions);
        return ConfigLoader.load(
                        ConfigSources.singleFile(file), FlagOverrides.NONE, Map.of("PW", "pw"), Features.PLUGINS)
                .warnings()
                .stream()
                .map(ConfigProblem::toString)
                .toList();
    }

    @Test
    void worldReadableFileWithAPasswordWarnsOnce() throws IOException {
        assertThat(warnings(LITERAL, "rw-r--r--"))
                .singleElement()
                .asString()
                .startsWith(file + ": everybody on this machine can read this file");
    }

    @Test
    void worldReadablePasswordInAUrlWarns() throws IOException {
        String proxied = "{\"RaftDataDir\":\"/d\",\"Stores\":{\"MySQL\":{\"ThrottleThreshold\":1,\"Clusters\":{\"c\":{"
                + "\"HAProxySettings\":{\"Addresses\":\"http://freno:%s@proxy/\",\"PoolName\":\"p\"}}}}}}";
        assertThat(warnings(proxied.formatted("pw"), "rw-r--r--")).hasSize(1);
        assertThat(warnings(proxied.formatted("${PW}"), "rw-r--r--")).isEmpty();
    }

    @Test
    void worldReadablePasswordHashWarnsAboutTheAccessFile() throws IOException {
        Path logins = directory.resolve("access.json");
        Files.writeString(logins, "{\"basic_auth_users\":{\"alice\":\"$2y$10$" + "a".repeat(53) + "\"}}");
        try {
            allow(logins, "rw-r--r--");
            assertThat(warnings("{\"RaftDataDir\":\"/d\",\"AccessFile\":\"access.json\"}", "rw-r--r--"))
                    .singleElement()
                    .asString()
                    .startsWith(logins + ": everybody");
        } finally {
            Files.delete(logins);
        }
    }

    @Test
    void fileThatIsNotWorldReadableDoesNotWarn() throws IOException {
        assertThat(warnings(LITERAL, "rw-r-----")).isEmpty();
        allow(directory, "rwxr-x---");
        assertThat(warnings(LITERAL, "rw-r--r--")).isEmpty();
    }

    @Test
    void passwordFromAnEnvironmentVariableDoesNotWarn() throws IOException {
        assertThat(warnings(LITERAL.replace("\"pw\"", "\"${PW}\""), "rw-r--r--"))
                .isEmpty();
    }
}
