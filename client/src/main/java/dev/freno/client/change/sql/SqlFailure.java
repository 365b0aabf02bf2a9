package dev.freno.client.change.sql;

import java.sql.SQLException;
import java.sql.SQLNonTransientConnectionException;
import java.sql.SQLNonTransientException;
import java.util.Set;

/**
 * An error of a database, and whether the same statement can succeed later.
 *
 * <p>Immutable.
 */
public record SqlFailure(Kind kind, SQLException cause) {
    /** What to do about it. */
    public enum Kind {
        /** Others are at work on the same rows: try again, for as long as it takes. */
        BUSY,
        /** The server has ended a statement that took too long: try again with fewer rows, or more time. */
        SLOW,
        /** Something that passes, such as a lost connection: try again for a while. */
        PASSING,
        /** The statement, the account or the server has to change first. */
        FINAL
    }

    /**
     * How the states begin that no retry can fix. PostgreSQL's driver has no exceptions of their own for them. 53100 is
     * a full disk, whose last bytes belong to others, and 45000 what a trigger of MySQL refuses.
     */
    private static final Set<String> WRONG =
            Set.of("0A", "21", "22", "23", "28", "3D", "3F", "42", "45", "53100", "P0");

    /** The disk is full, or the table. */
    private static final Set<Integer> FULL_IN_MYSQL = Set.of(1021, 1114);

    /** {@code EXPLAIN} of a query on a view needs the right {@code SHOW VIEW}. */
    public static final int NO_EXPLAIN_IN_MYSQL = 1345;

    /** The account has too many connections at the moment, which has the state of a wrong statement. */
    private static final Set<Integer> CROWDED_IN_MYSQL = Set.of(1203, 1226);

    /** Others have changed rows since the transaction began. */
    public static final String CHANGED = "40001";

    /** The same, or rows are locked for longer than the session waits. */
    private static final Set<String> BUSY = Set.of(CHANGED, "40P01", "55P03");

    private static final Set<Integer> BUSY_IN_MYSQL = Set.of(1020, 1205, 1213);

    /** Of PostgreSQL, and of MySQL and MariaDB. */
    private static final Set<String> SLOW = Set.of("57014", "70100");

    private static final int SLOW_IN_MYSQL = 3024;

    /** Decides by the state and the number that the server has sent, and by the driver's class. */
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
        boolean isWrong = WRONG.stream().anyMatch(state::startsWith)
                || FULL_IN_MYSQL.contains(code)
                || code == NO_EXPLAIN_IN_MYSQL
                || (cause instanceof SQLNonTransientException
                        && !(cause instanceof SQLNonTransientConnectionException));
        return isWrong && !CROWDED_IN_MYSQL.contains(code) ? Kind.FINAL : Kind.PASSING;
    }

    /** What went wrong, without the driver's own number of the connection. */
    public String message() {
        return String.valueOf(cause.getMessage()).replaceFirst("\\(conn=\\d+\\) ", "");
    }
}
