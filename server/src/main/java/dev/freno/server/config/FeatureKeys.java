package dev.freno.server.config;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Declares and reads the configuration keys of one feature, such as memcached or alerts. Thread-safe. */
public interface FeatureKeys {
    /**
     * Returns the descriptions of a feature's configuration keys, in the format of {@link ConfigKeys}. The map key is
     * the name of the manual's table that lists them; for a new table, a space and the JSON path of its keys follow the
     * name.
     */
    default Map<String, String> keys() {
        return Map.of();
    }

    /**
     * Reads the feature's top-level configuration keys, and reports errors to the section.
     *
     * @return the value for {@link NodeConfig#settings}; null if the feature has no top-level settings
     */
    default @Nullable FeatureSettings read(Section root) {
        return null;
    }

    /**
     * Reads the feature's keys of one store, for {@link StoreConfig#settings}. Also called for the defaults of all
     * clusters, such as {@code Stores.MySQL}.
     */
    default @Nullable FeatureSettings readStore(Section store) {
        return null;
    }
}
