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
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether the chunks of a {@code DELETE} or {@code UPDATE} with a join are independent of each other. The
 * <em>driver</em> is the source whose key the chunks are ranges of.
 */
final class Joins {
    private static final int LONGEST_QUERY_SECONDS = 600;

    /** Triggers of an {@code UPDATE}, and columns that the server changes by itself. */
    private static final String IMPLICIT_CHANGES = """
            SELECT '' FROM pg_trigger WHERE tgrelid = to_regclass(?) AND NOT tgisinternal AND tgtype & 16 <> 0
            UNION ALL SELECT attname FROM pg_attribute WHERE attrelid = to_regclass(?) AND attgenerated <> ''""";

    private static final String MYSQL_IMPLICIT_CHANGES = """
            SELECT '' FROM information_schema.triggers WHERE event_manipulation = 'UPDATE'
              AND CONCAT('`', event_object_schema, '`.`', event_object_table, '`') = ?
            UNION ALL SELECT column_name FROM information_schema.columns
            WHERE CONCAT('`', table_schema, '`.`', table_name, '`') = ?
              AND (extra LIKE '%on update%' OR generation_expression <> '')""";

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

    /** Returns null unless the statement is a {@code DELETE} or {@code UPDATE} with one chunk, of one of its sources. */
    static @Nullable Joins of(Connection connection, Dialect dialect, Template statement, TableKey key) {
        List<Integer> chunks = statement.chunks();
        boolean isChange = statement.is(0, "DELETE") || statement.is(0, "UPDATE");
        if (!isChange || chunks.size() != 1 || statement.query(chunks.get(0)) != 0) {
            return null;
        }
        Query query = new Query(statement, 0);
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
     * Whether each row that the statement changes is joined to one row of the driver only, so that it is in one chunk.
     * The join proves that for children, as in {@code items.order_id = orders.id}. For a {@code DELETE} with other
     * inner joins, the rows themselves are examined.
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
        if (!query.is("DELETE") || query.sources.stream().anyMatch(source -> source.join() != Join.INNER)) {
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

    /** Only MySQL and MariaDB delete from several tables. */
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
     * Whether an {@code UPDATE} of the driver reads its own table at this position without seeing what earlier chunks
     * have written: it reads only the row that it updates, or only columns that it does not change.
     */
    boolean isUnaffectedByEarlierChunks(Template.Use use) throws SQLException {
        return query.is("UPDATE")
                && query.targets().equals(List.of(driver))
                && dependencies.fullName(use.table()).equals(dependencies.fullName(key.table()))
                && (readsOnlyTheUpdatedRow(use) || readsOnlyUnchangedColumns());
    }

    /** As in {@code UPDATE t SET … FROM (SELECT u.id, … FROM t u JOIN …) c WHERE t.id = c.id}. */
    private boolean readsOnlyTheUpdatedRow(Template.Use use) {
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

    private boolean isRowByRow(Query inner) {
        return inner.tail == inner.end
                && inner.sources.stream().noneMatch(source -> source.join() == Join.OTHER)
                && IntStream.range(inner.verb, inner.end)
                        .noneMatch(i -> StatementCheck.needsWholeTable(sql, i) && sql.query(i) == inner.verb);
    }

    /** The plain columns in the select list of a subquery that the join compares with a column of the driver. */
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
                if (query.isColumn(equality.left(), driver, driverColumn)
                        && query.isColumn(equality.right(), source, label.get(0))) {
                    joined.add(item);
                }
            }
        }
        return joined;
    }

    /** As in {@code UPDATE t SET parent_name = p.name FROM t p WHERE p.id = t.parent}. */
    private boolean readsOnlyUnchangedColumns() throws SQLException {
        String table = dependencies.fullName(key.table());
        List<String> changed = new ArrayList<>(
                Sql.column(connection, sql.isPostgres() ? IMPLICIT_CHANGES : MYSQL_IMPLICIT_CHANGES, table, table));
        if (changed.contains("") || sql.has(Set.of("NATURAL"))) {
            return false;
        }
        List<Integer> assigned = sql.assigned();
        for (int column : assigned) {
            List<String> name = sql.name(column);
            changed.add(name.get(sql.isPostgres() ? 0 : name.size() - 1));
        }
        Set<String> columns =
                changed.stream().map(name -> name.toLowerCase(Locale.ROOT)).collect(Collectors.toSet());
        List<Template.Use> uses = sql.tables();
        boolean isDriverShadowed =
                uses.stream().anyMatch(use -> use.at() != driver.start() && query.isQualifier(qualifier(use), driver));
        for (int i = 1; i < sql.tokens.size(); i++) {
            List<String> name = sql.is(i - 1, ".") || assigned.contains(i) ? List.of() : sql.name(i);
            boolean isOfDriver =
                    !isDriverShadowed && name.size() > 1 && query.isQualifier(name.get(name.size() - 2), driver);
            boolean isChanged = !name.isEmpty()
                    && !sql.is(i - 1, "AS")
                    && columns.contains(name.get(name.size() - 1).toLowerCase(Locale.ROOT));
            if ((isChanged && !isOfDriver) || isWholeRow(i, uses)) {
                return false;
            }
        }
        return true;
    }

    /** The alias of a table in any query of the statement, or else its name. */
    private String qualifier(Template.Use use) {
        return new Query(sql, use.query())
                .sources.stream()
                        .filter(source -> source.start() == use.at())
                        .map(source -> sql.unquoted(source.qualifier()))
                        .findFirst()
                        .orElse(use.name());
    }

    /** Whether a token is {@code *} in a select list, or a table that PostgreSQL takes as a value. */
    private boolean isWholeRow(int i, List<Template.Use> uses) {
        if (sql.is(i, "*")) {
            return sql.is(i - 1, ".")
                    || sql.is(i - 1, ",")
                    || sql.isKeyword(i - 1, Set.of("SELECT", "DISTINCT", "ALL"));
        }
        List<String> name = sql.is(i - 1, ".") ? List.of() : sql.name(i);
        return sql.isPostgres()
                && name.size() == 1
                && uses.stream().anyMatch(use -> qualifier(use).equalsIgnoreCase(name.get(0)))
                && uses.stream().noneMatch(use -> isInReference(use, i));
    }

    private boolean isInReference(Template.Use use, int i) {
        int nameEnd = use.at() + 2 * sql.name(use.at()).size() - 1;
        return i >= use.at() && i <= (sql.is(nameEnd, "AS") ? nameEnd + 1 : nameEnd);
    }

    /**
     * Limits a grouped subquery to the groups of the chunk, if it is joined to the driver's key by a column that it
     * groups by. Otherwise, the database would compute all groups again for each chunk.
     */
    Template withGroupsOfChunk() {
        // MySQL can group texts by another collation than it compares them with.
        if (key.names().size() != 1 || !(sql.isPostgres() || key.isWholeNumber())) {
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
                    limited = sql.of(new Query(limited, inner.verb)
                            .withCondition(column + " IN (SELECT freno_chunk." + keyColumn + " FROM " + key.table()
                                    + " freno_chunk WHERE freno_chunk." + Template.CHUNK + ")"));
                    break;
                }
            }
        }
        return limited;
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
