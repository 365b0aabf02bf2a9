package dev.freno.server.http;

import dev.freno.core.store.InstanceKey;
import dev.freno.lab.Eventually;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** A fake HTTP server that stands in for the leader node, and answers each request with a scripted response. */
public final class ScriptedLeader implements AutoCloseable {
    /** A scripted response that sends nothing and leaves the connection open. */
    static final String SILENCE = "";

    /** A suffix for a scripted response that closes the connection after the response is sent. */
    static final String CLOSE = "\0";

    private final ServerSocket server = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    private final List<Socket> connections = new CopyOnWriteArrayList<>();
    private final AtomicInteger accepted = new AtomicInteger();

    /** The request line and header lines of each request received. */
    final List<List<String>> requests = new CopyOnWriteArrayList<>();

    private volatile Function<String, String> script;

    /**
     * Starts the fake leader on a free loopback port.
     *
     * @param script maps an HTTP request line to the raw text of the response
     */
    public ScriptedLeader(Function<String, String> script) throws IOException {
        this.script = script;
        Thread.ofVirtual().start(this::acceptConnections);
    }

    /** Builds a raw HTTP response with a JSON body, and the header that identifies its sender as the leader. */
    static String leaderResponse(String id, int status, String body) {
        return rawResponse(status, "X-Freno-Leading: " + id + "\r\nContent-Type: application/json\r\n", body);
    }

    public static String rawResponse(int status, String headers, String body) {
        return "HTTP/1.1 " + status + " Said\r\n" + headers + "Content-Length: " + body.length() + "\r\n\r\n" + body;
    }

    void setScript(Function<String, String> other) {
        script = other;
    }

    public InstanceKey address() {
        return new InstanceKey("127.0.0.1", server.getLocalPort());
    }

    int connectionCount() {
        return accepted.get();
    }

    /** Returns how many requests were received for this path and query. */
    long countRequestsTo(String target) {
        return requests.stream()
                .filter(head -> head.getFirst().contains(" " + target + " "))
                .count();
    }

    void awaitRequests(int count) {
        Eventually.eventually("requests", Eventually.DEFAULT_TIMEOUT, requests::size, size -> size >= count);
    }

    private void acceptConnections() {
        try {
            while (true) {
                Socket connection = server.accept();
                accepted.incrementAndGet();
                connections.add(connection);
                Thread.ofVirtual().start(() -> serveConnection(connection));
            }
        } catch (IOException closed) {
            // The test has closed the listening socket.
        }
    }

    private void serveConnection(Socket connection) {
        try (connection) {
            BufferedReader in =
                    new BufferedReader(new InputStreamReader(connection.getInputStream(), StandardCharsets.ISO_8859_1));
            for (List<String> head = readRequestHead(in); head != null; head = readRequestHead(in)) {
                requests.add(head);
                String answer = script.apply(head.getFirst());
                boolean closes = answer.endsWith(CLOSE);
                String response = closes ? answer.substring(0, answer.length() - 1) : answer;
                connection.getOutputStream().write(response.getBytes(StandardCharsets.ISO_8859_1));
                if (closes) {
                    return;
                }
            }
        } catch (IOException gone) {
            // The forwarding node or the test has closed the connection.
        }
    }

    private static @Nullable List<String> readRequestHead(BufferedReader in) throws IOException {
        List<String> head = new ArrayList<>();
        for (String line = in.readLine(); line != null; line = in.readLine()) {
            if (line.isEmpty()) {
                return head;
            }
            head.add(line);
        }
        return null;
    }

    @Override
    public void close() {
        try {
            server.close();
            for (Socket connection : connections) {
                connection.close();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
