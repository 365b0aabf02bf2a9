package dev.freno.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.cli.CommandNode.ExitCodeAndOutput;
import dev.freno.lab.Eventually;
import dev.freno.lab.LabCertificates;
import dev.freno.server.access.AccessFile;
import dev.freno.server.access.Credentials;
import dev.freno.server.config.AccessLevel;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a node's process reloads its configuration on SIGHUP and on {@code freno config reload}. */
@Tag("slow")
@ExtendWith(LogsOnFailure.class)
class ConfigReloadIT {
    @TempDir
    private Path directory;

    private static void replace(NodeFixture node, String from, String to) throws IOException {
        Files.writeString(node.config(), Files.readString(node.config()).replace(from, to));
    }

    private static ExitCodeAndOutput reload(int exitCode, NodeFixture node, String... more) {
        List<String> line = new ArrayList<>(
                List.of("config", "reload", "--config", node.config().toString()));
        line.addAll(List.of(more));
        ExitCodeAndOutput outcome = CommandNode.runWithoutServer(line.toArray(String[]::new));
        assertThat(outcome.exitCode()).as(outcome.toString()).isEqualTo(exitCode);
        return outcome;
    }

    @Test
    void sighupAndConfigReloadApplyTheChangedConfiguration() throws IOException, InterruptedException {
        try (NodeFixture node = NodeFixture.start(directory, """
            {"ThrottleThreshold": 1, "Clusters": {"one": {"StaticHostsSettings": {"Hosts": ["127.0.0.1:1"]}}}}
            """)) {
            node.awaitLeadership();
            replace(node, "\"one\"", "\"two\"");
            String pid = Long.toString(node.process().pid());
            assertThat(new ProcessBuilder("/bin/sh", "-c", "kill -HUP " + pid)
                            .start()
                            .waitFor())
                    .isZero();
            Eventually.eventually(
                    "a line",
                    NodeFixture.SOON,
                    () -> node.process().logs().contains("added: mysql/two, removed: mysql/one"));

            replace(node, "\"two\"", "\"three\"");
            assertThat(reload(0, node).out()).contains("reloaded by process " + pid);

            replace(node, "\"RaftBind\"", "\"Domain\": \"${NOWHERE}\", \"RaftBind\"");
            assertThat(reload(1, node, "--pid", pid).err())
                    .contains("refused", "${NOWHERE} is not set", "needs a restart");
        }
    }

    /**
     * Regression: the command printed "reloaded" for a file with invalid JSON, because it had signalled an unrelated
     * node on the default port.
     */
    @Test
    void configReloadFailsForAFileThatTheNodeDoesNotUse() throws IOException {
        try (NodeFixture node = NodeFixture.start(directory, "{\"Clusters\": {}}")) {
            node.awaitLeadership();
            // The node answers requests a moment before it lists its configuration files.
            node.awaitBodyContaining("/group", "freno.conf.json");
            Path other = directory.resolve("other.json");
            Files.copy(node.config(), other);
            ExitCodeAndOutput ofOther = CommandNode.runWithoutServer("config", "reload", "--config", other.toString());
            assertThat(ofOther.exitCode()).isEqualTo(1);
            assertThat(ofOther.err()).contains("another configuration, " + node.config());

            Files.writeString(other, "{,");
            Files.createSymbolicLink(directory.resolve("freno"), node.dataDirectory());
            FrenoProcess ofBroken = FrenoProcess.start(
                    List.of("env", "XDG_STATE_HOME=" + directory),
                    directory,
                    "config",
                    "reload",
                    "--config",
                    other.toString());
            assertThat(ofBroken.awaitExit()).isEqualTo(1);
            assertThat(ofBroken.logs()).contains(other + ":", "not valid JSON");
            reload(0, node);
        }
    }

    @Test
    void configReloadNeedsATokenIfTheNodesLocalLoginIsUnavailable() throws IOException {
        LabCertificates certificates = LabCertificates.create(directory);
        String token = Credentials.newToken(new Random());
        AccessFile access = AccessFile.read(directory.resolve("access.json"));
        access.putToken("ops", Credentials.hashToken(token), AccessLevel.OBSERVE, List.of());
        access.write();
        String keys = """
            "Anonymous": "none", "AccessFile": "%s", "tls_server_config": {"cert_file": "%s", "key_file": "%s"},
            """.formatted(
                        directory.resolve("access.json"), certificates.serverCertificate(), certificates.serverKey());
        try (NodeFixture node = NodeFixture.start(directory, keys, "{\"Clusters\": {}}")) {
            Eventually.eventually(
                    "it serves", NodeFixture.SOON, () -> node.process().logs().contains("serving 0 stores"));
            reload(0, node);

            Files.delete(node.dataDirectory().resolve("local-access"));
            assertThat(reload(1, node).err()).contains("set $FRENO_TOKEN");

            List<String> byToken = List.of("env", "FRENO_TOKEN=" + token);
            FrenoProcess known = FrenoProcess.start(
                    byToken,
                    directory,
                    "config",
                    "reload",
                    "--config",
                    node.config().toString());
            assertThat(known.awaitExit())
                    .as(known.logs() + node.process().logs())
                    .isZero();
        }
    }
}
