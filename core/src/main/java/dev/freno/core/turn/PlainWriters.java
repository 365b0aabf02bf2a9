package dev.freno.core.turn;

/**
 * Keeps apps with turns from starving beside clients that send plain checks. Such clients drive the lag far above the
 * windows' targets, which shrinks all windows, so an app may then exceed its window.
 */
final class PlainWriters {
    /** The share of the threshold from which a lag counts as an overshoot. Windows keep the lag below it. */
    private static final double OVERSHOOT = 0.66;

    private long allowedChecks;
    private double matchUntil = Double.NEGATIVE_INFINITY;
    private double overshootAt = Double.NEGATIVE_INFINITY;
    private double peakLag;
    private int turnsBeforePeak;

    void recordAllowedCheck() {
        allowedChecks++;
    }

    /** Uses up one allowed check. The app keeps at most one more, because checks and turns do not alternate exactly. */
    void recordGrant(AppTurns app) {
        app.matchedChecks = Math.clamp(app.matchedChecks + 1, allowedChecks - 1, allowedChecks);
    }

    void recordLag(double lag, double threshold, int inFlight, double now) {
        if (lag > OVERSHOOT * threshold) {
            boolean continues = now - overshootAt < threshold / 4;
            overshootAt = now;
            peakLag = continues ? Math.max(peakLag, lag) : lag;
            turnsBeforePeak = continues ? turnsBeforePeak : inFlight;
            matchUntil = now + 2 * threshold;
        }
    }

    /**
     * Returns whether the app gets an extra turn. Each allowed plain check permits only one, because gh-ost also polls
     * while idle. Extra turns run two at a time, unless the app's workers never end their turns. The work in flight stays
     * below the last peak of the lag, less a third of the turns' part in it, so turns cannot keep up an overshoot.
     */
    boolean permitsExtraTurn(AppTurns app, int inFlight, double now) {
        return !app.isLowPriority
                && (app.running.size() <= 1 || app.timeout.isLenient(now))
                && allowedChecks > app.matchedChecks
                && now < matchUntil
                && (inFlight - app.running.size() + 1 + turnsBeforePeak / 3.0) * app.turnCost < peakLag;
    }
}
