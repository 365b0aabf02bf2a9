package dev.freno.change.plan;

import dev.freno.change.plan.ChunkedStatement.ChunkedTable;
import dev.freno.change.sql.Catalog;
import dev.freno.change.sql.Dialect;
import dev.freno.change.sql.SqlTemplate;
import dev.freno.change.sql.TableKey;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;

/** What all steps in the planning of one job share: the session, its catalog, and the table that is split into chunks. */
record Planning(Connection connection, Dialect dialect, Catalog catalog, TableKey key, ChunkedTable table) {
    static Planning of(Connection connection, Dialect dialect, TableKey key) throws SQLException {
        Catalog catalog = Catalog.of(connection, dialect);
        List<String> keyColumns = key.isUnique()
                ? key.columnNames().stream().map(Names::normalize).toList()
                : List.of();
        return new Planning(
                connection, dialect, catalog, key, new ChunkedTable(catalog.resolveExisting(key.table()), keyColumns));
    }

    ChunkedStatement resolve(SqlTemplate statement) throws SQLException {
        return new ChunkedStatement(catalog, table, statement);
    }
}
