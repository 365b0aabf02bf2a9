package dev.freno.change.plan.check;

import dev.freno.change.catalog.Catalog;
import dev.freno.change.catalog.Catalog.TriggerEvent;
import dev.freno.change.catalog.Routine;
import dev.freno.change.catalog.TableId;
import dev.freno.change.family.ChildTableTree;
import dev.freno.change.plan.ChangePlan;
import dev.freno.change.plan.FiredTriggers;
import dev.freno.change.plan.JobKind;
import dev.freno.change.plan.Planning;
import dev.freno.change.plan.effects.ConditionTerm;
import dev.freno.change.plan.effects.ExpressionEffects;
import dev.freno.change.plan.effects.JobEffects;
import dev.freno.change.plan.effects.Names;
import dev.freno.change.plan.effects.Read;
import dev.freno.change.plan.effects.SqlCode;
import dev.freno.change.plan.effects.Write;
import dev.freno.change.plan.effects.WriteFinder;
import dev.freno.change.sql.RefusedException;
import dev.freno.change.sql.RefusedException.Reason;
import dev.freno.change.syntax.SqlTokenizer;
import java.sql.SQLException;
import java.util.List;
import java.util.Set;

/**
 * Refuses {@code --children-first} if deleting child rows before their parent could change the result. For example,
 * with the condition "tenants that have more than 500 events", a tenant would lose all but 500 events, and then stop
 * matching.
 */
final class ChildrenFirstDeleteCheck {
    private final Catalog catalog;
    private final JobEffects effects;
    private final SqlTokenizer syntax;
    private final boolean allowsTriggers;

    ChildrenFirstDeleteCheck(Planning planning, JobEffects effects, SqlTokenizer syntax) {
        this.catalog = planning.catalog();
        this.effects = effects;
        this.syntax = syntax;
        this.allowsTriggers = planning.flags().allowsTriggers();
    }

    /**
     * Returns the plan's matching rows, and refuses any job but a single {@code DELETE} from a table with a unique key.
     */
    static ChangePlan.ChangeWithWhereClause requirePlainDelete(ChangePlan plan) {
        if (!(plan.kind() instanceof JobKind.Delete delete)) {
            throw new RefusedException(
                    Reason.CHILDREN_FIRST_IMPOSSIBLE,
                    "--children-first is only for a single DELETE from one table."
                            + (plan.kind() instanceof JobKind.Move
                                    ? " In a move, the child rows would have no copy: move them first"
                                    : ""));
        }
        if (!plan.key().isUnique()) {
            throw new RefusedException(
                    Reason.CHILDREN_FIRST_IMPOSSIBLE,
                    "--children-first is not possible: "
                            + plan.key().table().replace("`", "")
                            + " has no primary key, by which freno could find a parent again. Add one first");
        }
        if (delete.rows().analysis().isNondeterministic()) {
            throw refusalException("the condition is not deterministic");
        }
        return delete.rows();
    }

    /**
     * Checks the condition and the delete triggers against the tree of child tables.
     *
     * @throws RefusedException if the job is unsafe; the message suggests an alternative
     */
    void check(ChildTableTree root) throws SQLException {
        for (ChildTableTree child : root.tables().subList(1, root.tables().size())) {
            TableId childId = catalog.resolveExisting(child.table());
            refuseIfConditionSeesDelete(childId);
        }
        if (!allowsTriggers) {
            checkTriggers(root);
        }
    }

    /** Returns the quoted columns that the condition reads from the parent, if a child table can have hidden triggers. */
    List<String> findColumnsToWatch(ChildTableTree root) throws SQLException {
        for (ChildTableTree child : root.tables().subList(1, root.tables().size())) {
            if (!allowsTriggers && catalog.mayHideTriggers(child.table())) {
                return catalog.columns(effects.table()).stream()
                        .map(Catalog.ColumnDefinition::name)
                        .filter(this::isReadByCondition)
                        .map(column -> "`" + column.replace("`", "``") + "`")
                        .toList();
            }
        }
        return List.of();
    }

    private boolean isReadByCondition(String column) {
        return effects.terms().stream().anyMatch(term -> {
            Set<String> read = term.ownRow().columns();
            return read == null || read.contains(Names.normalize(column));
        });
    }

    private void checkTriggers(ChildTableTree root) throws SQLException {
        for (ChildTableTree child : root.tables().subList(1, root.tables().size())) {
            refuseIfDeleteHasUnknownEffects(catalog.resolveExisting(child.table()));
        }
        for (ChildTableTree table : root.tables()) {
            for (Routine trigger : catalog.triggers(table.table(), TriggerEvent.DELETE)) {
                String problem = findTriggerProblem(table, trigger);
                if (!problem.isEmpty()) {
                    throw new RefusedException(
                            Reason.CHILDREN_FIRST_IMPOSSIBLE,
                            "--children-first is not possible: the trigger "
                                    + trigger.name() + " of " + table.name() + " " + problem
                                    + ". Delete the child rows with jobs of their own. " + FiredTriggers.WAY_OUT);
                }
            }
        }
    }

    /**
     * Returns why a delete trigger makes {@code --children-first} unsafe; empty if the trigger is harmless. For
     * example, the trigger may read child rows that are already deleted, or raise an error after earlier transactions
     * have committed the deletion of some children.
     */
    private String findTriggerProblem(ChildTableTree table, Routine trigger) throws SQLException {
        List<ChildTableTree> descendants =
                table.tables().subList(1, table.tables().size());
        ExpressionEffects code = ExpressionEffects.ofRoutine(catalog, syntax, trigger);
        for (Routine routine : code.calledRoutines()) {
            SqlCode body = SqlCode.ofSource(syntax, routine.source());
            if (body == null && routine.behavior() == Routine.Behavior.UNKNOWN && !descendants.isEmpty()) {
                return "may need the child rows, and the account may not read its source";
            }
            if (body == null) {
                continue;
            }
            if (body.raisesError()) {
                return "can raise an error when a family is already half deleted";
            }
            // Deleting child rows that are already gone does no harm. Any other use of them does.
            Set<Catalog.Name> names = body.namesOutsideOfDeleteTargets();
            for (TableId used : ExpressionEffects.findTables(catalog, names, body, routine.schema())) {
                for (ChildTableTree child : descendants) {
                    TableId childId = catalog.resolveExisting(child.table());
                    if (used.sharesRowsWith(childId)
                            || ExpressionEffects.behind(catalog, syntax, used).reads().stream()
                                    .anyMatch(read -> read.table().sharesRowsWith(childId))) {
                        return "uses " + child.name() + ", whose rows would be gone before the trigger runs";
                    }
                }
            }
        }
        return "";
    }

    /**
     * Refuses the job if the condition of a parent can become false when its children are deleted: because the condition
     * reads them, or because a trigger keeps their number in the parent.
     */
    private void refuseIfConditionSeesDelete(TableId child) throws SQLException {
        for (Write write : WriteFinder.findWritesOfDelete(catalog, syntax, child)) {
            boolean isByTrigger = write.cause().foreignKeys().isEmpty() && !write.isDirect();
            for (ConditionTerm term : effects.terms()) {
                boolean isHarmless = write.table() == null
                        || (isByTrigger && allowsTriggers)
                        || (write.event() == TriggerEvent.DELETE
                                && !isByTrigger
                                && term.staysTrueAfterDeletes()
                                && term.readsOnlyWhatItNames());
                List<Read> reads =
                        write.event() == TriggerEvent.DELETE && !isByTrigger ? term.otherReads() : term.allReads();
                if (isHarmless || reads.stream().noneMatch(read -> effects.changesColumnOf(read, write))) {
                    continue;
                }
                RefusedException refusal = refusalException(
                        write.isDirect()
                                ? "the condition " + (term.unknowns().isEmpty() ? "reads " : "may read ")
                                        + child.displayName() + ", whose rows the job deletes"
                                : write.cause().describe() + " can change what the condition reads when a row of "
                                        + child.displayName() + " is deleted");
                throw isByTrigger ? refusal.withSentence(FiredTriggers.WAY_OUT) : refusal;
            }
        }
    }

    /** Refuses the job if deleting a child runs code that freno cannot read, because that code may change the parent. */
    private void refuseIfDeleteHasUnknownEffects(TableId child) throws SQLException {
        Write.Cause cause = WriteFinder.findCauseOfUnreadableChanges(catalog, syntax, child);
        if (cause != null) {
            throw new RefusedException(
                    Reason.CHILDREN_FIRST_IMPOSSIBLE,
                    "--children-first is not possible: freno cannot see what " + cause.describe()
                            + " changes when a row of " + child.displayName()
                            + " is deleted. A parent could stop matching when its family is half deleted. "
                            + (syntax.isPostgres
                                    ? "Delete"
                                    : "Use an account that may read the trigger (the right TRIGGER) and what it calls, or delete")
                            + " the child rows with jobs of their own. " + FiredTriggers.WAY_OUT);
        }
    }

    private static RefusedException refusalException(String cause) {
        return new RefusedException(
                Reason.CHILDREN_FIRST_IMPOSSIBLE,
                "--children-first is not possible: " + cause
                        + ". A parent could stop matching when its family is half deleted. First mark the parents in a column,"
                        + " or write their keys into a table, and use that in the condition");
    }
}
