package dev.freno.change.plan.check;

import dev.freno.change.catalog.Catalog;
import dev.freno.change.catalog.Catalog.TriggerEvent;
import dev.freno.change.catalog.Routine;
import dev.freno.change.plan.effects.ExpressionEffects;
import dev.freno.change.plan.effects.JobEffects;
import dev.freno.change.plan.effects.Read;
import dev.freno.change.plan.effects.SqlCode;
import dev.freno.change.plan.effects.TriggerRow;
import dev.freno.change.plan.effects.Write;
import dev.freno.change.sql.RefusedException;
import dev.freno.change.sql.RefusedException.Reason;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.syntax.SqlTokenizer;
import java.sql.SQLException;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;

/** Refuses the PostgreSQL rules and triggers whose result depends on how the rows are divided into statements. */
final class TriggerCheck {
    private static final Set<String> WORDS_THAT_CAN_SKIP_AN_INSERT =
            Set.of("FOUND", "ROW_COUNT", "EXISTS", "ELSE", "EXCEPTION", "CONFLICT", "MERGE");

    private final Catalog catalog;
    private final JobEffects effects;
    private final SqlTokenizer syntax;

    private final List<String> key;

    TriggerCheck(Catalog catalog, JobEffects effects, SqlTokenizer syntax, List<String> key) {
        this.key = key;
        this.catalog = catalog;
        this.effects = effects;
        this.syntax = syntax;
    }

    void check() throws SQLException {
        refuseSkippedDeleteTriggers();
        AddingTriggerCheck additions = new AddingTriggerCheck(catalog, effects, syntax, key);
        for (Routine trigger : effects.triggers()) {
            if (trigger.kind() == Routine.Kind.RULE && !actsOnEachRowAlone(trigger)) {
                throw new RefusedException(
                        Reason.NOT_LIMITED_TO_CHUNK,
                        "the rule " + trigger.name()
                                + " has a query, or an action that is not limited to one OLD or NEW row. It would"
                                + " run once for each chunk, and see the changes of earlier chunks. Replace the rule by a"
                                + " row-level trigger. If you do not want its action for these rows, you can instead disable it during the job"
                                + " with ALTER TABLE … DISABLE RULE");
            }
            if (syntax.isPostgres
                    && trigger.kind() == Routine.Kind.OTHER_TRIGGER
                    && insertsTotalsOfChangedRows(trigger)) {
                throw new RefusedException(
                        Reason.NEEDS_ALL_ROWS,
                        "the trigger " + trigger.name() + " inserts totals of "
                                + effects.table().displayName()
                                + ". With the plain statement it runs when all rows are changed, but in chunks it would"
                                + " record intermediate totals");
            }
            if (syntax.isPostgres && trigger.kind() == Routine.Kind.OTHER_TRIGGER) {
                additions.check(trigger);
                Set<String> dynamicWriters =
                        new DynamicTriggerCheck(catalog, effects, syntax, additions).check(trigger);
                new OverwritingTriggerCheck(catalog, effects, syntax, additions, trigger, dynamicWriters).check();
            }
        }
        if (syntax.isPostgres) {
            new TriggerRelayCheck(catalog, effects, syntax, additions).check();
        }
    }

    /**
     * The plain {@code DELETE} fires a trigger for each matching row. In chunks, a trigger or a cascade can delete such a row
     * ahead of its chunk, and a trigger that tests {@code pg_trigger_depth()} may then do nothing for that row.
     */
    private void refuseSkippedDeleteTriggers() throws SQLException {
        List<Write> deletes = effects.writes().stream()
                .filter(write -> write.event() == TriggerEvent.DELETE && write.mayChange(effects.table()))
                .toList();
        Write further = deletes.stream()
                .filter(write -> !write.isDirect() && !write.cause().staysInRow())
                .findFirst()
                .orElse(null);
        if (further == null || deletes.stream().noneMatch(Write::isDirect)) {
            return;
        }
        for (Routine trigger : effects.triggers()) {
            if (trigger.firing().hasRecursionGuard()
                    && catalog.triggers(effects.table().name(), TriggerEvent.DELETE)
                            .contains(trigger)) {
                throw new RefusedException(
                        Reason.READS_OWN_WRITES,
                        further.cause().describe() + " can delete rows of "
                                + effects.table().displayName()
                                + " ahead of their chunk, and the trigger " + trigger.name()
                                + " tests pg_trigger_depth(), so it may skip rows for which the plain statement runs it");
            }
        }
    }

    /** A total that a trigger keeps up to date with an {@code UPDATE} or an upsert is right after the last chunk. */
    private boolean insertsTotalsOfChangedRows(Routine trigger) throws SQLException {
        for (Routine routine :
                ExpressionEffects.ofRoutine(catalog, syntax, trigger).writingRoutines()) {
            SqlCode body = SqlCode.ofSource(syntax, routine.source());
            if (body == null || replacesInsertedRows(body)) {
                continue;
            }
            for (EmbeddedQuery query : EmbeddedQuery.findAll(body, effects.table())) {
                Read read = Read.of(effects.table(), query.code().words(), Read.Purpose.VALUE, Read.Rows.ANY);
                if (query.isInPlainInsert()
                        && !query.findAggregates(catalog).isEmpty()
                        && effects.writes().stream()
                                .anyMatch(write -> write.isDirect() && effects.changesColumnOf(read, write))) {
                    return true;
                }
            }
        }
        return false;
    }

    /** Whether a body also deletes from each table into which it inserts, or can update it instead, as it does for a summary. */
    static boolean replacesInsertedRows(SqlCode body) {
        List<SqlCode.Change> changes = body.changes();
        boolean canSkipInsert = body.sql().containsKeyword(WORDS_THAT_CAN_SKIP_AN_INSERT);
        return changes.stream()
                .filter(insert -> insert.event() == TriggerEvent.INSERT)
                .allMatch(insert -> changes.stream()
                        .filter(other -> other.table().equals(insert.table()))
                        .anyMatch(other -> other.event() == TriggerEvent.DELETE
                                || (other.event() == TriggerEvent.UPDATE && canSkipInsert)));
    }

    /** A rule such as {@code DO ALSO INSERT INTO log VALUES (OLD.id)} does, and so does {@code DO INSTEAD NOTHING}. */
    private boolean actsOnEachRowAlone(Routine rule) throws SQLException {
        SqlCode code = SqlCode.ofSource(syntax, rule.source());
        if (code == null || code.words().contains("select") || code.words().contains("using")) {
            return false;
        }
        SqlTemplate sql = code.sql();
        for (int verb = 0; verb < sql.tokens.size(); verb++) {
            if (sql.isKeyword(verb, Set.of("INSERT", "UPDATE", "DELETE")) && !sql.tokenEquals(verb + 1, "SET")) {
                int end = verb;
                while (end < sql.tokens.size()
                        && !sql.tokenEquals(end, ";")
                        && sql.tokens.get(end).group() >= sql.tokens.get(verb).group()) {
                    end++;
                }
                if (!actsOnEachRowAlone(rule, sql.of(sql.textOfTokenRange(verb, end)))) {
                    return false;
                }
            }
        }
        return true;
    }

    /**
     * The {@code UPDATE} of a rule changes a row once for each statement, however many rows lead to it. So that row must
     * belong to one key of the job's table, or get the same values each time.
     */
    private boolean actsOnEachRowAlone(Routine rule, SqlTemplate action) throws SQLException {
        Set<String> used = TriggerRow.findColumnsUsed(action);
        if (used != null && used.isEmpty()) {
            return false;
        }
        if (!action.tokenEquals(0, "UPDATE")) {
            return true;
        }
        // pg_get_ruledef writes the table before each column that is read.
        boolean assignsConstants = IntStream.range(action.findKeyword(0, "SET"), action.findKeyword(0, "WHERE"))
                .noneMatch(i -> action.tokenEquals(i, ".") || action.tokenEquals(i, "FROM"));
        boolean isOfChunkedTable = false;
        for (TriggerEvent event : TriggerEvent.values()) {
            isOfChunkedTable |= catalog.triggers(effects.table().name(), event).contains(rule);
        }
        return assignsConstants
                || (isOfChunkedTable
                        && !key.isEmpty()
                        && TriggerRow.findComparisons(action).keySet().containsAll(key));
    }
}
