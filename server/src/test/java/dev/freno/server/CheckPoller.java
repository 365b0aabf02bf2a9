package dev.freno.server;

import dev.freno.lab.Eventually;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;

/**
 * An HTTP client that repeats one check every few milliseconds on its own thread and records all responses, so that a
 * test can assert that some status never occurred. Times are {@link System#nanoTime()} values.
 */
public final class CheckPoller implements AutoCloseable {
    private static final long PAUSE_NANOS = Duration.ofMillis(5).toNanos();

    private final HttpClient client =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final HttpRequest request;
    private final List<RecordedResponse> seen = new CopyOnWriteArrayList<>();
    private final Thread thread;
    private volatile boolean watching = true;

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

    private CheckPoller(int port, String path) {
        request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
                .timeout(Duration.ofSeconds(10))
                .build();
        thread = Thread.ofPlatform().daemon().name("watch " + path).start(this::pollUntilClosed);
    }

    /** Starts polling a URL path. The freno node need not be running yet. */
    public static CheckPoller start(int port, String path) {
        return new CheckPoller(port, path);
    }

    public static CheckPoller start(LocalNode node, String store) {
        return new CheckPoller(node.port(), "/check/watch/mysql/" + store);
    }

    private void pollUntilClosed() {
        while (watching) {
            seen.add(sendCheck());
            LockSupport.parkNanos(PAUSE_NANOS);
        }
    }

    private RecordedResponse sendCheck() {
        long sent = System.nanoTime();
        try {
            var response = client.send(request, BodyHandlers.ofString());
            return new RecordedResponse(sent, System.nanoTime(), response.statusCode(), response.body());
        } catch (IOException e) {
            return new RecordedResponse(sent, System.nanoTime(), 0, String.valueOf(e.getMessage()));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return new RecordedResponse(sent, System.nanoTime(), 0, "interrupted");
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
        return request.uri().getPath();
    }

    @Override
    public void close() {
        watching = false;
        thread.interrupt();
        try {
            thread.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        client.close();
    }
}
