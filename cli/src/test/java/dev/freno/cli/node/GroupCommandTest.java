package dev.freno.cli.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.cli.FakeFreno;
import dev.freno.server.access.LocalLoginFile;
import dev.freno.server.responses.GroupMembersResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

class GroupCommandTest {
    @TempDir
    private Path directory;

    /**
     * Regression: the command showed the local node's group, with exit code 0, although the flags named another group.
     */
    @Test
    void groupStatusWithRaftFlagsDoesNotQueryTheLocalNode() throws Exception {
        String config = Files.writeString(
                        directory.resolve("freno.json"), "{\"RaftDataDir\": \"%s\"}".formatted(directory))
                .toString();
        try (FakeFreno node = FakeFreno.ofThisImplementation()
                        .respondWith("/group", "{\"Nodes\": [{\"Name\": \"n1:10008\"}]}");
                AutoCloseable written = new LocalLoginFile(node.url(), "secret").write(directory)) {
            assertThat(written).isNotNull();
            assertThat(nodes("--config", config)).isEqualTo(1);
            assertThat(nodes("--config", config, "--raft-bind", "n2:10008")).isZero();
            assertThat(nodes("--config", config, "--raft-nodes", "n2:10008,n3:10008"))
                    .isZero();
        }
    }

    private static int nodes(String... flags) {
        GroupMembersResponse response =
                GroupCommand.fetchFromLocalNode(CommandLine.populateCommand(new NodeFlags(), flags));
        return response == null || response.raftPeers() == null
                ? 0
                : response.raftPeers().size();
    }
}
