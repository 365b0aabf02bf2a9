package dev.freno.change.script;

import dev.freno.change.syntax.ColumnEquality;
import dev.freno.change.syntax.Expression;
import dev.freno.change.syntax.FromItem;
import dev.freno.change.syntax.RowChange;
import dev.freno.change.syntax.Span;
import dev.freno.change.syntax.SqlTemplate;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Rewrites the anti-join {@code LEFT JOIN … IS NULL} as {@code NOT EXISTS}. */
final class AntiJoins {
    private AntiJoins() {}

    /**
     * Rewrites {@code LEFT JOIN p ON … WHERE p.id IS NULL} as {@code WHERE NOT EXISTS (SELECT 1 FROM p WHERE …)}.
     *
     * <p>The tested column must be NULL only if the join has found no row. That holds for a column of the key, and for a
     * column that the join compares with {@code =}.
     *
     * @param key the quoted key columns of the joined table, which are never NULL
     * @param dateColumns the columns for which {@code IS NULL} can also be true in a row that exists: MySQL and MariaDB
     *     take {@code '0000-00-00'} for NULL in a date column that is {@code NOT NULL}
     * @return null if the join is no anti-join, or if the statement uses the joined table elsewhere
     */
    static @Nullable SqlTemplate rewriteLeftJoin(
            RowChange change, FromItem joined, List<String> key, List<String> dateColumns) {
        SqlTemplate sql = change.span().source();
        Expression on = joined.on();
        if (on == null || !change.fromItems().stream().allMatch(FromItem::hasSimpleJoin)) {
            return null;
        }
        List<String> neverNull =
                new ArrayList<>(key.stream().map(sql::unquoteIdentifier).toList());
        ColumnEquality.findFor(change, joined).stream()
                .filter(equality -> equality.left().size() == 2 && equality.startsAt(joined))
                .forEach(equality -> neverNull.add(equality.left().get(1)));
        for (Expression term : change.whereTerms()) {
            Span test = term.span();
            List<String> name = sql.qualifiedNameAt(test.start());
            boolean demandsNoRow = name.size() == 2
                    && sql.normalizedTokens(test.start() + 3, test.end()).equals(List.of("IS", "NULL"))
                    && neverNull.stream().anyMatch(column -> joined.isColumn(name, column))
                    && dateColumns.stream().noneMatch(column -> joined.isColumn(name, sql.unquoteIdentifier(column)));
            if (demandsNoRow && !isUsedElsewhere(joined, test)) {
                String absence = "NOT EXISTS (SELECT 1 FROM " + joined.source().text() + " WHERE " + on.text() + ")";
                Span join = joined.spanWithJoin();
                return sql.of(sql.of(test.replaceWith(absence)).replaceTokens(join.start(), join.end(), ""));
            }
        }
        return null;
    }

    /** Whether the name of a joined table qualifies a column outside of its join and of the test for NULL. */
    private static boolean isUsedElsewhere(FromItem joined, Span test) {
        SqlTemplate sql = test.source();
        return IntStream.range(0, sql.tokens.size())
                .filter(i -> i != test.start() && !joined.spanWithJoin().contains(i) && sql.isQualifier(i))
                .mapToObj(sql::qualifiedNameAt)
                .anyMatch(name -> !name.isEmpty() && joined.isQualifiedBy(name.get(0)));
    }
}
