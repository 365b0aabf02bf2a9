package dev.freno.client.change.script;

import dev.freno.client.change.plan.TableReads;
import dev.freno.client.change.sql.Catalog;
import dev.freno.client.change.sql.ParsedQuery;
import dev.freno.client.change.sql.RefusedException;
import dev.freno.client.change.sql.SqlTemplate;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Inlines common table expressions ({@code WITH}) as subqueries, so that a statement begins with {@code DELETE},
 * {@code UPDATE} or {@code INSERT}. A subquery means the same as its {@code WITH} query under these preconditions:
 *
 * <ul>
 *   <li>The server has accepted the original statement. Each column of a {@code WITH} query then belongs to that query,
 *       and cannot bind to a table around the subquery.
 *   <li>Each table name keeps its meaning. An inner {@code WITH} hides an outer query of the same name, and must not
 *       hide a table that the inlined query reads.
 *   <li>The query returns the same rows each time, or is evaluated once. {@link #requireSameResultWhenInlined} checks
 *       that.
 * </ul>
 */
final class CteInliner {
    private static final Set<String> CHANGES = Set.of("DELETE", "UPDATE", "INSERT");

    private static final Pattern UPPER_CASE = Pattern.compile("[A-Z]");

    /** Limits the growth of a statement, which doubles in size with each query that uses the previous query twice. */
    private static final int MAX_GROWTH = 20;

    /**
     * One common table expression in a {@code WITH} clause.
     *
     * @param name the token index of the expression's name
     * @param open the token index of the parenthesis before the expression's body
     * @param end the token index after the expression's body
     */
    private record CteDefinition(int name, int open, int end) {}

    private CteInliner() {}

    /**
     * Inlines a statement's {@code WITH} clause. A statement without {@code WITH} is returned unchanged, and so is one
     * with a data-modifying {@code WITH}, unless the main query only counts the changed rows.
     */
    static SqlTemplate inline(SqlTemplate statement) {
        SqlTemplate sql = statement;
        while (true) {
            int with = sql.findKeyword(0, "WITH");
            List<CteDefinition> definitions =
                    with < sql.findKeyword(0, "SELECT", "DELETE", "UPDATE") ? parseDefinitions(sql, with) : List.of();
            if (definitions.isEmpty()) {
                return sql;
            }
            int main = definitions.get(definitions.size() - 1).end();
            if (sql.isKeyword(definitions.get(0).open() + 1, CHANGES)) {
                return definitions.size() == 1 ? removeOuterSelectCount(sql, definitions.get(0)) : sql;
            }
            if (!namesKeepTheirMeaning(sql, with, definitions)) {
                return sql;
            }
            if (sql.tokenEquals(with + 1, "RECURSIVE")
                    || hasColumnList(sql, definitions)
                    || readsTableShadowedByLaterCte(sql, definitions)
                    || isSpelledInSeveralWays(sql, definitions)) {
                return inlineWholeWithClause(sql, with, definitions);
            }
            CteDefinition first = definitions.get(0);
            SqlTemplate replaced = replaceCteReferences(
                    sql, first.end(), name(sql, first), sql.textOfTokenRange(first.open(), first.end()));
            if (replaced.toString().length() > statement.toString().length() * MAX_GROWTH) {
                return inlineWholeWithClause(sql, with, definitions);
            }
            sql = sql.of(
                    definitions.size() == 1
                            ? replaced.replaceTokens(with, main, "")
                            : replaced.replaceTokens(first.name(), first.end() + 1, ""));
        }
    }

    /**
     * Refuses a {@code WITH} query that is not known to be deterministic, such as one with {@code random()}, unless the
     * inlined query would be evaluated once. The server evaluates a {@code WITH} query once for all its uses.
     */
    static void requireSameResultWhenInlined(Catalog catalog, SqlTemplate sql) throws SQLException {
        int with = sql.findKeyword(0, "WITH");
        List<CteDefinition> definitions =
                with < sql.findKeyword(0, "SELECT", "DELETE", "UPDATE") ? parseDefinitions(sql, with) : List.of();
        for (CteDefinition definition : definitions) {
            if (sql.isKeyword(definition.open() + 1, CHANGES) || isEvaluatedOnce(sql, definition, definitions)) {
                continue;
            }
            TableReads reads =
                    TableReads.of(catalog, sql.of(sql.textOfTokenRange(definition.open(), definition.end())));
            if (reads.isNondeterministic()) {
                throw new RefusedException(
                        RefusedException.Reason.UNKNOWN_EFFECTS,
                        "the WITH query " + name(sql, definition)
                                + " can return other rows each time, and freno would have to evaluate it several times."
                                + " First write its rows into a table of their own, and use that table");
            }
        }
    }

    /**
     * Returns whether a query has at most one use, as the only table of an {@code INSERT}, of another such query, or of
     * {@code IN (SELECT … FROM name)}. In a join or a correlated subquery, it could be evaluated for each row.
     */
    private static boolean isEvaluatedOnce(SqlTemplate sql, CteDefinition definition, List<CteDefinition> all) {
        List<SqlTemplate.TableReference> uses = sql.tableReferences().stream()
                .filter(use -> use.at() >= definition.end() && refersToCte(sql, use, name(sql, definition)))
                .toList();
        if (uses.size() != 1) {
            return uses.isEmpty();
        }
        ParsedQuery user = new ParsedQuery(sql, uses.get(0).enclosingQueryStart());
        int open = sql.tokens.get(user.verb).group();
        if (user.sources.size() != 1) {
            return false;
        }
        for (CteDefinition later : all) {
            if (later.open() == open) {
                return isEvaluatedOnce(sql, later, all);
            }
        }
        return open < 0
                || (sql.tokenEquals(open - 1, "IN")
                        && user.where == user.end
                        && !sql.tokenEquals(sql.enclosingQueryStart(open), "SELECT"));
    }

    /**
     * Returns whether all uses of the queries can be replaced, and no inner {@code WITH} would hide a table that an
     * inlined query reads. {@code TABLE name} cannot take a subquery.
     */
    private static boolean namesKeepTheirMeaning(SqlTemplate sql, int with, List<CteDefinition> definitions) {
        List<SqlTemplate.TableReference> tables = sql.tableReferences();
        for (CteDefinition definition : definitions) {
            String name = name(sql, definition);
            for (int i = with; i < sql.tokens.size() - 1; i++) {
                if (sql.isKeyword(i, Set.of("TABLE")) && isSameName(sql, sql.textOfTokenRange(i + 1, i + 2), name)) {
                    return false;
                }
            }
            List<SqlTemplate.TableReference> read = tables.stream()
                    .filter(table -> table.at() > definition.open() && table.at() < definition.end())
                    .filter(table -> !isDefinedByInnerWith(sql, table.at(), table.table()))
                    .toList();
            boolean isCaptured = tables.stream()
                    .filter(use -> use.at() >= definition.end() && refersToCte(sql, use, name))
                    .anyMatch(
                            use -> read.stream().anyMatch(table -> isDefinedByInnerWith(sql, use.at(), table.table())));
            if (isCaptured) {
                return false;
            }
        }
        return true;
    }

    /** Returns whether a {@code WITH} clause in parentheses defines a name, and that definition is visible at a token. */
    private static boolean isDefinedByInnerWith(SqlTemplate sql, int token, String name) {
        for (int open = sql.tokens.get(token).group();
                open >= 0;
                open = sql.tokens.get(open).group()) {
            boolean isRecursive = sql.tokenEquals(open + 2, "RECURSIVE");
            if (sql.tokenEquals(open + 1, "WITH")
                    && parseDefinitions(sql, open + 1).stream()
                            .anyMatch(inner ->
                                    (isRecursive || inner.end() <= token) && isSameName(sql, name(sql, inner), name))) {
                return true;
            }
        }
        return false;
    }

    /**
     * Compares two names as written. PostgreSQL folds an unquoted name to lower case. On MySQL, the answer is true for
     * names that differ in case, although the server can distinguish them; see {@link #isSpelledInSeveralWays}.
     */
    private static boolean isSameName(SqlTemplate sql, String one, String other) {
        return sql.of(one).tokens.size() == 1
                && sql.of(other).tokens.size() == 1
                && fold(sql, one).equals(fold(sql, other));
    }

    private static String fold(SqlTemplate sql, String name) {
        String unquoted = sql.unquoteIdentifier(name);
        if (!sql.isPostgres()) {
            return unquoted.toLowerCase(Locale.ROOT);
        }
        // PostgreSQL folds only ASCII letters.
        return name.startsWith("\"")
                ? unquoted
                : UPPER_CASE
                        .matcher(unquoted)
                        .replaceAll(letter -> letter.group().toLowerCase(Locale.ROOT));
    }

    /**
     * Returns whether a MySQL statement has a table name that differs from a query's name only in case. Whether both
     * mean the same depends on {@code lower_case_table_names}, so the server must resolve the name.
     */
    private static boolean isSpelledInSeveralWays(SqlTemplate sql, List<CteDefinition> definitions) {
        return !sql.isPostgres()
                && sql.tableReferences().stream()
                        .anyMatch(use -> definitions.stream()
                                .map(definition -> name(sql, definition))
                                .anyMatch(name -> refersToCte(sql, use, name)
                                        && !use.name().equals(sql.unquoteIdentifier(name))));
    }

    private static List<CteDefinition> parseDefinitions(SqlTemplate sql, int with) {
        List<CteDefinition> definitions = new ArrayList<>();
        int name = sql.tokenEquals(with + 1, "RECURSIVE") ? with + 2 : with + 1;
        while (true) {
            int open = sql.findKeyword(name, sql.tokens.get(with).group(), Set.of("AS")) + 1;
            while (sql.isKeyword(open, Set.of("NOT", "MATERIALIZED"))) {
                open++;
            }
            if (sql.qualifiedNameAt(name).isEmpty() || !sql.tokenEquals(open, "(")) {
                return List.of();
            }
            int end = sql.findClosingParenthesis(open) + 1;
            definitions.add(new CteDefinition(name, open, end));
            if (!sql.tokenEquals(end, ",")) {
                return definitions;
            }
            name = end + 1;
        }
    }

    private static String name(SqlTemplate sql, CteDefinition definition) {
        return sql.textOfTokenRange(definition.name(), definition.name() + 1);
    }

    private static boolean hasColumnList(SqlTemplate sql, List<CteDefinition> definitions) {
        return definitions.stream().anyMatch(definition -> sql.tokenEquals(definition.name() + 1, "("));
    }

    /**
     * Returns whether a common table expression reads a real table that has the name of a later expression. After
     * inlining, that name would wrongly refer to the later expression.
     */
    private static boolean readsTableShadowedByLaterCte(SqlTemplate sql, List<CteDefinition> definitions) {
        return definitions.stream()
                .anyMatch(later -> sql.tableReferences().stream()
                        .anyMatch(use -> use.at() > definitions.get(0).open()
                                && use.at() < later.name()
                                && refersToCte(sql, use, name(sql, later))));
    }

    /** Copies the whole {@code WITH} clause into each place that uses it, as is needed for recursive expressions. */
    private static SqlTemplate inlineWholeWithClause(SqlTemplate sql, int with, List<CteDefinition> definitions) {
        if (definitions.stream().anyMatch(definition -> sql.isKeyword(definition.open() + 1, CHANGES))) {
            return sql;
        }
        int main = definitions.get(definitions.size() - 1).end();
        List<String> names =
                definitions.stream().map(definition -> name(sql, definition)).toList();
        SqlTemplate replaced = sql;
        List<SqlTemplate.TableReference> uses = sql.tableReferences();
        for (int i = uses.size() - 1; i >= 0; i--) {
            SqlTemplate.TableReference use = uses.get(i);
            if (use.at() >= main && names.stream().anyMatch(name -> refersToCte(sql, use, name))) {
                replaced = replaceCteReference(
                        replaced, use, "(" + sql.textOfTokenRange(with, main) + " SELECT * FROM " + use.table() + ")");
            }
        }
        return sql.of(replaced.replaceTokens(with, main, ""));
    }

    private static SqlTemplate replaceCteReferences(SqlTemplate sql, int from, String name, String subquery) {
        SqlTemplate replaced = sql;
        List<SqlTemplate.TableReference> uses = sql.tableReferences();
        // Replace from the end, so that the indexes of earlier tokens stay valid.
        for (int i = uses.size() - 1; i >= 0; i--) {
            if (uses.get(i).at() >= from && refersToCte(sql, uses.get(i), name)) {
                replaced = replaceCteReference(replaced, uses.get(i), subquery);
            }
        }
        return replaced;
    }

    /**
     * Returns whether a table reference means the named common table expression. The target of an {@code INSERT}, and
     * on PostgreSQL of an {@code UPDATE} or {@code DELETE}, is always a real table.
     */
    private static boolean refersToCte(SqlTemplate sql, SqlTemplate.TableReference use, String name) {
        int before = sql.tokenEquals(use.at() - 1, "ONLY") ? use.at() - 2 : use.at() - 1;
        boolean isTarget = sql.tokenEquals(before, "INTO")
                || (sql.isPostgres() && (sql.tokenEquals(before, "UPDATE") || sql.tokenEquals(before - 1, "DELETE")));
        return !isTarget && isSameName(sql, use.table(), name) && !isDefinedByInnerWith(sql, use.at(), name);
    }

    private static SqlTemplate replaceCteReference(SqlTemplate sql, SqlTemplate.TableReference use, String subquery) {
        boolean hasAlias = new ParsedQuery(sql, use.enclosingQueryStart())
                .sources.stream()
                        .anyMatch(source ->
                                source.start() == use.at() && !source.alias().isEmpty());
        return sql.of(sql.replaceTokens(use.at(), use.at() + 1, subquery + (hasAlias ? "" : " AS " + use.table())));
    }

    /**
     * Reduces {@code WITH d AS (DELETE … RETURNING …) SELECT count(*) FROM d} to the plain {@code DELETE} (or
     * {@code UPDATE}), because freno prints the row count anyway.
     */
    private static SqlTemplate removeOuterSelectCount(SqlTemplate sql, CteDefinition change) {
        String main = sql.textOfTokenRange(change.end(), sql.tokens.size());
        boolean onlyCounts = main.matches("(?i)SELECT count ?\\( ?[*\\w]+ ?\\)( (AS )?\\w+)? FROM \\w+");
        if (!onlyCounts || sql.tokenEquals(change.open() + 1, "INSERT")) {
            return sql;
        }
        ParsedQuery query = new ParsedQuery(sql, change.open() + 1);
        return sql.of(sql.textOfTokenRange(query.verb, query.findKeyword(query.tail, query.end, "RETURNING")));
    }

    /**
     * Rewrites {@code WITH gone AS (DELETE … RETURNING …) INSERT … SELECT … FROM gone} as an {@code INSERT … SELECT}
     * and a {@code DELETE}. In that form, the condition may read other rows of the table. Returns an empty list for
     * other statements.
     */
    static List<String> rewriteAsInsertAndDelete(SqlTemplate sql) {
        List<CteDefinition> definitions = sql.tokenEquals(0, "WITH") ? parseDefinitions(sql, 0) : List.of();
        if (definitions.size() != 1
                || hasColumnList(sql, definitions)
                || !sql.tokenEquals(definitions.get(0).open() + 1, "DELETE")) {
            return List.of();
        }
        CteDefinition gone = definitions.get(0);
        ParsedQuery delete = new ParsedQuery(sql, gone.open() + 1);
        SqlTemplate insert = sql.of(sql.textOfTokenRange(gone.end(), sql.tokens.size()));
        ParsedQuery select = insert.tokenEquals(0, "INSERT") ? ChunkedStatementRewriter.findMainQuery(insert) : null;
        if (select == null
                || select.hasWhere()
                || !select.fromClause().equals(name(sql, gone))
                || delete.sources.size() != 1) {
            return List.of();
        }
        ParsedQuery.TokenRange list = new ParsedQuery.TokenRange(
                select.verb + 1, select.sources.get(0).start() - 1);
        String returned = sql.textOfTokenRange(delete.tail + 1, delete.end);
        String selected = insert.textOfTokenRange(list.start(), list.end());
        if (!returned.equals("*") && !selected.equals("*")) {
            return List.of();
        }
        String rows = " FROM " + delete.fromClause() + " WHERE " + delete.whereCondition();
        return List.of(
                insert.replaceTokens(list.start(), select.tail, (selected.equals("*") ? returned : selected) + rows),
                "DELETE" + rows);
    }
}
