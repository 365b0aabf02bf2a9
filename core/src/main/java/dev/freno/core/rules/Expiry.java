package dev.freno.core.rules;

/**
 * The time at which a rule expires.
 *
 * @param epochMillis wall-clock milliseconds since 1970-01-01T00:00Z; {@link Long#MAX_VALUE} means never
 */
public record Expiry(long epochMillis) implements Comparable<Expiry> {
    /** The expiry of a permanent rule. */
    public static final Expiry NEVER = new Expiry(Long.MAX_VALUE);

    private static final long MILLIS_PER_MINUTE = 60_000;

    /**
     * Returns the expiry of a rule that is created now with the given time to live.
     *
     * @param nowMillis the wall-clock time of the node that proposes the rule
     * @param ttlMinutes the time to live; 0 for a permanent rule
     */
    public static Expiry afterMinutes(long nowMillis, long ttlMinutes) {
        if (ttlMinutes < 0) {
            throw new IllegalArgumentException("a TTL is 0 minutes or more, not " + ttlMinutes);
        }
        return afterMillis(nowMillis, Math.multiplyExact(ttlMinutes, MILLIS_PER_MINUTE));
    }

    /** Like {@link #afterMinutes}, for a time to live of 0 or more milliseconds. */
    public static Expiry afterMillis(long nowMillis, long ttlMillis) {
        return ttlMillis == 0 ? NEVER : new Expiry(Math.addExact(nowMillis, ttlMillis));
    }

    public boolean isPermanent() {
        return epochMillis == Long.MAX_VALUE;
    }

    /** Returns whether the given wall-clock time is before this expiry. */
    public boolean isActiveAt(long nowMillis) {
        return nowMillis < epochMillis;
    }

    @Override
    public int compareTo(Expiry other) {
        return Long.compare(epochMillis, other.epochMillis);
    }
}
