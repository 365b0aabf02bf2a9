package dev.freno.cli.status;

import dev.freno.cli.status.NodeStatus.StoreStatusView;
import dev.freno.cli.terminal.DisplayFormat;
import dev.freno.server.responses.PrimaryStatus;
import dev.freno.server.responses.StoreStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * One reason why a store needs an operator's attention. Texts have no final full stop.
 *
 * @param text what is wrong, without the store's name
 * @param advice what to do; empty if the node has no advice
 */
record StoreProblem(Kind kind, StoreStatusView store, String text, String advice) {
    /** A word with a digit, such as an address or a value, and the unit that may follow it. */
    private static final Pattern NUMBER =
            Pattern.compile("(?<!\\S)[^\\s\\d]*+\\d\\S*+( (ms|s|min|h|d|[kMG]?B)\\b\\S*)?");

    /** The most urgent kind comes first. */
    enum Kind {
        REFUSAL,
        OVERLOADED_PRIMARY,
        OTHER_PROBLEM_OF_PRIMARY,
        WARNING
    }

    /** Returns the problems of a store, or an empty list for a healthy store. */
    static List<StoreProblem> findIn(StoreStatusView store) {
        if (store.isNotProbedYet()) {
            return List.of();
        }
        List<StoreProblem> problems = new ArrayList<>();
        String hint = DisplayFormat.nullToEmpty(store.status().hint());
        if (store.refusesWrites()) {
            problems.add(new StoreProblem(Kind.REFUSAL, store, store.describeRefusalWithValue(), hint));
        } else if (!hint.isEmpty()) {
            problems.add(new StoreProblem(Kind.WARNING, store, hint, ""));
        }
        PrimaryStatus primary = store.status().primary();
        if (primary != null && primary.needsAttention()) {
            problems.add(new StoreProblem(
                    primary.isOverloaded() ? Kind.OVERLOADED_PRIMARY : Kind.OTHER_PROBLEM_OF_PRIMARY,
                    store,
                    primary.text(),
                    DisplayFormat.nullToEmpty(primary.advice())));
        }
        return problems;
    }

    /**
     * Returns a key that is equal for problems that differ only in their store, host and numbers. After a change of the
     * password, for example, each store reports the refused login for a host of its own.
     */
    List<String> causeKey() {
        StoreStatus status = store.status();
        String metric = kind == Kind.REFUSAL ? DisplayFormat.nullToEmpty(status.metric()) : "";
        // The sentence about a primary that can be counted varies with its workers, so the advice identifies the cause.
        boolean isCountedPrimary =
                kind == Kind.OVERLOADED_PRIMARY || (kind == Kind.OTHER_PROBLEM_OF_PRIMARY && !advice.isEmpty());
        return List.of(kind.name(), metric, isCountedPrimary ? "" : maskNames(text), maskNames(advice));
    }

    private String maskNames(String sentence) {
        String masked = NUMBER.matcher(sentence).replaceAll("#");
        String hostWithoutPort =
                DisplayFormat.nullToEmpty(store.status().host()).replaceFirst(":\\d+$", "");
        for (String name : List.of(hostWithoutPort, store.status().shortName())) {
            if (!name.isEmpty() && masked.contains(name)) {
                masked = masked.replaceAll("(?<!\\p{L})" + Pattern.quote(name) + "(?!\\p{L})", "#");
            }
        }
        // One store's "db-orders" and another's "db2" must give the same key, and so must "5 s" and "1 min 5 s".
        return masked.replaceAll("(?<!\\S)[^\\s#]*+#\\S*+", "#").replaceAll("#( #)++", "#");
    }
}
