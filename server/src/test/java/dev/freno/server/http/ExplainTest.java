package dev.freno.server.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.server.http.RawHttpClient.Response;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Tests {@code /explain} over HTTP, which describes in words how a check would be answered. */
class ExplainTest {
    private static final String LEADER = "leader.example:10008";
    private final TestNode node = new TestNode();

    @BeforeEach
    void lead() {
        node.group.serviceId = LEADER;
        node.group.leader = LEADER;
    }

    @AfterEach
    void stop() {
        node.close();
    }

    private JsonNode explain(String target) throws IOException {
        Response answer = node.get("/explain" + target);
        assertThat(answer.status()).isEqualTo(200);
        return JsonMapper.builder().build().readTree(answer.body());
    }

    private String text(String target) throws IOException {
        return explain(target).get("Text").asString();
    }

    @Test
    void explainSummarizesTheVerdictAndItsCauseInOneSentence() throws IOException {
        assertThat(text("/archiver/mysql/over"))
                .isEqualTo("archiver must wait on over: replica-1:3306 is 5.50 s behind, the threshold is 1 s.");
        assertThat(text("/archiver/mysql/ok"))
                .isEqualTo("archiver may write to ok now: replica-1:3306 is 0.30 s behind, the threshold is 1 s.");
        assertThat(text("/archiver/mysql/two"))
                .isEqualTo("archiver must wait on two: replica-1:3306 is at 250, the threshold of threads is 200.");
        assertThat(text("/archiver/mysql/broken"))
                .isEqualTo(
                        "archiver must wait on broken: replica-1:3306 has no value: access denied (Access denied for user …).");
        assertThat(text("/archiver/mysql/cold"))
                .isEqualTo("archiver must wait on cold: not all of its hosts have been read.");
        assertThat(text("/archiver/mysql/nohosts"))
                .isEqualTo("archiver must wait on nohosts: it has no host that counts.");
        assertThat(explain("/archiver/mysql/nohosts").get("Steps").toString())
                .contains("\"It has no host that counts.\"");
        assertThat(text("/archiver/mysql/missing"))
                .isEqualTo("archiver cannot write to missing: there is no such store.");
        assertThat(text("//mysql/ok")).isEqualTo("The request for ok names no app.");
    }

    @Test
    void wrongStoreTypeIsAnsweredWithTheStoreToWrite() throws IOException {
        String suggestion = "\"SuggestedStore\":\"mysql/ok\"";
        for (String route : List.of("/check/archiver", "/stores", "/history/stores", "/what-if")) {
            var answer = node.get(route + "/postgresql/ok");
            assertThat(answer.status()).as(route).isEqualTo(404);
            assertThat(answer.body()).as(route).contains(suggestion);
            assertThat(node.get(route + "/postgresql/missing").body()).as(route).doesNotContain("SuggestedStore");
        }
        assertThat(node.get("/explain/archiver/postgresql/ok").body())
                .contains("there is no such store. Write mysql/ok.", suggestion);
    }

    @Test
    void explainNamesTheOriginAndReasonOfAThrottle() throws IOException {
        node.get("/throttle-app/archiver?reason=index%20build&store_name=ok");
        assertThat(text("/archiver:users/mysql/ok"))
                .startsWith("archiver:users must wait on ok: archiver is throttled on ok, "
                        + "until 2026-01-02T04:04:05Z, set from ")
                .endsWith(": index build.");
        assertThat(explain("/archiver:users/mysql/ok").get("Steps").toString())
                .contains("Throttle rules set for archiver:users or for archiver or for all apps:"
                        + " archiver is throttled on ok");
    }

    @Test
    void explainDescribesAPartialThrottleWithoutApplyingIt() throws IOException {
        node.get("/throttle-app/archiver/ratio/0.9");
        for (int i = 0; i < 10; i++) {
            assertThat(text("/archiver/mysql/ok"))
                    .startsWith("archiver may write to ok now")
                    .contains("This is for the checks that a rule lets through: archiver is throttled, 90 % of its");
        }
    }

    @Test
    void explainAffectsNeitherCountersNorLowPriorityChecks() throws IOException {
        for (int i = 0; i < 3; i++) {
            explain("/archiver/mysql/over");
        }
        assertThat(node.metricValue("check.any.total")).isZero();
        assertThat(node.get("/recent-apps").body()).isEqualTo("{}\n");
        assertThat(explain("/archiver/mysql/over?p=low").get("Reason").asString())
                .isEqualTo("THRESHOLD_EXCEEDED");
        node.get("/check/archiver/mysql/over");
        assertThat(text("/archiver/mysql/over?p=low"))
                .isEqualTo(
                        "archiver must wait on over: it asks with low priority, and other checks were refused within the"
                                + " last second.");
    }

    @Test
    void explainListsEachStepOfTheCheck() throws IOException {
        JsonNode steps = explain("/archiver/mysql/over").get("Steps");
        assertThat(steps.findValuesAsString("Step")).containsExactly("leader", "rules", "metric", "hosts", "inventory");
        assertThat(steps.findValuesAsString("Text"))
                .allMatch(text -> text.endsWith("."))
                .contains(
                        "This node, leader.example:10008, leads the group.",
                        "The check takes 1 of 1 hosts into account: replica-1:3306 is 5.50 s behind, asked 12 ms ago.");
    }

    @Test
    void followerForwardsExplainToTheLeader() throws IOException {
        try (TestNode follower = TestNode.createFollower()) {
            follower.group.becomeFollowerOf(LEADER, node.address());
            Response passed = follower.get("/explain/archiver/mysql/over?p=low");
            assertThat(passed.body())
                    .isEqualTo(node.get("/explain/archiver/mysql/over?p=low").body());
            assertThat(passed.header("x-freno-leader")).isEqualTo(LEADER);

            node.group.leading = false;
            follower.group.leaderHttp = null;
            follower.group.leader = null;
            follower.moments.advance(Duration.ofSeconds(20));
            assertThat(follower.get("/explain/archiver/mysql/over").body())
                    .contains("archiver must wait on over: no node is known to lead the group.")
                    .contains("\"StatusCode\":404,\"Reason\":\"NO_LEADER\"");
        }
    }
}
