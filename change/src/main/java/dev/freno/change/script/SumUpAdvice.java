package dev.freno.change.script;

import dev.freno.change.sql.Sql;
import dev.freno.change.syntax.Expression.Call;
import dev.freno.change.syntax.Name;
import dev.freno.change.syntax.QueryBody.Select;
import dev.freno.change.syntax.SqlStatement.Insert;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.table.Dialect;
import dev.freno.change.table.UniqueKeyFinder;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Suggests an upsert in place of a plain {@code INSERT … SELECT … GROUP BY}, so that the rows of a group may be in several
 * chunks. The plain statement would fail on a group that is already stored, and otherwise has the same result.
 */
final class SumUpAdvice {
    /** How the stored and the new value of each aggregate function are combined. */
    private static final Map<String, String> COMBINATIONS =
            Map.of("count", "%s + %s", "sum", "%s + %s", "max", "GREATEST(%s, %s)", "min", "LEAST(%s, %s)");

    private SumUpAdvice() {}

    /** Returns the statement with an upsert clause, which is not checked yet; null if there is no such statement. */
    static @Nullable String addUpsert(Connection connection, SqlTemplate sql) throws SQLException {
        if (!(sql.tree() instanceof Insert insert)
                || insert.handlesDuplicates()
                || !insert.returning().isEmpty()) {
            return null;
        }
        Select select = insert.source().select();
        if (select == null || select.groupBy() == null) {
            return null;
        }
        Dialect dialect = Dialect.of(connection);
        String table =
                dialect.quotedTableName(connection, insert.target().name().text());
        List<String> columns = insert.columns().isEmpty()
                ? List.copyOf(Sql.readColumnTypes(connection, table).keySet())
                : insert.columns().stream().map(Name::text).toList();
        String target = insert.target().alias() == null
                ? insert.target().name().text()
                : insert.target().alias().name().text();
        List<String> assignments = new ArrayList<>();
        Set<String> grouped = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
        for (int i = 0; i < Math.min(columns.size(), select.items().size()); i++) {
            String column = columns.get(i);
            String combination = findCombination(select.items().get(i).value().calls());
            if (combination == null) {
                grouped.add(sql.unquoteIdentifier(column));
            } else {
                String added = sql.isPostgres() ? "excluded." + column : "VALUES(" + column + ")";
                assignments.add(column + " = " + combination.formatted(target + "." + column, added));
            }
        }
        for (List<String> key : UniqueKeyFinder.findAll(connection, dialect, table)) {
            if (!assignments.isEmpty()
                    && key.stream().map(sql::unquoteIdentifier).allMatch(grouped::contains)) {
                String clause = sql.isPostgres()
                        ? " ON CONFLICT (" + String.join(", ", key) + ") DO UPDATE SET "
                        : " ON DUPLICATE KEY UPDATE ";
                return sql + clause + String.join(", ", assignments);
            }
        }
        return null;
    }

    private static @Nullable String findCombination(List<Call> calls) {
        return calls.stream()
                .map(call -> call.name().last().toLowerCase(Locale.ROOT))
                .filter(COMBINATIONS::containsKey)
                .findFirst()
                .map(COMBINATIONS::get)
                .orElse(null);
    }
}
