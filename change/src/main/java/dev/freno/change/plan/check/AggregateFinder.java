package dev.freno.change.plan.check;

import dev.freno.change.sql.Sql;
import dev.freno.change.sql.SqlFailure;
import dev.freno.change.syntax.Expression;
import dev.freno.change.syntax.Name;
import dev.freno.change.syntax.Node;
import dev.freno.change.syntax.QueryBody.Select;
import dev.freno.change.syntax.Span;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.syntax.With;
import dev.freno.change.table.Dialect;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Lets the server decide whether items of a select list aggregate the rows of their query. A list of names would miss
 * user-defined aggregates, PostgreSQL's notation {@code o.count}, and {@code (SELECT max(o.total))}, which belongs to
 * the query of {@code o}. The server rejects all of these in the query's {@code WHERE} clause, so the items are copied
 * there, and the statement is explained.
 */
final class AggregateFinder {
    private static final String GROUPING_ERROR_IN_POSTGRESQL = "42803";
    private static final int INVALID_GROUP_FUNCTION_IN_MYSQL = 1111;

    private final Connection connection;
    private final Dialect dialect;
    private final Select select;
    private final SqlTemplate sql;

    AggregateFinder(Connection connection, Dialect dialect, Select select) {
        this.connection = connection;
        this.dialect = dialect;
        this.select = select;
        this.sql = select.span().source();
    }

    boolean containsAggregate(List<Expression> values) throws SQLException {
        List<String> tests = new ArrayList<>();
        for (Expression value : values) {
            Name name = value.asName();
            if (sql.tokenEquals(value.span().end() - 1, "*") && value.calls().isEmpty()) {
                continue;
            }
            if (sql.isPostgres() && callsFunction(value, "proretset")) {
                // PostgreSQL rejects a set-returning function such as unnest() in WHERE, too, so test the other parts.
                if (callsFunction(value, "prokind = 'a'") || !value.subqueries().isEmpty()) {
                    return true;
                }
            } else if (!sql.isPostgres() && !value.subqueries().isEmpty()) {
                if (returnsRowWithoutInput(value)) {
                    return true;
                }
            } else if (name == null || (sql.isPostgres() && name.parts().size() > 1)) {
                tests.add("(" + withoutStar(value) + ") IS NULL");
            }
        }
        return !tests.isEmpty() && isRejectedAsCondition("(FALSE AND " + String.join(" AND ", tests) + ")");
    }

    /**
     * In a {@code WHERE} clause, MySQL assigns an aggregate to its subquery instead of rejecting it. So the item is
     * selected from no rows, which returns a row only with an aggregate.
     */
    private boolean returnsRowWithoutInput(Expression value) throws SQLException {
        String from =
                select.from().stream().map(Node::text).collect(Collectors.joining(", ", " FROM ", " WHERE FALSE"));
        String with = sql.tree().descendants(With.class).stream()
                .limit(1)
                .map(Node::text)
                .collect(Collectors.joining());
        try {
            return select.from().isEmpty()
                    || !Sql.queryRows(
                                    connection,
                                    sql.of(with + " SELECT " + value.text() + from)
                                            .replacePlaceholders(alias -> "FALSE"))
                            .isEmpty();
        } catch (SQLException needsOuterQuery) {
            if (SqlFailure.of(needsOuterQuery).kind() != SqlFailure.Kind.FINAL) {
                throw needsOuterQuery;
            }
            return true;
        }
    }

    /** Turns {@code (f(x)).*} into {@code (f(x))}. */
    private String withoutStar(Expression value) {
        Span span = value.span();
        return sql.tokenEquals(span.end() - 1, "*") ? sql.textOfTokenRange(span.start(), span.end() - 2) : span.text();
    }

    private boolean callsFunction(Expression value, String property) throws SQLException {
        Object[] names = value.calls().stream()
                .map(call -> call.name().last())
                .distinct()
                .toArray();
        return names.length > 0
                && !Sql.queryString(
                                connection,
                                "SELECT 1 FROM pg_catalog.pg_proc WHERE " + property + " AND proname IN (?"
                                        + ", ?".repeat(names.length - 1) + ") LIMIT 1",
                                names)
                        .isEmpty();
    }

    private boolean isRejectedAsCondition(String condition) throws SQLException {
        Expression where = select.where();
        int afterTables = (select.from().isEmpty()
                        ? select.items().get(select.items().size() - 1)
                        : select.from().get(select.from().size() - 1))
                .span()
                .end();
        String probe = where == null
                ? sql.replaceTokens(afterTables, afterTables, "WHERE " + condition)
                : where.span().replaceWith(condition + " AND (" + where.text() + ")");
        Savepoint savepoint = sql.isPostgres() && !connection.getAutoCommit() ? connection.setSavepoint() : null;
        try {
            Sql.execute(connection, dialect.explainPrefix() + sql.of(probe).replacePlaceholders(alias -> "FALSE"));
            return false;
        } catch (SQLException rejected) {
            if (!GROUPING_ERROR_IN_POSTGRESQL.equals(rejected.getSQLState())
                    && rejected.getErrorCode() != INVALID_GROUP_FUNCTION_IN_MYSQL) {
                throw rejected;
            }
            if (savepoint != null) {
                connection.rollback(savepoint);
            }
            return true;
        }
    }
}
