package dev.freno.client.change.sql;

import dev.freno.client.change.sql.Sql.Condition;
import dev.freno.client.change.sql.TableKey.Column;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** What each kind of database does in its own way. What only one of them needs does nothing by default. Immutable. */
public interface Dialect {
    /** An index finds few rows if there are at least so many times as many in the table. */
    int FEW = 4;

    /** More keys than that need not be noted only because an index finds them. */
    long MOST_FOUND = 5_000_000;

    static Dialect of(Connection connection) throws SQLException {
        String product = connection.getMetaData().getDatabaseProductName();
        return product.equals("PostgreSQL") ? new PostgreSqlDialect() : new MySqlDialect();
    }

    /**
     * The primary key of a table; empty if it has none, or is not there.
     *
     * @throws IllegalArgumentException if its values cannot be told apart by their text
     */
    List<Column> primaryKey(Connection connection, String table) throws SQLException;

    /**
     * The name of a table that is there, as a statement needs it. Both this and the name that was given are taken by
     * all methods here.
     */
    String quoted(Connection connection, String table) throws SQLException;

    /** The columns of a table that a statement can write to, quoted if necessary. */
    List<String> columns(Connection connection, String table) throws SQLException;

    /** What follows the columns of an {@code INSERT}, so that it may write to all of them. */
    default String overriding() {
        return "";
    }

    /**
     * Whether the index answers {@code (a, b) > (?, ?)}. Where it does not, it answers
     * {@code a > ? OR (a = ? AND b > ?)}.
     */
    default boolean comparesRows() {
        return false;
    }

    /** The condition for rows with one of these keys, and what it compares with. */
    Condition listed(List<Column> columns, List<Key> keys);

    /**
     * Expressions that read from a table named {@code k} whether a row is as it was: a text for the row as it is, and
     * one for the row as a foreign key leaves it that refers to a deleted row of the same table.
     */
    List<String> versions(Connection connection, String table) throws SQLException;

    /** The version of rows that the current transaction has changed; null if it does not show in them. */
    default @Nullable String ownVersion(Connection connection) throws SQLException {
        return null;
    }

    /**
     * Ends a {@code SELECT} whose rows are to stay as they are until the end of a transaction that sees the state of
     * its beginning.
     */
    default String lock() {
        return "";
    }

    /** Whether the database would reach the rows of a query on this table, and few of them, by an index. */
    boolean findsFew(Connection connection, String table, String select) throws SQLException;

    /**
     * Has the statements of the session see the time of now, until {@link #startClock}, if the account may do that.
     * On PostgreSQL, those of a transaction always do.
     */
    default void stopClock(Connection connection) throws SQLException {}

    default void startClock(Connection connection) throws SQLException {}

    /** The time in microseconds. */
    String micros();

    /** How many rows the table has by the database's estimate; 0 if it has none. */
    long estimatedRows(Connection connection, String table) throws SQLException;

    /** What changes if a table is dropped, emptied or rewritten; empty if that is not known. */
    String identity(Connection connection, String table) throws SQLException;

    /** An {@code UPDATE} of one row that returns where the row is then, if that helps to find it again. */
    default String inPlace(String update, @Nullable String address) {
        return update;
    }

    /** Whether statements find a table or a view of this name. */
    default boolean hasTable(Connection connection, String name) throws SQLException {
        return !columns(connection, name).isEmpty();
    }

    /** How a name could be written otherwise, if no table has it; empty if there is no other way. */
    default String namesAdvice(String name) {
        return "";
    }

    /**
     * The publication that would send a new table to its subscribers, which stop if they do not have it; empty if there
     * is none.
     */
    default String publication(Connection connection) throws SQLException {
        return "";
    }

    /**
     * Which server this is: another one that has taken over may lack the last commits. Empty if that cannot be told.
     */
    String server(Connection connection) throws SQLException;

    /**
     * What changes or deletes other rows of a table when one is deleted, such as {@code the foreign key orders_parent};
     * empty if there is nothing.
     */
    List<String> followUps(Connection connection, String table) throws SQLException;

    /** Whether rows of a table can keep others from being deleted, to which they refer. */
    boolean refersToItself(Connection connection, String table) throws SQLException;

    /**
     * Foreign keys that refer to a table and have no index, such as {@code items (order_id)}: each deleted row reads
     * the whole other table. Those of MySQL always have one.
     */
    default List<String> unindexedReferences(Connection connection, String table) throws SQLException {
        return List.of();
    }

    /**
     * The engine of a table whose changes a rollback does not undo, or of one that its triggers name; null if there is
     * none.
     */
    default @Nullable String engineWithoutRollback(Connection connection, String table) throws SQLException {
        return null;
    }

    /** What makes a statement return its plan, put before it. */
    default String explain() {
        return "EXPLAIN ";
    }

    /** What takes long in a plan. */
    List<String> warnings(ResultSet plan) throws SQLException;

    /** The type of an instant. */
    String instant();

    /** What follows the columns of a new table. */
    default String tableOptions() {
        return "";
    }
}
