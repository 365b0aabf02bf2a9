package dev.freno.server.group.raft;

import static dev.freno.lab.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.freno.core.store.InstanceKey;
import dev.freno.server.group.raft.ratis.ConfiguredMembers;
import dev.freno.server.group.raft.ratis.RaftPeerClient;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.util.FileUtils;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a node catches up soon after it returns from an outage. */
@Tag("slow")
final class RaftCatchUpIT {
    @TempDir
    private Path directory;

    /** Simulates the address of a machine that is down: connections stay open, but never receive a response. */
    private static final class Silence implements AutoCloseable {
        private final ServerSocket listener;
        private final List<Socket> connections = new CopyOnWriteArrayList<>();
        private final Thread acceptor;

        Silence(String address) throws IOException {
            listener = new ServerSocket(InstanceKey.parse(address, 1).port(), 50, InetAddress.getLoopbackAddress());
            acceptor = Thread.ofVirtual().start(this::accept);
        }

        private void accept() {
            try {
                while (true) {
                    connections.add(listener.accept());
                }
            } catch (IOException e) {
                // the machine is back
            }
        }

        /** Frees the port for the returning node, and leaves the existing connections hanging. */
        void leave() throws IOException {
            listener.close();
            // The port stays bound until the virtual thread that is blocked in accept has woken up.
            eventually("the port is released", () -> !acceptor.isAlive());
        }

        @Override
        public void close() throws IOException {
            leave();
            for (Socket connection : connections) {
                connection.close();
            }
        }
    }

    /**
     * Regression: the leader kept a dead connection to a crashed machine for minutes, even after the node had returned.
     */
    @Test
    void restartedNodeCatchesUpDespiteTheLeadersDeadConnectionToIt() throws Exception {
        try (RaftNodes nodes = RaftNodes.openThreeNodes(directory)) {
            int away = nodes.findFollower();
            nodes.close(away);
            try (Silence silence = new Silence(nodes.raftAddressOf(away))) {
                eventually("the leader has connected", () -> !silence.connections.isEmpty());
                silence.leave();
                nodes.commitThrottles("meanwhile", 1);

                nodes.open(away);

                eventually(
                        "it has the newest rule",
                        () -> !nodes.runningNode(away).rules().throttles().isEmpty());
            }
        }
    }

    /**
     * Regression: the leader replaced dead connections only to members. A node that had lost its data, and had left the
     * group to be added again, could not rejoin while that connection lasted.
     */
    @Test
    void removedNodeRejoinsDespiteTheLeadersDeadConnectionToIt() throws Exception {
        try (RaftNodes nodes = RaftNodes.openThreeNodes(directory)) {
            nodes.commitThrottles("before", 1);
            int away = nodes.findFollower();
            ConfiguredMembers members = ConfiguredMembers.of(nodes.settings(away, false));
            RaftPeerClient client = new RaftPeerClient(members, new Parameters());
            nodes.close(away);
            eventually("the node is removed", () -> {
                int leader = nodes.awaitLeader();
                if (nodes.runningNode(leader).members().size() == 3) {
                    client.changeMembership(raftKeyOf(nodes, leader), members.all(), members.otherNodes());
                }
                return nodes.runningNode(leader).members().size() == 2;
            });
            FileUtils.deleteFully(nodes.dataDirectory(away));
            Files.writeString(Files.createDirectories(nodes.dataDirectory(away)).resolve("joining"), "returns\n");
            try (Silence silence = new Silence(nodes.raftAddressOf(away))) {
                eventually("an attempt to add the node has left the leader with a dead connection", () -> {
                    InstanceKey leader = raftKeyOf(nodes, nodes.awaitLeader());
                    assertThatThrownBy(() -> client.changeMembership(leader, members.otherNodes(), members.all()))
                            .hasMessageContaining("NOPROGRESS");
                    return !silence.connections.isEmpty();
                });
                silence.leave();

                nodes.open(away);

                eventually(
                        "the node has the rule",
                        () -> !nodes.runningNode(away).rules().throttles().isEmpty());
            }
        }
    }

    private static InstanceKey raftKeyOf(RaftNodes nodes, int node) {
        return InstanceKey.parse(nodes.raftAddressOf(node), 1);
    }
}
