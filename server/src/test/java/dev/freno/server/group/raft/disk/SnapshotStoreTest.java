package dev.freno.server.group.raft.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.freno.server.group.raft.SingleNodeRaftFixture;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class SnapshotStoreTest {
    private static final RulesSnapshot OLDER =
            new RulesSnapshot(1, 100, RandomRules.randomRules(new Random(1), 20), null);
    private static final RulesSnapshot NEWER =
            new RulesSnapshot(2, 200, RandomRules.randomRules(new Random(2), 20), null);

    @TempDir
    private Path directory;

    private Path logDirectory;
    private SnapshotStore store;

    @BeforeEach
    void prepare() throws IOException {
        store = new SnapshotStore(directory);
        logDirectory = Files.createDirectory(directory.resolve("log"));
    }

    private RaftLogFiles log(long first, long last) throws IOException {
        Files.write(logDirectory.resolve("log_inprogress_" + first), TestLogSegments.buildSegment(first, last));
        return RaftLogFiles.validateAndRepair(logDirectory);
    }

    private static void damage(Path file) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        bytes[bytes.length / 2] ^= 1;
        Files.write(file, bytes);
    }

    @Test
    void recoveryNeedsNoSnapshotWhenTheLogIsComplete() throws IOException {
        assertThat(store.recoverSnapshot(RaftLogFiles.validateAndRepair(logDirectory)))
                .isNull();
        assertThat(store.recoverSnapshot(log(0, 9))).isNull();
    }

    @Test
    void recoveryKeepsASnapshotOfEntryZeroThatTheLogLacks() throws IOException {
        RulesSnapshot first = new RulesSnapshot(1, 0, OLDER.rules(), null);
        store.write(first);

        assertThat(store.recoverSnapshot(log(1, 9))).isEqualTo(first);
    }

    @Test
    void recoveryDeletesOnlyTheSnapshotOfEntryZeroIfTheLogIsComplete() throws IOException {
        store.write(new RulesSnapshot(1, 0, OLDER.rules(), null));
        Files.writeString(directory.resolve("snapshot.1_0.md5"), "checksum");
        store.write(OLDER);

        assertThat(store.recoverSnapshot(log(0, 150))).isEqualTo(OLDER);

        assertThat(SingleNodeRaftFixture.listFiles(directory, "snapshot"))
                .containsExactly(directory.resolve("snapshot.1_100"));
    }

    @Test
    void recoveryUsesTheNewestSnapshotAndDeletesTemporaryFiles() throws IOException {
        store.write(OLDER);
        store.write(NEWER);
        Files.write(directory.resolve("snapshot.3_300.tmp"), new byte[10]);

        assertThat(store.recoverSnapshot(log(150, 250))).isEqualTo(NEWER);

        assertThat(SingleNodeRaftFixture.listFiles(directory, "snapshot"))
                .containsExactly(directory.resolve("snapshot.1_100"), directory.resolve("snapshot.2_200"));
    }

    @Test
    void recoveryFallsBackToTheOlderSnapshotIfTheLogCoversTheGap() throws IOException {
        store.write(OLDER);
        damage(store.write(NEWER));

        assertThat(store.recoverSnapshot(log(101, 250))).isEqualTo(OLDER);

        assertThat(directory.resolve("snapshot.2_200.corrupt")).exists();
        assertThat(directory.resolve("snapshot.2_200")).doesNotExist();
    }

    /**
     * A failed recovery must not move the damaged snapshot away, because the next start would then miss the data loss.
     */
    @Test
    void damagedSnapshotFailsEveryRecoveryIfTheLogDoesNotCoverTheGap() throws IOException {
        store.write(OLDER);
        damage(store.write(NEWER));
        RaftLogFiles log = log(102, 250);

        for (int i = 0; i < 2; i++) {
            assertThatThrownBy(() -> store.recoverSnapshot(log))
                    .isInstanceOf(UnusableRaftDataException.class)
                    .hasMessageContaining("snapshot.2_200 is damaged")
                    .hasMessageContaining("has entries 102 to 250")
                    .hasMessageContaining("after 100");
        }
    }

    @Test
    void recoveryFailsIfTheLogEndsBeforeTheDamagedSnapshot() throws IOException {
        store.write(OLDER);
        damage(store.write(NEWER));

        assertThatThrownBy(() -> store.recoverSnapshot(log(50, 199))).isInstanceOf(UnusableRaftDataException.class);
    }

    @Test
    void recoveryFailsIfTheOnlySnapshotIsDamagedAndTheLogIsEmpty() throws IOException {
        damage(store.write(NEWER));

        assertThatThrownBy(() -> store.recoverSnapshot(RaftLogFiles.validateAndRepair(logDirectory)))
                .isInstanceOf(UnusableRaftDataException.class)
                .hasMessageContaining("it is empty");
    }

    @Test
    void recoveryFailsIfAPurgedLogHasNoSnapshot() throws IOException {
        assertThatThrownBy(() -> store.recoverSnapshot(log(5, 9)))
                .isInstanceOf(UnusableRaftDataException.class)
                .hasMessageContaining("there is no snapshot");
    }

    @Test
    void snapshotOfANewerVersionFailsRecoveryDespiteAnIntactOlderOne() throws IOException {
        store.write(OLDER);
        Files.write(directory.resolve("snapshot.2_200"), RulesSnapshotTest.ofVersion(RulesSnapshot.VERSION + 1));

        assertThatThrownBy(() -> store.recoverSnapshot(log(0, 250)))
                .isInstanceOf(UnusableRaftDataException.class)
                .hasMessageContaining("snapshot.2_200")
                .hasMessageContaining("version " + (RulesSnapshot.VERSION + 1));
    }

    @Test
    void snapshotWhoseFileNameDoesNotMatchItsContentIsRejected() throws IOException {
        Files.move(store.write(OLDER), directory.resolve("snapshot.1_300"));

        assertThatThrownBy(() -> store.recoverSnapshot(log(101, 250))).isInstanceOf(UnusableRaftDataException.class);
    }
}
