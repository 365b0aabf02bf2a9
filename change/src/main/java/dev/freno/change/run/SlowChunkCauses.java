package dev.freno.change.run;

import dev.freno.change.catalog.Catalog;
import dev.freno.change.catalog.ForeignKey;
import dev.freno.change.catalog.Routine;
import dev.freno.change.plan.ChangePlan;
import dev.freno.change.plan.JobKind;
import dev.freno.change.table.Dialect;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** Looks in the catalog for the reasons why a chunk of a few rows can be slow. */
public final class SlowChunkCauses {
    private SlowChunkCauses() {}

    /** Returns a sentence on the likeliest cause; empty if the job has none that freno can see. */
    static String describe(Connection connection, Dialect dialect, ChangePlan plan) throws SQLException {
        List<String> foreignKeys = findUnindexedForeignKeys(connection, dialect, plan);
        if (!foreignKeys.isEmpty()) {
            return "The likely cause: " + String.join("; ", foreignKeys) + ". Create an index on these columns.";
        }
        Set<String> triggers = findTriggers(connection, dialect, plan);
        if (!triggers.isEmpty()) {
            return "The likely cause is a trigger: " + String.join(", ", triggers) + ".";
        }
        return plan.readsOtherRows()
                ? "The likely cause is a join, a subquery or a function that reads many rows. Look for a missing index"
                        + " with EXPLAIN, or for a subquery that each chunk computes again."
                : "";
    }

    /** Describes each foreign key without an index that a delete has to follow, at any depth of its cascades. */
    public static List<String> findUnindexedForeignKeys(Connection connection, Dialect dialect, ChangePlan plan)
            throws SQLException {
        List<String> descriptions = new ArrayList<>();
        Catalog catalog = Catalog.of(connection, dialect);
        List<String> tables = findTablesThatLoseRows(catalog, plan);
        for (String table : tables) {
            for (String columns : catalog.unindexedForeignKeys(table)) {
                descriptions.add(
                        table.equals(tables.get(0))
                                ? columns + " refers to " + table
                                        + " without an index: each deleted row reads that whole table"
                                : columns + " refers to " + table + " without an index: each row that is deleted from "
                                        + table + " with its parent reads that whole table");
            }
        }
        return descriptions;
    }

    /** Returns the table that the job deletes from, followed by the tables that its cascades reach. */
    private static List<String> findTablesThatLoseRows(Catalog catalog, ChangePlan plan) throws SQLException {
        if (!plan.isDelete()) {
            return List.of();
        }
        boolean isChildrenFirst = plan.kind() instanceof JobKind.ChildrenFirstDelete;
        List<String> tables =
                new ArrayList<>(List.of(plan.tables().get(plan.tables().size() - 1)));
        for (int i = 0; i < tables.size(); i++) {
            for (ForeignKey key : catalog.foreignKeysTo(tables.get(i))) {
                boolean deletesChildren = key.onDelete() == ForeignKey.ReferentialAction.CASCADE
                        || (isChildrenFirst && key.onDelete() == ForeignKey.ReferentialAction.RESTRICT);
                if (deletesChildren && !key.child().equals(key.parent()) && !tables.contains(key.child())) {
                    tables.add(key.child());
                }
            }
        }
        return tables;
    }

    private static Set<String> findTriggers(Connection connection, Dialect dialect, ChangePlan plan)
            throws SQLException {
        Catalog catalog = Catalog.of(connection, dialect);
        Set<String> triggers = new LinkedHashSet<>();
        for (int i = 0; i < plan.statements().size(); i++) {
            if (!plan.statements().get(i).tokenEquals(0, "SET")) {
                Catalog.TriggerEvent event =
                        switch (plan.toTableRowCount(i, 0).action()) {
                            case DELETED -> Catalog.TriggerEvent.DELETE;
                            case UPDATED -> Catalog.TriggerEvent.UPDATE;
                            case INSERTED -> Catalog.TriggerEvent.INSERT;
                        };
                addTriggers(catalog, plan.tables().get(i), event, triggers);
            }
        }
        for (String table : findTablesThatLoseRows(catalog, plan)) {
            addTriggers(catalog, table, Catalog.TriggerEvent.DELETE, triggers);
        }
        return triggers;
    }

    private static void addTriggers(Catalog catalog, String table, Catalog.TriggerEvent event, Set<String> names)
            throws SQLException {
        for (Routine trigger : catalog.triggers(table, event)) {
            names.add(trigger.name() + " on " + table.replace("`", ""));
        }
    }
}
