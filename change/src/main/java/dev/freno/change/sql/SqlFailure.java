package dev.freno.change.sql;

import java.sql.SQLException;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * A database error, classified by whether retrying the statement can succeed.
 *
 * <p>Immutable.
 */
public record SqlFailure(Kind kind, SQLException cause) {
    /** The category of a database error, which determines whether and how the statement is retried. */
    public enum Kind {
        /** A lock conflict, deadlock or serialization failure. Retried without limit. */
        BUSY,
        /** A statement timeout. Retried with fewer rows or a longer timeout. */
        SLOW,
        /** A transient error, such as a lost connection. Retried a limited number of times. */
        PASSING,
        /** Any error that is not known to pass, such as wrong SQL or a missing privilege. Not retried. */
        FINAL
    }

    /** MySQL's error code for {@code EXPLAIN} of a query on a view without the {@code SHOW VIEW} privilege. */
    public static final int NO_EXPLAIN_IN_MYSQL = 1345;

    /** The SQLSTATE of a serialization failure: another session has changed rows since the transaction began. */
    public static final String SERIALIZATION_FAILURE = "40001";

    /** The line in which PostgreSQL's driver gives the number of the wrong character, beginning with 1. */
    public static final Pattern POSITION = Pattern.compile("\\n  Position: (\\d{1,9})");

    private static final String CONNECTION_LIMIT = "53300";

    /** The codes for {@code max_connections}, {@code max_user_connections}, and a limit of the account. */
    static final Set<Integer> CONNECTION_LIMIT_IN_MYSQL = Set.of(1040, 1203, 1226);

    private static final String LOCK_TIMEOUT = "55P03";
    private static final int LOCK_TIMEOUT_IN_MYSQL = 1205;

    /** The SQLSTATEs of a serialization failure, a deadlock and a lock timeout. */
    private static final Set<String> BUSY = Set.of(SERIALIZATION_FAILURE, "40P01", LOCK_TIMEOUT);

    private static final Set<Integer> BUSY_IN_MYSQL = Set.of(1020, LOCK_TIMEOUT_IN_MYSQL, 1213);

    /**
     * The SQLSTATEs of a statement that was cancelled or timed out: 57014 on PostgreSQL, 70100 on MySQL and MariaDB.
     */
    private static final Set<String> SLOW = Set.of("57014", "70100");

    private static final int SLOW_IN_MYSQL = 3024;

    /** PostgreSQL's {@code foreign_key_violation}, and its {@code restrict_violation} since version 18. */
    private static final Set<String> FOREIGN_KEY_STATES = Set.of("23503", "23001");

    private static final Set<Integer> ROW_IS_REFERENCED_IN_MYSQL = Set.of(1217, 1451);

    /** Classifies an exception by its SQLSTATE, its vendor error code and its Java class. */
    public static SqlFailure of(SQLException cause) {
        return new SqlFailure(kind(cause, String.valueOf(cause.getSQLState()), cause.getErrorCode()), cause);
    }

    private static Kind kind(SQLException cause, String state, int code) {
        if (BUSY.contains(state) || BUSY_IN_MYSQL.contains(code)) {
            return Kind.BUSY;
        }
        if (SLOW.contains(state) || code == SLOW_IN_MYSQL) {
            return Kind.SLOW;
        }
        return PassingErrors.includes(cause) ? Kind.PASSING : Kind.FINAL;
    }

    /**
     * Returns the error message without the {@code (conn=123)} prefix that the MariaDB driver adds, and without
     * PostgreSQL's position, which counts in the SQL that freno has sent instead of the user's.
     */
    public String message() {
        String message = String.valueOf(cause.getMessage()).replaceFirst("\\(conn=\\d+\\) ", "");
        return POSITION.matcher(message).replaceFirst("");
    }

    /** Returns whether a statement has waited in vain for a lock, as opposed to a deadlock or a serialization failure. */
    public boolean isLockTimeout() {
        return LOCK_TIMEOUT.equals(cause.getSQLState()) || cause.getErrorCode() == LOCK_TIMEOUT_IN_MYSQL;
    }

    /** Returns whether a login was refused because the account or the server has no connection left. */
    public boolean isConnectionLimit() {
        return CONNECTION_LIMIT.equals(cause.getSQLState()) || CONNECTION_LIMIT_IN_MYSQL.contains(cause.getErrorCode());
    }

    /** Returns whether a statement has tried to delete or change a row that a child row refers to, or the reverse. */
    public boolean isForeignKeyViolation() {
        return FOREIGN_KEY_STATES.contains(String.valueOf(cause.getSQLState()))
                || ROW_IS_REFERENCED_IN_MYSQL.contains(cause.getErrorCode());
    }
}
