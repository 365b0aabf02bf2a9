package dev.freno.server.config;

import dev.freno.core.store.Measure;
import dev.freno.core.store.MetricSpec;
import dev.freno.core.store.MetricSpec.Ask;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * One kind of stores, as the configuration sees it: its names, and how it reads the keys that no other kind understands.
 * The stores stand under {@code Stores.<section>.Clusters}, and inherit what they lack from {@code Stores.<section>}.
 * Immutable; thread-safe.
 */
public interface StoreKind {
    /** The threshold of the lag if the configuration has none. */
    double DEFAULT_LAG_SECONDS = 1;

    /** What its stores are called in keys and URLs, as {@code mysql}. */
    String type();

    /** The section of {@code Stores} that is theirs, as {@code MySQL}. */
    String section();

    /** Another name of that section, as {@code MariaDB}. Its stores have the same {@link #type}. */
    String sectionAlias();

    /** The port of hosts that are named without one, 1 to 65535. */
    int port(Section store);

    /**
     * Reads all keys that are its own. What is wrong with them is reported to the section; what is returned is then of no use.
     * Called for each store, and for the section of the kind with itself as its only metric.
     *
     * @param metrics the section of each metric by its name, in the order of the store's metrics; each inherits from the store
     */
    KindSettings read(Section store, Map<String, Section> metrics);

    /**
     * The metrics of a store, in their order.
     *
     * @param named those that the configuration names
     */
    default Map<String, Section> metrics(Section store, Map<String, Section> named) {
        return named.isEmpty() ? Map.of(MetricSpec.DEFAULT_NAME, store) : named;
    }

    /**
     * What only one kind of stores understands of a store's configuration: how to connect, and what to ask for each metric. All
     * others carry it as it is. A record, so that equal configurations are equal.
     */
    interface KindSettings {
        /** The files that it names and whose content counts: the configuration is read anew when they change. */
        default List<Path> files() {
            return List.of();
        }

        /** What is known of a metric where the configuration does not say it, by its place among the store's. */
        default KindMetric metric(int place) {
            return KindMetric.of(Measure.NUMBER, Ask.ALL);
        }
    }

    /**
     * What a kind of stores knows of a metric.
     *
     * @param threshold where the configuration has none; NaN where it must have one
     * @param pause the least time between two questions, whatever is configured
     * @param counts when it refuses writes, unless the configuration says whether it is only watched
     * @param warning what an operator should know of its threshold; null for nothing
     */
    record KindMetric(
            Measure measure,
            Ask ask,
            double threshold,
            Duration pause,
            Counts counts,
            @Nullable String warning) {
        /** When a metric refuses writes, and is not only shown and recorded. */
        public enum Counts {
            ALWAYS,
            /** If the configuration has a threshold for it, since none suits every server. */
            WITH_THRESHOLD,
            NEVER
        }

        /** One that has to be configured. */
        public static KindMetric of(Measure measure, Ask ask) {
            return new KindMetric(measure, ask, Double.NaN, Duration.ZERO, Counts.ALWAYS, null);
        }
    }
}
