package dev.freno.client.change.family;

import dev.freno.client.change.sql.Catalog;
import dev.freno.client.change.sql.Dialect;
import dev.freno.client.change.sql.ForeignKey;
import dev.freno.client.change.sql.Index;
import dev.freno.client.change.sql.PostgreSqlDialect;
import dev.freno.client.change.sql.Sql;
import dev.freno.client.change.sql.TableKey.Column;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * A table that {@code --children-first} deletes from, with the tables whose foreign keys refer to it. Foreign keys with
 * {@code SET NULL} or {@code SET DEFAULT} are left out, because their rows are not deleted.
 *
 * <p>Immutable.
 *
 * @param table the quoted table name
 * @param name the table name for messages and row counts
 * @param target the table as written after {@code FROM}, such as {@code ONLY orders}
 * @param lock {@code FOR UPDATE}; empty if the account may not lock rows of the table
 */
public record FamilyTable(String table, String name, String target, String lock, List<Link> links) {
    private static final String REFUSAL = "--children-first is not possible: ";

    /**
     * Selects a table's kind, the account's privileges, and any policy, rule or trigger that can cancel a delete. A
     * {@code BEFORE DELETE} row trigger ({@code tgtype} 11) does that by returning NULL or NEW.
     */
    private static final String POSTGRESQL_FACTS = """
            SELECT relkind, relhassubclass, has_any_column_privilege(c.oid, 'UPDATE') AS can_lock,
              has_table_privilege(c.oid, 'DELETE') AND has_table_privilege(c.oid, 'SELECT') AS can_delete,
              quote_ident(current_user) AS account, row_security_active(c.oid) AS has_policies,
              (SELECT min('the trigger ' || tgname) FROM pg_trigger JOIN pg_proc p ON p.oid = tgfoid
                WHERE tgrelid IN (SELECT c.oid UNION SELECT relid::oid FROM pg_partition_tree(c.oid))
                  AND tgenabled <> 'D' AND tgtype & 11 = 11 AND prosrc ~* 'return\\s+(null|new)') AS trigger,
              (SELECT min('the rule ' || rulename) FROM pg_rewrite
                WHERE ev_class = c.oid AND ev_type = '4' AND is_instead) AS rule
            FROM pg_class c WHERE oid = to_regclass(?)""";

    /**
     * A foreign key from a child table to this table.
     *
     * @param parentColumns the referenced columns
     * @param childColumns the referencing columns, with the types of the parent's columns: a {@code BIGINT} key can
     *     have values that do not fit into the {@code INT} column of a child
     */
    record Link(FamilyTable child, List<Column> parentColumns, List<Column> childColumns) {}

    /**
     * Builds the tree of a table's child tables by following foreign keys recursively.
     *
     * @param table the quoted table name
     * @throws IllegalArgumentException if the child rows cannot be deleted safely in chunks
     */
    public static FamilyTable read(Connection connection, Dialect dialect, String table) throws SQLException {
        Reader reader = new Reader(connection, dialect);
        return reader.read(reader.catalog.fullName(table));
    }

    /** Formats a table name for messages: without backticks, and without the name of the session's current database. */
    static String nameOf(Connection connection, String table) throws SQLException {
        String ownDatabase = "`" + connection.getCatalog() + "`.";
        return (table.startsWith(ownDatabase) ? table.substring(ownDatabase.length()) : table).replace("`", "");
    }

    /** Returns this table and all its descendant tables, each once, beginning with this table. */
    public List<FamilyTable> tables() {
        Map<String, FamilyTable> tables = new LinkedHashMap<>();
        addTo(tables);
        return List.copyOf(tables.values());
    }

    private void addTo(Map<String, FamilyTable> tables) {
        if (tables.putIfAbsent(table, this) == null) {
            links.forEach(link -> link.child().addTo(tables));
        }
    }

    /**
     * Whether the account can lock rows in all tables. If it cannot, each transaction uses {@code REPEATABLE READ}, in
     * which PostgreSQL detects concurrent changes.
     */
    public boolean canLockAll() {
        return tables().stream().noneMatch(member -> member.lock().isEmpty());
    }

    /**
     * Builds the tree of child tables from the catalog, and reads each table once, even if several foreign keys lead to
     * it.
     */
    private static final class Reader {
        private final Connection connection;
        private final Dialect dialect;
        private final Catalog catalog;
        private final Map<String, FamilyTable> finished = new HashMap<>();

        /** The tables from the job's table down to the one that is being read. */
        private final List<String> path = new ArrayList<>();

        Reader(Connection connection, Dialect dialect) {
            this.connection = connection;
            this.dialect = dialect;
            this.catalog = Catalog.of(connection, dialect).inAllDatabases();
        }

        FamilyTable read(String table) throws SQLException {
            FamilyTable known = finished.get(table);
            if (known != null) {
                return known;
            }
            refuseCycle(table);
            path.add(table);
            List<Link> links = new ArrayList<>();
            List<Index> indexes = null;
            for (ForeignKey key : catalog.foreignKeysTo(table)) {
                if (key.onDelete() != ForeignKey.Rule.SET_NULL) {
                    if (!key.parent().equals(table)) {
                        throw new IllegalArgumentException(
                                REFUSAL + "the foreign key " + key.name() + " refers only to " + key.parent()
                                        + ", which is a part of " + table + ". Run a job for each part");
                    }
                    indexes = indexes == null ? Index.readAll(connection, dialect, table) : indexes;
                    List<Column> parentColumns = Index.columns(indexes, key.parentColumns());
                    refuseSharedChildren(key, indexes);
                    links.add(link(key, parentColumns));
                }
            }
            path.remove(path.size() - 1);
            FamilyTable result = dialect instanceof PostgreSqlDialect
                    ? postgreSqlTable(table, List.copyOf(links))
                    : mySqlTable(table, List.copyOf(links));
            finished.put(table, result);
            return result;
        }

        private void refuseCycle(String table) throws SQLException {
            if (path.contains(table)) {
                StringBuilder cycle = new StringBuilder(nameOf(connection, table));
                for (int i = path.size() - 1; i >= path.indexOf(table); i--) {
                    cycle.append(" → ").append(nameOf(connection, path.get(i)));
                }
                throw new IllegalArgumentException(REFUSAL + "the foreign keys form a cycle (" + cycle
                        + "), so no table can be emptied first. Delete the child rows with jobs of their own");
            }
        }

        /**
         * Refuses a foreign key to non-unique columns, which InnoDB allows: a child row could then have a second parent
         * that stays.
         */
        private void refuseSharedChildren(ForeignKey key, List<Index> parentIndexes) throws SQLException {
            if (!(dialect instanceof PostgreSqlDialect)
                    && parentIndexes.stream().noneMatch(index -> index.makesUnique(key.parentColumns()))) {
                throw new IllegalArgumentException(REFUSAL + "the foreign key " + key.name() + " refers to columns of "
                        + nameOf(connection, key.parent())
                        + " that are not unique, so a child row can also belong to a row that stays."
                        + " Delete the child rows with jobs of their own");
            }
        }

        private Link link(ForeignKey key, List<Column> parentColumns) throws SQLException {
            FamilyTable child = read(key.child());
            if (key.onDelete() == ForeignKey.Rule.CASCADE && !(dialect instanceof PostgreSqlDialect)) {
                List<Catalog.Routine> triggers = catalog.triggers(child.table(), Catalog.Event.DELETE);
                if (!triggers.isEmpty()) {
                    throw new IllegalArgumentException(REFUSAL + "it would run the trigger "
                            + triggers.get(0).name() + " of "
                            + child.name() + ", which ON DELETE CASCADE does not run. If the trigger should run,"
                            + " delete the rows of " + child.name() + " with a job of their own");
                }
            }
            List<Column> childColumns = new ArrayList<>();
            for (int i = 0; i < parentColumns.size(); i++) {
                childColumns.add(parentColumns.get(i).named(key.columns().get(i)));
            }
            return new Link(child, parentColumns, List.copyOf(childColumns));
        }

        /**
         * Checks the {@code DELETE} privilege with {@code EXPLAIN}, so that a job without it fails before any child row
         * is deleted.
         */
        private FamilyTable mySqlTable(String table, List<Link> links) throws SQLException {
            Sql.rows(connection, dialect.explain() + "DELETE FROM " + table + " WHERE FALSE");
            return new FamilyTable(table, nameOf(connection, table), table, " FOR UPDATE", links);
        }

        private FamilyTable postgreSqlTable(String table, List<Link> links) throws SQLException {
            Map<String, String> facts =
                    Sql.rows(connection, POSTGRESQL_FACTS, table).get(0);
            if (!"t".equals(facts.get("can_delete"))) {
                throw new IllegalArgumentException(REFUSAL + "the account may not read and delete the rows of " + table
                        + ". Its owner can allow that: GRANT SELECT, DELETE ON " + table + " TO "
                        + facts.get("account"));
            }
            String keeper = "t".equals(facts.get("has_policies"))
                    ? "row level security"
                    : facts.getOrDefault("trigger", "").isEmpty()
                            ? facts.getOrDefault("rule", "")
                            : facts.getOrDefault("trigger", "");
            if (!keeper.isEmpty()) {
                throw new IllegalArgumentException(REFUSAL + keeper + " can keep a row of " + table
                        + " after the rest of its family was deleted. Delete the child rows with jobs of their own");
            }
            // A foreign key covers the partitions of a table, but not the tables that inherit from it.
            boolean isPartitioned = "p".equals(facts.get("relkind"));
            if (path.isEmpty() && !isPartitioned && "t".equals(facts.get("relhassubclass")) && !links.isEmpty()) {
                throw new IllegalArgumentException(REFUSAL + "other tables inherit from " + table
                        + ", and its foreign keys do not cover their rows");
            }
            String lock = "t".equals(facts.get("can_lock")) ? " FOR UPDATE" : "";
            return new FamilyTable(table, table, isPartitioned ? table : "ONLY " + table, lock, links);
        }
    }
}
