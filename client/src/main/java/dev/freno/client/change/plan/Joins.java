package dev.freno.client.change.plan;

import dev.freno.client.change.sql.Dialect;
import dev.freno.client.change.sql.Query;
import dev.freno.client.change.sql.Query.Equality;
import dev.freno.client.change.sql.Query.Join;
import dev.freno.client.change.sql.Query.Source;
import dev.freno.client.change.sql.Query.Span;
import dev.freno.client.change.sql.Sql;
import dev.freno.client.change.sql.TableKey;
import dev.freno.client.change.sql.Template;
import dev.freno.client.change.sql.UniqueKey;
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
final class Joins {
    private static final int LONGEST_QUERY_SECONDS = 600;

    private final Connection connection;
    private final Dialect dialect;
    private final Dependencies dependencies;
    private final Query query;
    private final Template sql;
    private final Source driver;
    private final TableKey key;

    private Joins(Connection connection, Dialect dialect, Query query, Source driver, TableKey key) {
        this.connection = connection;
        this.dialect = dialect;
        this.dependencies = new Dependencies(connection, dialect);
        this.query = query;
        this.sql = query.sql;
        this.driver = driver;
        this.key = key;
    }

    /**
     * Returns null unless the statement is a {@code DELETE} or {@code UPDATE} with exactly one {@code {chunk}}, for one
     * of its joined tables.
     */
    static @Nullable Joins of(Connection connection, Dialect dialect, Template statement, TableKey key) {
        List<Integer> chunks = statement.chunks();
        int verb = chunks.size() == 1 ? statement.query(chunks.get(0)) : -1;
        if (!statement.isKeyword(verb, Set.of("DELETE", "UPDATE"))) {
            return null;
        }
        Query query = new Query(statement, verb);
        List<String> alias =
                statement.of(statement.tokens.get(chunks.get(0)).alias()).name(0);
        List<Source> drivers = alias.isEmpty()
                ? query.targets()
                : query.sources.stream()
                        .filter(source -> query.isQualifier(alias.get(alias.size() - 1), source))
                        .toList();
        return drivers.size() == 1 ? new Joins(connection, dialect, query, drivers.get(0), key) : null;
    }

    boolean changesSeveralTables() {
        return query.targets().size() > 1;
    }

    /**
     * Whether each changed row joins to only one row of the chunked table, and so belongs to one chunk. A join on a
     * unique key proves that, as in {@code items.order_id = orders.id}. For a {@code DELETE} with other inner joins, a
     * query checks the data.
     */
    boolean hasEachTargetInOneChunk() throws SQLException {
        List<Source> targets = query.targets();
        List<String> tables = new ArrayList<>();
        for (Source target : targets) {
            tables.add(dependencies.fullName(target.table()));
        }
        boolean areDifferent = Set.copyOf(tables).size() == tables.size();
        if (areDifferent && descendantsOfDriver().containsAll(targets)) {
            return true;
        }
        if (!query.is("DELETE")
                || !key.isUnique()
                || query.sources.stream().anyMatch(source -> source.join() != Join.INNER)) {
            return false;
        }
        for (String table : Set.copyOf(tables)) {
            List<Source> uses = IntStream.range(0, targets.size())
                    .filter(i -> tables.get(i).equals(table))
                    .mapToObj(targets::get)
                    .toList();
            if (!uses.equals(List.of(driver)) && hasRowOfSeveralChunks(table, uses)) {
                return false;
            }
        }
        return true;
    }

    private List<Source> descendantsOfDriver() throws SQLException {
        List<Source> family = new ArrayList<>(List.of(driver));
        for (int i = 0; i < family.size(); i++) {
            Source parent = family.get(i);
            List<List<String>> parentKeys = UniqueKey.all(connection, dialect, parent.table());
            for (Source child : query.sources) {
                if (!child.table().isEmpty()
                        && !family.contains(child)
                        && parentKeys.stream()
                                .anyMatch(columns -> columns.stream()
                                        .allMatch(column -> refersTo(child, parent, sql.unquoted(column))))) {
                    family.add(child);
                }
            }
        }
        return family;
    }

    private boolean refersTo(Source child, Source parent, String column) {
        return query.equalities(child).stream()
                .anyMatch(equality -> equality.left().size() > 1
                        && query.isQualifier(equality.left().get(equality.left().size() - 2), child)
                        && query.isColumn(equality.right(), parent, column));
    }

    /**
     * Queries whether a row to delete joins to several rows of the chunked table. Only MySQL and MariaDB have
     * multi-table deletes.
     */
    private boolean hasRowOfSeveralChunks(String table, List<Source> uses) throws SQLException {
        List<String> columns = UniqueKey.columns(connection, dialect, table);
        if (columns.isEmpty()) {
            return true;
        }
        String rows =
                " FROM " + query.from() + " WHERE " + sql.of(query.condition()).with(alias -> "TRUE");
        String pairs = uses.stream()
                .map(use -> "SELECT DISTINCT " + numbered(use, columns, "t") + ", " + numbered(driver, key.names(), "d")
                        + rows)
                .collect(Collectors.joining(" UNION "));
        String byTarget =
                IntStream.range(0, columns.size()).mapToObj(i -> "t" + i).collect(Collectors.joining(", "));
        String limited = connection.getMetaData().getDatabaseProductName().equals("MariaDB")
                ? "SET STATEMENT max_statement_time = " + LONGEST_QUERY_SECONDS + " FOR SELECT"
                : "SELECT /*+ MAX_EXECUTION_TIME(" + LONGEST_QUERY_SECONDS + "000) */";
        return !Sql.text(
                        connection,
                        limited + " 1 FROM (" + pairs + ") pairs GROUP BY " + byTarget + " HAVING COUNT(*) > 1 LIMIT 1")
                .isEmpty();
    }

    private static String numbered(Source source, List<String> columns, String prefix) {
        return IntStream.range(0, columns.size())
                .mapToObj(i -> source.qualifier() + "." + columns.get(i) + " AS " + prefix + i)
                .collect(Collectors.joining(", "));
    }

    /**
     * Whether a second reference to the changed table is unaffected by earlier chunks, because the statement reads
     * through it only the row being changed, or only columns that the {@code UPDATE} does not assign.
     */
    boolean isUnaffectedByEarlierChunks(Template.Use use) throws SQLException {
        return query.targets().equals(List.of(driver))
                && dependencies.fullName(use.table()).equals(dependencies.fullName(key.table()))
                && (readsOnlyTheChangedRow(use)
                        || (query.is("UPDATE")
                                && query.verb == 0
                                && new UnchangedColumns(connection, dependencies, query, driver).areAllThatIsRead()));
    }

    /**
     * Whether a subquery on the changed table reads only the row being changed, as in {@code UPDATE t SET … FROM
     * (SELECT u.id, … FROM t u JOIN …) c WHERE t.id = c.id} or {@code WHERE id IN (SELECT id FROM t WHERE …)}.
     */
    private boolean readsOnlyTheChangedRow(Template.Use use) {
        if (!key.isUnique()) {
            return false;
        }
        if (isLookupOfOwnKey(use)) {
            return true;
        }
        for (Source source : query.sources) {
            Query inner = query.subquery(source);
            if (inner == null || inner.verb != use.query() || !isRowByRow(inner)) {
                continue;
            }
            return inner.sources.stream()
                    .filter(table -> table.start() == use.at() && table.join() == Join.INNER)
                    .anyMatch(table -> key.names().stream()
                            .map(sql::unquoted)
                            .allMatch(column -> joinedItems(source, inner, column).stream()
                                    .anyMatch(item -> inner.isColumn(sql.name(item.start()), table, column))));
        }
        return false;
    }

    private boolean isLookupOfOwnKey(Template.Use use) {
        Query inner = new Query(sql, use.query());
        String column = sql.unquoted(key.names().get(0));
        List<String> selected = sql.name(inner.verb + 1);
        return key.names().size() == 1
                && isRowByRow(inner)
                && sql.is(inner.verb + 2 * selected.size(), "FROM")
                && inner.sources.stream()
                        .anyMatch(table -> table.start() == use.at() && inner.isColumn(selected, table, column))
                && query.conjuncts(query.where + 1, query.tail).stream().anyMatch(part -> {
                    List<String> tested = sql.name(part.start());
                    int in = part.start() + 2 * tested.size() - 1;
                    return query.isColumn(tested, driver, column)
                            && sql.is(in, "IN")
                            && in + 2 == inner.verb
                            && inner.end + 1 == part.end();
                });
    }

    private boolean isRowByRow(Query inner) {
        return inner.tail == inner.end
                && inner.sources.stream().noneMatch(source -> source.join() == Join.OTHER)
                && IntStream.range(inner.verb, inner.end)
                        .noneMatch(i -> WholeTableClauses.needsWholeTable(sql, i) && sql.query(i) == inner.verb);
    }

    /** Returns the columns in a subquery's select list that the join equates with a column of the chunked table. */
    private List<Span> joinedItems(Source source, Query inner, String driverColumn) {
        List<Span> joined = new ArrayList<>();
        for (Span item : inner.items(new Span(inner.verb + 1, inner.find(inner.verb, inner.where, "FROM")))) {
            int nameEnd = item.start() + 2 * sql.name(item.start()).size() - 1;
            List<String> label = sql.name(item.end() - 1);
            boolean isPlain = nameEnd == item.end() || nameEnd == item.end() - (sql.is(nameEnd, "AS") ? 2 : 1);
            if (!isPlain || label.isEmpty() || nameEnd < item.start()) {
                continue;
            }
            for (Equality equality : query.equalities(source)) {
                // With a third table, the bare name from USING (column) can be the column of that table.
                if ((equality.left().size() > 1 || query.sources.size() == 2)
                        && query.isColumn(equality.left(), driver, driverColumn)
                        && query.isColumn(equality.right(), source, label.get(0))) {
                    joined.add(item);
                }
            }
        }
        return joined;
    }

    /**
     * Restricts a {@code GROUP BY} subquery to the chunk's keys, if the subquery is joined to the chunked table's key
     * by a grouping column. Otherwise the database would compute all groups again for each chunk.
     */
    Template withGroupsOfChunk() {
        // MySQL can group a text column by one collation and join it by another, so only integer keys are safe there.
        if (!key.isUnique() || key.names().size() != 1 || !(sql.isPostgres() || key.isWholeNumber())) {
            return sql;
        }
        String keyColumn = key.names().get(0);
        Template limited = sql;
        for (int i = query.sources.size() - 1; i >= 0; i--) { // from the end, so that earlier positions stay valid
            Source source = query.sources.get(i);
            Query inner = query.subquery(source);
            if (inner == null || !hasIndependentGroups(inner)) {
                continue;
            }
            for (Span item : joinedItems(source, inner, sql.unquoted(keyColumn))) {
                String column = sql.text(
                        item.start(), item.start() + 2 * sql.name(item.start()).size() - 1);
                if (isGroupedBy(inner, item, column)) {
                    limited = sql.of(new Query(limited, inner.verb).withCondition(isInChunk(column, keyColumn)));
                    break;
                }
            }
        }
        return limited;
    }

    /**
     * Builds the condition that a column's value is a key of the chunk. MySQL gets {@code BETWEEN}, because it uses no
     * index for {@code IN (SELECT …)} within the subquery of an {@code UPDATE}.
     */
    private String isInChunk(String column, String keyColumn) {
        String chunkKey = "freno_chunk." + keyColumn;
        String ofChunk = " FROM " + key.table() + " freno_chunk WHERE freno_chunk." + Template.CHUNK + ")";
        return sql.isPostgres()
                ? column + " IN (SELECT " + chunkKey + ofChunk
                : column + " BETWEEN (SELECT MIN(" + chunkKey + ")" + ofChunk + " AND (SELECT MAX(" + chunkKey + ")"
                        + ofChunk;
    }

    private boolean hasIndependentGroups(Query inner) {
        Set<String> acrossGroups = Set.of(
                "LIMIT", "OFFSET", "FETCH", "OVER", "ROLLUP", "CUBE", "GROUPING", "UNION", "EXCEPT", "INTERSECT");
        return sql.is(inner.tail, "GROUP")
                && !sql.is(inner.verb + 1, "DISTINCT")
                && IntStream.range(inner.verb, inner.end).noneMatch(i -> sql.isKeyword(i, acrossGroups));
    }

    private boolean isGroupedBy(Query inner, Span item, String column) {
        Span groups = new Span(inner.tail + 2, inner.find(inner.tail, inner.end, "HAVING", "ORDER"));
        return inner.items(groups).stream()
                .map(group -> sql.text(group.start(), group.end()))
                .anyMatch(group ->
                        group.equalsIgnoreCase(column) || (group.equals("1") && item.start() == inner.verb + 1));
    }
}
