package dev.freno.change.run;

import dev.freno.change.checkpoint.JobPosition;
import dev.freno.change.sql.BoundStatement;
import dev.freno.change.sql.Sql;
import dev.freno.change.table.ChunkRows;
import dev.freno.change.table.RowKey;
import dev.freno.change.table.TableKey;
import java.math.BigInteger;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Types;
import java.util.regex.Pattern;

/**
 * Looks for signs that a migration has reordered the key of a checkpoint from before 2.0. Such a checkpoint has neither the
 * key's type nor its collation, but it has two keys as text: the last processed one, and the highest one at the job's start.
 */
record FormerKeyOrder(Connection connection, TableKey key) {
    /** In the order of texts, about every tenth of consecutive numbers is a shorter one, as 31 is after 309. */
    private static final int EXAMINED_KEYS = 100;

    private static final Pattern WHOLE_NUMBER = Pattern.compile("0|-?[1-9]\\d*");

    /** Returns whether the table's rows contradict a position in this key's columns. False proves nothing. */
    boolean contradicts(JobPosition position) throws SQLException {
        String doneTo = position.doneTo();
        if (doneTo == null || !key.supportsKeysetPagination()) {
            return false;
        }
        RowKey lastProcessed = RowKey.decode(doneTo);
        RowKey end = RowKey.decode(position.end());
        if (!key.isComparableWith(connection, lastProcessed) || !key.isComparableWith(connection, end)) {
            return true;
        }
        boolean endsBeforeLastProcessed = key.queryKeyAtOffset(connection, end, lastProcessed, 1) != null;
        return endsBeforeLastProcessed || isFollowedByLowerNumber(end);
    }

    /** If 300 was the highest key, and 31 follows it now, the numbers have become texts. */
    private boolean isFollowedByLowerNumber(RowKey end) throws SQLException {
        RowKey last = key.queryLastKey(connection);
        if (last == null) {
            return false;
        }
        Sql.Condition afterEnd = key.chunkCondition(new ChunkRows.Range(end, last));
        String select = "SELECT " + key.of("k.").selectList() + " FROM " + key.table() + " k WHERE " + afterEnd.sql()
                + " ORDER BY " + String.join(", ", key.of("k.").columnNames()) + " LIMIT " + EXAMINED_KEYS;
        try (BoundStatement statement =
                        Sql.prepare(connection, select, afterEnd.values().toArray());
                ResultSet rows = statement.executeQuery()) {
            while (rows.next()) {
                if (isLowerNumber(key.readKey(rows), end)) {
                    return true;
                }
            }
        }
        return false;
    }

    /** Compares the first column in which two keys differ. A binary value is in hex, where 0x31 does follow 0x3000. */
    private boolean isLowerNumber(RowKey row, RowKey end) {
        for (int i = 0; i < end.parts().size(); i++) {
            String value = row.parts().get(i);
            String endValue = end.parts().get(i);
            if (!value.equals(endValue)) {
                return key.columns().get(i).sqlType() != Types.VARBINARY
                        && WHOLE_NUMBER.matcher(value).matches()
                        && WHOLE_NUMBER.matcher(endValue).matches()
                        && new BigInteger(value).compareTo(new BigInteger(endValue)) < 0;
            }
        }
        return false;
    }
}
