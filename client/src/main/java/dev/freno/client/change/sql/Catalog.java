package dev.freno.client.change.sql;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads how tables are connected: foreign keys, triggers, views and stored routines. MySQL and MariaDB show an account
 * only the objects on which it has rights, so an empty result is no proof there; see {@link #grantToSeeAllTables}.
 *
 * <p>Uses one connection, outside of transactions. Confined to a thread.
 */
public interface Catalog {
    /** A statement that changes rows. */
    enum Event {
        INSERT,
        UPDATE,
        DELETE
    }

    /**
     * A trigger, a rule or a stored routine.
     *
     * @param source its body; null if the account may not read it
     * @param isPure whether it is declared to depend on its arguments alone ({@code IMMUTABLE})
     */
    record Routine(String name, @Nullable String source, boolean isPure) {}

    static Catalog of(Connection connection, Dialect dialect) {
        return dialect instanceof PostgreSqlDialect
                ? new PostgreSqlCatalog(connection, dialect)
                : new MySqlCatalog(connection, false);
    }

    /**
     * A catalog that also finds foreign keys from other databases of a MariaDB server. That opens each table of the
     * server, so it is only for jobs that would lose rows otherwise.
     */
    default Catalog inAllDatabases() {
        return this;
    }

    /** The same name for all spellings of a table or view, usable in statements; empty if there is no such table. */
    String fullName(String table) throws SQLException;

    /** The same text for all tables that share rows: a partitioned table and its partitions. */
    String family(String table) throws SQLException;

    /** The tables that a name in the body of a routine can mean, whatever the search path of the routine is. */
    List<String> tablesNamed(String name) throws SQLException;

    /** The {@link #fullName}s of all tables in the same schema as this one. */
    List<String> tablesBeside(String table) throws SQLException;

    /** The foreign keys whose parent is this table, including those of the table to itself. */
    List<ForeignKey> foreignKeysTo(String table) throws SQLException;

    /** The triggers and rules that run when rows of a table are changed in this way. */
    List<Routine> triggers(String table, Event event) throws SQLException;

    /** The stored functions and procedures with one of these names, which are in lower case. */
    List<Routine> routines(Collection<String> names) throws SQLException;

    boolean isView(String table) throws SQLException;

    /** The query of a view; null if the account may not read it. */
    @Nullable String viewDefinition(String view) throws SQLException;

    /** The {@code GRANT} that lets the account see all foreign keys to a table; empty if it sees them already. */
    default String grantToSeeAllTables(String table) throws SQLException {
        return "";
    }
}
