package dev.freno.client.change.sql;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads foreign keys, triggers, views and stored routines from the database's catalog. MySQL and MariaDB show an
 * account only the objects on which it has privileges, so an empty result proves nothing there; see
 * {@link #missingGrantSql}.
 *
 * <p>Uses one connection, outside of transactions. Not thread-safe.
 */
public interface Catalog {
    /** The kind of statement that fires a trigger. */
    enum TriggerEvent {
        INSERT,
        UPDATE,
        DELETE
    }

    /**
     * The code of a trigger, a PostgreSQL rule, or a stored function or procedure.
     *
     * @param source the routine's body; null if the account may not read the body
     * @param isPure whether the routine is declared {@code IMMUTABLE}, so that its result depends only on its arguments
     */
    record Routine(String name, @Nullable String source, boolean isPure) {}

    static Catalog of(Connection connection, Dialect dialect) {
        return dialect instanceof PostgreSqlDialect
                ? new PostgreSqlCatalog(connection, dialect)
                : new MySqlCatalog(connection, false);
    }

    /**
     * Returns a catalog that also finds foreign keys from other databases on a MariaDB server. That search opens every
     * table on the server, so it is used only for jobs that could otherwise lose rows.
     */
    default Catalog withCrossDatabaseForeignKeys() {
        return this;
    }

    /** Returns the canonical name of a table or view, quoted for use in SQL; empty if there is no such table. */
    String canonicalName(String table) throws SQLException;

    /** Returns an identifier that a partitioned table shares with all of its partitions: the name of the root table. */
    String partitionRoot(String table) throws SQLException;

    /** Returns the tables that a table name in a stored routine could refer to, under any {@code search_path}. */
    List<String> findTablesByName(String name) throws SQLException;

    /** Returns the canonical names of all tables in the same schema as the given table. */
    List<String> tablesInSameSchema(String table) throws SQLException;

    /** Returns the foreign keys that reference the given table, including self-references. */
    List<ForeignKey> foreignKeysTo(String table) throws SQLException;

    /**
     * Returns the triggers and PostgreSQL rules that fire on an {@code INSERT}, {@code UPDATE} or {@code DELETE} on a
     * table.
     */
    List<Routine> triggers(String table, TriggerEvent event) throws SQLException;

    /** Returns the stored functions and procedures that have one of the given lower-case names. */
    List<Routine> routines(Collection<String> names) throws SQLException;

    boolean isView(String table) throws SQLException;

    /** Returns the {@code SELECT} that defines a view; null if the account may not read the definition. */
    @Nullable String viewDefinition(String view) throws SQLException;

    /**
     * Returns the {@code GRANT} that the account needs to see all foreign keys to a table; empty if no grant is
     * missing.
     */
    default String missingGrantSql(String table) throws SQLException {
        return "";
    }
}
