package dev.freno.change.plan;

import dev.freno.change.catalog.Catalog;
import dev.freno.change.catalog.TableId;
import dev.freno.change.plan.effects.ChunkedStatement;
import dev.freno.change.plan.effects.ChunkedStatement.ChunkedTable;
import dev.freno.change.plan.effects.Names;
import dev.freno.change.sql.RefusedException;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.table.Dialect;
import dev.freno.change.table.Index;
import dev.freno.change.table.TableKey;
import dev.freno.change.task.JobFlags;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;

/** What all steps in the planning of one job share: the session, its catalog, the table that is split into chunks, and the flags. */
public record Planning(
        Connection connection, Dialect dialect, Catalog catalog, TableKey key, ChunkedTable table, JobFlags flags) {
    public static Planning of(Connection connection, Dialect dialect, TableKey key, JobFlags flags)
            throws SQLException {
        Catalog catalog = Catalog.of(connection, dialect);
        List<String> keyColumns = key.isUnique()
                ? key.columnNames().stream().map(Names::normalize).toList()
                : List.of();
        TableId table = catalog.resolveExisting(key.table());
        Planning planning = new Planning(connection, dialect, catalog, key, new ChunkedTable(table, keyColumns), flags);
        planning.requireExactKeys();
        return planning;
    }

    /** A chunk selects its rows by values that freno has read and sends back. Without a key, any index can supply them. */
    private void requireExactKeys() throws SQLException {
        for (String column : catalog.inexactlyTransferredColumns(table.id())) {
            List<String> selecting = key.isUnique()
                    ? key.columnNames()
                    : Index.readAll(connection, dialect, key.table()).stream()
                            .flatMap(index -> index.paginationColumns().stream())
                            .map(TableKey.Column::name)
                            .toList();
            if (Names.normalize(selecting).contains(Names.normalize(column))) {
                throw new RefusedException(
                        RefusedException.Reason.UNSUPPORTED_SYNTAX,
                        "freno selects the rows of a chunk by the text in " + column + ", but this session can alter"
                                + " text on its way to the server. Use SET NAMES utf8mb4, and an sql_mode without"
                                + " EMPTY_STRING_IS_NULL. If that mode was on, write NULL for each '' in the statements");
            }
        }
    }

    public ChunkedStatement resolve(SqlTemplate statement) throws SQLException {
        return new ChunkedStatement(catalog, table, statement);
    }
}
