package dev.freno.server.net;

import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Backs off from statements that the server has rejected, because PostgreSQL logs every failed statement. During the
 * back-off, the statement fails with its previous error without being sent; other statements are not affected. The
 * delay doubles with each failure. Confined to the thread of its connection.
 */
final class FailedStatementBackoff {
    static final long FIRST_NANOS = Duration.ofMillis(50).toNanos();

    /** The longest back-off after an error that may be transient, such as a division by zero or a statement timeout. */
    static final long LONGEST_NANOS = Duration.ofSeconds(5).toNanos();

    /**
     * The longest back-off after an error that an operator must fix: a syntax error, or a missing grant, table or
     * function.
     */
    static final long LONGEST_WRONG_NANOS = Duration.ofMinutes(1).toNanos();

    private static final String WRONG_STATES = "42";
    private static final String UNSUPPORTED = "0A000";

    /** The maximum number of failed statements to track. Each metric uses only a few statements. */
    private static final int MAX_KNOWN = 200;

    private final Map<String, FailedStatement> refusals = new HashMap<>();

    private record FailedStatement(SQLException error, long waitNanos, long untilNanos) {}

    /**
     * Rethrows an SQL statement's last error if the statement is still in its back-off period, so that it is not sent.
     */
    void throwIfBackingOff(String sql, long nowNanos) throws SQLException {
        FailedStatement last = refusals.get(sql);
        if (last != null && nowNanos < last.untilNanos) {
            throw last.error;
        }
    }

    void recordFailure(String sql, SQLException error, long nowNanos) {
        if (refusals.size() >= MAX_KNOWN) {
            refusals.clear();
        }
        FailedStatement last = refusals.get(sql);
        long wait = last == null ? FIRST_NANOS : Math.min(2 * last.waitNanos, maxBackoffNanos(error.getSQLState()));
        refusals.put(sql, new FailedStatement(error, wait, nowNanos + wait));
    }

    void recordSuccess(String sql) {
        refusals.remove(sql);
    }

    /**
     * Clears the back-off of all failed SQL statements, so that each is retried at once. Use this if the cause of the
     * failures may have been fixed.
     */
    void clear() {
        refusals.clear();
    }

    private static long maxBackoffNanos(@Nullable String state) {
        boolean isWrong = state != null && (state.startsWith(WRONG_STATES) || state.equals(UNSUPPORTED));
        return isWrong ? LONGEST_WRONG_NANOS : LONGEST_NANOS;
    }
}
