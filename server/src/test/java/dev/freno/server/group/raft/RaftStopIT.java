package dev.freno.server.group.raft;

import static dev.freno.lab.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.store.InstanceKey;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests stopping a node while another node hangs. The hung node accepts connections but never responds, like a frozen
 * process. Ratis waits three seconds for each connection to such a node.
 */
@Tag("slow")
final class RaftStopIT {
    private static final int ANSWER_MILLIS = 60_000;

    @TempDir
    private Path directory;

    private RaftNodes nodes;

    @BeforeEach
    void open() throws Exception {
        nodes = RaftNodes.openThreeNodes(directory);
    }

    @AfterEach
    void close() {
        nodes.close();
        assertThat(nodes.fatalErrors).isEmpty();
    }

    private ServerSocket hang(int node) throws Exception {
        nodes.close(node);
        ServerSocket silent = new ServerSocket(
                InstanceKey.parse(nodes.raftAddressOf(node), 1).port(), 50, InetAddress.getLoopbackAddress());
        silent.setSoTimeout(ANSWER_MILLIS);
        return silent;
    }

    private void stop(int node) {
        nodes.runningNode(node).handOverLeadership();
        nodes.close(node);
    }

    @Test
    void leaderStopsAndReleasesItsFilesWhileAFollowerHangs() throws Exception {
        nodes.commitThrottles("a", 1);
        int leader = nodes.awaitLeader();
        try (ServerSocket hanging = hang((leader + 1) % 3);
                var _ = hanging.accept()) {
            stop(leader);

            RaftGroup again = nodes.open(leader);
            assertThat(again.rules().throttles()).hasSizeLessThan(2);
            eventually("all is there", () -> again.rules().throttles().size() == 1);
            assertThat(nodes.awaitLeader()).isIn(nodes.open());
        }
    }

    @Test
    void candidateStopsAndReleasesItsFilesWhileTheOtherNodesHang() throws Exception {
        int leader = nodes.awaitLeader();
        int left = (leader + 1) % 3;
        try (ServerSocket first = hang(leader);
                ServerSocket second = hang((leader + 2) % 3);
                var _ = first.accept();
                var _ = second.accept()) {
            stop(left);

            assertThat(nodes.open(left).isLeader()).isFalse();
        }
    }
}
