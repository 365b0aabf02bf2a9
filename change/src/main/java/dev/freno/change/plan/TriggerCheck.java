package dev.freno.change.plan;

import dev.freno.change.sql.Catalog;
import dev.freno.change.sql.RefusedException;
import dev.freno.change.sql.RefusedException.Reason;
import dev.freno.change.sql.Routine;
import dev.freno.change.sql.SqlTokenizer;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/** Refuses the PostgreSQL rules and triggers whose result depends on how the rows are divided into statements. */
final class TriggerCheck {
    private final Catalog catalog;
    private final JobEffects effects;
    private final SqlTokenizer syntax;

    TriggerCheck(Catalog catalog, JobEffects effects, SqlTokenizer syntax) {
        this.catalog = catalog;
        this.effects = effects;
        this.syntax = syntax;
    }

    void check() throws SQLException {
        for (Routine trigger : effects.triggers()) {
            if (trigger.kind() == Routine.Kind.RULE && !actsOnEachRowAlone(trigger)) {
                throw new RefusedException(
                        Reason.NOT_LIMITED_TO_CHUNK,
                        "the rule " + trigger.name()
                                + " has a query, or an action that does not use OLD or NEW. It would"
                                + " run once for each chunk, and see the changes of earlier chunks. Replace the rule by a"
                                + " row-level trigger, or disable it during the job with ALTER TABLE … DISABLE RULE");
            }
            if (readsSettings() && changesSettings(trigger)) {
                throw new RefusedException(
                        Reason.READS_OWN_WRITES,
                        "the trigger " + trigger.name()
                                + " can change a setting, and the statement reads settings, so the"
                                + " result would depend on the order of the rows. Write the value instead of current_setting()");
            }
        }
    }

    /** A rule such as {@code DO ALSO INSERT INTO log VALUES (OLD.id)} does, and so does {@code DO INSTEAD NOTHING}. */
    private boolean actsOnEachRowAlone(Routine rule) {
        SqlCode action = SqlCode.ofSource(syntax, rule.source());
        if (action == null
                || action.words().contains("select")
                || action.words().contains("using")) {
            return false;
        }
        return action.changes().isEmpty()
                || action.words().contains("old")
                || action.words().contains("new");
    }

    private boolean readsSettings() {
        List<ExpressionEffects> called = new ArrayList<>(effects.indirect());
        effects.terms().forEach(term -> called.addAll(term.indirect()));
        return called.stream()
                .flatMap(expression -> expression.calledRoutines().stream())
                .anyMatch(routine -> routine.name().equals("current_setting"));
    }

    /** A routine without a source counts as changing settings, and so does any {@code SET} that is not part of an {@code UPDATE}. */
    private boolean changesSettings(Routine trigger) throws SQLException {
        ExpressionEffects called = ExpressionEffects.ofRoutine(catalog, syntax, trigger);
        if (!called.unknowns().isEmpty()) {
            return true;
        }
        for (Routine routine : called.calledRoutines()) {
            SqlCode body = SqlCode.ofSource(syntax, routine.source());
            if (routine.name().equals("set_config") || (body != null && hasSetStatement(body))) {
                return true;
            }
        }
        return false;
    }

    private static boolean hasSetStatement(SqlCode body) {
        for (int i = 0; i < body.sql().tokens.size(); i++) {
            int previous = i - 1;
            if ((body.sql().tokenEquals(i, "SET") || body.sql().tokenEquals(i, "RESET"))
                    && (i == 0
                            || List.of(";", "BEGIN", "THEN", "ELSE", "LOOP").stream()
                                    .anyMatch(word -> body.sql().tokenEquals(previous, word)))) {
                return true;
            }
        }
        return false;
    }
}
