package dev.freno.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import dev.freno.cli.CommandNode.ExitCodeAndOutput;
import dev.freno.lab.Eventually;
import dev.freno.lab.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Tests the exit codes of the {@code freno} command, and what it prints to standard output and standard error. */
@ExtendWith(LogsOnFailure.class)
@Execution(ExecutionMode.CONCURRENT)
@Tag("slow")
class CommandLineIT {
    private static final int MISUSED = 2;

    @TempDir
    private Path directory;

    private FrenoProcess runExpectingExitCode(int exitCode, String... arguments) {
        FrenoProcess process = FrenoProcess.start(directory, arguments);
        assertThat(process.awaitExit()).as(process.logs()).isEqualTo(exitCode);
        return process;
    }

    private Path file(String content) throws IOException {
        return Files.writeString(directory.resolve("freno.conf.json"), content);
    }

    private String writeValidConfig() throws IOException {
        return file("""
            {"RaftDataDir": "%s", "Stores": {"MySQL": {"ThrottleThreshold": 1, "Clusters": {
              "c": {"StaticHostsSettings": {"Hosts": ["127.0.0.1:1"]}}}}}}
            """.formatted(directory.resolve("raft"))).toString();
    }

    private String writeInvalidConfig() throws IOException {
        return file("""
            {"ListenPort": 99999, "RaftDataDir": "d", "Stores": {"MySQL": {"MetricQuery": "drop table t", "Clusters": {
              "a": null, "b": {"StaticHostsSettings": {"Hosts": ["h:x"]}}}}}}
            """).toString();
    }

    /** Runs a command in this JVM, which is much faster than a process, and asserts its exit code. */
    private static ExitCodeAndOutput outcome(int exitCode, String... arguments) {
        ExitCodeAndOutput outcome = CommandNode.runWithoutServer(arguments);
        assertThat(outcome.exitCode()).as(outcome.toString()).isEqualTo(exitCode);
        return outcome;
    }

    @Test
    void versionCommandAndFlagsPrintOneLine() {
        String line = "freno version \\S+, git commit ([0-9a-f]{40}|unknown)\n";
        assertThat(runExpectingExitCode(0, "version").out()).matches(line);
        assertThat(outcome(0, "-version").out()).matches(line);
        assertThat(outcome(0, "--version").out()).matches(line);
    }

    @Test
    void unknownFlagIsRejectedWithTheUsage() {
        FrenoProcess process = runExpectingExitCode(MISUSED, "--http", "--nonsense");
        assertThat(process.err()).contains("'--nonsense'", "Usage: freno");
        assertThat(process.out()).isEmpty();
    }

    @Test
    void frenoWithoutTheHttpFlagValidatesTheConfigurationAndPrintsTheUsage() throws IOException {
        assertThat(outcome(0, "--config", writeValidConfig()).out()).contains("Usage: freno", "serve");
        assertThat(outcome(1, "--config", writeInvalidConfig()).err()).contains("ListenPort");
    }

    @Test
    void serveReportsAllErrorsOfAnInvalidConfiguration() throws IOException {
        assertThat(outcome(1, "--http", "--config", writeInvalidConfig()).err())
                .contains("99999", "drop table t", "Clusters.a", "h:x");
    }

    @Test
    void configCheckAcceptsAValidFileAndListsTheErrorsOfAnInvalidOne() throws IOException {
        assertThat(outcome(0, "config", "check", writeValidConfig()).out()).contains("fine, 1 store");
        assertThat(outcome(1, "config", "check", writeInvalidConfig()).out())
                .contains("99999", "drop table t", "Clusters.a", "h:x");
    }

    /** Regression: {@code config check} required a file argument, although {@code serve} has default files. */
    @Test
    void configCheckWithoutAFileChecksTheDefaultFiles() {
        runExpectingExitCode(0, "config", "init");
        assertThat(runExpectingExitCode(0, "config", "check").out()).contains("fine, 1 store");
    }

    @Test
    void serveFailsIfTheConfigurationFileIsMissing() {
        Path missing = directory.resolve("missing.json");
        assertThat(outcome(1, "-http", "-config", missing.toString()).err()).contains(missing.toString());
    }

    @Test
    void flagsOfServeSupplySettingsThatTheFileLacks() throws IOException {
        String config = file("{\"RaftBind\": \"127.0.0.1:" + FreePorts.allocate() + "\"}")
                .toString();
        int port = FreePorts.allocate();
        String data = directory.resolve("by-flag").toString();
        try (FrenoProcess process = FrenoProcess.start(
                directory,
                "-http",
                "--config",
                config,
                "-http-port",
                Integer.toString(port),
                "--raft-datadir=" + data,
                "--quiet")) {
            awaitLeading(process, port);
            assertThat(Path.of(data)).isNotEmptyDirectory();
            process.terminate();
            assertThat(process.awaitExit()).isZero();
        }
    }

    private static void awaitLeading(FrenoProcess process, int port) {
        Eventually.eventually(NodeUnderTest.SOON, () -> {
            assertThat(process.isAlive()).as(process.logs()).isTrue();
            try (KeepAliveConnection connection = new KeepAliveConnection(port)) {
                assertThat(connection.get("/leader-check")).isEqualTo(200);
            }
        });
    }

    /**
     * Regression: {@code serve} failed without a configured data directory. It also failed without a temporary
     * directory, in which Vert.x created a directory at each start.
     */
    @Test
    void serveUsesTheDefaultStateDirectoryAndNeedsNoTemporaryDirectory() throws IOException {
        int port = FreePorts.allocate();
        String config = file("{\"ListenPort\": %d, \"RaftBind\": \"127.0.0.1:%d\"}"
                        .formatted(port, FreePorts.allocate()))
                .toString();
        Path state = directory.resolve("state");
        Path notADirectory = Files.createFile(directory.resolve("file"));
        List<String> by = List.of(
                "env", "XDG_STATE_HOME=" + state, "JAVA_TOOL_OPTIONS=-Djava.io.tmpdir=" + notADirectory.resolve("tmp"));
        try (FrenoProcess process = FrenoProcess.start(by, directory, "serve", "--config", config)) {
            awaitLeading(process, port);
            Path data = state.resolve("freno");
            assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(data)))
                    .isEqualTo("rwx------");
            assertThat(process.logs()).contains("the rules are kept in " + data);
        }
    }

    @Test
    void secondNodeOnTheSameDataDirectoryOrPortFailsWithoutAffectingTheFirst() throws IOException {
        Path config = NodeFixture.config(directory, FreePorts.allocate(), "", NodeFixture.NO_STORES);
        try (LocalNode node = LocalNode.start(config)) {
            node.awaitLeadership();
            FrenoProcess sameData = runExpectingExitCode(
                    1, "--http", "--config", config.toString(), "--http-port", Integer.toString(FreePorts.allocate()));
            assertThat(sameData.err())
                    .contains("in use by another freno (process "
                            + ProcessHandle.current().pid() + ")")
                    .contains(directory.resolve("raft").toString());
            FrenoProcess samePort = runExpectingExitCode(
                    1,
                    "--http",
                    "--config",
                    config.toString(),
                    "--raft-datadir",
                    directory.resolve("other").toString(),
                    "--raft-bind",
                    "127.0.0.1:" + FreePorts.allocate());
            assertThat(samePort.err())
                    .contains("cannot listen on port " + node.port())
                    .doesNotContain("\tat ");
            assertThat(node.fetchStatus("/throttle-app/undisturbed")).isEqualTo(200);
        }
    }

    /**
     * Regression: after an exception other than {@code StartException}, the process exited with 0, or kept running
     * without serving.
     */
    @Test
    void serveExitsWith1AfterAnUnexpectedStartupError() throws IOException {
        String config = file("""
                    {"ListenPort": 0, "RaftBind": "127.0.0.1:%d", "RaftDataDir": "%s"}
                    """.formatted(FreePorts.allocate(), directory.resolve("raft")))
                .toString();
        String unreadable = "PROMETHEUS_CONFIG=" + directory.resolve("missing.properties");
        try (FrenoProcess process =
                FrenoProcess.start(List.of("env", unreadable), directory, "--http", "--config", config)) {
            assertThat(process.awaitExit()).as(process.logs()).isEqualTo(1);
            assertThat(process.err()).contains("missing.properties");
        }
    }

    @Test
    void stackFlagPrintsTheStackTraceOfAFailedStart() throws IOException {
        Path noDirectory = Files.createFile(directory.resolve("no-directory"));
        String config = file("""
            {"ListenPort": 0, "RaftBind": "127.0.0.1:%d", "RaftDataDir": "%s"}
            """.formatted(FreePorts.allocate(), noDirectory)).toString();
        assertThat(runExpectingExitCode(1, "serve", "--config", config, "--stack")
                        .err())
                .contains("error: ", "no-directory", "StartException", "\tat ");
    }

    /** After a build, the launcher records class archives: one for a whole node, and smaller ones for the commands. */
    @Test
    void trainingRunWritesAllClassArchivesWithoutErrors() throws IOException {
        assumeThat(System.getProperty("freno.jar")).as("only a build has jars").isNotNull();
        Path program = InstalledProgram.installDirectory();
        assertThat(program.resolve("lib/freno.jsa")).isNotEmptyFile();
        assertThat(program.resolve("lib/commands.aot")).isNotEmptyFile();
        assertThat(program.resolve("lib/change.aot")).isNotEmptyFile();
        assertThat(program.resolve("train.log")).isEmptyFile();
    }
}
