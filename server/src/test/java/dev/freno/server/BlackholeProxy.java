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
 * Passes bytes on to a server, as a balancer or firewall does that may forget a connection: that one stays open, and no answer comes on it any more, while
 * new ones work.
 */
final class BlackholeProxy implements AutoCloseable {
    private final ServerSocket listener;
    private final int target;
    private final List<RelayedConnection> connections = new CopyOnWriteArrayList<>();
    private final AtomicInteger silentLogins = new AtomicInteger();

    private record RelayedConnection(Socket client, Socket server, AtomicInteger isSilent) {}

    /** @param target a port of 127.0.0.1 */
    BlackholeProxy(int target) {
        this.target = target;
        try {
            listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        var _ = Thread.startVirtualThread(this::accept);
    }

    String address() {
        return "127.0.0.1:" + listener.getLocalPort();
    }

    /** How many it has taken so far. */
    int connectionCount() {
        return connections.size();
    }

    /** No answer arrives any more on the connections that there are. */
    void blackholeOpenConnections() {
        connections.forEach(each -> each.isSilent.set(1));
    }

    /** Those that come next get no answer at all. */
    void blackholeNextConnections(int count) {
        silentLogins.set(count);
    }

    private void accept() {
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
            // which is how it ends
        }
    }

    /** Like a firewall, it does not tell one side that the other has gone once it has forgotten the connection. */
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
            // The other direction ends with it.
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
