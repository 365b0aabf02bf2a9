package dev.freno.change.plan.check;

import dev.freno.change.catalog.Catalog.DeferrableConstraint;
import dev.freno.change.catalog.ForeignKey;
import dev.freno.change.catalog.TableId;
import dev.freno.change.plan.ConditionAnalysis;
import dev.freno.change.plan.Planning;
import dev.freno.change.plan.SingleTableChange;
import dev.freno.change.plan.effects.ChunkedStatement;
import dev.freno.change.plan.effects.ChunkedStatement.Target;
import dev.freno.change.plan.effects.ExpressionEffects;
import dev.freno.change.plan.effects.JobEffects;
import dev.freno.change.plan.effects.Names;
import dev.freno.change.sql.RefusedException;
import dev.freno.change.sql.RefusedException.Reason;
import dev.freno.change.sql.Sql;
import dev.freno.change.syntax.Expression;
import dev.freno.change.syntax.Node;
import dev.freno.change.syntax.SqlStatement;
import dev.freno.change.syntax.SqlStatement.Assignment;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.table.PostgreSqlDialect;
import dev.freno.change.table.UniqueKeyFinder;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Handles the constraints that PostgreSQL checks only at the end of a statement. The plain statement satisfies them as a
 * whole, but a single chunk may not, so the job would stop halfway.
 */
public final class DeferredChecks {
    private final Planning planning;

    public DeferredChecks(Planning planning) {
        this.planning = planning;
    }

    /**
     * A job deletes the rows of a self-referencing table in descending order of their keys. If a matching parent has a
     * higher key than its child, this returns an analysis with a key list that is sorted by the depth in the tree.
     */
    public ConditionAnalysis orderSelfReferencingRows(
            SingleTableChange delete, String where, ConditionAnalysis analysis) throws SQLException {
        if (!(planning.dialect() instanceof PostgreSqlDialect)
                || !planning.key().isUnique()) {
            return analysis;
        }
        TableId table = planning.table().id();
        List<String> key = planning.key().columnNames();
        List<String> joins = new ArrayList<>();
        for (ForeignKey reference : planning.catalog().foreignKeysTo(table.name())) {
            if (reference.onDelete() == ForeignKey.ReferentialAction.RESTRICT
                    && table.equals(planning.catalog().resolve(reference.child()))) {
                joins.add(row("child.", reference.columns()) + " = " + row("parent.", reference.parentColumns()));
            }
        }
        String pairs = table.name() + " child JOIN " + table.name() + " parent ON ";
        boolean hasLaterParent = false;
        for (String join : joins) {
            hasLaterParent |= findsRow("SELECT 1 FROM " + pairs + join + " WHERE " + row("parent.", key) + " > "
                    + row("child.", key) + " AND " + row("parent.", key) + " IN ("
                    + "SELECT " + list(delete.alias(), key) + " FROM " + delete.from() + " WHERE (" + where + "))");
        }
        if (!hasLaterParent) {
            return analysis;
        }
        String qualifier = delete.alias().isEmpty() ? table.name() + "." : delete.alias();
        String countAncestors = "(WITH RECURSIVE ancestor AS (SELECT " + list(qualifier, key) + " UNION SELECT "
                + list("parent.", key) + " FROM ancestor, " + pairs + String.join(" OR ", joins) + " WHERE "
                + row("child.", key) + " = " + row("ancestor.", key) + ") SELECT count(*) FROM ancestor)";
        return analysis.withKeyListFor("rows of " + table.displayName() + " must be deleted before their parents")
                .withKeyListOrder(countAncestors + " DESC");
    }

    /** Refuses an {@code UPDATE} that gives a row the value which another row still has in a deferrable unique column. */
    void refuseCollisions(ChunkedStatement statement, JobEffects effects) throws SQLException {
        for (Target target : statement.targets()) {
            TableId table =
                    planning.catalog().resolveExisting(target.table().name().text());
            Set<String> changed = effects.columnsUpdatedIn(table);
            for (DeferrableConstraint constraint : planning.catalog().deferrableConstraints(table)) {
                boolean isChanged = changed == null
                        || Names.normalize(constraint.columns()).stream().anyMatch(changed::contains);
                if (isChanged && mayCollide(statement, target, table, constraint, effects)) {
                    throw RefusedException.ofStatement(
                            Reason.NEEDS_ALL_ROWS,
                            "a new value can collide with a row that only a later chunk changes. The deferrable constraint "
                                    + constraint.name() + " allows that within one statement, but not between chunks."
                                    + " First move the values to an unused range with a job of its own, or use psql",
                            statement.scopes.sql);
                }
            }
        }
    }

    private boolean mayCollide(
            ChunkedStatement statement,
            Target target,
            TableId table,
            DeferrableConstraint constraint,
            JobEffects effects)
            throws SQLException {
        List<String> key = UniqueKeyFinder.findColumns(planning.connection(), planning.dialect(), table.name());
        if (!(target.statement() instanceof SqlStatement.Update update)
                || update.where() == null
                || constraint.types().isEmpty()
                || key.isEmpty()
                || !effects.indirect().stream().allMatch(ExpressionEffects::isFreeOfSideEffects)) {
            return true;
        }
        SqlTemplate sql = statement.scopes.sql;

        String qualifier = (target.table().alias() == null
                        ? target.table().name().text()
                        : target.table().alias().name().text())
                + ".";
        List<String> values = new ArrayList<>();
        for (int i = 0; i < constraint.columns().size(); i++) {
            String column = constraint.columns().get(i);
            String value = findNewValue(statement, target, column, qualifier + column);
            if (value == null) {
                return true;
            }
            values.add("CAST((" + value + ") AS " + constraint.types().get(i) + ") AS new" + i);
        }
        String with = update.with() == null ? "" : update.with().text() + " ";
        String changed = with + "SELECT " + list(qualifier, key) + ", " + String.join(", ", values) + " FROM "
                + update.from().stream().map(Node::text).collect(Collectors.joining(", ")) + " WHERE "
                + update.where().text();
        List<String> newValues =
                IntStream.range(0, values.size()).mapToObj(i -> "new" + i).toList();
        return findsRow("SELECT 1 FROM (" + sql.of(changed).replacePlaceholders(prefix -> "TRUE") + ") changed JOIN "
                + table.name() + " other ON " + row("other.", constraint.columns()) + " = " + row("changed.", newValues)
                + " WHERE " + row("other.", key) + " <> " + row("changed.", key));
    }

    /** Returns the SQL for the value of a column after the update; null if a query cannot compute it. */
    private static @Nullable String findNewValue(ChunkedStatement statement, Target target, String column, String old) {
        for (Assignment assignment : target.assignments()) {
            if (statement.columnsOf(assignment).contains(Names.normalize(column))) {
                Expression value = assignment.value();
                boolean isPlain = assignment.columns().size() == 1
                        && assignment.columns().get(0).parts().size() == 1
                        && assignment.subscripts().isEmpty()
                        && !value.text().equalsIgnoreCase("DEFAULT");
                return isPlain ? value.text() : null;
            }
        }
        return old;
    }

    private boolean findsRow(String select) throws SQLException {
        return !Sql.queryString(planning.connection(), select + " LIMIT 1").isEmpty();
    }

    private static String list(String prefix, List<String> columns) {
        return columns.stream().map(column -> prefix + column).collect(Collectors.joining(", "));
    }

    private static String row(String prefix, List<String> columns) {
        return "(" + list(prefix, columns) + ")";
    }
}
