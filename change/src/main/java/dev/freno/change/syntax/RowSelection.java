package dev.freno.change.syntax;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** A {@code SELECT}, {@code DELETE} or {@code UPDATE}: a node that reads tables, and can have a {@code WHERE} clause. */
public sealed interface RowSelection extends Node permits QueryBody.Select, SqlStatement.Delete, SqlStatement.Update {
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
}
