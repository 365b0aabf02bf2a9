package dev.freno.change.script;

import dev.freno.change.syntax.Expression;
import dev.freno.change.syntax.FromItem;
import dev.freno.change.syntax.Query;
import dev.freno.change.syntax.RowChange;
import dev.freno.change.syntax.SqlStatement;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.syntax.TableSource;
import java.sql.SQLException;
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

    /**
     * Checks a data-changing statement without {@code {chunk}}, and returns the first reason to refuse it, or null.
     *
     * @param later the statements that follow in the script
     */
    static @Nullable RefusalReason checkDataChange(
            SqlTemplate statement, List<SqlTemplate> later, BatchLimit.KeyFinder keys) throws SQLException {
        if (numbersRowsInOrder(statement)) {
            return new RefusalReason(
                    "freno chooses the order of the chunks, so the rows would not get their numbers in the order of"
                            + " ORDER BY. Remove it if any unused numbers will do. Otherwise, first write the keys and"
                            + " the numbers into a table of their own",
                    null);
        }
        if (statement.tree() instanceof SqlStatement.Update update && mayNeedOrder(update)) {
            return new RefusalReason(
                    "freno chooses the order of the chunks, but this ORDER BY can decide whether new values collide in a"
                            + " unique key. Remove it if no unique key has an updated column. Otherwise, first move the"
                            + " values to an unused range with an UPDATE of its own",
                    null);
        }
        BatchLimit limit = BatchLimit.findIn(statement);
        if (limit != null) {
            return limit.refuse(later, keys);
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

    /**
     * Recognises {@code SET place = place + 1 ORDER BY place DESC}, which would fail halfway in another order, and
     * {@code UPDATE IGNORE}, which would skip other rows.
     */
    private static boolean mayNeedOrder(SqlStatement.Update update) {
        Query.OrderBy orderBy = update.orderBy();
        if (orderBy == null) {
            return false;
        }
        Set<String> shifted = BatchLimit.findAssignedColumns(update);
        shifted.retainAll(BatchLimit.findNames(update.assignments()));
        return update.modifiers().contains(SqlStatement.Modifier.IGNORE)
                || BatchLimit.findNames(List.of(orderBy)).stream().anyMatch(shifted::contains);
    }

    private static @Nullable RefusalReason checkDeleteOrUpdate(RowChange change) {
        SqlTemplate sql = change.span().source();
        if (change.where() == null) {
            String rows = isLimitedByJoins(change) ? "all joined rows" : "all rows";
            return new RefusalReason(
                    "this statement has no WHERE. If it is meant for " + rows + ", write WHERE true",
                    change.withCondition("true").toString());
        }
        int afterWhere = change.whereClause().end();
        if (change.orderBy() != null) {
            return new RefusalReason(
                    "freno chooses the order of the chunks, so it cannot honour ORDER BY",
                    sql.replaceTokens(afterWhere, endBeforeReturning(change), ""));
        }
        if (change.returning().isEmpty() || !change.equals(sql.tree())) {
            return null;
        }
        boolean callsFunction = change.returning().stream()
                .flatMap(item -> item.descendants(Expression.class).stream())
                .anyMatch(value -> !value.calls().isEmpty());
        return callsFunction
                ? new RefusalReason(
                        "freno does not evaluate RETURNING. Remove that clause if its functions only compute a value. If"
                                + " one has an effect, as lo_unlink() and pg_notify() do, first call it from a trigger instead",
                        null)
                : new RefusalReason(
                        "freno does not print the rows of RETURNING. If you need them, copy them to a table first",
                        sql.replaceTokens(afterWhere, change.span().end(), ""));
    }

    /**
     * Whether the statement has only inner joins, each with a condition. An outer join also returns the rows without a
     * match, and so does a comma. PostgreSQL's {@code USING} and {@code FROM} count as a comma.
     */
    private static boolean isLimitedByJoins(RowChange change) {
        List<FromItem> items = change.fromItems();
        return items.size() > 1
                && items.stream()
                        .skip(1)
                        .allMatch(item -> item.on() != null || !item.using().isEmpty())
                && change.descendants(TableSource.Join.class).stream()
                        .allMatch(join -> join.type() == TableSource.JoinType.INNER);
    }

    static int endBeforeReturning(RowChange change) {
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
}
