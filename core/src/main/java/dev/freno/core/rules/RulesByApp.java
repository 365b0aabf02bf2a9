package dev.freno.core.rules;

import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The throttles, or the exemptions, of all apps. Rules are stored under the app names as given, and looked up by
 * {@linkplain AppName#normalize normalized} names. Immutable.
 */
final class RulesByApp<T extends AppRule> {
    private final Map<String, AppRules<T>> apps;
    /** Maps a normalized app name to its other stored spellings, such as {@code Billing}. Usually empty. */
    private final Map<String, SortedSet<String>> spellings;

    private RulesByApp(Map<String, AppRules<T>> apps, Map<String, SortedSet<String>> spellings) {
        this.apps = apps;
        this.spellings = spellings;
    }

    static <T extends AppRule> RulesByApp<T> of(Collection<T> rules) {
        Map<String, AppRules<T>> apps = new HashMap<>();
        for (T rule : rules) {
            apps.put(rule.app(), apps.getOrDefault(rule.app(), AppRules.none()).withRule(rule));
        }
        Map<String, SortedSet<String>> spellings = new HashMap<>();
        apps.keySet().forEach(app -> indexAppNameVariants(spellings, app, true));
        return new RulesByApp<>(Map.copyOf(apps), spellings);
    }

    private static void indexAppNameVariants(Map<String, SortedSet<String>> spellings, String app, boolean hasRules) {
        String folded = AppName.normalize(app);
        if (!folded.equals(app)) {
            SortedSet<String> names = new TreeSet<>(spellings.getOrDefault(folded, Collections.emptySortedSet()));
            if (hasRules) {
                names.add(app);
            } else {
                names.remove(app);
            }
            if (names.isEmpty()) {
                spellings.remove(folded);
            } else {
                spellings.put(folded, names);
            }
        }
    }

    int size() {
        return apps.values().stream().mapToInt(AppRules::size).sum();
    }

    /**
     * Returns the rule for exactly this spelling of the app and this {@linkplain AppRule#scope scope}, even if it has
     * expired.
     */
    @Nullable T findExactRule(String app, @Nullable String scope) {
        AppRules<T> appRules = apps.get(app);
        return appRules == null ? null : appRules.findByScope(scope);
    }

    /**
     * Returns the rule that applies to an app on a store, or null. The most specific app name with an active rule is
     * used, and among that name's rules the one with the highest precedence.
     *
     * @param app the app's normalized name
     * @param otherName a second name of the store, or the same name again
     */
    @Nullable T findApplicableRule(String app, String store, String otherName, long nowMillis) {
        if (apps.isEmpty()) {
            return null;
        }
        for (String name = app; name != null; name = AppName.parentOf(name)) {
            T found = findHighestPrecedenceRule(name, store, nowMillis);
            if (!otherName.equals(store)) {
                found = AppRule.stronger(found, findHighestPrecedenceRule(name, otherName, nowMillis));
            }
            if (found != null) {
                return found;
            }
        }
        return null;
    }

    private @Nullable T findHighestPrecedenceRule(String app, String store, long nowMillis) {
        T found = findRuleForExactAppName(app, store, nowMillis);
        if (!spellings.isEmpty()) {
            for (String other : spellings.getOrDefault(app, Collections.emptySortedSet())) {
                found = AppRule.stronger(found, findRuleForExactAppName(other, store, nowMillis));
            }
        }
        return found;
    }

    private @Nullable T findRuleForExactAppName(String app, String store, long nowMillis) {
        AppRules<T> appRules = apps.get(app);
        return appRules == null ? null : appRules.findHighestPrecedenceRule(store, nowMillis);
    }

    /** Returns the rules of an app under each stored spelling of its name, in a deterministic order. */
    private Stream<AppRules<T>> rulesOfAllAppNameVariants(String app) {
        String folded = AppName.normalize(app);
        return Stream.concat(Stream.of(folded), spellings.getOrDefault(folded, Collections.emptySortedSet()).stream())
                .flatMap(name -> Stream.ofNullable(apps.get(name)));
    }

    /**
     * Returns the rules that alerts have created for an app in any spelling, including expired rules, ordered by key.
     * The store must match exactly; null selects the rules for all stores.
     */
    Stream<T> findAlertRules(String app, @Nullable String store) {
        return rulesOfAllAppNameVariants(app)
                .filter(rules -> !rules.byAlerts().isEmpty())
                .flatMap(AppRules::allRules)
                .filter(rule -> rule.alert() != null && Objects.equals(rule.store(), store))
                .sorted(Comparator.comparing(AppRule::key));
    }

    /**
     * Returns the spellings of an app's name, such as {@code Billing} and {@code billing}, that have an active rule for
     * exactly this store, highest precedence first. Returns the given name if there are none.
     */
    List<String> storedAppNameVariants(String app, @Nullable String store, long nowMillis) {
        List<String> names = rulesOfAllAppNameVariants(app)
                .flatMap(rules -> Stream.ofNullable(rules.findByScope(store)))
                .filter(rule -> rule.isActiveAt(nowMillis))
                .sorted(Comparator.comparingDouble(AppRule::precedence)
                        .reversed()
                        .thenComparing(AppRule::app))
                .map(AppRule::app)
                .toList();
        return names.isEmpty() ? List.of(app) : names;
    }

    RulesByApp<T> withRule(T rule) {
        return withRule(
                rule.app(), apps.getOrDefault(rule.app(), AppRules.none()).withRule(rule));
    }

    /** Removes the rule for exactly this app and scope. Returns this object if there is no such rule. */
    RulesByApp<T> withoutRule(String app, @Nullable String scope) {
        AppRules<T> appRules = apps.get(app);
        return appRules == null || appRules.findByScope(scope) == null
                ? this
                : withRule(app, appRules.withoutRule(scope));
    }

    private RulesByApp<T> withRule(String app, AppRules<T> rules) {
        Map<String, AppRules<T>> changed = new HashMap<>(apps);
        Map<String, SortedSet<String>> names = new HashMap<>(spellings);
        if (rules.size() > 0) {
            changed.put(app, rules);
        } else {
            changed.remove(app);
        }
        indexAppNameVariants(names, app, rules.size() > 0);
        return new RulesByApp<>(changed, names);
    }

    /** Returns all rules in no particular order. */
    Stream<T> streamRules() {
        return apps.values().stream().flatMap(AppRules::allRules);
    }

    /** Returns all rules ordered by {@link AppRule#key()}. */
    List<T> sortedRules() {
        return streamRules()
                .sorted(Comparator.comparing(AppRule::key).thenComparing(AppRule::app))
                .toList();
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof RulesByApp<?> rules && apps.equals(rules.apps);
    }

    @Override
    public int hashCode() {
        return apps.hashCode();
    }

    @Override
    public String toString() {
        return sortedRules().toString();
    }
}
