package dev.freno.cli.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.server.config.NodeGroupSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class DataOwnerTest {
    @TempDir
    private Path directory;

    private NodeGroupSettings group(boolean forced) {
        return new NodeGroupSettings.Raft("127.0.0.1:10008", List.of("127.0.0.1:10008"), directory, forced);
    }

    /**
     * Creates data that belongs to the user who runs this test, or to another user if that is root. Returns the owner.
     */
    private String makeData() throws IOException {
        Path file = Files.createFile(directory.resolve("freno.lock"));
        if (Files.getOwner(file).getName().equals("root")) {
            Files.setAttribute(file, "unix:uid", 1);
        }
        return Files.getOwner(file).getName();
    }

    /** Regression: files that root left in the data directory kept the service from restarting. */
    @Test
    void rootIsToldToUseSudoIfAnotherUserOwnsTheDataDirectory() throws IOException {
        String owner = makeData();

        assertThat(ServiceUser.checkDataDirectoryOwner(group(false), "root"))
                .contains(directory + " belongs to " + owner)
                .contains("sudo -u " + owner + " ");
        assertThat(ServiceUser.checkDataDirectoryOwner(group(true), "root")).contains("\"ForceLeadership\": true");
    }

    @Test
    void dataDirectoryCheckPassesForItsOwnerAndWhenThereIsNoData() throws IOException {
        assertThat(ServiceUser.checkDataDirectoryOwner(group(false), "root")).isNull();
        assertThat(ServiceUser.checkDataDirectoryOwner(group(false), makeData()))
                .isNull();
    }
}
