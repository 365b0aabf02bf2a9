package dev.freno.server.group.raft;

import static dev.freno.lab.Eventually.eventually;

import dev.freno.core.store.InstanceKey;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node that was away follows soon after it is back. */
@Tag("slow")
final class RaftReturnIT {
    @TempDir
    private Path directory;

    /** The network in front of a machine that is gone: it says nothing, whatever is sent. */
    private static final class Silence implements AutoCloseable {
        private final ServerSocket listener;
        private final List<Socket> connections = new CopyOnWriteArrayList<>();

        Silence(String address) throws IOException {
            listener = new ServerSocket(InstanceKey.parse(address, 1).port(), 50, InetAddress.getLoopbackAddress());
            Thread.ofVirtual().start(this::accept);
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

        /** The machine is back. Whoever has a connection from before does not learn of it. */
        void leave() throws IOException {
            listener.close();
        }

        @Override
        public void close() throws IOException {
            leave();
            for (Socket connection : connections) {
                connection.close();
            }
        }
    }

    /** A connection to a machine that was gone without a word was kept for minutes, also when the node was back. */
    @Test
    void open_whenTheLeaderHasADeadConnectionToTheNode_itFollows() throws Exception {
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
}
