package dev.freno.client;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** Delivers checks to freno, either over HTTP or to a {@link CheckService} in this process. Thread-safe. */
interface CheckTransport {
    Duration NOTICE_TIMEOUT = Duration.ofMillis(500);

    /**
     * Sends a check. A network failure yields an answer, not an exception. Cancelling the future aborts the request.
     *
     * @param wait how long the server may hold the request while it waits for the store to become writable
     */
    CompletableFuture<Answer> sendCheck(CheckRequest checkRequest, Duration wait);

    /**
     * Sends a request whose answer does not matter, without a retry and without notifying the listeners. The future
     * completes within {@link #NOTICE_TIMEOUT}, and never fails.
     */
    CompletableFuture<?> sendNotice(CheckRequest notice);

    /** Returns whether any freno node is reachable. Blocks for at most the request timeout. */
    boolean isReachable();
}
