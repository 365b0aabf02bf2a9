package dev.freno.server.config;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Declares and reads the configuration keys of one feature, such as memcached or alerts. Thread-safe. */
public interface FeatureConfigReader {
    /**
     * Returns the descriptions of a feature's configuration keys, in the format of {@link ConfigKeys}, keyed by the
     * name of their table in the manual. A feature that adds a table uses {@code "name json.path"} as the map key.
     */
    default Map<String, String> keyDescriptions() {
        return Map.of();
    }

    /**
     * Reads the feature's top-level configuration keys, and reports errors to the section.
     *
     * @return the value for {@link NodeConfig#featureSettings}; null if the feature has no top-level settings
     */
    default @Nullable FeatureSettings readNodeSettings(ConfigSection root) {
        return null;
    }

    /**
     * Reads the feature's keys of one store, for {@link StoreConfig#featureSettings}. Also called for the defaults of all
     * clusters, such as {@code Stores.MySQL}.
     */
    default @Nullable FeatureSettings readStoreSettings(ConfigSection store) {
        return null;
    }
}
