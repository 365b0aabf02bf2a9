package dev.freno.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.lab.Eventually;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a node whose audit log is required, so that the node must refuse a command that it cannot log. */
@Tag("slow")
class AuditIT {
    @TempDir
    private Path directory;

    @Test
    void commandsAreRefusedWhileTheRequiredAuditLogIsNotWritable() throws IOException {
        Path file = directory.resolve("audit.jsonl");
        String keys = "\"Audit\": {\"File\": \"%s\", \"Required\": true},".formatted(file);
        try (LocalNode node = LocalNode.start(NodeFixture.config(directory, 0, keys, NodeFixture.NO_STORES))) {
            node.awaitLeadership();
            assertThat(node.fetchStatus("/throttle-app/archiver?reason=late")).isEqualTo(200);
            Eventually.eventually("two lines", () -> Files.readAllLines(file).size() == 2);
            assertThat(Files.readAllLines(file))
                    .allSatisfy(line -> assertThat(line)
                            .startsWith("{\"at\":\"")
                            .contains("\"what\":\"throttle-app\",\"from\":\"127.0.0.1\",\"peer\":\"127.0.0.1\"")
                            .contains("\"app\":\"archiver\"", "\"reason\":\"late\""));
            assertThat(Files.readString(file))
                    .contains("\"outcome\":\"asked\"}\n")
                    .endsWith("\"outcome\":\"done\"}\n");

            Files.delete(file);
            Files.createDirectory(file);
            assertThat(node.fetchStatus("/unthrottle-app/archiver")).isEqualTo(503);
            assertThat(node.fetchOkBody("/throttled-apps")).contains("archiver");
            assertThat(node.fetchStatus("/lb-check")).isEqualTo(200);
            assertThat(node.fetchOkBody("/metrics")).containsPattern("freno_audit_missing_lines_total [12]");

            Files.delete(file);
            assertThat(node.fetchStatus("/unthrottle-app/archiver")).isEqualTo(200);
            assertThat(node.fetchOkBody("/throttled-apps")).isEqualTo("{}\n");

            assertThat(node.fetchStatus("/unthrottle-app/unthrottled")).isEqualTo(200);
            Eventually.eventually(
                    "the outcome of a command without an effect",
                    () -> Files.readString(file).contains("\"app\":\"unthrottled\",\"outcome\":\"done\""));
            assertThat(node.fetchOkBody("/events")).doesNotContain("unthrottled");
        }
    }
}
