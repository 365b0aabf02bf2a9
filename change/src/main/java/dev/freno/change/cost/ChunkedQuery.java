package dev.freno.change.cost;

import dev.freno.change.cost.TableDefinitions.Definition;
import dev.freno.change.syntax.Expression;
import dev.freno.change.syntax.RowSelection;
import dev.freno.change.syntax.Span;
import dev.freno.change.syntax.SqlStatement;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.syntax.TableSource.Factor;
import dev.freno.change.syntax.TableSource.Table;
import dev.freno.change.syntax.With;
import dev.freno.change.table.TableKey;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The query of a statement whose {@code WHERE} clause has the statement's only {@code {chunk}}.
 *
 * @param table the item of the {@code FROM} clause that is split into chunks
 */
record ChunkedQuery(Scope scope, Table table, Definition definition) {
    /** Returns null if the statement has several placeholders, or if its placeholder is not an {@code AND} term. */
    static @Nullable ChunkedQuery find(TableDefinitions tables, TableKey key, SqlTemplate statement)
            throws SQLException {
        List<Integer> placeholders = statement.chunkPlaceholderIndexes();
        Definition definition = placeholders.size() == 1 && key.isUnique() ? tables.find(key.table()) : null;
        if (definition == null) {
            return null;
        }
        int at = placeholders.get(0);
        List<String> prefix =
                statement.of(statement.tokens.get(at).tableAliasPrefix()).qualifiedNameAt(0);
        SqlStatement parsed = statement.tree();
        // A WITH query with the table's name would hide the table from the limits that are added to the statement.
        String name = statement.unquoteIdentifier(key.table());
        if (parsed.descendants(With.Cte.class).stream()
                .anyMatch(cte -> cte.name().last().equalsIgnoreCase(name))) {
            return null;
        }
        for (RowSelection query : parsed.descendants(RowSelection.class)) {
            Expression where = query.where();
            if (where == null
                    || where.conjuncts().stream()
                            .noneMatch(term -> term.span().equals(new Span(statement, at, at + 1)))) {
                continue;
            }
            Scope scope = new Scope(tables, query, null);
            List<Table> named = new ArrayList<>();
            for (Factor factor : scope.factors) {
                Definition table = scope.definitionOf(factor);
                if (table != null
                        && table.id().equals(definition.id())
                        && (prefix.isEmpty() || factor.qualifier().equalsIgnoreCase(prefix.get(prefix.size() - 1)))) {
                    named.add((Table) factor);
                }
            }
            return named.size() == 1 ? new ChunkedQuery(scope, named.get(0), definition) : null;
        }
        return null;
    }
}
