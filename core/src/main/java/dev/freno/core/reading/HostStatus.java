package dev.freno.core.reading;

/**
 * Whether a host is included in its store's aggregate, and if not, why. If several reasons apply, the one that is
 * declared first is used.
 */
public enum HostStatus {
    /**
     * The host's name contains an entry of {@code IgnoreHosts}. Reports also use this status for the hosts that
     * {@link Aggregator#findIgnoredHosts} returns.
     */
    IGNORED,
    /** An operator has skipped the host with {@code skip-host}. */
    SKIPPED,
    /** The host's HTTP health check returned 404. */
    HTTP_CHECK_404,
    /** The host is the primary, and the metric applies only to replicas. */
    PRIMARY,
    /** The host is a consumer, such as a replication slot, that has lost the log it needs or has long been inactive. */
    ABANDONED,

    /** The host is new in the store, and its values do not affect checks yet. {@link JoiningReason} lists the reasons. */
    JOINING,
    COUNTED
}
