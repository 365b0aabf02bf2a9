package dev.freno.server.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.store.InstanceKey;
import dev.freno.lab.FreePorts;
import dev.freno.server.VertxCleanup;
import dev.freno.server.access.Caller;
import dev.freno.server.config.AccessLevel;
import dev.freno.server.config.AccessSettings;
import dev.freno.server.config.GroupSecret;
import dev.freno.server.group.MemberStatus;
import dev.freno.server.http.nodes.ForwardedRequest;
import dev.freno.server.http.nodes.ForwardingProtocol;
import dev.freno.server.http.nodes.PeerQueryClient;
import dev.freno.server.http.nodes.PeerQueryClient.PeerQueryLimits;
import dev.freno.server.http.nodes.PeerQueryClient.PeerReply;
import dev.freno.server.http.nodes.PeerQueryClient.PeerReply.Answered;
import dev.freno.server.http.nodes.PeerQueryClient.PeerReply.Failed;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpMethod;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests queries that one node sends to all other nodes of its group. */
class PeerQueryClientTest {
    private static final GroupSecret SECRET = new GroupSecret(new byte[GroupSecret.LENGTH]);
    private static final Duration TIMEOUT = Duration.ofSeconds(4);
    private static final PeerQueryLimits LARGE = new PeerQueryLimits(1 << 20, 8 << 20, 100, TIMEOUT);
    private static final PeerQueryLimits SMALL = new PeerQueryLimits(1000, 1500, 3, TIMEOUT);

    private final Vertx vertx = Vertx.vertx();
    private final Context loop = vertx.getOrCreateContext();
    private final FakeGroup group = new FakeGroup();
    private final List<AutoCloseable> running = new ArrayList<>();

    @BeforeEach
    void join() {
        group.serviceId = "asks:1";
        group.members = List.of(member("asks:1", null, true));
    }

    @AfterEach
    void stop() throws Exception {
        for (AutoCloseable part : running) {
            part.close();
        }
        VertxCleanup.close(vertx);
    }

    private static MemberStatus member(String name, @Nullable InstanceKey http, boolean self) {
        return new MemberStatus(name, http, self, false, null, null, null);
    }

    private void add(String name, @Nullable InstanceKey http) {
        List<MemberStatus> members = new ArrayList<>(group.members);
        members.add(member(name, http, false));
        group.members = members;
    }

    private TestNode node(String name, boolean leads, GroupSecret... secrets) {
        TestNode node = TestNode.withSecrets(secrets);
        running.add(node);
        node.group.serviceId = name;
        node.group.leading = leads;
        node.group.members = List.of(member(name, null, true));
        add(name, node.address());
        return node;
    }

    /** Adds a member at whose address a scripted server listens instead of a node. */
    private ScriptedLeader other(String name, String answer) throws Exception {
        ScriptedLeader other = new ScriptedLeader(line -> answer);
        running.add(other);
        add(name, other.address());
        return other;
    }

    private static String responseOf(String name, String body) {
        return ScriptedLeader.leaderResponse("node " + name, 200, body);
    }

    private <T> T onLoop(Supplier<Future<T>> work) {
        CompletableFuture<T> done = new CompletableFuture<>();
        loop.runOnContext(go -> work.get().onComplete(done::complete, done::completeExceptionally));
        return done.orTimeout(60, TimeUnit.SECONDS).join();
    }

    private PeerQueryClient others(PeerQueryLimits limits, GroupSecret... secrets) {
        return onLoop(() -> Future.succeededFuture(new PeerQueryClient(
                vertx, group, new ForwardingProtocol(group, List.of(secrets), null, new ManualMoments()), limits)));
    }

    private static ForwardedRequest groupRequest() {
        return new ForwardedRequest(
                AccessLevel.OBSERVE,
                HttpMethod.GET,
                "/group",
                List.of("127.0.0.1"),
                Caller.anonymous(AccessLevel.OBSERVE),
                null,
                Duration.ZERO,
                () -> false);
    }

    private List<PeerReply> queryOtherNodes(GroupSecret... secrets) {
        PeerQueryClient others = others(LARGE, secrets);
        return onLoop(() -> others.queryNodes(groupRequest(), member -> true));
    }

    private static void assertFailed(PeerReply answer, String why) {
        assertThat(answer)
                .isInstanceOfSatisfying(
                        Failed.class, silent -> assertThat(silent.why()).contains(why));
    }

    private static void assertAnswered(PeerReply answer, String body) {
        assertThat(answer)
                .isInstanceOfSatisfying(
                        Answered.class,
                        told -> assertThat(told.body().toString()).isEqualTo(body));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void queryReachesLeaderAndFollowerAlike(boolean secret) throws Exception {
        GroupSecret[] secrets = secret ? new GroupSecret[] {SECRET} : new GroupSecret[0];
        TestNode leader = node("leads:1", true, secrets);
        TestNode follower = node("follows:1", false, secrets);
        List<PeerReply> answers = queryOtherNodes(secrets);
        assertThat(answers).extracting(answer -> answer.member().name()).containsExactly("leads:1", "follows:1");
        assertAnswered(answers.getFirst(), leader.get("/group").body());
        assertAnswered(answers.getLast(), follower.get("/group").body());
    }

    @Test
    void queryInASingleNodeGroupReturnsNoReplies() {
        assertThat(queryOtherNodes()).isEmpty();
    }

    @Test
    void hungOrUnreachableNodeIsReportedAsFailed() throws Exception {
        other("hangs:1", ScriptedLeader.SILENCE);
        add("dead:1", new InstanceKey("127.0.0.1", FreePorts.allocate()));
        add("unknown:1", null);
        TestNode well = node("well:1", false);
        List<PeerReply> answers = queryOtherNodes();
        assertFailed(answers.getFirst(), "does not answer");
        assertFailed(answers.get(1), "refused");
        assertFailed(answers.get(2), "has not reported");
        assertAnswered(answers.getLast(), well.get("/group").body());
    }

    /** Regression: each history query took a second for as long as one machine was down. */
    @Test
    void memberKnownToBeDownIsNotQueried() throws Exception {
        ScriptedLeader hangs = other("down:1", ScriptedLeader.SILENCE);
        group.members = List.of(new MemberStatus("down:1", hangs.address(), false, false, false, null, null));
        assertFailed(queryOtherNodes().getFirst(), "does not answer the group");
        assertThat(hangs.requests).isEmpty();
    }

    @Test
    void nodeThatRequiresALoginAnswersOnlyPeersWithTheSecret() throws Exception {
        TestNode node = node("a:1", false, SECRET);
        node.access.applySettings(AccessSettings.withAnonymousLevel(AccessLevel.ASK));
        assertThat(node.get("/group").status()).isEqualTo(401);
        assertThat(queryOtherNodes(SECRET)).singleElement().isInstanceOf(Answered.class);
        assertFailed(queryOtherNodes().getFirst(), "status 401");
    }

    /** Otherwise, if two nodes announced the same address, one node's reply would count twice or for the wrong node. */
    @Test
    void replyFromTheWrongNodeIsRejected() throws Exception {
        TestNode node = node("a:1", false, SECRET);
        add("b:1", node.address());
        assertFailed(queryOtherNodes().getLast(), "is not the node that answers at");
        assertFailed(queryOtherNodes(SECRET).getLast(), "is not the node that answers at");
    }

    @Test
    void unsignedReplyIsRejectedWhenASecretIsConfigured() throws Exception {
        other("a:1", responseOf("a:1", "{}"));
        assertAnswered(queryOtherNodes().getFirst(), "{}");
        assertFailed(queryOtherNodes(SECRET).getFirst(), "does not prove");
    }

    @Test
    void tooLargeReplyIsRejected() throws Exception {
        other("a:1", responseOf("a:1", "x".repeat(1000)));
        other("b:1", responseOf("b:1", "x".repeat(1001)));
        PeerQueryClient others = others(SMALL);
        for (int round = 0; round < 3; round++) {
            List<PeerReply> answers = onLoop(() -> others.queryNodes(groupRequest(), member -> true));
            assertAnswered(answers.getFirst(), "x".repeat(1000));
            assertThat(answers.getLast()).isInstanceOf(Failed.class);
        }
    }

    @Test
    void totalSizeOfConcurrentRepliesIsLimited() throws Exception {
        other("a:1", responseOf("a:1", "x".repeat(900)));
        other("b:1", responseOf("b:1", "x".repeat(900)));
        PeerQueryClient others = others(SMALL);
        for (int round = 0; round < 3; round++) {
            List<PeerReply> answers = onLoop(() -> others.queryNodes(groupRequest(), member -> true));
            assertThat(answers).filteredOn(Answered.class::isInstance).hasSize(1);
            assertThat(answers)
                    .filteredOn(Failed.class::isInstance)
                    .singleElement()
                    .satisfies(silent -> assertFailed(silent, "too many large responses"));
        }
    }

    @Test
    void queriesBeyondTheInFlightLimitAreNotSent() throws Exception {
        ScriptedLeader hangs = other("a:1", ScriptedLeader.SILENCE);
        for (int i = 0; i < 3; i++) {
            add("b:" + (i + 1), hangs.address());
        }
        PeerQueryClient others = others(SMALL);
        for (int round = 0; round < 2; round++) {
            List<PeerReply> answers = onLoop(() -> others.queryNodes(groupRequest(), member -> true));
            answers.subList(0, 3).forEach(answer -> assertFailed(answer, "does not answer"));
            assertFailed(answers.getLast(), "too many requests");
        }
        assertThat(hangs.requests).hasSize(6);
    }
}
