package dev.freno.client.change.sql;

import dev.freno.client.change.sql.Sql.Condition;
import dev.freno.client.change.sql.Sql.Value;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Types;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The primary key of a table: which columns, and how to say in SQL which rows have some keys, or lie between two of
 * them. All comparisons are the database's, so that collations and types are what they are there.
 *
 * <p>Immutable.
 */
public final class TableKey {
    /**
     * A column of a primary key.
     *
     * @param name quoted where SQL needs that
     * @param text the expression that reads it, with {@code %s} for its name
     * @param type the name of its type in SQL; empty if a value of it needs no cast
     * @param sqlType in which values are sent, from {@link java.sql.Types}
     * @param order what the index sorts by instead of {@code <}, {@code <=}, {@code >} and {@code =}; empty for these
     * @param isOrdered whether rows come in the order in which SQL compares them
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

        /** The same in a table that a statement names like this, such as {@code o.}. */
        Column of(String alias) {
            return new Column(alias + name, text, type, sqlType, order, isOrdered, isWholeNumber);
        }

        /** The expression that reads it as a text. */
        String read() {
            return text.formatted(name);
        }

        /** Stands for a value of it in SQL. */
        String place() {
            return type.isEmpty() ? "?" : "CAST(? AS " + type + ")";
        }

        /** For example {@code id > ?}. */
        String compared(String sign) {
            return name + " " + order.getOrDefault(sign, sign) + " " + place();
        }
    }

    private final Dialect dialect;

    /** As a statement names it, with quotes where they are needed. */
    private final String table;

    private final List<Column> columns;

    private TableKey(Dialect dialect, String table, List<Column> columns) {
        this.dialect = dialect;
        this.table = table;
        this.columns = columns;
    }

    /**
     * That of this table.
     *
     * @throws IllegalArgumentException if it has none, or one that cannot be used
     */
    public static TableKey of(Connection connection, Dialect dialect, String table) throws SQLException {
        List<Column> columns = dialect.primaryKey(connection, table);
        if (columns.isEmpty()) {
            throw new IllegalArgumentException(
                    dialect.hasTable(connection, table)
                            ? table + " has no primary key, by which a job finds its rows again"
                            : "there is no table " + table + dialect.namesAdvice(table));
        }
        return new TableKey(dialect, dialect.quoted(connection, table), columns);
    }

    /** The same in a statement that names the table like this, such as {@code o.}; empty if it need not. */
    public TableKey of(String alias) {
        return alias.isEmpty()
                ? this
                : new TableKey(
                        dialect,
                        table,
                        columns.stream().map(column -> column.of(alias)).collect(Collectors.toList()));
    }

    public String table() {
        return table;
    }

    public List<String> names() {
        return columns.stream().map(Column::name).toList();
    }

    /** Whether it is one column with whole numbers. */
    public boolean isWholeNumber() {
        return columns.size() == 1 && columns.get(0).isWholeNumber();
    }

    /** Whether rows can be walked along it. */
    public boolean isOrdered() {
        return columns.stream().allMatch(Column::isOrdered);
    }

    /** The condition for these rows. */
    public Condition condition(ChunkRows rows) {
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
                .append(")")
                .toString();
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
     * The same for a chunk. If that ends with another tenant than it begins with, PostgreSQL would expect all rows of
     * both. So it gets the parts, too, which it can look up. The whole comparison still decides which rows are meant,
     * since two texts can be equal for the database; {@code IS TRUE} keeps it away from the index.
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

    /** A statement for these rows. */
    public PreparedStatement prepare(Connection connection, String prefix, Template statement, ChunkRows rows)
            throws SQLException {
        List<Value> values = new ArrayList<>();
        String sql = statement.with(alias -> {
            Condition condition = of(alias).condition(rows);
            values.addAll(condition.values());
            return condition.sql();
        });
        return Sql.prepare(connection, prefix + sql, values.toArray());
    }

    /** What reads the key of a row, as {@link #key} expects it. */
    public String read() {
        return list(columns, Column::read);
    }

    /** The key of a row whose first columns are {@link #read}. */
    public Key key(ResultSet row) throws SQLException {
        List<String> parts = new ArrayList<>();
        for (int i = 1; i <= columns.size(); i++) {
            parts.add(
                    columns.get(i - 1).sqlType() == Types.VARBINARY
                            ? HexFormat.of().formatHex(row.getBytes(i))
                            : row.getString(i));
        }
        return new Key(parts);
    }

    /** The key of the last row; null if the table is empty. */
    public @Nullable Key last(Connection connection) throws SQLException {
        return first(
                connection,
                "ORDER BY " + list(of("k.").columns, column -> column.name() + " DESC") + " LIMIT 1",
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
