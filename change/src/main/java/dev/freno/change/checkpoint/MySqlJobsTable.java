package dev.freno.change.checkpoint;

import dev.freno.change.sql.Sql;
import java.sql.Connection;
import java.sql.SQLException;

/** {@code freno_jobs} on MySQL and MariaDB, where a database has only one. */
final class MySqlJobsTable implements JobsTableDialect {
    private static final String TABLE = "SELECT CONCAT('`', REPLACE(table_schema, '`', '``'), '`.freno_jobs')"
            + " FROM information_schema.tables WHERE table_schema = DATABASE() AND table_name = 'freno_jobs'";

    @Override
    public void limitSession(Connection connection) throws SQLException {
        Sql.execute(connection, "SET lock_wait_timeout = 2, innodb_lock_wait_timeout = 2");
    }

    @Override
    public String allTablesQuery() {
        return TABLE;
    }

    @Override
    public String tableOfSessionQuery() {
        return TABLE;
    }

    @Override
    public String findQualifiedName(Connection connection) throws SQLException {
        return "`" + connection.getCatalog().replace("`", "``") + "`.freno_jobs";
    }

    @Override
    public String upsertClause() {
        return "ON DUPLICATE KEY UPDATE";
    }

    @Override
    public String ageExpression() {
        return "UNIX_TIMESTAMP() - UNIX_TIMESTAMP(updated_at)";
    }

    /** MySQL cannot roll back {@code CREATE TABLE}, but {@code PREPARE} checks the privilege without creating the table. */
    @Override
    public boolean tryCreate(Connection connection, String createStatement) throws SQLException {
        Sql.execute(connection, "PREPARE freno_trial FROM '" + createStatement + "'");
        return false;
    }
}
