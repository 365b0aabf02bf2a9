package dev.freno.change.plan.effects;

import dev.freno.change.syntax.Expression;
import dev.freno.change.syntax.Expression.Call;
import dev.freno.change.syntax.Name;
import dev.freno.change.syntax.SqlStatement.Assignment;
import dev.freno.change.syntax.SqlTemplate;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An assignment that gives unused numbers to the rows that have none: {@code SET n = nextval('s') WHERE n IS NULL}. The
 * plain statement draws one number for each row, in no defined order, and so do the chunks.
 *
 * @param call the call that draws the number
 * @param rest the new value without that call, such as {@code 'INV-' || NULL}
 */
record SequenceBackfill(SqlTemplate call, SqlTemplate rest) {
    /** Examines an assignment of a statement without subqueries; returns null if it is no such backfill. */
    static @Nullable SequenceBackfill of(Assignment assignment, List<ConditionTerm> terms) {
        Expression value = assignment.value();
        Call call = value.calls().stream()
                .filter(candidate -> candidate.isNamed("nextval"))
                .findFirst()
                .orElse(null);
        if (call == null
                || assignment.columns().size() > 1
                || !assignment.subscripts().isEmpty()
                || value.part(call.span().start(), call.span().end()).calls().size() > 1
                || terms.stream().anyMatch(ConditionTerm::readsOtherRows)
                || terms.stream()
                        .noneMatch(term -> testsForNull(
                                term.expression(), assignment.columns().get(0)))) {
            return null;
        }
        SqlTemplate sql = value.span().source();
        int start = value.span().start();
        int end = value.span().end();
        String before = start < call.span().start()
                ? sql.textOfTokenRange(start, call.span().start())
                : "";
        String after =
                call.span().end() < end ? sql.textOfTokenRange(call.span().end(), end) : "";
        return new SequenceBackfill(sql.of(call.span().text()), sql.of(before + " NULL " + after));
    }

    private static boolean testsForNull(Expression term, Name column) {
        int is = term.span().end() - 2;
        SqlTemplate sql = term.span().source();
        Name tested =
                is > term.span().start() ? term.part(term.span().start(), is).asName() : null;
        return tested != null
                && Names.normalize(tested.last()).equals(Names.normalize(column.last()))
                && sql.tokenEquals(is, "IS")
                && sql.tokenEquals(is + 1, "NULL");
    }
}
