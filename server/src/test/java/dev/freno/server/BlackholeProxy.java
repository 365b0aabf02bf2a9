package dev.freno.server;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A TCP proxy that simulates a load balancer or firewall that drops connections silently. A dropped connection stays
 * open but delivers no more responses, while new connections work.
 */
final class BlackholeProxy implements AutoCloseable {
    private final ServerSocket listener;
    private final int target;
    private final List<RelayedConnection> connections = new CopyOnWriteArrayList<>();
    private final AtomicInteger silentLogins = new AtomicInteger();

    private record RelayedConnection(Socket client, Socket server, AtomicInteger isSilent) {}

    /** Starts a proxy on a free port that forwards to the port {@code target} of 127.0.0.1. */
    BlackholeProxy(int target) {
        this.target = target;
        try {
            listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        var _ = Thread.startVirtualThread(this::acceptConnections);
    }

    String address() {
        return "127.0.0.1:" + listener.getLocalPort();
    }

    /** Returns how many connections the proxy has accepted so far. */
    int connectionCount() {
        return connections.size();
    }

    /** Discards all further responses on the connections that are open now. */
    void blackholeOpenConnections() {
        connections.forEach(each -> each.isSilent.set(1));
    }

    /** Discards all responses on the next {@code count} new connections. */
    void blackholeNextConnections(int count) {
        silentLogins.set(count);
    }

    private void acceptConnections() {
        try {
            while (true) {
                Socket client = listener.accept();
                boolean isSilent = silentLogins.getAndUpdate(left -> Math.max(0, left - 1)) > 0;
                RelayedConnection relayed = new RelayedConnection(
                        client,
                        new Socket(InetAddress.getLoopbackAddress(), target),
                        new AtomicInteger(isSilent ? 1 : 0));
                connections.add(relayed);
                var _ = Thread.startVirtualThread(() -> forwardBytes(client, relayed.server, new AtomicInteger()));
                var _ = Thread.startVirtualThread(() -> forwardBytes(relayed.server, client, relayed.isSilent));
            }
        } catch (IOException closed) {
            // Closing the proxy closes the listening socket, which ends this loop.
        }
    }

    /**
     * Copies bytes from one socket to the other. On a dropped connection, neither data nor the end of the stream is
     * passed on, as with a firewall.
     */
    private static void forwardBytes(Socket from, Socket to, AtomicInteger isSilent) {
        byte[] bytes = new byte[8192];
        try {
            for (int count = from.getInputStream().read(bytes);
                    count >= 0;
                    count = from.getInputStream().read(bytes)) {
                if (isSilent.get() == 0) {
                    to.getOutputStream().write(bytes, 0, count);
                }
            }
            if (isSilent.get() == 0) {
                to.close();
            }
        } catch (IOException over) {
            // A socket was closed or reset, so there is nothing more to forward.
        }
    }

    @Override
    public void close() {
        try {
            listener.close();
            for (RelayedConnection relayed : connections) {
                relayed.client.close();
                relayed.server.close();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
