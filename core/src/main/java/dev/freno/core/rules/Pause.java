package dev.freno.core.rules;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A rule that refuses the write checks of all apps, whatever throttles and exemptions they have. There is at most one
 * pause for each store, and one for all stores.
 *
 * @param store the name of the store that the pause is limited to; null for all stores
 * @param exceptApps the apps that this pause does not hold. As in other rules, {@code batch} includes
 *     {@code batch:archive}
 */
public record Pause(@Nullable String store, List<String> exceptApps, Expiry expiry, RuleOrigin origin) implements Rule {
    /** The maximum number of apps that one pause can except. */
    public static final int MAX_EXCEPT_APPS = 20;

    /** Separates the excepted apps in requests and in the MySQL backend. */
    public static final String APP_SEPARATOR = ",";

    public Pause {
        exceptApps = List.copyOf(exceptApps);
        if (exceptApps.size() > MAX_EXCEPT_APPS) {
            throw new IllegalArgumentException("a pause excepts at most " + MAX_EXCEPT_APPS + " apps");
        }
    }

    /** Returns the name of the store, or an empty string for the pause of all stores. */
    @Override
    public String key() {
        return keyOf(store);
    }

    static String keyOf(@Nullable String store) {
        return store == null ? "" : store;
    }

    /** Returns {@code all} or {@code all/store}, like the {@linkplain AppRule#displayName name of an app's rule}. */
    public String displayName() {
        return store == null ? AppName.ALL : AppName.ALL + "/" + store;
    }

    /** Returns whether this pause holds the app with the given normalized name. */
    public boolean holdsApp(String app) {
        return exceptApps.isEmpty()
                || exceptApps.stream().map(AppName::normalize).noneMatch(AppName.selfAndAncestors(app)::contains);
    }
}
