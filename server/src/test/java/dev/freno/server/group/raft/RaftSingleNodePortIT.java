package dev.freno.server.group.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.freno.core.store.InstanceKey;
import dev.freno.lab.FreePorts;
import dev.freno.server.config.GroupSecret;
import dev.freno.server.config.NodeGroupSettings;
import dev.freno.server.group.MovableMoments;
import dev.freno.server.group.RaftGroupReport;
import dev.freno.server.group.RecordingGroupListener;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Regression: the raft port of a single node without a secret or TLS was reachable from other machines. */
@Tag("slow")
final class RaftSingleNodePortIT {
    private static final GroupSecret SECRET = GroupSecret.random();

    @TempDir
    private Path directory;

    private final int port = FreePorts.allocate();

    private boolean listensAt(String host) {
        try (Socket socket = new Socket()) {
            socket.connect(new InetSocketAddress(host, port), 1000);
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    @Test
    void singleNodeWithoutAGroupSecretListensOnlyOnLoopback() throws Exception {
        SingleNodeRaftFixture alone = new SingleNodeRaftFixture(directory, "0.0.0.0:" + port);
        try (RaftGroup group = alone.openAndAwaitLeadership()) {
            assertThat(group.isLeader()).isTrue();
            assertThat(listensAt("127.0.0.1")).isTrue();
            assertThat(listensAt("127.0.0.2")).isFalse();

            RaftAdmin admin = RaftAdmin.of(alone.settings(false));
            assertThat(admin.status().findLeader())
                    .extracting(RaftGroupReport.Leader::address)
                    .isEqualTo(new InstanceKey("0.0.0.0", port));
            assertThatThrownBy(() -> admin.addMember("other.example:1", progress -> {}))
                    .isInstanceOf(GroupChangeException.class)
                    .hasMessageContaining("\"GroupSecret\": \"${FRENO_GROUP_SECRET}\"");
        }
    }

    /** To grow the group, the operator restarts the node with a secret, which opens the port. */
    @Test
    void singleNodeWithAGroupSecretListensOnAllInterfaces() throws Exception {
        String bind = "0.0.0.0:" + port;
        var settings = new NodeGroupSettings.Raft(bind, List.of(bind), directory, false, null, List.of(SECRET), false);
        try (RaftGroup group = RaftGroup.open(
                settings,
                null,
                SingleNodeRaftFixture.FAST,
                new RecordingGroupListener(),
                new MovableMoments(),
                why -> {})) {
            assertThat(group.status().state()).isNotEmpty();
            assertThat(listensAt("127.0.0.2")).isTrue();
        }
    }
}
