package dev.freno.server.group.raft;

import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.jspecify.annotations.Nullable;

/**
 * Simulates a network partition of one raft node: messages from and to that node hang until {@link #heal} is called.
 * The Ratis hooks that this uses are global to the JVM.
 */
final class RaftNetworkPartition implements AutoCloseable {
    /** The Ratis fault injection points at which a node sends a request to another node, or receives one. */
    private static final List<String> POINTS =
            List.of("GrpcServicesImpl.sendRequest", "RaftServerImpl.requestVote", "RaftServerImpl.appendEntries");

    private volatile @Nullable String isolated;
    private volatile CountDownLatch healed = new CountDownLatch(0);

    RaftNetworkPartition() {
        POINTS.forEach(
                point -> CodeInjectionForTesting.put(point, (local, remote, arguments) -> blockIfIsolated(local)));
    }

    private boolean blockIfIsolated(Object local) {
        CountDownLatch until = healed;
        if (local.toString().equals(isolated)) {
            try {
                until.await();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
        return true;
    }

    void isolate(String name) {
        healed = new CountDownLatch(1);
        isolated = name;
    }

    void heal() {
        isolated = null;
        healed.countDown();
    }

    @Override
    public void close() {
        heal();
        POINTS.forEach(CodeInjectionForTesting::remove);
    }
}
