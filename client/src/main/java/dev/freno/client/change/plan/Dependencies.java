package dev.freno.client.change.plan;

import dev.freno.client.change.sql.Dialect;
import dev.freno.client.change.sql.PostgreSqlDialect;
import dev.freno.client.change.sql.Sql;
import dev.freno.client.change.sql.Template;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Whether what a job reads can change while it runs. */
public final class Dependencies {
    /** Of functions of PostgreSQL, those that can read a table. */
    private static final String READING =
            "provolatile <> 'i' AND (pronamespace <> 'pg_catalog'::regnamespace OR proname ~ '_to_xml|^ts_stat')";

    private static final String MYSQL_FUNCTION = "SELECT routine_name FROM information_schema.routines"
            + " WHERE routine_type = 'FUNCTION' AND FIND_IN_SET(LOWER(routine_name), ?)";

    /** The triggers of an {@code UPDATE} that have certain words. */
    private static final String TRIGGER = "SELECT tgname FROM pg_trigger JOIN pg_proc p ON p.oid = tgfoid"
            + " WHERE tgrelid = to_regclass(?) AND NOT tgisinternal AND tgtype & 16 <> 0 AND prosrc ~* ?";

    private static final String MYSQL_TRIGGER = "SELECT trigger_name FROM information_schema.triggers"
            + " WHERE CONCAT('`', event_object_schema, '`.`', event_object_table, '`') = ?"
            + " AND event_manipulation = 'UPDATE' AND LOWER(action_statement) REGEXP ?";

    /** Whether a table is a view, or has rows of another one. */
    private static final String SHARED = """
            SELECT 1 FROM pg_class, to_regclass(?) AS own WHERE oid = to_regclass(?)
              AND (relkind = 'v' OR coalesce(pg_partition_root(oid), oid) = coalesce(pg_partition_root(own), own))""";

    private static final String MYSQL_SHARED = "SELECT 1 FROM information_schema.tables"
            + " WHERE (table_type = 'VIEW' OR ? = CONCAT('`', table_schema, '`.`', table_name, '`'))"
            + " AND CONCAT('`', table_schema, '`.`', table_name, '`') = ?";

    /** MySQL and MariaDB run no triggers for a foreign key. */
    private static final String CLEARING = """
            SELECT tgname FROM pg_trigger JOIN pg_constraint ON conrelid = tgrelid AND confrelid = tgrelid
            WHERE tgrelid = to_regclass(?) AND NOT tgisinternal AND tgtype & 16 <> 0
              AND contype = 'f' AND confdeltype IN ('n', 'd')""";

    private final Connection connection;
    private final Dialect dialect;
    private final boolean isPostgres;

    public Dependencies(Connection connection, Dialect dialect) {
        this.connection = connection;
        this.dialect = dialect;
        this.isPostgres = dialect instanceof PostgreSqlDialect;
    }

    /**
     * Why the rows for which a condition is true have to be noted before the first one is changed, in words for
     * people; empty if each can be judged alone.
     *
     * @param table the one that is changed, as SQL needs it
     */
    public String reason(String table, Template condition, boolean isDelete) throws SQLException {
        if (condition.has(Set.of("SELECT", "TABLE", "WITH"))) {
            return "the condition reads other rows";
        }
        Stream<String> words = IntStream.range(0, condition.tokens.size())
                .mapToObj(condition::name)
                .flatMap(name -> name.stream().limit(1));
        String function = function(words, READING);
        if (!function.isEmpty()) {
            return "the condition has " + function + "(), which can read other rows";
        }
        List<String> causes = isDelete ? dialect.followUps(connection, table) : triggers(table, table);
        return causes.isEmpty() ? "" : causes.get(0) + " can change other rows of " + table;
    }

    /** Whether a condition reads only tables other than the one that the job changes, and no view. */
    public boolean readsOnlyOtherTables(String table, Template condition) throws SQLException {
        for (Template.Use use : condition.tables()) {
            String other = fullName(use.table());
            if (!Sql.text(connection, isPostgres ? SHARED : MYSQL_SHARED, fullName(table), other)
                    .isEmpty()) {
                return false;
            }
        }
        return !condition.tables().isEmpty();
    }

    /**
     * Refuses what would read other values in each chunk.
     *
     * @param table the one that is changed
     * @param read those that new values or conditions are from
     */
    public void checkReads(String table, Collection<String> read) throws SQLException {
        for (String other : read) {
            if (fullName(other).isEmpty()) {
                continue; // the name of a query
            }
            boolean isShared = !Sql.text(
                            connection, isPostgres ? SHARED : MYSQL_SHARED, fullName(table), fullName(other))
                    .isEmpty();
            List<String> causes = isShared ? List.of("the job") : triggers(table, other);
            if (!causes.isEmpty()) {
                String own = table.replace("`", "");
                throw new IllegalArgumentException("""
                        this reads %s, which %s can change, so the result would depend on the order of the rows. \
                        Write --update %s --set … --where …, or --delete-from %3$s --where …, to note the rows first. \
                        For new values, first write them into \
                        a table of their own""".formatted(other, causes.get(0), own));
            }
        }
    }

    /**
     * Refuses to delete rows in chunks if a trigger would see changes of rows that the plain statement has deleted by
     * then.
     */
    public void checkClearing(String table) throws SQLException {
        String trigger = isPostgres ? Sql.text(connection, CLEARING, table) : "";
        if (!trigger.isEmpty()) {
            throw new IllegalArgumentException("a foreign key clears a column of " + table
                    + " when rows are deleted, and the trigger " + trigger
                    + " would run for rows that a later chunk deletes. First set that column to NULL with --update");
        }
    }

    /** Those of an {@code UPDATE} that name a table, or call what may do that. */
    private List<String> triggers(String table, String named) throws SQLException {
        String name =
                named.toLowerCase(Locale.ROOT).replaceAll("[`\"]|.*\\.", "").replaceAll("\\W", ".");
        String words = "(^|[^a-z0-9_])(call|execute|perform|" + name + ")([^a-z0-9_]|$)";
        String trigger = Sql.text(connection, isPostgres ? TRIGGER : MYSQL_TRIGGER, fullName(table), words);
        return trigger.isEmpty() ? List.of() : List.of("the trigger " + trigger);
    }

    /** The first of some functions that is not the server's own, or for which a condition of PostgreSQL is true. */
    public String function(Stream<String> names, String condition) throws SQLException {
        String question = "SELECT proname FROM pg_proc WHERE lower(proname) = ANY (string_to_array(?, ',')) AND (";
        return Sql.text(
                connection,
                isPostgres ? question + condition + ")" : MYSQL_FUNCTION,
                names.map(name -> name.toLowerCase(Locale.ROOT)).distinct().collect(Collectors.joining(",")));
    }

    /** The same for all names of a table. */
    public String fullName(String table) throws SQLException {
        String name = dialect.quoted(connection, table);
        return isPostgres || name.contains("`.`") ? name : "`" + connection.getCatalog() + "`." + name;
    }
}
