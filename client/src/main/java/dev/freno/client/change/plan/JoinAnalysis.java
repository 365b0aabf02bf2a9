package dev.freno.client.change.plan;

import dev.freno.client.change.sql.Dialect;
import dev.freno.client.change.sql.ParsedQuery;
import dev.freno.client.change.sql.ParsedQuery.ColumnEquality;
import dev.freno.client.change.sql.ParsedQuery.FromItem;
import dev.freno.client.change.sql.ParsedQuery.JoinType;
import dev.freno.client.change.sql.ParsedQuery.TokenRange;
import dev.freno.client.change.sql.Sql;
import dev.freno.client.change.sql.SqlTemplate;
import dev.freno.client.change.sql.TableKey;
import dev.freno.client.change.sql.UniqueKeyFinder;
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
    private final DependencyAnalyzer dependencies;
    private final ParsedQuery query;
    private final SqlTemplate sql;
    private final FromItem chunkedTable;
    private final TableKey key;

    private JoinAnalysis(
            Connection connection, Dialect dialect, ParsedQuery query, FromItem chunkedTable, TableKey key) {
        this.connection = connection;
        this.dialect = dialect;
        this.dependencies = new DependencyAnalyzer(connection, dialect);
        this.query = query;
        this.sql = query.sql;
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
        if (!statement.isKeyword(verb, Set.of("DELETE", "UPDATE"))) {
            return null;
        }
        ParsedQuery query = new ParsedQuery(statement, verb);
        List<String> alias = statement
                .of(statement.tokens.get(chunks.get(0)).tableAliasPrefix())
                .qualifiedNameAt(0);
        List<FromItem> drivers = alias.isEmpty()
                ? query.changedTables()
                : query.sources.stream()
                        .filter(source -> query.isTableNameOrAlias(alias.get(alias.size() - 1), source))
                        .toList();
        return drivers.size() == 1 ? new JoinAnalysis(connection, dialect, query, drivers.get(0), key) : null;
    }

    boolean changesSeveralTables() {
        return query.changedTables().size() > 1;
    }

    /**
     * Whether each changed row joins to only one row of the chunked table, and so belongs to one chunk. A join on a
     * unique key proves that, as in {@code items.order_id = orders.id}. For a {@code DELETE} with other inner joins, a
     * query checks the data.
     */
    boolean changesEachRowInOneChunk() throws SQLException {
        List<FromItem> targets = query.changedTables();
        List<String> tables = new ArrayList<>();
        for (FromItem target : targets) {
            tables.add(dependencies.normalizedName(target.table()));
        }
        boolean areTargetsDistinct = Set.copyOf(tables).size() == tables.size();
        if (areTargetsDistinct && descendantsOfChunkedTable().containsAll(targets)) {
            return true;
        }
        if (!query.startsWithKeyword("DELETE")
                || !key.isUnique()
                || query.sources.stream().anyMatch(source -> source.join() != JoinType.INNER)) {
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
            for (FromItem child : query.sources) {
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
        return query.columnEqualities(child).stream()
                .anyMatch(equality -> equality.left().size() > 1
                        && query.isTableNameOrAlias(
                                equality.left().get(equality.left().size() - 2), child)
                        && query.refersToColumn(equality.right(), parent, column));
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
        String rows = " FROM " + query.fromClause() + " WHERE "
                + sql.of(query.whereCondition()).replacePlaceholders(alias -> "TRUE");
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

    /**
     * Whether a self-join or subquery on the changed table reads the same values regardless of earlier chunks. That
     * holds if only the row being changed is read, or only columns that the {@code UPDATE} does not assign.
     */
    boolean isUnaffectedByEarlierChunks(SqlTemplate.TableReference use) throws SQLException {
        return query.changedTables().equals(List.of(chunkedTable))
                && dependencies.normalizedName(use.table()).equals(dependencies.normalizedName(key.table()))
                && (readsOnlyTheChangedRow(use)
                        || (query.startsWithKeyword("UPDATE")
                                && query.verb == 0
                                && new SelfJoinCheck(connection, dependencies, query, chunkedTable)
                                        .readsOnlyUnchangedColumns()));
    }

    /**
     * Whether a subquery on the changed table reads only the row being changed, as in {@code UPDATE t SET … FROM
     * (SELECT u.id, … FROM t u JOIN …) c WHERE t.id = c.id} or {@code WHERE id IN (SELECT id FROM t WHERE …)}.
     */
    private boolean readsOnlyTheChangedRow(SqlTemplate.TableReference use) throws SQLException {
        if (!key.isUnique()) {
            return false;
        }
        if (isSelfLookupByKey(use)) {
            return true;
        }
        for (FromItem source : query.sources) {
            ParsedQuery inner = query.subquery(source);
            if (inner == null || inner.verb != use.enclosingQueryStart() || !hasNoGroupingOrLimit(inner)) {
                continue;
            }
            return inner.sources.stream()
                    .filter(table -> table.start() == use.at() && table.join() == JoinType.INNER)
                    .anyMatch(table -> key.columnNames().stream()
                            .map(sql::unquoteIdentifier)
                            .allMatch(column -> columnsJoinedToKey(source, inner, column).stream()
                                    .anyMatch(item ->
                                            inner.refersToColumn(sql.qualifiedNameAt(item.start()), table, column))));
        }
        return false;
    }

    private boolean isSelfLookupByKey(SqlTemplate.TableReference use) throws SQLException {
        ParsedQuery inner = new ParsedQuery(sql, use.enclosingQueryStart());
        String column = sql.unquoteIdentifier(key.columnNames().get(0));
        List<String> selected = sql.qualifiedNameAt(inner.verb + 1);
        return key.columnNames().size() == 1
                && hasNoGroupingOrLimit(inner)
                && sql.tokenEquals(inner.verb + 2 * selected.size(), "FROM")
                && inner.sources.stream()
                        .anyMatch(table -> table.start() == use.at() && inner.refersToColumn(selected, table, column))
                && query.conjuncts(query.where + 1, query.tail).stream().anyMatch(part -> {
                    List<String> tested = sql.qualifiedNameAt(part.start());
                    int in = part.start() + 2 * tested.size() - 1;
                    return query.refersToColumn(tested, chunkedTable, column)
                            && sql.tokenEquals(in, "IN")
                            && in + 2 == inner.verb
                            && inner.end + 1 == part.end();
                });
    }

    private boolean hasNoGroupingOrLimit(ParsedQuery inner) throws SQLException {
        return inner.tail == inner.end
                && inner.sources.stream().noneMatch(source -> source.join() == JoinType.OTHER)
                && UnchunkableClauseCheck.worksRowByRow(connection, dialect, sql, inner.verb);
    }

    /** Returns the columns in a subquery's select list that the join equates with a column of the chunked table. */
    private List<TokenRange> columnsJoinedToKey(FromItem source, ParsedQuery inner, String driverColumn) {
        List<TokenRange> joined = new ArrayList<>();
        for (TokenRange item : inner.splitAtCommas(
                new TokenRange(inner.verb + 1, inner.findKeyword(inner.verb, inner.where, "FROM")))) {
            int nameEnd = item.start() + 2 * sql.qualifiedNameAt(item.start()).size() - 1;
            List<String> label = sql.qualifiedNameAt(item.end() - 1);
            boolean isPlain = nameEnd == item.end() || nameEnd == item.end() - (sql.tokenEquals(nameEnd, "AS") ? 2 : 1);
            if (!isPlain || label.isEmpty() || nameEnd < item.start()) {
                continue;
            }
            for (ColumnEquality equality : query.columnEqualities(source)) {
                // JOIN … USING (id) does not name the table on its left side. Assume the chunked table only if the
                // query joins exactly two tables.
                if ((equality.left().size() > 1 || query.sources.size() == 2)
                        && query.refersToColumn(equality.left(), chunkedTable, driverColumn)
                        && query.refersToColumn(equality.right(), source, label.get(0))) {
                    joined.add(item);
                }
            }
        }
        return joined;
    }
}
