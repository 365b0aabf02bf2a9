package dev.freno.client.change.chunk;

import dev.freno.client.change.plan.ChangePlan.Matching;
import dev.freno.client.change.plan.ConditionAnalysis.WatchedTable;
import dev.freno.client.change.sql.ChunkRows;
import dev.freno.client.change.sql.Dialect;
import dev.freno.client.change.sql.Sql;
import dev.freno.client.change.sql.Sql.Condition;
import dev.freno.client.change.sql.TableKey;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A checksum of all that a condition reads, as evidence that nobody but the job has written to it.
 *
 * <p>The checksum is a sum of one hash for each row. So each chunk can add the difference that its own changes make, and
 * the result differs from the tables' real checksum exactly if somebody else has written.
 *
 * <p>Immutable.
 */
final class ReadChecksum {
    /**
     * If triggers or cascades change rows outside of the chunk, only two scans in each chunk show the job's own
     * difference. Larger tables get no checksum then.
     */
    private static final long MOST_RESCANNED_ROWS = 100_000;

    private final Dialect dialect;
    private final TableKey key;
    private final List<WatchedTable> tables;
    private final boolean needsScans;

    ReadChecksum(Dialect dialect, TableKey key, Matching matching) {
        this.dialect = dialect;
        this.key = key;
        this.tables = matching.analysis().watchedTables();
        this.needsScans = matching.analysis().hasSideEffects();
    }

    /** The checksum before the first chunk; null if the job cannot keep one. */
    @Nullable BigInteger initial(Connection connection) throws SQLException {
        long rows = 0;
        for (WatchedTable table : needsScans ? tables : List.<WatchedTable>of()) {
            rows += Sql.countUpTo(connection, table.name(), Condition.TRUE, MOST_RESCANNED_ROWS + 1);
        }
        boolean isTooLarge = rows > MOST_RESCANNED_ROWS;
        return tables.isEmpty() || isTooLarge ? null : ofAll(connection);
    }

    /** Reads all watched tables completely. */
    BigInteger ofAll(Connection connection) throws SQLException {
        BigInteger sum = BigInteger.ZERO;
        for (int i = 0; i < tables.size(); i++) {
            // The factor keeps a row that moves from one table to another from cancelling itself out.
            sum = sum.add(sum(connection, tables.get(i), Condition.TRUE).multiply(BigInteger.valueOf(2L * i + 1)));
        }
        return sum;
    }

    /** The share of the checksum that changing these rows of the job's table can alter. */
    BigInteger ofAffected(Connection connection, ChunkRows rows) throws SQLException {
        return needsScans ? ofAll(connection) : sum(connection, tables.get(0), key.condition(rows));
    }

    private BigInteger sum(Connection connection, WatchedTable table, Condition rows) throws SQLException {
        String select = "SELECT COALESCE(SUM(" + dialect.hash(table.columns()) + "), 0) FROM " + table.name()
                + " WHERE " + rows.sql();
        return new BigDecimal(Sql.text(connection, select, rows.values().toArray())).toBigIntegerExact();
    }
}
