package dev.freno.server.group.raft;

import static dev.freno.lab.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.rules.Expiry;
import dev.freno.core.rules.RuleCommand.ThrottleApp;
import dev.freno.core.rules.RuleOrigin;
import dev.freno.server.group.CommandResult;
import dev.freno.server.group.MovableMoments;
import dev.freno.server.group.RecordingGroupListener;
import dev.freno.server.group.raft.ratis.RaftTuning;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
final class RaftLoadIT {
    @TempDir
    private Path directory;

    private static ThrottleApp throttle(int number) {
        return new ThrottleApp("app" + number, null, 1.0, Expiry.NEVER, Expiry.NEVER, RuleOrigin.ofTimestampOnly(0));
    }

    @Test
    void commandsBeyondTheInFlightLimitAreRejectedAndLaterOnesCommit() throws Exception {
        RaftTuning tuning = new RaftTuning(
                Duration.ofMillis(20),
                SingleNodeRaftFixture.COMMAND_TIMEOUT,
                5,
                Duration.ofSeconds(2),
                Duration.ofMinutes(1),
                1000,
                Duration.ofSeconds(20),
                SingleNodeRaftFixture.FAST.electionTimeout());
        SingleNodeRaftFixture fixture = new SingleNodeRaftFixture(directory);
        try (RaftGroup group = fixture.open(tuning, new RecordingGroupListener(), new MovableMoments(), false)) {
            eventually("the node leads", group::isLeader);
            List<CommandResult> refused = new ArrayList<>();
            List<CompletableFuture<CommandResult>> results = new ArrayList<>();
            for (int i = 0; i < 2_000; i++) {
                results.add(group.submitCommand(throttle(i)).toCompletableFuture());
            }
            for (CompletableFuture<CommandResult> result : results) {
                CommandResult outcome = result.get(60, TimeUnit.SECONDS);
                if (!outcome.equals(new CommandResult.Committed())) {
                    refused.add(outcome);
                }
            }

            assertThat(refused)
                    .isNotEmpty()
                    .allMatch(outcome ->
                            outcome instanceof CommandResult.Busy(String reason) && reason.startsWith("5 commands"));
            assertThat(group.rules().throttles()).hasSize(2_000 - refused.size());
            assertThat(group.submitCommand(throttle(0)).toCompletableFuture().get(60, TimeUnit.SECONDS))
                    .isEqualTo(new CommandResult.Committed());
        }
    }

    /** The listener runs on its own thread, so a blocked listener does not stop rule changes. */
    @Test
    void commandTakesEffectWhileTheListenerIsBlocked() throws Exception {
        CountDownLatch release = new CountDownLatch(1);
        BlockingGroupListener stuck = new BlockingGroupListener(release);
        SingleNodeRaftFixture fixture = new SingleNodeRaftFixture(directory);
        try (RaftGroup group = fixture.open(SingleNodeRaftFixture.FAST, stuck, new MovableMoments(), false)) {
            eventually("the node leads", group::isLeader);
            CompletableFuture<CommandResult> result =
                    group.submitCommand(throttle(1)).toCompletableFuture();

            eventually("the rule is in force", () -> group.rules().throttles().size() == 1);
            assertThat(result).isNotDone();
            release.countDown();
            assertThat(result.get(60, TimeUnit.SECONDS)).isEqualTo(new CommandResult.Committed());
        }
    }
}
