package dev.freno.change.table;

import dev.freno.change.sql.BoundStatement;
import dev.freno.change.sql.RefusedException;
import dev.freno.change.sql.RefusedException.Reason;
import dev.freno.change.sql.Sql;
import dev.freno.change.sql.Sql.Condition;
import dev.freno.change.sql.Sql.Parameter;
import dev.freno.change.sql.SqlFailure;
import dev.freno.change.syntax.SqlLiterals;
import dev.freno.change.syntax.SqlTemplate;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.sql.Types;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The key by which a job addresses the rows of a table. Builds the SQL for lists and ranges of keys. The server makes
 * all comparisons, so its collations and types apply.
 *
 * <p>The key is the primary key, or else a unique key whose columns are {@code NOT NULL}. For a table that has neither,
 * {@link #isUnique} is false, and the package {@code keyless} selects the rows of each chunk.
 *
 * <p>Immutable.
 */
public final class TableKey {
    /**
     * One column of a key, and how its values are read and bound.
     *
     * @param name the column's name, quoted if necessary
     * @param selectFormat the SQL expression that reads the column, with {@code %s} for the column's name
     * @param castType the SQL type to which a parameter is cast; empty if no cast is needed
     * @param sqlType the JDBC type with which parameters are bound, from {@link java.sql.Types}
     * @param customOperators the index's own comparison operators, by the standard operator that each replaces; usually empty
     * @param isOrdered whether the index sorts the values in the same order as SQL's comparison operators
     * @param isWholeNumber whether the column has an integer type
     * @param sortOrder the collation of a text, or else the family of the type; a wider type has the same order
     */
    public record Column(
            String name,
            String selectFormat,
            String castType,
            int sqlType,
            Map<String, String> customOperators,
            boolean isOrdered,
            boolean isWholeNumber,
            String sortOrder) {

        /** Returns this column qualified by a table's alias prefix, such as {@code o.}. */
        public Column withAlias(String alias) {
            return withName(alias + name);
        }

        /** Returns a column with a different name, whose values are read and bound like those of this column. */
        public Column withName(String otherName) {
            return new Column(
                    otherName, selectFormat, castType, sqlType, customOperators, isOrdered, isWholeNumber, sortOrder);
        }

        /** Returns the SQL expression that selects the column's value in a form that can be read as text. */
        public String selectExpression() {
            return selectFormat.formatted(name);
        }

        /** Reads this column's value from a result set as text, with binary values in hex; null for {@code NULL}. */
        public @Nullable String readValue(ResultSet row, int position) throws SQLException {
            if (sqlType != Types.VARBINARY && !isRawText()) {
                return row.getString(position);
            }
            byte[] bytes = row.getBytes(position);
            if (bytes == null) {
                return null;
            }
            return isRawText() ? RawText.decode(bytes) : HexFormat.of().formatHex(bytes);
        }

        boolean isRawText() {
            return selectFormat.equals(RawText.SELECT_FORMAT);
        }

        /** Returns the parameter for a value from {@link #readValue}. */
        Parameter toParameter(String value) {
            return isRawText() ? new Parameter(Types.VARBINARY, RawText.toHex(value)) : new Parameter(sqlType, value);
        }

        /** Returns the {@code ?} placeholder for a value of this column, with a {@code CAST} if the type needs one. */
        String bindPlaceholder() {
            return castType.isEmpty()
                    ? "?"
                    : "CAST(" + (isRawText() ? RawText.PLACEHOLDER : "?") + " AS " + castType + ")";
        }

        /** Builds a comparison of this column with a value from {@link #readValue}, such as {@code id > ?}. */
        Condition compareWith(String sign, String value) {
            RepeatedHour repeated = findRepeatedHour(value);
            return repeated == null
                    ? new Condition(
                            name + " " + customOperators.getOrDefault(sign, sign) + " " + bindPlaceholder(),
                            List.of(toParameter(value)))
                    : new Condition(
                            repeated.comparisonSql(name, sign),
                            List.of(new Parameter(Types.DECIMAL, repeated.unixTime())));
        }

        /** Formats a value from {@link #readValue} as a literal. No literal can tell the two times of a repeated hour apart. */
        String format(String value, SqlLiterals literals) {
            if (isRawText() && RawText.hasEscapes(value)) {
                return RawText.PLACEHOLDER.replace("?", literals.format(toParameter(value)));
            }
            RepeatedHour repeated = findRepeatedHour(value);
            return repeated == null
                    ? literals.format(new Parameter(isWholeNumber ? Types.DECIMAL : sqlType, value))
                    : literals.format(new Parameter(sqlType, value.substring(0, value.indexOf(" ("))))
                            + " /* Unix time " + repeated.unixTime() + " */";
        }

        /** Returns null unless a value is a MySQL {@code TIMESTAMP} whose local time occurs twice. */
        @Nullable RepeatedHour findRepeatedHour(String value) {
            return sqlType == Types.TIMESTAMP ? RepeatedHour.parse(value) : null;
        }
    }

    /**
     * Ranks the candidates for a table's key: the primary key first, then keys that support keyset pagination, then
     * keys with fewer columns. Table statistics do not affect the choice.
     */
    private static final Comparator<Index> PREFERRED = Comparator.comparing((Index index) -> !index.isPrimary())
            .thenComparing(index ->
                    index.leadingRangeScanColumns().size() < index.parts().size())
            .thenComparingInt(index -> index.parts().size());

    /** What a checkpoint stores in place of the key's columns if the table has no unique key. */
    public static final String NO_KEY = "(no unique key)";

    private final Dialect dialect;

    /** The name of the table, quoted for use in SQL. */
    private final String table;

    private final List<Column> columns;
    private final boolean isUnique;

    private TableKey(Dialect dialect, String table, List<Column> columns, boolean isUnique) {
        this.dialect = dialect;
        this.table = table;
        this.columns = columns;
        this.isUnique = isUnique;
    }

    /**
     * Looks up the best key of a table in the catalog.
     *
     * @throws RefusedException if there is no such table, or if the table's primary key cannot be used
     */
    public static TableKey of(Connection connection, Dialect dialect, String table) throws SQLException {
        String quoted = dialect.quotedTableName(connection, table);
        Index best = quoted.isEmpty()
                ? null
                : Index.readAll(connection, dialect, quoted).stream()
                        .filter(index -> index.isPrimary()
                                || (index.isUniqueAndNotNull()
                                        && index.unusableReason().isEmpty()))
                        .min(PREFERRED)
                        .orElse(null);
        if (best != null) {
            return ofUniqueIndex(dialect, quoted, best);
        }
        List<String> names = dialect.writableColumns(connection, table);
        if (names.isEmpty()) {
            throw new RefusedException(
                    Reason.NO_SUCH_TABLE, "there is no table " + table + dialect.identifierQuotingHint(table));
        }
        // The table has no usable key. Use its first column as a stand-in, so that statements with a {chunk}
        // placeholder can still be validated.
        Column any = new Column(names.get(0), "%s", "", Types.VARCHAR, Map.of(), false, false, "");
        return new TableKey(dialect, quoted, List.of(any), false);
    }

    private static TableKey ofUniqueIndex(Dialect dialect, String table, Index index) {
        if (!index.unusableReason().isEmpty()) {
            throw new RefusedException(Reason.NO_USABLE_KEY, index.unusableReason());
        }
        return new TableKey(
                dialect,
                table,
                index.parts().stream().map(Index.IndexedColumn::column).toList(),
                true);
    }

    /**
     * Returns a non-unique key for the same table, made of the leading columns of an index. The columns may be
     * nullable; ranges of the returned key exclude rows that have {@code NULL} in one of the columns.
     */
    public TableKey withIndexColumns(List<Column> indexColumns) {
        return new TableKey(dialect, table, indexColumns, false);
    }

    /** Returns this key with its columns qualified by an alias prefix, such as {@code o.}. The prefix can be empty. */
    public TableKey of(String alias) {
        return alias.isEmpty()
                ? this
                : new TableKey(
                        dialect,
                        table,
                        columns.stream().map(column -> column.withAlias(alias)).toList(),
                        isUnique);
    }

    public List<Column> columns() {
        return columns;
    }

    /** Returns the key's column names in the form that a checkpoint stores, such as {@code tenant, id}. */
    public String columnNamesForCheckpoint() {
        return isUnique ? String.join(", ", columnNames()) : NO_KEY;
    }

    /** Describes how the server sorts this key, so that a migration which reorders the rows is noticed. */
    public String describeSortOrder() {
        return isUnique ? commaSeparatedColumns(columns, Column::sortOrder) : "";
    }

    /** Formats a row's key for the user, as one SQL literal, or as a row such as {@code ('2020-01-01', 7)}. */
    public String format(RowKey key, SqlLiterals literals) {
        String values = formatValues(key, literals);
        return columns.size() == 1 ? values : "(" + values + ")";
    }

    /** Like {@link #format}, but without parentheses. */
    public String formatValues(RowKey key, SqlLiterals literals) {
        return IntStream.range(0, columns.size())
                .mapToObj(i -> columns.get(i).format(key.parts().get(i), literals))
                .collect(Collectors.joining(", "));
    }

    /** Returns the table's key with the columns that a checkpoint recorded, or this key if that key was dropped. */
    public TableKey findKeyWithColumns(Connection connection, String description) throws SQLException {
        if (description.equals(columnNamesForCheckpoint())) {
            return this;
        }
        if (description.equals(NO_KEY)) {
            return withIndexColumns(columns);
        }
        return Index.readAll(connection, dialect, table).stream()
                .filter(index ->
                        index.isUniqueAndNotNull() && index.unusableReason().isEmpty())
                .map(index -> ofUniqueIndex(dialect, table, index))
                .filter(key -> key.columnNamesForCheckpoint().equals(description))
                .findFirst()
                .orElse(this);
    }

    /** Returns whether each value of the key identifies at most one row. */
    public boolean isUnique() {
        return isUnique;
    }

    public String table() {
        return table;
    }

    public List<String> columnNames() {
        return columns.stream().map(Column::name).toList();
    }

    /** Returns whether the key consists of a single integer column. */
    public boolean isSingleIntegerColumn() {
        return columns.size() == 1 && columns.get(0).isWholeNumber();
    }

    /** Returns whether the key supports keyset pagination, which is not the case for MySQL's {@code ENUM} columns. */
    public boolean supportsKeysetPagination() {
        return columns.stream().allMatch(Column::isOrdered);
    }

    /** Builds the SQL condition that selects the rows of a chunk. */
    public Condition chunkCondition(ChunkRows rows) {
        if (rows instanceof ChunkRows.ByCondition selected) {
            return selected.condition().apply("");
        }
        if (rows instanceof ChunkRows.Range range) {
            List<Parameter> values = new ArrayList<>();
            return new Condition(indexableRangeCondition(range.after(), range.upTo(), values), values);
        }
        return dialect.keyListCondition(columns, ((ChunkRows.ByKeys) rows).keys());
    }

    /**
     * Builds the condition for the keys greater than {@code after} (null for no lower bound) and at most {@code upTo}.
     * Leading columns that are equal in both keys are compared with {@code =}, because PostgreSQL estimates
     * {@code (tenant, id) > (1, 5)} from the first column only, and reads the index up to the next tenant.
     *
     * @param values receives the parameter values of the condition, in order
     */
    private String rangeCondition(@Nullable RowKey after, RowKey upTo, List<Parameter> values) {
        int first = firstDifferingColumn(after, upTo);
        StringBuilder condition = new StringBuilder("(");
        for (int i = 0; i < first; i++) {
            condition.append(comparisonSql(i, "=", upTo, values)).append(" AND ");
        }
        if (after != null) {
            condition.append(comparisonSql(first, ">", ">", after, values)).append(" AND ");
        }
        return condition
                .append(comparisonSql(first, "<", "<=", upTo, values))
                .append(isUnique ? ")" : " AND " + notNullCondition() + ")")
                .toString();
    }

    private String notNullCondition() {
        return columns.stream().map(column -> column.name() + " IS NOT NULL").collect(Collectors.joining(" AND "));
    }

    private int firstDifferingColumn(@Nullable RowKey after, RowKey upTo) {
        int i = 0;
        while (after != null
                && i < columns.size() - 1
                && after.parts().get(i).equals(upTo.parts().get(i))) {
            i++;
        }
        return i;
    }

    private String comparisonSql(int column, String sign, RowKey key, List<Parameter> values) {
        Condition comparison = columns.get(column).compareWith(sign, key.parts().get(column));
        values.addAll(comparison.values());
        return comparison.sql();
    }

    private Parameter bindParameterForColumn(int column, RowKey key) {
        return columns.get(column).toParameter(key.parts().get(column));
    }

    private boolean usesRowComparison() {
        return dialect.canUseIndexForRowComparison()
                && columns.stream().allMatch(column -> column.customOperators().isEmpty());
    }

    /**
     * Builds a comparison of several key columns, such as {@code (a, b) > (?, ?)} or
     * {@code (a > ? OR (a = ? AND b > ?))}.
     *
     * @param from the index of the first column to compare
     * @param before the operator for all columns except the last
     */
    private String comparisonSql(int from, String before, String last, RowKey key, List<Parameter> values) {
        if (from == columns.size() - 1) {
            return comparisonSql(from, last, key, values);
        }
        if (usesRowComparison()) {
            List<Column> compared = columns.subList(from, columns.size());
            for (int i = from; i < columns.size(); i++) {
                values.add(bindParameterForColumn(i, key));
            }
            return "(" + commaSeparatedColumns(compared, Column::name) + ") " + last + " ("
                    + commaSeparatedColumns(compared, Column::bindPlaceholder) + ")";
        }
        return "(" + comparisonSql(from, before, key, values) + " OR (" + comparisonSql(from, "=", key, values)
                + " AND " + comparisonSql(from + 1, before, last, key, values) + "))";
    }

    /**
     * Builds the key range condition for a statement that changes rows. If a range of {@code (tenant, id)} spans two
     * tenants, PostgreSQL estimates all rows of both tenants, and scans the table. So the condition also lists the
     * sub-ranges, which the index can look up. The row comparison still decides which rows match, because a collation
     * can treat two different strings as equal; {@code IS TRUE} keeps the planner from using the row comparison for the
     * index.
     */
    private String indexableRangeCondition(@Nullable RowKey after, RowKey upTo, List<Parameter> values) {
        String range = rangeCondition(after, upTo, values);
        int i = firstDifferingColumn(after, upTo);
        if (!usesRowComparison() || i == columns.size() - 1) {
            return range;
        }
        StringBuilder same = new StringBuilder();
        for (int column = 0; column < i; column++) {
            same.append(comparisonSql(column, "=", upTo, values)).append(" AND ");
        }
        String beginning = after == null
                ? ""
                : comparisonSql(i, "=", after, values) + " AND " + comparisonSql(i + 1, ">", ">", after, values)
                        + " OR " + comparisonSql(i, ">", after, values) + " AND ";
        return "(" + range + " IS TRUE AND " + same + "(" + beginning + comparisonSql(i, "<", upTo, values) + " OR "
                + comparisonSql(i, "=", upTo, values) + " AND " + comparisonSql(i + 1, "<", "<=", upTo, values) + "))";
    }

    /** Prepares a statement, replacing each {@code {chunk}} placeholder by the condition for the given rows. */
    public BoundStatement prepareChunkStatement(
            Connection connection, String prefix, SqlTemplate statement, ChunkRows rows) throws SQLException {
        List<Parameter> values = new ArrayList<>();
        String sql = statement.replacePlaceholders(alias -> {
            Condition condition = rows instanceof ChunkRows.ByCondition selected
                    ? selected.condition().apply(alias)
                    : of(alias).chunkCondition(rows);
            values.addAll(condition.values());
            return condition.sql();
        });
        String limit = rows instanceof ChunkRows.ByCondition selected && selected.limit() > 0
                ? " LIMIT " + selected.limit()
                : "";
        return Sql.prepare(connection, prefix + sql + limit, values.toArray());
    }

    /** Returns the {@code SELECT} list that reads the key columns, in the form that {@link #readKey} parses. */
    public String selectList() {
        return commaSeparatedColumns(columns, Column::selectExpression);
    }

    /** Reads a row's key from a result set whose {@code SELECT} list begins with the key columns from {@link #selectList}. */
    public RowKey readKey(ResultSet row) throws SQLException {
        return Objects.requireNonNull(readValues(row, 1, columns), "a key contains no NULL");
    }

    /**
     * Reads consecutive columns of a result set as a key, starting at a column index; null if a value is {@code NULL}.
     */
    public static @Nullable RowKey readValues(ResultSet row, int position, List<Column> columns) throws SQLException {
        List<String> parts = new ArrayList<>();
        for (Column column : columns) {
            String value = column.readValue(row, position + parts.size());
            if (value == null) {
                return null;
            }
            parts.add(value);
        }
        return new RowKey(parts);
    }

    /**
     * Returns whether the server can compare the table's rows with a key that was saved earlier. After a migration from
     * {@code INT} to {@code UUID}, PostgreSQL rejects the comparison, and MariaDB finds no row on either side of the key.
     *
     * @param connection a connection in a transaction
     */
    public boolean isComparableWith(Connection connection, RowKey saved) throws SQLException {
        if (saved.parts().size() != columns.size()
                || IntStream.range(0, columns.size())
                        .anyMatch(i -> columns.get(i).isWholeNumber()
                                && saved.parts().get(i).contains("."))) {
            return false;
        }
        Savepoint before = connection.setSavepoint();
        try {
            List<Parameter> values = new ArrayList<>();
            List<String> comparisons = new ArrayList<>();
            for (int i = 0; i < columns.size(); i++) {
                comparisons.add("(" + comparisonSql(i, "<=", saved, values) + " OR "
                        + comparisonSql(i, ">", saved, values) + ")");
            }
            String select = "SELECT " + String.join(" AND ", comparisons) + " FROM " + table + " k ORDER BY "
                    + commaSeparatedColumns(of("k.").columns, column -> column.name() + " DESC") + " LIMIT 1";
            try (BoundStatement statement = Sql.prepare(connection, select, values.toArray());
                    ResultSet lastRow = statement.executeQuery()) {
                return !lastRow.next() || lastRow.getBoolean(1);
            }
        } catch (IllegalArgumentException neitherNumberNorHex) {
            return false;
        } catch (SQLException rejected) {
            if (SqlFailure.of(rejected).kind() != SqlFailure.Kind.FINAL) {
                throw rejected;
            }
            connection.rollback(before);
            return false;
        }
    }

    /** Queries the highest key in the table; null if the table is empty. */
    public @Nullable RowKey queryLastKey(Connection connection) throws SQLException {
        return queryFirstKey(
                connection,
                (isUnique ? "" : "WHERE " + notNullCondition() + " ") + "ORDER BY "
                        + commaSeparatedColumns(of("k.").columns, column -> column.name() + " DESC") + " LIMIT 1",
                List.of());
    }

    /**
     * Queries the key that lies the given number of rows after the key {@code after}, or after the start of the table.
     *
     * @return null if fewer rows remain up to the key {@code end}
     */
    public @Nullable RowKey queryKeyAtOffset(Connection connection, @Nullable RowKey after, RowKey end, int rows)
            throws SQLException {
        List<Parameter> values = new ArrayList<>();
        // Qualify the ORDER BY columns. Otherwise PostgreSQL sorts by the result column of the same name, which is cast
        // to text.
        return queryFirstKey(
                connection,
                "WHERE " + rangeCondition(after, end, values) + " ORDER BY "
                        + commaSeparatedColumns(of("k.").columns, Column::name) + " LIMIT 1 OFFSET " + (rows - 1),
                values);
    }

    private @Nullable RowKey queryFirstKey(Connection connection, String rest, List<Parameter> values)
            throws SQLException {
        try (BoundStatement statement = Sql.prepare(
                        connection,
                        "SELECT " + of("k.").selectList() + " FROM " + table + " k " + rest,
                        values.toArray());
                ResultSet row = statement.executeQuery()) {
            return row.next() ? readKey(row) : null;
        }
    }

    /** Counts the rows that currently exist in a chunk. */
    public long countRows(Connection connection, ChunkRows rows) throws SQLException {
        Condition condition = chunkCondition(rows);
        return Long.parseLong(Sql.queryString(
                connection,
                "SELECT COUNT(*) FROM " + table + " WHERE " + condition.sql(),
                condition.values().toArray()));
    }

    /** Returns the table's row count according to the server's statistics; 0 if there are no statistics. */
    public long estimatedRows(Connection connection) throws SQLException {
        return dialect.estimatedRows(connection, table);
    }

    public static String commaSeparatedColumns(List<Column> columns, Function<Column, String> part) {
        return columns.stream().map(part).collect(Collectors.joining(", "));
    }

    public Dialect dialect() {
        return dialect;
    }
}
