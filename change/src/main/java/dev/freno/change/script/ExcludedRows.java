package dev.freno.change.script;

import dev.freno.change.syntax.Expression;
import dev.freno.change.syntax.FromItem;
import dev.freno.change.syntax.Node;
import dev.freno.change.syntax.QueryBody.SetOperation;
import dev.freno.change.syntax.RowSelection;
import dev.freno.change.syntax.Span;
import dev.freno.change.syntax.SqlStatement;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.syntax.TableSource;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Finds out whether a statement reads a table in order to leave its rows out, as {@code id NOT IN (SELECT id FROM kept)}
 * does. A negation elsewhere, as in {@code id IN (SELECT id FROM old WHERE id IS NOT NULL)}, does not count.
 */
final class ExcludedRows {
    private ExcludedRows() {}

    /** Whether a negation, an outer join or {@code EXCEPT} applies to the table, or to a {@code WITH} query beside it. */
    static boolean mayExcludeRowsOf(SqlStatement statement, TableSource.Table table) {
        List<TableSource.Table> reads = statement.descendants(TableSource.Table.class).stream()
                .filter(read -> read.name().last().equalsIgnoreCase(table.name().last()))
                .toList();
        return !reads.isEmpty()
                && Stream.<Node>concat(reads.stream(), statement.descendants(TableSource.CteReference.class).stream())
                        .map(Node::span)
                        .anyMatch(read -> isNegated(statement, read)
                                || isOuterJoined(statement, read)
                                || isSubtracted(statement, read));
    }

    private static boolean isNegated(SqlStatement statement, Span read) {
        return statement.descendants(Expression.class).stream()
                .filter(expression -> expression.span().contains(read))
                .flatMap(expression -> expression.conjuncts().stream())
                .anyMatch(term -> term.span().contains(read) && hasNegation(term));
    }

    /** Finds {@code NOT IN}, {@code NOT EXISTS}, {@code IS NULL} and the like, outside of the term's subqueries. */
    private static boolean hasNegation(Expression term) {
        SqlTemplate sql = term.span().source();
        return IntStream.range(term.span().start(), term.span().end())
                .filter(i -> sql.isKeyword(i, Set.of("ALL", "FALSE"))
                        || (sql.tokenEquals(i, "NOT") && !sql.tokenEquals(i + 1, "NULL"))
                        || (sql.tokenEquals(i, "IS") && sql.tokenEquals(i + 1, "NULL")))
                .anyMatch(i -> term.subqueries().stream()
                        .noneMatch(query -> query.span().contains(i)));
    }

    private static boolean isOuterJoined(SqlStatement statement, Span read) {
        return statement.descendants(RowSelection.class).stream()
                .anyMatch(query -> query.factors().stream()
                        .anyMatch(factor -> factor.span().contains(read)
                                && query.isOnNullableSide(factor)
                                && !requiresRowOf(query, factor)));
    }

    /** {@code WHERE old.id IS NOT NULL} turns an outer join into an inner join. */
    private static boolean requiresRowOf(RowSelection query, TableSource factor) {
        SqlTemplate sql = query.span().source();
        return query.whereTerms().stream().map(Expression::span).anyMatch(term -> {
            List<String> name = sql.qualifiedNameAt(term.start());
            return name.size() == 2
                    && new FromItem(factor, null).isQualifiedBy(name.get(0))
                    && sql.normalizedTokens(term.start() + 3, term.end()).equals(List.of("IS", "NOT", "NULL"));
        });
    }

    private static boolean isSubtracted(SqlStatement statement, Span read) {
        return statement.descendants(SetOperation.class).stream()
                .anyMatch(chain -> chain.span().contains(read)
                        && !chain.operands().get(0).span().contains(read)
                        && chain.operators().stream().anyMatch(operator -> operator.startsWith("EXCEPT")));
    }
}
