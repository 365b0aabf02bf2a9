package dev.freno.core.rules;

import org.jspecify.annotations.Nullable;

/**
 * A temporary rule that lets an app write although a store exceeds its threshold.
 *
 * @param store the name of the store that the rule is limited to; null for all stores
 * @param expiry when the exemption ends; never {@link Expiry#NEVER}
 */
public record Exemption(String app, @Nullable String store, Expiry expiry, RuleOrigin origin) implements AppRule {
    /** The default duration of an exemption, in minutes. */
    public static final int DEFAULT_MINUTES = 30;

    /** The maximum duration of an exemption, in minutes. An operator who needs longer must renew the exemption. */
    public static final int MAX_MINUTES = 24 * 60;

    public Exemption {
        if (app.isEmpty()) {
            throw new IllegalArgumentException("an exemption needs an app");
        }
        if (expiry.isPermanent()) {
            throw new IllegalArgumentException("an exemption ends");
        }
    }

    /** Returns the expiry time as the precedence, so that of several exemptions the one that ends last applies. */
    @Override
    public double precedence() {
        return expiry.epochMillis();
    }
}
