package dev.freno.client.jdbc;

import java.sql.Connection;
import java.sql.SQLException;

/**
 * Supplies JDBC connections, such as {@code dataSource::getConnection} or {@code () -> DriverManager.getConnection(…)}.
 */
@FunctionalInterface
public interface ConnectionSource {
    /** Opens a database connection, which the job closes after use. */
    Connection open() throws SQLException;
}
