package dev.freno.core.rules;

import java.util.HashMap;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The throttles, or the exemptions, of one app name: at most one rule for all stores, at most one for each store, and
 * the rules created by alerts. Immutable.
 *
 * @param everywhere the operator's rule for all stores; null if there is none
 * @param byScope all other rules, by {@linkplain AppRule#scope scope}
 * @param byAlerts for each store, the alert rule that expires last; the empty name stands for all stores. All alert
 *     rules have the same precedence, so a check needs only this one
 */
record AppRules<T extends AppRule>(@Nullable T everywhere, Map<String, T> byScope, Map<String, T> byAlerts) {
    static <T extends AppRule> AppRules<T> none() {
        return new AppRules<>(null, Map.of(), Map.of());
    }

    private AppRules(@Nullable T everywhere, Map<String, T> byScope) {
        this(everywhere, Map.copyOf(byScope), indexAlertRulesByStore(byScope));
    }

    private static <T extends AppRule> Map<String, T> indexAlertRulesByStore(Map<String, T> rules) {
        Map<String, T> latest = new HashMap<>();
        for (T rule : rules.values()) {
            if (rule.alert() != null) {
                latest.merge(
                        rule.store() == null ? "" : rule.store(),
                        rule,
                        (one, other) -> one.expiry().compareTo(other.expiry()) >= 0 ? one : other);
            }
        }
        return Map.copyOf(latest);
    }

    /** Returns the app's active rule with the highest precedence, among its rules for this store and for all stores. */
    @Nullable T findHighestPrecedenceRule(String store, long nowMillis) {
        T operatorRule = AppRule.stronger(
                activeRuleOrNull(byScope.isEmpty() ? null : byScope.get(store), nowMillis),
                activeRuleOrNull(everywhere, nowMillis));
        return byAlerts.isEmpty()
                ? operatorRule
                : AppRule.stronger(
                        operatorRule,
                        AppRule.stronger(
                                activeRuleOrNull(byAlerts.get(store), nowMillis),
                                activeRuleOrNull(byAlerts.get(""), nowMillis)));
    }

    private @Nullable T activeRuleOrNull(@Nullable T rule, long nowMillis) {
        return rule != null && rule.isActiveAt(nowMillis) ? rule : null;
    }

    @Nullable T findByScope(@Nullable String scope) {
        return scope == null ? everywhere : byScope.get(scope);
    }

    AppRules<T> withRule(T rule) {
        String scope = rule.scope();
        if (scope == null) {
            return new AppRules<>(rule, byScope, byAlerts);
        }
        Map<String, T> changed = new HashMap<>(byScope);
        changed.put(scope, rule);
        return new AppRules<>(everywhere, changed);
    }

    AppRules<T> withoutRule(@Nullable String scope) {
        if (scope == null) {
            return new AppRules<>(null, byScope, byAlerts);
        }
        Map<String, T> changed = new HashMap<>(byScope);
        changed.remove(scope);
        return new AppRules<>(everywhere, changed);
    }

    Stream<T> allRules() {
        return Stream.concat(Stream.ofNullable(everywhere), byScope.values().stream());
    }

    int size() {
        return byScope.size() + (everywhere == null ? 0 : 1);
    }
}
