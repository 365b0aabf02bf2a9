package dev.freno.server.features.alerts;

import static dev.freno.lab.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.store.InstanceKey;
import dev.freno.server.config.GroupSecret;
import dev.freno.server.http.RawHttpClient.Response;
import dev.freno.server.http.TestNode;
import dev.freno.server.http.wire.RequestBody;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpVersion;
import io.vertx.core.http.PoolOptions;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests {@code /alert} with messages in Alertmanager's webhook format. The node's clock is fixed at
 * 2026-01-02T03:04:05Z.
 */
class AlertContractTest {
    private TestNode node;

    @BeforeEach
    void start() {
        node = new TestNode();
    }

    @AfterEach
    void stop() {
        node.close();
    }

    private static String alert(String name, String status, String startsAt) {
        return """
                {"status":"%s","labels":{"alertname":"%s","severity":"page"},"annotations":{"summary":"it is slow"},
                 "startsAt":"%s","endsAt":"0001-01-01T00:00:00Z","generatorURL":"http://p:9090/graph","fingerprint":"1f"}
                """.formatted(status, name, startsAt);
    }

    private static String message(String group, String status, int truncated, String... alerts) {
        return """
                {"receiver":"freno","status":"%s","alerts":[%s],"groupLabels":{"alertname":"x"},"commonLabels":{},
                 "commonAnnotations":{},"externalURL":"http://alertmanager:9093","version":"4",
                 "groupKey":"{}:{alertname=\\"%s\\"}","truncatedAlerts":%d}
                """.formatted(status, String.join(",", alerts), group, truncated);
    }

    private static String firing(String name) {
        return message(name, "firing", 0, alert(name, "firing", "2026-01-02T03:00:00.123Z"));
    }

    private static String resolved(String name) {
        return message(name, "resolved", 0, alert(name, "resolved", "2026-01-02T03:00:00.123Z"));
    }

    private String done(TestNode asked, String target, String message) throws Exception {
        Response answer = asked.sendJson("POST", target, message);
        assertThat(answer.status()).as(answer.body()).isEqualTo(200);
        return answer.body();
    }

    private int check() throws Exception {
        return node.get("/check/archiver/mysql/ok").status();
    }

    @Test
    void firingAlertThrottlesTheAppUntilItIsResolved() throws Exception {
        assertThat(done(node, "/alert/archiver?store=ok", firing("ReplicaSlow")))
                .contains("\"Done\":\"archiver is throttled on ok while an alert fires.\"");
        assertThat(node.get("/throttled-apps").body())
                .isEqualTo("{\"archiver/ok\":{\"ExpireAt\":\"2026-01-02T03:19:05Z\",\"Ratio\":1,"
                        + "\"Reason\":\"alert ReplicaSlow\"}}\n");
        assertThat(node.get("/check/archiver/mysql/ok").body())
                .contains("\"Rule\":\"archiver/ok\",\"RuleReason\":\"alert ReplicaSlow\"");
        assertThat(node.get("/explain/archiver/mysql/ok").body())
                .contains("archiver must wait on ok: archiver is throttled on ok while an alert fires, set from"
                        + " 127.0.0.1: alert ReplicaSlow.");
        done(node, "/alert/archiver?store=ok", firing("ReplicaSlow"));
        assertThat(done(node, "/alert/archiver?store=ok", resolved("ReplicaSlow")))
                .contains("\"Done\":\"the alert no longer holds archiver on ok.\"");
        done(node, "/alert/archiver?store=ok", resolved("ReplicaSlow"));
        assertThat(check()).isEqualTo(200);
        assertThat(node.publishedEventTexts())
                .containsExactly(
                        "archiver is throttled on ok while an alert fires, set from 127.0.0.1: alert ReplicaSlow",
                        "the alert no longer holds archiver on ok, set from 127.0.0.1: alert ReplicaSlow is over");
    }

    /**
     * Regression: if the app name was spelled differently, the response showed the ratio and expiry of the alert's
     * rule.
     */
    @Test
    void throttleResponseDuringAnAlertDescribesBothTheNewRuleAndTheAlert() throws Exception {
        done(node, "/alert/Archiver", firing("ReplicaSlow"));
        assertThat(done(node, "/throttle-app/archiver?ratio=0.5", ""))
                .contains("archiver is throttled, 50 % of its checks are refused, until 2026-01-02T04:04:05Z."
                        + " An alert still refuses 100 %.");
    }

    @Tag("all-features")
    @Test
    void resolvingOneAlertGroupKeepsTheRulesOfOtherGroupsAndOperators() throws Exception {
        node.get("/throttle-app/archiver/ttl/0/ratio/0.4?reason=index");
        done(node, "/alert/archiver", firing("A"));
        done(node, "/alert/archiver", firing("B"));
        done(node, "/alert/archiver", resolved("A"));
        assertThat(node.get("/throttled-apps").body()).contains("\"Ratio\":1,\"Reason\":\"alert B\"");
        assertThat(node.get("/metrics").body().lines().filter(line -> line.startsWith("freno_throttle_ratio{")))
                .hasSize(1);
        done(node, "/alert/archiver", resolved("B"));
        assertThat(node.get("/throttled-apps").body())
                .isEqualTo(
                        "{\"archiver\":{\"ExpireAt\":\"0001-01-01T00:00:00Z\",\"Ratio\":0.4,\"Reason\":\"index\"}}\n");
    }

    /**
     * Regression: an older alert whose silence had ended created a second rule, and the first rule still throttled the
     * app after both alerts were resolved.
     */
    @Test
    void olderAlertThatJoinsAGroupLaterLeavesNoRuleOnceAllAreResolved() throws Exception {
        String old = alert("A", "firing", "2026-01-02T02:00:00Z");
        String late = alert("A", "firing", "2026-01-02T03:00:00Z");
        done(node, "/alert/archiver", message("A", "firing", 0, late));
        done(node, "/alert/archiver", message("A", "firing", 0, late, old));
        done(node, "/alert/archiver", message("A", "firing", 0, ended(late, "2026-01-02T03:02:00Z"), old));
        assertThat(check()).isEqualTo(417);
        done(node, "/alert/archiver", message("A", "resolved", 0, ended(old, "2026-01-02T03:04:00Z")));
        assertThat(check()).isEqualTo(200);
        assertThat(node.group.rules().size()).isZero();
    }

    private static String ended(String alert, String at) {
        return alert.replace("firing", "resolved").replace("0001-01-01T00:00:00Z", at);
    }

    @Test
    void ambiguousAlertMessageThrottlesTheApp() throws Exception {
        String over = alert("A", "resolved", "2026-01-02T03:00:00Z");
        for (String unclear : List.of(
                message("A", "resolved", 7, over),
                message("A", "firing", 0, over),
                message("A", "resolved", 0, over, alert("B", "firing", "2026-01-02T02:00:00Z")),
                message("A", "resolved", 0, over, alert("B", "", "2026-01-02T02:00:00Z")))) {
            done(node, "/alert/archiver?for=90s", unclear);
            assertThat(check()).as(unclear).isEqualTo(417);
            done(node, "/alert/archiver", message("A", "resolved", 0, over));
            assertThat(check()).isEqualTo(200);
        }
    }

    @Test
    void invalidAlertMessageReturns400WithTheCause() throws Exception {
        String good = firing("A");
        for (List<String> row : List.of(
                List.of("/alert/archiver", "", "JSON object"),
                List.of("/alert/archiver", "{", "no JSON"),
                List.of("/alert/archiver", "{\"text\":\"hello\"}", "no groupKey"),
                List.of("/alert/archiver", message("A", "firing", 0), "no alert in the message"),
                List.of("/alert/archiver", good.replace("2026-01-02T03:00:00.123Z", "soon"), "not a time: 'soon'"),
                List.of("/alert/archiver", good.replace("\"A\",", "7,"), "'alertname' is not a text"),
                List.of("/alert/archiver", good.replace("\"alerts\":[", "\"alerts\":[7,"), "an alert is not an object"),
                List.of("/alert/archiver?stroe=ok", good, "'stroe' is no parameter here"),
                List.of("/alert/archiver?store=okk", good, "there is no store 'okk'"),
                List.of("/alert/archiver?for=5", good, "'5' is not a time to hold an app"),
                List.of("/alert/archiver?for=25h", good, "'25h' is not a time to hold an app"),
                List.of("/alert/archiver?alert=x", good, "'x' is no alert"),
                List.of("/alert/freno", good, "internal app"))) {
            Response answer = node.sendJson("POST", row.get(0), row.get(1));
            assertThat(answer.status()).as(answer.body()).isEqualTo(400);
            assertThat(answer.body()).contains(row.get(2));
        }
        assertThat(node.get("/alert/archiver").status()).isEqualTo(405);
        assertThat(node.group.rules().size()).isZero();
    }

    @Test
    void messageWithManyAlertsIsAcceptedUpToTheSizeLimit() throws Exception {
        String one = alert("A", "firing", "2026-01-02T03:00:00Z");
        String[] many = new String[RequestBody.MAX_ALERT_BYTES / (one.length() + 2) - 2];
        for (int i = 0; i < many.length; i++) {
            many[i] = one.replace("\"A\"", "\"A" + i % 5 + "\"");
        }
        done(node, "/alert/archiver", message("A", "firing", 0, many));
        assertThat(node.get("/throttled-apps").body()).contains("alert A0, A1, A2 and 2 more");
        Response tooLong =
                node.sendJson("POST", "/alert/archiver", " ".repeat(RequestBody.MAX_ALERT_BYTES) + firing("B"));
        assertThat(tooLong.status()).isEqualTo(413);
    }

    @ParameterizedTest
    @EnumSource(
            value = HttpVersion.class,
            names = {"HTTP_1_1", "HTTP_2"})
    @Tag("slow")
    void unfinishedLargeUploadsAreLimitedAndDoNotBlockSmallAlerts(HttpVersion version) throws Exception {
        HttpClient client = node.vertx.createHttpClient(
                new HttpClientOptions().setProtocolVersion(version).setHttp2ClearTextUpgrade(false),
                new PoolOptions().setHttp1MaxSize(100));
        List<HttpClientRequest> begun = new ArrayList<>();
        String large = " ".repeat(RequestBody.MAX_ALERT_BYTES / 2) + firing("A");
        eventually("refused", () -> {
            HttpClientRequest request =
                    TestNode.await(client.request(HttpMethod.POST, node.port, "127.0.0.1", "/alert/archiver"));
            begun.add(request);
            TestNode.await(request.setChunked(true).write(Buffer.buffer(new byte[RequestBody.MAX_ALERT_BYTES])));
            return node.sendJson("POST", "/alert/archiver", large).status() == 503;
        });
        done(node, "/alert/archiver", firing("A"));
        begun.forEach(HttpClientRequest::reset);
        eventually(
                "taken", () -> node.sendJson("POST", "/alert/archiver", large).status() == 200);
    }

    @Test
    void followerForwardsAnAlertToTheLeader() throws Exception {
        GroupSecret secret = GroupSecret.parse("0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef");
        try (TestNode leader = TestNode.withSecrets(secret);
                TestNode follower = TestNode.createFollower(secret)) {
            follower.group.serviceId = "127.0.0.1:10009";
            follower.group.becomeFollowerOf("127.0.0.1:10008", new InstanceKey("127.0.0.1", leader.port));
            done(follower, "/alert/archiver?store=ok&for=5m", firing("A"));
            assertThat(leader.get("/throttled-apps").body())
                    .isEqualTo("{\"archiver/ok\":{\"ExpireAt\":\"2026-01-02T03:09:05Z\",\"Ratio\":1,"
                            + "\"Reason\":\"alert A\"}}\n");
            done(follower, "/alert/archiver?store=ok&for=5m", resolved("A"));
            assertThat(leader.group.rules().size()).isZero();
        }
    }
}
