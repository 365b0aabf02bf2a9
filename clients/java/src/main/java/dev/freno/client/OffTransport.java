package dev.freno.client;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/** Allows every check without a node, for the address {@code off}. Thread-safe. */
final class OffTransport implements CheckTransport {
    private static final Logger LOG = System.getLogger(Freno.class.getPackageName());
    private static final int OK = 200;
    private static final String PERMISSION = "{\"StatusCode\":200,\"Value\":0,\"Threshold\":1,\"Reason\":\"OK\"}";

    private final Set<String> warnings = ConcurrentHashMap.newKeySet();

    @Override
    public CompletableFuture<Answer> sendCheck(CheckRequest checkRequest, Duration wait) {
        String warning = "freno: FRENO_URL is off, so " + checkRequest.app() + " writes to " + checkRequest.store()
                + " without asking";
        if (warnings.add(warning)) {
            LOG.log(Level.WARNING, warning);
        }
        return CompletableFuture.completedFuture(Answer.of(checkRequest, OK, PERMISSION));
    }

    @Override
    public CompletableFuture<?> sendNotice(CheckRequest notice) {
        return CompletableFuture.completedFuture(true);
    }

    @Override
    public boolean isReachable() {
        return true;
    }
}
