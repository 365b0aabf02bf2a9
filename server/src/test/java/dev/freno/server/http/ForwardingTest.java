package dev.freno.server.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.store.InstanceKey;
import dev.freno.server.group.MemberStatus;
import dev.freno.server.http.RawHttpClient.Response;
import dev.freno.server.http.nodes.LeaderForwarder;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that a follower forwards requests to the leader. */
class ForwardingTest {
    private static final String LEADER = "leader.example:10008";
    private TestNode leader;
    private TestNode follower;

    @BeforeEach
    void start() {
        leader = new TestNode();
        leader.group.serviceId = LEADER;
        leader.group.leader = LEADER;
        follower = TestNode.createFollower();
        follower.group.becomeFollowerOf(LEADER, leader.address());
    }

    @AfterEach
    void stop() {
        follower.close();
        leader.close();
    }

    @Test
    void followerReturnsTheLeadersCheckResponseAndNamesTheLeader() throws Exception {
        for (String target : List.of(
                "/check/app/mysql/ok",
                "/check/app/mysql/over",
                "/check/app/mysql/cold",
                "/check/app/mysql/two",
                "/check/app/mysql/missing",
                "/check//mysql/ok",
                "/check/app/mysql/over?p=low",
                "/check-if-exists/app/mysql/missing",
                "/check-read/app/mysql/ok/0.1",
                "/check-read-if-exists/app/redis/x/0.1")) {
            Response direct = leader.get(target);
            Response passed = follower.get(target);
            assertThat(passed.status()).describedAs(target).isEqualTo(direct.status());
            assertThat(passed.body()).isEqualTo(direct.body());
            assertThat(passed.header("content-type")).isEqualTo("application/json");
            assertThat(passed.header("retry-after")).isEqualTo(direct.header("retry-after"));
            assertThat(passed.headers().containsKey("retry-after")).isEqualTo(direct.status() != 200);
            assertThat(passed.header("cache-control")).isEqualTo("no-store");
            assertThat(passed.header("x-freno-leader")).isEqualTo(LEADER);
            assertThat(passed.header("x-freno-leading")).isEmpty();
            assertThat(direct.header("x-freno-leader")).isEmpty();

            Response head = follower.head(target);
            assertThat(head.status()).isEqualTo(direct.status());
            assertThat(head.header("content-type")).isEqualTo("application/json");
            assertThat(head.header("retry-after")).isEqualTo(direct.header("retry-after"));
            assertThat(head.header("x-freno-leader")).isEqualTo(LEADER);
        }
    }

    @Tag("all-features")
    @Test
    void forwardedCheckIsCountedOnlyByTheLeader() throws Exception {
        follower.get("/check/app/mysql/ok");
        follower.head("/check/app/mysql/ok");

        assertThat(leader.metricValue("check.app.mysql.ok.total")).isEqualTo(2);
        assertThat(follower.metricValue("check.app.mysql.ok.total")).isZero();
        assertThat(follower.metricValue("freno_forwarded_requests_total.check.answered"))
                .isEqualTo(2);
        assertThat(follower.metricValue("freno_forwarded_pending")).isZero();
        assertThat(follower.get("/metrics").body())
                .contains("freno_forwarded_requests_total{kind=\"check\",outcome=\"answered\"} 2.0");
    }

    @Test
    void followerRejectsInvalidRequestsWithoutForwardingThem() throws Exception {
        follower.group.leaderHttp = new InstanceKey("127.0.0.1", 1);
        assertThat(follower.get("/check-read/app/mysql/ok/nan").status()).isEqualTo(400);
        assertThat(follower.get("/check/a%2Fb/mysql/ok").status()).isEqualTo(404);
        assertThat(follower.get("/throttle-app/a/ratio/2").status()).isEqualTo(400);
        assertThat(follower.get("/nothing").body()).isEqualTo("404 page not found\n");
        assertThat(follower.request("OPTIONS", "/throttle-app/a").status()).isEqualTo(200);
        assertThat(follower.request("PUT", "/throttle-app/a").status()).isEqualTo(405);
        assertThat(follower.get("/throttled-apps").body()).isEqualTo("{}\n");
        assertThat(follower.get("/leader-check").status()).isEqualTo(404);
        assertThat(follower.metricValue("freno_forwarded_requests_total.check.no_leader"))
                .isZero();
        assertThat(follower.metricValue("freno_forwarded_requests_total.command.no_leader"))
                .isZero();
    }

    // In the original freno, a command to a follower returned 200, but was lost (D22 in compatibility.md).
    @Test
    void followerForwardsCommandsToTheLeader() throws Exception {
        Response done = follower.get("/throttle-app/caf%C3%A9/ttl/5/ratio/0.5?store_name=ok");
        assertThat(done.status()).isEqualTo(200);
        assertThat(done.body()).isEqualTo("{\"StatusCode\":200,\"Message\":\"OK\"}\n");
        assertThat(done.header("content-type")).isEqualTo("application/json");
        assertThat(done.header("x-freno-leader")).isEqualTo(LEADER);
        assertThat(leader.get("/throttled-apps").body())
                .isEqualTo("{\"café/ok\":{\"ExpireAt\":\"2026-01-02T03:09:05Z\",\"Ratio\":0.5}}\n");
        assertThat(follower.get("/throttled-apps").body()).isEqualTo("{}\n");

        assertThat(follower.head("/unthrottle-app/caf%C3%A9?store_name=ok").header("content-length"))
                .isEqualTo(Integer.toString(done.body().length()));
        assertThat(leader.get("/throttled-apps").body()).isEqualTo("{}\n");
        for (String command : List.of("/skip-host/h1", "/skip-host/h2/ttl/5", "/recover-host/h1")) {
            assertThat(follower.get(command).status()).isEqualTo(200);
        }
        assertThat(leader.get("/skipped-hosts").body()).isEqualTo("{\"h2\":\"2026-01-02T03:09:05Z\"}\n");
        assertThat(follower.metricValue("freno_forwarded_requests_total.command.answered"))
                .isEqualTo(5);
    }

    @Test
    void forwardedCommandKeepsItsReason() throws Exception {
        follower.get("/throttle-app/near?reason=a%26b+%C3%A4");
        assertThat(leader.get("/rules").body()).contains("\"From\":\"127.0.0.1\",\"Reason\":\"a\\u0026b ä\"");
    }

    @Test
    void eventOfAForwardedCommandIsPublishedOnlyByTheLeader() throws Exception {
        follower.get("/throttle-app/near");
        follower.get("/throttle-app/far/ttl/x");
        assertThat(leader.publishedEventTexts()).singleElement().asString().startsWith("near is throttled");
        assertThat(follower.publishedEventTexts())
                .singleElement()
                .asString()
                .startsWith("GET /throttle-app/far/ttl/x from");
    }

    @Test
    void commandThatReachedNoLeaderIsPublishedByTheReceivingNode() throws Exception {
        try (TestNode refusing = new TestNode()) {
            refusing.group.becomeFollowerOf(LEADER, leader.address());
            refusing.get("/unthrottle-app/near");
            assertThat(refusing.publishedEventTexts())
                    .containsExactly("not done (no leader): near is no longer throttled, set from 127.0.0.1");
        }
    }

    @Test
    void leaderRecordsTheOriginalClientAddressOfAForwardedCheck() throws Exception {
        follower.get("/check/near/mysql/ok");
        follower.get("/check/far/mysql/ok", "X-Forwarded-For: 10.1.2.3, 10.0.0.1");
        assertThat(leader.get("/recent-apps").body())
                .contains("\"near/127.0.0.1\"")
                .contains("\"far/10.1.2.3, 10.0.0.1\"");
        assertThat(follower.get("/recent-apps").body()).isEqualTo("{}\n");
    }

    /** Regression: a follower listed no recent apps, because only the node that answers a check records it. */
    @Test
    void recentAppsOfAFollowerCombineAllNodes() throws Exception {
        follower.group.members = List.of(new MemberStatus(LEADER, leader.address(), false, true, true, null, null));
        follower.get("/check/one/mysql/ok");
        follower.counters.recentApps().recordCheck("one", "127.0.0.1", follower.moments.now());
        follower.counters.recentApps().recordCheck("two", "127.0.0.1", follower.moments.now());
        leader.moments.advance(Duration.ofMinutes(2));
        follower.moments.advance(Duration.ofMinutes(2));
        leader.get("/check/one/mysql/ok");

        assertThat(follower.get("/recent-apps").body())
                .isEqualTo("{\"one/127.0.0.1\":{\"CheckedAtEpoch\":1767323165,\"MinutesSinceChecked\":0},"
                        + "\"two/127.0.0.1\":{\"CheckedAtEpoch\":1767323045,\"MinutesSinceChecked\":2}}\n");
        assertThat(follower.get("/recent-apps/1").body()).contains("one/").doesNotContain("two/");
        assertThat(follower.get("/recent-apps?nodes=this").body()).contains("\"MinutesSinceChecked\":2}}");
    }

    @Test
    void forwardedRequestKeepsItsTargetAndLoginButDropsConnectionHeaders() throws Exception {
        try (ScriptedLeader scripted =
                new ScriptedLeader(line -> ScriptedLeader.leaderResponse("o\u00e4??", 200, "{}"))) {
            follower.group.becomeFollowerOf("o\u00e4\u20ac\n", scripted.address());
            Response passed = follower.get(
                    "/check/a%3Ab+c/mysql/ok?p=low&x=%zz&y=a/b",
                    "Connection: keep-alive, X-Mine", "X-Mine: 1", "Authorization: secret", "Content-Length: 0");
            assertThat(passed.body()).isEqualTo("{}");
            assertThat(passed.header("x-freno-leader")).isEqualTo("o\u00e4??");
            follower.head("/check/caf\u00e9/mysql/ok?\u00ff".replace("\u00e9", "\u00c3\u00a9"));
            follower.get("http://other.example/check-if-exists/b/mysql/ok");

            List<String> head = scripted.requests.getFirst();
            assertThat(head.getFirst()).isEqualTo("GET /check/a%3Ab+c/mysql/ok?p=low&x=%zz&y=a/b HTTP/1.1");
            assertThat(head.subList(1, head.size()))
                    .extracting(String::toLowerCase)
                    .containsExactlyInAnyOrder(
                            "host: " + scripted.address(),
                            "x-freno-forwarded-by: 127.0.0.1:10008",
                            "x-forwarded-for: 127.0.0.1",
                            "authorization: secret");
            assertThat(scripted.requests.get(1).getFirst()).isEqualTo("HEAD /check/caf%C3%A9/mysql/ok?%FF HTTP/1.1");
            assertThat(scripted.requests.get(2).getFirst()).isEqualTo("GET /check-if-exists/b/mysql/ok HTTP/1.1");
        }
    }

    /**
     * Regression: the leader's error for an oversized request did not identify it as the leader, so all checks on the
     * follower waited or returned NO_LEADER.
     */
    @Test
    void followerRejectsARequestThatWouldExceedTheLeadersSizeLimits() throws Exception {
        String escapedByNodes = "?x=" + "\u00e9".repeat(8_000);
        assertThat(follower.get("/check/app/mysql/ok" + escapedByNodes).status())
                .isEqualTo(431);
        Response command = follower.get("/throttle-app/a" + escapedByNodes);
        assertThat(command.status()).isEqualTo(431);
        assertThat(command.body()).contains("nothing has been done");
        assertThat(follower.get("/check/app/mysql/ok", "X-Forwarded-For: " + "1".repeat(16_300))
                        .status())
                .isEqualTo(431);
        assertThat(leader.metricValue("freno_http_connections")).isZero();

        for (String header : List.of("X-Forwarded-For: ", "Authorization: ")) {
            assertThat(follower.get("/check/app/mysql/ok?" + "x".repeat(8_150), header + "1".repeat(11_900))
                            .status())
                    .isEqualTo(200);
        }
    }

    @Test
    void followerForwardsToALeaderWithAnIpv6Address() throws Exception {
        follower.group.leaderHttp = new InstanceKey("::1", leader.port);
        assertThat(follower.get("/check/app/mysql/ok").status()).isEqualTo(200);
    }

    @Test
    void forwardedRequestIsNotForwardedAgain() throws Exception {
        Response check = follower.get("/check/app/mysql/ok", "X-Forwarded-For: 1.2.3.4", "X-Freno-Forwarded-By: n3");
        assertThat(check.status()).isEqualTo(404);
        assertThat(check.body()).contains("NO_LEADER");
        assertThat(check.header("x-freno-leading")).isEqualTo("false");
        assertThat(check.header("x-freno-leader")).isEqualTo(LEADER);

        Response command = follower.get("/throttle-app/a", "X-Freno-Forwarded-By: n3");
        assertThat(command.status()).isEqualTo(503);
        assertThat(command.body()).contains("nothing has changed");
        assertThat(command.header("x-freno-leading")).isEqualTo("false");
        assertThat(leader.get("/throttled-apps").body()).isEqualTo("{}\n");
        assertThat(leader.metricValue("check.any.total")).isZero();
    }

    @Test
    void requestBetweenTwoFollowersThatPointAtEachOtherTimesOut() throws Exception {
        try (TestNode other = TestNode.createFollower()) {
            other.group.becomeFollowerOf("x", follower.address());
            follower.group.becomeFollowerOf("y", other.address());
            CompletableFuture<Response> check = follower.requestAsync("GET", "/check-if-exists/app/mysql/missing");
            CompletableFuture<Response> command = follower.requestAsync("GET", "/throttle-app/a");
            follower.awaitPendingForwardedRequests(2);
            follower.moments.advance(LeaderForwarder.LEADER_SEARCH_TIMEOUT);

            assertThat(check.join().status()).isEqualTo(404);
            assertThat(check.join().header("x-freno-leader")).isEqualTo("y");
            assertThat(command.join().status()).isEqualTo(503);
            assertThat(command.join().body()).contains("nothing has changed");
        }
    }

    @Test
    void nodeDoesNotForwardRequestsToItself() throws Exception {
        follower.group.becomeFollowerOf("127.0.0.1:10008", follower.address());
        follower.moments.advance(Duration.ofSeconds(10));
        assertThat(follower.get("/check/app/mysql/ok").status()).isEqualTo(404);
        assertThat(follower.get("/throttle-app/a").status()).isEqualTo(503);
        assertThat(follower.metricValue("freno_forwarded_requests_total.check.no_leader"))
                .isEqualTo(1);
        assertThat(follower.metricValue("check.any.total")).isEqualTo(1);
    }

    @Test
    @Tag("slow")
    void manyForwardedRequestsShareFewConnections() throws Exception {
        try (RawHttpClient client = new RawHttpClient(follower.port)) {
            for (int i = 0; i < 3000; i++) {
                client.send("HEAD /check/app/mysql/ok HTTP/1.1\r\nHost: freno\r\n\r\n");
                assertThat(client.readResponse(true).status()).isEqualTo(200);
            }
        }
        // A busy machine may take a second to connect; then another connection is tried.
        assertThat(leader.metricValue("freno_http_connections")).isBetween(1L, 10L);
        List<CompletableFuture<Response>> atOnce = IntStream.range(0, 300)
                .mapToObj(i -> follower.requestAsync("GET", "/check/app/mysql/ok"))
                .toList();
        atOnce.forEach(answer -> assertThat(answer.join().status()).isEqualTo(200));
        assertThat(leader.metricValue("freno_http_connections")).isLessThan(150);
        assertThat(follower.metricValue("freno_forwarded_requests_total.check.answered"))
                .isEqualTo(3300);
    }

    @Test
    void followerWithoutForwardingRefusesRequestsAndNamesTheLeader() throws Exception {
        try (TestNode refusing = new TestNode()) {
            refusing.group.becomeFollowerOf(LEADER, leader.address());
            Response check = refusing.get("/check-if-exists/app/mysql/missing");
            assertThat(check.status()).isEqualTo(404);
            assertThat(check.body()).contains("\"Reason\":\"NO_LEADER\"");
            assertThat(check.header("x-freno-leader")).isEqualTo(LEADER);
            Response command = refusing.get("/throttle-app/a");
            assertThat(command.status()).isEqualTo(503);
            assertThat(command.body())
                    .isEqualTo("{\"StatusCode\":503,\"Message\":\"This node does not lead: nothing has changed. "
                            + "Ask the leader, leader.example:10008\"}\n");
            assertThat(command.header("x-freno-leader")).isEqualTo(LEADER);
            assertThat(leader.get("/throttled-apps").body()).isEqualTo("{}\n");
        }
    }
}
