package dev.freno.server.group.raft.disk;

import static java.nio.file.attribute.PosixFilePermission.GROUP_EXECUTE;
import static java.nio.file.attribute.PosixFilePermission.GROUP_READ;
import static java.nio.file.attribute.PosixFilePermission.OTHERS_EXECUTE;
import static java.nio.file.attribute.PosixFilePermission.OTHERS_READ;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.freno.server.group.GroupStartException;
import dev.freno.server.group.raft.SingleNodeRaftFixture;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class RaftDataDirectoryTest {
    @TempDir
    private Path parent;

    @Test
    void missingDataDirectoryIsCreated() throws GroupStartException {
        try (RaftDataDirectory directory = RaftDataDirectory.open(parent.resolve("a/b"))) {
            assertThat(directory.storageDirectory()).isDirectory().hasParent(parent.resolve("a/b"));
        }
    }

    /** Regression: the fatal error of a node with a broken or read-only disk did not name the directory. */
    @Test
    void failureMessageNamesTheDataDirectory() throws GroupStartException {
        try (RaftDataDirectory directory = RaftDataDirectory.open(parent)) {
            assertThat(directory.describeFailure("the log cannot be written: Input/output error"))
                    .contains("Input/output error", parent.toString());
        }
    }

    /**
     * Regression: with a typical umask, the files were world-readable if freno had not created the directory itself.
     */
    @Test
    void openingTheDirectoryRestrictsFilePermissionsToTheOwner() throws IOException, GroupStartException {
        Path log = Files.createDirectories(parent.resolve("raft/group/current")).resolve("log_inprogress_0");
        Files.createFile(log, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-r--r--")));
        RaftDataDirectory.open(parent).close();
        assertThat(Files.getPosixFilePermissions(log)).isEqualTo(PosixFilePermissions.fromString("rw-------"));
        assertThat(Files.getPosixFilePermissions(parent.resolve("raft"))).doesNotContain(GROUP_EXECUTE, OTHERS_EXECUTE);
        assertThat(Files.getPosixFilePermissions(parent.resolve("freno.lock"))).doesNotContain(GROUP_READ, OTHERS_READ);
    }

    @Test
    void lockedDirectoryCannotBeOpenedUntilItIsClosed() throws GroupStartException {
        RaftDataDirectory first = RaftDataDirectory.open(parent);
        assertThatThrownBy(() -> RaftDataDirectory.open(parent))
                .isInstanceOf(GroupStartException.class)
                .hasMessageContaining(parent.toString())
                .hasMessageContaining("in use")
                .hasMessageContaining("process " + ProcessHandle.current().pid());

        first.close();

        RaftDataDirectory.open(parent).close();
    }

    /** Regression: a node started in such a directory without the rules of the original freno. */
    @Test
    void dataDirectoryOfTheOriginalFrenoIsRefusedAndLeftUntouched() throws IOException {
        Files.write(parent.resolve("freno-raft.db"), new byte[1]);

        assertThatThrownBy(() -> RaftDataDirectory.open(parent))
                .isInstanceOf(GroupStartException.class)
                .hasMessageContaining(parent.toString())
                .hasMessageContaining("original freno");
        assertThat(SingleNodeRaftFixture.listFiles(parent, "")).containsExactly(parent.resolve("freno-raft.db"));
    }

    @Test
    void uncreatableDataDirectoryFailsStartup() throws IOException {
        Path file = Files.createFile(parent.resolve("file"));

        assertThatThrownBy(() -> RaftDataDirectory.open(file.resolve("data")))
                .isInstanceOf(GroupStartException.class)
                .hasMessageContaining("cannot use " + file.resolve("data"));
    }
}
