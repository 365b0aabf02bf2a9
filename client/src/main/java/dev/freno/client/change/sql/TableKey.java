package dev.freno.client.change.sql;

import dev.freno.client.change.sql.Sql.Condition;
import dev.freno.client.change.sql.Sql.Value;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Types;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Collectors;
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
     * @param text the SQL expression that reads the column, with {@code %s} for the column's name
     * @param type the SQL type to which a parameter is cast; empty if no cast is needed
     * @param sqlType the JDBC type with which parameters are bound, from {@link java.sql.Types}
     * @param order the index's own comparison operators, by the standard operator that each replaces; usually empty
     * @param isOrdered whether the index sorts the values in the same order as SQL's comparison operators
     * @param isWholeNumber whether the column has an integer type
     */
    public record Column(
            String name,
            String text,
            String type,
            int sqlType,
            Map<String, String> order,
            boolean isOrdered,
            boolean isWholeNumber) {

        /** Returns this column qualified by a table's alias prefix, such as {@code o.}. */
        public Column of(String alias) {
            return named(alias + name);
        }

        /** Returns a column with a different name, whose values are read and bound like those of this column. */
        public Column named(String otherName) {
            return new Column(otherName, text, type, sqlType, order, isOrdered, isWholeNumber);
        }

        /** Returns the SQL expression that selects the column's value in a form that can be read as text. */
        public String read() {
            return text.formatted(name);
        }

        /** Reads this column's value from a result set as text, with binary values in hex; null for {@code NULL}. */
        public @Nullable String value(ResultSet row, int position) throws SQLException {
            if (sqlType != Types.VARBINARY) {
                return row.getString(position);
            }
            byte[] bytes = row.getBytes(position);
            return bytes == null ? null : HexFormat.of().formatHex(bytes);
        }

        /** Returns the {@code ?} placeholder for a value of this column, with a {@code CAST} if the type needs one. */
        String place() {
            return type.isEmpty() ? "?" : "CAST(? AS " + type + ")";
        }

        /** Builds a comparison of this column with a parameter, such as {@code id > ?}. */
        String compared(String sign) {
            return name + " " + order.getOrDefault(sign, sign) + " " + place();
        }
    }

    /**
     * Ranks the candidates for a table's key: the primary key first, then keys that support keyset pagination, then
     * keys with fewer columns. Table statistics do not affect the choice.
     */
    private static final Comparator<Index> PREFERRED = Comparator.comparing((Index index) -> !index.isPrimary())
            .thenComparing(index -> index.rangeParts().size() < index.parts().size())
            .thenComparingInt(index -> index.parts().size());

    private static final String NO_KEY = "(no unique key)";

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
     * @throws IllegalArgumentException if there is no such table, or if the table's primary key cannot be used
     */
    public static TableKey of(Connection connection, Dialect dialect, String table) throws SQLException {
        String quoted = dialect.quoted(connection, table);
        Index best = quoted.isEmpty()
                ? null
                : Index.readAll(connection, dialect, quoted).stream()
                        .filter(index -> index.isPrimary()
                                || (index.identifiesRows() && index.obstacle().isEmpty()))
                        .min(PREFERRED)
                        .orElse(null);
        if (best != null) {
            return unique(dialect, quoted, best);
        }
        List<String> names = dialect.columns(connection, table);
        if (names.isEmpty()) {
            throw new IllegalArgumentException("there is no table " + table + dialect.namesAdvice(table));
        }
        // The table has no usable key. Keep one column anyway, which the validation of a statement uses to determine
        // the table that a {chunk} placeholder refers to.
        Column any = new Column(names.get(0), "%s", "", Types.VARCHAR, Map.of(), false, false);
        return new TableKey(dialect, quoted, List.of(any), false);
    }

    private static TableKey unique(Dialect dialect, String table, Index index) {
        if (!index.obstacle().isEmpty()) {
            throw new IllegalArgumentException(index.obstacle());
        }
        return new TableKey(
                dialect, table, index.parts().stream().map(Index.Part::column).toList(), true);
    }

    /**
     * Returns a non-unique key for the same table, made of the leading columns of an index. The columns may be
     * nullable; ranges of the returned key exclude rows that have {@code NULL} in one of the columns.
     */
    public TableKey along(List<Column> indexColumns) {
        return new TableKey(dialect, table, indexColumns, false);
    }

    /** Returns this key with its columns qualified by an alias prefix, such as {@code o.}. The prefix can be empty. */
    public TableKey of(String alias) {
        return alias.isEmpty()
                ? this
                : new TableKey(
                        dialect,
                        table,
                        columns.stream().map(column -> column.of(alias)).toList(),
                        isUnique);
    }

    public List<Column> columns() {
        return columns;
    }

    /** Returns the key's column names in the form that a checkpoint stores, such as {@code tenant, id}. */
    public String description() {
        return isUnique ? String.join(", ", names()) : NO_KEY;
    }

    /** Returns the table's key with the columns that a checkpoint recorded, or this key if that key was dropped. */
    public TableKey orEarlier(Connection connection, String description) throws SQLException {
        if (description.equals(description())) {
            return this;
        }
        if (description.equals(NO_KEY)) {
            return along(columns);
        }
        return Index.readAll(connection, dialect, table).stream()
                .filter(index -> index.identifiesRows() && index.obstacle().isEmpty())
                .map(index -> unique(dialect, table, index))
                .filter(key -> key.description().equals(description))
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

    public List<String> names() {
        return columns.stream().map(Column::name).toList();
    }

    /** Returns whether the key consists of a single integer column. */
    public boolean isWholeNumber() {
        return columns.size() == 1 && columns.get(0).isWholeNumber();
    }

    /** Returns whether the key supports keyset pagination, which is not the case for MySQL's {@code ENUM} columns. */
    public boolean isOrdered() {
        return columns.stream().allMatch(Column::isOrdered);
    }

    /** Builds the SQL condition that selects the rows of a chunk. */
    public Condition condition(ChunkRows rows) {
        if (rows instanceof ChunkRows.Selected selected) {
            return selected.condition().apply("");
        }
        if (rows instanceof ChunkRows.Range range) {
            List<Value> values = new ArrayList<>();
            return new Condition(chunk(range.after(), range.upTo(), values), values);
        }
        return dialect.listed(columns, ((ChunkRows.Listed) rows).keys());
    }

    /**
     * Builds the condition for the keys greater than {@code after} (null for no lower bound) and at most {@code upTo}.
     * Leading columns that are equal in both keys are compared with {@code =}, because PostgreSQL estimates
     * {@code (tenant, id) > (1, 5)} from the first column only, and reads the index up to the next tenant.
     *
     * @param values receives the parameter values of the condition, in order
     */
    private String range(@Nullable Key after, Key upTo, List<Value> values) {
        int first = firstDifference(after, upTo);
        StringBuilder condition = new StringBuilder("(");
        for (int i = 0; i < first; i++) {
            condition.append(compared(i, "=", upTo, values)).append(" AND ");
        }
        if (after != null) {
            condition.append(compared(first, ">", ">", after, values)).append(" AND ");
        }
        return condition
                .append(compared(first, "<", "<=", upTo, values))
                .append(isUnique ? ")" : " AND " + withoutNulls() + ")")
                .toString();
    }

    private String withoutNulls() {
        return columns.stream().map(column -> column.name() + " IS NOT NULL").collect(Collectors.joining(" AND "));
    }

    private int firstDifference(@Nullable Key after, Key upTo) {
        int i = 0;
        while (after != null
                && i < columns.size() - 1
                && after.parts().get(i).equals(upTo.parts().get(i))) {
            i++;
        }
        return i;
    }

    private String compared(int column, String sign, Key key, List<Value> values) {
        values.add(value(column, key));
        return columns.get(column).compared(sign);
    }

    private Value value(int column, Key key) {
        return new Value(columns.get(column).sqlType(), key.parts().get(column));
    }

    private boolean comparesRows() {
        return dialect.comparesRows()
                && columns.stream().allMatch(column -> column.order().isEmpty());
    }

    /**
     * Builds a comparison of several key columns, such as {@code (a, b) > (?, ?)} or
     * {@code (a > ? OR (a = ? AND b > ?))}.
     *
     * @param from the index of the first column to compare
     * @param before the operator for all columns except the last
     */
    private String compared(int from, String before, String last, Key key, List<Value> values) {
        if (from == columns.size() - 1) {
            return compared(from, last, key, values);
        }
        if (comparesRows()) {
            List<Column> compared = columns.subList(from, columns.size());
            for (int i = from; i < columns.size(); i++) {
                values.add(value(i, key));
            }
            return "(" + list(compared, Column::name) + ") " + last + " (" + list(compared, Column::place) + ")";
        }
        return "(" + compared(from, before, key, values) + " OR (" + compared(from, "=", key, values) + " AND "
                + compared(from + 1, before, last, key, values) + "))";
    }

    /**
     * Builds the key range condition for a statement that changes rows. If a range of {@code (tenant, id)} spans two
     * tenants, PostgreSQL estimates all rows of both tenants, and scans the table. So the condition also lists the
     * sub-ranges, which the index can look up. The row comparison still decides which rows match, because a collation
     * can treat two different strings as equal; {@code IS TRUE} keeps the planner from using the row comparison for the
     * index.
     */
    private String chunk(@Nullable Key after, Key upTo, List<Value> values) {
        String range = range(after, upTo, values);
        int i = firstDifference(after, upTo);
        if (!comparesRows() || i == columns.size() - 1) {
            return range;
        }
        StringBuilder same = new StringBuilder();
        for (int column = 0; column < i; column++) {
            same.append(compared(column, "=", upTo, values)).append(" AND ");
        }
        String beginning = after == null
                ? ""
                : compared(i, "=", after, values) + " AND " + compared(i + 1, ">", ">", after, values) + " OR "
                        + compared(i, ">", after, values) + " AND ";
        return "(" + range + " IS TRUE AND " + same + "(" + beginning + compared(i, "<", upTo, values) + " OR "
                + compared(i, "=", upTo, values) + " AND " + compared(i + 1, "<", "<=", upTo, values) + "))";
    }

    /** Prepares a statement, replacing each {@code {chunk}} placeholder by the condition for the given rows. */
    public PreparedStatement prepare(Connection connection, String prefix, Template statement, ChunkRows rows)
            throws SQLException {
        List<Value> values = new ArrayList<>();
        String sql = statement.with(alias -> {
            Condition condition = rows instanceof ChunkRows.Selected selected
                    ? selected.condition().apply(alias)
                    : of(alias).condition(rows);
            values.addAll(condition.values());
            return condition.sql();
        });
        String limit =
                rows instanceof ChunkRows.Selected selected && selected.limit() > 0 ? " LIMIT " + selected.limit() : "";
        return Sql.prepare(connection, prefix + sql + limit, values.toArray());
    }

    /** Returns the {@code SELECT} list that reads the key columns, in the form that {@link #key} parses. */
    public String read() {
        return list(columns, Column::read);
    }

    /** Reads a row's key from a result set whose {@code SELECT} list begins with the key columns from {@link #read}. */
    public Key key(ResultSet row) throws SQLException {
        return Objects.requireNonNull(readValues(row, 1, columns), "a key contains no NULL");
    }

    /**
     * Reads consecutive columns of a result set as a key, starting at a column index; null if a value is {@code NULL}.
     */
    public static @Nullable Key readValues(ResultSet row, int position, List<Column> columns) throws SQLException {
        List<String> parts = new ArrayList<>();
        for (Column column : columns) {
            String value = column.value(row, position + parts.size());
            if (value == null) {
                return null;
            }
            parts.add(value);
        }
        return new Key(parts);
    }

    /** Queries the highest key in the table; null if the table is empty. */
    public @Nullable Key last(Connection connection) throws SQLException {
        return first(
                connection,
                (isUnique ? "" : "WHERE " + withoutNulls() + " ") + "ORDER BY "
                        + list(of("k.").columns, column -> column.name() + " DESC") + " LIMIT 1",
                List.of());
    }

    /**
     * Queries the key that lies the given number of rows after the key {@code after}, or after the start of the table.
     *
     * @return null if fewer rows remain up to the key {@code end}
     */
    public @Nullable Key next(Connection connection, @Nullable Key after, Key end, int rows) throws SQLException {
        List<Value> values = new ArrayList<>();
        // Qualify the ORDER BY columns. Otherwise PostgreSQL sorts by the result column of the same name, which is cast
        // to text.
        return first(
                connection,
                "WHERE " + range(after, end, values) + " ORDER BY " + list(of("k.").columns, Column::name)
                        + " LIMIT 1 OFFSET " + (rows - 1),
                values);
    }

    private @Nullable Key first(Connection connection, String rest, List<Value> values) throws SQLException {
        try (PreparedStatement statement = Sql.prepare(
                        connection, "SELECT " + of("k.").read() + " FROM " + table + " k " + rest, values.toArray());
                ResultSet row = statement.executeQuery()) {
            return row.next() ? key(row) : null;
        }
    }

    /** Counts the rows that currently exist in a chunk. */
    public long count(Connection connection, ChunkRows rows) throws SQLException {
        Condition condition = condition(rows);
        return Long.parseLong(Sql.text(
                connection,
                "SELECT COUNT(*) FROM " + table + " WHERE " + condition.sql(),
                condition.values().toArray()));
    }

    /** Returns the table's row count according to the server's statistics; 0 if there are no statistics. */
    public long estimatedRows(Connection connection) throws SQLException {
        return dialect.estimatedRows(connection, table);
    }

    public static String list(List<Column> columns, Function<Column, String> part) {
        return columns.stream().map(part).collect(Collectors.joining(", "));
    }
}
