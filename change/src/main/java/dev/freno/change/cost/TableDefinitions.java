package dev.freno.change.cost;

import dev.freno.change.catalog.Catalog;
import dev.freno.change.catalog.TableId;
import dev.freno.change.sql.Sql;
import dev.freno.change.table.Dialect;
import dev.freno.change.table.Index;
import dev.freno.change.table.PostgreSqlDialect;
import dev.freno.change.table.TableKey;
import dev.freno.change.table.UniqueKeyFinder;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Reads the columns of tables from the catalog, once for each name. Confined to a thread. */
final class TableDefinitions {
    private static final String POSTGRESQL_COLUMNS = """
            SELECT attname AS field, quote_ident(attname) AS quoted, typname AS type, attcollation AS collation,
              CASE WHEN attnotnull THEN 'NO' END AS "null", attnum, relkind, relhassubclass
            FROM pg_attribute JOIN pg_type ON pg_type.oid = atttypid JOIN pg_class ON pg_class.oid = attrelid
            WHERE attrelid = to_regclass(?) AND NOT attisdropped ORDER BY attnum""";

    /**
     * A column of a table.
     *
     * @param name the name without quotes; in lower case on MySQL, which ignores the case of column names
     * @param type the type, without a length. All integer types are {@code integer}
     * @param isSystem whether this is a column such as PostgreSQL's {@code ctid}, which {@code *} leaves out
     */
    record Column(String name, String quoted, String type, String collation, boolean isNullable, boolean isSystem) {
        /** Returns whether {@code =} between the two columns means the same as {@code GROUP BY} on each of them. */
        boolean comparesLike(Column other) {
            return type.equals(other.type) && collation.equals(other.collation);
        }
    }

    /**
     * A table or a view.
     *
     * @param hasHeirs whether other PostgreSQL tables inherit from this one. They can repeat its keys
     */
    record Definition(TableId id, String quoted, List<Column> columns, boolean isPartitioned, boolean hasHeirs) {
        @Nullable Column column(String name) {
            return columns.stream()
                    .filter(column -> column.name().equals(name))
                    .findFirst()
                    .orElse(null);
        }
    }

    final Connection connection;
    final Dialect dialect;
    final boolean isPostgres;
    private final Catalog catalog;
    private final Map<String, @Nullable Definition> definitions = new HashMap<>();

    TableDefinitions(Connection connection, Dialect dialect) {
        this.connection = connection;
        this.dialect = dialect;
        this.catalog = Catalog.of(connection, dialect);
        this.isPostgres = dialect instanceof PostgreSqlDialect;
    }

    /** Returns the definition of a table whose name is given as in SQL; null if there is no such table. */
    @Nullable Definition find(String table) throws SQLException {
        if (!definitions.containsKey(table)) {
            TableId id = catalog.resolve(table);
            definitions.put(table, id == null ? null : read(id, table));
        }
        return definitions.get(table);
    }

    /** Returns whether the server is MySQL, as opposed to MariaDB or PostgreSQL. */
    boolean isMySql() throws SQLException {
        return !isPostgres && !connection.getMetaData().getDatabaseProductName().equals("MariaDB");
    }

    /** Converts the unquoted name of a column to the form of {@link Column#name}. */
    String columnName(String unquoted) {
        return isPostgres ? unquoted : unquoted.toLowerCase(Locale.ROOT);
    }

    /** Returns the columns of each unique {@code NOT NULL} key of a table. */
    List<List<Column>> uniqueKeys(Definition table) throws SQLException {
        return UniqueKeyFinder.findAll(connection, dialect, table.quoted()).stream()
                .map(key -> columnsByQuotedName(table, key))
                .filter(key -> !key.isEmpty())
                .toList();
    }

    /** Looks up columns by their quoted names; empty unless all of them are found. */
    static List<Column> columnsByQuotedName(Definition table, List<String> names) {
        List<Column> found = table.columns().stream()
                .filter(column -> names.contains(column.quoted()))
                .toList();
        return found.size() == names.size() ? found : List.of();
    }

    /** Returns the quoted names of the columns with which an index of the table begins. */
    Set<String> leadingIndexColumns(Definition table) throws SQLException {
        return Index.readAll(connection, dialect, table.quoted()).stream()
                .flatMap(index -> index.paginationColumns().stream().limit(1))
                .map(TableKey.Column::name)
                .collect(Collectors.toSet());
    }

    private Definition read(TableId id, String table) throws SQLException {
        String quoted = dialect.quotedTableName(connection, table);
        List<Map<String, String>> rows = isPostgres
                ? Sql.queryRows(connection, POSTGRESQL_COLUMNS, quoted)
                : Sql.queryRows(connection, "SHOW FULL COLUMNS FROM " + quoted);
        boolean isPartitioned = rows.stream().anyMatch(row -> "p".equals(row.get("relkind")));
        boolean hasHeirs = !isPartitioned && rows.stream().anyMatch(row -> "t".equals(row.get("relhassubclass")));
        List<Column> columns = new ArrayList<>();
        for (Map<String, String> row : rows) {
            String name = row.getOrDefault("field", "");
            columns.add(new Column(
                    columnName(name),
                    row.getOrDefault("quoted", "`" + name.replace("`", "``") + "`"),
                    row.getOrDefault("type", "")
                            .replaceFirst("^(int[248]|(tiny|small|medium|big)?int\\b.*)$", "integer")
                            .replaceFirst("^varchar.*", isPostgres ? "text" : "varchar"),
                    row.getOrDefault("collation", ""),
                    hasHeirs || !"NO".equals(row.get("null")),
                    row.getOrDefault("attnum", "").startsWith("-")
                            || row.getOrDefault("extra", "").contains("INVISIBLE")));
        }
        return new Definition(id, quoted, columns, isPartitioned, hasHeirs);
    }
}
