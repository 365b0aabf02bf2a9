package dev.freno.change.plan.check;

import static dev.freno.change.plan.check.EmbeddedAssignment.nameAt;

import dev.freno.change.syntax.SqlTemplate;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The queries of transition tables in one statement of a trigger. A transition table has only the rows of one chunk, so a
 * query must treat each of its rows alone.
 *
 * @param tables the lower-case names of the trigger's transition tables, and of the {@code WITH} queries that read them
 * @param key the key of the chunked table
 */
record TransitionQueries(SqlTemplate sql, List<String> tables, List<String> key) {
    private static final Set<String> SET_OPERATORS = Set.of("UNION", "INTERSECT", "EXCEPT");

    static TransitionQueries of(SqlTemplate sql, List<String> transitionTables, List<String> key) {
        TransitionQueries queries = new TransitionQueries(sql, transitionTables, key);
        for (int open = 0; open < sql.tokens.size(); open++) {
            String name = queries.findNameOfWithQuery(open);
            if (!name.isEmpty() && queries.hasChangedRows(open, sql.findClosingParenthesis(open), true)) {
                List<String> tables =
                        Stream.concat(queries.tables.stream(), Stream.of(name)).toList();
                queries = new TransitionQueries(sql, tables, key);
            }
        }
        return queries;
    }

    /** Returns the name of the {@code WITH} query whose {@code SELECT} stands in a parenthesis; otherwise an empty text. */
    private String findNameOfWithQuery(int open) {
        boolean isWithQuery =
                sql.tokenEquals(open - 1, "AS") && sql.tokenEquals(open, "(") && sql.tokenEquals(open + 1, "SELECT");
        return isWithQuery && open >= 2 ? nameAt(sql, open - 2) : "";
    }

    /**
     * Whether the statement reads each changed row. {@code WHERE id IN (SELECT customer_id FROM gone)} does not: it holds once
     * for all rows of a customer, but in each chunk that has one of them.
     */
    boolean readsEachRow() {
        return findSources()
                .filter(source ->
                        findNameOfWithQuery(sql.tokens.get(source).group()).isEmpty())
                .anyMatch(source -> !isInFilter(source) || identifiesRows(source));
    }

    /** Whether a set operator merges equal values of several rows, or a row can come from no transition table. */
    boolean mergesOrAddsRows() {
        for (int select = 0; select < sql.tokens.size(); select++) {
            int operator = findOperatorBefore(select);
            if (sql.isKeyword(select, Set.of("SELECT", "VALUES"))
                    && operator >= 0
                    && !isInFilter(operator)
                    && !sql.tokenEquals(sql.tokens.get(operator).group() - 1, "LATERAL")) {
                boolean isUnion = sql.tokenEquals(operator, "UNION");
                boolean keepsDuplicates = isUnion && sql.tokenEquals(operator + 1, "ALL");
                int group = sql.tokens.get(operator).group();
                if (!hasChangedRows(group + 1, operator, keepsDuplicates)
                        || (isUnion && !hasChangedRows(operator, findEndOfOperand(operator), keepsDuplicates))) {
                    return true;
                }
            }
        }
        return findSources().anyMatch(source -> findOuterJoin(source) >= 0);
    }

    /** Whether a transition table is joined with itself, or searched for a row that another chunk can have. */
    boolean needsOtherChunks() {
        return findSources()
                .anyMatch(source -> isJoinedWithItself(source) || isSubtracted(source) || isInAntiJoin(source));
    }

    private boolean isJoinedWithItself(int source) {
        int query = sql.enclosingQueryStart(source);
        int open = sql.tokens.get(source).group();
        int joining = isInFilter(source) || sql.tokenEquals(open - 1, "JOIN") ? sql.enclosingQueryStart(open) : query;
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

    /** Finds {@code LEFT JOIN gone … WHERE gone.id IS NULL}. */
    private boolean isInAntiJoin(int source) {
        int join = findOuterJoin(source);
        return join >= 0
                && IntStream.range(
                                sql.findKeyword(join, sql.tokens.get(join).group(), Set.of("WHERE")),
                                findEndOfOperand(join))
                        .anyMatch(i -> sql.tokenEquals(i, "ISNULL")
                                || (sql.tokenEquals(i, "IS") && sql.tokenEquals(i + 1, "NULL")));
    }

    /** Returns the outer {@code JOIN} that adds a transition table to the rows of ordinary tables; -1 if there is none. */
    private int findOuterJoin(int source) {
        for (int joined = source; joined >= 0; joined = sql.tokens.get(joined).group()) {
            if (sql.tokenEquals(joined - 1, "JOIN") && sql.isKeyword(joined - 2, Set.of("LEFT", "FULL", "OUTER"))) {
                return hasChangedRows(sql.enclosingQueryStart(joined), joined, true) ? -1 : joined - 1;
            }
        }
        int right = sql.findKeyword(source, sql.tokens.get(source).group(), Set.of("RIGHT"));
        int end = findEndOfOperand(source);
        return right < end && !sql.tokenEquals(right + 1, "(") && !hasChangedRows(right, end, true) ? right : -1;
    }

    private boolean hasChangedRows(int from, int to, boolean mayLackKey) {
        return findSources()
                .anyMatch(source -> from <= source && source < to && (mayLackKey || identifiesRows(source)));
    }

    /** Whether the query of a transition table selects the key or all columns, or after {@code EXISTS} tests the key. */
    private boolean identifiesRows(int source) {
        if (sql.tokenEquals(source - 1, "TABLE")) {
            return true;
        }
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
                .filter(i -> isTest ? isComparedForEquality(i) : endsSelectedValue(i))
                .mapToObj(i -> nameAt(sql, i))
                .toList();
        boolean selectsWholeRow = !isTest
                && IntStream.range(start, end)
                        .anyMatch(i -> (sql.tokenEquals(i, "*") && endsSelectedValue(i)) || isWholeRow(i, aliases));
        return selectsWholeRow
                || (!key.isEmpty() && key.stream().allMatch(column -> columns.contains(nameAt(sql.of(column), 0))));
    }

    private boolean isComparedForEquality(int column) {
        return sql.tokenEquals(column + 1, "=") || sql.tokenEquals(column - (sql.isQualified(column) ? 3 : 1), "=");
    }

    private boolean isWholeRow(int token, List<String> aliases) {
        return !nameAt(sql, token).isEmpty() && aliases.contains(nameAt(sql, token)) && !sql.isQualifier(token);
    }

    /** A cast and an alias keep the values apart. An operator, as in {@code id % 3}, may not. */
    private boolean endsSelectedValue(int token) {
        return sql.tokenEquals(token + 1, ",")
                || sql.tokenEquals(token + 1, ":")
                || sql.isKeyword(token + 1, Set.of("AS", "FROM"));
    }

    private IntStream findSources() {
        return IntStream.range(0, sql.tokens.size()).filter(this::isSource);
    }

    private boolean isSource(int token) {
        int query = sql.enclosingQueryStart(token);
        return query >= 0
                && tables.contains(nameAt(sql, token))
                && !sql.isQualifier(token)
                && (sql.isKeyword(token - 1, Set.of("FROM", "JOIN", "USING", "TABLE"))
                        || (sql.tokenEquals(token - 1, "(") && sql.isKeyword(token - 2, Set.of("FROM")))
                        || (sql.tokenEquals(token - 1, ",")
                                && sql.tokens.get(token).group()
                                        == sql.tokens.get(query).group()));
    }

    private boolean isInFilter(int token) {
        int before = sql.tokens.get(token).group() - 1;
        return sql.isKeyword(sql.tokenEquals(before, "ARRAY") ? before - 2 : before, Set.of("IN", "ANY", "EXISTS"));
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
