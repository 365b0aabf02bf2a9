package dev.freno.change.plan.effects;

import dev.freno.change.catalog.Catalog;
import dev.freno.change.catalog.Catalog.TriggerEvent;
import dev.freno.change.catalog.Routine;
import dev.freno.change.syntax.SqlStatement;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.syntax.TableSource.Table;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** Finds the user variables of MySQL and MariaDB that a statement assigns through its functions and triggers. */
public final class HiddenAssignments {
    private HiddenAssignments() {}

    /** Returns the names in lower case, without the {@code @}. */
    public static Set<String> findIn(Catalog catalog, SqlTemplate statement) throws SQLException {
        List<Routine> routines =
                new ArrayList<>(ExpressionEffects.ofCalls(catalog, statement).calledRoutines());
        for (Routine trigger : findTriggers(catalog, statement)) {
            routines.addAll(ExpressionEffects.ofRoutine(catalog, statement.syntax, trigger)
                    .calledRoutines());
        }
        Set<String> variables = new TreeSet<>();
        for (Routine routine : routines) {
            SqlCode body = SqlCode.ofSource(statement.syntax, routine.source());
            if (body != null) {
                variables.addAll(body.assignedUserVariables());
            }
        }
        return variables;
    }

    private static List<Routine> findTriggers(Catalog catalog, SqlTemplate statement) throws SQLException {
        if (statement.isKeyword(0, Set.of("SET", "SELECT", "USE", "COMMIT"))) {
            return List.of();
        }
        WriteFinder writes = new WriteFinder(catalog, statement.syntax, null, false);
        SqlStatement root = statement.tree();
        List<Table> targets = root instanceof SqlStatement.Insert insert
                ? List.of(insert.target())
                : root instanceof SqlStatement.Delete delete
                        ? delete.targets()
                        : root.descendantsOutsideOfSubqueries(Table.class);
        for (Table target : targets) {
            for (TriggerEvent event : TriggerEvent.values()) {
                if (statement.containsKeyword(Set.of(event.name())) || statement.tokenEquals(0, "REPLACE")) {
                    writes.addStatement(catalog.resolveExisting(target.name().text()), event, event);
                }
            }
        }
        return writes.firedTriggers();
    }
}
