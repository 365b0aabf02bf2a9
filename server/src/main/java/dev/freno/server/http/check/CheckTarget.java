package dev.freno.server.http.check;

import dev.freno.core.check.CheckRequest;
import dev.freno.server.http.wire.Parameters;
import dev.freno.server.http.wire.Rejected;
import dev.freno.server.http.wire.TargetText;
import dev.freno.server.stores.check.WaitingChecks;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Parses the URL of a check: {@code /check/:app/:storeType/:storeName} and its three variants.
 *
 * <p>Only the app may be empty: {@code /check//mysql/main1} is answered with "no app indicated". Any other empty
 * segment is a double or trailing slash, and such a path is not found.
 */
public final class CheckTarget {
    /** The common prefix of the paths of all checks. */
    public static final String CHECK = "/check";

    private static final String WAIT = "wait";
    private static final String LOAD = "load";

    private CheckTarget() {}

    /**
     * Parses the URL of an HTTP request into a check, or returns null if the URL is not that of a check.
     *
     * @param target the path and query as sent
     * @throws Rejected if the target is a check with an invalid parameter
     */
    public static @Nullable CheckRequest parse(String target) throws Rejected {
        if (!target.startsWith(CHECK)) {
            return null;
        }
        int end = TargetText.pathEnd(target);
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
                parameter(path[2]),
                parameter(path[3]),
                parameter(path[4]),
                isRead ? Parameters.threshold(parameter(path[5])) : null,
                path[1].endsWith("-if-exists"),
                isLowPriority(target, end),
                CheckRequest.Origin.CLIENT);
    }

    private static String parameter(String segment) throws Rejected {
        return TargetText.parameter(segment, 0, segment.length());
    }

    private static boolean isLowPriority(String target, int end) {
        try {
            return end < target.length() && "low".equals(TargetText.query(target, end, "p"));
        } catch (Rejected otherValue) {
            return false;
        }
    }

    /** Returns the {@code wait} parameter: how long the client waits for the check to be allowed. Zero if absent. */
    public static Duration waitTime(String target) throws Rejected {
        String wait = TargetText.query(target, TargetText.pathEnd(target), WAIT);
        return wait == null ? Duration.ZERO : Parameters.waitTime(wait, WaitingChecks.LONGEST);
    }

    /**
     * Returns whether a check's URL has a {@code wait} or {@code load} parameter, valid or not.
     * {@link FastCheckHandler} leaves such checks to Vert.x.
     */
    static boolean hasWaitOrLoad(String target) throws Rejected {
        int end = TargetText.pathEnd(target);
        return end < target.length()
                && (TargetText.queryText(target, end, WAIT) != null || TargetText.queryText(target, end, LOAD) != null);
    }

    /**
     * Returns whether the query has the {@code load} parameter, which asks for the store's load in a response header.
     */
    static boolean wantsLoad(String target) {
        int end = TargetText.pathEnd(target);
        try {
            return end < target.length() && TargetText.queryText(target, end, LOAD) != null;
        } catch (Rejected brokenValue) {
            return false;
        }
    }
}
