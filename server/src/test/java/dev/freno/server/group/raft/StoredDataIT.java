package dev.freno.server.group.raft;

import static dev.freno.lab.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.freno.core.rules.Expiry;
import dev.freno.core.rules.Rule;
import dev.freno.core.rules.RuleCommand;
import dev.freno.core.rules.RuleOrigin;
import dev.freno.core.rules.Rules;
import dev.freno.core.rules.SkippedHost;
import dev.freno.core.rules.Throttle;
import dev.freno.core.time.Moment;
import dev.freno.core.time.TimeSource;
import dev.freno.lab.Eventually;
import dev.freno.server.group.CommandResult;
import dev.freno.server.group.MovableMoments;
import dev.freno.server.group.RecordingGroupListener;
import dev.freno.server.group.raft.disk.TestLogSegments;
import dev.freno.server.group.raft.ratis.RaftTuning;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests starting from the data directories of released versions. Each comes from a killed node, and has a snapshot
 * followed by further log entries. {@code -Dgolden.write=true} creates the directory of 1.0 if it is missing. {@code
 * data-v1} was written by commit 3c47d3f, with commands of format version 1 and snapshots of version 2.
 */
@Tag("slow")
final class StoredDataIT {
    private static final Path GOLDEN = Path.of("src/test/resources/golden/raft/data-1.0");

    private static final Path FIRST = Path.of("src/test/resources/golden/raft/data-v1");

    /** These addresses are stored in the data, so the test cannot use arbitrary free ports. */
    private static final List<String> NODES = List.of("127.88.1.1:10008", "127.88.1.2:10008", "127.88.1.3:10008");

    private static final RuleOrigin ANN = new RuleOrigin("ann", "203.0.113.9", 1_767_337_200_000L, "late");
    private static final RuleOrigin NOBODY = RuleOrigin.ofTimestampOnly(1_767_337_200_000L);
    private static final Throttle KEPT = new Throttle("archiver", "main1", 0.5, Expiry.NEVER, ANN);
    private static final Throttle LATER = new Throttle("größe", null, 1, Expiry.NEVER, NOBODY);
    private static final SkippedHost SKIPPED = new SkippedHost("r2:3306", Expiry.NEVER, ANN);

    @TempDir
    private Path directory;

    @BeforeEach
    void makeWhereMissing() throws Exception {
        if (!Boolean.getBoolean("golden.write") || Files.exists(GOLDEN)) {
            return;
        }
        Path made = directory.resolve("made");
        RaftTuning hasty = new RaftTuning(
                SingleNodeRaftFixture.FAST.tick(),
                SingleNodeRaftFixture.FAST.commandTimeout(),
                SingleNodeRaftFixture.FAST.maxInFlight(),
                SingleNodeRaftFixture.FAST.dropExpiredEvery(),
                Duration.ofSeconds(1),
                SingleNodeRaftFixture.FAST.snapshotThreshold(),
                SingleNodeRaftFixture.FAST.heartbeatEvery(),
                SingleNodeRaftFixture.FAST.electionTimeout());
        try (RaftNodes nodes = start(made, hasty)) {
            submit(
                    nodes,
                    new RuleCommand.ThrottleApp("archiver", "main1", 0.5, Expiry.NEVER, Expiry.NEVER, ANN),
                    new RuleCommand.ThrottleApp("over", null, null, null, Expiry.NEVER, NOBODY),
                    new RuleCommand.SkipHost("r1", Expiry.NEVER, NOBODY));
            eventually(
                    "a snapshot",
                    () -> !SingleNodeRaftFixture.listFiles(nodes.fixtureOf(0).snapshotDirectory(), "snapshot")
                            .isEmpty());
        }
        try (RaftNodes nodes = start(made, SingleNodeRaftFixture.FAST)) {
            submit(
                    nodes,
                    new RuleCommand.UnthrottleApp("over", null, ANN),
                    new RuleCommand.RecoverHost("r1", ANN),
                    new RuleCommand.SkipHost("r2:3306", Expiry.NEVER, ANN),
                    new RuleCommand.ThrottleApp("größe", null, null, null, Expiry.NEVER, NOBODY));
            nodes.awaitEqualRules();
            copy(nodes.dataDirectory(0), GOLDEN);
        }
    }

    private static RaftNodes start(Path directory, RaftTuning tuning) {
        RaftNodes nodes = new RaftNodes(NODES, directory, tuning, new MovableMoments());
        for (int node = 0; node < NODES.size(); node++) {
            int next = node;
            // Another build on this machine may just run the same test.
            eventually(Duration.ofMinutes(2), () -> nodes.open(next));
        }
        return nodes;
    }

    private static void submit(RaftNodes nodes, RuleCommand... commands) throws Exception {
        for (RuleCommand command : commands) {
            eventually(
                    "it is committed",
                    Eventually.DEFAULT_TIMEOUT,
                    () -> nodes.runningNode(nodes.awaitLeader())
                            .submitCommand(command)
                            .toCompletableFuture()
                            .get(60, TimeUnit.SECONDS),
                    new CommandResult.Committed()::equals);
        }
    }

    private static boolean isStored(Path file) {
        return Files.isRegularFile(file) && !file.toString().endsWith(".lock");
    }

    /** Copies a data directory, without the preallocated space of its log segments. */
    static void copy(Path from, Path to) throws IOException {
        try (Stream<Path> files = Files.walk(from)) {
            for (Path file : files.filter(StoredDataIT::isStored).toList()) {
                Path copy = to.resolve(from.relativize(file).toString());
                Files.createDirectories(copy.getParent());
                byte[] bytes = Files.readAllBytes(file);
                boolean isLog = file.getFileName().toString().startsWith("log_");
                Files.write(copy, isLog ? TestLogSegments.withoutPadding(bytes) : bytes);
            }
        }
    }

    @Test
    void groupStartsWithAllRulesFromTheDataDirectoryOfARelease() throws Exception {
        for (int node = 0; node < NODES.size(); node++) {
            copy(GOLDEN, directory.resolve("data" + node));
        }
        try (RaftNodes nodes = start(directory, SingleNodeRaftFixture.FAST)) {
            assertThat(nodes.runningNode(nodes.awaitLeader()).rules()).isEqualTo(rules(KEPT, LATER, SKIPPED));

            submit(nodes, new RuleCommand.UnthrottleApp("größe", null, ANN));
            nodes.awaitEqualRules();
            assertThat(nodes.runningNode(0).rules()).isEqualTo(rules(KEPT, SKIPPED));
            assertThat(nodes.fatalErrors).isEmpty();
        }
    }

    /** Regression: after an upgrade from the first release, the node could not read its rules and refused to start. */
    @Test
    void nodeStartsWithAllRulesFromDataWithVersionOneCommands() throws Exception {
        copy(FIRST, directory);
        SingleNodeRaftFixture first = new SingleNodeRaftFixture(directory, NODES.getFirst());
        TimeSource thatDay = () -> new Moment(System.nanoTime(), 1_797_761_600_000L);
        for (int start = 0; start < 2; start++) {
            // Another build on this machine may just run the same test.
            try (RaftGroup group = eventually(
                    "it opens",
                    Duration.ofMinutes(2),
                    () -> first.open(SingleNodeRaftFixture.FAST, new RecordingGroupListener(), thatDay, false),
                    Objects::nonNull)) {
                eventually("it leads", group::isLeader);
                Rules rules = group.rules();
                assertThat(rules.throttles())
                        .extracting(Throttle::key, Throttle::ratio, Throttle::expiry)
                        .containsExactly(tuple("archiver/main1", 0.5, Expiry.NEVER), tuple("größe", 1.0, Expiry.NEVER));
                assertThat(rules.skippedHosts()).extracting(SkippedHost::host).containsExactly("r2:3306");
            }
        }
        assertThat(first.fatalErrors).isEmpty();
    }

    private static Rules rules(Rule... rules) {
        return Rules.of(List.of(rules));
    }
}
