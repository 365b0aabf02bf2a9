package dev.freno.change.sql;

import java.math.BigDecimal;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.sql.Types;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** JDBC helpers for statements with small results. Values are bound to the statement's {@code ?} placeholders. */
public final class Sql {
    private static final HexFormat HEX = HexFormat.of();

    private Sql() {}

    /**
     * An SQL condition, and the values for its {@code ?} placeholders.
     *
     * <p>Immutable.
     */
    public record Condition(String sql, List<Parameter> values) {
        public static final Condition TRUE = new Condition("TRUE", List.of());

        /** Combines this condition and another condition with {@code AND}. */
        public Condition and(Condition other) {
            return joinWithOperator(" AND ", List.of(this, other));
        }

        /** Combines one or more conditions with {@code AND}. */
        public static Condition allOf(List<Condition> terms) {
            return joinWithOperator(" AND ", terms);
        }

        /** Combines one or more conditions with {@code OR}. */
        public static Condition anyOf(List<Condition> alternatives) {
            return joinWithOperator(" OR ", alternatives);
        }

        private static Condition joinWithOperator(String operator, List<Condition> parts) {
            return new Condition(
                    "("
                            + String.join(
                                    operator, parts.stream().map(Condition::sql).toList()) + ")",
                    parts.stream().flatMap(part -> part.values().stream()).toList());
        }
    }

    /** A statement parameter: its value as text, and the JDBC type (see {@link Types}) with which it is bound. */
    public record Parameter(int sqlType, String text) {
        /** Whether a date has a zero month or day. MySQL rejects such a date as a string, even if a row contains it. */
        public boolean isZeroDate() {
            return text.contains("-00");
        }

        /** Returns a date in MySQL's numeric form, such as {@code 20200100}. */
        public String dateAsNumber() {
            return text.replaceAll("[^\\d.]", "");
        }

        void bind(PreparedStatement statement, int index) throws SQLException {
            switch (sqlType) {
                case Types.DECIMAL -> statement.setBigDecimal(index, new BigDecimal(text));
                case Types.VARBINARY -> statement.setBytes(index, HEX.parseHex(text));
                case Types.OTHER -> statement.setObject(index, text, Types.OTHER);
                case Types.TIMESTAMP -> {
                    if (isZeroDate()) {
                        statement.setBigDecimal(index, new BigDecimal(dateAsNumber()));
                    } else {
                        statement.setString(index, text);
                    }
                }
                default -> statement.setString(index, text);
            }
        }
    }

    /** Prepares a statement and binds its parameters. The caller closes the statement. */
    public static BoundStatement prepare(Connection connection, String sql, @Nullable Object... values)
            throws SQLException {
        return BoundStatement.withValues(connection, sql, values);
    }

    /** Executes a statement, and returns the number of affected rows. */
    public static int execute(Connection connection, String sql, @Nullable Object... values) throws SQLException {
        try (BoundStatement statement = prepare(connection, sql, values)) {
            statement.execute();
            return statement.getUpdateCount();
        }
    }

    /** Runs a query, and returns each row as a map by lower-case column name. {@code NULL} becomes an empty string. */
    public static List<Map<String, String>> queryRows(Connection connection, String sql, @Nullable Object... values)
            throws SQLException {
        List<Map<String, String>> rows = new ArrayList<>();
        try (BoundStatement statement = prepare(connection, sql, values);
                ResultSet answer = statement.executeQuery()) {
            while (answer.next()) {
                Map<String, String> row = new LinkedHashMap<>();
                for (int i = 1; i <= answer.getMetaData().getColumnCount(); i++) {
                    String cell = answer.getString(i);
                    row.put(answer.getMetaData().getColumnLabel(i).toLowerCase(Locale.ROOT), cell == null ? "" : cell);
                }
                rows.add(row);
            }
        }
        return rows;
    }

    /** Runs a query, and returns the first column of each row. */
    public static List<String> queryColumn(Connection connection, String sql, @Nullable Object... values)
            throws SQLException {
        return queryRows(connection, sql, values).stream()
                .map(row -> row.values().iterator().next())
                .toList();
    }

    /** Counts the rows that match a condition, but stops reading when the count reaches a limit. */
    public static long countRowsUpToLimit(Connection connection, String table, Condition rows, long limit)
            throws SQLException {
        return Long.parseLong(queryString(
                connection,
                "SELECT COUNT(*) FROM (SELECT 1 FROM " + table + " WHERE " + rows.sql() + " LIMIT " + limit
                        + ") counted",
                rows.values().toArray()));
    }

    /** Runs a query, and returns the first column of the first row; empty if there is no row. */
    public static String queryString(Connection connection, String sql, @Nullable Object... values)
            throws SQLException {
        return queryColumn(connection, sql, values).stream().findFirst().orElse("");
    }

    /** Runs a query such as {@code SHOW STATUS}, and returns the last column of the first row; empty if there is no row. */
    public static String queryLastColumn(Connection connection, String sql) throws SQLException {
        return queryRows(connection, sql).stream()
                .limit(1)
                .flatMap(row -> row.values().stream())
                .reduce("", (earlier, later) -> later);
    }

    /** The type of a column, as {@link ResultSetMetaData} describes it. */
    public record ColumnType(int sqlType, int scale) {}

    /** Returns the types of the columns that {@code SELECT *} returns from a table or view, by quoted column name. */
    public static Map<String, ColumnType> readColumnTypes(Connection connection, String table) throws SQLException {
        String quote = connection.getMetaData().getIdentifierQuoteString();
        Map<String, ColumnType> columns = new LinkedHashMap<>();
        try (BoundStatement statement = prepare(connection, "SELECT * FROM " + table + " LIMIT 0");
                ResultSet result = statement.executeQuery()) {
            ResultSetMetaData types = result.getMetaData();
            for (int i = 1; i <= types.getColumnCount(); i++) {
                columns.put(
                        quote + types.getColumnLabel(i).replace(quote, quote + quote) + quote,
                        new ColumnType(types.getColumnType(i), types.getScale(i)));
            }
        }
        return columns;
    }

    /**
     * Tests privileges by executing a statement that has no effect, and returns whether the server accepted it. On
     * PostgreSQL, a refused statement aborts the transaction.
     */
    public static boolean isStatementAllowed(Connection connection, String sql) throws SQLException {
        try {
            execute(connection, sql);
            return true;
        } catch (SQLException refused) {
            if (SqlFailure.of(refused).kind() != SqlFailure.Kind.FINAL) {
                throw refused;
            }
            return false;
        }
    }

    /** Closes a connection, if there is one, and ignores that it may be broken. */
    public static void closeQuietly(@Nullable Connection connection) {
        try {
            if (connection != null) {
                connection.close();
            }
        } catch (SQLException broken) {
            // The server ends the session of a broken connection by itself.
        }
    }
}
