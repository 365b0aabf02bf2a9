package dev.freno.server.http.check;

import dev.freno.core.check.CheckRequest;
import dev.freno.server.http.wire.RequestParameters;
import dev.freno.server.http.wire.RequestRejectedException;
import dev.freno.server.http.wire.RequestTarget;
import dev.freno.server.stores.check.CheckOptions;
import dev.freno.server.stores.check.WaitingChecks;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Parses the URL of a check: {@code /check/:app/:storeType/:storeName} and its three variants.
 *
 * <p>Only the app may be empty: {@code /check//mysql/main1} is answered with "no app indicated". Any other empty
 * segment is a double or trailing slash, and such a path is not found.
 */
public final class CheckUrlParser {
    /** The common prefix of the paths of all checks. */
    public static final String PATH_PREFIX = "/check";

    private static final String WAIT = "wait";
    private static final String LOAD = "load";
    private static final String WORKER = "worker";
    private static final String DONE = "done";
    private static final String SELF_PACED = "self-paced";

    private CheckUrlParser() {}

    /**
     * Parses the URL of an HTTP request into a check, or returns null if the URL is not that of a check.
     *
     * @param target the path and query as sent
     * @throws RequestRejectedException if the target is a check with an invalid parameter
     */
    public static @Nullable CheckRequest parse(String target) throws RequestRejectedException {
        if (!target.startsWith(PATH_PREFIX)) {
            return null;
        }
        int end = RequestTarget.indexOfPathEnd(target);
        String[] path = target.substring(0, end).split("/", -1);
        int segments =
                switch (path[1]) {
                    case "check", "check-if-exists" -> 5;
                    case "check-read", "check-read-if-exists" -> 6;
                    default -> -1;
                };
        boolean isRead = segments == 6;
        if (path.length != segments || path[3].isEmpty() || path[4].isEmpty() || path[segments - 1].isEmpty()) {
            return null;
        }
        return new CheckRequest(
                decodeSegment(path[2]),
                decodeSegment(path[3]),
                decodeSegment(path[4]),
                isRead ? RequestParameters.parseThreshold(decodeSegment(path[5])) : null,
                path[1].endsWith("-if-exists"),
                isLowPriority(target, end),
                CheckRequest.CheckOrigin.CLIENT);
    }

    private static String decodeSegment(String segment) throws RequestRejectedException {
        return RequestTarget.decodePathParameter(segment, 0, segment.length());
    }

    private static boolean isLowPriority(String target, int end) {
        try {
            return end < target.length() && "low".equals(RequestTarget.queryParameter(target, end, "p"));
        } catch (RequestRejectedException otherValue) {
            return false;
        }
    }

    /** Parses the parameters {@code wait}, {@code worker}, {@code done} and {@code self-paced}. */
    public static CheckOptions parseOptions(String target) throws RequestRejectedException {
        int end = RequestTarget.indexOfPathEnd(target);
        String wait = RequestTarget.queryParameter(target, end, WAIT);
        String worker = RequestTarget.queryParameter(target, end, WORKER);
        boolean hasWorker = worker != null && !worker.isEmpty();
        return new CheckOptions(
                wait == null ? Duration.ZERO : RequestParameters.parseWaitTime(wait, WaitingChecks.MAX_WAIT),
                hasWorker ? worker : null,
                hasWorker && RequestTarget.queryParameter(target, end, DONE) != null,
                hasWorker && RequestTarget.queryParameter(target, end, SELF_PACED) != null);
    }

    /**
     * Returns whether a check's URL has a {@code wait}, {@code worker} or {@code load} parameter, valid or not.
     * {@link FastCheckHandler} leaves such checks to Vert.x.
     */
    static boolean hasSlowPathParameter(String target) throws RequestRejectedException {
        int end = RequestTarget.indexOfPathEnd(target);
        return end < target.length()
                && (RequestTarget.queryParameterOfAnyLength(target, end, WAIT) != null
                        || RequestTarget.queryParameterOfAnyLength(target, end, WORKER) != null
                        || RequestTarget.queryParameterOfAnyLength(target, end, LOAD) != null);
    }

    /**
     * Returns whether the query has the {@code load} parameter, which asks for the store's load in a response header.
     */
    static boolean hasLoadParameter(String target) {
        int end = RequestTarget.indexOfPathEnd(target);
        try {
            return end < target.length() && RequestTarget.queryParameterOfAnyLength(target, end, LOAD) != null;
        } catch (RequestRejectedException brokenValue) {
            return false;
        }
    }
}
