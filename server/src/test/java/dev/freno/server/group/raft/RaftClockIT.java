package dev.freno.server.group.raft;

import static dev.freno.lab.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.rules.Expiry;
import dev.freno.core.rules.RuleCommand;
import dev.freno.core.rules.RuleOrigin;
import dev.freno.core.rules.Rules;
import dev.freno.core.rules.Throttle;
import dev.freno.core.time.Moment;
import dev.freno.core.time.TimeSource;
import dev.freno.server.group.CommandResult;
import dev.freno.server.group.MovableMoments;
import dev.freno.server.group.RaftPeerState;
import dev.freno.server.group.RecordingGroupListener;
import dev.freno.server.group.raft.ratis.RaftPeerClient;
import dev.freno.server.group.raft.ratis.RaftTuning;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Regression: a leader whose clock was ahead for some seconds permanently deleted throttles on all nodes. */
@Tag("slow")
final class RaftClockIT {
    private final AtomicLong passedMillis = new AtomicLong();
    private final AtomicLong aheadMillis = new AtomicLong();
    private final TimeSource moments = () -> new Moment(
            System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(passedMillis.get()),
            System.currentTimeMillis() + passedMillis.get() + aheadMillis.get());
    private final RecordingGroupListener listener = new RecordingGroupListener();

    @TempDir
    private Path directory;

    private RaftGroup group;

    @BeforeEach
    void open() throws Exception {
        group = new SingleNodeRaftFixture(directory).open(SingleNodeRaftFixture.FAST, listener, moments, false);
        eventually("the node leads", group::isLeader);
    }

    @AfterEach
    void close() {
        group.close();
    }

    private RuleCommand throttle(String app, long minutes) {
        long now = moments.now().epochMillis();
        Expiry end = Expiry.afterMinutes(now, minutes);
        return new RuleCommand.ThrottleApp(app, null, 1.0, end, end, RuleOrigin.ofTimestampOnly(now));
    }

    private CommandResult submit(RuleCommand command) throws Exception {
        return group.submitCommand(command).toCompletableFuture().get(60, TimeUnit.SECONDS);
    }

    private static void awaitCommitted(List<CompletableFuture<CommandResult>> all) throws Exception {
        for (CompletableFuture<CommandResult> each : all) {
            assertThat(each.get(60, TimeUnit.SECONDS)).isEqualTo(new CommandResult.Committed());
        }
        all.clear();
    }

    private void awaitThrottles(String... apps) {
        for (String where : List.of("the group", "the listener")) {
            eventually(where + " has " + List.of(apps), () -> {
                Rules rules = where.equals("the group") ? group.rules() : listener.latestRules();
                return rules.throttles().stream().map(Throttle::app).toList().equals(List.of(apps));
            });
        }
    }

    @Test
    void rulesReturnAfterAWrongClockIsCorrected() throws Exception {
        submit(throttle("job", 60));

        for (Duration ahead : List.of(Duration.ofHours(2), Duration.ofDays(3650), Duration.ofDays(-3650))) {
            aheadMillis.set(ahead.toMillis());
            if (ahead.isPositive()) {
                awaitThrottles();
            }
            submit(throttle("meanwhile", 0)); // any removal of expired rules precedes this command in the log
            submit(new RuleCommand.UnthrottleApp("meanwhile", null, RuleOrigin.ofTimestampOnly(0)));
            aheadMillis.set(0);

            awaitThrottles("job");
        }
    }

    @Test
    void rulesSurviveARestartWithAWrongClock() throws Exception {
        submit(throttle("job", 60));
        group.close();
        aheadMillis.set(Duration.ofDays(3650).toMillis());
        open();
        group.queryStateMachine(RaftPeerClient.RULES).get();
        assertThat(group.rules()).isEqualTo(Rules.NONE);

        aheadMillis.set(0);

        awaitThrottles("job");
    }

    @Test
    void rulesArePurgedADayAfterTheyExpire() throws Exception {
        submit(throttle("job", 60));
        passedMillis.set(Duration.ofHours(24).toMillis());
        awaitThrottles();
        assertThat(group.queryStateMachine(RaftPeerClient.RULES).get()).contains("job");

        passedMillis.set(Duration.ofHours(26).toMillis());

        eventually(
                "it is stored no more",
                () -> !group.queryStateMachine(RaftPeerClient.RULES).get().contains("job"));
    }

    /**
     * Regression: before the node detected the clock jump, the heartbeat entry of an idle group deleted the rules as
     * expired.
     */
    @Test
    void rulesSurviveAHeartbeatEntryWrittenWithAWrongClock() throws Exception {
        Duration never = Duration.ofHours(1);
        RaftTuning tuning = new RaftTuning(
                Duration.ofMillis(20),
                SingleNodeRaftFixture.COMMAND_TIMEOUT,
                1000,
                never,
                never,
                1000,
                Duration.ofMillis(50),
                Duration.ofSeconds(3));
        MovableMoments clock = new MovableMoments();
        try (RaftNodes nodes = new RaftNodes(2, directory.resolve("two"), tuning, clock)) {
            nodes.openAll();
            Expiry end = Expiry.afterMinutes(clock.now().epochMillis(), 600);
            RuleCommand job = new RuleCommand.ThrottleApp("job", null, 1.0, end, end, RuleOrigin.ofTimestampOnly(0));
            eventually(
                    "it is committed",
                    () -> nodes.runningNode(nodes.awaitLeader())
                            .submitCommand(job)
                            .toCompletableFuture()
                            .get(60, TimeUnit.SECONDS)
                            .equals(new CommandResult.Committed()));

            clock.moveMonotonicClock(Duration.ofHours(2)); // the wall clock was correct for two hours before it jumps
            clock.moveWallClock(Duration.ofHours(2).plusDays(3));
            long written = lastEntry(nodes);
            eventually("entries are written", () -> lastEntry(nodes) > written + 10);

            assertThat(nodes.runningNode(nodes.awaitLeader())
                            .queryStateMachine(RaftPeerClient.RULES)
                            .get())
                    .contains("job");
        }
    }

    private static long lastEntry(RaftNodes nodes) {
        return nodes.runningNode(0).queryNodeStates().nodes().values().stream()
                .mapToLong(node -> node instanceof RaftPeerState.Member member ? member.applied() : -1)
                .max()
                .orElse(-1);
    }

    @Test
    void expiredRulesDoNotCountTowardsTheRuleLimit() throws Exception {
        long now = moments.now().epochMillis();
        Expiry soon = Expiry.afterMinutes(now, 1);
        List<CompletableFuture<CommandResult>> all = new ArrayList<>();
        for (int i = 0; i < Rules.MAX_EXEMPTIONS; i++) {
            all.add(group.submitCommand(
                            new RuleCommand.ExemptApp("job" + i, null, soon, RuleOrigin.ofTimestampOnly(now)))
                    .toCompletableFuture());
            if (all.size() == SingleNodeRaftFixture.FAST.maxInFlight() / 2) {
                awaitCommitted(all);
            }
        }
        awaitCommitted(all);
        Expiry later = Expiry.afterMinutes(now, 60);
        RuleCommand more = new RuleCommand.ExemptApp("more", null, later, RuleOrigin.ofTimestampOnly(now));
        assertThat(submit(more)).isInstanceOf(CommandResult.Refused.class);

        passedMillis.set(Duration.ofMinutes(2).toMillis());
        eventually("they are over", () -> group.rules().exemptions().isEmpty());

        assertThat(submit(more)).isEqualTo(new CommandResult.Committed());
        assertThat(group.rules().exemptions()).hasSize(1);
    }
}
