package dev.freno.server.group.mysql;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * Checks the definition and privileges of one backend table, without changing any rows.
 *
 * @param nameColumn the column that holds the name of a node, app, host or rule
 * @param length the number of characters that this column should hold
 */
record BackendTableValidator(String table, String nameColumn, int length) {
    static final List<BackendTableValidator> ALL = List.of(
            new BackendTableValidator("service_election", "service_id", 260),
            new BackendTableValidator("service_health", "service_id", 260),
            new BackendTableValidator("throttled_apps", "app_name", 257),
            new BackendTableValidator("skipped_hosts", "host_name", 260),
            new BackendTableValidator(RuleAuthorTable.NAME, "rule_name", 260),
            new BackendTableValidator(RuleTable.EXEMPTIONS.table, "app_name", 257),
            new BackendTableValidator(RuleTable.PAUSES.table, "store_name", 128),
            new BackendTableValidator(PauseReaderTable.NAME, "service_id", 260));

    private static final String COLUMNS =
            "select coalesce(t.engine, 'a view'), c.column_name, c.character_maximum_length, c.collation_name,"
                    + " c.is_nullable = 'NO' and coalesce(c.column_default, '') not like '%0000-00-00%'"
                    + " from information_schema.tables t join information_schema.columns c using (table_schema, table_name)"
                    + " where t.table_schema = database() and t.table_name = ?";

    /** Returns whether freno cannot work without this backend table. Each other table serves one feature. */
    boolean isTableRequired() {
        return List.of("service_election", RuleTable.THROTTLES.table, RuleTable.HOSTS.table)
                .contains(table);
    }

    /** Tests the SELECT, INSERT, UPDATE and DELETE privileges without changing rows, and throws if one is missing. */
    void testPrivileges(Connection connection) throws SQLException {
        JdbcStatements.queryRows(connection, "select 1 from " + table + " limit 1", row -> 1);
        JdbcStatements.executeUpdate(connection, "insert into %1$s select * from %1$s where 1 = 0".formatted(table));
        JdbcStatements.executeUpdate(
                connection, "update %1$s set %2$s = %2$s where 1 = 0".formatted(table, nameColumn));
        JdbcStatements.executeUpdate(connection, "delete from %s where 1 = 0".formatted(table));
    }

    /** Returns warnings about harmful differences between this table and its definition in {@code freno schema}. */
    List<String> findWarnings(Connection connection) throws SQLException {
        return JdbcStatements.queryRows(connection, COLUMNS, this::findWarnings, table).stream()
                .flatMap(List::stream)
                .toList();
    }

    private List<String> findWarnings(ResultSet row) throws SQLException {
        String engine = row.getString(1);
        String column = row.getString(2).toLowerCase(Locale.ROOT);
        Long maxLength = row.getObject(3, Long.class);
        String collation = row.getString(4);
        List<String> warnings = new ArrayList<>();
        boolean isOfThrottles = table.equals("throttled_apps");
        if (isOfThrottles && column.equals("expires_at") && row.getBoolean(5)) {
            warnings.add("throttled_apps.expires_at is NOT NULL: permanent throttles are refused");
        }
        if (column.equals(nameColumn)) {
            if (!"InnoDB".equalsIgnoreCase(engine)) {
                warnings.add(table + " is " + engine + ", and has to be InnoDB");
            }
            if (maxLength != null && maxLength < length) {
                warnings.add(table + "." + column + " holds " + maxLength + " characters: longer names are refused");
            }
            if (isOfThrottles && collation != null && collation.endsWith("_ci")) {
                warnings.add("throttled_apps.app_name is " + collation
                        + ": app names that differ only in case are treated as the same app");
            }
        }
        return warnings;
    }
}
