package dev.freno.server.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.server.config.AccessLevel;
import dev.freno.server.config.AccessSettings;
import dev.freno.server.config.GroupSecret;
import dev.freno.server.events.Event;
import dev.freno.server.events.Event.RequestSender;
import dev.freno.server.http.RawHttpClient.Response;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests that nodes with a group secret accept only responses signed by their leader, even with a man in the middle. */
class SignedForwardingTest {
    private static final String LEADER = "leader.example:10008";
    private static final String CHECK = "/check/app/mysql/ok";
    private static final String REFUSED = "/check/app/mysql/over";
    private static final GroupSecret SECRET = secret(1);
    private static final GroupSecret OTHER = secret(2);
    private TestNode leader;
    private TestNode follower;

    private static GroupSecret secret(int seed) {
        byte[] bytes = new byte[GroupSecret.LENGTH];
        Arrays.fill(bytes, (byte) seed);
        return new GroupSecret(bytes);
    }

    @BeforeEach
    void start() {
        leader = leader(SECRET);
        follower = TestNode.createFollower(SECRET);
        follower.group.becomeFollowerOf(LEADER, leader.address());
    }

    private static TestNode leader(GroupSecret... secrets) {
        TestNode node = TestNode.withSecrets(secrets);
        node.group.serviceId = LEADER;
        node.group.leader = LEADER;
        return node;
    }

    @AfterEach
    void stop() {
        follower.close();
        leader.close();
    }

    private static void isNoLeader(Response answer) {
        assertThat(answer.status()).isEqualTo(404);
        assertThat(answer.body()).contains("NO_LEADER");
    }

    /**
     * Starts a man in the middle at the leader's address, which modifies requests and responses with the given
     * functions.
     */
    private ScriptedLeader between(UnaryOperator<List<String>> request, UnaryOperator<Response> answer)
            throws IOException {
        ScriptedLeader[] between = new ScriptedLeader[1];
        between[0] = new ScriptedLeader(line -> {
            List<String> head = request.apply(between[0].requests.getLast());
            return text(answer.apply(send(head)));
        });
        follower.group.becomeFollowerOf(LEADER, between[0].address());
        return between[0];
    }

    private Response send(List<String> head) {
        try (RawHttpClient client = new RawHttpClient(leader.port)) {
            return client.send(String.join("\r\n", head) + "\r\n\r\n")
                    .readResponse(head.getFirst().startsWith("HEAD"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String text(Response answer) {
        StringBuilder headers = new StringBuilder();
        answer.headers().forEach((name, value) -> {
            if (!name.equals("content-length")) {
                headers.append(name).append(": ").append(value).append("\r\n");
            }
        });
        return ScriptedLeader.rawResponse(answer.status(), headers.toString(), answer.body());
    }

    private static Response with(Response answer, String name, String value) {
        Map<String, String> headers = new TreeMap<>(answer.headers());
        headers.put(name, value);
        return new Response(answer.status(), headers, answer.body());
    }

    @Test
    void signedResponsesOfTheLeaderAreAccepted() throws Exception {
        for (String target : List.of(CHECK, REFUSED, "/check/a/mysql/missing", "/throttle-app/b%C3%A9?reason=%22")) {
            Response direct = leader.get(target);
            Response passed = follower.get(target);
            assertThat(passed.status()).describedAs(target).isEqualTo(direct.status());
            assertThat(passed.body()).isEqualTo(direct.body());
            assertThat(passed.header("x-freno-leader")).isEqualTo(LEADER);
            assertThat(passed.header("x-freno-proof")).isEmpty();
            assertThat(follower.head(target).status()).isEqualTo(direct.status());
        }
        try (ScriptedLeader honest = between(head -> head, answer -> answer)) {
            assertThat(follower.get(CHECK).status()).isEqualTo(200);
            assertThat(honest.requests).hasSize(1);
        }
    }

    @Test
    void requestOfMaximumSizeStillHasRoomForItsSignature() throws Exception {
        assertThat(follower.get(CHECK + "?" + "x".repeat(8_150), "X-Forwarded-For: " + "1".repeat(11_900))
                        .status())
                .isEqualTo(200);
    }

    /** Regression: any server at the leader's address could produce a 200 by sending the leader's name. */
    @Test
    void impostorAtTheLeadersAddressCannotProduceA200() throws Exception {
        try (ScriptedLeader liar = new ScriptedLeader(line -> ScriptedLeader.leaderResponse(LEADER, 200, "{}"))) {
            follower.group.becomeFollowerOf(LEADER, liar.address());
            isNoLeader(follower.get(CHECK));
            assertThat(follower.head(CHECK).status()).isEqualTo(404);
            Response command = follower.get("/throttle-app/a");
            assertThat(command.status()).isEqualTo(503);
            assertThat(command.body()).contains("Outcome unknown").contains("does not prove by GroupSecret");
            assertThat(liar.requests).isNotEmpty();
        }
        try (TestNode stranger = leader(OTHER)) {
            follower.group.becomeFollowerOf(LEADER, stranger.address());
            isNoLeader(follower.get(CHECK));
        }
    }

    @Test
    void tamperedResponseIsRejected() throws Exception {
        for (UnaryOperator<Response> change : List.<UnaryOperator<Response>>of(
                answer -> new Response(200, answer.headers(), answer.body()),
                answer -> new Response(answer.status(), answer.headers(), "{}"),
                answer -> with(answer, "content-type", "text/html"),
                answer -> with(answer, "x-freno-leading", "false"),
                answer -> with(answer, "x-freno-proof", ""),
                answer -> with(answer, "x-freno-proof", "x".repeat(43)))) {
            try (ScriptedLeader between = between(head -> head, change)) {
                isNoLeader(follower.get(REFUSED));
                assertThat(between.requests).isNotEmpty();
            }
        }
    }

    @Test
    void tamperedCheckRequestYieldsNoLeader() throws Exception {
        UnaryOperator<List<String>> asksOther =
                head -> head.stream().map(line -> line.replace("/over", "/ok")).toList();
        try (ScriptedLeader between = between(asksOther, answer -> answer)) {
            isNoLeader(follower.get(REFUSED));
            assertThat(between.requests).isNotEmpty();
        }
    }

    @Test
    void replayedResponseIsRejected() throws Exception {
        List<Response> seen = new CopyOnWriteArrayList<>();
        UnaryOperator<Response> first = answer -> {
            seen.add(answer);
            return seen.getFirst();
        };
        try (ScriptedLeader between = between(head -> head, first)) {
            assertThat(follower.get(CHECK).status()).isEqualTo(200);
            isNoLeader(follower.get(CHECK));
            assertThat(between.requests).hasSize(2);
        }
    }

    /** Returns a forwarded command as an eavesdropper would capture it. */
    private List<String> seenCommand(String target) throws Exception {
        try (ScriptedLeader between = between(head -> head, answer -> answer)) {
            assertThat(follower.get(target).status()).isEqualTo(200);
            return between.requests.getLast();
        }
    }

    private static List<String> with(List<String> head, String from, String to) {
        List<String> changed = head.stream().map(line -> line.replace(from, to)).toList();
        assertThat(changed).isNotEqualTo(head);
        return changed;
    }

    /** Regression: a client could bypass the login for commands by merely claiming to be a node. */
    @Test
    void forwardedCommandBypassesTheLeadersLoginOnlyIfSignedAndNotReplayed() throws Exception {
        leader.access.applySettings(AccessSettings.withAnonymousLevel(AccessLevel.ASK));
        assertThat(follower.get("/throttle-app/a").status()).isEqualTo(200);
        assertThat(leader.get("/throttled-apps").status()).isEqualTo(401);
        assertThat(leader.get("/throttle-app/b", "X-Freno-Forwarded-By: 127.0.0.1:10008")
                        .status())
                .isEqualTo(401);

        List<String> seen = seenCommand("/throttle-app/c");
        assertThat(send(seen).status()).describedAs("sent again").isEqualTo(401);
    }

    /** Otherwise a client could attribute its command to another address through X-Forwarded-For. */
    @Test
    void forwardedCommandIsAttributedToTheAddressThatTheFollowerSaw() throws Exception {
        follower.get("/throttle-app/a", "X-Forwarded-For: 1.1.1.1");
        assertThat(leader.publishedEvents)
                .singleElement()
                .isInstanceOfSatisfying(
                        Event.RuleCommandHandled.class,
                        told -> assertThat(told.sender()).isEqualTo(new RequestSender(null, "127.0.0.1", "127.0.0.1")));
    }

    @Test
    void tamperedCommandIsRefused() throws Exception {
        leader.access.applySettings(AccessSettings.withAnonymousLevel(AccessLevel.ASK));
        for (UnaryOperator<List<String>> change : List.<UnaryOperator<List<String>>>of(
                head -> with(head, "/throttle", "/unthrottle"),
                head -> with(head, "GET", "HEAD"),
                head -> with(head, "OPERATE", "ADMINISTER"),
                head -> with(head, "for: 127.0.0.1", "for: 10.0.0.1"),
                head -> with(head, "by: 127", "by: 128"),
                head -> with(head, "proof: 1", "proof: 2"))) {
            try (ScriptedLeader between = between(change, answer -> answer)) {
                assertThat(follower.get("/throttle-app/a").status()).isIn(401, 503);
                assertThat(between.requests).hasSize(1);
            }
        }
        leader.access.applySettings(AccessSettings.DEFAULT);
        assertThat(leader.get("/throttled-apps").body()).isEqualTo("{}\n");
    }

    /** Regression: the client got the error for a missing login, and only the leader's log mentioned the clock skew. */
    @Test
    void forwardedCommandWithClockSkewIsRefusedWithAnExplanation() throws Exception {
        leader.access.applySettings(AccessSettings.withAnonymousLevel(AccessLevel.ASK));
        follower.moments.advance(Duration.ofSeconds(10));
        assertThat(follower.get("/throttle-app/a").status()).isEqualTo(200);
        follower.moments.advance(Duration.ofMillis(1));
        clocksDiffer(follower.get("/throttle-app/a"), 10);
        leader.moments.advance(Duration.ofSeconds(21));
        clocksDiffer(follower.get("/throttle-app/a"), 10);
        assertThat(follower.get(CHECK).body())
                .describedAs("a check needs no clock")
                .contains("STALE");
    }

    private static void clocksDiffer(Response answer, int seconds) {
        assertThat(answer.status()).isEqualTo(503);
        assertThat(answer.body()).contains("Nothing has changed: the clock of", "differ by " + seconds + " s");
    }

    @Test
    void clockSkewDoesNotBlockACommandThatNeedsNoLogin() throws Exception {
        follower.moments.advance(Duration.ofMinutes(2));
        assertThat(follower.get("/throttle-app/a").status()).isEqualTo(200);
    }

    @Test
    void signedForwardedCheckNeedsNoLoginAtTheLeader() throws Exception {
        leader.access.applySettings(AccessSettings.withAnonymousLevel(AccessLevel.OPEN));
        assertThat(leader.get(CHECK).status()).isEqualTo(401);
        assertThat(follower.get(CHECK).status()).isEqualTo(200);
        assertThat(follower.head(REFUSED).status()).isEqualTo(429);
    }

    @Test
    void forwardingWorksAtEveryStageOfASecretRotation() throws Exception {
        for (List<GroupSecret[]> pair : List.of(
                List.of(both(SECRET, OTHER), both(SECRET)),
                List.of(both(SECRET), both(SECRET, OTHER)),
                List.of(both(OTHER, SECRET), both(SECRET, OTHER)),
                List.of(both(OTHER), both(SECRET, OTHER)),
                List.of(both(SECRET, OTHER), both(OTHER)))) {
            try (TestNode leads = leader(pair.getFirst());
                    TestNode follows = TestNode.createFollower(pair.getLast())) {
                follows.group.becomeFollowerOf(LEADER, leads.address());
                assertThat(follows.get(CHECK).status()).isEqualTo(200);
                assertThat(follows.get("/throttle-app/a").status()).isEqualTo(200);
            }
        }
    }

    private static GroupSecret[] both(GroupSecret... secrets) {
        return secrets;
    }
}
