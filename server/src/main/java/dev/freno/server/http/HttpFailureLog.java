package dev.freno.server.http;

import dev.freno.core.time.TimeSource;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.ssl.NotSslRecordException;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A rate-limited log for failures that clients could trigger in bulk: requests that hit a bug in freno, and broken
 * connections. Thread-safe.
 */
final class HttpFailureLog {
    /**
     * The rate limit of the failure log: within this period, each kind of unexpected exception is logged once, and all
     * broken client connections are summarized in one line.
     */
    static final Duration WINDOW = Duration.ofMinutes(1);

    static final int MAX_KINDS = 100;
    private static final int MAX_MESSAGE = 100;

    private static final Logger LOG = LoggerFactory.getLogger(HttpFailureLog.class);

    private final TimeSource moments;
    private final Map<String, Long> suppressedUntil = new HashMap<>();
    private int brokenCount;
    private String lastBrokenReason = "";

    HttpFailureLog(TimeSource moments) {
        this.moments = moments;
    }

    void logRequestFailure(Throwable bug) {
        StackTraceElement[] trace = bug.getStackTrace();
        if (tryAcquireLogPermit(bug.getClass().getName() + "@" + (trace.length == 0 ? "" : trace[0]))) {
            LOG.error("A request failed by a bug in freno (at most one a minute of this kind is shown)", bug);
        }
    }

    /**
     * Returns whether this kind of exception (its class and the place where it was thrown) may be logged now. If so,
     * the same kind is suppressed for the next {@link #WINDOW}.
     */
    synchronized boolean tryAcquireLogPermit(String kind) {
        long now = moments.now().nanos();
        suppressedUntil.values().removeIf(until -> until <= now);
        return suppressedUntil.size() < MAX_KINDS && suppressedUntil.putIfAbsent(kind, now + WINDOW.toNanos()) == null;
    }

    synchronized void recordBrokenConnection(Throwable failure) {
        String why = describeFailure(failure);
        lastBrokenReason = why.substring(0, Math.min(why.length(), MAX_MESSAGE));
        brokenCount++;
    }

    /**
     * Describes why a connection broke. Only network and TLS errors are quoted, because the messages of the HTTP
     * library contain parts of the request, which may include passwords and tokens.
     */
    private static String describeFailure(Throwable failure) {
        Throwable cause =
                failure instanceof DecoderException && failure.getCause() != null ? failure.getCause() : failure;
        return switch (cause) {
            case NotSslRecordException _ -> "the client does not use TLS";
            case IOException network -> String.valueOf(network.getMessage());
            default -> "the client did not send valid HTTP";
        };
    }

    /** Logs how many client connections broke since the last call. Call it once per {@link #WINDOW}. */
    synchronized void logBrokenConnections() {
        if (brokenCount > 0) {
            LOG.info(
                    "{} connections of clients broke off within {} s; the last one: {}",
                    brokenCount,
                    WINDOW.toSeconds(),
                    lastBrokenReason);
            brokenCount = 0;
        }
    }
}
