package dev.freno.client.change.plan;

import dev.freno.client.change.plan.ConditionAnalysis.WatchedTable;
import dev.freno.client.change.plan.SideEffects.Effect;
import dev.freno.client.change.plan.TableReads.Read;
import dev.freno.client.change.sql.Catalog;
import dev.freno.client.change.sql.Catalog.Event;
import dev.freno.client.change.sql.Dialect;
import dev.freno.client.change.sql.PostgreSqlDialect;
import dev.freno.client.change.sql.Sql;
import dev.freno.client.change.sql.SqlFailure;
import dev.freno.client.change.sql.TableKey;
import dev.freno.client.change.sql.Template;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Analyses whether a job's condition reads data that the job changes. Each chunk would then see the results of earlier
 * chunks, whereas the plain statement sees the tables as they were at its start.
 *
 * <p>Confined to a thread.
 */
public final class Dependencies {
    private static final String MYSQL_FUNCTION = "SELECT routine_name FROM information_schema.routines"
            + " WHERE routine_type = 'FUNCTION' AND FIND_IN_SET(LOWER(routine_name), ?)";

    /**
     * If a function's body is hidden, the job checksums all tables of the schema, provided that there are at most this
     * many.
     */
    private static final int MOST_WATCHED_TABLES = 100;

    private final Connection connection;
    private final Dialect dialect;
    private final Catalog catalog;
    private final boolean isPostgres;

    public Dependencies(Connection connection, Dialect dialect) {
        this.connection = connection;
        this.dialect = dialect;
        this.catalog = Catalog.of(connection, dialect);
        this.isPostgres = dialect instanceof PostgreSqlDialect;
    }

    public Catalog catalog() {
        return catalog;
    }

    /**
     * Analyses the condition of a {@code DELETE} or {@code UPDATE}.
     *
     * @param alias the column prefix of the job's table, such as {@code o.}; can be empty
     * @param effects the changes that the job makes besides changing the matching rows, such as cascades
     */
    ConditionAnalysis analyse(TableKey key, String alias, Template condition, List<Effect> effects)
            throws SQLException {
        String family = catalog.family(key.table());
        List<String> tableName =
                condition.of(alias.isEmpty() ? key.table() : alias).name(0);
        String outerName = tableName.get(tableName.size() - 1);
        String reason = "";
        boolean readsOtherRows = condition.has(Set.of("SELECT", "TABLE"));
        boolean readsOwnTable = false;
        boolean usesChance = false;
        List<String> stable = new ArrayList<>();
        List<String> unstable = new ArrayList<>();
        for (String text : Conjuncts.of(condition)) {
            Template conjunct = condition.of(text);
            TableReads reads = TableReads.of(catalog, conjunct);
            String cause = overlap(key, family, new Correlation(conjunct, outerName), reads, effects);
            cause = cause.isEmpty() ? ownRowOverlap(key.table(), family, text, effects) : cause;
            reason = reason.isEmpty() ? cause : reason;
            readsOtherRows |= !reads.isEmpty();
            readsOwnTable |= reads.mayRead(family);
            usesChance |= reads.usesChance();
            (cause.isEmpty() && !reads.usesChance() ? stable : unstable).add("(" + text + ")");
        }
        if (reason.isEmpty() && usesChance && readsOtherRows) {
            reason = "the condition selects other rows each time";
        }
        String stablePart = stable.isEmpty() ? "TRUE" : String.join(" AND ", stable);
        if (unstable.isEmpty()) {
            return new ConditionAnalysis("", stablePart, readsOtherRows, readsOwnTable, false, List.of(), false);
        }
        Template watched = condition.of(String.join(" AND ", unstable));
        TableReads reads = TableReads.of(catalog, watched);
        boolean hasSideEffects = !reads.isComplete()
                || reads.tables().stream()
                        .anyMatch(read -> read.family().equals(family) && !isSameTable(read.table(), key.table()))
                || effects.stream()
                        .map(Effect::family)
                        .anyMatch(changed -> changed == null || changed.equals(family) || reads.mayRead(changed));
        return new ConditionAnalysis(
                reason,
                stablePart,
                readsOtherRows,
                readsOwnTable,
                usesChance,
                watchedTables(key, watched, reads),
                hasSideEffects);
    }

    /**
     * Explains how the job can change the data that the subqueries of one {@code AND} term read; empty if the job
     * cannot.
     */
    private String overlap(
            TableKey key, String family, Correlation correlation, TableReads reads, List<Effect> effects) {
        if (!reads.hiddenFunction().isEmpty()) {
            return "the condition calls " + reads.hiddenFunction() + "(), which can read any table";
        }
        if (!reads.hiddenViews().isEmpty()) {
            return "the account may not see what the view "
                    + shown(reads.hiddenViews().get(0)) + " reads";
        }
        for (Read read : reads.tables()) {
            Template.Use use = read.use();
            if (read.family().equals(family) && (use == null || !correlation.isSameRow(use, key.names()))) {
                return "the condition reads other rows of " + shown(key.table());
            }
        }
        for (Read read : reads.tables()) {
            for (Effect effect : read.family().equals(family) ? List.<Effect>of() : effects) {
                boolean overlaps = effect.family() == null || effect.family().equals(read.family());
                if (overlaps && !correlation.readsOwnChildren(read.use(), effect.foreignKey())) {
                    return "the condition reads " + shown(read.table()) + ", which " + effect.cause() + " can change";
                }
            }
        }
        return "";
    }

    /**
     * Explains how a cascade or trigger of one row can change whether another row of the table matches; empty if none
     * can.
     */
    private String ownRowOverlap(String table, String family, String conjunct, List<Effect> effects) {
        for (Effect effect : effects) {
            // On MySQL, a trigger cannot change the table of the statement that fires the trigger.
            boolean isOnTable = effect.family() == null ? isPostgres : family.equals(effect.family());
            Set<String> columns = effect.columns();
            if (isOnTable
                    && effect.event() != Event.DELETE
                    && (columns == null || !Collections.disjoint(columns, SqlWords.words(conjunct)))) {
                return effect.cause() + " can change other rows of " + shown(table);
            }
        }
        return "";
    }

    private List<WatchedTable> watchedTables(TableKey key, Template condition, TableReads reads) throws SQLException {
        Set<String> names = new LinkedHashSet<>(List.of(catalog.fullName(key.table())));
        if (!reads.hiddenFunction().isEmpty()) {
            List<String> all = catalog.tablesBeside(key.table());
            if (all.size() > MOST_WATCHED_TABLES
                    || !catalog.grantToSeeAllTables(key.table()).isEmpty()) {
                return List.of();
            }
            all.stream().filter(table -> !table.matches(".*\\bfreno_jobs`?")).forEach(names::add);
        }
        reads.tables().forEach(read -> names.add(read.table()));
        names.addAll(reads.hiddenViews());
        Set<String> words = SqlWords.words(condition + " " + String.join(" ", key.names()));
        boolean namesItsColumns = reads.isComplete()
                && reads.tables().stream().allMatch(read -> read.use() != null)
                && !condition.has(Set.of("NATURAL", "DISTINCT", "UNION", "EXCEPT", "INTERSECT"));
        List<WatchedTable> watched = new ArrayList<>();
        for (String name : names) {
            List<String> all;
            try {
                all = List.copyOf(Sql.resultColumns(connection, name).keySet());
            } catch (SQLException refused) {
                if (SqlFailure.of(refused).kind() != SqlFailure.Kind.FINAL) {
                    throw refused;
                }
                return List.of(); // for example, a view reads a table that the account may not read
            }
            List<String> named = all.stream()
                    .filter(column -> words.contains(SqlWords.name(column)))
                    .toList();
            watched.add(new WatchedTable(name, namesItsColumns && !named.isEmpty() ? named : all));
        }
        return watched;
    }

    private static boolean isSameTable(String fullName, String table) {
        return fullName.equals(table) || fullName.endsWith("`." + table);
    }

    /**
     * Refuses a delete whose {@code ON DELETE SET NULL} would fire update triggers for rows that a later chunk deletes.
     * The plain statement has deleted those rows by then. MySQL and MariaDB fire no triggers for foreign keys.
     */
    void checkClearing(String table, List<Effect> effects) throws SQLException {
        String family = catalog.family(table);
        boolean clears = effects.stream()
                .anyMatch(effect -> effect.foreignKey() != null
                        && effect.event() == Event.UPDATE
                        && family.equals(effect.family()));
        List<Catalog.Routine> triggers = isPostgres && clears ? catalog.triggers(table, Event.UPDATE) : List.of();
        if (!triggers.isEmpty()) {
            throw new IllegalArgumentException("a foreign key clears a column of " + table
                    + " when rows are deleted, and the trigger "
                    + triggers.get(0).name()
                    + " would run for rows that a later chunk deletes. First set that column to NULL with --update");
        }
    }

    /**
     * Returns the first of these names that is a stored function; empty if none is. On PostgreSQL, the function's row
     * in {@code pg_proc} must also meet {@code condition}.
     */
    public String function(Stream<String> names, String condition) throws SQLException {
        String question = "SELECT proname FROM pg_proc WHERE lower(proname) = ANY (string_to_array(?, ',')) AND (";
        return Sql.text(
                connection,
                isPostgres ? question + condition + ")" : MYSQL_FUNCTION,
                names.map(name -> name.toLowerCase(Locale.ROOT)).distinct().collect(Collectors.joining(",")));
    }

    /** Normalises a table name, so that {@code orders} and {@code shop.orders} compare as equal. */
    public String fullName(String table) throws SQLException {
        String name = dialect.quoted(connection, table);
        return isPostgres || name.contains("`.`") ? name : "`" + connection.getCatalog() + "`." + name;
    }

    /** Formats a table name for a message: without backticks, and without the name of the current MySQL database. */
    String shown(String table) {
        String name = table.replace("`", "");
        try {
            String database = isPostgres ? null : connection.getCatalog();
            return database != null && name.startsWith(database + ".") ? name.substring(database.length() + 1) : name;
        } catch (SQLException closed) {
            return name;
        }
    }
}
