package dev.freno.server.group.mysql;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** JDBC helpers that prepare, bind and execute a statement in one call. */
final class JdbcStatements {
    private JdbcStatements() {}

    /** Maps the current row of a result set to a value. */
    interface RowMapper<T> {
        T mapRow(ResultSet row) throws SQLException;
    }

    static <T> List<T> queryRows(Connection connection, String sql, RowMapper<T> reader, @Nullable Object... values)
            throws SQLException {
        try (PreparedStatement statement = prepare(connection, sql, values);
                ResultSet answer = statement.executeQuery()) {
            List<T> rows = new ArrayList<>();
            while (answer.next()) {
                rows.add(reader.mapRow(answer));
            }
            return rows;
        }
    }

    /** Executes an INSERT, UPDATE or other statement, and returns the number of matched rows, changed or not. */
    static int executeUpdate(Connection connection, String sql, @Nullable Object... values) throws SQLException {
        try (PreparedStatement statement = prepare(connection, sql, values)) {
            return statement.executeUpdate();
        }
    }

    private static PreparedStatement prepare(Connection connection, String sql, @Nullable Object... values)
            throws SQLException {
        PreparedStatement statement = connection.prepareStatement(sql);
        for (int i = 0; i < values.length; i++) {
            statement.setObject(i + 1, values[i]);
        }
        return statement;
    }
}
