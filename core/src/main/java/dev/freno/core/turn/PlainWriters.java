package dev.freno.core.turn;

/**
 * Keeps apps with turns from starving beside clients that send plain checks. Such clients drive the lag far above the
 * windows' targets, which shrinks all windows, so an app may then exceed its window and the backlog's limit.
 * Scene: {@code appWithTurnsIsNotStarvedByPlainWriters}.
 */
final class PlainWriters {
    /** The share of the threshold from which a lag counts as an overshoot. Windows keep the lag below it. */
    private static final double OVERSHOOT = 0.66;

    private double allowedAt = Double.NEGATIVE_INFINITY;
    private double matchUntil = Double.NEGATIVE_INFINITY;
    private double peakLag;
    private double previousPeakLag;
    private int turnsBeforePeak;

    void recordAllowedCheck(double now) {
        allowedAt = now;
    }

    void recordLag(double lag, double threshold, int inFlight, double now) {
        if (lag <= OVERSHOOT * threshold) {
            previousPeakLag = 0;
            return;
        }
        double until = now + 2 * threshold;
        if (until - matchUntil >= threshold / 4) {
            // A new overshoot begins. Its peak is not known yet, so the previous peak serves as an estimate.
            previousPeakLag = now < matchUntil ? peakLag : 0;
            peakLag = 0;
            turnsBeforePeak = inFlight;
        }
        peakLag = Math.max(peakLag, lag);
        matchUntil = until;
    }

    /**
     * Returns whether the app gets an extra turn. Each allowed plain check permits only one, because gh-ost also polls
     * while idle. Extra turns run two at a time, unless the app's workers never end their turns. The work in flight stays
     * below the peak of the lag, less half of the turns' part in it, so turns cannot keep up an overshoot by themselves.
     */
    boolean permitsExtraTurn(AppTurns app, int inFlight, double now) {
        double work = (inFlight - app.running.size() + 1 + turnsBeforePeak / 2.0) * app.turnCost;
        return !app.isLowPriority
                && (app.running.size() <= 1 || app.timeout.isLenient(now))
                && allowedAt > app.grantedAt
                && now < matchUntil
                && work < Math.max(peakLag, previousPeakLag);
    }
}
