package dev.freno.change.count;

import dev.freno.change.sql.Sql;
import dev.freno.change.table.TableKey;
import java.sql.Connection;
import java.sql.SQLException;

/**
 * The number of rows that match a job's condition, compared with the size of the job's table. Immutable.
 *
 * @param tableRows the table's size, as far as it is known; 0 if it is unknown
 */
public record TableShare(long matchingRows, long tableRows, Accuracy accuracy) {
    /** How the table's size was found. */
    public enum Accuracy {
        COUNTED,
        /** From the server's statistics. */
        ESTIMATED,
        /** The table has at least this many rows, although its statistics show fewer. */
        LOWER_BOUND
    }

    private static final long MIN_COUNTED_ROWS = 10_000;
    private static final long MAX_COUNTED_ROWS = 500_000;

    /** To delete all rows of a smaller table is routine, for example in a test. */
    private static final long MIN_ROWS_WORTH_A_WARNING = 1_000;

    public static TableShare ofUnknownTable(long matchingRows) {
        return new TableShare(matchingRows, 0, Accuracy.ESTIMATED);
    }

    /**
     * Finds the table's size. Statistics can be far off after an import or a purge, so this counts up to twice the
     * matching rows, which shows whether most of the table matches. Only for a larger job does it trust the statistics.
     */
    public static TableShare measure(Connection connection, TableKey key, long matchingRows) throws SQLException {
        if (matchingRows == 0) {
            return ofUnknownTable(0);
        }
        long limit = Math.max(MIN_COUNTED_ROWS, 2 * matchingRows);
        if (limit > MAX_COUNTED_ROWS) {
            return new TableShare(matchingRows, key.estimatedRows(connection), Accuracy.ESTIMATED);
        }
        long counted = Long.parseLong(Sql.queryString(
                connection,
                "SELECT COUNT(*) FROM (SELECT 1 AS one FROM " + key.table() + " LIMIT " + limit + ") AS found"));
        if (counted < limit) {
            return new TableShare(matchingRows, counted, Accuracy.COUNTED);
        }
        long estimated = key.estimatedRows(connection);
        return estimated < limit
                ? new TableShare(matchingRows, limit, Accuracy.LOWER_BOUND)
                : new TableShare(matchingRows, estimated, Accuracy.ESTIMATED);
    }

    public boolean isKnown() {
        return matchingRows > 0 && tableRows > 0;
    }

    /** Returns whether more than nine tenths of a table of some size match. */
    public boolean isNearlyAll() {
        return isKnown() && matchingRows >= MIN_ROWS_WORTH_A_WARNING && 10 * matchingRows > 9 * tableRows;
    }
}
