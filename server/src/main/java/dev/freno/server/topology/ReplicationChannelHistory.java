package dev.freno.server.topology;

import dev.freno.server.topology.ServerStatus.SourceChannel;
import org.jspecify.annotations.Nullable;

/**
 * The times at which freno saw the replication channels of a server change. Operators change channels during a
 * promotion, so these times reveal a promotion even if the new primary has not written anything yet. Each time is in
 * monotonic nanoseconds, or {@link #NEVER}.
 *
 * @param receivingNanos the last probe in which a channel was connected to its source
 * @param changedNanos the last probe that showed any change, such as {@code START REPLICA} or {@code RESET REPLICA}
 * @param repointedNanos the last probe that showed a new source, as after {@code CHANGE REPLICATION SOURCE}
 * @param removedNanos the last probe that showed that all channels are gone, as after {@code RESET REPLICA ALL}
 */
public record ReplicationChannelHistory(
        long receivingNanos, long changedNanos, long repointedNanos, long removedNanos) {
    /**
     * The timestamp for an event that has never happened. This value is earlier than any real timestamp, yet far enough
     * from {@code Long.MIN_VALUE} that subtracting a duration does not overflow.
     */
    static final long NEVER = Long.MIN_VALUE / 2;

    public static final ReplicationChannelHistory NONE = new ReplicationChannelHistory(NEVER, NEVER, NEVER, NEVER);

    /**
     * Returns this history of a server's replication channels, updated with the result of a new replication status
     * probe.
     *
     * @param previous the status in the probe before; null in the first probe
     */
    public ReplicationChannelHistory recordStatus(@Nullable ServerStatus previous, ServerStatus latest, long nowNanos) {
        long receiving = latest.sources().stream().anyMatch(SourceChannel::isReceiving) ? nowNanos : receivingNanos;
        if (previous == null
                || failedToReportChannels(previous)
                || failedToReportChannels(latest)
                || previous.sources().equals(latest.sources())) {
            return new ReplicationChannelHistory(receiving, changedNanos, repointedNanos, removedNanos);
        }
        return new ReplicationChannelHistory(
                receiving,
                nowNanos,
                latest.sources().stream().allMatch(source -> hasReplicationSource(previous, source))
                        ? repointedNanos
                        : nowNanos,
                latest.sources().isEmpty() ? nowNanos : removedNanos);
    }

    private static boolean failedToReportChannels(ServerStatus state) {
        return state.refusal() != null && state.sources().isEmpty();
    }

    /**
     * Returns whether a replication status contains the given replication source. A source that has moved to a new
     * address is recognized by its server id.
     */
    private static boolean hasReplicationSource(ServerStatus state, SourceChannel source) {
        return state.sources().stream()
                .anyMatch(earlier -> earlier.address().equals(source.address())
                        || (source.isReceiving()
                                && !source.id().isEmpty()
                                && earlier.id().equals(source.id())));
    }
}
