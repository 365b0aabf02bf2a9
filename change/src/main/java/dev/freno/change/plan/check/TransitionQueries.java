package dev.freno.change.plan.check;

import static dev.freno.change.plan.check.EmbeddedAssignment.nameAt;

import dev.freno.change.syntax.SqlTemplate;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * The queries of transition tables in one statement of a trigger. A transition table has only the rows of one chunk, so a
 * query must treat each of its rows alone.
 *
 * @param tables the lower-case names of the trigger's transition tables
 * @param key the key of the chunked table
 */
record TransitionQueries(SqlTemplate sql, List<String> tables, List<String> key) {
    private static final Set<String> SET_OPERATORS = Set.of("UNION", "INTERSECT", "EXCEPT");

    /**
     * Whether the statement reads each changed row. {@code WHERE id IN (SELECT customer_id FROM gone)} does not: it holds once
     * for all rows of a customer, but in each chunk that has one of them.
     */
    boolean readsEachRow() {
        return findSources().anyMatch(source -> !isInFilter(source) || identifiesRows(source));
    }

    /** Whether a set operator merges equal values of several rows, or adds a row that comes from no transition table. */
    boolean mergesOrAddsRows() {
        for (int select = 0; select < sql.tokens.size(); select++) {
            int operator = findOperatorBefore(select);
            if (sql.isKeyword(select, Set.of("SELECT", "VALUES")) && operator >= 0 && !isInFilter(operator)) {
                boolean isUnion = sql.tokenEquals(operator, "UNION");
                boolean keepsDuplicates = isUnion && sql.tokenEquals(operator + 1, "ALL");
                int group = sql.tokens.get(operator).group();
                if (!hasChangedRows(group + 1, operator, keepsDuplicates)
                        || (isUnion && !hasChangedRows(operator, findEndOfOperand(operator), keepsDuplicates))) {
                    return true;
                }
            }
        }
        return false;
    }

    /** Whether the transition table at a token is joined with itself, or searched for a row that another chunk can have. */
    boolean needsOtherChunks(int token) {
        return isSource(token) && (isJoinedWithItself(token) || isSubtracted(token) || isInAntiJoin(token));
    }

    private boolean isJoinedWithItself(int source) {
        int query = sql.enclosingQueryStart(source);
        int joining = isInFilter(source)
                ? sql.enclosingQueryStart(sql.tokens.get(query).group())
                : query;
        return findSources()
                .filter(other -> other != source && nameAt(sql, other).equals(nameAt(sql, source)))
                .map(sql::enclosingQueryStart)
                .anyMatch(other -> other == query || other == joining);
    }

    /** In contrast, {@code SELECT * FROM became EXCEPT SELECT * FROM was} compares each row with itself. */
    private boolean isSubtracted(int source) {
        int operator = findOperatorBefore(sql.enclosingQueryStart(source));
        return sql.tokenEquals(operator, "EXCEPT")
                && !(identifiesRows(source)
                        && hasChangedRows(sql.tokens.get(operator).group() + 1, operator, false));
    }

    /** Finds {@code LEFT JOIN gone … WHERE gone.id IS NULL}, unless the query begins with the other transition table. */
    private boolean isInAntiJoin(int source) {
        for (int joined = source; joined >= 0; joined = sql.tokens.get(joined).group()) {
            if (sql.tokenEquals(joined - 1, "JOIN") && sql.isKeyword(joined - 2, Set.of("LEFT", "FULL", "OUTER"))) {
                int where = sql.findKeyword(joined, sql.tokens.get(joined).group(), Set.of("WHERE"));
                return !hasChangedRows(sql.enclosingQueryStart(joined), joined, true)
                        && IntStream.range(where, findEndOfOperand(joined))
                                .anyMatch(i -> sql.tokenEquals(i, "IS") && sql.tokenEquals(i + 1, "NULL"));
            }
        }
        return false;
    }

    private boolean hasChangedRows(int from, int to, boolean mayLackKey) {
        return findSources()
                .anyMatch(source -> from <= source && source < to && (mayLackKey || identifiesRows(source)));
    }

    /** Whether the query of a transition table selects the key or all columns, or after {@code EXISTS} tests the key. */
    private boolean identifiesRows(int source) {
        int query = sql.enclosingQueryStart(source);
        boolean isTest = sql.tokenEquals(query - 2, "EXISTS");
        int start = isTest ? source : query;
        int end = isTest
                ? findEndOfOperand(source)
                : sql.findKeyword(query, sql.tokens.get(source).group(), Set.of("FROM"));
        List<String> aliases =
                List.of(nameAt(sql, source), nameAt(sql, sql.tokenEquals(source + 1, "AS") ? source + 2 : source + 1));
        List<String> columns = IntStream.range(start, end)
                .filter(i -> sql.tokens.get(i).group() == sql.tokens.get(source).group())
                .filter(i -> !sql.isQualified(i) || aliases.contains(nameAt(sql, i - 2)))
                .mapToObj(i -> isStar(i) ? "*" : nameAt(sql, i))
                .toList();
        return columns.contains("*")
                || (!key.isEmpty() && key.stream().allMatch(column -> columns.contains(nameAt(sql.of(column), 0))));
    }

    private boolean isStar(int token) {
        return sql.tokenEquals(token, "*")
                && (sql.tokenEquals(token + 1, ",") || sql.isKeyword(token + 1, Set.of("FROM")));
    }

    private IntStream findSources() {
        return IntStream.range(0, sql.tokens.size()).filter(this::isSource);
    }

    private boolean isSource(int token) {
        int query = sql.enclosingQueryStart(token);
        return query >= 0
                && tables.contains(nameAt(sql, token))
                && !sql.isQualifier(token)
                && (sql.isKeyword(token - 1, Set.of("FROM", "JOIN", "USING"))
                        || (sql.tokenEquals(token - 1, "(") && sql.isKeyword(token - 2, Set.of("FROM")))
                        || (sql.tokenEquals(token - 1, ",")
                                && sql.tokens.get(token).group()
                                        == sql.tokens.get(query).group()));
    }

    private boolean isInFilter(int token) {
        return sql.isKeyword(sql.tokens.get(token).group() - 1, Set.of("IN", "ANY", "EXISTS"));
    }

    /** Returns the set operator whose right operand begins at a token; -1 if there is none. */
    private int findOperatorBefore(int query) {
        int before = query - 1;
        while (sql.tokenEquals(before, "(") || sql.isKeyword(before, Set.of("ALL", "DISTINCT"))) {
            before--;
        }
        return sql.isKeyword(before, SET_OPERATORS) ? before : -1;
    }

    private int findEndOfOperand(int token) {
        int group = sql.tokens.get(token).group();
        int end = group < 0 ? sql.tokens.size() : sql.findClosingParenthesis(group);
        return Math.min(end, sql.findKeyword(token + 1, group, SET_OPERATORS));
    }
}
