package dev.freno.change.syntax;

import java.util.ArrayList;
import java.util.List;

/**
 * An equality of two columns, such as {@code a.id = b.parent}, as far as the text shows it without the catalog. Each side
 * holds the unquoted parts of a column's name.
 */
public record ColumnEquality(List<String> left, List<String> right) {
    /**
     * Returns the equalities that hold in every result row to which an item contributes: those in the {@code WHERE}
     * clause, in inner joins, and in the item's own join. Each equality is returned in both directions.
     */
    public static List<ColumnEquality> findFor(RowSelection query, FromItem item) {
        SqlTemplate sql = query.span().source();
        List<Expression> terms = new ArrayList<>(query.whereTerms());
        List<ColumnEquality> found = new ArrayList<>();
        for (FromItem joined : query.fromItems()) {
            if (joined.isInnerJoined() || (joined.isLeftJoined() && joined.equals(item))) {
                Expression on = joined.on();
                terms.addAll(on == null ? List.of() : on.conjuncts());
                for (Name column : joined.qualifier().isEmpty() ? List.<Name>of() : joined.using()) {
                    addBothDirections(
                            found, List.of(sql.unquoteIdentifier(joined.qualifier()), column.last()), column.parts());
                }
            }
        }
        for (Expression term : terms) {
            List<String> left = sql.qualifiedNameAt(term.span().start());
            int sign = term.span().start() + 2 * left.size() - 1;
            List<String> right = sql.qualifiedNameAt(sign + 1);
            if (!left.isEmpty()
                    && sql.tokenEquals(sign, "=")
                    && !right.isEmpty()
                    && sign + 2 * right.size() == term.span().end()) {
                addBothDirections(found, left, right);
            }
        }
        return found;
    }

    private static void addBothDirections(List<ColumnEquality> found, List<String> left, List<String> right) {
        found.add(new ColumnEquality(left, right));
        found.add(new ColumnEquality(right, left));
    }

    /** Whether the left side is qualified by the name of an item. */
    public boolean startsAt(FromItem item) {
        return left.size() > 1 && item.isQualifiedBy(left.get(left.size() - 2));
    }
}
