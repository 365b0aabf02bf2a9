package dev.freno.client.change.plan;

import dev.freno.client.change.sql.ForeignKey;
import dev.freno.client.change.sql.Template;
import dev.freno.client.change.sql.Template.Use;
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
final class Correlation {
    private static final Set<String> AFTER_WHERE =
            Set.of("GROUP", "HAVING", "WINDOW", "ORDER", "LIMIT", "OFFSET", "FETCH", "FOR");

    private static final Set<String> AFTER_ON =
            Set.of("JOIN", "STRAIGHT_JOIN", "INNER", "LEFT", "CROSS", "NATURAL", "WHERE", "GROUP", "ORDER", "LIMIT");

    /** Keywords of set operations and outer joins. A subquery that contains one is not analysed. */
    private static final Set<String> NOT_UNDERSTOOD = Set.of("UNION", "EXCEPT", "INTERSECT", "RIGHT", "FULL");

    private static final Set<String> ACROSS_ROWS = Set.of("GROUP", "HAVING", "OVER", "LIMIT", "OFFSET", "FETCH");

    private final Template condition;

    /** The table names and aliases that refer to the row for which the condition is evaluated. */
    private final Set<String> rowNames = new HashSet<>();

    private final String outerName;

    /**
     * Prepares the analysis of one condition.
     *
     * @param outerName the alias of the job's table, or the table's name if it has no alias
     */
    Correlation(Template condition, String outerName) {
        this.condition = condition;
        this.outerName = SqlWords.name(outerName);
        if (condition.tables().stream().noneMatch(use -> alias(use).equals(this.outerName))) {
            rowNames.add(this.outerName);
        }
    }

    /**
     * Whether a subquery on the job's own table reads only the outer query's current row, by joining on the table's
     * key.
     */
    boolean isSameRow(Use use, List<String> key) {
        boolean isSame = isJoinedTo(use, key, key) || isSelectedFor(use, key, key);
        if (isSame
                && condition.tables().stream()
                                .filter(other -> alias(other).equals(alias(use)))
                                .count()
                        == 1) {
            rowNames.add(alias(use));
        }
        return isSame;
    }

    /**
     * Whether a subquery reads only the rows that refer to the tested row through a foreign key. The {@code IN} form
     * requires {@code CASCADE}: {@code SET NULL} would add a NULL to the list, and make {@code NOT IN} true for no row.
     */
    boolean readsOwnChildren(@Nullable Use use, @Nullable ForeignKey key) {
        return use != null
                && key != null
                && (isJoinedTo(use, key.columns(), key.parentColumns())
                        || (key.onDelete() == ForeignKey.Rule.CASCADE
                                && isSelectedFor(use, key.columns(), key.parentColumns())));
    }

    /**
     * Whether a subquery's {@code WHERE} or {@code ON} clause equates {@code columns} with the outer row's {@code
     * rowColumns}.
     */
    boolean isJoinedTo(Use use, List<String> columns, List<String> rowColumns) {
        if (has(use, NOT_UNDERSTOOD)) {
            return false;
        }
        List<String> demanded = new ArrayList<>(clause(use, use.query(), "WHERE", AFTER_WHERE));
        if (!has(use, Set.of("LEFT"))) {
            for (int on = find(use, use.query(), Set.of("ON")); on < end(use); on = find(use, on + 1, Set.of("ON"))) {
                demanded.addAll(clause(use, on, "ON", AFTER_ON));
            }
        } else if (condition.is(use.at() - 1, "JOIN")
                && find(use, use.at(), Set.of("ON")) < find(use, use.at(), AFTER_ON)) {
            demanded.addAll(clause(use, use.at(), "ON", AFTER_ON));
        }
        Set<String> equalities = demanded.stream().map(Correlation::compact).collect(Collectors.toSet());
        return IntStream.range(0, columns.size())
                .allMatch(i -> rowNames.stream()
                        .filter(row -> !row.equals(alias(use)))
                        .map(row -> row + "." + SqlWords.name(rowColumns.get(i)))
                        .anyMatch(outer -> spellings(use, columns.get(i)).stream()
                                .anyMatch(inner -> equalities.contains(inner + "=" + outer)
                                        || equalities.contains(outer + "=" + inner))));
    }

    /** Whether the condition is {@code rowColumns [NOT] IN (SELECT columns FROM table …)}. */
    boolean isSelectedFor(Use use, List<String> columns, List<String> rowColumns) {
        int open = condition.tokens.get(use.query()).group();
        boolean isOuterSide = !has(use, Set.of("LEFT")) || use.at() < find(use, use.query(), Set.of("LEFT"));
        if (open < 1
                || end(use) != condition.tokens.size() - 1
                || !isOuterSide
                || has(use, NOT_UNDERSTOOD)
                || has(use, ACROSS_ROWS)) {
            return false;
        }
        String start = compact(condition.text(0, find(use, use.query(), Set.of("FROM"))));
        return start.matches(
                "\\(?" + list(outerName, rowColumns) + "\\)?(not)?in\\(select(distinct)?" + list(alias(use), columns));
    }

    private static String list(String table, List<String> columns) {
        return columns.stream()
                .map(column -> "(" + Pattern.quote(table + ".") + ")?" + Pattern.quote(SqlWords.name(column)))
                .collect(Collectors.joining(","));
    }

    private List<String> spellings(Use use, String column) {
        return List.of(SqlWords.name(column), alias(use) + "." + SqlWords.name(column));
    }

    /** Returns a table's alias, or the table's name if the next word is a keyword instead of an alias. */
    private static String alias(Use use) {
        String next = use.next().toUpperCase(Locale.ROOT);
        boolean isKeyword = AFTER_ON.contains(next)
                || AFTER_WHERE.contains(next)
                || NOT_UNDERSTOOD.contains(next)
                || Set.of("ON", "USING", "USE", "FORCE", "IGNORE", "").contains(next);
        return SqlWords.name(isKeyword ? use.name() : use.next());
    }

    private static String compact(String sql) {
        return SqlWords.name(sql).replaceAll("\\s+", "");
    }

    private List<String> clause(Use use, int from, String keyword, Set<String> ends) {
        int start = find(use, from, Set.of(keyword));
        return Conjuncts.of(condition, start + 1, find(use, start + 1, ends));
    }

    private boolean has(Use use, Set<String> keywords) {
        return find(use, condition.tokens.get(use.query()).group(), keywords) < end(use);
    }

    /**
     * Returns the position of the next of these keywords in the subquery that reads a table, or else the subquery's
     * end.
     */
    private int find(Use use, int from, Set<String> keywords) {
        return Math.min(
                end(use), condition.find(from, condition.tokens.get(use.query()).group(), keywords));
    }

    /** Returns the position of the parenthesis that closes the subquery which reads a table. */
    private int end(Use use) {
        int group = condition.tokens.get(use.query()).group();
        int end = use.query();
        while (end < condition.tokens.size() && condition.tokens.get(end).group() >= group) {
            end++;
        }
        return end;
    }
}
