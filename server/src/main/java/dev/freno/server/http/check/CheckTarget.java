package dev.freno.server.http.check;

import dev.freno.core.check.CheckRequest;
import dev.freno.server.http.wire.Parameters;
import dev.freno.server.http.wire.Rejected;
import dev.freno.server.http.wire.TargetText;
import dev.freno.server.stores.check.WaitingChecks;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Reads the target of a check: {@code /check/:app/:storeType/:storeName} and its three variants.
 *
 * <p>The app alone may be empty: {@code /check//mysql/main1} asks for nobody, which the contract answers with "no app
 * indicated". Any other empty segment is a double or trailing slash, and no such path exists.
 */
public final class CheckTarget {
    /** What the path of each check begins with. */
    public static final String CHECK = "/check";

    private static final String WAIT = "wait";
    private static final String LOAD = "load";

    private CheckTarget() {}

    /**
     * The check that a target asks for, null where it asks for something else.
     *
     * @param target the path and query as sent
     * @throws Rejected where it is a check and something in it is wrong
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

    /** How long the client waits for the check to be allowed; zero where it does not say. */
    public static Duration waitTime(String target) throws Rejected {
        String wait = TargetText.query(target, TargetText.pathEnd(target), WAIT);
        return wait == null ? Duration.ZERO : Parameters.waitTime(wait, WaitingChecks.LONGEST);
    }

    /** Whether the client wants more than an answer at once: to wait for it, be it for nonsense, or to know the load. */
    static boolean wantsMore(String target) throws Rejected {
        int end = TargetText.pathEnd(target);
        return end < target.length()
                && (TargetText.queryText(target, end, WAIT) != null || TargetText.queryText(target, end, LOAD) != null);
    }

    /** Whether the client wants to know the load, which only a body has else. */
    static boolean wantsLoad(String target) {
        int end = TargetText.pathEnd(target);
        try {
            return end < target.length() && TargetText.queryText(target, end, LOAD) != null;
        } catch (Rejected brokenValue) {
            return false;
        }
    }
}
