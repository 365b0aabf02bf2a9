package dev.freno.server.group.raft;

import static dev.freno.lab.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.rules.Expiry;
import dev.freno.core.rules.RuleCommand.ThrottleApp;
import dev.freno.core.rules.RuleOrigin;
import dev.freno.core.rules.Throttle;
import dev.freno.server.group.CommandResult;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Simulates a full disk by creating directories under the names of the files that raft will create. */
@Tag("slow")
final class RaftDiskIT {
    private static final int BATCH = 100;

    @TempDir
    private Path directory;

    private SingleNodeRaftFixture fixture;

    @BeforeEach
    void prepare() {
        fixture = new SingleNodeRaftFixture(directory.resolve("data"));
    }

    private static List<CommandResult> submit(RaftGroup group, String beginning, int from, int to) throws Exception {
        List<CompletableFuture<CommandResult>> results = new ArrayList<>();
        for (int i = from; i < to; i++) {
            ThrottleApp command = new ThrottleApp(
                    beginning + i, null, 1.0, Expiry.NEVER, Expiry.NEVER, RuleOrigin.ofTimestampOnly(0));
            results.add(group.submitCommand(command).toCompletableFuture());
        }
        List<CommandResult> outcomes = new ArrayList<>();
        for (CompletableFuture<CommandResult> result : results) {
            outcomes.add(result.get(60, TimeUnit.SECONDS));
        }
        return outcomes;
    }

    private static void obstruct(List<Path> paths) throws IOException {
        for (Path path : paths) {
            Files.createFile(Files.createDirectory(path).resolve("obstacle"));
        }
    }

    private static void clear(List<Path> paths) throws IOException {
        for (Path path : paths) {
            Files.deleteIfExists(path.resolve("obstacle"));
            Files.deleteIfExists(path);
        }
    }

    @Test
    void nodeStopsWhenItsLogCannotGrowAndKeepsAcknowledgedCommands() throws Exception {
        Set<String> acknowledged = new HashSet<>();
        List<Path> obstacles = new ArrayList<>();
        try (RaftGroup group = fixture.openAndAwaitLeadership()) {
            for (int i = 1; i < 6_000; i++) {
                obstacles.add(fixture.logDirectory().resolve("log_inprogress_" + i));
            }
            obstruct(obstacles);
            for (int i = 0; fixture.fatalErrors.isEmpty() && i < 10_000; i += BATCH) {
                List<CommandResult> outcomes = submit(group, SingleNodeRaftFixture.LONG_NAME, i, i + BATCH);
                for (int k = 0; k < BATCH; k++) {
                    if (outcomes.get(k) instanceof CommandResult.Committed) {
                        acknowledged.add(SingleNodeRaftFixture.LONG_NAME + (i + k));
                    }
                }
            }

            eventually("the node dies", () -> !fixture.fatalErrors.isEmpty());
            assertThat(fixture.fatalErrors).hasSize(1);
            assertThat(group.isLeader()).isFalse();
            assertThat(group.status().healthy()).isFalse();
            assertThat(submit(group, "late", 0, 1)).containsExactly(new CommandResult.NoLeader());
        }
        eventually("files are released", this::filesAreReleased);
        clear(obstacles);

        try (RaftGroup group = fixture.openAndAwaitLeadership()) {
            assertThat(acknowledged).hasSizeGreaterThan(BATCH);
            assertThat(group.rules().throttles()).extracting(Throttle::app).containsAll(acknowledged);
        }
    }

    /**
     * After a log failure, Ratis holds its files for some seconds. A real node releases them at once, because its
     * process exits.
     */
    private boolean filesAreReleased() {
        Path lock = fixture.logDirectory().resolveSibling("in_use.lock");
        try (FileChannel channel = FileChannel.open(lock, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            return channel.tryLock() != null;
        } catch (OverlappingFileLockException e) {
            return false;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void failedSnapshotIsRetriedLaterWhileCommandsStillCommit() throws Exception {
        try (RaftGroup group = fixture.openAndAwaitLeadership()) {
            List<Path> obstacles = new ArrayList<>();
            for (int i = 900; i < 1_300; i++) {
                obstacles.add(fixture.snapshotDirectory().resolve("snapshot.1_" + i + ".tmp"));
            }
            obstruct(obstacles);
            for (int i = 0; i < 1_200; i += BATCH) {
                assertThat(submit(group, "app", i, i + BATCH)).containsOnly(new CommandResult.Committed());
            }
            clear(obstacles);
            assertThat(SingleNodeRaftFixture.listFiles(fixture.snapshotDirectory(), "snapshot"))
                    .isEmpty();

            for (int i = 1_200; i < 2_400; i += BATCH) {
                assertThat(submit(group, "app", i, i + BATCH)).containsOnly(new CommandResult.Committed());
            }
            eventually(
                    "a snapshot is there",
                    () -> !SingleNodeRaftFixture.listFiles(fixture.snapshotDirectory(), "snapshot")
                            .isEmpty());
            assertThat(fixture.fatalErrors).isEmpty();
        }
    }
}
