package dev.freno.server.group.raft.members;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.freno.core.store.InstanceKey;
import dev.freno.server.group.raft.disk.RaftDataDirectory;
import dev.freno.server.group.raft.ratis.ConfiguredMembers;
import java.nio.file.Path;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class RaftNodeStarterTest {
    /**
     * Regression: a joining node that stopped after catching up, but before it received its membership, refused to
     * start again.
     */
    @Test
    void storedMembershipMayExcludeThisNodeOnlyWhileItIsJoining(@TempDir Path data) throws Exception {
        InstanceKey self = new InstanceKey("n1", 1);
        Set<InstanceKey> others = Set.of(new InstanceKey("n2", 1), new InstanceKey("n3", 1));
        ConfiguredMembers configured = new ConfiguredMembers(
                self, Stream.concat(Stream.of(self), others.stream()).toList());
        try (RaftDataDirectory directory = RaftDataDirectory.open(data)) {
            assertThatThrownBy(() -> RaftNodeStarter.checkStoredMembership(configured, others, directory))
                    .hasMessageContaining("could never lead");

            directory.markJoining(true);
            RaftNodeStarter.checkStoredMembership(configured, others, directory);
        }
    }
}
