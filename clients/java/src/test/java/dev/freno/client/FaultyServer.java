package dev.freno.client;

import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.atomic.AtomicInteger;

/** A server that reads each request and then sends an invalid response, either once or in an endless loop. */
final class FaultyServer implements AutoCloseable {
    final AtomicInteger requests = new AtomicInteger();
    final AtomicInteger ended = new AtomicInteger();
    private final ServerSocket server;
    private final byte[] bytes;
    private final boolean endless;
    private final boolean hangs;

    private FaultyServer(String text, boolean endless, boolean hangs) {
        this.bytes = text.getBytes(StandardCharsets.ISO_8859_1);
        this.endless = endless;
        this.hangs = hangs;
        try {
            server = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        startDaemonThread(this::acceptConnections);
    }

    /** Starts a server that sends the text and closes the connection. */
    static FaultyServer sendingOnce(String text) {
        return new FaultyServer(text, false, false);
    }

    /** Starts a server that repeats the text until the client disconnects. */
    static FaultyServer sendingEndlessly(String text) {
        return new FaultyServer(text, true, false);
    }

    /** Starts a server that sends the text, and then keeps the connection open without sending more. */
    static FaultyServer hangsAfter(String text) {
        return new FaultyServer(text, false, true);
    }

    String address() {
        return "http://127.0.0.1:" + server.getLocalPort();
    }

    private static void startDaemonThread(Runnable task) {
        Thread thread = new Thread(task, "faulty-server");
        thread.setDaemon(true);
        thread.start();
    }

    private void acceptConnections() {
        try {
            while (true) {
                Socket client = server.accept();
                startDaemonThread(() -> handleConnection(client));
            }
        } catch (IOException closed) {
            // The test has closed the server socket.
        }
    }

    private void handleConnection(Socket client) {
        try (client) {
            if (client.getInputStream().read(new byte[4096]) < 0) {
                return;
            }
            requests.incrementAndGet();
            try {
                sendFaultyResponse(client);
            } finally {
                ended.incrementAndGet();
            }
        } catch (IOException gone) {
            // The client has closed the connection.
        }
    }

    private void sendFaultyResponse(Socket client) throws IOException {
        OutputStream out = client.getOutputStream();
        do {
            out.write(bytes);
        } while (endless);
        if (hangs) {
            client.getInputStream().transferTo(OutputStream.nullOutputStream());
        }
    }

    /** Describes the server's behaviour and the first 60 bytes of its response. */
    @Override
    public String toString() {
        String text = new String(bytes, 0, Math.min(bytes.length, 60), StandardCharsets.ISO_8859_1);
        return (endless ? "floods " : hangs ? "hangs after " : "sends ") + text.replaceAll("\\s+", " ");
    }

    @Override
    public void close() throws IOException {
        server.close();
    }
}
