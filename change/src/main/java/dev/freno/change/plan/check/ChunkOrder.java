package dev.freno.change.plan.check;

import dev.freno.change.catalog.Catalog;
import dev.freno.change.catalog.ForeignKey;
import dev.freno.change.catalog.TableId;
import dev.freno.change.plan.ChangePlan;
import dev.freno.change.plan.effects.Names;
import dev.freno.change.syntax.SqlStatement;
import dev.freno.change.syntax.SqlStatement.Assignment;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.syntax.TableSource.Table;
import dev.freno.change.table.Dialect;
import dev.freno.change.table.Index;
import dev.freno.change.task.ParsedJob;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashSet;
import java.util.Set;

/**
 * Determines whether a job may change its rows in any order. Most jobs may, because {@link JobChecks} refuses a chunk that
 * reads what another chunk writes. What remains are the orders that constraints and {@code ORDER BY} impose.
 */
public final class ChunkOrder {
    private final Connection connection;
    private final Dialect dialect;
    private final Catalog catalog;

    private ChunkOrder(Connection connection, Dialect dialect) throws SQLException {
        this.connection = connection;
        this.dialect = dialect;
        this.catalog = Catalog.of(connection, dialect);
    }

    /** Explains why the job's result depends on the order of its rows; empty if it does not. */
    public static String findReasonToKeepOrder(Connection connection, Dialect dialect, ChangePlan plan)
            throws SQLException {
        ChunkOrder order = new ChunkOrder(connection, dialect);
        for (SqlTemplate statement : plan.statements()) {
            if (ParsedJob.isSetting(statement)) {
                continue;
            }
            for (SqlStatement part : statement.tree().descendants(SqlStatement.class)) {
                String reason = order.findReason(statement.tree(), part);
                if (!reason.isEmpty()) {
                    return reason;
                }
            }
        }
        return "";
    }

    /** Whether a copy or move has {@code ORDER BY}, which the chunks can only follow in the order of the key. */
    public static boolean hasSortedInsert(ChangePlan plan) {
        return plan.job().changes().stream()
                .flatMap(statement -> statement.tree().descendants(SqlStatement.Insert.class).stream())
                .anyMatch(insert -> insert.source().orderBy() != null);
    }

    private String findReason(SqlStatement root, SqlStatement statement) throws SQLException {
        if (statement instanceof SqlStatement.Insert insert) {
            return findReasonOfInsert(
                    insert, GroupedUpsert.findAll(root, insert).anyMatch(GroupedUpsert::isCommutative));
        }
        if (statement instanceof SqlStatement.Update update) {
            return findReasonOfUpdate(update);
        }
        if (statement instanceof SqlStatement.Delete delete) {
            return findReasonOfDelete(delete);
        }
        return statement instanceof SqlStatement.Merge ? "the order of the rows can matter to a MERGE" : "";
    }

    private String findReasonOfInsert(SqlStatement.Insert insert, boolean addsUp) throws SQLException {
        String effect =
                (insert.handlesDuplicates() && !addsUp) || insert.source().orderBy() != null
                        ? InsertOrderCheck.findEffectOfOrder(connection, dialect, insert, addsUp)
                        : "";
        if (!effect.isEmpty()) {
            return "the order of the rows " + effect;
        }
        TableId table = resolve(insert.target());
        for (ForeignKey key : catalog.foreignKeysTo(table.name())) {
            if (table.equals(catalog.resolve(key.child()))) {
                return "rows of " + table.displayName() + " must be inserted after their parents";
            }
        }
        return "";
    }

    private String findReasonOfDelete(SqlStatement.Delete delete) throws SQLException {
        for (Table target : delete.targets()) {
            TableId table = resolve(target);
            if (Catalog.of(connection, dialect).hasRestrictingSelfReference(table.name())) {
                return "rows of " + table.displayName() + " must be deleted before their parents";
            }
        }
        return "";
    }

    /** {@code SET position = position - 1} gives a row the unique value that the previous row has just released. */
    private String findReasonOfUpdate(SqlStatement.Update update) throws SQLException {
        boolean skipsDuplicates = update.modifiers().contains(SqlStatement.Modifier.IGNORE);
        Set<String> columns = new HashSet<>();
        for (Assignment assignment : update.assignments()) {
            Set<String> words = Names.findWords(assignment.value().text());
            assignment.columns().stream()
                    .map(column -> Names.normalize(column.last()))
                    .filter(column -> skipsDuplicates || words.contains(column))
                    .forEach(columns::add);
        }
        for (Table target : update.changedTables()) {
            for (Index index :
                    Index.readAll(connection, dialect, resolve(target).name())) {
                if (index.isUnique()
                        && Names.normalize(index.columnNames()).stream().anyMatch(columns::contains)) {
                    return "the order of the rows decides whether a new value collides in the unique index "
                            + index.name();
                }
            }
        }
        return "";
    }

    private TableId resolve(Table table) throws SQLException {
        return catalog.resolveExisting(table.name().text());
    }
}
