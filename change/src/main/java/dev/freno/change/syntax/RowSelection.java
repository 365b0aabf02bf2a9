package dev.freno.change.syntax;

import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A {@code SELECT}, {@code DELETE} or {@code UPDATE}: a node that reads tables, and can have a {@code WHERE} clause. */
public sealed interface RowSelection extends Node permits QueryBody.Select, RowChange {
    /**
     * Returns the tables and joins that commas separate. In a {@code DELETE} or {@code UPDATE} of PostgreSQL, the
     * changed table is first, and the items of {@code USING} or {@code FROM} follow.
     */
    List<TableSource> from();

    @Nullable Expression where();

    /** Returns the tables, derived tables and functions of {@link #from} from left to right, with joins taken apart. */
    default List<TableSource.Factor> factors() {
        return from().stream()
                .flatMap(source -> source.descendantsOutsideOfSubqueries(TableSource.Factor.class).stream())
                .toList();
    }

    /** Returns whether an outer join can fill the columns of one of the {@link #factors} with {@code NULL}. */
    default boolean isOnNullableSide(TableSource factor) {
        return from().stream()
                .flatMap(source -> source.descendantsOutsideOfSubqueries(TableSource.Join.class).stream())
                .anyMatch(join -> switch (join.type()) {
                    case INNER -> false;
                    case LEFT -> join.right().span().contains(factor.span());
                    case RIGHT -> join.left().span().contains(factor.span());
                    case FULL -> join.span().contains(factor.span());
                });
    }

    /** Returns the items of {@link #from} from left to right, each with its join. */
    default List<FromItem> fromItems() {
        return from().stream().flatMap(chain -> FromItem.listOf(chain).stream()).toList();
    }

    /** Returns the tables and joins as text that can follow {@code FROM} in a {@code SELECT}. */
    default String fromText() {
        return from().stream().map(Node::text).collect(Collectors.joining(", "));
    }

    /** Returns the text of the condition; empty without {@code WHERE}. */
    default String whereText() {
        Expression where = where();
        return where == null ? "" : where.text();
    }

    /** Returns the terms of the condition that {@code AND} joins; none without {@code WHERE}. */
    default List<Expression> whereTerms() {
        Expression where = where();
        return where == null ? List.of() : where.conjuncts();
    }

    /** Returns the token index of the keyword {@code SELECT}, {@code DELETE} or {@code UPDATE}. */
    default int verbIndex() {
        With with = this instanceof RowChange change ? change.with() : null;
        return with == null ? span().start() : with.span().end();
    }

    /** Returns the range of the {@code WHERE} clause with its keyword, or the empty range where that clause would be. */
    default Span whereClause() {
        Expression where = where();
        if (where != null) {
            return new Span(
                    span().source(), where.span().start() - 1, where.span().end());
        }
        List<? extends Node> leading = this instanceof SqlStatement.Update update
                ? update.assignments()
                : this instanceof QueryBody.Select select ? select.items() : List.of();
        int end = Stream.concat(leading.stream(), from().stream())
                .mapToInt(part -> part.span().end())
                .max()
                .orElse(span().end());
        return new Span(span().source(), end, end);
    }

    /** Returns the whole statement, with a condition added to this query's {@code WHERE} clause by {@code AND}. */
    default SqlTemplate withCondition(String added) {
        String before = where() == null ? "" : "(" + whereText() + ") AND ";
        return span().source().of(whereClause().replaceWith("WHERE " + before + added));
    }

    /** Returns the whole statement, with the {@code {chunk}} of an item added to this query's {@code WHERE} clause. */
    default SqlTemplate withChunkOf(FromItem item) {
        return withCondition(item.qualifier() + "." + SqlTemplate.CHUNK);
    }
}
