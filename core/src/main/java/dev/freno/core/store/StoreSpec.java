package dev.freno.core.store;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The configuration of a store: its metrics, and how the readings of its hosts are combined.
 *
 * @param metrics one or more metrics with distinct names; a read check replaces the threshold of the first
 * @param ignoreRules how many failed or lagging hosts are tolerated
 * @param joinGraceNanos how long a host that is added to a running store may fail or exceed a threshold without being
 *     counted; 0 for no grace period
 * @param policy the settings besides the metrics that affect checks
 */
public record StoreSpec(
        StoreKey key, List<MetricSpec> metrics, HostIgnoreRules ignoreRules, long joinGraceNanos, CheckPolicy policy) {
    /**
     * The settings of a store that affect checks besides its metrics.
     *
     * @param required other stores that must also be healthy, each by its own thresholds
     * @param recovery the condition for allowing writes again after a refusal; null allows them at once
     * @param fallback whether this store answers checks for unconfigured store names of its type
     * @param turns whether the store gives turns, and to which plain checks
     * @param foresightWarning why the configured {@code Foresight} cannot work, with the remedy; otherwise null
     */
    public record CheckPolicy(
            List<StoreKey> required,
            @Nullable RecoveryPeriod recovery,
            boolean fallback,
            TurnSettings turns,
            @Nullable String foresightWarning) {
        /**
         * The default policy: the store depends on no other store, has no recovery period, and is not a fallback for
         * unconfigured store names.
         */
        public static final CheckPolicy NONE = new CheckPolicy(List.of(), null, false);

        public CheckPolicy {
            required = List.copyOf(required);
        }

        public CheckPolicy(
                List<StoreKey> required, @Nullable RecoveryPeriod recovery, boolean fallback, TurnSettings turns) {
            this(required, recovery, fallback, turns, null);
        }

        /** Creates a policy with the default settings for turns. */
        public CheckPolicy(List<StoreKey> required, @Nullable RecoveryPeriod recovery, boolean fallback) {
            this(required, recovery, fallback, TurnSettings.DEFAULT);
        }
    }

    /**
     * How long a store must stay healthy after refusing writes before it allows them again.
     *
     * @param threshold the highest value of the store's first metric that counts as healthy
     * @param nanos the length of the recovery period; positive
     */
    public record RecoveryPeriod(double threshold, long nanos) {
        public RecoveryPeriod {
            if (!(threshold >= 0) || nanos <= 0) {
                throw new IllegalArgumentException("no recovery at " + threshold + " for " + nanos + " ns");
            }
        }
    }

    /** Creates a store whose checks depend only on its own metrics. */
    public StoreSpec(StoreKey key, List<MetricSpec> metrics, HostIgnoreRules ignoreRules, long joinGraceNanos) {
        this(key, metrics, ignoreRules, joinGraceNanos, CheckPolicy.NONE);
    }

    /** Creates a store in which a newly added host affects checks without a grace period for catching up. */
    public StoreSpec(StoreKey key, List<MetricSpec> metrics, HostIgnoreRules ignoreRules) {
        this(key, metrics, ignoreRules, 0);
    }

    public StoreSpec {
        metrics = List.copyOf(metrics);
        if (metrics.isEmpty()) {
            throw new IllegalArgumentException("store " + key + " has no metric");
        }
        if (metrics.stream().map(MetricSpec::name).distinct().count() < metrics.size()) {
            throw new IllegalArgumentException("store " + key + " has two metrics of the same name");
        }
        if (joinGraceNanos < 0) {
            throw new IllegalArgumentException("store " + key + " has a grace of " + joinGraceNanos + " ns");
        }
    }

    /**
     * Returns how many failed or lagging hosts are tolerated for a metric. For a metric of the primary or of a
     * replication slot, none are tolerated, whatever {@code IgnoreHostsCount} is.
     */
    public HostIgnoreRules ignoreRules(MetricSpec metric) {
        return metric.probeTarget().isReadFromEachHost() ? ignoreRules : HostIgnoreRules.NONE;
    }

    /** Returns the {@link MetricSpec#unit} of the named metric, or null if the store has no such metric. */
    public @Nullable String unit(String metric) {
        return metrics.stream()
                .filter(spec -> spec.name().equals(metric))
                .findFirst()
                .map(MetricSpec::unit)
                .orElse(null);
    }
}
