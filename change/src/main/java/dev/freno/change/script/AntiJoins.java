package dev.freno.change.script;

import dev.freno.change.sql.SqlTemplate;
import dev.freno.change.syntax.ParsedQuery;
import dev.freno.change.syntax.ParsedQuery.FromItem;
import dev.freno.change.syntax.ParsedQuery.TokenRange;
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
            ParsedQuery query, FromItem source, List<String> key, List<String> dateColumns) {
        SqlTemplate sql = query.sql;
        if (!sql.tokenEquals(source.end(), "ON")
                || query.sources.stream()
                        .anyMatch(other ->
                                other.join() == ParsedQuery.JoinType.OTHER || sql.tokenEquals(other.end(), "USING"))) {
            return null;
        }
        List<String> neverNull =
                new ArrayList<>(key.stream().map(sql::unquoteIdentifier).toList());
        query.columnEqualities(source).stream()
                .map(ParsedQuery.ColumnEquality::left)
                .filter(name -> name.size() == 2 && query.isTableNameOrAlias(name.get(0), source))
                .forEach(name -> neverNull.add(name.get(1)));
        for (TokenRange part : query.conjuncts(query.where + 1, query.tail)) {
            List<String> name = sql.qualifiedNameAt(part.start());
            boolean demandsNoRow = name.size() == 2
                    && sql.normalizedTokens(part.start() + 3, part.end()).equals(List.of("IS", "NULL"))
                    && neverNull.stream().anyMatch(column -> query.refersToColumn(name, source, column))
                    && dateColumns.stream()
                            .noneMatch(column -> query.refersToColumn(name, source, sql.unquoteIdentifier(column)));
            boolean isUsedElsewhere = IntStream.range(0, sql.tokens.size())
                    .filter(i -> i != part.start() && (i < source.start() || i >= source.conditionEnd()))
                    .anyMatch(i -> sql.tokenEquals(i + 1, ".")
                            && !sql.qualifiedNameAt(i).isEmpty()
                            && query.isTableNameOrAlias(sql.qualifiedNameAt(i).get(0), source));
            if (demandsNoRow && !isUsedElsewhere) {
                String absence = "NOT EXISTS (SELECT 1 FROM " + sql.textOfTokenRange(source.start(), source.end())
                        + " WHERE " + sql.textOfTokenRange(source.end() + 1, source.conditionEnd()) + ")";
                SqlTemplate withAbsence = sql.of(sql.replaceTokens(part.start(), part.end(), absence));
                return sql.of(withAbsence.replaceTokens(source.joinStart(), source.conditionEnd(), ""));
            }
        }
        return null;
    }
}
