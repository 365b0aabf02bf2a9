package dev.freno.core.primary;

/**
 * The numbers by which the {@link PrimaryGate} decides, for reports.
 *
 * @param activeSessions the mean of the latest counts, including the sessions of jobs
 * @param usualSessions the mean of the counts without chunks
 * @param capacity the store's {@code Capacity}; 0 if the store has none
 * @param overloadedSeconds for how long the sessions have stayed at or above the capacity, or else far above the usual number;
 *     0 if they are not. A queue that drains between chunks is normal pacing, and restarts this time
 * @param heldSeconds for how long guesses about the primary have kept holding workers back; 0 with a capacity
 */
public record PrimaryLoad(
        double activeSessions, double usualSessions, int capacity, double overloadedSeconds, double heldSeconds) {
    /** The queue behind a single chunk drains sooner, and is not reported as an overload. */
    private static final double SHORTEST_OVERLOAD_SECONDS = 3;

    /** Returns a copy with another usual number of sessions, and another time of overload. */
    public PrimaryLoad withOverload(double usual, double seconds) {
        return new PrimaryLoad(activeSessions, usual, capacity, seconds, heldSeconds);
    }

    public boolean isOverloaded() {
        return overloadedSeconds >= SHORTEST_OVERLOAD_SECONDS;
    }
}
