package dev.freno.server.features;

import dev.freno.server.config.FeatureKeys;

/** Declares a feature's configuration keys and metrics, and creates the feature for a node. */
public interface FeatureType extends FeatureKeys {
    /** Returns one line for each metric of the feature: {@code name | labels | key in /debug/vars | meaning}. */
    default String metrics() {
        return "";
    }

    /** Creates the feature for a node that has not been started yet. */
    Feature make(Node node);
}
