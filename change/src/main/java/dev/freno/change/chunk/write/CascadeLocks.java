package dev.freno.change.chunk.write;

import dev.freno.change.catalog.Catalog;
import dev.freno.change.catalog.ForeignKey;
import dev.freno.change.catalog.ForeignKey.ReferentialAction;
import dev.freno.change.catalog.TableId;
import dev.freno.change.sql.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Locks the rows that PostgreSQL's foreign keys would change when some parent rows are deleted. It goes down one level at
 * a time, because only the lock on a row keeps others from adding children to that row. A level without rows ends the
 * search, so a tree or a cycle of foreign keys needs no special case.
 *
 * <p>Not changed after {@link #read} has returned.
 */
final class CascadeLocks {
    /** The select list that {@link #lockDescendants} needs for each parent. A locked row keeps its {@code ctid}. */
    static final String ROW_ADDRESS = "tableoid, ctid";

    private record LockedRows(String table, List<Map<String, String>> addresses) {}

    private final String root;

    /** For each table, the foreign keys of those child tables whose rows can be locked. */
    private final Map<String, List<ForeignKey>> childKeys = new HashMap<>();

    private final Set<TableId> unprotectedTables = new HashSet<>();

    private CascadeLocks(String root) {
        this.root = root;
    }

    /**
     * Reads the foreign keys below a table.
     *
     * @param followsRestrict whether the job also deletes the children that do not cascade
     */
    static CascadeLocks read(Catalog catalog, TableId table, boolean followsRestrict) throws SQLException {
        CascadeLocks locks = new CascadeLocks(table.name());
        locks.addChildren(catalog, table, catalog.mayLockRows(table), followsRestrict);
        return locks;
    }

    private void addChildren(Catalog catalog, TableId parent, boolean isLocked, boolean followsRestrict)
            throws SQLException {
        List<ForeignKey> lockedKeys = new ArrayList<>();
        if (isLocked && childKeys.putIfAbsent(parent.name(), lockedKeys) != null) {
            return;
        }
        for (ForeignKey key : catalog.foreignKeysTo(parent.name())) {
            if (key.onDelete() == ReferentialAction.RESTRICT && !followsRestrict) {
                continue;
            }
            TableId child = catalog.resolveExisting(key.child());
            if (isLocked && catalog.mayLockRows(child)) {
                lockedKeys.add(key);
                if (key.onDelete() != ReferentialAction.SET_NULL) {
                    addChildren(catalog, child, true, followsRestrict);
                }
            } else if (unprotectedTables.add(child)) {
                addChildren(catalog, child, false, followsRestrict);
            }
        }
    }

    /** Returns the descendant tables that other sessions can still write to, because the role may not lock their rows. */
    Set<TableId> unprotectedTables() {
        return unprotectedTables;
    }

    boolean hasChildTables() {
        return hasChildTables(root);
    }

    private boolean hasChildTables(String table) {
        return !childKeys.getOrDefault(table, List.of()).isEmpty();
    }

    /** Locks the descendants of locked rows, each of which is given by its {@link #ROW_ADDRESS}. */
    void lockDescendants(Connection connection, List<Map<String, String>> parents) throws SQLException {
        Set<Map<String, String>> visited = new HashSet<>(parents);
        Deque<LockedRows> pending = new ArrayDeque<>(List.of(new LockedRows(root, parents)));
        while (!pending.isEmpty()) {
            LockedRows locked = pending.remove();
            if (locked.addresses().isEmpty()) {
                continue;
            }
            Object[] addresses = {toArray(locked, "tableoid"), toArray(locked, "ctid")};
            for (ForeignKey key : childKeys.getOrDefault(locked.table(), List.of())) {
                if (key.onDelete() == ReferentialAction.SET_NULL || !hasChildTables(key.child())) {
                    Sql.queryString(
                            connection, "SELECT count(*) FROM (" + lockChildrenSql(key) + ") locked", addresses);
                } else {
                    List<Map<String, String>> children =
                            new ArrayList<>(Sql.queryRows(connection, lockChildrenSql(key), addresses));
                    children.removeIf(child -> !visited.add(child));
                    pending.add(new LockedRows(key.child(), children));
                }
            }
        }
    }

    private static String lockChildrenSql(ForeignKey key) {
        return "SELECT " + ROW_ADDRESS + " FROM " + key.child() + " WHERE (" + String.join(", ", key.columns())
                + ") IN (SELECT parent." + String.join(", parent.", key.parentColumns())
                + " FROM unnest(CAST(? AS oid[]), CAST(? AS tid[])) locked (relation, address) JOIN " + key.parent()
                + " parent ON parent.ctid = locked.address AND parent.tableoid = locked.relation) FOR UPDATE";
    }

    private static String toArray(LockedRows locked, String column) {
        return locked.addresses().stream()
                .map(address -> address.get(column))
                .collect(Collectors.joining("\",\"", "{\"", "\"}"));
    }
}
