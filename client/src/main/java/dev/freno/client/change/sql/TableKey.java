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
 * The columns by which a job addresses the rows of a table, and the SQL for rows that have certain keys or lie between
 * two keys. The server makes all comparisons, so its collations and types apply.
 *
 * <p>The key is the primary key, or else a unique key whose columns are {@code NOT NULL}. For a table that has neither,
 * {@link #isUnique} is false, and the package {@code keyless} selects the rows of each chunk.
 *
 * <p>Immutable.
 */
public final class TableKey {
    /**
     * A column of a key.
     *
     * @param name quoted where SQL needs that
     * @param text the expression that reads the column, with {@code %s} for its name
     * @param type the SQL type to which a parameter is cast; empty if it needs no cast
     * @param sqlType the type in which parameters are sent, from {@link java.sql.Types}
     * @param order the index's operators for {@code <}, {@code <=}, {@code >} and {@code =}, if they are not these
     * @param isOrdered whether the index sorts the values in the order in which SQL compares them
     * @param isWholeNumber whether the values are whole numbers
     */
    public record Column(
            String name,
            String text,
            String type,
            int sqlType,
            Map<String, String> order,
            boolean isOrdered,
            boolean isWholeNumber) {

        /** The same column with the prefix of a table's alias, such as {@code o.}. */
        public Column of(String alias) {
            return named(alias + name);
        }

        /** Another column whose values are read and sent in the same way. */
        public Column named(String otherName) {
            return new Column(otherName, text, type, sqlType, order, isOrdered, isWholeNumber);
        }

        /** The expression that reads the column as a text. */
        public String read() {
            return text.formatted(name);
        }

        /** The result of {@link #read} at a position of a row; null for {@code NULL}. */
        public @Nullable String value(ResultSet row, int position) throws SQLException {
            if (sqlType != Types.VARBINARY) {
                return row.getString(position);
            }
            byte[] bytes = row.getBytes(position);
            return bytes == null ? null : HexFormat.of().formatHex(bytes);
        }

        /** The placeholder for a value of the column. */
        String place() {
            return type.isEmpty() ? "?" : "CAST(? AS " + type + ")";
        }

        /** Compares the column with a parameter, as in {@code id > ?}. */
        String compared(String sign) {
            return name + " " + order.getOrDefault(sign, sign) + " " + place();
        }
    }

    /** The primary key, then keys that allow keyset pagination, then short keys. Statistics play no part. */
    private static final Comparator<Index> PREFERRED = Comparator.comparing((Index index) -> !index.isPrimary())
            .thenComparing(index -> index.rangeParts().size() < index.parts().size())
            .thenComparingInt(index -> index.parts().size());

    private static final String NO_KEY = "(no unique key)";

    private final Dialect dialect;

    /** As a statement names it, with quotes where they are needed. */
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
     * Looks up the key of a table.
     *
     * @throws IllegalArgumentException if there is no such table, or if its primary key cannot be used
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
        // The checks of a statement need a column to find out which table a {chunk} belongs to.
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
     * The leading columns of an index of the same table, which need be neither unique nor {@code NOT NULL}. Its ranges
     * leave out each row that has a {@code NULL} in one of the columns.
     */
    public TableKey along(List<Column> indexColumns) {
        return new TableKey(dialect, table, indexColumns, false);
    }

    /** The same key with the prefix of a table's alias, such as {@code o.}; the prefix can be empty. */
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

    /** The key as a checkpoint records it, such as {@code tenant, id}. */
    public String description() {
        return isUnique ? String.join(", ", names()) : NO_KEY;
    }

    /** The key of the same table that has this {@link #description}; this key if the table no longer has that one. */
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

    /** Whether the key identifies a row. */
    public boolean isUnique() {
        return isUnique;
    }

    public String table() {
        return table;
    }

    public List<String> names() {
        return columns.stream().map(Column::name).toList();
    }

    /** Whether the key is one column with whole numbers. */
    public boolean isWholeNumber() {
        return columns.size() == 1 && columns.get(0).isWholeNumber();
    }

    /** Whether keyset pagination works along the key. */
    public boolean isOrdered() {
        return columns.stream().allMatch(Column::isOrdered);
    }

    /** The condition for these rows. */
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
     * The condition for rows after a key, or from the beginning, up to another one, which is included. Columns that are
     * the same in both keys are compared alone: PostgreSQL estimates {@code (tenant, id) > (1, 5)} by the first column,
     * and reads the index up to the next tenant.
     *
     * @param values gets what the condition compares with, in its order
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
     * For example {@code (a, b) > (?, ?)} or {@code (a > ? OR (a = ? AND b > ?))}.
     *
     * @param from the first column to compare
     * @param before how all columns but the last one compare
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
     * The range for a statement that changes rows. If a range of {@code (tenant, id)} spans two tenants, PostgreSQL
     * expects all rows of both tenants, and scans the table. So the condition also lists the pieces of the range, which
     * the index can look up. The row comparison still decides which rows are meant, because a collation can treat two
     * different texts as equal; {@code IS TRUE} keeps the planner from using that comparison for the index.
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

    /** Prepares a statement in which each {@code {chunk}} selects these rows. */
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

    /** The select list that reads the key of a row, as {@link #key} expects it. */
    public String read() {
        return list(columns, Column::read);
    }

    /** The key of a row whose first columns are {@link #read}. */
    public Key key(ResultSet row) throws SQLException {
        return Objects.requireNonNull(readValues(row, 1, columns), "a key contains no NULL");
    }

    /** The values of some columns, beginning at a position of a row; null if one of them is {@code NULL}. */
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

    /** The key of the last row; null if the table is empty. */
    public @Nullable Key last(Connection connection) throws SQLException {
        return first(
                connection,
                (isUnique ? "" : "WHERE " + withoutNulls() + " ") + "ORDER BY "
                        + list(of("k.").columns, column -> column.name() + " DESC") + " LIMIT 1",
                List.of());
    }

    /**
     * The key that is so many rows after another one, or after the beginning.
     *
     * @return null if there are fewer rows up to the end
     */
    public @Nullable Key next(Connection connection, @Nullable Key after, Key end, int rows) throws SQLException {
        List<Value> values = new ArrayList<>();
        // Without the table's name, PostgreSQL sorts by the text of that name in the result.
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

    /** How many of these rows there are. */
    public long count(Connection connection, ChunkRows rows) throws SQLException {
        Condition condition = condition(rows);
        return Long.parseLong(Sql.text(
                connection,
                "SELECT COUNT(*) FROM " + table + " WHERE " + condition.sql(),
                condition.values().toArray()));
    }

    /** How many rows the table has by the database's estimate; 0 if it has none. */
    public long estimatedRows(Connection connection) throws SQLException {
        return dialect.estimatedRows(connection, table);
    }

    public static String list(List<Column> columns, Function<Column, String> part) {
        return columns.stream().map(part).collect(Collectors.joining(", "));
    }
}
