package dev.freno.change.catalog;

import dev.freno.change.sql.RefusedException;
import dev.freno.change.table.Dialect;
import dev.freno.change.table.PostgreSqlDialect;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Reads tables, foreign keys, triggers, views and routines from the database's catalog. MySQL and MariaDB show an account
 * only the objects on which it has privileges, so an empty result proves nothing there; see {@link #missingGrantSql}.
 *
 * <p>Uses one connection, and keeps some of the results, so an instance must not outlive the planning of one job. Not
 * thread-safe.
 */
public interface Catalog {
    /** The kind of statement that fires a trigger. */
    enum TriggerEvent {
        INSERT,
        UPDATE,
        DELETE
    }

    /**
     * A name as it occurs in SQL text, in lower case and without quotes.
     *
     * @param schema empty if the name is not qualified
     */
    record Name(String schema, String name) {}

    /**
     * A column, and how it gets a value that no statement assigns.
     *
     * @param name the unquoted name
     * @param generation the expression of a generated column; otherwise empty
     * @param defaultValue the expression that {@code DEFAULT} stands for; empty if there is none
     * @param isSetOnUpdate whether each update changes the column, as with {@code ON UPDATE CURRENT_TIMESTAMP}
     */
    record ColumnDefinition(String name, String generation, String defaultValue, boolean isSetOnUpdate) {}

    /**
     * A function that PostgreSQL calls although the SQL has no {@code name(…)}.
     *
     * @param spelling the operator's sign, or the function's name in attribute notation; empty for a cast
     * @param typeWords for a cast of a user-defined type, the words of which SQL needs one to use that type; otherwise empty
     */
    record ImplicitCall(Syntax syntax, String spelling, Routine routine, Set<String> typeWords) {
        /** The syntax that leads to the call. */
        public enum Syntax {
            OPERATOR,
            EXPLICIT_CAST,
            /** A cast that the server may insert into any expression. */
            AUTOMATIC_CAST,
            /** {@code o.is_small} for {@code is_small(o)}. */
            ATTRIBUTE
        }
    }

    /**
     * A unique or exclusion constraint that PostgreSQL checks only at the end of a statement or transaction.
     *
     * @param columns the quoted columns
     * @param types the SQL types of the columns; empty for an exclusion constraint
     */
    record DeferrableConstraint(String name, List<String> columns, List<String> types) {}

    static Catalog of(Connection connection, Dialect dialect) {
        return dialect instanceof PostgreSqlDialect
                ? new PostgreSqlCatalog(connection, dialect)
                : new MySqlCatalog(connection);
    }

    /** Resolves a name as the session would; null if there is no such table or view. */
    @Nullable TableId resolve(String table) throws SQLException;

    /** Resolves a name that must exist, because the server has accepted a statement with that name. */
    default TableId resolveExisting(String table) throws SQLException {
        TableId id = resolve(table);
        if (id == null) {
            throw new RefusedException(RefusedException.Reason.NO_SUCH_TABLE, "there is no table " + table);
        }
        return id;
    }

    /**
     * Returns each table or view that one of the names in a view or routine can refer to.
     *
     * @param schemas the schemas in which an unqualified name is looked up, besides those of the session
     */
    List<TableId> findTables(Collection<Name> names, Set<String> schemas) throws SQLException;

    /** Returns the OID of a PostgreSQL table, which also works in a schema that the role may not use. */
    default String objectId(TableId table) throws SQLException {
        return "0";
    }

    /** Whether the role may lock a table's rows with {@code FOR UPDATE}. Only answered for PostgreSQL. */
    default boolean mayLockRows(TableId table) throws SQLException {
        return true;
    }

    /** Returns the canonical names of all tables in the same schema as the given table. */
    List<String> tablesInSameSchema(String table) throws SQLException;

    /** Returns the columns of a table or view, in the order of their definition. */
    List<ColumnDefinition> columns(TableId table) throws SQLException;

    /** Returns the quoted columns that can refer to a PostgreSQL large object: those of the type {@code oid} or {@code lo}. */
    default List<String> largeObjectColumns(TableId table) throws SQLException {
        return List.of();
    }

    /** Whether a table has a primary key, or a unique index whose columns are all {@code NOT NULL}. */
    boolean hasKey(TableId table) throws SQLException;

    /** Returns the foreign keys that reference the given table, including self-references. */
    List<ForeignKey> foreignKeysTo(String table) throws SQLException;

    /**
     * Returns the foreign keys that reference a table and have no index on the child's columns, such as
     * {@code items (order_id)}. Deleting one parent row then scans the whole child table. Empty on MySQL, which always
     * creates that index.
     */
    default List<String> unindexedForeignKeys(String table) throws SQLException {
        return List.of();
    }

    /** Returns the triggers and PostgreSQL rules that fire on an {@code INSERT}, {@code UPDATE} or {@code DELETE} on a table. */
    List<Routine> triggers(String table, TriggerEvent event) throws SQLException;

    /** Returns whether a table can have triggers that {@link #triggers} leaves out, because the account lacks a right. */
    default boolean mayHideTriggers(String table) throws SQLException {
        return false;
    }

    /**
     * Returns each built-in or stored routine that a name before a parenthesis can call. A name is left out only if it
     * is certainly no routine, such as the keyword {@code IN}.
     */
    List<Routine> routines(Collection<Name> names) throws SQLException;

    /** Returns the names of the columns that hold text or JSON, in the tables that have a PostgreSQL trigger of this name. */
    default List<String> textColumnsOfTrigger(Routine trigger) throws SQLException {
        return List.of();
    }

    /**
     * Returns the variables by which a PostgreSQL routine can receive SQL: the names and numbers, such as {@code $1}, of a
     * function's text parameters, or {@code TG_ARGV} if an argument of a trigger looks like a query or a call.
     */
    default List<String> textParameters(Routine routine) throws SQLException {
        return List.of();
    }

    /**
     * Returns the user-defined operators and casts, and the functions that attribute notation can call.
     *
     * @param attributes the names that follow a dot, and are not known to be columns
     */
    default List<ImplicitCall> implicitCalls(Set<String> attributes) throws SQLException {
        return List.of();
    }

    /** Returns the conditions of the row level security policies that apply to the session's role on a table. */
    default List<String> rowSecurityConditions(TableId table) throws SQLException {
        return List.of();
    }

    /** Returns the {@code CHECK} constraints of a PostgreSQL table, and of the domains of its columns. */
    default List<String> checkConditions(TableId table) throws SQLException {
        return List.of();
    }

    /**
     * Describes which values a column distinguishes: {@code integer} for all whole numbers, the collation for text, and
     * otherwise the type. The name of the column is in lower case.
     */
    default String equalityOf(TableId table, String column) throws SQLException {
        return "";
    }

    /** Whether each child row has one parent. InnoDB also allows a foreign key to columns that are not unique. */
    default boolean referencesUniqueKey(ForeignKey key) throws SQLException {
        return true;
    }

    /** Whether other PostgreSQL tables inherit from a table. Unlike partitions, they can repeat its keys. */
    default boolean hasHeirs(TableId table) throws SQLException {
        return false;
    }

    /** Whether a table has columns such as {@code id} and {@code "ID"}, which freno's analysis cannot distinguish. */
    default boolean hasColumnsThatDifferOnlyInCase(TableId table) throws SQLException {
        return false;
    }

    default List<DeferrableConstraint> deferrableConstraints(TableId table) throws SQLException {
        return List.of();
    }

    /** Whether {@code ROWNUM} and {@code sequence.nextval} are calls, as they are with MariaDB's {@code sql_mode=ORACLE}. */
    default boolean hasOracleSyntax() throws SQLException {
        return false;
    }

    /**
     * Returns the unquoted text columns whose values the session can change between the server and the client: with a
     * narrower character set than the column's, or with MariaDB's {@code EMPTY_STRING_IS_NULL}.
     */
    default List<String> inexactlyTransferredColumns(TableId table) throws SQLException {
        return List.of();
    }

    /** Returns false if PostgreSQL would reject {@code SELECT *}, and so abort the transaction. */
    default boolean mayReadAllColumns(String table) throws SQLException {
        return true;
    }

    /** Returns the {@code SELECT} that defines a view; null if the account may not read the definition. */
    @Nullable String viewDefinition(TableId view) throws SQLException;

    /**
     * Whether a foreign key that the account cannot see may change a table: one of the table itself, or one of a table
     * from which its visible foreign keys cascade.
     */
    default boolean mayHaveHiddenCascade(TableId table) throws SQLException {
        return false;
    }

    /**
     * A table with a foreign key that {@link #foreignKeysTo} leaves out, because the account has no right on that table.
     *
     * @param table the quoted name, with its database
     * @param account the session's account, as a {@code GRANT} names it
     */
    record HiddenChild(String table, ForeignKey.ReferentialAction onDelete, String account) {
        public String grantSql(String privileges) {
            return "GRANT " + privileges + " ON " + table + " TO " + account;
        }
    }

    /** Returns the hidden tables that reference a table, in any database, as far as the account can find out. */
    default List<HiddenChild> hiddenChildrenOf(String table) throws SQLException {
        return List.of();
    }

    /** Returns the {@code GRANT} that the account needs to see all foreign keys to a table; empty if no grant is missing. */
    default String missingGrantSql(String table) throws SQLException {
        return "";
    }

    /**
     * Returns whether a table has a self-referencing foreign key with {@code ON DELETE RESTRICT} or {@code NO ACTION}.
     */
    boolean hasRestrictingSelfReference(String table) throws SQLException;
}
