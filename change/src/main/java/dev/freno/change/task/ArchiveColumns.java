package dev.freno.change.task;

import dev.freno.change.sql.RefusedException;
import dev.freno.change.sql.RefusedException.Reason;
import dev.freno.change.sql.Sql;
import dev.freno.change.table.DeclaredType;
import dev.freno.change.table.Dialect;
import dev.freno.change.table.PostgreSqlDialect;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Matches a table's columns with the archive table's columns by name, and refuses an archive that would lose values.
 */
public final class ArchiveColumns {
    /**
     * Finds a stored column that exists only in an inheriting table, and that a copy from the parent table would lose.
     */
    private static final String COLUMN_OF_INHERITING_TABLE = """
            WITH RECURSIVE child (id) AS (
              SELECT inhrelid FROM pg_inherits WHERE inhparent = to_regclass(?)
              UNION SELECT inhrelid FROM pg_inherits JOIN child ON inhparent = id)
            SELECT id::regclass || '.' || attname FROM child JOIN pg_attribute ON attrelid = id
            WHERE attnum > 0 AND NOT attisdropped AND attgenerated = ''
              AND attname NOT IN (SELECT attname FROM pg_attribute WHERE attrelid = to_regclass(?)) LIMIT 1""";

    private ArchiveColumns() {}

    /**
     * Builds the {@code INSERT … SELECT} that copies all columns to the archive table, without a {@code WHERE} clause.
     * The statement ends with the source table's name.
     *
     * @throws RefusedException if the archive table does not exist, or would lose values
     */
    public static String buildInsertSelect(Connection connection, Dialect dialect, String table, String archive)
            throws SQLException {
        List<String> writable = dialect.writableColumns(connection, archive);
        if (writable.isEmpty()) {
            throw new RefusedException(
                    Reason.NO_SUCH_TABLE, "there is no table " + archive + ". Create it like " + table + " first");
        }
        String lostColumn = dialect instanceof PostgreSqlDialect
                ? Sql.queryString(connection, COLUMN_OF_INHERITING_TABLE, table, table)
                : "";
        if (!lostColumn.isEmpty()) {
            throw new RefusedException(
                    Reason.LOSES_DATA,
                    "a move from " + table + " also deletes rows of the tables that inherit"
                            + " from it, and would lose " + lostColumn
                            + ". Move each of these tables in a job of its own");
        }
        Map<String, DeclaredType> types = dialect.declaredColumnTypes(connection, table);
        Map<String, DeclaredType> archiveTypes = dialect.declaredColumnTypes(connection, archive);
        // SELECT * omits invisible columns, so the columns from the catalog are added to the list.
        Set<String> visible = Sql.readColumnTypes(connection, table).keySet();
        List<String> stored = dialect.writableColumns(connection, table);
        Set<String> columns = new LinkedHashSet<>(visible);
        stored.stream()
                .filter(invisible -> findColumn(dialect, visible, invisible) == null)
                .forEach(columns::add);

        List<String> copied = new ArrayList<>();
        List<String> missing = new ArrayList<>();
        for (String column : columns) {
            if (findColumn(dialect, writable, column) != null) {
                copied.add(column);
                checkConversion(
                        archive,
                        column,
                        requireType(dialect, table, types, column),
                        requireType(dialect, archive, archiveTypes, column));
            } else if (findColumn(dialect, stored, column) != null) {
                // Report only stored columns as missing from the archive. A generated column can be computed again.
                missing.add(unquote(column));
            }
        }
        if (!missing.isEmpty()) {
            throw new RefusedException(
                    Reason.LOSES_DATA,
                    archive + " has no column " + String.join(", ", missing) + ", which " + unquote(table)
                            + " has. Add it first: nothing was changed");
        }
        String names = String.join(", ", copied);
        return "INSERT INTO " + dialect.quotedTableName(connection, archive) + " (" + names + ")"
                + dialect.identityOverrideClause() + " SELECT " + names + " FROM " + table;
    }

    /** Refuses the move if the catalog lacks a column's type, because the check for rounding would be impossible. */
    private static DeclaredType requireType(
            Dialect dialect, String table, Map<String, DeclaredType> types, String column) {
        String name = findColumn(dialect, types.keySet(), column);
        DeclaredType type = name == null ? null : types.get(name);
        if (type == null) {
            throw new RefusedException(
                    Reason.LOSES_DATA,
                    "the catalog shows no type for the column " + unquote(column) + " of " + unquote(table)
                            + ", so freno cannot check whether the move would round its values. Write the move as"
                            + " INSERT … SELECT and DELETE: nothing was changed");
        }
        return type;
    }

    /** MySQL and MariaDB compare the names of columns without regard to case. */
    private static @Nullable String findColumn(Dialect dialect, Collection<String> columns, String column) {
        return columns.stream()
                .filter(other -> dialect instanceof PostgreSqlDialect
                        ? unquote(other).equals(unquote(column))
                        : other.equalsIgnoreCase(column))
                .findFirst()
                .orElse(null);
    }

    private static void checkConversion(String archive, String column, DeclaredType source, DeclaredType target) {
        if (!TypeConversions.keepsValues(source, target)) {
            throw new RefusedException(
                    Reason.LOSES_DATA,
                    "the column " + unquote(column) + " of " + archive
                            + " would round or convert the values that it gets. Give it the type of the original first:"
                            + " nothing was changed");
        }
    }

    private static String unquote(String name) {
        return name.replaceAll("[`\"]", "");
    }
}
