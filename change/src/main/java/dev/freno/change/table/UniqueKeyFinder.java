package dev.freno.change.table;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Comparator;
import java.util.List;

/** Finds the unique keys of any table, including joined tables by which a job is not split into chunks. */
public final class UniqueKeyFinder {
    private UniqueKeyFinder() {}

    /**
     * Returns the quoted columns of the primary key, or else of a unique {@code NOT NULL} key; empty if there is
     * neither.
     */
    public static List<String> findColumns(Connection connection, Dialect dialect, String table) throws SQLException {
        return findAll(connection, dialect, table).stream().findFirst().orElse(List.of());
    }

    /** Returns the quoted columns of each unique {@code NOT NULL} key of a table, with the primary key first. */
    public static List<List<String>> findAll(Connection connection, Dialect dialect, String table) throws SQLException {
        String quoted = table.isEmpty() ? "" : dialect.quotedTableName(connection, table);
        List<Index> indexes = quoted.isEmpty() ? List.of() : Index.readAll(connection, dialect, quoted);
        return indexes.stream()
                .filter(Index::isUniqueAndNotNull)
                .sorted(Comparator.comparing(index -> !index.isPrimary()))
                .map(index ->
                        index.parts().stream().map(part -> part.column().name()).toList())
                .toList();
    }

    /** Returns the quoted columns of each unique index, by which {@code =} finds at most one row of a quoted table. */
    public static List<List<String>> findIncludingNullable(Connection connection, Dialect dialect, String table)
            throws SQLException {
        return Index.readAll(connection, dialect, table).stream()
                .filter(Index::isUnique)
                .map(index ->
                        index.parts().stream().map(part -> part.column().name()).toList())
                .toList();
    }
}
