package dev.freno.server.group.mysql;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * A TCP proxy in front of a database server that drops the response to the next request containing a given text, and
 * all later responses on that connection. The proxy can also delay logins.
 */
final class ResponseDroppingProxy implements AutoCloseable {
    private static final InetAddress LOCALHOST = InetAddress.ofLiteral("127.0.0.1");

    private final int target;
    private final ServerSocket listener;
    private final List<Socket> sockets = new CopyOnWriteArrayList<>();
    private final AtomicReference<@Nullable String> marker = new AtomicReference<>();
    private volatile Duration loginDelay = Duration.ZERO;

    ResponseDroppingProxy(int target) throws IOException {
        this.target = target;
        listener = new ServerSocket(0, 50, LOCALHOST);
        var _ = Thread.startVirtualThread(this::acceptConnections);
    }

    int port() {
        return listener.getLocalPort();
    }

    /** Drops the server's response to the next request that contains this text. */
    void dropResponseTo(String text) {
        marker.set(text);
    }

    /** Delays the server's greeting on each new connection, as a slow reverse look-up of the client's name does. */
    void delayLogins(Duration delay) {
        loginDelay = delay;
    }

    boolean hasDroppedResponse() {
        return marker.get() == null;
    }

    private void acceptConnections() {
        try {
            while (true) {
                Socket client = listener.accept();
                Socket server = new Socket(LOCALHOST, target);
                sockets.addAll(List.of(client, server));
                AtomicBoolean lost = new AtomicBoolean();
                var _ = Thread.startVirtualThread(() -> relayBytes(client, server, lost, true));
                var _ = Thread.startVirtualThread(() -> relayBytes(server, client, lost, false));
            }
        } catch (IOException e) {
            // The proxy was closed, so no more connections are accepted.
        }
    }

    private void relayBytes(Socket from, Socket to, AtomicBoolean lost, boolean requests) {
        try (from;
                to) {
            InputStream in = from.getInputStream();
            OutputStream out = to.getOutputStream();
            byte[] bytes = new byte[8192];
            Thread.sleep(requests ? Duration.ZERO : loginDelay);
            for (int n = in.read(bytes); n >= 0; n = in.read(bytes)) {
                if (requests) {
                    dropResponsesIfRequestMatches(new String(bytes, 0, n, StandardCharsets.ISO_8859_1), lost);
                }
                if (requests || !lost.get()) {
                    out.write(bytes, 0, n);
                }
            }
        } catch (IOException | InterruptedException e) {
            // The client or the server has closed the connection.
        }
    }

    private void dropResponsesIfRequestMatches(String request, AtomicBoolean lost) {
        String wanted = marker.get();
        if (wanted != null && request.contains(wanted) && marker.compareAndSet(wanted, null)) {
            lost.set(true);
        }
    }

    @Override
    public void close() throws IOException {
        listener.close();
        for (Socket socket : sockets) {
            socket.close();
        }
    }
}
