package dev.freno.client.change.plan;

import dev.freno.client.change.plan.TriggerAndCascadeEffects.TableChange;
import dev.freno.client.change.sql.Catalog;
import dev.freno.client.change.sql.Catalog.TriggerEvent;
import dev.freno.client.change.sql.ParsedQuery;
import dev.freno.client.change.sql.RefusedException;
import dev.freno.client.change.sql.RefusedException.Reason;
import dev.freno.client.change.sql.SqlTemplate;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Collects what a job's statements read and what they write, including the writes of cascades and triggers, and refuses
 * the job if a chunk could read the changes of an earlier chunk. The plain statements would not see those changes.
 *
 * <p>The condition of a single {@code DELETE}, {@code UPDATE} or move is not compared here, because a key list makes
 * such a condition safe; see {@link ConditionAnalysis}. Confined to a thread.
 */
final class ReadWriteConflictCheck {
    private static final String STORE_VALUES_ADVICE = "For new values, first write them into a table of their own";
    private static final String STORE_KEYS_ADVICE = "First write the keys of the rows into a table of their own";

    /**
     * A change to a table, made by a statement or by one of the statement's cascades or triggers.
     *
     * @param target the table that the statement itself changes, as the statement names it
     */
    private record Write(SqlTemplate statement, String target, TableChange effect) {}

    /**
     * A table that a statement reads.
     *
     * @param name the table's name for the error message
     * @param rootTable the table's {@link Catalog#partitionRoot}; null for a hidden view, which can read any table
     * @param isAffectedBy whether a write to this table can change the result of the read in a later chunk
     */
    private record Read(String name, @Nullable String rootTable, Predicate<Write> isAffectedBy, String advice) {}

    private final DependencyAnalyzer dependencies;
    private final Catalog catalog;
    private final List<Write> writes = new ArrayList<>();
    private final List<Read> reads = new ArrayList<>();

    ReadWriteConflictCheck(DependencyAnalyzer dependencies) {
        this.dependencies = dependencies;
        this.catalog = dependencies.catalog();
    }

    /** Records the updates and deletes of a statement, for the comparison with the job's reads. Inserts are ignored. */
    void addWrites(SqlTemplate statement) throws SQLException {
        for (SqlTemplate.TableReference target : statement.changedTables()) {
            TriggerEvent event = statement.tokenEquals(target.enclosingQueryStart(), "DELETE")
                    ? TriggerEvent.DELETE
                    : TriggerEvent.UPDATE;
            // A MERGE can also insert and delete, so it can change any column.
            Set<String> columns = statement.tokenEquals(target.enclosingQueryStart(), "UPDATE")
                    ? ChangePlan.assignedColumns(statement)
                    : null;
            String table = target.table();
            writes.add(new Write(
                    statement, table, new TableChange(catalog.partitionRoot(table), event, columns, "the job", null)));
            for (TableChange effect : TriggerAndCascadeEffects.of(catalog, table, event, columns)) {
                writes.add(new Write(statement, table, effect));
            }
        }
    }

    /**
     * Records that a statement can read rows of a table or view outside of its chunk. Changes by foreign key cascades
     * are no conflict for such a read, because a job may join a child table to copy child rows before their deletion.
     */
    void addTableRead(String table) throws SQLException {
        String fullName = catalog.canonicalName(table);
        if (fullName.isEmpty()) {
            return; // The name is not in the catalog, so it refers to a WITH query instead of a table.
        }
        TableReads tables = TableReads.ofTable(catalog, fullName);
        Predicate<Write> isAffectedBy = write -> !write.effect().isCausedByForeignKey()
                // On MySQL, ignore a trigger whose body the account may not read, instead of assuming that the trigger
                // changes this table.
                && (write.effect().rootTable() != null || write.statement().isPostgres());
        if (!tables.areAllTablesKnown()) {
            reads.add(new Read(table, null, isAffectedBy, STORE_VALUES_ADVICE));
        }
        tables.tables()
                .forEach(read -> reads.add(new Read(table, read.rootTable(), isAffectedBy, STORE_VALUES_ADVICE)));
    }

    /** Adds the tables that the stored functions in a piece of SQL read. */
    void addFunctionReads(String sql) throws SQLException {
        TableReads tables = TableReads.ofFunctions(catalog, sql);
        Predicate<Write> isAffectedBy = write -> {
            Set<String> columns = write.effect().columns();
            return write.effect().rootTable() != null
                    && !write.effect().isCausedByForeignKey()
                    && (columns == null || !Collections.disjoint(columns, tables.wordsInFunctionBodies()));
        };
        for (TableReads.Read read : tables.tables()) {
            String name = dependencies.displayName(read.table()) + " in a function";
            reads.add(new Read(name, read.rootTable(), isAffectedBy, STORE_VALUES_ADVICE));
        }
    }

    /**
     * Records the tables that the subqueries in a statement's conditions read, to detect conflicts with foreign key
     * cascades. A subquery that reads only the child rows of the row being tested is safe.
     */
    void addConditionReads(SqlTemplate statement, Set<SqlTemplate.TableReference> chunkTables) throws SQLException {
        if (statement.tokenEquals(0, "DELETE")) {
            ParsedQuery delete = new ParsedQuery(statement, 0);
            for (ParsedQuery.FromItem target : delete.changedTables()) {
                addSubqueries(
                        delete,
                        target,
                        write -> write.statement().equals(statement)
                                && write.target().equals(target.table())
                                && (write.effect().isCausedByForeignKey()
                                        || write.effect().isCausedByTrigger()));
            }
        }
        for (SqlTemplate.TableReference use : chunkTables) {
            if (!statement.tokenEquals(use.enclosingQueryStart(), "MERGE")) {
                ParsedQuery query = new ParsedQuery(statement, use.enclosingQueryStart());
                for (ParsedQuery.FromItem source : query.sources) {
                    if (source.start() <= use.at()
                            && use.at() < source.end()
                            && !source.table().isEmpty()) {
                        addSubqueries(
                                query,
                                source,
                                write -> !write.statement().equals(statement)
                                        && write.effect().isCausedByForeignKey());
                    }
                }
            }
        }
    }

    private void addSubqueries(ParsedQuery query, ParsedQuery.FromItem tested, Predicate<Write> isCompared)
            throws SQLException {
        SqlTemplate condition =
                query.sql.of(query.sql.of(query.whereCondition()).replacePlaceholders(alias -> "TRUE"));
        if (condition.tableReferences().isEmpty()) {
            return;
        }
        List<String> qualifier = condition.of(tested.qualifier()).qualifiedNameAt(0);
        for (String text : AndedConditions.of(condition)) {
            SqlTemplate conjunct = condition.of(text);
            CorrelatedSubqueries correlation = new CorrelatedSubqueries(conjunct, qualifier.get(qualifier.size() - 1));
            for (TableReads.Read read : TableReads.of(catalog, conjunct).tables()) {
                Predicate<Write> isAffectedBy = write -> write.effect().rootTable() != null
                        && isCompared.test(write)
                        && !correlation.readsChildrenOfOuterRow(
                                read.use(), write.effect().foreignKey());
                reads.add(new Read(
                        dependencies.displayName(read.table()), read.rootTable(), isAffectedBy, STORE_KEYS_ADVICE));
            }
        }
    }

    /** Throws an {@link IllegalArgumentException} if a chunk's writes can change what a later chunk reads. */
    void check() {
        for (Read read : reads) {
            for (Write write : writes) {
                String written = write.effect().rootTable();
                boolean mayBeSameTable =
                        written == null || read.rootTable() == null || written.equals(read.rootTable());
                if (mayBeSameTable && read.isAffectedBy().test(write)) {
                    throw new RefusedException(
                            Reason.READS_OWN_WRITES,
                            "this reads " + read.name() + ", which "
                                    + write.effect().cause()
                                    + " can change, so the result would depend on the order of the rows. "
                                    + read.advice());
                }
            }
        }
    }
}
