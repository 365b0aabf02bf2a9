package dev.freno.server.features.alerts;

import static dev.freno.lab.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.lab.ChildProcess;
import dev.freno.lab.FreePorts;
import dev.freno.lab.NeedsProgram;
import dev.freno.lab.Program;
import dev.freno.server.InProcessRaftGroup;
import dev.freno.server.LocalNode;
import dev.freno.server.LocalNode.JsonResponse;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** A real Alertmanager sends alerts to a follower of a freno group. */
@Tag("slow")
class AlertmanagerIT {
    private static final String TOKEN = "a-token-of-some-length";

    @TempDir
    private Path directory;

    private int port;

    /** Starts Alertmanager with the configuration from the documentation, but with shorter intervals. */
    private ChildProcess alertmanager(int freno) throws IOException {
        String page = Files.readString(Path.of("..", "docs", "metrics.md"));
        Path token = Files.writeString(directory.resolve("token"), TOKEN);
        Path config = Files.writeString(
                directory.resolve("alertmanager.yml"),
                page.replaceFirst("(?s).*?```yaml\n(route:.*?)```.*", "$1")
                        .replace("freno.example.com:9777", "127.0.0.1:" + freno)
                        .replace("/etc/prometheus/freno.token", token.toString())
                        .replace("for=15m", "for=6s")
                        .replace(" 1m", " 200ms")
                        .replace(" 5m", " 400ms"));
        port = FreePorts.allocate();
        return ChildProcess.start(
                List.of(
                        Program.ALERTMANAGER.path(),
                        "--config.file=" + config,
                        "--storage.path=" + directory.resolve("data"),
                        "--cluster.listen-address=",
                        "--web.listen-address=127.0.0.1:" + port),
                directory.resolve("alertmanager.log"));
    }

    /** Posts an alert to Alertmanager, as Prometheus does. */
    private void postAlert(Instant since, Instant until) {
        String body = "[{\"labels\":{\"alertname\":\"OrdersSlow\"},\"startsAt\":\"%s\",\"endsAt\":\"%s\"}]"
                .formatted(since, until);
        eventually("the alert is taken", LocalNode.AWAIT_TIMEOUT, () -> {
            try (HttpClient client = HttpClient.newHttpClient()) {
                HttpRequest request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/api/v2/alerts"))
                        .header("Content-Type", "application/json")
                        .POST(BodyPublishers.ofString(body))
                        .build();
                return client.send(request, BodyHandlers.ofString()).statusCode() == 200;
            } catch (IOException notYet) {
                return false;
            } catch (InterruptedException e) {
                throw new IllegalStateException(e);
            }
        });
    }

    private static JsonNode await(LocalNode node, String what, Predicate<JsonNode> wanted) {
        return eventually(
                what,
                LocalNode.AWAIT_TIMEOUT,
                () -> node.get("/throttled-apps").body().path("archiver/main1"),
                wanted);
    }

    private static void awaitEvent(LocalNode node, String text) {
        eventually(text, LocalNode.AWAIT_TIMEOUT, () -> node.text("/events"), events -> events.contains(text));
    }

    @Test
    @NeedsProgram(Program.ALERTMANAGER)
    void throttleFollowsARealAlertAndExpiresWhenAlertmanagerStops() throws Exception {
        String hash = HexFormat.of()
                .formatHex(MessageDigest.getInstance("SHA-256").digest(TOKEN.getBytes(StandardCharsets.UTF_8)));
        String nodeKeys = "\"Anonymous\": \"observe\", \"tokens\": {\"alertmanager\": {\"sha256\": \"" + hash
                + "\", \"level\": \"operate\"}}";
        String stores = "\"MySQL\": {\"User\": \"u\", \"Password\": \"p\", \"ThrottleThreshold\": 5, \"Clusters\": {"
                + LocalNode.clusterJson("main1", "", "127.0.0.1:" + FreePorts.allocate()) + "}}";
        try (InProcessRaftGroup group =
                InProcessRaftGroup.start(3, () -> LocalNode.prepareConfigWithKeys(nodeKeys, stores))) {
            LocalNode leader = group.awaitLeader();
            LocalNode asked = group.nodesOtherThan(leader).getFirst();
            try (ChildProcess _ = alertmanager(asked.port())) {
                Instant since = Instant.now();
                postAlert(since, since.plusSeconds(300));
                JsonNode first = await(asked, "the alert holds", rule -> rule.has("Reason"));
                assertThat(first.path("Reason").asString()).isEqualTo("alert OrdersSlow");
                // there may be no leader for a moment
                eventually(LocalNode.AWAIT_TIMEOUT, () -> {
                    JsonResponse refused = asked.get("/check/archiver/mysql/main1");
                    assertThat(refused.reason()).isEqualTo("APP_DENIED");
                    assertThat(refused.stringField("RuleReason")).isEqualTo("alert OrdersSlow");
                });

                group.stop(leader);
                group.awaitLeader();
                String end = first.path("ExpireAt").asString();
                await(
                        asked,
                        "it is put off under another leader",
                        rule -> rule.path("ExpireAt").asString("").compareTo(end) > 0);
                postAlert(since, Instant.now());
                await(asked, "it goes with the alert", JsonNode::isMissingNode);
                awaitEvent(asked, "\"Reason\":\"alert OrdersSlow is over\"");

                postAlert(Instant.now(), Instant.now().plusSeconds(300));
                await(asked, "it comes again", rule -> rule.has("Reason"));
            }
            await(asked, "it ends by itself", JsonNode::isMissingNode);
            awaitEvent(
                    asked,
                    "The alert no longer holds archiver on main1: its alert was not repeated (alert OrdersSlow).");
        }
    }
}
