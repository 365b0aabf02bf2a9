package dev.freno.change.script;

import dev.freno.change.sql.SqlTemplate;
import dev.freno.change.syntax.ParsedQuery;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Detects statements that are valid SQL, but that would probably not do what the user intends if run in chunks, such as
 * a {@code DELETE} with {@code LIMIT}. Needs no database connection.
 */
final class StatementSafetyChecks {
    /**
     * The reason why a statement is refused, with a suggested replacement.
     *
     * @param replacement the statement to use instead; empty to omit the statement; null if there is no suggestion
     */
    record RefusalReason(String cause, @Nullable String replacement) {}

    private StatementSafetyChecks() {}

    /** Checks a data-changing statement without {@code {chunk}}, and returns the first reason to refuse it, or null. */
    static @Nullable RefusalReason checkDataChange(SqlTemplate statement) {
        List<ParsedQuery> queries = ParsedQuery.findAllQueries(statement);
        if (numbersRowsInOrder(statement)) {
            return new RefusalReason(
                    "freno chooses the order of the chunks, so the rows would not get their numbers in the order of"
                            + " ORDER BY. Remove it if any unused numbers will do. Otherwise, first write the keys and"
                            + " the numbers into a table of their own",
                    null);
        }
        for (ParsedQuery query : queries) {
            if (hasBatchLimit(query)) {
                return new RefusalReason(
                        "a statement with LIMIT is usually the body of a loop. freno is that loop: it changes all rows"
                                + " that match, and chooses the size of the chunks",
                        withoutLimit(query));
            }
        }
        for (ParsedQuery query : queries) {
            RefusalReason objection = query.startsWithKeyword("SELECT") ? null : checkDeleteOrUpdate(query);
            if (objection != null) {
                return objection;
            }
        }
        return checkSessionState(statement);
    }

    /** The usual suggestion, which is the statement without its {@code ORDER BY}, would number the rows differently. */
    private static boolean numbersRowsInOrder(SqlTemplate statement) {
        return statement.tokenEquals(0, "UPDATE")
                && statement.containsKeyword(Set.of("ORDER"))
                && IntStream.range(0, statement.tokens.size())
                        .anyMatch(i -> (statement.tokenEquals(i, "NEXTVAL") && statement.tokenEquals(i + 1, "("))
                                || (statement.tokenEquals(i, "VALUE") && statement.tokenEquals(i + 1, "FOR")));
    }

    static boolean containsBatchLimit(SqlTemplate statement) {
        return ParsedQuery.findAllQueries(statement).stream().anyMatch(StatementSafetyChecks::hasBatchLimit);
    }

    private static @Nullable RefusalReason checkDeleteOrUpdate(ParsedQuery query) {
        SqlTemplate sql = query.sql;
        if (!query.hasWhere()) {
            return new RefusalReason(
                    "this statement has no WHERE. If it is meant for all rows, write WHERE true",
                    query.withCondition("true"));
        }
        if (sql.tokenEquals(query.tail, "ORDER")) {
            int end = query.findKeyword(query.tail, query.end, "RETURNING");
            return new RefusalReason(
                    "freno chooses the order of the chunks, so it cannot honour ORDER BY",
                    sql.replaceTokens(query.tail, end, ""));
        }
        if (sql.tokenEquals(query.tail, "RETURNING")
                && sql.tokens.get(query.verb).group() < 0) {
            return new RefusalReason(
                    "freno does not print the rows of RETURNING. If you need them, copy them to a table first",
                    sql.replaceTokens(query.tail, query.end, ""));
        }
        return null;
    }

    /**
     * Refuses MySQL statements that depend on session state, such as  {@code ROW_COUNT()},
     * because that state would differ when the statement runs in chunks. Returns null for other statements.
     */
    static @Nullable RefusalReason checkSessionState(SqlTemplate statement) {
        for (int i = 0; i < statement.tokens.size() && !statement.isPostgres(); i++) {
            if (statement.isKeyword(i, Set.of("ROW_COUNT", "FOUND_ROWS", "LAST_INSERT_ID"))
                    && statement.tokenEquals(i + 1, "(")) {
                return new RefusalReason(
                        statement.textOfTokenRange(i, i + 1)
                                + "() would not refer to the previous statement of the script",
                        null);
            }
        }
        return null;
    }

    /**
     * Returns whether a query has a {@code LIMIT} on the rows to change, as the body of a manual batching loop does. A
     * {@code LIMIT} that selects the rows to keep does not count: one with an offset, one inside {@code NOT IN} or an
     * outer join, or one in a scalar subquery.
     */
    private static boolean hasBatchLimit(ParsedQuery query) {
        SqlTemplate sql = query.sql;
        int limit = query.findKeyword(query.tail, query.end, "LIMIT", "FETCH");
        boolean hasOffset =
                query.findKeyword(query.tail, query.end, "OFFSET") < query.end || sql.tokenEquals(limit + 2, ",");
        return limit < query.end && !hasOffset && selectsRowsToChange(sql, query.verb);
    }

    private static boolean selectsRowsToChange(SqlTemplate sql, int verb) {
        int open = sql.tokens.get(verb).group();
        int outerVerb = open < 0 ? -1 : sql.enclosingQueryStart(open);
        if (!sql.tokenEquals(verb, "SELECT") || open < 0 || sql.isKeyword(outerVerb, Set.of("INSERT", "REPLACE"))) {
            return true;
        }
        if (outerVerb < 0) {
            return false; // The subquery belongs to a WITH clause that could not be inlined.
        }
        ParsedQuery outer = new ParsedQuery(sql, outerVerb);
        int before = open - 1;
        while (sql.tokenEquals(before, "(") || sql.tokenEquals(before, "ARRAY")) {
            before--;
        }
        boolean isMembership = (sql.tokenEquals(before, "IN") && !sql.tokenEquals(before - 1, "NOT"))
                || (sql.tokenEquals(before, "ANY") && sql.tokenEquals(before - 1, "="));
        boolean isRequired = outer.conjuncts(outer.where + 1, outer.tail).stream()
                .anyMatch(part -> part.start() < open && open < part.end() && !sql.tokenEquals(part.start(), "NOT"));
        boolean isJoined = outer.sources.stream()
                .anyMatch(source -> source.start() == open
                        && source.join() == ParsedQuery.JoinType.INNER
                        && (outer.sources.size() == 1
                                || sql.tokenEquals(source.end(), "USING")
                                || isJoinedByEquality(outer, source)));
        return ((isMembership && isRequired) || isJoined) && selectsRowsToChange(sql, outerVerb);
    }

    private static boolean isJoinedByEquality(ParsedQuery outer, ParsedQuery.FromItem source) {
        return outer.columnEqualities(source).stream()
                .map(ParsedQuery.ColumnEquality::left)
                .anyMatch(name -> name.size() == 1 || outer.isTableNameOrAlias(name.get(name.size() - 2), source));
    }

    /**
     * Removes a batching loop's {@code LIMIT} from a query, along with {@code ORDER BY} and
     * {@code FOR UPDATE SKIP LOCKED}.
     */
    private static String withoutLimit(ParsedQuery query) {
        int start = query.findKeyword(query.tail, query.end, "ORDER", "LIMIT", "FETCH", "FOR");
        if (query.sql.tokenEquals(query.verb + 1, "DISTINCT") && query.sql.tokenEquals(query.verb + 2, "ON")) {
            // Keep the ORDER BY, which determines the row that DISTINCT ON returns.
            start = query.findKeyword(query.tail, query.end, "LIMIT", "FETCH");
        }
        return query.sql.replaceTokens(start, query.findKeyword(start, query.end, "RETURNING", "ON"), "");
    }
}
