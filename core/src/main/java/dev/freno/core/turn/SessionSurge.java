package dev.freno.core.turn;

/**
 * Detects a <em>surge</em>: the application has far more active sessions than in the past minutes. The application may
 * only be busier. But it may also have exhausted its connection pool, and then no further harm shows in its sessions.
 */
final class SessionSurge {
    /** The time constant of {@link #recent}, in seconds. */
    private static final double RECENT_MEMORY = 0.5;

    /** The time constant of {@link #longTerm}, in seconds. During a surge, that mean follows six times as slowly. */
    private static final double LONG_MEMORY = 300;

    private double firstCountAt = Double.NaN;
    private double recent;
    private double longTerm;
    private boolean isSurging;

    /**
     * @param variance of the sessions. Independent requests vary about as much as their mean, and an exhausted pool hardly
     *     at all. So many steady sessions are a surge however long they last, and also on a node that has just started
     * @param elapsed the time since the previous count
     */
    void record(int sessions, double variance, double elapsed, double now) {
        if (Double.isNaN(firstCountAt)) {
            firstCountAt = now;
            longTerm = sessions;
        }
        double step = Math.min(elapsed, 1); // one count says little about a long gap, as on a dormant store
        recent += (sessions - recent) * Math.min(1, step / RECENT_MEMORY);
        double usual = Math.min(longTerm, 4 + 2 * variance);
        isSurging = recent > 1.5 * usual + (isSurging ? 1 : 2);

        double memory = isSurging ? 6 * LONG_MEMORY : Math.min(1 + now - firstCountAt, LONG_MEMORY);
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
