package dev.freno.change.plan.check;

import dev.freno.change.plan.effects.ChunkedStatement;
import dev.freno.change.plan.effects.ChunkedStatement.ChunkedTable;
import dev.freno.change.plan.effects.ChunkedStatement.Target;
import dev.freno.change.plan.effects.JobEffects;
import dev.freno.change.sql.RefusedException;
import dev.freno.change.sql.RefusedException.Reason;
import dev.freno.change.syntax.Name;
import dev.freno.change.syntax.SqlStatement.Assignment;
import java.sql.SQLException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Handles an {@code UPDATE} that changes the key by which the job is split. A changed row can move into a later chunk,
 * which would update it again. A key list prevents that: a row can only get a listed key whose own row has left it.
 */
final class KeyChangeCheck {
    private KeyChangeCheck() {}

    /**
     * Returns why an update with a single condition needs a key list; empty if the key stays as it is.
     *
     * @throws RefusedException for a computed key, as in {@code SET id = id + 1}, which can collide with the keys of later
     *     chunks
     */
    static String findKeyListReason(ChunkedTable table, ChunkedStatement update, JobEffects effects)
            throws SQLException {
        Target target = update.targets().get(0);
        Set<String> unassigned = new HashSet<>(table.key());
        for (Assignment assignment : target.assignments()) {
            for (String column :
                    update.keepsValue(target, assignment) ? List.<String>of() : update.columnsOf(assignment)) {
                boolean isKeyColumn = unassigned.remove(column);
                if (isKeyColumn && (unassigned.isEmpty() || !update.readsNoColumn(assignment.value()))) {
                    String asWritten = assignment.columns().stream()
                            .map(Name::last)
                            .filter(column::equalsIgnoreCase)
                            .findFirst()
                            .orElse(column);
                    throw refusal(table, update, asWritten + ", and this statement updates that column");
                }
            }
        }
        return effects.mayChangeColumns(table.key())
                ? "the update can change the key of " + table.id().displayName()
                : "";
    }

    /** Refuses statements that cannot have a key list, if one of them can change the key. */
    static void refuseKeyChange(ChunkedTable table, ChunkedStatement statement, JobEffects effects) {
        for (String column : table.key()) {
            if (effects.mayChangeColumns(List.of(column))) {
                throw refusal(
                        table,
                        statement,
                        column + ", and this statement, a trigger or the definition of the table updates that column."
                                + " Write the new values as subqueries of an UPDATE without a join"
                                + (effects.isPostgres()
                                        ? ""
                                        : ", or grant TRIGGER if the source of a trigger is hidden from the account"));
            }
        }
    }

    private static RefusedException refusal(ChunkedTable table, ChunkedStatement statement, String explanation) {
        return RefusedException.ofStatement(
                Reason.CHANGES_ROW_TWICE,
                "a row could be changed twice, since the job splits "
                        + table.id().displayName() + " by " + explanation,
                statement.scopes.sql);
    }
}
