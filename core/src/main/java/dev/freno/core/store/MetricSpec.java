package dev.freno.core.store;

import org.jspecify.annotations.Nullable;

/**
 * The configuration of one metric of a store, such as its name and threshold. The query belongs to the code for each
 * kind of database.
 *
 * @param name the metric's name within its store; {@link #DEFAULT_NAME} if the configuration gives none
 * @param threshold the highest value at which apps may write; finite, 0 or more, in the metric's unit
 * @param freshnessNanos the age above which a reading is stale; positive
 * @param foresight whether writes are already refused when the lag is about to exceed the threshold; only for ages
 * @param probeTarget the servers that the metric is read from
 * @param watchOnly whether the metric is watch-only: it is evaluated and displayed, but never refuses writes
 */
public record MetricSpec(
        String name,
        double threshold,
        long freshnessNanos,
        MetricUnitKind measure,
        boolean foresight,
        ProbeTarget probeTarget,
        boolean watchOnly) {
    /** The name of the metric of a store whose configuration has only a query and a threshold. */
    public static final String DEFAULT_NAME = "default";

    public enum ProbeTarget {
        /** The metric is read from all hosts that the store lists, whatever their role. */
        ALL,
        /** The metric is read from the replicas, and from hosts whose role is unknown. */
        REPLICAS,
        /** The metric is read from the primary, even if the store does not list the primary. */
        PRIMARY,
        /**
         * The metric is queried on the primary, which returns one value for each reader of its log that freno does not
         * connect to, such as a replication slot.
         */
        FOLLOWERS,
        /** The metric is read from a service other than the store's database servers. */
        ELSEWHERE;

        public boolean isReadFromPrimary() {
            return this == PRIMARY || this == FOLLOWERS;
        }

        /**
         * Returns whether the metric is read from each of the store's hosts or replicas, rather than from the primary
         * or from an external service.
         */
        public boolean isReadFromEachHost() {
            return this == ALL || this == REPLICAS;
        }
    }

    /** Creates a metric that refuses writes when it exceeds its threshold, instead of only being displayed. */
    public MetricSpec(
            String name,
            double threshold,
            long freshnessNanos,
            MetricUnitKind measure,
            boolean foresight,
            ProbeTarget probeTarget) {
        this(name, threshold, freshnessNanos, measure, foresight, probeTarget, false);
    }

    /** Creates a metric that is read from all hosts of the store. */
    public MetricSpec(String name, double threshold, long freshnessNanos, MetricUnitKind measure, boolean foresight) {
        this(name, threshold, freshnessNanos, measure, foresight, ProbeTarget.ALL);
    }

    /** Creates a metric that is a plain number without a unit, read from all hosts of the store. */
    public MetricSpec(String name, double threshold, long freshnessNanos) {
        this(name, threshold, freshnessNanos, MetricUnitKind.NUMBER, false);
    }

    public MetricSpec {
        if (name.isEmpty()) {
            throw new IllegalArgumentException("a metric needs a name");
        }
        if (!Double.isFinite(threshold) || threshold < 0) {
            throw new IllegalArgumentException("threshold must be a finite number of 0 or more, not " + threshold);
        }
        if (freshnessNanos <= 0) {
            throw new IllegalArgumentException("freshness must be positive, not " + freshnessNanos + " ns");
        }
        if (foresight && measure != MetricUnitKind.AGE) {
            throw new IllegalArgumentException("foresight needs a metric that is an age, not " + name);
        }
    }

    public boolean isTimeLagMetric() {
        return measure == MetricUnitKind.AGE;
    }

    /**
     * Returns the unit to display: {@code s} for seconds, {@code B} for bytes, {@code %} for a fraction of 1, or null
     * for a plain number.
     */
    public @Nullable String unit() {
        return switch (measure) {
            case NUMBER -> null;
            case BYTES -> "B";
            case SHARE -> "%";
            case SECONDS, AGE -> "s";
        };
    }

    /** Returns whether this metric is the lag of PostgreSQL standbys as reported by their primary. */
    public boolean isStandbyLag() {
        return isTimeLagMetric() && probeTarget == ProbeTarget.FOLLOWERS;
    }
}
