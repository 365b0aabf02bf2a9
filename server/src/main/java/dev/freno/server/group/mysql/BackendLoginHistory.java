package dev.freno.server.group.mysql;

import java.time.Duration;

/**
 * Decides from the earlier logins to the MySQL backend how to treat the next one. The group has no leader while its nodes
 * wait for a login, and behind a proxy, only a new login finds the successor of a frozen server. Thread-safe.
 */
final class BackendLoginHistory {
    private static final long QUICK_LOGIN_NANOS = Duration.ofSeconds(1).toNanos();

    /** Covers a usual failover. After a longer outage, the logins themselves may have become slow. */
    private static final long SHORT_OUTAGE_NANOS = Duration.ofSeconds(30).toNanos();

    private static final long NOT_FAILING = Long.MAX_VALUE;

    private boolean hasPasswordWorked;
    private boolean wasLastLoginQuick;
    private long failingSinceNanos = NOT_FAILING;

    synchronized void recordSuccess(long durationNanos) {
        hasPasswordWorked = true;
        wasLastLoginQuick = durationNanos < QUICK_LOGIN_NANOS;
        failingSinceNanos = NOT_FAILING;
    }

    /** @param isRefusal whether the server has refused the login, as it does for a wrong password */
    synchronized void recordFailure(long beganNanos, boolean isRefusal) {
        hasPasswordWorked &= !isRefusal;
        failingSinceNanos = Math.min(failingSinceNanos, beganNanos);
    }

    /** Returns whether a login has worked, and none has been refused since. */
    synchronized boolean hasPasswordWorked() {
        return hasPasswordWorked;
    }

    /** Returns whether a login that is slower than a query more likely hangs than succeeds. */
    synchronized boolean expectsQuickLogin(long nowNanos) {
        return wasLastLoginQuick && failingSinceNanos > nowNanos - SHORT_OUTAGE_NANOS;
    }
}
