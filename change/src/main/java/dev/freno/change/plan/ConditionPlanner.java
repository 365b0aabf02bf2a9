package dev.freno.change.plan;

import dev.freno.change.family.ChildTableTree;
import dev.freno.change.plan.ChangePlan.ChangeWithWhereClause;
import dev.freno.change.sql.ForeignKey;
import dev.freno.change.sql.SqlTemplate;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Plans a delete, update or move of the rows of one table that match one condition. */
final class ConditionPlanner {
    /**
     * The {@code INSERT … SELECT} of a move: the text before its {@code WHERE}, and the text after its condition.
     *
     * @param isOwnStatement whether the user has written the statement; false for {@code --move-to}
     */
    record Copy(String head, String tail, boolean isOwnStatement) {}

    private ConditionPlanner() {}

    /**
     * Builds the plan.
     *
     * @param copy null unless the job is a move
     * @param tables the table that each statement writes to
     */
    static ChangePlan plan(Planning planning, @Nullable Copy copy, List<String> tables, SingleTableChange change)
            throws SQLException {
        String where = SqlTemplate.validateCondition(planning.connection(), change.where());
        SqlTemplate condition = SqlTemplate.of(planning.connection(), where);
        String chunk = change.alias() + SqlTemplate.CHUNK;
        List<SqlTemplate> unconditional = buildStatements(condition, copy, change, chunk);
        ChunkedStatement main =
                planning.resolve(condition.of(change.statementHead() + " WHERE (" + where + ") AND " + chunk));
        List<ChunkedStatement> resolved =
                copy == null ? List.of(main) : List.of(planning.resolve(unconditional.get(0)), main);

        JobEffects effects =
                new EffectsAnalyzer(planning.catalog(), planning.table(), resolved, false).analyseJobWithCondition();
        EffectsCheck check = new EffectsCheck(planning.catalog(), effects, resolved);
        check.check();
        for (ChunkedStatement statement : resolved) {
            new RowOrderCheck(planning, effects, statement).check();
        }
        if (copy != null && copy.isOwnStatement()) {
            check.refuseConditionOnCopies();
        }
        ConditionAnalysis analysis = new ConditionAnalyzer(planning, effects).analyse();
        RepeatSafety repeatSafety = new RepeatAnalyzer(effects, planning.table().key()).ofJobWithCondition(main);

        Set<String> assigned = new TreeSet<>();
        main.targets().get(0).assignments().forEach(assignment -> assigned.addAll(main.columnsOf(assignment)));
        if (assigned.isEmpty()) {
            analysis = new DeferredChecks(planning).orderSelfReferencingRows(change, where, analysis);
        } else {
            analysis = analysis.withKeyListFor(KeyChangeCheck.findKeyListReason(planning.table(), main, effects));
            new DeferredChecks(planning).refuseCollisions(main, effects);
        }
        String executed = analysis.isNondeterministic() ? where : NotInRewriter.rewriteCondition(condition);
        ChangeWithWhereClause rows = new ChangeWithWhereClause(
                change.from(),
                change.alias(),
                where,
                executed,
                unconditional,
                assigned,
                analysis,
                assigned.isEmpty()
                        && !planning.catalog()
                                .foreignKeysTo(planning.key().table())
                                .isEmpty());
        JobKind kind;
        if (copy != null) {
            List<ForeignKey> cascades = new ArchiveMoveCheck(planning)
                    .check(
                            planning.table().id(),
                            new ArchiveMoveCheck.Parents(change.from(), "", where),
                            condition,
                            List.of());
            kind = new JobKind.Move(rows, new ArchiveMoveForeignKeys(cascades));
        } else {
            kind = assigned.isEmpty() ? new JobKind.Delete(rows) : new JobKind.Update(rows);
        }
        return new ChangePlan(
                planning.key(),
                buildStatements(condition, copy, change, "(" + executed + ") AND " + chunk),
                tables,
                kind,
                repeatSafety,
                effects.readsOtherRows());
    }

    private static List<SqlTemplate> buildStatements(
            SqlTemplate syntax, @Nullable Copy copy, SingleTableChange change, String where) {
        List<SqlTemplate> statements = new ArrayList<>();
        if (copy != null) {
            statements.add(syntax.of(copy.head() + " WHERE " + where + copy.tail()));
        }
        statements.add(syntax.of(change.statementHead() + " WHERE " + where));
        return List.copyOf(statements);
    }

    /** Plans a delete again for {@code --children-first}, with which it also deletes children that do not cascade. */
    static ChangePlan planChildrenFirst(Planning planning, ChangePlan plain) throws SQLException {
        ChangeWithWhereClause rows = ChildrenFirstDeleteCheck.requirePlainDelete(plain);
        ChildTableTree family = ChildTableTree.read(
                planning.connection(), planning.dialect(), planning.key().table());
        SqlTemplate delete = rows.statementsWithoutCondition().get(0);
        ChunkedStatement main = planning.resolve(delete.of(delete + " AND (" + rows.condition() + ")"));
        JobEffects effects = new EffectsAnalyzer(planning.catalog(), planning.table(), List.of(main), true)
                .analyseJobWithCondition();
        new ChildrenFirstDeleteCheck(planning, effects, delete.syntax).check(family);
        ChangeWithWhereClause analysed = new ChangeWithWhereClause(
                rows.from(),
                rows.alias(),
                rows.condition(),
                rows.where(),
                rows.statementsWithoutCondition(),
                Set.of(),
                new ConditionAnalyzer(planning, effects).analyse(),
                true);
        return new ChangePlan(
                plain.key(),
                plain.statements(),
                plain.tables(),
                new JobKind.ChildrenFirstDelete(analysed, family),
                new RepeatAnalyzer(effects, planning.table().key()).ofJobWithCondition(main),
                effects.readsOtherRows());
    }
}
