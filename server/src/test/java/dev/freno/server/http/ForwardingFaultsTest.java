package dev.freno.server.http;

import static dev.freno.server.http.ScriptedLeader.CLOSE;
import static dev.freno.server.http.ScriptedLeader.SILENCE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.store.InstanceKey;
import dev.freno.lab.Eventually;
import dev.freno.lab.FreePorts;
import dev.freno.server.group.CommandResult;
import dev.freno.server.http.RawHttpClient.Response;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests forwarding while the leader fails or changes. The follower must never invent a 200, never send a command twice,
 * and always respond in time. Only the test advances the follower's clock.
 */
class ForwardingFaultsTest {
    private static final Duration CHECK_LIMIT = Duration.ofMillis(1700);
    private static final Duration HEAD_LIMIT = Duration.ofMillis(950);
    private static final Duration HANDOVER_LIMIT = Duration.ofSeconds(3);
    private static final Duration PATIENCE = Duration.ofSeconds(10);
    private static final Duration COMMAND_LIMIT = Duration.ofMillis(3250);
    private static final String CHECK = "/check-if-exists/app/mysql/missing";
    private static final String COMMAND = "/throttle-app/a";
    private static final String NOT_LEADING = ScriptedLeader.rawResponse(404, "X-Freno-Leading: false\r\n", "{}");
    private TestNode follower;
    private ScriptedLeader leader;

    @BeforeEach
    void start() throws Exception {
        follower = TestNode.createFollower();
        leader = new ScriptedLeader(line -> leading(200, "{}"));
        follower.group.becomeFollowerOf("old", leader.address());
    }

    @AfterEach
    void stop() {
        leader.close();
        follower.close();
    }

    /** Builds a response from the leader that the follower expects. */
    private static String leading(int status, String body) {
        return ScriptedLeader.leaderResponse("old", status, body);
    }

    private static void isNoLeader(Response answer) {
        assertThat(answer.status()).isEqualTo(404);
        assertThat(answer.body())
                .isEqualTo("{\"StatusCode\":404,\"Value\":0,\"Threshold\":0,\"Message\":\"No leader\","
                        + "\"Reason\":\"NO_LEADER\"}\n");
    }

    private static void isUnchanged(Response answer) {
        assertThat(answer.status()).isEqualTo(503);
        assertThat(answer.header("retry-after")).isEqualTo("1");
        assertThat(answer.body()).contains("nothing has changed");
    }

    private static void isUnknown(Response answer) {
        assertThat(answer.status()).isEqualTo(503);
        assertThat(answer.body()).contains("Outcome unknown, the command may or may not have been applied");
    }

    /**
     * Sends a request, advances the follower's clock once the leader has received the request, and returns the
     * response.
     */
    private Response requestAndAdvanceClock(String target, Duration passing) {
        CompletableFuture<Response> answer = follower.requestAsync("GET", target);
        leader.awaitRequests(1);
        follower.moments.advance(passing);
        return answer.join();
    }

    @Test
    void checkForwardedToAHungLeaderTimesOutAsNoLeader() {
        leader.setScript(line -> SILENCE);
        isNoLeader(requestAndAdvanceClock(CHECK, CHECK_LIMIT));
        assertThat(follower.metricValue("freno_forwarded_requests_total.check.no_leader"))
                .isEqualTo(1);
        assertThat(follower.metricValue("check.app.unknown.total")).isEqualTo(1);
    }

    @Test
    void commandToAHungLeaderIsSentOnceAndTimesOutWithAnUnknownOutcome() {
        leader.setScript(line -> SILENCE);
        CompletableFuture<Response> command = follower.requestAsync("GET", COMMAND);
        leader.awaitRequests(1);
        follower.moments.advance(COMMAND_LIMIT.minusMillis(1));
        // A check is forwarded and answered while the command is still waiting.
        leader.setScript(line -> leading(200, "{}"));
        assertThat(follower.requestAsync("GET", CHECK).join().status()).isEqualTo(200);
        assertThat(command).isNotDone();

        follower.moments.advance(Duration.ofMillis(1));
        isUnknown(command.join());
        assertThat(leader.countRequestsTo(COMMAND)).isEqualTo(1);
        assertThat(follower.metricValue("freno_forwarded_requests_total.command.unknown"))
                .isEqualTo(1);
    }

    @Test
    void commandWithABrokenResponseIsSentOnceAndHasAnUnknownOutcome() throws Exception {
        for (String broken : List.of(
                CLOSE,
                "HTTP/1.1 200 OK\r\nX-Freno-Leading: old\r\nContent-Length: 10\r\n\r\n{" + CLOSE,
                "nonsense\r\n\r\n" + CLOSE,
                leading(200, "x".repeat(70_000)),
                ScriptedLeader.rawResponse(200, "", "{}"),
                ScriptedLeader.rawResponse(200, "X-Freno-Leading: true\r\n", "{}"),
                ScriptedLeader.leaderResponse("another", 200, "{}"))) {
            leader.requests.clear();
            leader.setScript(line -> broken);
            isUnknown(follower.get(COMMAND));
            assertThat(leader.countRequestsTo(COMMAND)).isEqualTo(1);
        }
    }

    /**
     * Regression: the error was "What answered at old:8087 is not the leader old:8087", with no hint where to send
     * commands.
     */
    @Test
    void commandExplainsWhereToSendItWhileTheOriginalFrenoLeads() throws Exception {
        leader.setScript(line -> ScriptedLeader.rawResponse(404, "", "{}"));
        assertThat(follower.get(COMMAND).body()).contains("is not a node of this freno", "send commands to it");
    }

    @Test
    void checkWithABrokenResponseFromTheLeaderIsNeverAllowed() throws Exception {
        for (String broken : List.of(
                CLOSE,
                "HTTP/1.1 200 OK\r\nX-Freno-Leading: old\r\nContent-Length: 10\r\n\r\n{" + CLOSE,
                "nonsense\r\n\r\n" + CLOSE,
                leading(200, "x".repeat(70_000)),
                ScriptedLeader.rawResponse(200, "", "{}"),
                ScriptedLeader.rawResponse(200, "X-Freno-Leading: true\r\n", "{}"),
                ScriptedLeader.leaderResponse("another", 200, "{}"))) {
            leader.requests.clear();
            leader.setScript(line -> broken);
            isNoLeader(requestAndAdvanceClock(CHECK, CHECK_LIMIT));
            leader.setScript(line -> leading(200, "{}"));
            assertThat(follower.get(CHECK).status()).isEqualTo(200);
        }
    }

    @Test
    void checkSucceedsAfterTheLeaderClosedAPooledConnection() throws Exception {
        for (int i = 0; i < 20; i++) {
            leader.setScript(line -> leading(200, "{}") + CLOSE);
            assertThat(follower.get(CHECK).status()).isEqualTo(200);
        }
    }

    @Test
    void forwardedCheckIsRetriedAfterOneBrokenConnection() throws Exception {
        leader.setScript(line -> leader.requests.size() == 1 ? CLOSE : leading(200, "{}"));
        assertThat(follower.get(CHECK).status()).isEqualTo(200);
        assertThat(leader.countRequestsTo(CHECK)).isEqualTo(2);
    }

    @Test
    void unreachableLeaderIsRetriedUntilTheTimeout() throws Exception {
        follower.group.leaderHttp = new InstanceKey("127.0.0.1", FreePorts.allocate());
        CompletableFuture<Response> check = follower.requestAsync("GET", CHECK);
        CompletableFuture<Response> command = follower.requestAsync("GET", COMMAND);
        follower.awaitPendingForwardedRequests(2);
        follower.moments.advance(CHECK_LIMIT);
        isNoLeader(check.join());
        isUnchanged(command.join());

        follower.group.leaderHttp = leader.address();
        assertThat(follower.get(CHECK).status()).isEqualTo(200);
    }

    /**
     * Regression: one failure was remembered until the next response, so an idle follower refused requests at once when
     * the leader crashed.
     */
    @Test
    void idleFollowerWaitsForANewLeaderDespiteAnEarlierFailure() throws Exception {
        leader.setScript(line -> NOT_LEADING);
        try (RawHttpClient client = new RawHttpClient(follower.port);
                TestNode successor = createNewLeader()) {
            failFor(client, CHECK_LIMIT);
            follower.moments.advance(Duration.ofMinutes(1));

            client.send(request(CHECK));
            leader.awaitRequests(3);
            follower.group.becomeFollowerOf("new", successor.address());
            assertThat(client.readResponse(false).status()).isEqualTo(200);
        }
    }

    @Test
    void persistentlyFailingLeaderIsTriedOnlyOncePerRequest() throws Exception {
        leader.setScript(line -> NOT_LEADING);
        try (RawHttpClient client = new RawHttpClient(follower.port)) {
            failFor(client, CHECK_LIMIT);
            failFor(client, PATIENCE.minus(CHECK_LIMIT));

            client.send(request(CHECK));
            isNoLeader(client.readResponse(false));
            client.send(request(COMMAND));
            isUnchanged(client.readResponse(false));
            assertThat(leader.countRequestsTo(COMMAND)).isEqualTo(1);
            assertThat(leader.countRequestsTo(CHECK))
                    .as("with one of the checks before that was on its way")
                    .isBetween(1L, 2L);
        }
    }

    /**
     * Sends one check that fails for the given time. Each event loop tracks the leader separately, so the test reuses
     * one connection.
     */
    private void failFor(RawHttpClient client, Duration passing) throws IOException {
        client.send(request(CHECK));
        leader.awaitRequests(2);
        follower.moments.advance(passing);
        isNoLeader(client.readResponse(false));
        leader.requests.clear();
    }

    private static String request(String target) {
        return "GET " + target + " HTTP/1.1\r\nHost: freno\r\n\r\n";
    }

    @Test
    void pendingCheckMovesToTheNewLeaderButAPendingCommandIsNotResent() throws Exception {
        leader.setScript(line -> SILENCE);
        CompletableFuture<Response> check = follower.requestAsync("GET", CHECK);
        CompletableFuture<Response> command = follower.requestAsync("GET", COMMAND);
        leader.awaitRequests(2);
        try (TestNode successor = createNewLeader()) {
            follower.group.becomeFollowerOf("new", successor.address());
            assertThat(check.join().status()).isEqualTo(200);
            assertThat(check.join().header("x-freno-leader")).isEqualTo("new");

            follower.moments.advance(Duration.ofMillis(199));
            follower.awaitPendingForwardedRequests(1);
            advanceClockUntilDone(command);
            isUnknown(command.join());
            assertThat(successor.get("/throttled-apps").body()).isEqualTo("{}\n");
            assertThat(leader.countRequestsTo(COMMAND)).isEqualTo(1);
        }
    }

    /**
     * Advances the clock until the response arrives. The event loop notices the leader change at an unknown time, and
     * then waits 200 ms.
     */
    private void advanceClockUntilDone(CompletableFuture<Response> answer) {
        Eventually.eventually(
                "done",
                Eventually.DEFAULT_TIMEOUT,
                () -> {
                    follower.moments.advance(Duration.ofMillis(50));
                    return answer.isDone();
                },
                done -> done);
    }

    @Test
    void commandAnsweredByTheOldLeaderAfterALeaderChangeReturnsThatResponse() throws Exception {
        CompletableFuture<Void> go = new CompletableFuture<>();
        leader.setScript(line -> {
            go.join();
            return leading(200, "{\"old\":1}");
        });
        CompletableFuture<Response> command = follower.requestAsync("GET", COMMAND);
        leader.awaitRequests(1);
        try (TestNode successor = createNewLeader()) {
            follower.group.becomeFollowerOf("new", successor.address());
            assertThat(follower.get("/check/app/mysql/ok").status()).isEqualTo(200);
            go.complete(null);
            assertThat(command.join().body()).isEqualTo("{\"old\":1}");
            assertThat(command.join().header("x-freno-leader")).isEqualTo("old");
        }
    }

    @Test
    void forwardingNodeAnswersItselfWhenItBecomesLeader() throws Exception {
        leader.setScript(line -> SILENCE);
        CompletableFuture<Response> check = follower.requestAsync("GET", "/check/app/mysql/ok");
        leader.awaitRequests(1);
        follower.group.leading = true;

        assertThat(check.join().status()).isEqualTo(200);
        assertThat(check.join().header("x-freno-leader")).isEmpty();
        assertThat(follower.metricValue("freno_forwarded_requests_total.check.done_here"))
                .isEqualTo(1);
        assertThat(follower.metricValue("check.app.mysql.ok.total")).isEqualTo(1);
    }

    @Test
    void requestsWaitForTheNextLeaderDuringALeaderChange() throws Exception {
        assertThat(follower.get(CHECK).status()).isEqualTo(200);
        follower.group.leader = null;
        CompletableFuture<Response> check = follower.requestAsync("HEAD", CHECK);
        CompletableFuture<Response> command = follower.requestAsync("GET", COMMAND);
        follower.awaitPendingForwardedRequests(2);
        follower.moments.advance(Duration.ofMillis(900));
        follower.group.leader = "old";

        assertThat(check.join().status()).isEqualTo(200);
        assertThat(command.join().status()).isEqualTo(200);
        assertThat(leader.countRequestsTo(COMMAND)).isEqualTo(1);
    }

    /**
     * Regression: a check that arrived just after the leader crashed was refused after one second, but an election
     * takes up to 1.1 s.
     */
    @Test
    void requestsWaitForTheNextLeaderDuringASlowElection() throws Exception {
        assertThat(follower.get(CHECK).status()).isEqualTo(200);
        follower.group.leader = null;
        CompletableFuture<Response> check = follower.requestAsync("GET", CHECK);
        CompletableFuture<Response> command = follower.requestAsync("GET", COMMAND);
        follower.awaitPendingForwardedRequests(2);
        follower.moments.advance(CHECK_LIMIT.minusMillis(1));
        follower.group.leader = "old";

        assertThat(check.join().status()).isEqualTo(200);
        assertThat(command.join().status()).isEqualTo(200);
    }

    /**
     * gh-ost times out after one second. With {@code --ignore-http-errors} it then keeps writing, based on the previous
     * response.
     */
    @Test
    void headCheckWithoutALeaderIsAnsweredBeforeGhOstTimesOut() throws Exception {
        assertThat(follower.get(CHECK).status()).isEqualTo(200);
        follower.group.leader = null;
        CompletableFuture<Response> check = follower.requestAsync("HEAD", CHECK);
        follower.awaitPendingForwardedRequests(1);
        follower.moments.advance(HEAD_LIMIT);
        assertThat(check.join().status()).isEqualTo(404);
    }

    @Test
    void waitingForALeaderEndsAfterATimeout() throws Exception {
        assertThat(follower.get(CHECK).status()).isEqualTo(200);
        follower.group.leader = null;
        CompletableFuture<Response> check = follower.requestAsync("GET", CHECK);
        CompletableFuture<Response> command = follower.requestAsync("GET", COMMAND);
        follower.awaitPendingForwardedRequests(2);
        follower.moments.advance(CHECK_LIMIT);
        isNoLeader(check.join());
        isUnchanged(command.join());

        follower.moments.advance(PATIENCE.minus(CHECK_LIMIT));
        isNoLeader(follower.get(CHECK));
        isUnchanged(follower.get(COMMAND));
    }

    private static TestNode createNewLeader() {
        TestNode successor = new TestNode();
        successor.group.serviceId = "new";
        return successor;
    }

    @Test
    void requestsRejectedByAFormerLeaderAreSentToTheNewLeader() throws Exception {
        leader.setScript(line -> NOT_LEADING);
        CompletableFuture<Response> check = follower.requestAsync("GET", CHECK);
        CompletableFuture<Response> command = follower.requestAsync("GET", COMMAND);
        leader.awaitRequests(4);
        try (TestNode successor = createNewLeader()) {
            follower.group.becomeFollowerOf("new", successor.address());
            assertThat(check.join().status()).isEqualTo(200);
            assertThat(command.join().status()).isEqualTo(200);
            assertThat(successor.get("/throttled-apps").body()).contains("\"a\"");
        }
    }

    @Test
    void requestsDuringAHandoverAreAnsweredByTheNewLeader() throws Exception {
        follower.group.becomeFollowerOf("127.0.0.1:10008", follower.address());
        follower.group.leading = true;
        assertThat(follower.get("/check/app/mysql/ok").status()).isEqualTo(200);
        follower.group.outcome = () -> {
            follower.group.handOverLeadership();
            return CompletableFuture.completedFuture(new CommandResult.NoLeader());
        };
        CompletableFuture<Response> command = follower.requestAsync("GET", COMMAND);
        follower.awaitPendingForwardedRequests(1);
        CompletableFuture<Response> check = follower.requestAsync("GET", "/check/app/mysql/ok");
        follower.awaitPendingForwardedRequests(2);
        try (TestNode successor = createNewLeader()) {
            follower.group.becomeFollowerOf("new", successor.address());
            assertThat(check.join().status()).isEqualTo(200);
            assertThat(check.join().header("x-freno-leader")).isEqualTo("new");
            assertThat(command.join().status()).isEqualTo(200);
            assertThat(successor.get("/throttled-apps").body()).contains("\"a\"");
        }
    }

    /** Sends a request while the leader hands over, and returns once the old leader has rejected the request. */
    private CompletableFuture<Response> requestDuringHandover(String method, String target) {
        follower.group.handoverEndNanos = follower.moments.now().nanos() + HANDOVER_LIMIT.toNanos();
        leader.setScript(line -> NOT_LEADING);
        CompletableFuture<Response> answer = follower.requestAsync(method, target);
        leader.awaitRequests(2);
        return answer;
    }

    /** Regression: a clean shutdown of the leader caused 404s if the election took longer than a check's timeout. */
    @ParameterizedTest
    @CsvSource({"HEAD,''", "GET,''", "GET,?wait=100ms", "GET,?wait=100ms&worker=w"})
    void checkWaitsForASlowHandover(String method, String query) {
        CompletableFuture<Response> check = requestDuringHandover(method, "/check/app/mysql/ok" + query);
        follower.moments.advance(HANDOVER_LIMIT);
        try (TestNode successor = createNewLeader()) {
            follower.group.becomeFollowerOf("new", successor.address());
            assertThat(check.join().status()).isEqualTo(200);
        }
    }

    @Test
    void checkIsRefusedIfOneHandoverFollowsAnother() {
        CompletableFuture<Response> check = requestDuringHandover("GET", CHECK);
        follower.group.handoverEndNanos = Long.MAX_VALUE;
        follower.moments.advance(HANDOVER_LIMIT.plus(CHECK_LIMIT));
        isNoLeader(check.join());
    }

    @Test
    void checkHasItsUsualTimeoutOnceTheHandoverHasEnded() {
        CompletableFuture<Response> check = requestDuringHandover("HEAD", CHECK);
        follower.group.handoverEndNanos = follower.moments.now().nanos();
        follower.moments.advance(HEAD_LIMIT);
        assertThat(check.join().status()).isEqualTo(404);
    }

    @Test
    void commandHasItsUsualTimeoutDuringAHandover() {
        CompletableFuture<Response> command = requestDuringHandover("GET", COMMAND);
        follower.moments.advance(CHECK_LIMIT);
        isUnchanged(command.join());
    }

    /** Regression: a response that was too old to pass on caused a 404, although there was time to ask again. */
    @Test
    void checkIsSentAgainAfterALateResponse() throws Exception {
        leader.setScript(line -> {
            leader.setScript(next -> leading(429, "{}"));
            follower.moments.advance(Duration.ofSeconds(1));
            return leading(200, "{}");
        });
        assertThat(follower.get(CHECK).status()).isEqualTo(429);
    }

    @Test
    void shutdownEndsForwardedRequestsInFlight() throws Exception {
        leader.setScript(line -> SILENCE);
        CompletableFuture<Response> check = follower.requestAsync("GET", CHECK);
        CompletableFuture<Response> command = follower.requestAsync("GET", COMMAND);
        leader.awaitRequests(2);

        TestNode.await(follower.api.close());

        follower.awaitPendingForwardedRequests(0);
        assertThat(check.handle((answer, failure) -> "ended").join()).isEqualTo("ended");
        assertThat(command.handle((answer, failure) -> "ended").join()).isEqualTo("ended");
        assertThat(leader.countRequestsTo(COMMAND)).isEqualTo(1);
    }
}
