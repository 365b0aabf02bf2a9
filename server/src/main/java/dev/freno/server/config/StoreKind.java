package dev.freno.server.config;

import dev.freno.core.store.MetricSpec;
import dev.freno.core.store.MetricSpec.ProbeTarget;
import dev.freno.core.store.MetricUnitKind;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Reads the configuration keys that are specific to one kind of database, such as MySQL. The stores are configured
 * under {@code Stores.<section>.Clusters}, and inherit missing keys from {@code Stores.<section>}. Immutable and
 * thread-safe.
 */
public interface StoreKind {
    /** The default threshold for replication lag, in seconds. */
    double DEFAULT_LAG_SECONDS = 1;

    /** Returns the store type as it appears in URLs and store keys, such as {@code mysql}. */
    String type();

    /** Returns the key under {@code Stores} in the configuration for this kind of database, such as {@code MySQL}. */
    String sectionName();

    /**
     * Returns an alternative section name, such as {@code MariaDB}. Stores in that section have the same {@link #type}.
     */
    String sectionAlias();

    /** Returns the port, 1 to 65535, for hosts that are configured without a port. */
    int defaultPort(ConfigSection store);

    /**
     * Reads the keys that are specific to this kind of database. Errors are reported to the section, and make the
     * result unusable. Called for each store, and once for the defaults of all clusters, with that section as the only
     * metric.
     *
     * @param metrics the section of each metric by name, in the store's order; each inherits from the store
     */
    DatabaseSettings readSettings(ConfigSection store, Map<String, ConfigSection> metrics);

    /**
     * Returns the sections of a store's metrics in order. A store without {@code Metrics} has one default metric.
     *
     * @param named the metrics that the configuration lists
     */
    default Map<String, ConfigSection> metricConfigSections(ConfigSection store, Map<String, ConfigSection> named) {
        return named.isEmpty() ? Map.of(MetricSpec.DEFAULT_NAME, store) : named;
    }

    /**
     * The database-specific settings of a store: how to connect, and the query for each metric. Other code passes them
     * on unchanged. Implementations are records, so that a reload can compare them.
     */
    interface DatabaseSettings {
        /** Returns the files, such as a CA certificate, whose change triggers a reload of the configuration. */
        default List<Path> referencedFiles() {
            return List.of();
        }

        /** Returns only the settings that say how to connect, so that a change of metrics leaves them equal. */
        default DatabaseSettings withoutMetrics() {
            return this;
        }

        /** Returns the defaults for the metric at this index in the store's list of metrics. */
        default MetricDefaults metricDefaults(int index) {
            return MetricDefaults.of(MetricUnitKind.NUMBER, ProbeTarget.ALL);
        }
    }

    /**
     * The defaults that a kind of database supplies for a metric.
     *
     * @param threshold the default threshold; NaN if the metric has none of its own
     * @param minProbeInterval the minimum time between two probes, whatever is configured
     * @param refusalPolicy when the metric can refuse writes, unless {@code Watch} is configured
     * @param warning a warning for the operator about the threshold; null for none
     */
    record MetricDefaults(
            MetricUnitKind measure,
            ProbeTarget ask,
            double threshold,
            Duration minProbeInterval,
            MetricBlockingPolicy refusalPolicy,
            @Nullable String warning) {
        /** Selects when a metric can refuse writes, instead of only being shown and recorded. */
        public enum MetricBlockingPolicy {
            ALWAYS,
            /** The metric refuses writes only if a threshold is configured, because no default suits every server. */
            WITH_THRESHOLD,
            /** The metric refuses writes if it has a threshold of its own, or if the store has no {@code Foresight}. */
            WITHOUT_FORESIGHT,
            NEVER
        }

        /** Returns the defaults for a metric that has no default threshold of its own. */
        public static MetricDefaults of(MetricUnitKind measure, ProbeTarget ask) {
            return new MetricDefaults(measure, ask, Double.NaN, Duration.ZERO, MetricBlockingPolicy.ALWAYS, null);
        }
    }
}
