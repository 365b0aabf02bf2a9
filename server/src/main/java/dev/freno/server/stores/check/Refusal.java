package dev.freno.server.stores.check;

/**
 * Since when a store refuses writes, by its own thresholds: monotonic nanoseconds, {@link #NEVER} if it takes them.
 *
 * @param sinceNanos without having taken them for a second meanwhile: a store at its threshold refuses all the time, with breaks
 * @param unbrokenSinceNanos without having taken them at all
 */
public record Refusal(long sinceNanos, long unbrokenSinceNanos) {
    public static final long NEVER = Long.MAX_VALUE;

    /** It takes writes. */
    public static final Refusal NONE = new Refusal(NEVER, NEVER);

    /** Since when the first of two refusals lasts. */
    public Refusal or(Refusal other) {
        return new Refusal(
                Math.min(sinceNanos, other.sinceNanos), Math.min(unbrokenSinceNanos, other.unbrokenSinceNanos));
    }
}
