package dev.freno.client.change.plan;

import dev.freno.client.change.sql.ForeignKey;
import dev.freno.client.change.sql.ParsedQuery;
import dev.freno.client.change.sql.ParsedQuery.FromItem;
import dev.freno.client.change.sql.Sql;
import dev.freno.client.change.sql.SqlTemplate;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Decides whether an {@code UPDATE} with a self-join reads only columns that it does not change from the other rows, as
 * in {@code UPDATE t SET parent_name = p.name FROM t p WHERE p.id = t.parent}. In case of doubt, the result is false.
 */
final class SelfJoinCheck {
    /**
     * Selects the columns that an {@code UPDATE} can change without assigning them: the generated columns, and an empty
     * name, which stands for any column, if the table has an update trigger.
     */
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
    private final DependencyAnalyzer dependencies;
    private final ParsedQuery update;
    private final SqlTemplate sql;
    private final FromItem target;

    SelfJoinCheck(Connection connection, DependencyAnalyzer dependencies, ParsedQuery update, FromItem target) {
        this.connection = connection;
        this.dependencies = dependencies;
        this.update = update;
        this.sql = update.sql;
        this.target = target;
    }

    boolean readsOnlyUnchangedColumns() throws SQLException {
        String table = dependencies.normalizedName(target.table());
        Set<String> changed = changedColumns(table);
        if (changed.contains("") || sql.containsKeyword(Set.of("NATURAL", "TABLE"))) {
            return false;
        }
        List<FromItem> selfJoins = new ArrayList<>();
        for (ParsedQuery query : ParsedQuery.findAllQueries(sql)) {
            for (FromItem source : query.sources) {
                boolean isUpdatedTable = !source.table().isEmpty()
                        && dependencies.normalizedName(source.table()).equals(table);
                boolean isJoinInParentheses = sql.tokenEquals(source.start(), "(")
                        && !sql.isKeyword(source.start() + 1, Set.of("SELECT", "VALUES", "WITH"));
                if (isJoinInParentheses || (isUpdatedTable && !source.isBare())) {
                    return false; // This FROM item can rename columns, so the columns that it reads are unknown.
                }
                if (isUpdatedTable && !source.equals(target)) {
                    selfJoins.add(source);
                }
            }
        }
        List<Integer> assigned = sql.assignedColumnIndexes();
        for (int i = 1; i < sql.tokens.size(); i++) {
            if (!assigned.contains(i) && mayReadChangedColumn(i, changed, selfJoins)) {
                return false;
            }
        }
        return true;
    }

    /** Returns the columns that the update can change, in lower case. An empty name stands for any column. */
    private Set<String> changedColumns(String table) throws SQLException {
        Set<String> changed = new HashSet<>();
        for (String column : Sql.queryColumn(
                connection, sql.isPostgres() ? IMPLICIT_CHANGES : MYSQL_IMPLICIT_CHANGES, table, table)) {
            changed.add(column.isEmpty() ? "" : SqlTextSearch.normalizeName(column));
        }
        for (int column : sql.assignedColumnIndexes()) {
            List<String> name = sql.qualifiedNameAt(column);
            changed.add(SqlTextSearch.normalizeName(name.get(sql.isPostgres() ? 0 : name.size() - 1)));
        }
        for (ForeignKey key : dependencies.catalog().foreignKeysTo(table)) {
            if (!Collections.disjoint(changed, SqlTextSearch.normalizeNames(key.parentColumns()))) {
                // A foreign key references a changed column, so ON UPDATE CASCADE may change any other column.
                changed.add("");
            }
        }
        return changed;
    }

    private boolean mayReadChangedColumn(int token, Set<String> changed, List<FromItem> selfJoins) {
        if (sql.tokenEquals(token, "*")) {
            return sql.tokenEquals(token - 1, ".")
                    || sql.tokenEquals(token - 1, ",")
                    || sql.tokenEquals(token + 1, "FROM")
                    || sql.tokenEquals(token + 1, ",");
        }
        List<String> name = sql.tokenEquals(token - 1, ".") || sql.tokenEquals(token - 1, "AS")
                ? List.of()
                : sql.qualifiedNameAt(token);
        if (name.isEmpty()
                || selfJoins.stream().anyMatch(rows -> rows.start() <= token && token < rows.end())
                || (target.start() <= token && token < target.end())) {
            return false;
        }
        boolean isChanged = changed.contains(SqlTextSearch.normalizeName(name.get(name.size() - 1)));
        if (name.size() > 1) {
            return isChanged && isTableNameOrAlias(name.get(name.size() - 2), selfJoins);
        }
        boolean isOfTarget = update.sources.size() == 1 && sql.enclosingQueryStart(token) == update.verb;
        // In PostgreSQL, a bare table alias in an expression reads the whole row, including the changed columns.
        return (isChanged && !isOfTarget) || (sql.isPostgres() && isTableNameOrAlias(name.get(0), selfJoins));
    }

    private boolean isTableNameOrAlias(String name, List<FromItem> sources) {
        return sources.stream().anyMatch(source -> update.isTableNameOrAlias(name, source));
    }
}
