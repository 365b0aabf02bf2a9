package dev.freno.client.change.script;

import dev.freno.client.change.sql.Query;
import dev.freno.client.change.sql.Template;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * Inlines common table expressions ({@code WITH}) as subqueries, so that a statement begins with {@code DELETE},
 * {@code UPDATE} or {@code INSERT}.
 */
final class WithQueries {
    private static final Set<String> CHANGES = Set.of("DELETE", "UPDATE", "INSERT");

    /**
     * One common table expression in a {@code WITH} clause.
     *
     * @param name the token index of the expression's name
     * @param open the token index of the parenthesis before the expression's body
     * @param end the token index after the expression's body
     */
    private record Definition(int name, int open, int end) {}

    private WithQueries() {}

    /**
     * Inlines a statement's {@code WITH} clause. A statement without {@code WITH} is returned unchanged, and so is one
     * with a data-modifying {@code WITH}, unless the main query only counts the changed rows.
     */
    static Template inline(Template statement) {
        Template sql = statement;
        while (true) {
            int with = sql.find(0, "WITH");
            List<Definition> definitions =
                    with < sql.find(0, "SELECT", "DELETE", "UPDATE") ? definitions(sql, with) : List.of();
            if (definitions.isEmpty()) {
                return sql;
            }
            int main = definitions.get(definitions.size() - 1).end();
            if (sql.isKeyword(definitions.get(0).open() + 1, CHANGES)) {
                return definitions.size() == 1 ? withoutCount(sql, definitions.get(0)) : sql;
            }
            if (sql.is(with + 1, "RECURSIVE")
                    || hasColumnList(sql, definitions)
                    || readsTableThatIsRedefined(sql, definitions)) {
                return inlineAll(sql, with, definitions);
            }
            Definition first = definitions.get(0);
            Template replaced = replaceUses(sql, first.end(), name(sql, first), sql.text(first.open(), first.end()));
            sql = sql.of(
                    definitions.size() == 1
                            ? replaced.replace(with, main, "")
                            : replaced.replace(first.name(), first.end() + 1, ""));
        }
    }

    private static List<Definition> definitions(Template sql, int with) {
        List<Definition> definitions = new ArrayList<>();
        int name = sql.is(with + 1, "RECURSIVE") ? with + 2 : with + 1;
        while (true) {
            int open = sql.find(name, "AS") + 1;
            while (sql.isKeyword(open, Set.of("NOT", "MATERIALIZED"))) {
                open++;
            }
            if (sql.name(name).isEmpty() || !sql.is(open, "(")) {
                return List.of();
            }
            int end = sql.closing(open) + 1;
            definitions.add(new Definition(name, open, end));
            if (!sql.is(end, ",")) {
                return definitions;
            }
            name = end + 1;
        }
    }

    private static String name(Template sql, Definition definition) {
        return sql.text(definition.name(), definition.name() + 1);
    }

    private static boolean hasColumnList(Template sql, List<Definition> definitions) {
        return definitions.stream().anyMatch(definition -> sql.is(definition.name() + 1, "("));
    }

    /**
     * Returns whether a common table expression reads a real table that has the name of a later expression. After
     * inlining, that name would wrongly refer to the later expression.
     */
    private static boolean readsTableThatIsRedefined(Template sql, List<Definition> definitions) {
        return definitions.stream()
                .anyMatch(later -> sql.tables().stream()
                        .anyMatch(use -> use.at() > definitions.get(0).open()
                                && use.at() < later.name()
                                && isUseOf(sql, use, sql.unquoted(name(sql, later)))));
    }

    /** Copies the whole {@code WITH} clause into each place that uses it, as is needed for recursive expressions. */
    private static Template inlineAll(Template sql, int with, List<Definition> definitions) {
        if (definitions.stream().anyMatch(definition -> sql.isKeyword(definition.open() + 1, CHANGES))) {
            return sql;
        }
        int main = definitions.get(definitions.size() - 1).end();
        List<String> names = definitions.stream()
                .map(definition -> sql.unquoted(name(sql, definition)))
                .toList();
        Template replaced = sql;
        List<Template.Use> uses = sql.tables();
        for (int i = uses.size() - 1; i >= 0; i--) {
            Template.Use use = uses.get(i);
            if (use.at() >= main && names.stream().anyMatch(name -> isUseOf(sql, use, name))) {
                replaced =
                        replaceUse(replaced, use, "(" + sql.text(with, main) + " SELECT * FROM " + use.table() + ")");
            }
        }
        return sql.of(replaced.replace(with, main, ""));
    }

    private static Template replaceUses(Template sql, int from, String name, String subquery) {
        Template replaced = sql;
        List<Template.Use> uses = sql.tables();
        // Replace from the end, so that the indexes of earlier tokens stay valid.
        for (int i = uses.size() - 1; i >= 0; i--) {
            if (uses.get(i).at() >= from && isUseOf(sql, uses.get(i), sql.unquoted(name))) {
                replaced = replaceUse(replaced, uses.get(i), subquery);
            }
        }
        return replaced;
    }

    /**
     * Returns whether a table reference means the named common table expression. The target of an {@code INSERT}, and
     * on PostgreSQL of an {@code UPDATE} or {@code DELETE}, is always a real table.
     */
    private static boolean isUseOf(Template sql, Template.Use use, String name) {
        boolean isTarget = sql.is(use.at() - 1, "INTO")
                || (sql.isPostgres() && (sql.is(use.at() - 1, "UPDATE") || sql.is(use.at() - 2, "DELETE")));
        return !isTarget && sql.name(use.at()).size() == 1 && use.name().equalsIgnoreCase(name);
    }

    private static Template replaceUse(Template sql, Template.Use use, String subquery) {
        boolean hasAlias = new Query(sql, use.query())
                .sources.stream()
                        .anyMatch(source ->
                                source.start() == use.at() && !source.alias().isEmpty());
        return sql.of(sql.replace(use.at(), use.at() + 1, subquery + (hasAlias ? "" : " AS " + use.table())));
    }

    /**
     * Reduces {@code WITH d AS (DELETE … RETURNING …) SELECT count(*) FROM d} to the plain {@code DELETE} (or
     * {@code UPDATE}), because freno prints the row count anyway.
     */
    private static Template withoutCount(Template sql, Definition change) {
        String main = sql.text(change.end(), sql.tokens.size());
        boolean onlyCounts = main.matches("(?i)SELECT count ?\\( ?[*\\w]+ ?\\)( (AS )?\\w+)? FROM \\w+");
        if (!onlyCounts || sql.is(change.open() + 1, "INSERT")) {
            return sql;
        }
        Query query = new Query(sql, change.open() + 1);
        return sql.of(sql.text(query.verb, query.find(query.tail, query.end, "RETURNING")));
    }

    /**
     * Rewrites {@code WITH gone AS (DELETE … RETURNING …) INSERT … SELECT … FROM gone} as an {@code INSERT … SELECT}
     * and a {@code DELETE}. In that form, the condition may read other rows of the table. Returns an empty list for
     * other statements.
     */
    static List<String> asCopyAndDelete(Template sql) {
        List<Definition> definitions = sql.is(0, "WITH") ? definitions(sql, 0) : List.of();
        if (definitions.size() != 1
                || hasColumnList(sql, definitions)
                || !sql.is(definitions.get(0).open() + 1, "DELETE")) {
            return List.of();
        }
        Definition gone = definitions.get(0);
        Query delete = new Query(sql, gone.open() + 1);
        Template insert = sql.of(sql.text(gone.end(), sql.tokens.size()));
        Query select = insert.is(0, "INSERT") ? StatementSplitter.drivingQuery(insert) : null;
        if (select == null
                || select.hasWhere()
                || !select.from().equals(name(sql, gone))
                || delete.sources.size() != 1) {
            return List.of();
        }
        Query.Span list = new Query.Span(select.verb + 1, select.sources.get(0).start() - 1);
        String returned = sql.text(delete.tail + 1, delete.end);
        String selected = insert.text(list.start(), list.end());
        if (!returned.equals("*") && !selected.equals("*")) {
            return List.of();
        }
        String rows = " FROM " + delete.from() + " WHERE " + delete.condition();
        return List.of(
                insert.replace(list.start(), select.tail, (selected.equals("*") ? returned : selected) + rows),
                "DELETE" + rows);
    }
}
