package dev.freno.server.config;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Declares and reads the configuration keys of one feature, such as memcached or alerts. Thread-safe. */
public interface FeatureKeys {
    /**
     * Returns the feature's key descriptions in the format of {@link ConfigKeys}, by table name. The name of a new
     * table is followed by a space and the JSON path of its keys.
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
