package dev.freno.client.change.plan;

import dev.freno.client.change.family.ChildTableTree;
import dev.freno.client.change.plan.TriggerAndCascadeEffects.TableChange;
import dev.freno.client.change.sql.Catalog;
import dev.freno.client.change.sql.Catalog.TriggerEvent;
import dev.freno.client.change.sql.Dialect;
import dev.freno.client.change.sql.ForeignKey;
import dev.freno.client.change.sql.SqlTemplate;
import dev.freno.client.change.sql.TableKey;
import dev.freno.client.change.sql.TableRowCount;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The execution plan of a {@link ChangeTask}: the statements to run for each chunk, and what they read and change.
 *
 * <p>Immutable.
 *
 * @param key the key of the table whose rows are split into chunks
 * @param statements the statements that are executed for each chunk, including the user's condition
 * @param tables for each statement, the table that the statement writes to
 * @param matching describes the rows to change; null if the statements have no single condition, as in an {@code
 *     UPDATE} with a join
 */
public record ChangePlan(
        TableKey key,
        List<SqlTemplate> statements,
        List<String> tables,
        @Nullable ChangeWithWhereClause matching) {

    /**
     * A {@code DELETE}, {@code UPDATE} or move of the rows that match one condition.
     *
     * @param from the table with its alias, such as {@code orders o}
     * @param alias the prefix of the table's columns, such as {@code o.}; empty if the table has no alias
     * @param condition the user's condition, on which all analysis is based
     * @param where the condition for SQL that is sent to the server; equivalent to the user's, but can be cheaper
     * @param statementsWithoutCondition the {@link #statements} without the condition, for rows that are already locked and known to match
     * @param assignedColumns the columns that an {@code UPDATE} assigns, in lower case; empty for a {@code DELETE}
     * @param isIdempotent whether running the statements twice has the same result as running them once
     * @param hasChildren whether the job deletes from a table that foreign keys refer to
     * @param move null unless the rows are copied before they are deleted
     * @param childTables the tree of child tables if the job runs with {@code --children-first}; otherwise null
     */
    public record ChangeWithWhereClause(
            String from,
            String alias,
            String condition,
            String where,
            List<SqlTemplate> statementsWithoutCondition,
            Set<String> assignedColumns,
            ConditionAnalysis analysis,
            boolean isIdempotent,
            boolean hasChildren,
            @Nullable ArchiveMoveForeignKeys move,
            @Nullable ChildTableTree childTables) {

        /** Whether the job deletes or moves the matching rows, as opposed to updating them. */
        public boolean deletesRows() {
            return assignedColumns.isEmpty();
        }
    }

    /**
     * Builds the plan for a task, using the database's catalog and {@code EXPLAIN}. Changes no row.
     *
     * @throws IllegalArgumentException if the task cannot be done in chunks
     */
    public static ChangePlan of(Connection connection, Dialect dialect, ChangeTask task) throws SQLException {
        ChangePlan plan = planTask(connection, dialect, task);
        if (!plan.key.isUnique()) {
            new KeylessTableCheck(connection, dialect, plan).check();
        }
        return plan;
    }

    private static ChangePlan planTask(Connection connection, Dialect dialect, ChangeTask task) throws SQLException {
        if (task instanceof ChangeTask.Statements statementsTask) {
            return StatementPlanner.plan(connection, dialect, statementsTask);
        }
        if (task instanceof ChangeTask.Update update) {
            TableKey key = TableKey.of(connection, dialect, update.table());
            String change = "UPDATE " + key.table() + " SET " + SqlTemplate.validateCondition(connection, update.set());
            SingleTableChange rows = new SingleTableChange(change, key.table(), "", update.where(), update.set());
            return of(connection, dialect, key, List.of(), List.of(key.table()), rows);
        }
        ChangeTask.Delete delete = (ChangeTask.Delete) task;
        TableKey key = TableKey.of(connection, dialect, delete.table());
        String table = key.table();
        String archive = delete.archive();
        SingleTableChange rows = new SingleTableChange("DELETE FROM " + table, table, "", delete.where(), null);
        if (archive == null) {
            return of(connection, dialect, key, List.of(), List.of(table), rows);
        }
        String copy = ArchiveColumns.buildInsertSelect(connection, dialect, table, archive);
        return of(
                connection,
                dialect,
                key,
                List.of(copy),
                List.of(dialect.quotedTableName(connection, archive), table),
                rows);
    }

    /**
     * Plans a change of the rows that match one condition.
     *
     * @param copies the {@code INSERT … SELECT} of a move, without the condition; otherwise empty
     */
    public static ChangePlan of(
            Connection connection,
            Dialect dialect,
            TableKey key,
            List<String> copies,
            List<String> tables,
            SingleTableChange rows)
            throws SQLException {
        String where = SqlTemplate.validateCondition(connection, rows.where());
        SqlTemplate condition = SqlTemplate.of(connection, where);
        List<String> changes = new ArrayList<>(copies);
        changes.add(rows.statementHead());
        String chunk = rows.alias() + SqlTemplate.CHUNK;
        List<SqlTemplate> chosen = changes.stream()
                .map(change -> condition.of(change + " WHERE " + chunk))
                .toList();

        DependencyAnalyzer dependencies = new DependencyAnalyzer(connection, dialect);
        Catalog catalog = dependencies.catalog();
        String table = key.table();
        String set = rows.set();
        Set<String> assigned = set == null ? Set.of() : assignedColumns(chosen.get(0));
        List<TableChange> effects = set == null
                ? TriggerAndCascadeEffects.of(catalog, table, TriggerEvent.DELETE, null)
                : TriggerAndCascadeEffects.of(catalog, table, TriggerEvent.UPDATE, assigned);
        ArchiveMoveForeignKeys move = null;
        boolean hasKnownValues = set != null
                && TableReads.of(catalog, condition.of(set))
                        .unanalyzableFunctionName()
                        .isEmpty();
        if (set != null) {
            new StatementCheck(connection, dialect, key).refuseKeyUpdate(chosen.get(0));
            ReadWriteConflictCheck overlap = new ReadWriteConflictCheck(dependencies);
            overlap.addWrites(chosen.get(0));
            overlap.addFunctionReads(set);
            for (String read : tablesReadBySetClause(connection, dialect, chosen.get(0), key)) {
                overlap.addTableRead(read);
            }
            overlap.check();
        } else {
            if (!copies.isEmpty()) {
                move = new ArchiveMoveCheck(connection, dialect, dependencies).check(table, rows.from(), condition);
                String archive = tables.get(0);
                effects.add(
                        new TableChange(catalog.partitionRoot(archive), TriggerEvent.INSERT, null, "the job", null));
                effects.addAll(TriggerAndCascadeEffects.of(catalog, archive, TriggerEvent.INSERT, null));
            }
            dependencies.refuseTriggersOnSetNull(table, effects);
        }
        ConditionAnalysis analysis = dependencies.analyseCondition(key, rows.alias(), condition, effects);
        boolean isIdempotent = analysis.isUnaffectedByOwnWrites()
                && (set == null
                        || (hasKnownValues
                                && !isNonIdempotentUpdate(condition.of("UPDATE t SET " + set), assigned)
                                && catalog.triggers(table, TriggerEvent.UPDATE).isEmpty()));
        String executed = analysis.isNondeterministic() ? where : NotInRewriter.rewriteCondition(condition);
        List<SqlTemplate> statements = changes.stream()
                .map(change -> condition.of(change + " WHERE (" + executed + ") AND " + chunk))
                .toList();
        boolean hasChildren = set == null && !catalog.foreignKeysTo(table).isEmpty();
        return new ChangePlan(
                key,
                statements,
                tables,
                new ChangeWithWhereClause(
                        rows.from(),
                        rows.alias(),
                        where,
                        executed,
                        chosen,
                        assigned,
                        analysis,
                        isIdempotent,
                        hasChildren,
                        move,
                        null));
    }

    /**
     * Returns the plan for this job with {@code --children-first}; this plan itself if the job deletes no rows that can
     * have children.
     *
     * @throws IllegalArgumentException if the child rows cannot be deleted safely in chunks
     */
    public ChangePlan withChildRowsDeletedFirst(Connection connection, Dialect dialect) throws SQLException {
        DependencyAnalyzer dependencies = new DependencyAnalyzer(connection, dialect);
        Catalog catalog = dependencies.catalog().withCrossDatabaseForeignKeys();
        if (!isDelete()
                || catalog.foreignKeysTo(key.table()).stream()
                        .allMatch(foreignKey -> foreignKey.onDelete() == ForeignKey.ReferentialAction.SET_NULL)) {
            return this;
        }
        ChangeWithWhereClause rows = ChildrenFirstDeleteCheck.requirePlainDelete(this);
        ChildTableTree family = ChildTableTree.read(connection, dialect, key.table());
        SqlTemplate condition = SqlTemplate.of(connection, rows.condition());
        new ChildrenFirstDeleteCheck(catalog, key, dialect.writableColumns(connection, key.table()), condition)
                .check(family);
        ConditionAnalysis analysis = dependencies.analyseCondition(
                key, rows.alias(), condition, TriggerAndCascadeEffects.ofChildrenFirstDelete(catalog, key.table()));
        return new ChangePlan(
                key,
                statements,
                tables,
                new ChangeWithWhereClause(
                        rows.from(),
                        rows.alias(),
                        rows.condition(),
                        rows.where(),
                        rows.statementsWithoutCondition(),
                        Set.of(),
                        analysis,
                        analysis.isUnaffectedByOwnWrites(),
                        true,
                        null,
                        family));
    }

    /**
     * Returns the tables that the subqueries of an {@code UPDATE} read to compute the new values. Omits a subquery
     * whose result is unaffected by earlier chunks, such as one that reads only the row being updated.
     */
    private static List<String> tablesReadBySetClause(
            Connection connection, Dialect dialect, SqlTemplate update, TableKey key) throws SQLException {
        JoinAnalysis joins = JoinAnalysis.of(connection, dialect, update, key);
        List<String> tables = new ArrayList<>();
        for (SqlTemplate.TableReference use : update.tableReferences()) {
            if (use.enclosingQueryStart() > 0 && (joins == null || !joins.isUnaffectedByEarlierChunks(use))) {
                tables.add(use.table());
            }
        }
        return tables;
    }

    static Set<String> assignedColumns(SqlTemplate update) {
        Set<String> columns = new TreeSet<>();
        for (int at : update.assignedColumnIndexes()) {
            List<String> name = update.qualifiedNameAt(at);
            // PostgreSQL assigns a field of a column as column.field, and MySQL names a column as table.column.
            columns.add(SqlTextSearch.normalizeName(name.get(update.syntax.isPostgres ? 0 : name.size() - 1)));
        }
        return columns;
    }

    /** Whether repeating an {@code UPDATE} can give other values, as with {@code SET n = n + 1} or {@code random()}. */
    private static boolean isNonIdempotentUpdate(SqlTemplate update, Set<String> assigned) {
        long mentions = IntStream.range(0, update.tokens.size())
                .mapToObj(update::qualifiedNameAt)
                .filter(name -> !name.isEmpty() && assigned.contains(SqlTextSearch.normalizeName(name.get(0))))
                .count();
        return mentions > update.assignedColumnIndexes().size() || SqlTextSearch.isNondeterministic(update.toString());
    }

    /** Refuses a move (copy and delete) if deleting a row changes other rows of the same table, as a trigger can. */
    public static void refuseUnsafeArchiveMove(Connection connection, Dialect dialect, String table)
            throws SQLException {
        new ArchiveMoveCheck(connection, dialect, new DependencyAnalyzer(connection, dialect))
                .refuseSideEffectsOnSourceTable(table);
    }

    /** Explains why the job must list the keys of all matching rows before its first change; empty if it need not. */
    public String reasonToCollectKeysFirst() {
        return matching == null ? "" : matching.analysis().keyListReason();
    }

    public JobKind kind() {
        if (matching == null) {
            return new JobKind.Statements(List.of());
        }
        if (matching.move() != null) {
            return new JobKind.Move(matching, matching.move());
        }
        if (matching.childTables() != null) {
            return new JobKind.ChildrenFirstDelete(matching, matching.childTables());
        }
        return matching.deletesRows() ? new JobKind.Delete(matching) : new JobKind.Update(matching);
    }

    /** Returns this plan for another unique key of the same table. */
    public ChangePlan withKey(TableKey otherKey) {
        return new ChangePlan(otherKey, statements, tables, matching);
    }

    public RepeatSafety repeatSafety() {
        if (isIdempotent()) {
            return new RepeatSafety(RepeatSafety.Level.SAME_RESULT, "");
        }
        if (isDelete()) {
            return new RepeatSafety(RepeatSafety.Level.PROCESSED_ROWS_ARE_GONE, "");
        }
        String guard = IdempotencyGuardFinder.findGuardCondition(this);
        return new RepeatSafety(
                guard.isEmpty() ? RepeatSafety.Level.UNSAFE : RepeatSafety.Level.IF_CHANGED_ROWS_STOP_MATCHING, guard);
    }

    /** Whether running the job twice has the same result as running it once. */
    public boolean isIdempotent() {
        return matching == null
                ? statements.stream()
                        .allMatch(sql ->
                                sql.tokenEquals(0, "DELETE") && !SqlTextSearch.isNondeterministic(sql.toString()))
                : matching.isIdempotent();
    }

    /** Whether the job can safely restart from the first row, because it has deleted the rows that it has processed. */
    public boolean canRestartFromFirstRow() {
        return isIdempotent() && isDelete();
    }

    /** Whether the job's last statement deletes the processed rows, so that no row can be processed twice. */
    public boolean isDelete() {
        SqlTemplate last = statements.get(statements.size() - 1);
        return last.tokenEquals(0, "DELETE")
                || (last.tokenEquals(0, "WITH")
                        && last.containsKeyword(Set.of("DELETE"))
                        && last.assignedColumnIndexes().isEmpty());
    }

    /** Whether deleting a row can delete further rows of the job's table, through cascades or triggers. */
    public boolean deleteCascadesToSameTable(Connection connection, Dialect dialect) throws SQLException {
        Catalog catalog = Catalog.of(connection, dialect);
        String family = catalog.partitionRoot(key.table());
        return TriggerAndCascadeEffects.of(catalog, key.table(), TriggerEvent.DELETE, null).stream()
                .anyMatch(effect -> effect.rootTable() == null
                        || (effect.event() == TriggerEvent.DELETE && family.equals(effect.rootTable())));
    }

    /** Whether a statement can change only rows of the chunk, each of them once. */
    public boolean changesOnlyRowsInChunk(int statement) {
        return !statements.get(statement).tokenEquals(0, "INSERT")
                && tables.get(statement).equals(key.table());
    }

    /** Labels the number of rows that a statement has changed with that statement's table and action. */
    public TableRowCount toTableRowCount(int statement, long rows) {
        SqlTemplate sql = statements.get(statement);
        int verb = sql.findKeyword(0, "INSERT", "REPLACE", "UPDATE", "DELETE", "MERGE");
        TableRowCount.Action action = TableRowCount.Action.UPDATED;
        if (sql.tokenEquals(verb, "INSERT") || sql.tokenEquals(verb, "REPLACE")) {
            action = TableRowCount.Action.INSERTED;
        } else if (sql.tokenEquals(verb, "DELETE")
                || (verb == sql.tokens.size() && sql.containsKeyword(Set.of("DELETE")))) {
            action = TableRowCount.Action.DELETED;
        }
        return new TableRowCount(tables.get(statement).replace("`", ""), action, rows);
    }

    /** Returns a row count of zero for each table that the job changes. */
    public List<TableRowCount> initialTableRowCounts() {
        return TableRowCount.sum(
                List.of(),
                IntStream.range(0, statements.size())
                        .filter(i -> !statements.get(i).tokenEquals(0, "SET"))
                        .mapToObj(i -> toTableRowCount(i, 0))
                        .toList());
    }

    /**
     * Selects the columns whose values show whether the job has processed a row, such as an update's assigned columns.
     */
    public List<String> columnsToDetectProcessedRows(List<String> columns) {
        if (matching == null && statements.stream().anyMatch(ChangePlan::selectsAllColumns)) {
            return columns;
        }
        Set<String> mentionedNames = matching == null
                ? SqlTextSearch.findKeywordsAndIdentifiers(String.join(
                        " ", statements.stream().map(SqlTemplate::toString).toList()))
                : matching.assignedColumns();
        return columns.stream()
                .filter(column -> mentionedNames.contains(SqlTextSearch.normalizeName(column)))
                .toList();
    }

    private static boolean selectsAllColumns(SqlTemplate statement) {
        return IntStream.range(0, statement.tokens.size())
                .anyMatch(i -> statement.tokenEquals(i, "*")
                        && (statement.tokenEquals(i - 1, "SELECT") || statement.tokenEquals(i - 1, ".")));
    }

    /** Builds a {@code SELECT} for the keys of the rows that match a condition. */
    public String selectKeysSql(String condition) {
        if (matching == null) {
            throw new IllegalStateException("only the statements say which rows they change");
        }
        return "SELECT " + key.of(matching.alias()).selectList() + " FROM " + matching.from() + " WHERE " + condition;
    }
}
