package dev.freno.core.rules;

import org.jspecify.annotations.Nullable;

/**
 * A rule that refuses all or a fraction of an app's checks, on one store or on all stores.
 *
 * @param store the name of the store that the rule is limited to; null for all stores
 * @param alert the monitoring alert that created the rule; null for an operator's rule
 * @param ratio the fraction of checks to refuse, from 0 to 1
 */
public record Throttle(
        String app, @Nullable String store, @Nullable Alert alert, double ratio, Expiry expiry, RuleOrigin origin)
        implements AppRule {
    /** Creates a throttle that an operator has set, as opposed to a monitoring alert. */
    public Throttle(String app, @Nullable String store, double ratio, Expiry expiry, RuleOrigin origin) {
        this(app, store, null, ratio, expiry, origin);
    }

    public Throttle {
        if (app.isEmpty()) {
            throw new IllegalArgumentException("a throttle needs an app");
        }
        if (!(ratio >= 0 && ratio <= 1)) {
            throw new IllegalArgumentException("a ratio is within 0 to 1, not " + ratio);
        }
        if (alert != null && ratio != 1) {
            throw new IllegalArgumentException("an alert holds an app wholly, not with a ratio of " + ratio);
        }
    }

    /** Returns whether this is an operator's rule that refuses all checks of the app on all stores. */
    boolean blocksAppOnAllStores() {
        return store == null && alert == null && ratio == 1;
    }

    /** Returns the ratio of refused checks as the precedence, so that of several throttles the strictest applies. */
    @Override
    public double precedence() {
        return ratio;
    }
}
