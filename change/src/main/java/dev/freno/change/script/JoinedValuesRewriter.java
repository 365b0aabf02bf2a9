package dev.freno.change.script;

import dev.freno.change.syntax.Expression;
import dev.freno.change.syntax.Node;
import dev.freno.change.syntax.SqlStatement.Assignment;
import dev.freno.change.syntax.SqlStatement.Update;
import dev.freno.change.syntax.SqlTemplate;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Rewrites PostgreSQL's {@code UPDATE … FROM} with subqueries, the only form that can run on a table without a key.
 *
 * <pre>{@code
 * UPDATE images i SET job = r.job FROM runs r WHERE r.id = i.run AND i.job IS NULL
 *
 * UPDATE images i SET job = (SELECT r.job FROM runs r WHERE r.id = i.run LIMIT 1)
 * WHERE i.job IS NULL AND EXISTS (SELECT 1 FROM runs r WHERE r.id = i.run)
 * }</pre>
 *
 * If a row has several partners, both forms take all new values from one of them, without defining which.
 */
final class JoinedValuesRewriter {
    /** Tests whether the server accepts a statement, without executing it. */
    interface Validator {
        boolean isValid(SqlTemplate statement) throws SQLException;
    }

    private JoinedValuesRewriter() {}

    /** Returns null if the update has no such form. The server decides which values and terms need the joined tables. */
    static @Nullable SqlTemplate rewrite(Update update, Validator server) throws SQLException {
        SqlTemplate sql = update.span().source();
        String target = update.from().get(0).text();
        String head = "UPDATE " + target + " SET ";
        List<String> assignments = new ArrayList<>();
        List<Assignment> joined = new ArrayList<>();
        for (Assignment assignment : update.assignments()) {
            if (server.isValid(sql.of(head + assignment.text() + " WHERE FALSE"))) {
                assignments.add(assignment.text());
            } else if (sql.tokenEquals(assignment.span().start() + 1, "=")) {
                joined.add(assignment);
            } else {
                return null;
            }
        }
        if (joined.isEmpty()) {
            return null;
        }
        List<String> ownTerms = new ArrayList<>();
        List<String> joinTerms = new ArrayList<>();
        for (Expression term : update.whereTerms()) {
            boolean isOwn = server.isValid(sql.of("SELECT 1 FROM " + target + " WHERE " + term.text()));
            (isOwn ? ownTerms : joinTerms).add("(" + term.text() + ")");
        }
        String partners = " FROM " + toList(update.from().stream().skip(1))
                + (joinTerms.isEmpty() ? "" : " WHERE " + String.join(" AND ", joinTerms));
        String select = "SELECT " + toList(joined.stream().map(Assignment::value)) + partners + " LIMIT 1";
        // A subquery that needs no column of the row runs only once, and would give all rows the same random().
        if (joined.stream().anyMatch(JoinedValuesRewriter::callsFunction) && server.isValid(sql.of(select))) {
            return null;
        }
        String columns = joined.stream()
                .map(assignment -> assignment.columns().get(0).text())
                .collect(Collectors.joining(", "));
        assignments.add((joined.size() == 1 ? columns : "(" + columns + ")") + " = (" + select + ")");
        ownTerms.add("EXISTS (SELECT 1" + partners + ")");
        SqlTemplate rewritten =
                sql.of(head + String.join(", ", assignments) + " WHERE " + String.join(" AND ", ownTerms));
        return server.isValid(rewritten) ? rewritten : null;
    }

    private static boolean callsFunction(Assignment assignment) {
        return assignment.descendants(Expression.class).stream()
                .anyMatch(value -> !value.calls().isEmpty());
    }

    private static String toList(Stream<? extends Node> nodes) {
        return nodes.map(Node::text).collect(Collectors.joining(", "));
    }
}
