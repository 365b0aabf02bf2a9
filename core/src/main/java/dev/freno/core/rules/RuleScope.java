package dev.freno.core.rules;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Identifies a rule among the rules of one app, by the store that it is limited to and the alert that created it. The
 * scope is stored as text in the field where older versions expect a store name. Store names contain no slash, so an
 * older version reads an alert's rule as a rule for a store that does not exist.
 *
 * @param store the name of the store; null for all stores
 * @param alert the alert that created the rule; null for an operator's rule
 */
public record RuleScope(@Nullable String store, @Nullable Alert alert) {
    private static final Pattern OF_ALERT = Pattern.compile("([^/]*)/alert-([0-9a-f]{1,32})-([0-9a-z]{1,12})");

    /** Parses the store and alert of a rule from their {@linkplain #text stored text}, or from a plain store name. */
    public static RuleScope parse(@Nullable String text) {
        Matcher alert = OF_ALERT.matcher(text == null ? "" : text);
        if (!alert.matches()) {
            return new RuleScope(text, null);
        }
        String store = alert.group(1);
        return new RuleScope(
                store.isEmpty() ? null : store,
                new Alert(alert.group(2), Long.parseLong(alert.group(3), Character.MAX_RADIX)));
    }

    /**
     * Returns the store and alert of a rule as the text that is persisted: the store name, followed by
     * {@code /alert-GROUP-TIME} for the rule of an alert. Returns null for an operator's rule on all stores.
     */
    public @Nullable String text() {
        return alert == null
                ? store
                : (store == null ? "" : store) + "/alert-" + alert.group() + "-"
                        + Long.toString(alert.sinceMillis(), Character.MAX_RADIX);
    }
}
