package dev.freno.change.plan.check;

import dev.freno.change.catalog.Catalog;
import dev.freno.change.catalog.Catalog.TriggerEvent;
import dev.freno.change.catalog.Routine;
import dev.freno.change.catalog.TableId;
import dev.freno.change.plan.effects.ChunkedStatement;
import dev.freno.change.plan.effects.ConditionTerm;
import dev.freno.change.plan.effects.ExpressionEffects;
import dev.freno.change.plan.effects.JobEffects;
import dev.freno.change.plan.effects.JobEffects.Conflict;
import dev.freno.change.plan.effects.Names;
import dev.freno.change.plan.effects.Read;
import dev.freno.change.plan.effects.Read.Purpose;
import dev.freno.change.plan.effects.Read.Rows;
import dev.freno.change.plan.effects.Scopes;
import dev.freno.change.plan.effects.SqlCode;
import dev.freno.change.plan.effects.Write;
import dev.freno.change.plan.effects.Write.Origin;
import dev.freno.change.sql.RefusedException;
import dev.freno.change.sql.RefusedException.Reason;
import dev.freno.change.syntax.Expression;
import dev.freno.change.syntax.Node;
import dev.freno.change.syntax.Query;
import dev.freno.change.syntax.SqlStatement;
import dev.freno.change.syntax.SqlTokenizer;
import dev.freno.change.syntax.TableSource;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/**
 * Refuses a job whose effects show that its chunks would have another result than the plain statements, and that no key
 * list can help.
 */
final class EffectsCheck {
    private static final String STORE_VALUES_ADVICE = "For new values, first write them into a table of their own";
    private static final String STORE_KEYS_ADVICE = "First write the keys of the rows into a table of their own";

    private final Catalog catalog;
    private final JobEffects effects;
    private final List<ChunkedStatement> statements;

    EffectsCheck(Catalog catalog, JobEffects effects, List<ChunkedStatement> statements) {
        this.catalog = catalog;
        this.effects = effects.withoutUnseenWrites();
        this.statements = statements;
    }

    void check() throws SQLException {
        refuseOrderDependentCalls();
        Conflict conflict = effects.findConflict(effects.reads());
        if (conflict != null) {
            throw describe(conflict);
        }
        for (ChunkedStatement statement : statements) {

            refuseValuesDrawnForEachChunk(statement.scopes);
        }
        refuseFunctionsThatSeeEarlierRows();
        refuseTriggersOnSetNull();
        new TriggerCheck(
                        catalog,
                        effects,
                        statements.get(0).scopes.sql.syntax,
                        statements.get(0).key())
                .check();
    }

    /**
     * Refuses a copy and a delete whose common condition reads what the copy writes. The plain {@code DELETE} sees all
     * copies, and so selects other rows than the copy did.
     */
    void refuseConditionOnCopies() {
        for (ConditionTerm term : effects.terms()) {
            for (Read read : term.otherReads()) {
                for (Write write : effects.writes()) {
                    if (read.table() != null
                            && write.table() != null
                            && write.cause().statementEvent() == TriggerEvent.INSERT
                            && effects.changesColumnOf(read, write)) {
                        throw new RefusedException(
                                Reason.READS_OWN_WRITES,
                                "the condition " + read.description()
                                        + ", which the copy changes, so the plain DELETE would"
                                        + " select other rows than the INSERT. To move the rows that match now, use"
                                        + " --delete-from, --where and --move-to");
                    }
                }
            }
        }
    }

    private void refuseOrderDependentCalls() {
        List<ExpressionEffects> all = new ArrayList<>(effects.indirect());
        for (ConditionTerm term : effects.terms()) {
            all.addAll(term.indirect());
            for (ExpressionEffects called : term.indirect()) {
                if (!called.writingRoutines().isEmpty()) {
                    throw unknownEffects("the condition calls "
                            + called.writingRoutines().get(0).name()
                            + "(), which changes a table, and freno can test a row more than once. "
                            + STORE_KEYS_ADVICE);
                }
            }
        }
        for (ExpressionEffects called : all) {
            if (!called.orderDependentCall().isEmpty()) {
                throw unknownEffects(
                        called.orderDependentCall() + " depends on the order of the rows, and on how often it"
                                + " is evaluated. Both differ in chunks. First write the keys of the rows, with any new values,"
                                + " into a table of their own, and use that table."
                                + " If any unused numbers will do, update only the rows without a number (WHERE n IS NULL), or make a sequence the default of the column, and assign DEFAULT");
            }
        }
        // A function may append to a log. One that updates a counter returns values in the order of the rows.
        for (Write write : effects.writes()) {
            if (write.cause().origin() == Origin.FUNCTION && write.event() != TriggerEvent.INSERT) {
                throw unknownEffects(
                        write.cause().describe() + " updates or deletes rows, so the result would depend on"
                                + " the order of the rows. " + STORE_VALUES_ADVICE);
            }
        }
    }

    private static RefusedException unknownEffects(String explanation) {
        return new RefusedException(Reason.UNKNOWN_EFFECTS, explanation);
    }

    private RefusedException describe(Conflict conflict) {
        Read read = conflict.read();
        Write write = conflict.write();
        TableId table = read.table();
        if (table == null) {
            String grant = effects.isPostgres()
                    ? ""
                    : ". If freno only lacks the right to read the definition, run the job as its definer, or grant"
                            + " SHOW VIEW for a view; for a function SHOW_ROUTINE on MySQL, or SELECT ON mysql.proc on MariaDB";
            return unknownEffects(
                    "this " + read.description() + ", so freno cannot tell whether chunks would have the same result. "
                            + STORE_VALUES_ADVICE + grant);
        }
        if (read.purpose() == Purpose.COPY
                && write.cause().statementEvent() == TriggerEvent.DELETE
                && table.sharesRowsWith(effects.table())) {
            return new RefusedException(
                    Reason.LOSES_DATA,
                    write.cause().describe() + " can change or delete other rows of " + table.displayName()
                            + " when some are deleted, and these would not be copied as they are now. First copy all rows"
                            + " in a job of its own, with INSERT … SELECT, and then delete them");
        }
        if (read.purpose() == Purpose.ORIGINAL) {
            // A table of keys or new values would not help, because the trigger would still run in each chunk.
            return new RefusedException(
                    Reason.NEEDS_ALL_ROWS,
                    write.cause().describe() + " can change rows of " + table.displayName() + " before their own chunk"
                            + " assigns them or passes them to a trigger, so the result would depend on the order of the"
                            + " rows");
        }
        if (write.isDirect() && write.cause().statementEvent() == TriggerEvent.INSERT) {
            return new RefusedException(
                    Reason.READS_OWN_WRITES,
                    "this statement reads " + table.displayName()
                            + ", into which it inserts, so each chunk would see the rows of the chunks before it. "
                            + STORE_VALUES_ADVICE);
        }
        boolean hasNewValues =
                effects.writes().stream().anyMatch(other -> other.isDirect() && other.event() != TriggerEvent.DELETE);
        return new RefusedException(
                Reason.READS_OWN_WRITES,
                "this " + (read.rows() == Rows.OF_CHUNK ? "reads rows of " + table.displayName() : read.description())
                        + ", which " + write.cause().describe()
                        + " can change, so the result would depend on the order of the rows. "
                        + (hasNewValues ? STORE_VALUES_ADVICE : STORE_KEYS_ADVICE));
    }

    /** Refuses a random value that the plain statement draws once for all rows, as in {@code SET batch = (SELECT random())}. */
    private void refuseValuesDrawnForEachChunk(Scopes scopes) throws SQLException {
        for (Node node : scopes.root.descendants(Node.class)) {
            boolean isOnce;
            if (node instanceof Query query) {
                // MySQL evaluates a subquery with RAND() for each row, unless the subquery is a derived table.
                isOnce = scopes.sql.isPostgres() || !(scopes.parentOf(query) instanceof Expression);
            } else {
                isOnce = node instanceof TableSource.TableFunction function
                        ? function.call().names().isEmpty()
                        : node instanceof TableSource.Table && !(scopes.parentOf(node) instanceof SqlStatement.Insert);
            }
            boolean isInCondition = Scopes.isSame(scopes.root, statements.get(statements.size() - 1).scopes.root)
                    && effects.terms().stream()
                            .anyMatch(term -> term.expression().span().contains(node.span()));
            if (isOnce
                    && !isInCondition
                    && !scopes.readsChunk(node)
                    && isRandom(scopes, node)
                    && !isPerRow(scopes, node)) {
                throw RefusedException.ofStatement(
                        Reason.UNKNOWN_EFFECTS,
                        "the plain statement draws the random values of " + node.text() + " once, but each chunk would"
                                + " draw others. " + STORE_VALUES_ADVICE,
                        scopes.sql);
            }
        }
    }

    private boolean isRandom(Scopes scopes, Node node) throws SQLException {
        if (node instanceof TableSource.Table table) {
            TableId id = scopes.tableOf(table);
            return id != null
                    && ExpressionEffects.behind(catalog, scopes.sql.syntax, id).isRandom();
        }
        return ExpressionEffects.ofCalls(catalog, scopes.sql.of(node.text())).isRandom();
    }

    private static boolean isPerRow(Scopes scopes, Node node) throws SQLException {
        Query query = node instanceof Query own ? own : scopes.enclosing(node, Query.class);
        return query != null && scopes.isCorrelated(query);
    }

    /**
     * Refuses a delete whose {@code ON DELETE SET NULL} would fire update triggers for rows that a later chunk deletes.
     * The plain statement has deleted those rows by then. MySQL and MariaDB fire no triggers for foreign keys.
     */
    private void refuseTriggersOnSetNull() throws SQLException {
        TableId table = effects.table();
        boolean setsOwnColumnToNull = effects.writes().stream()
                .anyMatch(write -> write.cause().foreignKeys().size() == 1
                        && write.cause().statementEvent() == TriggerEvent.DELETE
                        && write.event() == TriggerEvent.UPDATE
                        && write.mayChange(table));
        List<Routine> triggers = effects.isPostgres() && setsOwnColumnToNull
                ? catalog.triggers(table.name(), TriggerEvent.UPDATE)
                : List.of();
        for (Routine trigger : triggers) {
            if (!effects.triggers().contains(trigger) || onlySetsColumns(trigger)) {
                continue;
            }
            throw new RefusedException(
                    Reason.READS_OWN_WRITES,
                    "a foreign key clears a column of " + table.displayName()
                            + " when rows are deleted, and the trigger "
                            + trigger.name()
                            + " would run for rows that a later chunk deletes. First set that column to NULL with --update");
        }
    }

    /** Whether a trigger leaves no trace once its row is deleted, as one that sets {@code updated_at} does. */
    private boolean onlySetsColumns(Routine trigger) throws SQLException {
        SqlTokenizer syntax = statements.get(0).scopes.sql.syntax;
        SqlCode body = SqlCode.ofBody(syntax, trigger.source());
        ExpressionEffects called = ExpressionEffects.ofRoutine(catalog, syntax, trigger);
        return trigger.kind() == Routine.Kind.BEFORE_ROW_TRIGGER
                && body != null
                && !body.raisesError()
                && called.isFreeOfSideEffects()
                && called.reads().isEmpty();
    }

    /**
     * Refuses a condition like {@code has_duplicate(id)}, whose function sees the changes of the statement that calls it.
     * The plain statement keeps the last of the duplicates, whereas a key list would contain all of them.
     */
    private void refuseFunctionsThatSeeEarlierRows() throws SQLException {
        for (ConditionTerm term : effects.terms()) {
            for (Expression expression : term.expression().descendants(Expression.class)) {
                for (Expression.Call call : expression.calls()) {
                    if (expression.names().stream()
                            .anyMatch(name -> call.arguments().contains(name.span()))) {
                        refuseReadOfChangedRows(call);
                    }
                }
            }
        }
    }

    private void refuseReadOfChangedRows(Expression.Call call) throws SQLException {
        Catalog.Name name = new Catalog.Name(
                Names.normalize(call.name().qualifier()),
                Names.normalize(call.name().last()));
        for (Routine function : catalog.routines(List.of(name))) {
            if (function.readsSnapshot() || function.source() == null) {
                continue;
            }
            for (ExpressionEffects.IndirectRead found : ExpressionEffects.ofRoutine(
                            catalog, call.span().source().syntax, function)
                    .reads()) {
                Read read = Read.of(found.table(), found.columns(), Purpose.CONDITION, Rows.ANY);
                if (found.table().sharesRowsWith(effects.table())
                        && effects.writes().stream()
                                .anyMatch(write -> write.isDirect() && effects.changesColumnOf(read, write))) {
                    throw new RefusedException(
                            Reason.UNKNOWN_EFFECTS,
                            function.name() + "() reads " + found.table().displayName()
                                    + ", and sees the rows that the plain"
                                    + " statement has changed so far, so the result would depend on the order of the rows."
                                    + " To change all rows that match now, "
                                    + (effects.isPostgres() ? "declare the function STABLE, or " : "")
                                    + "write its query as a subquery");
                }
            }
        }
    }
}
