package dev.freno.client.change.sql;

import dev.freno.client.change.sql.Sql.Condition;
import dev.freno.client.change.sql.TableKey.Column;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The SQL that differs between PostgreSQL and MySQL or MariaDB. A method that only one of them needs has a default that
 * does nothing. All methods accept a table's name as the user wrote it, and as {@link #quoted} returns it.
 *
 * <p>Immutable.
 */
public interface Dialect {
    static Dialect of(Connection connection) throws SQLException {
        String product = connection.getMetaData().getDatabaseProductName();
        return product.equals("PostgreSQL") ? new PostgreSqlDialect() : new MySqlDialect();
    }

    /** The name of an existing table, as a statement needs it. */
    String quoted(Connection connection, String table) throws SQLException;

    /** The columns of a table that a statement can write to, quoted if necessary; empty if there is no such table. */
    List<String> columns(Connection connection, String table) throws SQLException;

    /** Whether statements find a table or a view of this name. */
    default boolean hasTable(Connection connection, String name) throws SQLException {
        return !columns(connection, name).isEmpty();
    }

    /** A sentence with another spelling, for a name that no table has; empty if there is no other spelling. */
    default String namesAdvice(String name) {
        return "";
    }

    /** The session's account, as {@code GRANT … TO} needs it. */
    String account(Connection connection) throws SQLException;

    /** The clause behind the columns of an {@code INSERT} that lets it write to identity columns. */
    default String overriding() {
        return "";
    }

    /**
     * Whether an index answers {@code (a, b) > (?, ?)}. If not, it answers {@code a > ? OR (a = ? AND b > ?)}.
     */
    default boolean comparesRows() {
        return false;
    }

    /** Whether {@code ORDER BY} returns {@code NULL} before all other values. */
    boolean sortsNullsFirst();

    /** The condition for the rows that have one of these keys. */
    Condition listed(List<Column> columns, List<Key> keys);

    /** An expression for a hash of some columns of a row, as a whole number that can be summed. */
    String hash(List<String> columns);

    /**
     * Asks the query planner how a query reaches the rows of a table.
     *
     * @param alias that of the table in the query, such as {@code o.}; can be empty
     * @return null if it reads the whole table
     */
    @Nullable IndexAccess indexAccess(Connection connection, String table, String alias, String select) throws SQLException;

    /** How many rows the table has according to the server's statistics; 0 if there are none. */
    long estimatedRows(Connection connection, String table) throws SQLException;

    /** Whether {@code SELECT … FOR UPDATE} is allowed on a table, and returns all rows that a plain query returns. */
    default boolean canLockRows(Connection connection, String table) throws SQLException {
        return true;
    }

    /** Whether row level security applies to the session's role on this table. */
    default boolean hidesRows(Connection connection, String table) throws SQLException {
        return false;
    }

    /** Whether a trigger, a rule or a policy can make a {@code DELETE} skip rows without an error. */
    default boolean mayKeepDeletedRows(Connection connection, String table) throws SQLException {
        return false;
    }

    /** How many rows the session has deleted from all tables, including by triggers; 0 if the server does not count. */
    default long rowsDeletedBySession(Connection connection) throws SQLException {
        return 0;
    }

    /** By how much {@link #rowsDeletedBySession} grows for each row that is deleted from this table. */
    default int deletesPerRow(Connection connection, String table) throws SQLException {
        return 1;
    }

    /** Whether a foreign key from a table to itself refuses to delete a row to which another row refers. */
    boolean refersToItself(Connection connection, String table) throws SQLException;

    /**
     * The foreign keys that refer to a table and have no index, such as {@code items (order_id)}. Deleting one row then
     * reads the whole child table. MySQL always creates that index.
     */
    default List<String> unindexedReferences(Connection connection, String table) throws SQLException {
        return List.of();
    }

    /**
     * The storage engine of a table, or of a table that its triggers name, if a rollback does not undo its changes;
     * otherwise null.
     */
    default @Nullable String engineWithoutRollback(Connection connection, String table) throws SQLException {
        return null;
    }

    /**
     * Makes {@code NOW()} return the same time until {@link #startClock}, if the account may do that. On PostgreSQL, it
     * is constant within a transaction anyway.
     */
    default void stopClock(Connection connection) throws SQLException {}

    default void startClock(Connection connection) throws SQLException {}

    /** An expression for the current time, in microseconds since 1970. */
    String micros();

    /** A text that changes whenever a table is dropped, emptied or rewritten; empty if the server has none. */
    default String identity(Connection connection, String table) throws SQLException {
        return "";
    }

    /** A text that changes at a failover, after which the last commits can be missing; empty if it is not known. */
    String server(Connection connection) throws SQLException;

    /** The publication that would send a new table to subscribers, which stop if they lack it; empty if there is none. */
    default String publication(Connection connection) throws SQLException {
        return "";
    }

    /**
     * Lets an {@code UPDATE} of one row find the row by its physical address, and return the new address, if the server
     * has such addresses.
     */
    default String inPlace(String update, @Nullable String address) {
        return update;
    }

    /** The words in front of a statement that make it return its query plan. */
    default String explain() {
        return "EXPLAIN ";
    }

    /** The steps of a query plan that take long on a large table. */
    List<String> warnings(ResultSet plan) throws SQLException;

    /** The type of a column for a point in time. */
    String instant();

    /** The options behind the columns of a {@code CREATE TABLE}. */
    default String tableOptions() {
        return "";
    }
}
