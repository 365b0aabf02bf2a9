package dev.freno.client.change.script;

import dev.freno.client.change.sql.Query;
import dev.freno.client.change.sql.Template;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Detects statements that are valid SQL, but that would probably not do what the user intends if run in chunks, such as
 * a {@code DELETE} with {@code LIMIT}. Needs no database connection.
 */
final class Guards {
    private static final Set<String> CHANGES = Set.of("DELETE", "UPDATE", "INSERT", "REPLACE", "WITH", "MERGE");
    private static final Set<String> MAINTENANCE =
            Set.of("VACUUM", "ANALYZE", "OPTIMIZE", "REINDEX", "SHOW", "EXPLAIN");

    /** The functions and keywords that may precede a parenthesis in a {@code SELECT} that has no side effects. */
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
     * The reason why a statement is refused, with a suggested replacement.
     *
     * @param replacement the statement to use instead; empty to omit the statement; null if there is no suggestion
     */
    record Objection(String cause, @Nullable String replacement) {}

    private Guards() {}

    static boolean changesRows(Template statement) {
        return statement.isKeyword(0, CHANGES);
    }

    /**
     * Returns the reason for refusing a statement other than a data change, a setting, {@code BEGIN} or {@code COMMIT}.
     */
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

    /** Checks a data-changing statement without {@code {chunk}}, and returns the first reason to refuse it, or null. */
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

    /**
     * Refuses MySQL statements that depend on session state, such as {@code @n := @n + 1} or {@code ROW_COUNT()},
     * because that state would differ when the statement runs in chunks. Returns null for other statements.
     */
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
     * Returns whether a query has a {@code LIMIT} on the rows to change, as the body of a manual batching loop does. A
     * {@code LIMIT} that selects the rows to keep does not count: one with an offset, one inside {@code NOT IN} or an
     * outer join, or one in a scalar subquery.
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
            return false; // The subquery belongs to a WITH clause that could not be inlined.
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

    /**
     * Removes a batching loop's {@code LIMIT} from a query, along with {@code ORDER BY} and
     * {@code FOR UPDATE SKIP LOCKED}.
     */
    private static String withoutLimit(Query query) {
        int start = query.find(query.tail, query.end, "ORDER", "LIMIT", "FETCH", "FOR");
        if (query.sql.is(query.verb + 1, "DISTINCT") && query.sql.is(query.verb + 2, "ON")) {
            // Keep the ORDER BY, which determines the row that DISTINCT ON returns.
            start = query.find(query.tail, query.end, "LIMIT", "FETCH");
        }
        return query.sql.replace(start, query.find(start, query.end, "RETURNING", "ON"), "");
    }
}
