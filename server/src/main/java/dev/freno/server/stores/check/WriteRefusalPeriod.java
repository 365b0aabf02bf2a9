package dev.freno.server.stores.check;

/**
 * The instants since which a store has refused writes, in monotonic nanoseconds; {@link #NEVER} if it allows writes.
 *
 * @param sinceNanos the start of the refusal, ignoring breaks of under a second, which are usual when the lag hovers at
 *     the threshold
 * @param unbrokenSinceNanos the start of the refusal without any break
 */
public record WriteRefusalPeriod(long sinceNanos, long unbrokenSinceNanos) {
    public static final long NEVER = Long.MAX_VALUE;

    /** The refusal period of a store that currently allows writes. */
    public static final WriteRefusalPeriod NONE = new WriteRefusalPeriod(NEVER, NEVER);

    /** Combines the refusal periods of two stores by taking the earlier start times. */
    public WriteRefusalPeriod earliestOf(WriteRefusalPeriod other) {
        return new WriteRefusalPeriod(
                Math.min(sinceNanos, other.sinceNanos), Math.min(unbrokenSinceNanos, other.unbrokenSinceNanos));
    }
}
