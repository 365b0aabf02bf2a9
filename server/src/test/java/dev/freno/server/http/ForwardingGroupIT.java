package dev.freno.server.http;

import static dev.freno.lab.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.rules.RuleCommand;
import dev.freno.core.rules.Rules;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.time.Moment;
import dev.freno.core.time.TimeSource;
import dev.freno.lab.Eventually;
import dev.freno.lab.FreePorts;
import dev.freno.server.access.Caller;
import dev.freno.server.config.AccessLevel;
import dev.freno.server.config.GroupSecret;
import dev.freno.server.config.NodeConfig;
import dev.freno.server.config.NodeGroupSettings;
import dev.freno.server.group.CommandResult;
import dev.freno.server.group.Group;
import dev.freno.server.group.GroupListener;
import dev.freno.server.group.GroupStartException;
import dev.freno.server.group.GroupStatus;
import dev.freno.server.group.MemberStatus;
import dev.freno.server.group.raft.RaftGroup;
import dev.freno.server.http.RawHttpClient.Response;
import dev.freno.server.http.nodes.ForwardedRequest;
import dev.freno.server.http.nodes.ForwardingProtocol;
import dev.freno.server.http.nodes.PeerQueryClient;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpMethod;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests forwarding in a raft group of three nodes with a secret: every node returns the leader's response, also after a
 * leader change.
 */
@Tag("slow")
class ForwardingGroupIT {
    private static final TimeSource CLOCK = () -> new Moment(System.nanoTime(), System.currentTimeMillis());

    private static final GroupSecret SECRET = new GroupSecret(new byte[GroupSecret.LENGTH]);

    @TempDir
    private Path directory;

    private final Map<String, InstanceKey> announced = new ConcurrentHashMap<>();
    private final List<RaftNode> nodes = new ArrayList<>();

    /** A raft group with the HTTP addresses of its members. */
    private record Announced(RaftGroup raft, Map<String, InstanceKey> addresses) implements Group {
        @Override
        public boolean isLeader() {
            return raft.isLeader();
        }

        @Override
        public Rules rules() {
            return raft.rules();
        }

        @Override
        public CompletionStage<CommandResult> submitCommand(RuleCommand command) {
            return raft.submitCommand(command);
        }

        @Override
        public GroupStatus status() {
            GroupStatus status = raft.status();
            String leader = status.leader();
            return new GroupStatus(
                    status.serviceId(),
                    status.state(),
                    leader,
                    leader == null ? null : addresses.get(leader),
                    status.leading(),
                    status.healthy(),
                    status.forced(),
                    status.services());
        }

        @Override
        public List<MemberStatus> members() {
            return raft.members().stream()
                    .map(member -> new MemberStatus(
                            member.name(),
                            addresses.get(member.name()),
                            member.self(),
                            member.isLeader(),
                            member.reachable(),
                            member.entriesBehind(),
                            member.sinceLastResponse()))
                    .toList();
        }

        @Override
        public void handOverLeadership() {
            raft.handOverLeadership();
        }

        @Override
        public void close() {
            raft.close();
        }
    }

    private record RaftNode(Announced group, TestNode http) {
        Response get(String target) {
            try {
                return http.get(target);
            } catch (IOException e) {
                throw new java.io.UncheckedIOException(e);
            }
        }

        void close() {
            group.close();
            http.close();
        }
    }

    @BeforeEach
    void open() throws Exception {
        List<String> addresses = List.of(address(), address(), address());
        for (String address : addresses) {
            nodes.add(open(address, addresses));
        }
    }

    private static String address() {
        return "127.0.0.1:" + FreePorts.allocate();
    }

    private RaftNode open(String address, List<String> addresses) throws GroupStartException {
        NodeGroupSettings.Raft settings =
                new NodeGroupSettings.Raft(address, addresses, directory.resolve("data" + nodes.size()), false);
        Announced group = new Announced(
                RaftGroup.open(
                        settings, null, new IgnoringListener(), CLOCK, why -> System.out.println("died: " + why)),
                announced);
        TestNode http =
                new TestNode(HttpLimits.DEFAULT, 60, NodeConfig.FollowerRequestMode.FORWARD, group, CLOCK, SECRET);
        announced.put(address, http.address());
        return new RaftNode(group, http);
    }

    private static final class IgnoringListener implements GroupListener {
        @Override
        public void leadershipChanged(boolean leading) {}

        @Override
        public void rulesChanged(Rules rules) {}
    }

    @AfterEach
    void close() {
        nodes.forEach(RaftNode::close);
    }

    private RaftNode leader() {
        return eventually(
                        "one leads",
                        Eventually.DEFAULT_TIMEOUT,
                        () -> nodes.stream()
                                .filter(node -> node.group().isLeader())
                                .toList(),
                        leading -> leading.size() == 1)
                .getFirst();
    }

    private RaftNode follower() {
        RaftNode leader = leader();
        return nodes.stream().filter(node -> !node.equals(leader)).findFirst().orElseThrow();
    }

    private void awaitAnswers() {
        leader();
        for (RaftNode node : nodes) {
            eventually("a check", () -> status(node, "/check/app/mysql/ok") == 200);
        }
    }

    /** Returns the response of a leader, and retries, because on a busy machine the group may briefly have none. */
    private static Response answer(RaftNode node, String target) {
        return eventually(
                "an answer to " + target,
                Eventually.DEFAULT_TIMEOUT,
                () -> node.get(target),
                answer -> answer.status() != 404 && answer.status() != 503);
    }

    private static int status(RaftNode node, String target) {
        return answer(node, target).status();
    }

    /** Regression: the app {@code Billing} bypassed a throttle of {@code billing}. */
    @Test
    void throttleSentToAnyNodeAppliesImmediatelyOnAllNodesRegardlessOfCase() {
        awaitAnswers();
        for (RaftNode asked : nodes) {
            String app = "app" + nodes.indexOf(asked);
            String otherwise = "App" + nodes.indexOf(asked);
            boolean ledBefore = asked.group().isLeader();
            Response done = answer(asked, "/throttle-app/" + otherwise);
            assertThat(done.status()).describedAs(done.body()).isEqualTo(200);
            assertThat(done.header("x-freno-leader").isEmpty())
                    .as("whether the node itself led, which may have changed meanwhile")
                    .isIn(ledBefore, asked.group().isLeader());
            for (RaftNode other : nodes) {
                assertThat(status(other, "/check/" + app + "/mysql/ok")).isEqualTo(417);
            }
            assertThat(status(follower(), "/unthrottle-app/" + app)).isEqualTo(200);
            assertThat(status(asked, "/check/" + otherwise + "/mysql/ok")).isEqualTo(200);
        }
    }

    private static List<PeerQueryClient.PeerReply> queryOtherNodes(RaftNode node) {
        Vertx vertx = node.http().vertx;
        ForwardedRequest question = new ForwardedRequest(
                AccessLevel.OBSERVE,
                HttpMethod.GET,
                "/group",
                List.of(),
                Caller.anonymous(AccessLevel.OBSERVE),
                null,
                Duration.ZERO,
                () -> false);
        Promise<List<PeerQueryClient.PeerReply>> answers = Promise.promise();
        vertx.getOrCreateContext().runOnContext(go -> {
            PeerQueryClient others = new PeerQueryClient(
                    vertx,
                    node.group(),
                    new ForwardingProtocol(node.group(), List.of(SECRET), null, CLOCK),
                    PeerQueryClient.PeerQueryLimits.DEFAULT);
            others.queryNodes(question, member -> true).onComplete(answers).onComplete(told -> others.close());
        });
        return TestNode.await(answers.future());
    }

    private static long countReplies(RaftNode asking) {
        return queryOtherNodes(asking).stream()
                .filter(PeerQueryClient.PeerReply.Answered.class::isInstance)
                .count();
    }

    @Test
    void everyNodeCanQueryAllOtherRunningNodes() {
        awaitAnswers();
        for (RaftNode asking : nodes) {
            eventually("both answer", Eventually.DEFAULT_TIMEOUT, () -> countReplies(asking), count -> count == 2);
        }
        nodes.removeFirst().close();
        for (RaftNode asking : nodes) {
            eventually("one answers", Eventually.DEFAULT_TIMEOUT, () -> countReplies(asking), count -> count == 1);
            assertThat(queryOtherNodes(asking)).hasSize(2);
        }
    }

    /** Reads the event stream until it names a leader different from {@code other}, and returns that leader. */
    private static String nextLeader(ServerSentEventClient client, String other) throws IOException {
        String leader = other;
        while (leader.equals(other) || leader.isEmpty()) {
            leader = client.nextMessageWithKey("Leader").data().path("Leader").asString("");
        }
        return leader;
    }

    @Test
    @Timeout(300)
    void eventStreamOfAFollowerShowsTheLeadersDataAndSurvivesItsFailure() throws Exception {
        awaitAnswers();
        RaftNode asked = follower();
        try (ServerSentEventClient client = new ServerSentEventClient(asked.http().port)) {
            do { // repeated, because a new leader has not seen the earlier check
                assertThat(status(asked, "/check/gh-ost/mysql/over")).isEqualTo(429);
            } while (!client.nextMessageWithKey("Stores")
                    .data()
                    .path("Stores")
                    .toString()
                    .contains("\"Waiting\":[\"gh-ost\"]"));
        }
        awaitEvents(asked, "\"More\":false,\"Missing\":[]}\n");

        RaftNode survivor = follower();
        try (ServerSentEventClient client = new ServerSentEventClient(survivor.http().port)) {
            String name = nextLeader(client, "");
            RaftNode leader = nodes.stream()
                    .filter(node -> node.group().status().serviceId().equals(name))
                    .findFirst()
                    .orElseThrow();
            nodes.remove(leader);
            leader.close();
            assertThat(nextLeader(client, name)).isNotEqualTo(name);
            awaitEvents(survivor, "\"Missing\":[{\"Node\":\"" + name + "\"");
        }
    }

    private static void awaitEvents(RaftNode asked, String part) {
        eventually(
                "events", Eventually.DEFAULT_TIMEOUT, () -> asked.get("/events").body(), body -> body.contains(part));
    }

    @Test
    void remainingNodesServeChecksAndCommandsAfterTheLeaderStops() {
        awaitAnswers();
        RaftNode old = leader();
        assertThat(status(old, "/throttle-app/held")).isEqualTo(200);
        nodes.remove(old);
        old.close();

        RaftNode asked = nodes.getFirst();
        Eventually.awaitWithInvariant(
                "a check",
                () -> asked.get("/check/app/mysql/ok").status() == 200,
                () -> assertThat(asked.get("/check/held/mysql/ok").status()).isIn(404, 417));
        awaitAnswers();
        for (RaftNode node : nodes) {
            assertThat(status(node, "/check/held/mysql/ok")).isEqualTo(417);
            assertThat(status(node, "/unthrottle-app/held")).isEqualTo(200);
            assertThat(status(node, "/check/held/mysql/ok")).isEqualTo(200);
            assertThat(status(node, "/throttle-app/held")).isEqualTo(200);
        }
    }
}
