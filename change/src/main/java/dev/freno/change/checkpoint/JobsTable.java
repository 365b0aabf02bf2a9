package dev.freno.change.checkpoint;

import dev.freno.change.sql.Sql;
import dev.freno.change.sql.SqlFailure;
import dev.freno.change.table.Dialect;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLNonTransientException;
import java.util.List;

/**
 * Creates the checkpoint table {@code freno_jobs}. The table lives in the user's schema, so it must not break backups,
 * logical replication, or the jobs of other roles.
 */
public final class JobsTable {
    /** The message for the user after the table {@code freno_jobs} has been created. */
    public static final String CREATED = "Created the table freno_jobs, in which jobs keep their checkpoints.";

    private static final String NAME = "freno_jobs";

    private static final String CREATE = """
            CREATE TABLE IF NOT EXISTS freno_jobs (
              name VARCHAR(128) NOT NULL PRIMARY KEY,
              work TEXT NOT NULL,
              done_to TEXT NULL,
              ends_at TEXT NOT NULL,
              about BIGINT NOT NULL,
              chunks BIGINT NOT NULL,
              seen BIGINT NOT NULL,
              changed BIGINT NOT NULL,
              finished BOOLEAN NOT NULL,
              started_at {instant} NOT NULL DEFAULT CURRENT_TIMESTAMP,
              updated_at {instant} NOT NULL DEFAULT CURRENT_TIMESTAMP
            )""";

    /**
     * {@code EXPLAIN} statements that test the account's write privileges on {@code freno_jobs} without writing
     * anything.
     */
    private static final List<String> PRIVILEGE_CHECKS = List.of(
            "EXPLAIN UPDATE freno_jobs SET about = about WHERE name = ''",
            "EXPLAIN INSERT INTO freno_jobs (name, work, ends_at, about, chunks, seen, changed, finished)"
                    + " VALUES ('', '', '', 0, 0, 0, 0, FALSE)");

    /** PostgreSQL's SQLSTATE {@code object_not_in_prerequisite_state}. */
    private static final String NOT_READY = "55000";

    private JobsTable() {}

    /**
     * Creates {@code freno_jobs} if it is missing, and verifies that the account can write to it. Works within the
     * caller's transaction.
     *
     * @param jobTable the table that the job changes
     * @return whether {@code freno_jobs} had to be created
     * @throws SQLException if the job cannot save a checkpoint. The first line of the message gives the reason, and
     *     further lines give the statements with which an administrator can fix the problem
     */
    public static boolean ensureUsable(Connection connection, Dialect dialect, String jobTable) throws SQLException {
        return ensureUsable(connection, dialect, jobTable, false);
    }

    /**
     * Tests whether the account could create and use {@code freno_jobs}, without creating the table. The connection
     * must be in auto-commit mode.
     *
     * @return the message with which {@link #ensureUsable} would fail; empty if there is no problem
     */
    public static String findAccessProblem(Connection connection, Dialect dialect, String jobTable)
            throws SQLException {
        connection.setAutoCommit(false);
        try {
            return findAccessProblemInTransaction(connection, dialect, jobTable);
        } finally {
            connection.rollback();
            connection.setAutoCommit(true);
        }
    }

    /** Like {@link #findAccessProblem}, within a transaction that the caller must roll back. */
    public static String findAccessProblemInTransaction(Connection connection, Dialect dialect, String jobTable)
            throws SQLException {
        try {
            ensureUsable(connection, dialect, jobTable, true);
            return "";
        } catch (SQLNonTransientException refused) {
            if (SqlFailure.of(refused).kind() != SqlFailure.Kind.FINAL) {
                throw refused;
            }
            return String.valueOf(refused.getMessage());
        }
    }

    private static boolean ensureUsable(Connection connection, Dialect dialect, String jobTable, boolean isTrial)
            throws SQLException {
        String grant =
                "GRANT SELECT, INSERT, UPDATE, DELETE ON freno_jobs TO " + dialect.currentAccount(connection) + ";";
        String create = CREATE.replace("{instant}", dialect.timestampType()) + dialect.tableOptions();
        boolean exists = dialect.hasTable(connection, NAME);
        String publication = exists ? "" : dialect.findPublicationForNewTables(connection);
        if (!publication.isEmpty()) {
            throw new SQLNonTransientException(
                    "subscribers of the publication " + publication + " would stop at a new table " + NAME
                            + "\nCreate it on the subscribers first, and then here:\n" + create + ";\n" + grant,
                    NOT_READY);
        }
        try {
            if (!exists && isTrial && !JobsTableDialect.of(dialect).tryCreate(connection, create)) {
                return true;
            }
            if (!exists && !isTrial) {
                Sql.execute(connection, create);
            }
            for (String use : PRIVILEGE_CHECKS) {
                Sql.execute(connection, use);
            }
        } catch (SQLException refused) {
            String state = String.valueOf(refused.getSQLState());
            if (state.equals("23505") || state.equals("42P07") || state.equals("42710")) {
                throw new SQLException("another job is creating " + NAME, SqlFailure.SERIALIZATION_FAILURE, refused);
            }
            if (SqlFailure.of(refused).kind() != SqlFailure.Kind.FINAL) {
                throw refused;
            }
            throw new SQLNonTransientException(
                    "the account may not " + (exists ? "write to" : "create") + " the table " + NAME
                            + "\nAs an administrator, run:\n" + (exists ? "" : create + ";\n") + grant,
                    state,
                    refused);
        }
        JobsTableDialect.of(dialect).shareWithOtherAccounts(connection, jobTable);
        return !exists;
    }
}
