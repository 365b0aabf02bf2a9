package dev.freno.change.plan.effects;

import dev.freno.change.catalog.TableId;
import dev.freno.change.syntax.Expression;
import java.util.List;
import java.util.stream.Stream;

/**
 * One of the terms that {@code AND} joins in the condition of a delete, update or move.
 *
 * @param ownRow what the term reads from the row that it tests
 * @param otherReads what its subqueries, views and functions read
 * @param indirect the effects of its functions and views
 * @param staysTrueAfterDeletes whether deleting rows cannot make the term false, as with a plain {@code NOT EXISTS}
 */
public record ConditionTerm(
        Expression expression,
        Read ownRow,
        List<Read> otherReads,
        List<ExpressionEffects> indirect,
        boolean staysTrueAfterDeletes) {

    public List<Read> allReads() {
        return Stream.concat(otherReads.stream(), Stream.of(ownRow)).toList();
    }

    public boolean readsOtherRows() {
        return !otherReads.isEmpty() || !expression.subqueries().isEmpty();
    }

    public boolean isRandom() {
        return indirect.stream().anyMatch(ExpressionEffects::isRandom);
    }

    /** Whether a subquery, view or function of the term may read a table. */
    public boolean mayRead(TableId table) {
        return otherReads.stream().anyMatch(read -> read.mayRead(table));
    }

    public List<ExpressionEffects.Unknown> unknowns() {
        return indirect.stream().flatMap(effects -> effects.unknowns().stream()).toList();
    }

    /** Whether the term's own text names each table and column that it reads. */
    public boolean readsOnlyWhatItNames() {
        return indirect.stream()
                .allMatch(effects ->
                        effects.unknowns().isEmpty() && effects.reads().isEmpty());
    }
}
