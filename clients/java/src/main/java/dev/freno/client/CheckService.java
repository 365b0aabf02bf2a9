package dev.freno.client;

import java.util.concurrent.CompletableFuture;

/** Answers checks without a network, for a freno node in the same process or for a test. Thread-safe. */
@FunctionalInterface
public interface CheckService {
    /**
     * Handles one check, and returns the same response as freno's HTTP API would.
     *
     * @param target the path and query, such as {@code /check/archiver/mysql/main1?wait=5000ms}
     * @return the future response, which the client cancels if it no longer needs the response
     */
    CompletableFuture<Reply> get(String target);

    /**
     * The response to a check, in the form that freno's HTTP API uses.
     *
     * @param status the HTTP status code
     * @param body the JSON body
     */
    record Reply(int status, String body) {}
}
