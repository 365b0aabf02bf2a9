package dev.freno.change.chunk.find;

import dev.freno.change.plan.ChangePlan.ChangeWithWhereClause;
import dev.freno.change.plan.ConditionAnalysis.ChecksummedTable;
import dev.freno.change.sql.Sql;
import dev.freno.change.sql.Sql.Condition;
import dev.freno.change.table.ChunkRows;
import dev.freno.change.table.Dialect;
import dev.freno.change.table.TableKey;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A checksum of the data that a job's condition reads, used to prove that no other session has changed that data.
 *
 * <p>The checksum is the sum of one hash per row, so each chunk can add the difference that its own changes make. The
 * result then differs from the tables' real checksum only if another session has written to the tables.
 *
 * <p>Immutable.
 */
public final class WhereClauseDataChecksum {
    /**
     * The maximum number of rows for which a checksum is kept if triggers or cascades change rows outside of the chunk.
     * In that case, each chunk must scan the tables twice to measure the effect of its own changes.
     */
    private static final long MAX_RESCANNED_ROWS = 100_000;

    private final Dialect dialect;
    private final TableKey key;
    private final List<ChecksummedTable> tables;
    private final boolean needsScans;

    public WhereClauseDataChecksum(Dialect dialect, TableKey key, ChangeWithWhereClause matching) {
        this.dialect = dialect;
        this.key = key;
        this.tables = matching.analysis().checksummedTables();
        this.needsScans = matching.analysis().hasSideEffects();
    }

    /**
     * Computes the checksum before the job's first chunk; null if there are no tables to watch, or they are too large.
     */
    @Nullable BigInteger computeInitialChecksum(Connection connection) throws SQLException {
        long rows = 0;
        for (ChecksummedTable table : needsScans ? tables : List.<ChecksummedTable>of()) {
            rows += Sql.countRowsUpToLimit(connection, table.name(), Condition.TRUE, MAX_RESCANNED_ROWS + 1);
        }
        boolean isTooLarge = rows > MAX_RESCANNED_ROWS;
        return tables.isEmpty() || isTooLarge ? null : computeForAllRows(connection);
    }

    /** Computes the checksum with a full scan of each watched table that the job's condition reads. */
    public BigInteger computeForAllRows(Connection connection) throws SQLException {
        BigInteger sum = BigInteger.ZERO;
        for (int i = 0; i < tables.size(); i++) {
            // Weight each table differently, so that moving a row from one table to another changes the checksum.
            sum = sum.add(sumRowHashes(connection, tables.get(i), Condition.TRUE, "")
                    .multiply(BigInteger.valueOf(2L * i + 1)));
        }
        return sum;
    }

    /**
     * Sums the hashes of the rows that a chunk can change: its own rows, or all rows if triggers or cascades reach
     * further. The difference between the sums before and after the chunk is the job's own effect on the checksum.
     */
    public BigInteger computeForAffectedRows(Connection connection, ChunkRows rows) throws SQLException {
        return needsScans
                ? computeForAllRows(connection)
                : sumRowHashes(connection, tables.get(0), key.chunkCondition(rows), "");
    }

    /**
     * Computes the part of the checksum for the latest version of these rows, which the transaction's snapshot may not
     * show. Only for a job that has no side effects on the watched tables.
     */
    public BigInteger computeForLockedRows(Connection connection, ChunkRows rows) throws SQLException {
        return sumRowHashes(connection, tables.get(0), key.chunkCondition(rows), " FOR UPDATE");
    }

    private BigInteger sumRowHashes(Connection connection, ChecksummedTable table, Condition rows, String lock)
            throws SQLException {
        String select = "SELECT COALESCE(SUM(" + dialect.hashExpression(table.columns()) + "), 0) FROM " + table.name()
                + " WHERE " + rows.sql() + lock;
        return new BigDecimal(Sql.queryString(connection, select, rows.values().toArray())).toBigIntegerExact();
    }
}
