package dev.freno.change.count;

import dev.freno.change.plan.ChangePlan;
import dev.freno.change.sql.Sql;
import dev.freno.change.syntax.QueryBody;
import dev.freno.change.table.ChunkRows;
import dev.freno.change.table.Dialect;
import dev.freno.change.table.TableKey;
import java.math.BigInteger;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.OptionalLong;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Estimates how many rows a job has yet to change, by testing its condition on a sample of the table. The planner's statistics
 * would not do: PostgreSQL's still include the rows that the purges of the last nights have deleted.
 */
public final class MatchingRowSample {
    /** The size of the sample. A smaller table is counted exactly. */
    static final long ROWS = 40_000;

    private static final long KEY_RANGES = 400;

    /** Fewer matches in a sample could be off by a large factor. */
    private static final long MIN_MATCHES = 100;

    private final Connection connection;
    private final TableKey key;
    private final ChangePlan.ChangeWithWhereClause matching;
    private final Sql.Condition remaining;

    private MatchingRowSample(
            Connection connection, TableKey key, ChangePlan.ChangeWithWhereClause matching, Sql.Condition remaining) {
        this.connection = connection;
        this.key = key;
        this.matching = matching;
        this.remaining = remaining;
    }

    /**
     * Returns the estimate; empty if the job has no plain condition, the table cannot be sampled, or too few rows match.
     *
     * @param remainingRows the part of the table that the job has not processed yet; null for the whole table
     */
    public static OptionalLong estimate(Connection connection, ChangePlan plan, @Nullable ChunkRows remainingRows)
            throws SQLException {
        ChangePlan.ChangeWithWhereClause matching = plan.matching();
        // A subquery could read all of another table for a sample of this size.
        if (matching == null || hasSubquery(plan)) {
            return OptionalLong.empty();
        }
        Sql.Condition remaining = remainingRows instanceof ChunkRows.ByCondition selected
                ? selected.condition().apply(matching.alias())
                : remainingRows == null
                        ? Sql.Condition.TRUE
                        : plan.key().of(matching.alias()).chunkCondition(remainingRows);
        Dialect.of(connection).disableParallelWorkers(connection);
        return new MatchingRowSample(connection, plan.key(), matching, remaining).countOrSample();
    }

    /** The last statement of a move is its DELETE, which has the condition, but no query of its own. */
    private static boolean hasSubquery(ChangePlan plan) {
        return !plan.statements()
                .get(plan.statements().size() - 1)
                .tree()
                .descendants(QueryBody.Select.class)
                .isEmpty();
    }

    private OptionalLong countOrSample() throws SQLException {
        String firstRows = "SELECT 1 AS one FROM " + key.table() + " LIMIT " + ROWS;
        if (Long.parseLong(Sql.queryString(connection, "SELECT COUNT(*) FROM (" + firstRows + ") AS found")) < ROWS) {
            return OptionalLong.of(countMatches("", "TRUE"));
        }
        return key.isUnique() && key.isSingleIntegerColumn() ? sampleKeyRanges() : samplePages();
    }

    /** Tests short, evenly spaced ranges of the key, because old rows are usually next to each other. */
    private OptionalLong sampleKeyRanges() throws SQLException {
        String column = key.columnNames().get(0);
        BigInteger first = queryKey("MIN(" + column + ")");
        BigInteger step = queryKey("MAX(" + column + ")").subtract(first).divide(BigInteger.valueOf(KEY_RANGES));
        long width = ROWS / KEY_RANGES;
        // The middle of each step: the first keys are the oldest rows, and would match more often than their step.
        BigInteger start = first.add(step.subtract(BigInteger.valueOf(width)).shiftRight(1));
        String ranges = LongStream.range(0, KEY_RANGES)
                .mapToObj(index -> start.add(step.multiply(BigInteger.valueOf(index))))
                .map(from -> matching.alias() + column + " BETWEEN " + from + " AND "
                        + from.add(BigInteger.valueOf(width - 1)))
                .collect(Collectors.joining(" OR "));
        return extrapolate(countMatches("", ranges), width / step.doubleValue());
    }

    private BigInteger queryKey(String aggregate) throws SQLException {
        return new BigInteger(Sql.queryString(connection, "SELECT COALESCE(" + aggregate + ", 0) FROM " + key.table()));
    }

    private OptionalLong samplePages() throws SQLException {
        long tableRows = key.estimatedRows(connection);
        if (tableRows < ROWS) {
            // The statistics are outdated, so no share of the pages is known to be small.
            return OptionalLong.empty();
        }
        double share = (double) ROWS / tableRows;
        String clause = Dialect.of(connection).tableSampleClause(share);
        return clause.isEmpty() ? OptionalLong.empty() : extrapolate(countMatches(clause, "TRUE"), share);
    }

    private long countMatches(String sampleClause, String sampledRows) throws SQLException {
        String query = "SELECT COUNT(*) FROM " + matching.from() + sampleClause + " WHERE (" + sampledRows + ") AND ("
                + matching.where() + ") AND " + remaining.sql();
        return Long.parseLong(
                Sql.queryString(connection, query, remaining.values().toArray()));
    }

    private static OptionalLong extrapolate(long matches, double sampledShare) {
        return matches < MIN_MATCHES ? OptionalLong.empty() : OptionalLong.of(Math.round(matches / sampledShare));
    }
}
