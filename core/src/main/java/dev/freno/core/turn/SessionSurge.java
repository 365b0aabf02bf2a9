package dev.freno.core.turn;

/**
 * Detects a <em>surge</em>: the application has far more active sessions than in the past minutes. The application may
 * only be busier. But it may also have exhausted its connection pool, and then no further harm shows in its sessions.
 */
final class SessionSurge {
    /** The time constant of {@link #recent}, in seconds. */
    private static final double RECENT_MEMORY = 0.5;

    /** The time constant of {@link #longTerm}, in seconds. */
    private static final double LONG_MEMORY = 300;

    private double firstCountAt = Double.NaN;
    private double recent;
    private double longTerm;
    private boolean isSurging;

    /**
     * @param variance of the sessions. It is at least their mean for independent requests, and less for an exhausted pool
     * @param elapsed the time since the previous count
     */
    void record(int sessions, double variance, double elapsed, double now) {
        if (Double.isNaN(firstCountAt)) {
            firstCountAt = now;
            longTerm = sessions;
        }
        double step = Math.min(elapsed, 1); // one count says little about a long gap, as on a dormant store
        recent += (sessions - recent) * Math.min(1, step / RECENT_MEMORY);
        // A new node has no earlier counts, so it suspects any large number of steady sessions.
        double age = now - firstCountAt;
        double usual = age < LONG_MEMORY ? Math.min(longTerm, 4 + 2 * variance) : longTerm;
        isSurging = recent > 1.5 * usual + (isSurging ? 1 : 2);

        // A busier application becomes usual in about two minutes, and what may be an exhausted pool in an hour.
        // With rare counts, the variance would stem from the rise itself.
        boolean isOnlyBusier = variance > recent && elapsed < RECENT_MEMORY;
        double memoryInSurge = isOnlyBusier ? LONG_MEMORY / 3 : 12 * LONG_MEMORY;
        double memory = isSurging ? memoryInSurge : Math.min(1 + age, LONG_MEMORY);
        longTerm += (sessions - longTerm) * step / memory;
    }

    void forgetRecentCounts() {
        recent = longTerm;
    }

    boolean isSurging() {
        return isSurging;
    }

    double longTermSessions() {
        return longTerm;
    }
}
