package dev.freno.change.cost;

import dev.freno.change.cost.TableDefinitions.Column;
import dev.freno.change.cost.TableDefinitions.Definition;
import dev.freno.change.plan.ChangePlan;
import dev.freno.change.plan.ChangePlan.ChangeWithWhereClause;
import dev.freno.change.syntax.Expression;
import dev.freno.change.syntax.SqlStatement;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.syntax.TableSource.Factor;
import dev.freno.change.syntax.TableSource.Table;
import dev.freno.change.table.Dialect;
import dev.freno.change.table.TableKey;
import dev.freno.change.task.ParsedJob;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/**
 * Splits a joined {@code DELETE} by a table that points to the deleted rows:
 *
 * <pre>{@code
 * DELETE b FROM bodies b JOIN versions v ON v.body = b.id WHERE v.old AND v.{chunk}
 * }</pre>
 *
 * <p>Chunks of {@code bodies} need an index on {@code versions (body)}. Chunks of {@code versions} need none, and read as
 * much as the plain statement.
 *
 * <p>Preconditions: the statement has only inner joins of tables, and deletes from one of them. The other table's columns
 * equal a whole key of that table, so that a chunk deletes at most one row for each of its own. No foreign key refers to
 * the deleted rows. Both forms can start again at the first row, so that either can resume the other's checkpoint.
 */
public final class ReversedJoin {
    private ReversedJoin() {}

    /** Returns the tasks that split a statement by another table; none unless the preconditions on the statement hold. */
    public static List<ParsedJob> findTasks(Connection connection, SqlTemplate statement, ChangePlan usual)
            throws SQLException {
        ChangeWithWhereClause matching = usual.matching();
        if (matching == null
                || matching.hasChildren()
                || !usual.canRestartFromFirstRow()
                || !(statement.tree() instanceof SqlStatement.Delete delete)
                || delete.targets().size() != 1
                || delete.with() != null) {
            return List.of();
        }
        Scope scope = new Scope(new TableDefinitions(connection, Dialect.of(connection)), delete, null);
        Table target = delete.targets().get(0);
        Definition definition = scope.definitionOf(target);
        Expression where = delete.where();
        if (definition == null
                || where == null
                || !scope.factors.stream()
                        .allMatch(factor -> factor instanceof Table && !delete.isOnNullableSide(factor))) {
            return List.of();
        }
        List<List<Column>> keys = scope.tables.uniqueKeys(definition);
        List<ParsedJob> tasks = new ArrayList<>();
        for (Factor other : scope.factors) {
            List<String> pointedTo = scope.links().stream()
                    .filter(link -> link.from().factor().equals(other)
                            && link.to().factor().equals(target))
                    .map(link -> link.to().column())
                    .toList();
            if (!other.equals(target)
                    && keys.stream()
                            .anyMatch(key -> key.stream().allMatch(column -> pointedTo.contains(column.name())))) {
                String chunked = "(" + where.text() + ") AND " + Scope.qualifierAsWritten((Table) other) + "."
                        + SqlTemplate.CHUNK;
                tasks.add(new ParsedJob(
                        usual.job().userText(),
                        ((Table) other).name().text(),
                        List.of(statement.of(where.span().replaceWith(chunked))),
                        null));
            }
        }
        return tasks;
    }

    /**
     * Returns whether each plan can resume from a position that the other has saved. A resumed {@code DELETE} also visits
     * the rows before its position, so the position only has to be a value of the key's type. If the keys have different
     * names, the job starts again.
     */
    public static boolean canShareCheckpoint(ChangePlan usual, ChangePlan reversed) {
        TableKey key = reversed.key();
        return reversed.canRestartFromFirstRow()
                && key.isUnique()
                && key.supportsKeysetPagination()
                && (!key.columnNames().equals(usual.key().columnNames())
                        || (key.isSingleIntegerColumn()
                                && key.columns().equals(usual.key().columns())));
    }
}
