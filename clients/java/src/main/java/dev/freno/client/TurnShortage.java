package dev.freno.client;

import java.time.Duration;

/** Detects that none of an app's workers has had a turn for a long time, although the store allows writes. Thread-safe. */
final class TurnShortage {
    static final Duration REPORTED_AFTER = Duration.ofSeconds(30);

    private boolean hasBegun;
    private boolean isReported;
    private long beganNanos;

    /** Records the answer to a request for a turn. Returns true once for each shortage, when it is time to log it. */
    synchronized boolean recordAnswer(boolean lacksTurn, long nowNanos) {
        if (!lacksTurn || !hasBegun) {
            hasBegun = lacksTurn;
            isReported = false;
            beganNanos = nowNanos;
        }
        boolean isDue = !isReported && nowNanos - beganNanos >= REPORTED_AFTER.toNanos();
        isReported |= isDue;
        return isDue;
    }
}
