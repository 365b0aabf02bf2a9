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

    private Password password = Password.UNTESTED;
    private boolean wasLastLoginQuick;
    private long failingSinceNanos = NOT_FAILING;

    /** The length of the outage at which an untested password gets its next login beyond the budget. */
    private long nextExtraLoginNanos = Duration.ofSeconds(15).toNanos();

    private enum Password {
        UNTESTED,
        ACCEPTED,
        REFUSED
    }

    synchronized void recordSuccess(long durationNanos) {
        password = Password.ACCEPTED;
        wasLastLoginQuick = durationNanos < QUICK_LOGIN_NANOS;
        failingSinceNanos = NOT_FAILING;
    }

    /** @param isRefusal whether the server has refused the login, as it does for a wrong password */
    synchronized void recordFailure(long beganNanos, boolean isRefusal) {
        password = isRefusal ? Password.REFUSED : password;
        failingSinceNanos = Math.min(failingSinceNanos, beganNanos);
    }

    /**
     * Returns whether the next login may ignore the connection budget. That budget is for MySQL's {@code connection_control},
     * which can hold a login with a wrong password for half an hour. A node that starts during an outage cannot tell that from
     * a hanging server, so it gets one such login each time the length of the outage has doubled.
     */
    synchronized boolean takeLoginBeyondBudget(long nowNanos) {
        if (password == Password.UNTESTED && failingSinceNanos <= nowNanos - nextExtraLoginNanos) {
            nextExtraLoginNanos = 2 * (nowNanos - failingSinceNanos);
            return true;
        }
        return password == Password.ACCEPTED;
    }

    /** Returns whether a login that is slower than a query more likely hangs than succeeds. */
    synchronized boolean expectsQuickLogin(long nowNanos) {
        return wasLastLoginQuick && failingSinceNanos > nowNanos - SHORT_OUTAGE_NANOS;
    }
}
