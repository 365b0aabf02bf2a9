package dev.freno.server.group.raft.members;

import dev.freno.core.store.InstanceKey;
import dev.freno.server.group.GroupStartException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.UnknownHostException;
import java.time.Duration;
import org.apache.ratis.util.function.CheckedConsumer;
import org.apache.ratis.util.function.CheckedFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Verifies that this node can listen on its raft address. A host name is retried for a while, because a Kubernetes
 * pod's name is published seconds after its start, and may resolve to the previous pod's address until then.
 */
record RaftAddressCheck(
        InstanceKey address,
        CheckedFunction<String, InetAddress, UnknownHostException> resolver,
        CheckedConsumer<Duration, InterruptedException> pause) {
    static final Duration LIMIT = Duration.ofSeconds(15);

    static final Duration PAUSE = Duration.ofMillis(500);

    private static final Logger LOG = LoggerFactory.getLogger(RaftAddressCheck.class);

    /**
     * Blocks until this node can listen on its raft address.
     *
     * @throws GroupStartException if the port is in use, or the address does not belong to this machine: immediately
     *     for an IP address, and after {@link #LIMIT} for a host name
     */
    void awaitBindable() throws GroupStartException {
        String problem = findBindProblem();
        if (problem != null && !isIpAddress()) {
            LOG.info("{}: waiting for up to {} s for that to change", problem, LIMIT.toSeconds());
            for (Duration left = LIMIT; problem != null && left.isPositive(); left = left.minus(PAUSE)) {
                try {
                    pause.accept(PAUSE);
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                    throw new GroupStartException("interrupted while waiting for the raft address " + address, e);
                }
                problem = findBindProblem();
            }
        }
        if (problem != null) {
            throw new GroupStartException(problem);
        }
    }

    private boolean isIpAddress() {
        try {
            var _ = InetAddress.ofLiteral(address.host());
            return true;
        } catch (IllegalArgumentException e) {
            return false;
        }
    }

    /** Returns the reason why this node cannot listen on its raft address yet, or null if it can. */
    private @Nullable String findBindProblem() throws GroupStartException {
        InetAddress resolved;
        try {
            resolved = resolver.apply(address.host());
        } catch (UnknownHostException e) {
            return "the host of the raft address " + address + " cannot be resolved";
        }
        IOException bindFailure = tryBind(resolved, address.port());
        if (bindFailure == null) {
            return null;
        }
        if (tryBind(resolved, 0) != null) {
            return "the raft address " + address + " stands for " + resolved.getHostAddress()
                    + ", which is no address of this machine (" + bindFailure.getMessage() + ")";
        }
        throw new GroupStartException(
                "cannot listen on the raft address " + address + ": " + bindFailure.getMessage()
                        + ". Is another freno running on it?",
                bindFailure);
    }

    /** Tries to bind a socket to the address, and returns the exception, or null on success. */
    private static @Nullable IOException tryBind(InetAddress address, int port) {
        try (ServerSocket socket = new ServerSocket()) {
            socket.setReuseAddress(true);
            socket.bind(new InetSocketAddress(address, port));
            return null;
        } catch (IOException e) {
            return e;
        }
    }
}
