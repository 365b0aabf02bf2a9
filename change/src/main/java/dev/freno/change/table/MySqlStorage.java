package dev.freno.change.table;

import dev.freno.change.sql.Sql;
import dev.freno.change.sql.SqlFailure;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;

/** Reads the {@link TableStorage} of an InnoDB table, which can need the {@code PROCESS} privilege. */
final class MySqlStorage {
    /**
     * {@code OPTIMIZE TABLE} and {@code ALTER TABLE} change {@code create_time}, and {@code TRUNCATE} does not. The
     * definition includes the server, because a promoted replica has other ids. A partition is named {@code shop/t#p#p0}.
     */
    private static final String STORAGE = """
            SELECT MIN(table_id) AS lowest, MAX(table_id) AS highest,
              (SELECT CONCAT(UNIX_TIMESTAMP(MAX(create_time)), '.', @@server_id, '.', CRC32(@@hostname))
                FROM information_schema.tables WHERE table_schema = ? AND table_name = ?) AS definition
            FROM %s WHERE SUBSTRING_INDEX(name, '#', 1) = ?""";

    private static final String NEW_PARTITIONS = """
            SELECT SUBSTRING_INDEX(name, '#', -1) FROM %s
            WHERE SUBSTRING_INDEX(name, '#', 1) = ? AND table_id NOT BETWEEN ? AND ?""";

    private static final String TABLES = "information_schema.innodb_sys_tables";

    /** From MySQL 8, {@code innodb_tables} opens each table of the server, and so waits for any other table's migration. */
    private static final String TABLESPACES =
            "(SELECT name, CAST(space AS UNSIGNED) AS table_id FROM information_schema.innodb_tablespaces_brief) s";

    private static final Pattern SPECIAL_CHARACTER = Pattern.compile("\\W");

    private MySqlStorage() {}

    /** The view that lists InnoDB's storage on a server, and a table's name in that view. */
    private record InnoDbName(String view, String name) {}

    private static InnoDbName findInnoDbName(Connection connection, String schema, String table) throws SQLException {
        String version = Sql.queryString(connection, "SELECT VERSION()");
        return version.contains("MariaDB") || version.startsWith("5.")
                ? new InnoDbName(TABLES, toFileName(schema) + "/" + toFileName(table))
                : new InnoDbName(TABLESPACES, schema + "/" + table);
    }

    static TableStorage read(Connection connection, String table) throws SQLException {
        String schema = MySqlDialect.schemaOf(connection, table);
        String name = MySqlDialect.unqualifiedName(table);
        InnoDbName innoDb = findInnoDbName(connection, schema, name);
        try {
            return TableStorage.fromQueryResult(
                    Sql.queryRows(connection, STORAGE.replace("%s", innoDb.view()), schema, name, innoDb.name()));
        } catch (SQLException failed) {
            // A job must also run without PROCESS, and on a server with so many tables that the query times out.
            SqlFailure.Kind kind = SqlFailure.of(failed).kind();
            if (kind != SqlFailure.Kind.FINAL && kind != SqlFailure.Kind.SLOW) {
                throw failed;
            }
            return TableStorage.UNKNOWN;
        }
    }

    /** A promoted replica has other ids for the same rows. */
    static TableStorage.Change compare(TableStorage earlier, TableStorage current) {
        return parseServerId(earlier).equals(parseServerId(current))
                ? current.compareWith(earlier)
                : TableStorage.Change.UNKNOWN;
    }

    private static String parseServerId(TableStorage storage) {
        String[] fields = storage.definition().split("\\.", -1);
        return fields.length < 2 ? "" : fields[fields.length - 2];
    }

    static String selectNewPartitions(Connection connection, String table, TableStorage earlier) throws SQLException {
        InnoDbName innoDb = findInnoDbName(
                connection, MySqlDialect.schemaOf(connection, table), MySqlDialect.unqualifiedName(table));
        List<String> partitions = Sql.queryColumn(
                connection,
                NEW_PARTITIONS.replace("%s", innoDb.view()),
                innoDb.name(),
                earlier.lowestId(),
                earlier.highestId());
        if (partitions.isEmpty()) {
            return "";
        }
        boolean hasEncodedName = partitions.stream().anyMatch(SPECIAL_CHARACTER.asPredicate());
        return hasEncodedName ? table : table + " PARTITION (`" + String.join("`, `", partitions) + "`)";
    }

    /** Encodes {@code shop-eu} as InnoDB does. Accented letters have other codes, so their table's storage stays unknown. */
    private static String toFileName(String name) {
        return SPECIAL_CHARACTER
                .matcher(name)
                .replaceAll(match ->
                        String.format(Locale.ROOT, "@%04x", match.group().codePointAt(0)));
    }
}
