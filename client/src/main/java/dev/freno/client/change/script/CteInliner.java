package dev.freno.client.change.script;

import dev.freno.client.change.sql.ParsedQuery;
import dev.freno.client.change.sql.SqlTemplate;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * Inlines common table expressions ({@code WITH}) as subqueries, so that a statement begins with {@code DELETE},
 * {@code UPDATE} or {@code INSERT}.
 */
final class CteInliner {
    private static final Set<String> CHANGES = Set.of("DELETE", "UPDATE", "INSERT");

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
            if (sql.tokenEquals(with + 1, "RECURSIVE")
                    || hasColumnList(sql, definitions)
                    || readsTableShadowedByLaterCte(sql, definitions)) {
                return inlineWholeWithClause(sql, with, definitions);
            }
            CteDefinition first = definitions.get(0);
            SqlTemplate replaced = replaceCteReferences(
                    sql, first.end(), name(sql, first), sql.textOfTokenRange(first.open(), first.end()));
            sql = sql.of(
                    definitions.size() == 1
                            ? replaced.replaceTokens(with, main, "")
                            : replaced.replaceTokens(first.name(), first.end() + 1, ""));
        }
    }

    private static List<CteDefinition> parseDefinitions(SqlTemplate sql, int with) {
        List<CteDefinition> definitions = new ArrayList<>();
        int name = sql.tokenEquals(with + 1, "RECURSIVE") ? with + 2 : with + 1;
        while (true) {
            int open = sql.findKeyword(name, "AS") + 1;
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
                                && refersToCte(sql, use, sql.unquoteIdentifier(name(sql, later)))));
    }

    /** Copies the whole {@code WITH} clause into each place that uses it, as is needed for recursive expressions. */
    private static SqlTemplate inlineWholeWithClause(SqlTemplate sql, int with, List<CteDefinition> definitions) {
        if (definitions.stream().anyMatch(definition -> sql.isKeyword(definition.open() + 1, CHANGES))) {
            return sql;
        }
        int main = definitions.get(definitions.size() - 1).end();
        List<String> names = definitions.stream()
                .map(definition -> sql.unquoteIdentifier(name(sql, definition)))
                .toList();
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
            if (uses.get(i).at() >= from && refersToCte(sql, uses.get(i), sql.unquoteIdentifier(name))) {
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
        boolean isTarget = sql.tokenEquals(use.at() - 1, "INTO")
                || (sql.isPostgres()
                        && (sql.tokenEquals(use.at() - 1, "UPDATE") || sql.tokenEquals(use.at() - 2, "DELETE")));
        return !isTarget
                && sql.qualifiedNameAt(use.at()).size() == 1
                && use.name().equalsIgnoreCase(name);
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
