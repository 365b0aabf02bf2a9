package dev.freno.client;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** Delivers checks to freno, either over HTTP or to a {@link CheckService} in this process. Thread-safe. */
interface CheckTransport {
    /**
     * Sends a check. A network failure yields an answer, not an exception. Cancelling the future aborts the request.
     *
     * @param wait how long the server may hold the request while it waits for the store to become writable
     */
    CompletableFuture<Answer> sendCheck(CheckRequest checkRequest, Duration wait);

    /** Returns whether any freno node is reachable. Blocks for at most the request timeout. */
    boolean isReachable();
}
