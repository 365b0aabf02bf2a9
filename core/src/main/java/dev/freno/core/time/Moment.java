package dev.freno.core.time;

/**
 * A simultaneous reading of the monotonic clock and the wall clock. The ages and deadlines of readings use the
 * monotonic clock. The expiry of rules uses the wall clock, which is comparable between nodes.
 *
 * @param nanos monotonic nanoseconds since the node started; 0 or more, so that plain comparison is safe
 * @param epochMillis wall-clock milliseconds since 1970-01-01T00:00Z
 */
public record Moment(long nanos, long epochMillis) {
    /** Returns this moment with both clocks advanced by the given duration. */
    public Moment plusNanos(long delta) {
        return new Moment(nanos + delta, epochMillis + delta / 1_000_000);
    }

    /** Converts a monotonic time into wall-clock time, using this moment as the reference. */
    public long monotonicToEpochMillis(long otherNanos) {
        return epochMillis - Math.floorDiv(nanos - otherNanos, 1_000_000L);
    }
}
