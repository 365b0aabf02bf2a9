package dev.freno.client.change.sql;

import java.math.BigDecimal;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Types;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Executes statements whose answers are short. Values replace their question marks. */
public final class Sql {
    private static final HexFormat HEX = HexFormat.of();

    private Sql() {}

    /**
     * A part of a statement, and the values for the places in it.
     *
     * <p>Immutable.
     */
    public record Condition(String sql, List<Value> values) {
        /** Both conditions together. */
        public Condition and(Condition other) {
            return joined(" AND ", List.of(this, other));
        }

        /** At least one of these conditions, of which there must be one or more. */
        public static Condition anyOf(List<Condition> alternatives) {
            return joined(" OR ", alternatives);
        }

        private static Condition joined(String operator, List<Condition> parts) {
            return new Condition(
                    "("
                            + String.join(
                                    operator, parts.stream().map(Condition::sql).toList()) + ")",
                    parts.stream().flatMap(part -> part.values().stream()).toList());
        }
    }

    /** A value, and how it is sent. */
    public record Value(int sqlType, String text) {
        void bind(PreparedStatement statement, int index) throws SQLException {
            switch (sqlType) {
                case Types.DECIMAL -> statement.setBigDecimal(index, new BigDecimal(text));
                case Types.VARBINARY -> statement.setBytes(index, HEX.parseHex(text));
                case Types.TIMESTAMP -> {
                    if (text.contains("-00")) {
                        // MySQL refuses a date without a month or a day as a text, even if a row has it.
                        statement.setBigDecimal(index, new BigDecimal(text.replaceAll("[^\\d.]", "")));
                    } else {
                        statement.setString(index, text);
                    }
                }
                default -> statement.setString(index, text);
            }
        }
    }

    /** A statement with its values, which the caller closes. */
    public static PreparedStatement prepare(Connection connection, String sql, @Nullable Object... values)
            throws SQLException {
        PreparedStatement statement = connection.prepareStatement(sql);
        for (int i = 0; i < values.length; i++) {
            if (values[i] instanceof Value value) {
                value.bind(statement, i + 1);
            } else {
                statement.setObject(i + 1, values[i]);
            }
        }
        return statement;
    }

    /** Returns how many rows were changed. */
    public static int execute(Connection connection, String sql, @Nullable Object... values) throws SQLException {
        try (PreparedStatement statement = prepare(connection, sql, values)) {
            statement.execute();
            return statement.getUpdateCount();
        }
    }

    /** The rows of an answer, each by the names of its columns in lower case. What is {@code NULL} is empty. */
    public static List<Map<String, String>> rows(Connection connection, String sql, @Nullable Object... values)
            throws SQLException {
        List<Map<String, String>> rows = new ArrayList<>();
        try (PreparedStatement statement = prepare(connection, sql, values);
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

    /** The first column of each row. */
    public static List<String> column(Connection connection, String sql, @Nullable Object... values)
            throws SQLException {
        return rows(connection, sql, values).stream()
                .map(row -> row.values().iterator().next())
                .toList();
    }

    /** Counts the rows for which a condition is true, but stops reading when the count reaches a limit. */
    public static long countUpTo(Connection connection, String table, Condition rows, long limit) throws SQLException {
        return Long.parseLong(text(
                connection,
                "SELECT COUNT(*) FROM (SELECT 1 FROM " + table + " WHERE " + rows.sql() + " LIMIT " + limit
                        + ") counted",
                rows.values().toArray()));
    }

    /** The first column of the first row; empty if there is none. */
    public static String text(Connection connection, String sql, @Nullable Object... values) throws SQLException {
        return column(connection, sql, values).stream().findFirst().orElse("");
    }
}
