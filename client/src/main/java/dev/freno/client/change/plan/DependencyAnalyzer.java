package dev.freno.client.change.plan;

import dev.freno.client.change.plan.ConditionAnalysis.ChecksummedTable;
import dev.freno.client.change.plan.TableReads.Read;
import dev.freno.client.change.plan.TriggerAndCascadeEffects.TableChange;
import dev.freno.client.change.sql.Catalog;
import dev.freno.client.change.sql.Catalog.TriggerEvent;
import dev.freno.client.change.sql.Dialect;
import dev.freno.client.change.sql.PostgreSqlDialect;
import dev.freno.client.change.sql.RefusedException;
import dev.freno.client.change.sql.RefusedException.Reason;
import dev.freno.client.change.sql.Sql;
import dev.freno.client.change.sql.SqlFailure;
import dev.freno.client.change.sql.SqlTemplate;
import dev.freno.client.change.sql.TableKey;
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
public final class DependencyAnalyzer {
    private static final String MYSQL_FUNCTION_QUERY = "SELECT routine_name FROM information_schema.routines"
            + " WHERE routine_type = 'FUNCTION' AND FIND_IN_SET(LOWER(routine_name), ?)";

    /**
     * The maximum number of tables to checksum. If the condition calls a function whose body the account cannot read,
     * the function could read any table, so the job checksums all tables of the schema.
     */
    private static final int MAX_CHECKSUMMED_TABLES = 100;

    private final Connection connection;
    private final Dialect dialect;
    private final Catalog catalog;
    private final boolean isPostgres;

    public DependencyAnalyzer(Connection connection, Dialect dialect) {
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
    ConditionAnalysis analyseCondition(TableKey key, String alias, SqlTemplate condition, List<TableChange> effects)
            throws SQLException {
        String rootTable = catalog.partitionRoot(key.table());
        List<String> tableName =
                condition.of(alias.isEmpty() ? key.table() : alias).qualifiedNameAt(0);
        String outerName = tableName.get(tableName.size() - 1);
        String reason = "";
        boolean readsOtherRows = condition.containsKeyword(Set.of("SELECT", "TABLE"));
        boolean readsOwnTable = false;
        boolean usesChance = false;
        List<String> stable = new ArrayList<>();
        List<String> unstable = new ArrayList<>();
        for (String text : AndedConditions.of(condition)) {
            SqlTemplate conjunct = condition.of(text);
            TableReads reads = TableReads.of(catalog, conjunct);
            String cause = describeSubqueryConflict(
                    key, rootTable, new CorrelatedSubqueries(conjunct, outerName), reads, effects);
            cause = cause.isEmpty() ? describeSameTableConflict(key.table(), rootTable, text, effects) : cause;
            reason = reason.isEmpty() ? cause : reason;
            readsOtherRows |= !reads.isEmpty();
            readsOwnTable |= reads.mayReadTable(rootTable);
            usesChance |= reads.isNondeterministic();
            (cause.isEmpty() && !reads.isNondeterministic() ? stable : unstable).add("(" + text + ")");
        }
        if (reason.isEmpty() && usesChance && readsOtherRows) {
            reason = "the condition selects other rows each time";
        }
        String stablePart = stable.isEmpty() ? "TRUE" : String.join(" AND ", stable);
        if (unstable.isEmpty()) {
            return new ConditionAnalysis("", stablePart, readsOtherRows, readsOwnTable, false, List.of(), false);
        }
        SqlTemplate watched = condition.of(String.join(" AND ", unstable));
        TableReads reads = TableReads.of(catalog, watched);
        boolean hasSideEffects = !reads.areAllTablesKnown()
                || reads.tables().stream()
                        .anyMatch(read -> read.rootTable().equals(rootTable) && !isSameTable(read.table(), key.table()))
                || effects.stream()
                        .map(TableChange::rootTable)
                        .anyMatch(
                                changed -> changed == null || changed.equals(rootTable) || reads.mayReadTable(changed));
        return new ConditionAnalysis(
                reason,
                stablePart,
                readsOtherRows,
                readsOwnTable,
                usesChance,
                findTablesToChecksum(key, watched, reads),
                hasSideEffects);
    }

    /**
     * Explains how the job can change the data that the subqueries of one {@code AND} term read; empty if the job
     * cannot.
     */
    private String describeSubqueryConflict(
            TableKey key,
            String rootTable,
            CorrelatedSubqueries correlation,
            TableReads reads,
            List<TableChange> effects) {
        if (!reads.unanalyzableFunctionName().isEmpty()) {
            return "the condition calls " + reads.unanalyzableFunctionName() + "(), which can read any table";
        }
        if (!reads.unreadableViews().isEmpty()) {
            return "the account may not see what the view "
                    + displayName(reads.unreadableViews().get(0)) + " reads";
        }
        for (Read read : reads.tables()) {
            SqlTemplate.TableReference use = read.use();
            if (read.rootTable().equals(rootTable)
                    && (use == null || !correlation.readsOnlyOuterRow(use, key.columnNames()))) {
                return "the condition reads other rows of " + displayName(key.table());
            }
        }
        for (Read read : reads.tables()) {
            for (TableChange effect : read.rootTable().equals(rootTable) ? List.<TableChange>of() : effects) {
                boolean overlaps =
                        effect.rootTable() == null || effect.rootTable().equals(read.rootTable());
                if (overlaps && !correlation.readsChildrenOfOuterRow(read.use(), effect.foreignKey())) {
                    return "the condition reads " + displayName(read.table()) + ", which " + effect.cause()
                            + " can change";
                }
            }
        }
        return "";
    }

    /**
     * Explains how a cascade or trigger of one row can change whether another row of the table matches; empty if none
     * can.
     */
    private String describeSameTableConflict(
            String table, String rootTable, String conjunct, List<TableChange> effects) {
        for (TableChange effect : effects) {
            // On MySQL, a trigger cannot change the table of the statement that fires the trigger.
            boolean isOnTable = effect.rootTable() == null ? isPostgres : rootTable.equals(effect.rootTable());
            Set<String> columns = effect.columns();
            if (isOnTable
                    && effect.event() != TriggerEvent.DELETE
                    && (columns == null
                            || !Collections.disjoint(columns, SqlTextSearch.findKeywordsAndIdentifiers(conjunct)))) {
                return effect.cause() + " can change other rows of " + displayName(table);
            }
        }
        return "";
    }

    private List<ChecksummedTable> findTablesToChecksum(TableKey key, SqlTemplate condition, TableReads reads)
            throws SQLException {
        Set<String> names = new LinkedHashSet<>(List.of(catalog.canonicalName(key.table())));
        if (!reads.unanalyzableFunctionName().isEmpty()) {
            List<String> all = catalog.tablesInSameSchema(key.table());
            if (all.size() > MAX_CHECKSUMMED_TABLES
                    || !catalog.missingGrantSql(key.table()).isEmpty()) {
                return List.of();
            }
            all.stream().filter(table -> !table.matches(".*\\bfreno_jobs`?")).forEach(names::add);
        }
        reads.tables().forEach(read -> names.add(read.table()));
        names.addAll(reads.unreadableViews());
        Set<String> words =
                SqlTextSearch.findKeywordsAndIdentifiers(condition + " " + String.join(" ", key.columnNames()));
        boolean namesAllReadColumns = reads.areAllTablesKnown()
                && reads.tables().stream().allMatch(read -> read.use() != null)
                && !condition.containsKeyword(Set.of("NATURAL", "DISTINCT", "UNION", "EXCEPT", "INTERSECT"));
        List<ChecksummedTable> watched = new ArrayList<>();
        for (String name : names) {
            List<String> all;
            try {
                all = List.copyOf(Sql.readColumnTypes(connection, name).keySet());
            } catch (SQLException refused) {
                if (SqlFailure.of(refused).kind() != SqlFailure.Kind.FINAL) {
                    throw refused;
                }
                // The table cannot be checksummed, for example a view on a table that the account may not read.
                return List.of();
            }
            List<String> named = all.stream()
                    .filter(column -> words.contains(SqlTextSearch.normalizeName(column)))
                    .toList();
            watched.add(new ChecksummedTable(name, namesAllReadColumns && !named.isEmpty() ? named : all));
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
    void refuseTriggersOnSetNull(String table, List<TableChange> effects) throws SQLException {
        String rootTable = catalog.partitionRoot(table);
        boolean setsOwnColumnToNull = effects.stream()
                .anyMatch(effect -> effect.foreignKey() != null
                        && effect.event() == TriggerEvent.UPDATE
                        && rootTable.equals(effect.rootTable()));
        List<Catalog.Routine> triggers =
                isPostgres && setsOwnColumnToNull ? catalog.triggers(table, TriggerEvent.UPDATE) : List.of();
        if (!triggers.isEmpty()) {
            throw new RefusedException(
                    Reason.UNKNOWN_EFFECTS,
                    "a foreign key clears a column of " + table
                            + " when rows are deleted, and the trigger "
                            + triggers.get(0).name()
                            + " would run for rows that a later chunk deletes. First set that column to NULL with --update");
        }
    }

    /**
     * Returns the first of these names that is a stored function; empty if none is. On PostgreSQL, the function's row
     * in {@code pg_proc} must also meet {@code condition}.
     */
    public String findStoredFunction(Stream<String> names, String condition) throws SQLException {
        String query = "SELECT proname FROM pg_proc WHERE lower(proname) = ANY (string_to_array(?, ',')) AND (";
        return Sql.queryString(
                connection,
                isPostgres ? query + condition + ")" : MYSQL_FUNCTION_QUERY,
                names.map(name -> name.toLowerCase(Locale.ROOT)).distinct().collect(Collectors.joining(",")));
    }

    /** Normalises a table name, so that {@code orders} and {@code shop.orders} compare as equal. */
    public String normalizedName(String table) throws SQLException {
        String name = dialect.quotedTableName(connection, table);
        return isPostgres || name.contains("`.`") ? name : "`" + connection.getCatalog() + "`." + name;
    }

    /** Formats a table name for a message: without backticks, and without the name of the current MySQL database. */
    String displayName(String table) {
        String name = table.replace("`", "");
        try {
            String database = isPostgres ? null : connection.getCatalog();
            return database != null && name.startsWith(database + ".") ? name.substring(database.length() + 1) : name;
        } catch (SQLException closed) {
            return name;
        }
    }
}
