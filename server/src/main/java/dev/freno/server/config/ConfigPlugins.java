package dev.freno.server.config;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The kinds of stores and the features, which add their own keys to the configuration. */
public record ConfigPlugins(List<StoreKind> kinds, List<FeatureConfigReader> features) {
    public ConfigPlugins {
        kinds = List.copyOf(kinds);
        features = List.copyOf(features);
    }

    /** Reads the settings of each feature, omitting features that have none. */
    List<FeatureSettings> readFeatureSettings(Function<FeatureConfigReader, @Nullable FeatureSettings> reader) {
        List<FeatureSettings> settings = new ArrayList<>();
        for (FeatureConfigReader feature : features) {
            FeatureSettings featureSettings = reader.apply(feature);
            if (featureSettings != null) {
                settings.add(featureSettings);
            }
        }
        return settings;
    }

    /** Returns the feature settings of the given class, and throws if no feature has read such settings. */
    static <T> T findFeatureSettings(List<FeatureSettings> settings, Class<T> type) {
        return settings.stream()
                .filter(type::isInstance)
                .map(type::cast)
                .findFirst()
                .orElseThrow(() -> new IllegalStateException("no feature reads " + type.getSimpleName()));
    }
}
