package dev.freno.server.config;

import java.nio.file.Path;
import java.util.List;

/** The parsed configuration of one feature. Implementations are records, so that a reload can compare them. */
public interface FeatureSettings {
    /** Returns the configured paths of the files that the feature writes. */
    default List<Path> outputFiles() {
        return List.of();
    }
}
