package dev.freno.cli.command;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ConfigFileSupportTest {
    @TempDir
    private Path directory;

    /** The expected values are those that systemd 252 read from the same text. */
    @Test
    void environmentFileIsParsedAsSystemdParsesIt() throws IOException {
        Path file = Files.writeString(directory.resolve("freno"), """
                # COMMENT=1
                ;ALSO=1
                 PLAIN = p@ss $word'"#; \t
                EMPTY=
                SINGLE='a \\ "b" $c'
                DOUBLE="a \\"b\\" \\$c \\d"   \s
                JOINED='a'"b"c'd'
                ESCAPED=a\\ b\\\\c\\ \s
                CONTINUED=a\\
                b
                LINES="a
                INNER=b"
                not an assignment
                1BAD=1
                TWICE=1
                TWICE=2
                """);

        assertThat(ConfigFileSupport.environmentVariables(file))
                .containsExactlyInAnyOrderEntriesOf(Map.ofEntries(
                        Map.entry("PLAIN", "p@ss $word'\"#;"),
                        Map.entry("EMPTY", ""),
                        Map.entry("SINGLE", "a \\ \"b\" $c"),
                        Map.entry("DOUBLE", "a \"b\" $c \\d"),
                        Map.entry("JOINED", "abc'd'"),
                        Map.entry("ESCAPED", "a b\\c "),
                        Map.entry("CONTINUED", "ab"),
                        Map.entry("LINES", "a\nINNER=b"),
                        Map.entry("TWICE", "2")));
    }

    /**
     * Regression: after a password was changed in the service's environment file, {@code config reload} and {@code
     * config check} reported that the node used the current settings.
     */
    @Test
    void variablesChangedSinceTheServiceStartedAreReportedByName() throws IOException {
        Path file =
                Files.writeString(directory.resolve("freno"), "FRENO_DB_PASSWORD='new = secret'\nSAME=1\nADDED=2\n");
        Path process = Files.createDirectory(directory.resolve("4201"));
        Files.writeString(process.resolve("environ"), "FRENO_DB_PASSWORD=old = secret\0SAME=1\0OWN=x=y\0");
        Files.writeString(process.resolve("cgroup"), "0::/system.slice/freno.service\n");
        assertThat(ConfigFileSupport.variablesChangedSinceStart(file, process)).containsExactly("FRENO_DB_PASSWORD");

        Files.writeString(process.resolve("cgroup"), "0::/user.slice/session-1.scope\n");
        assertThat(ConfigFileSupport.variablesChangedSinceStart(file, process)).isEmpty();
        assertThat(ConfigFileSupport.variablesChangedSinceStart(file, directory.resolve("none")))
                .isEmpty();
        assertThat(ConfigFileSupport.variablesChangedSinceStart(directory.resolve("none"), process))
                .isEmpty();
    }

    @Test
    void missingEnvironmentFileYieldsNoVariables() {
        assertThat(ConfigFileSupport.environmentVariables(directory.resolve("none")))
                .isEmpty();
    }
}
