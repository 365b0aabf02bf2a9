package dev.freno.change.table;

import dev.freno.change.sql.Sql;
import dev.freno.change.sql.Sql.Condition;
import dev.freno.change.table.TableKey.Column;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The SQL that differs between PostgreSQL and MySQL or MariaDB. Methods that only one database needs have a default
 * that does nothing. Table names are accepted both as the user wrote them and as {@link #quotedTableName} returns them.
 *
 * <p>Immutable.
 */
public interface Dialect {
    static Dialect of(Connection connection) throws SQLException {
        String product = connection.getMetaData().getDatabaseProductName();
        return product.equals("PostgreSQL") ? new PostgreSqlDialect() : new MySqlDialect();
    }

    /** Returns the name of an existing table, quoted for use in SQL. */
    String quotedTableName(Connection connection, String table) throws SQLException;

    /** Returns a table's non-generated columns, quoted if necessary; empty if there is no such table. */
    List<String> writableColumns(Connection connection, String table) throws SQLException;

    /**
     * Returns the types of a table's columns, including invisible ones, by quoted column name. Does not need the
     * {@code SELECT} privilege, which an account may lack on an archive table. A domain is reported as its base type.
     */
    Map<String, DeclaredType> declaredColumnTypes(Connection connection, String table) throws SQLException;

    /** Returns whether a table or view with this name is visible to the session. */
    default boolean hasTable(Connection connection, String name) throws SQLException {
        return !writableColumns(connection, name).isEmpty();
    }

    /** Returns a hint on quoting for the error that a table does not exist; empty if quoting would not help. */
    default String identifierQuotingHint(String name) {
        return "";
    }

    /** Returns the name of the session's account, in the form that {@code GRANT … TO} requires. */
    String currentAccount(Connection connection) throws SQLException;

    /**
     * Returns the clause that lets an {@code INSERT} write to identity columns: {@code OVERRIDING SYSTEM VALUE} on
     * PostgreSQL.
     */
    default String identityOverrideClause() {
        return "";
    }

    /**
     * Returns whether the database can use an index for a row comparison such as {@code (a, b) > (?, ?)}. If not, the
     * comparison must be written as {@code a > ? OR (a = ? AND b > ?)}.
     */
    default boolean canUseIndexForRowComparison() {
        return false;
    }

    /** Whether {@code ORDER BY} returns {@code NULL} before all other values. */
    boolean sortsNullsFirst();

    /** Builds the SQL condition that tests whether a column is {@code NULL}. */
    default String isNullSql(String column) {
        return column + " IS NULL";
    }

    /** Builds the SQL condition that selects the rows with the given keys, such as {@code id IN (?, ?)}. */
    Condition keyListCondition(List<Column> columns, List<RowKey> keys);

    /** Returns an SQL expression that hashes the given columns of a row to an integer, for use in {@code SUM()}. */
    String hashExpression(List<String> columns);

    /**
     * Uses {@code EXPLAIN} to find the index through which a query would read a table.
     *
     * @param alias the table's alias prefix in the query, such as {@code o.}; can be empty
     * @return null if the query would scan the whole table
     */
    @Nullable IndexAccessPlan explainIndexAccess(Connection connection, String table, String alias, String select)
            throws SQLException;

    /** Returns a table's row count according to the server's statistics; 0 if there are no statistics. */
    long estimatedRows(Connection connection, String table) throws SQLException;

    /** Returns the clause after a table's name that reads only this share of its pages; empty if the database has none. */
    default String tableSampleClause(double share) {
        return "";
    }

    /** Returns the average length of a table's rows according to the statistics of MySQL or MariaDB; 0 if unknown. */
    default long averageRowBytes(Connection connection, String table) throws SQLException {
        return 0;
    }

    /** Whether {@code SELECT … FOR UPDATE} is allowed on a table, and returns all rows that a plain query returns. */
    default boolean canLockRows(Connection connection, String table) throws SQLException {
        return true;
    }

    /**
     * Lets the next transaction lock only the rows that it changes. InnoDB does that in {@code READ COMMITTED}, whereas
     * its default level also locks the rows that it has only examined. PostgreSQL never locks those.
     *
     * @return the statement that sets the isolation level; empty if none is needed, or if the server allows none
     */
    default String readCommittedSql(Connection connection) throws SQLException {
        return "";
    }

    /**
     * Returns whether the server has {@code read_only} on, which does not stop an account with {@code SUPER}. PostgreSQL
     * enforces its read-only modes for every role.
     */
    default boolean hasReadOnlyOn(Connection connection) throws SQLException {
        return false;
    }

    /** Returns how many rows and index entries the session has read so far; 0 if the server has no such counter. */
    default long rowsReadBySession(Connection connection) throws SQLException {
        return 0;
    }

    /** Returns whether row-level security is active on this table for the session's role. */
    default boolean hasRowLevelSecurity(Connection connection, String table) throws SQLException {
        return false;
    }

    /** Returns whether a trigger, a rule or a row security policy can make a {@code DELETE} silently skip rows. */
    default boolean maySkipRowsOnDelete(Connection connection, String table) throws SQLException {
        return false;
    }

    /**
     * Returns the number of rows that the session has deleted from all tables, including by triggers, and since
     * MySQL 9.6 by cascades ({@code Handler_delete}); 0 if the server has no such counter.
     */
    default long rowsDeletedBySession(Connection connection) throws SQLException {
        return 0;
    }

    /** Returns how much the counter {@link #rowsDeletedBySession} grows when one row of this table is deleted. */
    default int handlerDeletesPerRow(Connection connection, String table) throws SQLException {
        return 1;
    }

    /** Returns the table's own storage engine if that is non-transactional; otherwise null. */
    default @Nullable String findOwnNonTransactionalEngine(Connection connection, String table) throws SQLException {
        return null;
    }

    /**
     * Returns the name of a non-transactional storage engine, such as MyISAM, if the table or a table named in its
     * triggers uses one; otherwise null.
     */
    default @Nullable String findNonTransactionalEngine(Connection connection, String table) throws SQLException {
        return null;
    }

    /**
     * Makes {@code NOW()} return a constant time until {@link #unfreezeSessionTime} is called, if the account may set
     * {@code timestamp}. On PostgreSQL, {@code NOW()} is constant within a transaction anyway.
     */
    default void freezeSessionTime(Connection connection) throws SQLException {}

    default void unfreezeSessionTime(Connection connection) throws SQLException {}

    /** Returns an SQL expression for the server's current time, in microseconds since 1970. */
    String nowMicrosExpression();

    default long readNowMicros(Connection connection) throws SQLException {
        return Long.parseLong(Sql.queryString(connection, "SELECT " + nowMicrosExpression()));
    }

    /**
     * Returns an identifier of the primary that changes at a failover, after which the last commits may be lost; empty
     * if unknown.
     */
    String serverIdentity(Connection connection) throws SQLException;

    /**
     * Returns the name of a PostgreSQL publication that would include a newly created table; empty if there is none.
     * Subscribers that lack the new table would stop replicating.
     */
    default String findPublicationForNewTables(Connection connection) throws SQLException {
        return "";
    }

    /**
     * Extends an {@code UPDATE} of one row so that it finds the row by its {@code ctid} and returns the new
     * {@code ctid}. On MySQL, returns the statement unchanged.
     */
    default String addCtidLookupToUpdate(String update, @Nullable String address) {
        return update;
    }

    /** Returns the {@code EXPLAIN} prefix that makes a statement return its query plan. */
    default String explainPrefix() {
        return "EXPLAIN ";
    }

    /** Returns the steps in an {@code EXPLAIN} result that are slow on a large table: table scans and sorts. */
    List<String> slowPlanSteps(ResultSet plan) throws SQLException;

    /** Returns the SQL type for a timestamp column. */
    String timestampType();

    /** Returns the table options, such as the storage engine, to append to {@code CREATE TABLE}. */
    default String tableOptions() {
        return "";
    }

    /** Returns how the database locks rows. */
    RowLocking locking();

    /** MySQL refuses a {@code DELETE} or {@code UPDATE} with a subquery on the same table (error 1093). */
    default boolean allowsSubqueryOnChangedTable() {
        return true;
    }

    /** Returns whether an {@code INSERT} can store another value than it was given, depending on {@code sql_mode}. */
    default boolean mayAdjustInsertedValues() {
        return false;
    }

    /** Returns a statement that deletes at most {@code limit} of the matching rows. */
    String deleteWithLimitSql(String table, String where, long limit);

    /** Keeps the open transaction's queries from taking further processors from the application. */
    default void disableParallelWorkers(Connection connection) throws SQLException {}

    /** Checks the constraints that the server would otherwise check only when the open transaction commits. */
    default void checkDeferredConstraints(Connection connection) throws SQLException {}

    /** Returns whether foreign keys are triggers. InnoDB's are not, and their cascades fire no triggers either. */
    default boolean implementsForeignKeysAsTriggers() {
        return false;
    }

    /**
     * Returns whether a table that the open transaction has used was rewritten after the transaction's snapshot was
     * taken. After PostgreSQL's {@code ALTER TABLE … TYPE}, for example, such a table looks empty in that snapshot.
     */
    default boolean wasTableRewrittenSinceSnapshot(Connection connection) throws SQLException {
        return false;
    }

    /**
     * Returns the function that measures each column that can hold large values, by quoted column name.
     *
     * @param harmlessBytes the result may be empty if all large values of the table together have at most this size
     */
    Map<String, String> findLargeColumns(Connection connection, String table, long harmlessBytes) throws SQLException;

    /** Returns whether the binary log gets all columns of a changed row, including the unchanged ones. */
    default boolean logsWholeRows(Connection connection) throws SQLException {
        return false;
    }

    /** Returns whether a chunk reaches the replicas as row events, each of which they must look up in their own table. */
    default boolean writesRowsToBinlog(Connection connection) throws SQLException {
        return false;
    }
}
