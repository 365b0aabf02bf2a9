package dev.freno.change.script;

import dev.freno.change.sql.SqlTemplate;
import dev.freno.change.syntax.ColumnEquality;
import dev.freno.change.syntax.Expression;
import dev.freno.change.syntax.FromItem;
import dev.freno.change.syntax.Node;
import dev.freno.change.syntax.Query;
import dev.freno.change.syntax.QueryBody;
import dev.freno.change.syntax.QueryBody.Select;
import dev.freno.change.syntax.RowChange;
import dev.freno.change.syntax.RowSelection;
import dev.freno.change.syntax.SqlStatement;
import java.util.List;
import java.util.Objects;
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

        if (numbersRowsInOrder(statement)) {
            return new RefusalReason(
                    "freno chooses the order of the chunks, so the rows would not get their numbers in the order of"
                            + " ORDER BY. Remove it if any unused numbers will do. Otherwise, first write the keys and"
                            + " the numbers into a table of their own",
                    null);
        }
        for (SqlStatement query : statement.tree().descendants(SqlStatement.class)) {
            if (hasBatchLimit(query)) {
                return new RefusalReason(
                        "a statement with LIMIT is usually the body of a loop. freno is that loop: it changes all rows"
                                + " that match, and chooses the size of the chunks",
                        withoutLimit(query));
            }
        }
        for (RowChange change : statement.tree().descendants(RowChange.class)) {
            RefusalReason objection = checkDeleteOrUpdate(change);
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
        return statement.tree().descendants(SqlStatement.class).stream().anyMatch(StatementSafetyChecks::hasBatchLimit);
    }

    private static @Nullable RefusalReason checkDeleteOrUpdate(RowChange change) {
        SqlTemplate sql = change.span().source();
        if (change.where() == null) {
            return new RefusalReason(
                    "this statement has no WHERE. If it is meant for all rows, write WHERE true",
                    change.withCondition("true").toString());
        }
        int afterWhere = change.whereClause().end();
        if (change.orderBy() != null) {
            return new RefusalReason(
                    "freno chooses the order of the chunks, so it cannot honour ORDER BY",
                    sql.replaceTokens(afterWhere, endBeforeReturning(change), ""));
        }
        if (sql.tokenEquals(afterWhere, "RETURNING") && change.equals(sql.tree())) {
            return new RefusalReason(
                    "freno does not print the rows of RETURNING. If you need them, copy them to a table first",
                    sql.replaceTokens(afterWhere, change.span().end(), ""));
        }
        return null;
    }

    private static int endBeforeReturning(RowChange change) {
        return change.returning().isEmpty()
                ? change.span().end()
                : change.returning().get(0).span().start() - 1;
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
    private static boolean hasBatchLimit(SqlStatement part) {
        if (part instanceof RowChange change) {
            return isLimitWithoutOffset(change.limit());
        }
        if (!(part instanceof Query query) || !isLimitWithoutOffset(query.limit())) {
            return false;
        }
        Select select = findSelectBesideLimit(query);
        return select != null && selectsRowsToChange(query.span().source(), select.verbIndex());
    }

    private static boolean isLimitWithoutOffset(Query.@Nullable Limit limit) {
        return limit != null && !limit.hasOffset();
    }

    /** Returns the {@code SELECT} of a query, or the first one of its {@code UNION} that is not in parentheses. */
    private static @Nullable Select findSelectBesideLimit(Query query) {
        List<QueryBody> parts =
                query.body() instanceof QueryBody.SetOperation union ? union.operands() : List.of(query.body());
        return parts.stream()
                .filter(Select.class::isInstance)
                .map(Select.class::cast)
                .findFirst()
                .orElse(null);
    }

    private static boolean selectsRowsToChange(SqlTemplate sql, int verb) {
        int open = sql.tokens.get(verb).group();
        int outerVerb = open < 0 ? -1 : sql.enclosingQueryStart(open);
        if (!sql.tokenEquals(verb, "SELECT") || open < 0 || sql.isKeyword(outerVerb, Set.of("INSERT", "REPLACE"))) {
            return true;
        }
        RowSelection outer = sql.tree().descendants(RowSelection.class).stream()
                .filter(query -> query.verbIndex() == outerVerb)
                .findFirst()
                .orElse(null);
        if (outer == null) {
            return false; // The subquery belongs to a MERGE, or to a WITH clause that could not be inlined.
        }
        int before = open - 1;
        while (sql.tokenEquals(before, "(") || sql.tokenEquals(before, "ARRAY")) {
            before--;
        }
        boolean isMembership = (sql.tokenEquals(before, "IN") && !sql.tokenEquals(before - 1, "NOT"))
                || (sql.tokenEquals(before, "ANY") && sql.tokenEquals(before - 1, "="));
        boolean isRequired = outer.whereTerms().stream()
                .map(Expression::span)
                .anyMatch(part -> part.start() < open && open < part.end() && !sql.tokenEquals(part.start(), "NOT"));
        boolean isJoined = outer.fromItems().stream()
                .anyMatch(item -> item.span().start() == open
                        && item.isInnerJoined()
                        && (outer.fromItems().size() == 1
                                || !item.using().isEmpty()
                                || isJoinedByEquality(outer, item)));
        return ((isMembership && isRequired) || isJoined) && selectsRowsToChange(sql, outerVerb);
    }

    private static boolean isJoinedByEquality(RowSelection outer, FromItem item) {
        return ColumnEquality.findFor(outer, item).stream()
                .anyMatch(equality -> equality.left().size() == 1 || equality.startsAt(item));
    }

    /**
     * Removes a batching loop's {@code LIMIT} from a query, along with {@code ORDER BY} and
     * {@code FOR UPDATE SKIP LOCKED}.
     */
    private static String withoutLimit(SqlStatement part) {
        SqlTemplate sql = part.span().source();
        if (part instanceof RowChange change) {
            return sql.replaceTokens(change.whereClause().end(), endBeforeReturning(change), "");
        }
        Query query = (Query) part;
        // Keep the ORDER BY that determines the row which DISTINCT ON returns.
        boolean needsOrder = !Objects.requireNonNull(findSelectBesideLimit(query))
                .distinctOn()
                .isEmpty();
        Query.OrderBy orderBy = query.orderBy();
        Node kept = needsOrder && orderBy != null ? orderBy : query.body();
        return sql.replaceTokens(kept.span().end(), query.span().end(), "");
    }
}
