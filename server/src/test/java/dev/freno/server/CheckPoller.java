package dev.freno.server;

import dev.freno.lab.Eventually;
import dev.freno.server.http.RawHttpClient;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * An HTTP client that repeats one check every few milliseconds on its own thread and records all responses, so that a
 * test can assert that some status never occurred. Times are {@link System#nanoTime()} values.
 */
public final class CheckPoller implements AutoCloseable {
    private static final Duration DEFAULT_PAUSE = Duration.ofMillis(5);

    private final int port;
    private final String path;
    private final Duration pause;
    private final List<RecordedResponse> seen = new CopyOnWriteArrayList<>();
    private final Thread thread;
    private volatile boolean watching = true;

    /** A plain socket, because the JDK's HTTP client needs several times as much CPU time for each request. */
    private volatile @Nullable RawHttpClient connection;

    /**
     * One recorded HTTP response, with the times at which the request was sent and answered.
     *
     * @param status the HTTP status, or 0 if the request failed without a response
     */
    public record RecordedResponse(long sentNanos, long answeredNanos, int status, String body) {
        @Override
        public String toString() {
            return status + " " + body.strip();
        }
    }

    private CheckPoller(int port, String path, Duration pause) {
        this.port = port;
        this.path = path;
        this.pause = pause;
        thread = Thread.ofPlatform().daemon().name("watch " + path).start(this::pollUntilClosed);
    }

    /** Starts polling a URL path. The freno node need not be running yet. */
    public static CheckPoller start(int port, String path) {
        return start(port, path, DEFAULT_PAUSE);
    }

    /** Starts polling a URL path, with the given pause after each response. */
    public static CheckPoller start(int port, String path, Duration pause) {
        return new CheckPoller(port, path, pause);
    }

    public static CheckPoller start(LocalNode node, String store) {
        return start(node.port(), "/check/watch/mysql/" + store);
    }

    private void pollUntilClosed() {
        while (watching) {
            seen.add(sendCheck());
            LockSupport.parkNanos(pause.toNanos());
        }
        disconnect();
    }

    private RecordedResponse sendCheck() {
        long sent = System.nanoTime();
        try {
            RawHttpClient client = connection;
            if (client == null) {
                client = new RawHttpClient(port);
                connection = client;
            }
            RawHttpClient.Response response = client.send(
                            "GET " + path + " HTTP/1.1\r\nHost: 127.0.0.1:" + port + "\r\n\r\n")
                    .readResponse(false);
            return new RecordedResponse(sent, System.nanoTime(), response.status(), response.body());
        } catch (IOException e) {
            disconnect();
            return new RecordedResponse(sent, System.nanoTime(), 0, String.valueOf(e.getMessage()));
        }
    }

    /** Closes the connection, which also ends the wait for a response. */
    private void disconnect() {
        RawHttpClient client = connection;
        connection = null;
        try {
            if (client != null) {
                client.close();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    public List<RecordedResponse> responses() {
        return List.copyOf(seen);
    }

    /** Returns the responses to the requests that were sent within the given time range. */
    public List<RecordedResponse> responsesBetween(long fromNanos, long toNanos) {
        return seen.stream()
                .filter(each -> each.sentNanos() - fromNanos >= 0 && toNanos - each.sentNanos() > 0)
                .toList();
    }

    /** Waits for the first response that matches the predicate, among the requests sent since {@code fromNanos}. */
    public RecordedResponse awaitMatchingResponse(String what, long fromNanos, Predicate<RecordedResponse> wanted) {
        Eventually.eventually(
                what + " from " + this,
                LocalNode.AWAIT_TIMEOUT,
                () -> seen.stream().anyMatch(each -> each.sentNanos() - fromNanos >= 0 && wanted.test(each)));
        return seen.stream()
                .filter(each -> each.sentNanos() - fromNanos >= 0 && wanted.test(each))
                .findFirst()
                .orElseThrow();
    }

    public RecordedResponse awaitStatus(int status, long fromNanos) {
        return awaitMatchingResponse("status " + status, fromNanos, each -> each.status() == status);
    }

    /** Waits until at least {@code count} responses have been recorded. */
    public void awaitResponseCount(int count) {
        Eventually.eventually("answers from " + this, LocalNode.AWAIT_TIMEOUT, () -> seen.size() >= count);
    }

    /** Waits until at least {@code count} responses have been recorded for requests sent since {@code fromNanos}. */
    public void awaitResponseCount(int count, long fromNanos) {
        Eventually.eventually(
                "answers from " + this,
                LocalNode.AWAIT_TIMEOUT,
                () -> responsesBetween(fromNanos, System.nanoTime()).size() >= count);
    }

    @Override
    public String toString() {
        return path;
    }

    @Override
    public void close() {
        watching = false;
        disconnect();
        thread.interrupt();
        try {
            thread.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
