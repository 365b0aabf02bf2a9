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
 * A table that {@code --children-first} deletes from, with the tables whose foreign keys refer to it. Foreign keys
 * with {@code SET NULL} or {@code SET DEFAULT} are left out, because their rows stay.
 *
 * <p>Immutable.
 *
 * @param table the quoted name
 * @param name the name for messages and counts
 * @param target what follows {@code FROM} in statements about the table
 * @param lock the clause that locks selected rows; empty if the account may not lock them
 */
public record FamilyTable(String table, String name, String target, String lock, List<Link> links) {
    private static final String REFUSAL = "--children-first is not possible: ";

    /** Type 11 is {@code BEFORE DELETE … FOR EACH ROW}. Such a trigger keeps its row if it returns NULL or NEW. */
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
     * A foreign key.
     *
     * @param parentColumns the columns that it refers to
     * @param childColumns its own columns, with the types of the parent's columns: a {@code BIGINT} key can have values
     *     that do not fit into the {@code INT} column of a child
     */
    record Link(FamilyTable child, List<Column> parentColumns, List<Column> childColumns) {}

    /**
     * Follows the foreign keys that refer to a table, over all levels.
     *
     * @param table the quoted name
     * @throws IllegalArgumentException if the families cannot be deleted safely in chunks, with the reason
     */
    public static FamilyTable read(Connection connection, Dialect dialect, String table) throws SQLException {
        Reader reader = new Reader(connection, dialect);
        return reader.read(reader.catalog.fullName(table));
    }

    /** A quoted name as people write it: without backticks, and without the name of the session's own database. */
    static String nameOf(Connection connection, String table) throws SQLException {
        String ownDatabase = "`" + connection.getCatalog() + "`.";
        return (table.startsWith(ownDatabase) ? table.substring(ownDatabase.length()) : table).replace("`", "");
    }

    /** This table and all below it, each once, parents before their children. */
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

    /** If not, each transaction needs one snapshot, so that PostgreSQL notices what other sessions have changed. */
    public boolean canLockAll() {
        return tables().stream().noneMatch(member -> member.lock().isEmpty());
    }

    /** Reads each table once, even if several foreign keys lead to it. */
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

        /** Unlike PostgreSQL, InnoDB accepts a foreign key to any indexed columns. */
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

        /** A missing right must show before the first child is deleted, not when the parent's turn comes. */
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
