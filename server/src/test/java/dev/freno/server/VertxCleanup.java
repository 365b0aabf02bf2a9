package dev.freno.server;

import io.vertx.core.Vertx;
import java.util.concurrent.TimeUnit;

/** Releases the threads and sockets of a test's Vert.x instance. */
public final class VertxCleanup {
    private VertxCleanup() {}

    /**
     * Closes the instance, and continues after a time limit, as the shutdown of a node does. If a server closes a
     * connection that a closing HTTP client is just setting up, Vert.x 5.0 may never report the end of its shutdown.
     */
    public static void close(Vertx vertx) {
        vertx.close()
                .toCompletionStage()
                .toCompletableFuture()
                .completeOnTimeout(null, 10, TimeUnit.SECONDS)
                .join();
    }
}
