package dev.freno.client.change.plan;

import dev.freno.client.change.sql.ForeignKey;
import dev.freno.client.change.sql.SqlTemplate;
import dev.freno.client.change.sql.SqlTemplate.TableReference;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Recognises subqueries that read only the rows which belong to the tested row, such as its own children:
 *
 * <pre>{@code
 * NOT EXISTS (SELECT 1 FROM orders o WHERE o.cart_id = carts.id)
 * id NOT IN (SELECT cart_id FROM orders)
 * }</pre>
 *
 * Deleting one cart with its orders cannot change such a condition for another cart, so the job needs no key list. A
 * form that is not recognised only costs a key list.
 */
final class CorrelatedSubqueries {
    private static final Set<String> KEYWORDS_AFTER_WHERE =
            Set.of("GROUP", "HAVING", "WINDOW", "ORDER", "LIMIT", "OFFSET", "FETCH", "FOR");

    private static final Set<String> KEYWORDS_AFTER_ON =
            Set.of("JOIN", "STRAIGHT_JOIN", "INNER", "LEFT", "CROSS", "NATURAL", "WHERE", "GROUP", "ORDER", "LIMIT");

    /** Keywords of set operations and outer joins. A subquery that contains one is not analysed. */
    private static final Set<String> UNSUPPORTED_KEYWORDS = Set.of("UNION", "EXCEPT", "INTERSECT", "RIGHT", "FULL");

    private static final Set<String> MULTI_ROW_KEYWORDS = Set.of("GROUP", "HAVING", "OVER", "LIMIT", "OFFSET", "FETCH");

    private final SqlTemplate condition;

    /** The table names and aliases that refer to the row for which the condition is evaluated. */
    private final Set<String> outerRowAliases = new HashSet<>();

    private final String outerName;

    /**
     * Prepares the analysis of one condition.
     *
     * @param outerName the alias of the job's table, or the table's name if it has no alias
     */
    CorrelatedSubqueries(SqlTemplate condition, String outerName) {
        this.condition = condition;
        this.outerName = SqlTextSearch.normalizeName(outerName);
        if (condition.tableReferences().stream().noneMatch(use -> alias(use).equals(this.outerName))) {
            outerRowAliases.add(this.outerName);
        }
    }

    /**
     * Whether a subquery on the job's own table reads only the outer query's current row, by joining on the table's
     * key.
     */
    boolean readsOnlyOuterRow(TableReference use, List<String> key) {
        boolean isSame = isJoinedToOuterRow(use, key, key) || isInSubqueryOnColumns(use, key, key);
        if (isSame
                && condition.tableReferences().stream()
                                .filter(other -> alias(other).equals(alias(use)))
                                .count()
                        == 1) {
            outerRowAliases.add(alias(use));
        }
        return isSame;
    }

    /**
     * Whether a subquery reads only the rows that refer to the tested row through a foreign key. The {@code IN} form
     * requires {@code CASCADE}: {@code SET NULL} would add a NULL to the list, and make {@code NOT IN} true for no row.
     */
    boolean readsChildrenOfOuterRow(@Nullable TableReference use, @Nullable ForeignKey key) {
        return use != null
                && key != null
                && (isJoinedToOuterRow(use, key.columns(), key.parentColumns())
                        || (key.onDelete() == ForeignKey.ReferentialAction.CASCADE
                                && isInSubqueryOnColumns(use, key.columns(), key.parentColumns())));
    }

    /**
     * Whether a subquery is correlated with the outer row by equalities on the given columns, as in {@code WHERE
     * orders.cart_id = carts.id}. The equalities can be in the {@code WHERE} or {@code ON} clause.
     */
    boolean isJoinedToOuterRow(TableReference use, List<String> columns, List<String> rowColumns) {
        if (subqueryHasKeyword(use, UNSUPPORTED_KEYWORDS)) {
            return false;
        }
        List<String> conjuncts =
                new ArrayList<>(conjunctsOfClause(use, use.enclosingQueryStart(), "WHERE", KEYWORDS_AFTER_WHERE));
        if (!subqueryHasKeyword(use, Set.of("LEFT"))) {
            for (int on = findKeywordInSubquery(use, use.enclosingQueryStart(), Set.of("ON"));
                    on < subqueryEnd(use);
                    on = findKeywordInSubquery(use, on + 1, Set.of("ON"))) {
                conjuncts.addAll(conjunctsOfClause(use, on, "ON", KEYWORDS_AFTER_ON));
            }
        } else if (condition.tokenEquals(use.at() - 1, "JOIN")
                && findKeywordInSubquery(use, use.at(), Set.of("ON"))
                        < findKeywordInSubquery(use, use.at(), KEYWORDS_AFTER_ON)) {
            conjuncts.addAll(conjunctsOfClause(use, use.at(), "ON", KEYWORDS_AFTER_ON));
        }
        Set<String> equalities =
                conjuncts.stream().map(CorrelatedSubqueries::normalizeSql).collect(Collectors.toSet());
        return IntStream.range(0, columns.size())
                .allMatch(i -> outerRowAliases.stream()
                        .filter(row -> !row.equals(alias(use)))
                        .map(row -> row + "." + SqlTextSearch.normalizeName(rowColumns.get(i)))
                        .anyMatch(outer -> plainAndQualifiedColumnName(use, columns.get(i)).stream()
                                .anyMatch(inner -> equalities.contains(inner + "=" + outer)
                                        || equalities.contains(outer + "=" + inner))));
    }

    /**
     * Whether the condition is an {@code IN} or {@code NOT IN} subquery on the given columns, such as {@code id NOT IN
     * (SELECT cart_id FROM orders)}.
     */
    boolean isInSubqueryOnColumns(TableReference use, List<String> columns, List<String> rowColumns) {
        int open = condition.tokens.get(use.enclosingQueryStart()).group();
        boolean isOuterSide = !subqueryHasKeyword(use, Set.of("LEFT"))
                || use.at() < findKeywordInSubquery(use, use.enclosingQueryStart(), Set.of("LEFT"));
        if (open < 1
                || subqueryEnd(use) != condition.tokens.size() - 1
                || !isOuterSide
                || subqueryHasKeyword(use, UNSUPPORTED_KEYWORDS)
                || subqueryHasKeyword(use, MULTI_ROW_KEYWORDS)) {
            return false;
        }
        String start = normalizeSql(
                condition.textOfTokenRange(0, findKeywordInSubquery(use, use.enclosingQueryStart(), Set.of("FROM"))));
        return start.matches("\\(?" + columnListPattern(outerName, rowColumns) + "\\)?(not)?in\\(select(distinct)?"
                + columnListPattern(alias(use), columns));
    }

    private static String columnListPattern(String table, List<String> columns) {
        return columns.stream()
                .map(column ->
                        "(" + Pattern.quote(table + ".") + ")?" + Pattern.quote(SqlTextSearch.normalizeName(column)))
                .collect(Collectors.joining(","));
    }

    private List<String> plainAndQualifiedColumnName(TableReference use, String column) {
        return List.of(SqlTextSearch.normalizeName(column), alias(use) + "." + SqlTextSearch.normalizeName(column));
    }

    /** Returns a table's alias, or the table's name if the next word is a keyword instead of an alias. */
    private static String alias(TableReference use) {
        String next = use.nextWord().toUpperCase(Locale.ROOT);
        boolean isKeyword = KEYWORDS_AFTER_ON.contains(next)
                || KEYWORDS_AFTER_WHERE.contains(next)
                || UNSUPPORTED_KEYWORDS.contains(next)
                || Set.of("ON", "USING", "USE", "FORCE", "IGNORE", "").contains(next);
        return SqlTextSearch.normalizeName(isKeyword ? use.name() : use.nextWord());
    }

    private static String normalizeSql(String sql) {
        return SqlTextSearch.normalizeName(sql).replaceAll("\\s+", "");
    }

    private List<String> conjunctsOfClause(TableReference use, int from, String keyword, Set<String> ends) {
        int start = findKeywordInSubquery(use, from, Set.of(keyword));
        return AndedConditions.of(condition, start + 1, findKeywordInSubquery(use, start + 1, ends));
    }

    private boolean subqueryHasKeyword(TableReference use, Set<String> keywords) {
        return findKeywordInSubquery(
                        use, condition.tokens.get(use.enclosingQueryStart()).group(), keywords)
                < subqueryEnd(use);
    }

    /**
     * Returns the position of the next of these keywords in the subquery that reads a table, or else the subquery's
     * end.
     */
    private int findKeywordInSubquery(TableReference use, int from, Set<String> keywords) {
        return Math.min(
                subqueryEnd(use),
                condition.findKeyword(
                        from, condition.tokens.get(use.enclosingQueryStart()).group(), keywords));
    }

    /** Returns the position of the parenthesis that closes the subquery which reads a table. */
    private int subqueryEnd(TableReference use) {
        int group = condition.tokens.get(use.enclosingQueryStart()).group();
        int end = use.enclosingQueryStart();
        while (end < condition.tokens.size() && condition.tokens.get(end).group() >= group) {
            end++;
        }
        return end;
    }
}
