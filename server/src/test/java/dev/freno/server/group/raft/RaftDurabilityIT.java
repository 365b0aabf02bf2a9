package dev.freno.server.group.raft;

import static dev.freno.lab.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.freno.core.rules.Expiry;
import dev.freno.core.rules.RuleCommand;
import dev.freno.core.rules.RuleCommand.SkipHost;
import dev.freno.core.rules.RuleCommand.ThrottleApp;
import dev.freno.core.rules.RuleCommand.UnthrottleApp;
import dev.freno.core.rules.RuleOrigin;
import dev.freno.core.rules.Rules;
import dev.freno.core.rules.Throttle;
import dev.freno.lab.Eventually;
import dev.freno.server.group.CommandResult;
import dev.freno.server.group.GroupStartException;
import dev.freno.server.group.MovableMoments;
import dev.freno.server.group.RecordingGroupListener;
import dev.freno.server.group.raft.disk.RaftDataReader;
import dev.freno.server.group.raft.disk.RuleCommandCodec;
import dev.freno.server.group.raft.disk.RulesSnapshot;
import dev.freno.server.group.raft.disk.RulesSnapshotTest;
import dev.freno.server.group.raft.disk.SnapshotStore;
import dev.freno.server.group.raft.disk.TestLogSegments;
import dev.freno.server.group.raft.ratis.RaftTuning;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that after a restart a node either has every acknowledged command or refuses to run. */
@Tag("slow")
final class RaftDurabilityIT {
    private static final int BATCH = 100;

    @TempDir
    private Path directory;

    private SingleNodeRaftFixture fixture;

    @BeforeEach
    void prepare() {
        fixture = new SingleNodeRaftFixture(directory.resolve("data"));
    }

    private static ThrottleApp throttle(String app) {
        return new ThrottleApp(app, null, 1.0, Expiry.NEVER, Expiry.NEVER, RuleOrigin.ofTimestampOnly(0));
    }

    /** Submits the commands in batches small enough for a busy machine to commit within the command timeout. */
    private static void commitAll(RaftGroup group, List<RuleCommand> commands) throws Exception {
        for (int from = 0; from < commands.size(); from += BATCH) {
            List<CompletableFuture<CommandResult>> results = new ArrayList<>();
            for (RuleCommand command : commands.subList(from, Math.min(commands.size(), from + BATCH))) {
                results.add(group.submitCommand(command).toCompletableFuture());
            }
            for (CompletableFuture<CommandResult> result : results) {
                assertThat(result.get(60, TimeUnit.SECONDS)).isEqualTo(new CommandResult.Committed());
            }
        }
    }

    private static long size(Path directory) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            return files.filter(Files::isRegularFile)
                    .mapToLong(file -> file.toFile().length())
                    .sum();
        }
    }

    /** The original freno wrote empty snapshots, so a restart after a snapshot restored old rules or none. */
    @Test
    void restartAfterLogCompactionRestoresAllRulesOrRefusesToStart() throws Exception {
        List<RuleCommand> commands = new ArrayList<>(List.of(throttle("early"), throttle("revoked")));
        for (int i = 0; i < 5_000; i++) {
            commands.add(throttle(SingleNodeRaftFixture.LONG_NAME + i % 200));
        }
        commands.add(new UnthrottleApp("revoked", null, RuleOrigin.ofTimestampOnly(0)));
        Rules before;
        try (RaftGroup group = fixture.openAndAwaitLeadership(SingleNodeRaftFixture.FREQUENT_SNAPSHOTS)) {
            commitAll(group, commands);
            before = group.rules();
            eventually(Eventually.DEFAULT_TIMEOUT, () -> {
                assertThat(SingleNodeRaftFixture.listFiles(fixture.logDirectory(), "log_0"))
                        .isEmpty();
                assertThat(SingleNodeRaftFixture.listFiles(fixture.snapshotDirectory(), "snapshot"))
                        .hasSizeLessThanOrEqualTo(5);
                assertThat(size(fixture.directory)).isLessThan(2_000_000);
            });
        }

        try (RaftGroup group = fixture.openAndAwaitLeadership()) {
            assertThat(group.rules()).isEqualTo(before);
            assertThat(group.rules().throttles())
                    .hasSize(201)
                    .extracting(Throttle::app)
                    .contains("early");
        }

        // The log no longer begins with the first command, so without a snapshot the node must not start from the log
        // alone.
        for (Path file : SingleNodeRaftFixture.listFiles(fixture.snapshotDirectory(), "snapshot")) {
            damage(file);
        }
        assertThatThrownBy(fixture::openAndAwaitLeadership)
                .isInstanceOf(GroupStartException.class)
                .hasMessageContaining("is damaged")
                .hasMessageContaining("does not make up for it");
    }

    /**
     * Regression: the listener was not notified of rules from a snapshot, so a skipped host was counted again after a
     * restart.
     */
    @Test
    void listenerIsNotifiedOfRulesRestoredFromASnapshot() throws Exception {
        Rules before;
        try (RaftGroup group = fixture.open(quiet(), new RecordingGroupListener(), new MovableMoments(), false)) {
            eventually("the node leads", group::isLeader);
            commitAll(group, List.of(new SkipHost("replica-1", Expiry.NEVER, RuleOrigin.ofTimestampOnly(0))));
            before = group.rules();
            awaitSnapshotOf(before);
        }
        RecordingGroupListener listener = new RecordingGroupListener();

        try (RaftGroup group = fixture.open(quiet(), listener, new MovableMoments(), false)) {
            eventually("the node leads", group::isLeader);

            eventually("the listener hears", () -> listener.latestRules().equals(before));
            assertThat(group.rules()).isEqualTo(before);
        }
    }

    /** Returns raft settings that take a snapshot after a short interval. */
    private static RaftTuning quiet() {
        return new RaftTuning(
                Duration.ofMillis(20),
                SingleNodeRaftFixture.COMMAND_TIMEOUT,
                1000,
                Duration.ofSeconds(2),
                Duration.ofMillis(100),
                1000,
                Duration.ofSeconds(20),
                SingleNodeRaftFixture.FAST.electionTimeout());
    }

    /**
     * Waits for a snapshot with these rules. An earlier snapshot may lack them, because the leader also writes entries
     * of its own.
     */
    private void awaitSnapshotOf(Rules rules) {
        SnapshotStore snapshots = new SnapshotStore(fixture.snapshotDirectory());
        eventually("a snapshot has them", () -> snapshots.readNewest().rules().equals(rules));
    }

    @Test
    void tornLastWriteLosesNoAcknowledgedCommand() throws Exception {
        Rules before = commitSome();
        Path segment = SingleNodeRaftFixture.listFiles(fixture.logDirectory(), "log_inprogress")
                .getLast();
        byte[] torn = TestLogSegments.encodeEntry(9, 999, RuleCommandCodec.encode(throttle("never-acknowledged")));
        TestLogSegments.appendAfterLastEntry(segment, Arrays.copyOf(torn, torn.length - 3));

        try (RaftGroup group = fixture.openAndAwaitLeadership()) {
            assertThat(group.rules()).isEqualTo(before);
            commitAll(group, List.of(throttle("next")));
        }
    }

    @Test
    void nodeWithADamagedAcknowledgedEntryRefusesToStart() throws Exception {
        commitSome();
        Path segment =
                SingleNodeRaftFixture.listFiles(fixture.logDirectory(), "log_").getFirst();
        byte[] bytes = Files.readAllBytes(segment);
        bytes[200] ^= 1;
        Files.write(segment, bytes);

        assertThatThrownBy(fixture::openAndAwaitLeadership)
                .isInstanceOf(GroupStartException.class)
                .hasMessageContaining(segment.toString())
                .hasMessageContaining("is damaged");
        assertThatThrownBy(fixture::openAndAwaitLeadership).isInstanceOf(GroupStartException.class);
    }

    @Test
    void damagedNewestSnapshotFallsBackToTheOlderOne() throws Exception {
        List<RuleCommand> commands = new ArrayList<>();
        for (int i = 0; i < 600; i++) {
            commands.add(throttle("app" + i % 300));
        }
        Rules before;
        try (RaftGroup group = fixture.openAndAwaitLeadership(SingleNodeRaftFixture.FREQUENT_SNAPSHOTS)) {
            commitAll(group, commands);
            before = group.rules();
        }
        Path newest = newestSnapshot();
        damage(newest);

        try (RaftGroup group = fixture.openAndAwaitLeadership()) {
            assertThat(group.rules()).isEqualTo(before);
        }
        assertThat(newest.resolveSibling(newest.getFileName() + ".corrupt")).exists();
    }

    @Test
    void nodeWithASnapshotOfANewerVersionRefusesToStart() throws Exception {
        commitSome();
        Files.write(newestSnapshot(), RulesSnapshotTest.ofVersion(RulesSnapshot.VERSION + 1));

        assertThatThrownBy(fixture::openAndAwaitLeadership)
                .isInstanceOf(GroupStartException.class)
                .hasMessageContaining("version " + (RulesSnapshot.VERSION + 1))
                .hasMessageContaining("run the freno");
    }

    /** A crash between a snapshot and its MD5 file must not make Ratis apply entries twice. */
    @Test
    void snapshotWithoutAnMd5FileStillRestoresAllRules() throws Exception {
        Rules before = commitSome();
        try (RaftGroup group = fixture.openAndAwaitLeadership()) {
            commitAll(group, List.of(throttle("more")));
            before = group.rules();
        }
        Path newest = newestSnapshot();
        Files.delete(newest.resolveSibling(newest.getFileName() + ".md5"));

        try (RaftGroup group = fixture.openAndAwaitLeadership()) {
            assertThat(group.rules()).isEqualTo(before);
        }
    }

    /** The node must not skip a command that it cannot decode. */
    @Test
    void logEntryOfANewerVersionStopsTheNodeWithAnExplanation() throws Exception {
        Rules before = commitSome();
        Path segment = SingleNodeRaftFixture.listFiles(fixture.logDirectory(), "log_inprogress")
                .getLast();
        long next = RaftDataReader.readLastIndex(fixture.logDirectory().getParent()) + 1;
        TestLogSegments.appendAfterLastEntry(segment, TestLogSegments.encodeEntry(1, next, new byte[] {
            RuleCommandCodec.VERSION + 1, 77
        }));

        try (RaftGroup group =
                fixture.open(SingleNodeRaftFixture.FAST, new RecordingGroupListener(), new MovableMoments(), false)) {
            eventually("the node dies", () -> !fixture.fatalErrors.isEmpty());

            assertThat(fixture.fatalErrors)
                    .hasSize(1)
                    .first()
                    .asString()
                    .contains("entry " + next, "version " + (RuleCommandCodec.VERSION + 1));
            assertThat(group.isLeader()).isFalse();
            assertThat(group.status().healthy()).isFalse();
            assertThat(group.rules()).isEqualTo(before);
            assertThat(group.submitCommand(throttle("a")).toCompletableFuture().get(60, TimeUnit.SECONDS))
                    .isEqualTo(new CommandResult.NoLeader());
        }
    }

    private Rules commitSome() throws Exception {
        try (RaftGroup group = fixture.openAndAwaitLeadership()) {
            List<RuleCommand> commands = new ArrayList<>();
            for (int i = 0; i < 50; i++) {
                commands.add(throttle("some" + i));
            }
            commitAll(group, commands);
            return group.rules();
        }
    }

    private Path newestSnapshot() {
        return SingleNodeRaftFixture.listFiles(fixture.snapshotDirectory(), "snapshot").stream()
                .filter(file -> !file.toString().endsWith(".md5"))
                .max((one, other) -> Long.compare(index(one), index(other)))
                .orElseThrow();
    }

    private static long index(Path snapshot) {
        String name = snapshot.getFileName().toString();
        return Long.parseLong(name.substring(name.indexOf('_') + 1));
    }

    private static void damage(Path file) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        bytes[bytes.length / 2] ^= 1;
        Files.write(file, bytes);
    }
}
