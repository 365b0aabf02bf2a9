package dev.freno.lab;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * A TCP proxy that injects network faults between two programs. Each fault applies at once to existing and new
 * connections, and lasts until {@link #clearFaults()}. Faults can be combined: one {@link OneWayProxyLink} (direction) may be slow while
 * the other hangs.
 *
 * <p>The proxy buffers at most 1 MiB per connection and direction, and then stops reading from the sender. Thread-safe.
 * Each fault is in effect when its method returns.
 */
public final class FaultProxy implements AutoCloseable {
    private final InetSocketAddress address;
    private volatile InetSocketAddress target;
    private final OneWayProxyLink clientToServer = new OneWayProxyLink();
    private final OneWayProxyLink serverToClient = new OneWayProxyLink();
    private final Set<ProxiedConnection> connections = ConcurrentHashMap.newKeySet();
    private final AtomicInteger accepted = new AtomicInteger();
    private @Nullable ServerSocket listener;
    private @Nullable Thread acceptor;
    private boolean closed;

    private FaultProxy(InetSocketAddress address, InetSocketAddress target) {
        this.address = address;
        this.target = target;
    }

    /**
     * Starts a TCP proxy that forwards traffic normally until a fault is injected.
     *
     * @param address the loopback address and free port to listen on
     * @param target the address to forward each connection to, which need not be listening yet
     * @throws UncheckedIOException if the proxy cannot bind its address
     */
    public static FaultProxy start(InetSocketAddress address, InetSocketAddress target) {
        FaultProxy proxy = new FaultProxy(address, target);
        proxy.clearFaults();
        return proxy;
    }

    /** Starts a proxy on a free port of 127.0.0.1 that forwards to the given local port. */
    public static FaultProxy startForPort(int port) {
        InetAddress localhost = InetAddress.ofLiteral(ServerProcess.LOCALHOST);
        return start(new InetSocketAddress(localhost, FreePorts.allocate()), new InetSocketAddress(localhost, port));
    }

    public int port() {
        return address.getPort();
    }

    /** Returns the number of connections that are open in the proxy, even if a fault currently blocks their traffic. */
    public int openConnectionCount() {
        return connections.size();
    }

    /** Returns the total number of connections that the proxy has accepted. */
    public int acceptedConnectionCount() {
        return accepted.get();
    }

    /** Forwards new connections to another port of 127.0.0.1. Existing connections keep their target. */
    public void redirectToPort(int port) {
        target = new InetSocketAddress(target.getAddress(), port);
    }

    /** Returns the client-to-server direction of the proxy, so that a test can delay or drop only that traffic. */
    public OneWayProxyLink clientToServer() {
        return clientToServer;
    }

    /** Returns the server-to-client direction of the proxy, so that a test can delay or drop only that traffic. */
    public OneWayProxyLink serverToClient() {
        return serverToClient;
    }

    /** Holds back all traffic in both directions, without closing any connection. */
    public void blockTraffic() {
        clientToServer.blockTraffic();
        serverToClient.blockTraffic();
    }

    /** Closes all proxied connections, and refuses new connections until {@link #clearFaults()}. */
    public synchronized void closeAndRefuseConnections() {
        try {
            if (listener != null && acceptor != null) {
                listener.close();
                // Wait for the accepting thread to end, because a closed listening socket keeps accepting connections
                // while a thread is still blocked in accept().
                acceptor.join();
                Eventually.eventually("new connections are refused", this::isRefusingConnections);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        listener = null;
        connections.forEach(ProxiedConnection::close);
    }

    /**
     * Tests whether connections are refused. A closed listening socket may briefly accept connections, because a child
     * process that another thread is starting holds a copy of the file descriptor.
     */
    private boolean isRefusingConnections() {
        try (Socket _ = new Socket(address.getAddress(), address.getPort())) {
            return false;
        } catch (IOException e) {
            return true;
        }
    }

    /** Resets all existing connections with a TCP RST. New connections are still accepted. */
    public void resetConnections() {
        connections.forEach(ProxiedConnection::reset);
    }

    /**
     * Ends all faults, and delivers the traffic that was held back. Connections that lost bytes are reset, because a
     * TCP stream cannot continue after a gap.
     */
    public synchronized void clearFaults() {
        connections.stream().filter(ProxiedConnection::hasDroppedBytes).forEach(ProxiedConnection::reset);
        clientToServer.clearFaults();
        serverToClient.clearFaults();
        if (listener == null && !closed) {
            try {
                ServerSocket opened = new ServerSocket();
                opened.setReuseAddress(true);
                opened.bind(address);
                listener = opened;
                acceptor = Thread.ofVirtual().start(() -> acceptConnections(opened));
            } catch (IOException e) {
                throw new UncheckedIOException(address + " -> " + target + ": " + e.getMessage(), e);
            }
        }
    }

    private void acceptConnections(ServerSocket from) {
        try {
            while (true) {
                ProxiedConnection connection = new ProxiedConnection(from.accept(), connections::remove);
                accepted.incrementAndGet();
                connections.add(connection);
                connection.start(target, clientToServer, serverToClient);
            }
        } catch (IOException e) {
            // The proxy has closed its listening socket to refuse new connections, which ends the accept loop.
        }
    }

    /** Closes all proxied connections and stops listening permanently. Idempotent. */
    @Override
    public synchronized void close() {
        closed = true;
        closeAndRefuseConnections();
    }
}
