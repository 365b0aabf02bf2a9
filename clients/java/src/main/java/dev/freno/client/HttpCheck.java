package dev.freno.client;

import java.net.ConnectException;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One check in flight over HTTP, which is retried once on a second node. The future completes with an {@link Answer}
 * even if no node responds. Cancelling the future aborts the HTTP request.
 */
final class HttpCheck extends CompletableFuture<Answer> {
    private final HttpTransport servers;
    private final CheckRequest checkRequest;
    private final Duration wait;
    private final Duration limit;
    private final long askedNanos = System.nanoTime();
    private volatile @Nullable CompletableFuture<?> request;
    private volatile int failureCountWhenSent;

    /** Creates an HTTP check. The request is not sent until {@link #start} is called. */
    HttpCheck(HttpTransport servers, CheckRequest checkRequest, Duration wait) {
        this.servers = servers;
        this.checkRequest = checkRequest;
        this.wait = wait;
        this.limit = servers.timeout().plus(wait);
    }

    void start() {
        int first = servers.preferredServerIndex();
        int second = (first + 1) % servers.serverCount();
        sendToServer(first, answer -> {
            if (second != first && answer.shouldRetryOnOtherNode()) {
                sendToServer(
                        second, other -> completeWithAnswer(other.shouldRetryOnOtherNode() ? answer : other, second));
            } else {
                completeWithAnswer(answer, first);
            }
        });
    }

    private void completeWithAnswer(Answer answer, int server) {
        if (!isDone()) {
            complete(servers.recordCheckOutcome(
                    answer, server, askedNanos, responseOverdueSinceNanos(askedNanos, wait, System.nanoTime())));
        }
    }

    /**
     * Returns the time since which a response has been overdue, which marks the start of an outage. The time for which
     * the server was allowed to hold the request (long polling) does not count.
     */
    static long responseOverdueSinceNanos(long askedNanos, Duration wait, long now) {
        return askedNanos + Math.min(now - askedNanos, wait.toNanos());
    }

    private void sendToServer(int server, Consumer<Answer> then) {
        long sentNanos = System.nanoTime();
        failureCountWhenSent = servers.failureCount(server);
        CompletableFuture<HttpResponse<String>> exchange = servers.sendRequest(server, checkRequest, wait);
        request = exchange;
        if (isDone()) {
            exchange.cancel(true);
            return;
        }
        var unused = HttpTransport.withTimeLimit(exchange, limit)
                .handle((received, failure) -> toAnswer(server, received, failure, System.nanoTime() - sentNanos))
                .thenAccept(then)
                .exceptionally(defect -> {
                    completeExceptionally(defect);
                    return null;
                });
    }

    /**
     * Converts an HTTP result to an answer. A response that is read after the time limit is discarded, because this
     * process may have been paused and the response may be stale.
     */
    private Answer toAnswer(
            int server, @Nullable HttpResponse<String> response, @Nullable Throwable failure, long tookNanos) {
        if (response == null || tookNanos > limit.toNanos()) {
            return recordNoResponse(
                    server,
                    "no freno node answers at " + servers.serverName(server) + " (" + describeFailure(failure) + ")");
        }
        try {
            return Answer.of(checkRequest, response.statusCode(), response.body());
        } catch (IllegalArgumentException notFreno) {
            return recordNoResponse(
                    server, Answer.describeInvalidResponse(servers.serverName(server), response.statusCode()));
        }
    }

    private Answer recordNoResponse(int server, String why) {
        if (!isDone()) {
            servers.recordFailure(server, failureCountWhenSent);
        }
        return Answer.noResponse(checkRequest, why, false);
    }

    private String describeFailure(@Nullable Throwable thrown) {
        Throwable failure = thrown instanceof CompletionException ? thrown.getCause() : thrown;
        if (failure == null || failure instanceof TimeoutException) {
            return "none within " + limit.toMillis() + " ms";
        }
        if (failure instanceof ConnectException || failure instanceof HttpConnectTimeoutException) {
            return "it cannot be reached";
        }
        return failure.getMessage() == null ? failure.toString() : failure.getMessage();
    }

    @Override
    public boolean cancel(boolean mayInterruptIfRunning) {
        boolean cancelled = super.cancel(mayInterruptIfRunning);
        CompletableFuture<?> running = request;
        if (running != null) {
            running.cancel(true);
        }
        return cancelled;
    }
}
