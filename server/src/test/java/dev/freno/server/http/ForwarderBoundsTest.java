package dev.freno.server.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.server.VertxCleanup;
import dev.freno.server.access.Caller;
import dev.freno.server.config.AccessLevel;
import dev.freno.server.config.NodeConfig;
import dev.freno.server.counters.ForwardedRequestMeters;
import dev.freno.server.counters.ForwardedRequestMeters.ForwardedRequestKind;
import dev.freno.server.http.nodes.ForwardedRequest;
import dev.freno.server.http.nodes.ForwardingProtocol;
import dev.freno.server.http.nodes.LeaderForwarder;
import dev.freno.server.http.nodes.LeaderForwarder.ForwardingResult;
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
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the limits on requests and connections for forwarding to the leader, and forwarding during shutdown. */
class ForwarderBoundsTest {
    private final Vertx vertx = Vertx.vertx();
    private final Context loop = vertx.getOrCreateContext();
    private final FakeGroup group = new FakeGroup();
    private ScriptedLeader leader;
    private LeaderForwarder forwarder;

    @BeforeEach
    void start() throws Exception {
        leader = new ScriptedLeader(line -> ScriptedLeader.SILENCE);
        group.becomeFollowerOf("leader", leader.address());
        group.leader = null;
        forwarder = new LeaderForwarder(
                vertx,
                group,
                TestNode.config(NodeConfig.FollowerRequestMode.FORWARD),
                new ForwardingProtocol(group, List.of(), null, new ManualMoments()),
                new ManualMoments(),
                new ForwardedRequestMeters(),
                new LeaderForwarder.ForwardingLimits(2, 5, 3, 2));
        group.leader = "leader";
    }

    @AfterEach
    void stop() {
        forwarder.close();
        leader.close();
        VertxCleanup.close(vertx);
    }

    private <T> T onLoop(Supplier<T> work) {
        CompletableFuture<T> done = new CompletableFuture<>();
        loop.runOnContext(go -> done.complete(work.get()));
        return done.orTimeout(60, TimeUnit.SECONDS).join();
    }

    private List<Future<ForwardingResult>> pass(ForwardedRequestKind kind, int count) {
        return onLoop(() -> {
            List<Future<ForwardingResult>> passed = new ArrayList<>();
            for (int i = 0; i < count; i++) {
                passed.add(forwarder.forward(new ForwardedRequest(
                        kind == ForwardedRequestKind.COMMAND ? AccessLevel.OPERATE : AccessLevel.ASK,
                        HttpMethod.GET,
                        "/x",
                        List.of("127.0.0.1"),
                        Caller.anonymous(AccessLevel.OPERATE),
                        null,
                        Duration.ZERO,
                        () -> false)));
            }
            return passed;
        });
    }

    @Test
    void forwardingBeyondTheInFlightLimitFailsImmediately() {
        List<Future<ForwardingResult>> checks = pass(ForwardedRequestKind.CHECK, 6);
        List<Future<ForwardingResult>> commands = pass(ForwardedRequestKind.COMMAND, 4);

        assertThat(checks.getLast().result()).isEqualTo(new ForwardingResult.TooManyRequests());
        assertThat(commands.getLast().result()).isEqualTo(new ForwardingResult.TooManyRequests());
        assertThat(checks.subList(0, 5)).noneMatch(Future::isComplete);
        assertThat(commands.subList(0, 3)).noneMatch(Future::isComplete);
        leader.awaitRequests(4);
        assertThat(leader.connectionCount()).isEqualTo(4);
    }

    @Test
    void inFlightLimitAlsoAppliesWhileThereIsNoLeader() {
        pass(ForwardedRequestKind.CHECK, 1);
        group.leader = null;
        List<Future<ForwardingResult>> checks = pass(ForwardedRequestKind.CHECK, 5);
        assertThat(checks.getLast().result()).isEqualTo(new ForwardingResult.TooManyRequests());
        assertThat(checks.subList(0, 4)).noneMatch(Future::isComplete);
    }

    /** Regression: a node that had just started immediately refused the requests that a load balancer sent to it. */
    @Test
    void newlyStartedNodeWaitsForItsFirstLeaderBeforeForwarding() {
        group.leader = null;
        Future<ForwardingResult> check = pass(ForwardedRequestKind.CHECK, 1).getFirst();
        assertThat(check.isComplete()).isFalse();
        group.leader = "leader";
        leader.awaitRequests(1);
    }

    @Test
    void closedForwarderFailsPendingAndLaterRequests() {
        List<Future<ForwardingResult>> checks = pass(ForwardedRequestKind.CHECK, 5);
        List<Future<ForwardingResult>> commands = pass(ForwardedRequestKind.COMMAND, 3);
        leader.awaitRequests(4);

        forwarder.close();
        forwarder.close();

        checks.forEach(check -> assertThat(TestNode.await(check)).isEqualTo(new ForwardingResult.NoLeader()));
        commands.forEach(TestNode::await);
        assertThat(commands.subList(0, 2))
                .extracting(Future::result)
                .hasOnlyElementsOfType(ForwardingResult.OutcomeUnknown.class);
        assertThat(commands.getLast().result()).isEqualTo(new ForwardingResult.NoLeader());
        assertThat(pass(ForwardedRequestKind.COMMAND, 1).getFirst().result())
                .isEqualTo(new ForwardingResult.NoLeader());
    }
}
