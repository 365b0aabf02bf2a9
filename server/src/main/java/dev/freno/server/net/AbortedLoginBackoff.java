package dev.freno.server.net;

/**
 * Spaces out the logins to one MySQL server after freno has had to abort one, with the pauses of {@link
 * ReconnectPolicy#RARELY}. Other failures cause no pause, so that a server that was down is found as soon as it is
 * back. Thread-safe.
 */
public final class AbortedLoginBackoff {
    private static final ReconnectPolicy POLICY = ReconnectPolicy.RARELY;

    /** The pause after the last aborted login; 0 if no login was aborted since the last success. */
    private long pauseNanos;

    private long abortedNanos;
    private boolean isPauseCancelled;

    public synchronized boolean isLoginDue(long nowNanos) {
        return pauseNanos == 0 || isPauseCancelled || nowNanos - abortedNanos >= pauseNanos;
    }

    /** Records a failed attempt, and doubles the pause if the failure's policy marks it as an aborted login. */
    public synchronized void recordFailure(ReconnectPolicy retry, long beganNanos) {
        if (retry == POLICY) {
            pauseNanos = Math.clamp(2 * pauseNanos, POLICY.initialDelayNanos(), POLICY.maxDelayNanos());
            abortedNanos = beganNanos;
            isPauseCancelled = false;
        }
    }

    public synchronized void recordSuccess() {
        pauseNanos = 0;
    }

    /** Allows a login at once. If that login is aborted, too, the pauses continue to grow from their present length. */
    public synchronized void cancelPause() {
        isPauseCancelled = true;
    }

    /** Returns whether the last aborted login is so recent that discarding this object would shorten the pauses. */
    public synchronized boolean hasRecentAbort(long nowNanos) {
        return pauseNanos != 0 && nowNanos - abortedNanos < 2 * POLICY.maxDelayNanos();
    }
}
