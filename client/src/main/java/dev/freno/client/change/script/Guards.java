package dev.freno.client.change.script;

import dev.freno.client.change.sql.Query;
import dev.freno.client.change.sql.Template;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Finds statements that are valid SQL, but probably do not mean what freno would do with them. Needs no database. */
final class Guards {
    private static final Set<String> CHANGES = Set.of("DELETE", "UPDATE", "INSERT", "REPLACE", "WITH", "MERGE");
    private static final Set<String> MAINTENANCE =
            Set.of("VACUUM", "ANALYZE", "OPTIMIZE", "REINDEX", "SHOW", "EXPLAIN");

    /** What can precede a parenthesis in a {@code SELECT} that only reports. */
    private static final Set<String> REPORTING = Set.of(
            "COUNT",
            "MIN",
            "MAX",
            "SUM",
            "NOW",
            "ROW_COUNT",
            "CONCAT",
            "DATE_SUB",
            "IN",
            "EXISTS",
            "AND",
            "OR",
            "FROM");

    /**
     * Why a statement is refused.
     *
     * @param replacement the statement to write instead; empty to leave it out; null if there is no remedy
     */
    record Objection(String cause, @Nullable String replacement) {}

    private Guards() {}

    static boolean changesRows(Template statement) {
        return statement.isKeyword(0, CHANGES);
    }

    /** The objection to a statement that neither changes rows, nor is a setting or a part of a transaction. */
    static Objection toOtherStatement(Template statement) {
        if (statement.is(0, "\\") || statement.is(0, "DELIMITER") || statement.is(0, "SOURCE")) {
            return new Objection("this is a command of psql or mysql, and freno executes only SQL", null);
        }
        boolean onlyReports = statement.is(0, "SELECT")
                && IntStream.range(1, statement.tokens.size())
                        .noneMatch(i -> statement.is(i, "INTO")
                                || isAssignment(statement, i)
                                || (statement.is(i + 1, "(")
                                        && !statement.name(i).isEmpty()
                                        && !statement.isKeyword(i, REPORTING)));
        return new Objection(
                "freno executes only DELETE, UPDATE, INSERT … SELECT and SET. Run this statement with psql or mysql",
                onlyReports || statement.isKeyword(0, MAINTENANCE) ? "" : null);
    }

    /** The first objection to a statement without {@code {chunk}} that changes rows; null if there is none. */
    static @Nullable Objection toChange(Template statement) {
        List<Query> queries = Query.allOf(statement);
        for (Query query : queries) {
            if (isBatchOfLoop(query)) {
                return new Objection(
                        "a statement with LIMIT is usually the body of a loop. freno is that loop: it changes all rows"
                                + " that match, and chooses the size of the chunks",
                        withoutLimit(query));
            }
        }
        for (Query query : queries) {
            Objection objection = query.is("SELECT") ? null : toDeleteOrUpdate(query);
            if (objection != null) {
                return objection;
            }
        }
        return toSessionState(statement);
    }

    static boolean hasBatchOfLoop(Template statement) {
        return Query.allOf(statement).stream().anyMatch(Guards::isBatchOfLoop);
    }

    private static @Nullable Objection toDeleteOrUpdate(Query query) {
        Template sql = query.sql;
        if (!query.hasWhere()) {
            return new Objection(
                    "this statement has no WHERE. If it is meant for all rows, write WHERE true",
                    query.withCondition("true"));
        }
        if (sql.is(query.tail, "ORDER")) {
            int end = query.find(query.tail, query.end, "RETURNING");
            return new Objection(
                    "freno chooses the order of the chunks, so it cannot honour ORDER BY",
                    sql.replace(query.tail, end, ""));
        }
        if (sql.is(query.tail, "RETURNING") && sql.tokens.get(query.verb).group() < 0) {
            return new Objection(
                    "freno does not print the rows of RETURNING. If you need them, copy them to a table first",
                    sql.replace(query.tail, query.end, ""));
        }
        return null;
    }

    /** Variables that change from row to row, or from statement to statement, would start again in each chunk. */
    static @Nullable Objection toSessionState(Template statement) {
        for (int i = 0; i < statement.tokens.size() && !statement.isPostgres(); i++) {
            if (isAssignment(statement, i) && changesRows(statement)) {
                return new Objection("a variable that := changes would have another value in each chunk", null);
            }
            if (statement.isKeyword(i, Set.of("ROW_COUNT", "FOUND_ROWS", "LAST_INSERT_ID"))
                    && statement.is(i + 1, "(")) {
                return new Objection(
                        statement.text(i, i + 1) + "() would not refer to the previous statement of the script", null);
            }
        }
        return null;
    }

    private static boolean isAssignment(Template statement, int i) {
        return statement.is(i, ":") && statement.is(i + 1, "=");
    }

    /**
     * Whether a query has a {@code LIMIT} on the rows that are changed. A limit that selects the rows to keep is no
     * loop: one with an offset, one below {@code NOT IN} or an outer join, or one of a single value.
     */
    private static boolean isBatchOfLoop(Query query) {
        Template sql = query.sql;
        int limit = query.find(query.tail, query.end, "LIMIT", "FETCH");
        boolean hasOffset = query.find(query.tail, query.end, "OFFSET") < query.end
                || (limit + 1 < query.end && sql.text(limit + 1, limit + 2).contains(","));
        return limit < query.end && !hasOffset && selectsChangedRows(sql, query.verb);
    }

    private static boolean selectsChangedRows(Template sql, int verb) {
        int open = sql.tokens.get(verb).group();
        int outerVerb = open < 0 ? -1 : sql.query(open);
        if (!sql.is(verb, "SELECT") || open < 0 || sql.isKeyword(outerVerb, Set.of("INSERT", "REPLACE"))) {
            return true;
        }
        if (outerVerb < 0) {
            return false; // a WITH query that could not be inlined
        }
        Query outer = new Query(sql, outerVerb);
        int before = open - 1;
        while (sql.is(before, "(") || sql.is(before, "ARRAY")) {
            before--;
        }
        boolean isMembership = (sql.is(before, "IN") && !sql.is(before - 1, "NOT"))
                || (sql.is(before, "ANY") && sql.is(before - 1, "="));
        boolean isRequired = outer.conjuncts(outer.where + 1, outer.tail).stream()
                .anyMatch(part -> part.start() < open && open < part.end() && !sql.is(part.start(), "NOT"));
        boolean isJoined = outer.sources.stream()
                .anyMatch(source -> source.start() == open
                        && source.join() == Query.Join.INNER
                        && (outer.sources.size() == 1
                                || sql.is(source.end(), "USING")
                                || isJoinedByEquality(outer, source)));
        return ((isMembership && isRequired) || isJoined) && selectsChangedRows(sql, outerVerb);
    }

    private static boolean isJoinedByEquality(Query outer, Query.Source source) {
        return outer.equalities(source).stream()
                .map(Query.Equality::left)
                .anyMatch(name -> name.size() == 1 || outer.isQualifier(name.get(name.size() - 2), source));
    }

    /** Also removes {@code ORDER BY} and {@code FOR UPDATE SKIP LOCKED}, which only serve the loop. */
    private static String withoutLimit(Query query) {
        int start = query.find(query.tail, query.end, "ORDER", "LIMIT", "FETCH", "FOR");
        if (query.sql.is(query.verb + 1, "DISTINCT") && query.sql.is(query.verb + 2, "ON")) {
            start = query.find(query.tail, query.end, "LIMIT", "FETCH"); // the order decides which row is distinct
        }
        return query.sql.replace(start, query.find(start, query.end, "RETURNING", "ON"), "");
    }
}
