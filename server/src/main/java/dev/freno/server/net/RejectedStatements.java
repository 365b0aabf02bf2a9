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
final class RejectedStatements {
    /** The pauses after an error that may be transient, such as a division by zero or a statement timeout. */
    private static final Backoff.Pauses AFTER_TRANSIENT_ERROR =
            new Backoff.Pauses(Duration.ofMillis(50), Duration.ofSeconds(5));

    /** The pauses after an error that an operator must fix: a syntax error, or a missing grant, table or function. */
    private static final Backoff.Pauses AFTER_LASTING_ERROR =
            new Backoff.Pauses(Duration.ofMillis(50), Duration.ofMinutes(1));

    private static final String WRONG_STATES = "42";
    private static final String UNSUPPORTED = "0A000";

    /** The maximum number of failed statements to track. Each metric uses only a few statements. */
    private static final int MAX_KNOWN = 200;

    private final Map<String, FailedStatement> refusals = new HashMap<>();

    private record FailedStatement(SQLException error, Backoff backoff) {}

    /**
     * Rethrows an SQL statement's last error if the statement is still in its back-off period, so that it is not sent.
     */
    void throwIfBackingOff(String sql, long nowNanos) throws SQLException {
        FailedStatement last = refusals.get(sql);
        if (last != null && !last.backoff.isDue(nowNanos)) {
            throw last.error;
        }
    }

    void recordFailure(String sql, SQLException error, long nowNanos) {
        if (refusals.size() >= MAX_KNOWN) {
            refusals.clear();
        }
        FailedStatement last = refusals.get(sql);
        Backoff backoff = last == null ? new Backoff() : last.backoff;
        backoff.recordFailure(nowNanos, pausesAfter(error.getSQLState()));
        refusals.put(sql, new FailedStatement(error, backoff));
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

    private static Backoff.Pauses pausesAfter(@Nullable String state) {
        boolean isWrong = state != null && (state.startsWith(WRONG_STATES) || state.equals(UNSUPPORTED));
        return isWrong ? AFTER_LASTING_ERROR : AFTER_TRANSIENT_ERROR;
    }
}
