package dev.freno.change.plan.check;

import dev.freno.change.catalog.Catalog;
import dev.freno.change.sql.Sql;
import dev.freno.change.syntax.ColumnEquality;
import dev.freno.change.syntax.FromItem;
import dev.freno.change.syntax.RowChange;
import dev.freno.change.syntax.SqlStatement;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.table.Dialect;
import dev.freno.change.table.TableKey;
import dev.freno.change.table.UniqueKeyFinder;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether the chunks of a {@code DELETE} or {@code UPDATE} with a join are independent of each other. The
 * <em>driver</em> is the joined table whose key ranges define the chunks.
 */
final class JoinAnalysis {
    private static final int QUERY_TIMEOUT_SECONDS = 600;

    private final Connection connection;
    private final Dialect dialect;
    private final Catalog catalog;
    private final RowChange query;
    private final SqlTemplate sql;
    private final FromItem chunkedTable;
    private final TableKey key;

    private JoinAnalysis(Connection connection, Dialect dialect, RowChange query, FromItem chunkedTable, TableKey key) {
        this.connection = connection;
        this.dialect = dialect;
        this.catalog = Catalog.of(connection, dialect);
        this.query = query;
        this.sql = query.span().source();
        this.chunkedTable = chunkedTable;
        this.key = key;
    }

    /**
     * Creates the join analysis for a {@code DELETE} or {@code UPDATE} that has exactly one {@code {chunk}}
     * placeholder, for one of its joined tables. Returns null for any other statement.
     */
    static @Nullable JoinAnalysis of(Connection connection, Dialect dialect, SqlTemplate statement, TableKey key) {
        List<Integer> chunks = statement.chunkPlaceholderIndexes();
        int verb = chunks.size() == 1 ? statement.enclosingQueryStart(chunks.get(0)) : -1;
        RowChange query = statement.tree().descendants(RowChange.class).stream()
                .filter(change -> change.verbIndex() == verb)
                .findFirst()
                .orElse(null);
        if (query == null) {
            return null;
        }
        List<String> alias = statement
                .of(statement.tokens.get(chunks.get(0)).tableAliasPrefix())
                .qualifiedNameAt(0);
        List<FromItem> drivers = alias.isEmpty()
                ? query.changedItems()
                : query.fromItems().stream()
                        .filter(source -> source.isQualifiedBy(alias.get(alias.size() - 1)))
                        .toList();
        return drivers.size() == 1 ? new JoinAnalysis(connection, dialect, query, drivers.get(0), key) : null;
    }

    boolean changesSeveralTables() {
        return query.changedItems().size() > 1;
    }

    /**
     * Whether each changed row joins to only one row of the chunked table, and so belongs to one chunk. A join on a
     * unique key proves that, as in {@code items.order_id = orders.id}. For a {@code DELETE} with other inner joins, a
     * query checks the data.
     */
    boolean changesEachRowInOneChunk() throws SQLException {
        List<FromItem> targets = query.changedItems();
        List<String> tables = new ArrayList<>();
        for (FromItem target : targets) {
            tables.add(catalog.resolveExisting(target.table()).name());
        }
        boolean areTargetsDistinct = Set.copyOf(tables).size() == tables.size();
        if (areTargetsDistinct && descendantsOfChunkedTable().containsAll(targets)) {
            return true;
        }
        if (!(query instanceof SqlStatement.Delete)
                || !key.isUnique()
                || query.fromItems().stream().anyMatch(source -> !source.isInnerJoined())) {
            return false;
        }
        for (String table : Set.copyOf(tables)) {
            List<FromItem> uses = IntStream.range(0, targets.size())
                    .filter(i -> tables.get(i).equals(table))
                    .mapToObj(targets::get)
                    .toList();
            if (!uses.equals(List.of(chunkedTable)) && hasRowJoinedToSeveralChunks(table, uses)) {
                return false;
            }
        }
        return true;
    }

    private List<FromItem> descendantsOfChunkedTable() throws SQLException {
        List<FromItem> descendants = new ArrayList<>(List.of(chunkedTable));
        for (int i = 0; i < descendants.size(); i++) {
            FromItem parent = descendants.get(i);
            List<List<String>> parentKeys = UniqueKeyFinder.findAll(connection, dialect, parent.table());
            for (FromItem child : query.fromItems()) {
                if (!child.table().isEmpty()
                        && !descendants.contains(child)
                        && parentKeys.stream()
                                .anyMatch(columns -> columns.stream()
                                        .allMatch(column -> isJoinedOnParentColumn(
                                                child, parent, sql.unquoteIdentifier(column))))) {
                    descendants.add(child);
                }
            }
        }
        return descendants;
    }

    private boolean isJoinedOnParentColumn(FromItem child, FromItem parent, String column) {
        return ColumnEquality.findFor(query, child).stream()
                .anyMatch(equality -> equality.startsAt(child) && parent.isColumn(equality.right(), column));
    }

    /**
     * Queries whether a row to delete joins to several rows of the chunked table. Only MySQL and MariaDB have
     * multi-table deletes.
     */
    private boolean hasRowJoinedToSeveralChunks(String table, List<FromItem> uses) throws SQLException {
        List<String> columns = UniqueKeyFinder.findColumns(connection, dialect, table);
        if (columns.isEmpty()) {
            return true;
        }
        String rows = " FROM " + query.fromText() + " WHERE "
                + sql.of(query.whereText()).replacePlaceholders(alias -> "TRUE");
        String pairs = uses.stream()
                .map(use -> "SELECT DISTINCT " + aliasedColumnList(use, columns, "t") + ", "
                        + aliasedColumnList(chunkedTable, key.columnNames(), "d") + rows)
                .collect(Collectors.joining(" UNION "));
        String byTarget =
                IntStream.range(0, columns.size()).mapToObj(i -> "t" + i).collect(Collectors.joining(", "));
        String limited = connection.getMetaData().getDatabaseProductName().equals("MariaDB")
                ? "SET STATEMENT max_statement_time = " + QUERY_TIMEOUT_SECONDS + " FOR SELECT"
                : "SELECT /*+ MAX_EXECUTION_TIME(" + QUERY_TIMEOUT_SECONDS + "000) */";
        return !Sql.queryString(
                        connection,
                        limited + " 1 FROM (" + pairs + ") pairs GROUP BY " + byTarget + " HAVING COUNT(*) > 1 LIMIT 1")
                .isEmpty();
    }

    private static String aliasedColumnList(FromItem source, List<String> columns, String prefix) {
        return IntStream.range(0, columns.size())
                .mapToObj(i -> source.qualifier() + "." + columns.get(i) + " AS " + prefix + i)
                .collect(Collectors.joining(", "));
    }
}
