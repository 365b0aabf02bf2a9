package dev.freno.core.rules;

import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A throttle or an exemption for an app, on one store or on all stores. A rule for {@code batch} also applies to
 * {@code batch:archive}; see {@link AppName}.
 */
public sealed interface AppRule extends Rule permits Throttle, Exemption {
    /** Returns the name of the app that this rule applies to, which is never empty. */
    String app();

    /** Returns the name of the store that this rule is limited to, or null if it applies to all stores. */
    @Nullable String store();

    /** Returns the monitoring alert that created this rule, or null if an operator created it. */
    default @Nullable Alert alert() {
        return null;
    }

    /**
     * Returns a text that encodes this rule's store and monitoring alert, and so distinguishes the rule from other
     * rules of the same app. See {@link RuleScope}.
     */
    default @Nullable String scope() {
        return new RuleScope(store(), alert()).text();
    }

    /**
     * Returns the precedence of this rule. If an app has several active throttles, or several active exemptions, the
     * one with the highest precedence applies.
     */
    double precedence();

    /**
     * Returns {@code app}, or {@code app/store} for a rule on one store. The key of an alert's rule also names the
     * alert.
     */
    @Override
    default String key() {
        String scope = scope();
        return scope == null ? app() : app() + "/" + scope;
    }

    /**
     * Returns the display name, {@code app} or {@code app/store}. The rules of alerts and of an operator can have the
     * same display name.
     */
    default String displayName() {
        return store() == null ? app() : app() + "/" + store();
    }

    /**
     * Keeps one rule for each display name ({@code app} or {@code app/store}): the rule with the highest
     * {@linkplain #precedence precedence}. The order of the input is preserved.
     */
    static <T extends AppRule> Collection<T> keepTopRulePerDisplayName(Collection<T> rules) {
        Map<String, T> byName = new LinkedHashMap<>();
        rules.forEach(rule -> byName.merge(rule.displayName(), rule, AppRule::higherPrecedenceOf));
        return byName.values();
    }

    private static <T extends AppRule> T higherPrecedenceOf(T one, T other) {
        return one.precedence() >= other.precedence() ? one : other;
    }

    /**
     * Returns the rule with the higher {@linkplain #precedence precedence}, or the first rule in a tie. A null argument is
     * ignored.
     */
    static <T extends AppRule> @Nullable T stronger(@Nullable T one, @Nullable T other) {
        if (one == null || other == null) {
            return one == null ? other : one;
        }
        return higherPrecedenceOf(one, other);
    }
}
