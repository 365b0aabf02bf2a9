package dev.freno.core.store;

/** The kind of quantity that a metric measures. */
public enum MetricUnitKind {
    /** A plain number without a known unit. */
    NUMBER,

    BYTES,

    /** A fraction of a capacity, where 1 means full. */
    SHARE,

    /** Seconds of lag that the server computes itself, such as {@code Seconds_Behind_Source}. The value can jump. */
    SECONDS,

    /**
     * The age in seconds of the newest write that a host has applied, such as a heartbeat. An age cannot grow faster
     * than the clock, so one reading guarantees for some time that the lag stays within a threshold.
     */
    AGE;

    /**
     * Returns whether the metric measures used space, such as retained WAL. Such a metric is harmless below its
     * threshold, so jobs need not slow down as it approaches the threshold.
     */
    public boolean isSpaceUsage() {
        return this == BYTES || this == SHARE;
    }
}
