package dev.freno.server.features.history;

/**
 * A time axis divided into steps of equal length.
 *
 * <p>Immutable.
 *
 * @param fromMillis start of the first step, in epoch milliseconds
 * @param stepMillis length of each step, positive
 * @param count number of steps, at least 1
 */
public record TimeAxis(long fromMillis, long stepMillis, int count) {
    /** Maximum number of data points per time series that a history request may ask for. */
    public static final int MAX_POINTS = 1_000;

    private static final int SECOND = 1_000;

    public TimeAxis {
        if (stepMillis < 1 || count < 1) {
            throw new IllegalArgumentException(count + " steps of " + stepMillis + " ms");
        }
    }

    /**
     * Creates a time axis that covers a time range with at most {@code points} equal intervals, each a whole number of
     * seconds long.
     */
    public static TimeAxis coveringRange(long fromMillis, long toMillis, int points) {
        long from = Math.floorDiv(fromMillis, SECOND);
        long seconds = Math.max(1, Math.ceilDiv(toMillis, SECOND) - from);
        long step = Math.ceilDiv(seconds, points);
        return new TimeAxis(from * SECOND, step * SECOND, Math.toIntExact(Math.ceilDiv(seconds, step)));
    }

    /** Returns the start of a time step in epoch milliseconds. */
    public long stepStartMillis(int step) {
        return fromMillis + step * stepMillis;
    }

    /** Returns the end of the last time step in epoch milliseconds. */
    public long endMillis() {
        return stepStartMillis(count);
    }

    /** Returns the index of the step that contains a time, or of the nearest step if the time is outside the axis. */
    int nearestStepIndex(long millis) {
        return Math.clamp(Math.floorDiv(millis - fromMillis, stepMillis), 0, count - 1);
    }

    boolean contains(long millis) {
        return millis >= fromMillis && millis < endMillis();
    }
}
