package dev.freno.server.features.writers;

import dev.freno.server.config.FeatureSettings;
import java.util.List;
import java.util.Map;

/**
 * A store's {@code Accounts} setting, which maps database accounts to freno apps.
 *
 * @param apps the apps that write with each account; an empty list marks an account that is not expected to send checks
 */
record Accounts(Map<String, List<String>> apps) implements FeatureSettings {
    static final String KEYS = """
        Accounts | object | | | which apps [write with an account](writers.md#accounts-and-apps) of the servers; an empty list if it is known not to ask. By default the app of the same name
        """;

    Accounts {
        apps = Map.copyOf(apps);
    }
}
