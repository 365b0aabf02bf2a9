package dev.freno.server;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;

/** A fake HTTP health check endpoint of a database host. A test sets its status, or makes requests hang. */
final class FakeHealthEndpoint implements AutoCloseable {
    /** A pseudo status that leaves requests unanswered until a real HTTP status is set. */
    static final int SILENCE = 0;

    private final HttpServer server;
    private final List<String> paths = new CopyOnWriteArrayList<>();
    private final Queue<HttpExchange> unanswered = new ConcurrentLinkedQueue<>();
    private volatile int status;

    private FakeHealthEndpoint(String address, int port, int status) {
        this.status = status;
        try {
            server = HttpServer.create(new InetSocketAddress(InetAddress.ofLiteral(address), port), 0);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        server.createContext("/", this::handleRequest);
        server.start();
    }

    static FakeHealthEndpoint startWithStatus(int status, String address, int port) {
        return new FakeHealthEndpoint(address, port, status);
    }

    private void handleRequest(HttpExchange exchange) throws IOException {
        paths.add(exchange.getRequestURI().toString());
        unanswered.add(exchange);
        answerPendingRequests();
    }

    private void answerPendingRequests() throws IOException {
        int now = status;
        if (now == SILENCE) {
            return;
        }
        for (HttpExchange next = unanswered.poll(); next != null; next = unanswered.poll()) {
            next.sendResponseHeaders(now, -1);
            next.close();
        }
    }

    /** Sets the HTTP status for all later requests, and for the requests that are still waiting for a response. */
    void setStatus(int latest) {
        status = latest;
        try {
            answerPendingRequests();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the URL paths of all requests received, in order of arrival. */
    List<String> requestedPaths() {
        return List.copyOf(paths);
    }

    @Override
    public void close() {
        server.stop(0);
    }
}
