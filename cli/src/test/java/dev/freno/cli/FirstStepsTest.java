package dev.freno.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.cli.command.ConfigFileSupport;
import dev.freno.server.Features;
import dev.freno.server.config.ConfigLoader;
import dev.freno.server.config.ConfigLoader.ConfigResult;
import dev.freno.server.config.ConfigLoader.ConfigSources;
import dev.freno.server.config.ConfigLoader.FlagOverrides;
import dev.freno.server.config.GroupSecret;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

/** Tests the commands that a new user runs first. */
class FirstStepsTest {
    @TempDir
    private Path directory;

    private final StringWriter out = new StringWriter();
    private final StringWriter err = new StringWriter();

    private int run(String... args) {
        CommandLine line = Freno.commandLine();
        line.setOut(new PrintWriter(out, true));
        line.setErr(new PrintWriter(err, true));
        return line.execute(args);
    }

    /** Regression: {@code freno} without arguments failed with a configuration error. */
    @Test
    void frenoWithoutArgumentsOrConfigurationPrintsTheFirstCommandsToTry() {
        assertThat(run()).isZero();
        assertThat(err.toString()).isEmpty();
        assertThat(out.toString()).contains("freno demo ", "freno config init ", "freno serve ");
        assertThat(out.toString().lines()).allMatch(line -> line.length() <= 80);
    }

    @Test
    void commandThatIsNotInstalledPrintsInstallationInstructions() {
        CommandLine missing =
                new CommandLine(new ExtraCommand.MissingCommandPlaceholder()).setErr(new PrintWriter(err, true));
        assertThat(missing.execute("--keep", "x")).isEqualTo(1);
        assertThat(err.toString())
                .contains(
                        "freno-demo-",
                        "  tar -xzf ",
                        " -C " + Path.of(System.getProperty("java.home")).getParent());
    }

    @Test
    void configInitWritesAValidConfiguration() {
        Path file = directory.resolve("new").resolve("freno.conf.json");
        assertThat(run("config", "init", file.toString())).isZero();
        assertThat(out.toString()).contains("config check " + file, "serve --config " + file);

        ConfigSources sources = ConfigSources.singleFile(file).withStateDirectory(directory);
        ConfigResult result = ConfigLoader.load(sources, FlagOverrides.NONE, Map.of(), Features.PLUGINS);
        assertThat(result).isInstanceOf(ConfigResult.Loaded.class);
        assertThat(result.warnings()).isEmpty();
        assertThat(((ConfigResult.Loaded) result).config().stores()).hasSize(1);
    }

    @Test
    void configCheckNotesThatAnonymousUsersMayThrottleAndHowToPreventIt() throws Exception {
        Path file = Files.writeString(directory.resolve("open.json"), "{}");
        assertThat(run("config", "check", file.toString())).isZero();
        assertThat(out.toString().lines())
                .hasSize(2)
                .last()
                .asString()
                .startsWith("note: everybody who reaches this node may throttle")
                .contains("\"Anonymous\": \"ask\"");

        Files.writeString(file, "{\"Anonymous\": \"ask\"}");
        out.getBuffer().setLength(0);
        assertThat(run("config", "check", file.toString())).isZero();
        assertThat(out.toString()).endsWith("fine, 0 stores\n");
    }

    /** Regression: the output began with "fine", although the command then failed. */
    @Test
    @Tag("slow")
    void configCheckDoesNotCallAFileFineIfAConnectionFails() throws Exception {
        int closedPort;
        try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            closedPort = socket.getLocalPort();
        }
        Path file = Files.writeString(directory.resolve("closed.json"), """
                {"Stores": {"MySQL": {"User": "freno", "Clusters": {
                  "shop": {"StaticHostsSettings": {"Hosts": ["127.0.0.1:%d"]}}}}}}""".formatted(closedPort));

        assertThat(run("config", "check", "--connect", file.toString())).isEqualTo(1);
        assertThat(out.toString())
                .containsSubsequence("error: mysql/shop", "valid, but a store does not work")
                .doesNotContain("fine, ");
    }

    /** Regression: one command took the file only as an argument, and the other only with {@code --config}. */
    @ParameterizedTest
    @ValueSource(strings = {"check", "reload"})
    void configCommandsAcceptTheFileAsAnArgumentOrAFlag(String command) {
        String file = directory.resolve("none.json").toString();
        assertThat(run("config", command, file)).isEqualTo(1);
        String asAnArgument = out.toString() + err;
        assertThat(asAnArgument).contains(file);

        out.getBuffer().setLength(0);
        err.getBuffer().setLength(0);
        assertThat(run("config", command, "--config", file)).isEqualTo(1);
        assertThat(out.toString() + err).isEqualTo(asAnArgument);
        assertThat(run("config", command, "--config", file, "other.json")).isEqualTo(2);
    }

    @Test
    void configInitDoesNotOverwriteAnExistingFile() throws Exception {
        Path file = Files.writeString(directory.resolve("mine.json"), "mine");
        assertThat(run("config", "init", file.toString())).isEqualTo(1);
        assertThat(err.toString()).contains(file + " exists");
        assertThat(file).hasContent("mine");
    }

    @Test
    void configInitToStandardOutputPrintsOnlyTheConfiguration() {
        assertThat(run("config", "init", "-")).isZero();
        assertThat(out.toString()).startsWith("//").endsWith("}\n");
    }

    @Test
    void groupSecretPrintsOnlyANewSecret() {
        assertThat(run("group", "secret")).isZero();
        assertThat(run("group", "secret")).isZero();
        assertThat(err.toString()).isEmpty();
        assertThat(out.toString().lines()).hasSize(2).doesNotHaveDuplicates().allSatisfy(GroupSecret::parse);
    }

    @Test
    void stateDirectoryDependsOnXdgStateHomeAndTheUser() {
        assertThat(ConfigFileSupport.stateDirectory(Map.of("HOME", "/home/a"), "a"))
                .isEqualTo(Path.of("/home/a/.local/state/freno"));
        assertThat(ConfigFileSupport.stateDirectory(Map.of("HOME", "/root"), "root"))
                .isEqualTo(Path.of("/var/lib/freno"));
        assertThat(ConfigFileSupport.stateDirectory(Map.of("HOME", "/h", "XDG_STATE_HOME", "/s"), "root"))
                .isEqualTo(Path.of("/s/freno"));
        assertThat(ConfigFileSupport.stateDirectory(Map.of("HOME", "/h", "XDG_STATE_HOME", "s"), "a"))
                .isEqualTo(Path.of("/h/.local/state/freno"));
        assertThat(ConfigFileSupport.stateDirectory(Map.of(), "a")).isNull();
    }
}
