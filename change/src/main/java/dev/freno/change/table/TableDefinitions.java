package dev.freno.change.table;

import dev.freno.change.sql.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;

/**
 * Reads the parts of a table's definition that a job's plan relies on, cheaply enough to do so in each chunk. The
 * results are only compared with earlier results.
 */
public final class TableDefinitions {
    /** Partitions have the columns of their parent, but can have triggers and foreign keys of their own. */
    private static final String POSTGRESQL = """
            WITH RECURSIVE part (id) AS (
                SELECT to_regclass(name)::oid FROM unnest(string_to_array(?, chr(10))) name
                UNION SELECT inhrelid FROM pg_inherits JOIN part ON inhparent = id)
            SELECT concat_ws(' ', id::regclass,
                (SELECT string_agg(concat_ws(' ', attname, atttypid, atttypmod, attcollation, attgenerated), ',' ORDER BY attnum)
                    FROM pg_attribute WHERE attrelid = id AND attnum > 0 AND NOT attisdropped AND NOT relispartition),
                (SELECT string_agg(concat_ws(' ', t.oid, tgenabled, tgtype, (SELECT md5(prosrc) FROM pg_proc p WHERE p.oid = tgfoid)), ',' ORDER BY t.oid)
                    FROM pg_trigger t WHERE tgrelid = id),
                (SELECT string_agg(r.oid::text, ',' ORDER BY r.oid) FROM pg_rewrite r WHERE ev_class = id),
                relrowsecurity)
            FROM part, LATERAL (SELECT relispartition, relrowsecurity FROM pg_class WHERE oid = id OFFSET 0) c ORDER BY id""";

    private static final String MYSQL = """
            SELECT CONCAT_WS(' ', table_name, ordinal_position, column_name, column_type, collation_name, extra) AS line
            FROM information_schema.columns WHERE table_schema = ? AND table_name = ?""";

    private static final String MYSQL_TRIGGERS = """
            SELECT CONCAT_WS(' ', trigger_name, event_manipulation, action_statement) AS line
            FROM information_schema.triggers WHERE event_object_schema = ? AND event_object_table = ?""";

    private TableDefinitions() {}

    /**
     * Describes the columns and triggers of tables. PostgreSQL implements foreign keys as triggers, so there the result
     * also changes with the foreign keys that refer to the tables.
     */
    public static List<String> describe(Connection connection, Dialect dialect, List<String> tables)
            throws SQLException {
        if (dialect instanceof PostgreSqlDialect) {
            return Sql.queryColumn(connection, POSTGRESQL, String.join("\n", tables));
        }
        List<String> lines = new ArrayList<>();
        for (String table : tables) {
            for (String query : List.of(MYSQL, MYSQL_TRIGGERS)) {
                lines.addAll(Sql.queryColumn(
                        connection,
                        query,
                        MySqlDialect.schemaOf(connection, table),
                        MySqlDialect.unqualifiedName(table)));
            }
        }
        Collections.sort(lines);
        return lines;
    }

    /** Returns MySQL's counters of the statements that can create a foreign key. They count a statement when it begins. */
    public static List<Map<String, String>> readDdlCounters(Connection connection) throws SQLException {
        return Sql.queryRows(
                connection,
                "SHOW GLOBAL STATUS WHERE Variable_name IN ('Com_create_table', 'Com_alter_table', 'Com_rename_table')");
    }
}
