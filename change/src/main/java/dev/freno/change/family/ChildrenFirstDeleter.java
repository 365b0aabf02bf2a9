package dev.freno.change.family;

import dev.freno.change.family.ChildTableTree.ChildReference;
import dev.freno.change.sql.BoundStatement;
import dev.freno.change.sql.JobStoppedException;
import dev.freno.change.sql.Sql;
import dev.freno.change.sql.Sql.Condition;
import dev.freno.change.sql.SqlFailure;
import dev.freno.change.syntax.SqlLiterals;
import dev.freno.change.table.ChunkRows;
import dev.freno.change.table.Dialect;
import dev.freno.change.table.RowKey;
import dev.freno.change.table.TableKey;
import dev.freno.change.table.TableKey.Column;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLTransientException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@code --children-first}: deletes locked parent rows after their descendants, and never more rows in one
 * transaction than the chunk size. The package description has an example. Confined to a thread.
 */
public final class ChildrenFirstDeleter {
    /**
     * A parent and its descendants are deleted in one transaction if they are at most this many rows, even if the chunk
     * size is smaller.
     */
    private static final int MIN_ROW_BUDGET = 100;

    /**
     * After this many consecutive rollbacks, the job fails: the cause is then probably a trigger, not a concurrent
     * session.
     */
    private static final int MAX_CONSECUTIVE_CONFLICTS = 5;

    private final Dialect dialect;
    private final ChildTableTree root;
    private final TableKey key;
    private final SqlLiterals literals;
    private final String from;
    private final String alias;
    private final String where;
    private final List<String> watchedColumns;

    /**
     * For each table, the number of rows that the last transaction deleted per parent row, including descendants. Used
     * to estimate how many parent rows fit into the next transaction.
     */
    private final Map<String, Double> rowsPerParentByTable = new HashMap<>();

    private int conflicts;

    /**
     * Prepares the deletion without querying the database.
     *
     * @param key the unique key of the job's table
     * @param from the job's table with its alias, such as {@code orders o}
     * @param alias the prefix of the table's columns, such as {@code o.}; empty if there is none
     * @param where the job's condition
     * @param watchedColumns the columns of a parent that must not change while only some of its children are deleted
     */
    public ChildrenFirstDeleter(
            Dialect dialect,
            ChildTableTree root,
            TableKey key,
            SqlLiterals literals,
            String from,
            String alias,
            String where,
            List<String> watchedColumns) {
        this.watchedColumns = watchedColumns;
        this.where = where;
        this.dialect = dialect;
        this.root = root;
        this.key = key;
        this.literals = literals;
        this.from = from;
        this.alias = alias;
    }

    /**
     * The result of one transaction.
     *
     * @param rowsByTable the number of deleted rows in each table, beginning with the job's table
     * @param isFinished whether all parent rows of the chunk are deleted
     */
    public record DeletedRows(Map<String, Long> rowsByTable, boolean isFinished) {}

    /**
     * A row of a table that foreign keys refer to.
     *
     * @param key the row's key if the row is in the job's table; otherwise null
     * @param references for each foreign key to the table, the row's referenced values; null if one of these values is
     *     NULL
     */
    private record ParentRow(@Nullable RowKey key, List<@Nullable RowKey> references) {}

    /**
     * One planned {@code DELETE} statement.
     *
     * @param parents the rows that the statement must delete; empty for a table without child tables
     */
    private record PlannedDelete(ChildTableTree table, Condition rows, List<ParentRow> parents) {}

    /** Some parent rows, and the {@code DELETE} statements for all their descendants, in the order of execution. */
    private static final class DeleteBatch {
        final List<ParentRow> parents;
        final List<PlannedDelete> deletions = new ArrayList<>();

        /** How many more rows fit into the transaction; negative if the batch is too large. */
        long remainingRows;

        DeleteBatch(List<ParentRow> parents, int rowBudget) {
            this.parents = parents;
            this.remainingRows = (long) rowBudget - parents.size();
        }
    }

    /**
     * Deletes as many parent rows with all their descendants as fit into the open transaction. If not even the first
     * parent fits, deletes only some of its descendants.
     *
     * @param parents the keys of the locked, matching rows; at least one
     * @param chunkSize how many rows of all tables together the transaction may delete
     * @throws SQLTransientException if another session has interfered; the caller rolls back and retries
     * @throws JobStoppedException if several consecutive transactions have failed in that way
     */
    public DeletedRows delete(Connection connection, List<RowKey> parents, int chunkSize) throws SQLException {
        Map<String, Long> counts = new LinkedHashMap<>();
        root.tables().forEach(table -> counts.put(table.name(), 0L));
        DeletedRows deleted = new Transaction(connection, Math.max(MIN_ROW_BUDGET, chunkSize), counts).run(parents);
        conflicts = 0;
        return deleted;
    }

    private SQLTransientException countConflictForRetry(String reason) {
        if (++conflicts >= MAX_CONSECUTIVE_CONFLICTS) {
            throw new JobStoppedException("rolled back " + conflicts + " times in a row, because " + reason
                    + ". A trigger or a foreign key may cause that when a child row is deleted. Run the job without"
                    + " --children-first, or delete the child rows with jobs of their own");
        }
        return new SQLTransientException(reason, SqlFailure.SERIALIZATION_FAILURE);
    }

    /** The state of one transaction: its connection, its row budget and its row counts. */
    private final class Transaction {
        private final Connection connection;
        private final int rowBudget;
        private final Map<String, Long> counts;

        Transaction(Connection connection, int rowBudget, Map<String, Long> counts) {
            this.connection = connection;
            this.rowBudget = rowBudget;
            this.counts = counts;
        }

        DeletedRows run(List<RowKey> keys) throws SQLException {
            List<ParentRow> parents = readNextParentRows(keys, estimateParentsPerChunk(root));
            DeleteBatch batch = largestBatchWithinRowLimit(root, parents);
            if (batch != null) {
                execute(batch.deletions);
                deleteParents(batch.parents);
                return new DeletedRows(counts, batch.parents.size() == keys.size());
            }
            ParentRow parent = parents.get(0);
            // Roll back only if the parent row matches the condition before its children are deleted, and not
            // afterwards. A row from a saved key list may have stopped matching earlier, and is deleted anyway.
            boolean hasMatched = matchesCondition(parent);
            List<Map<String, String>> watched = readWatchedColumns(parent);
            deleteChunkOfDescendants(root, parent);
            if (!watched.equals(readWatchedColumns(parent))) {
                throw new JobStoppedException(
                        "rolled back, because a trigger changes what the condition reads in " + root.name()
                                + " when a child row is deleted. A parent could stop matching when its family is half deleted."
                                + " First mark the parents in a column, and use that in the condition. If the trigger cannot"
                                + " make the condition false, add --allow-triggers instead");
            }
            if (hasMatched && !matchesCondition(parent)) {
                String parentKey = key.format(Objects.requireNonNull(parent.key()), literals);
                throw countConflictForRetry("the row " + parentKey + " of " + root.name()
                        + " stopped matching the condition while its children were deleted");
            }
            return new DeletedRows(counts, false);
        }

        private int estimateParentsPerChunk(ChildTableTree table) {
            return (int) Math.max(1, rowBudget / rowsPerParentByTable.getOrDefault(table.name(), 1.0));
        }

        /**
         * Reads the first parent rows in key order. If a transaction has deleted only some children of a parent, the
         * next transaction thus continues with the same parent.
         */
        private List<ParentRow> readNextParentRows(List<RowKey> keys, int limit) throws SQLException {
            TableKey aliased = key.of("p.");
            Condition rows = aliased.chunkCondition(new ChunkRows.ByKeys(keys));
            String sql = "SELECT " + aliased.selectList() + ", " + referencedColumnsSql(root, "p.") + " FROM "
                    + key.table()
                    + " p WHERE " + rows.sql() + " ORDER BY " + String.join(", ", aliased.columnNames()) + " LIMIT "
                    + limit;
            List<ParentRow> parents = readParentRows(
                    root, sql + root.lockClause(), rows, key.columnNames().size());
            if (parents.isEmpty()) {
                throw countConflictForRetry("the rows of " + root.name() + " were not found again");
            }
            return parents;
        }

        private List<Map<String, String>> readWatchedColumns(ParentRow parent) throws SQLException {
            if (watchedColumns.isEmpty()) {
                return List.of();
            }
            Condition row = key.chunkCondition(keysOfParentRows(List.of(parent)));
            String select =
                    "SELECT " + String.join(", ", watchedColumns) + " FROM " + key.table() + " WHERE " + row.sql();
            return Sql.queryRows(
                    connection, select + root.lockClause(), row.values().toArray());
        }

        private boolean matchesCondition(ParentRow parent) throws SQLException {
            Condition row = key.of(alias).chunkCondition(keysOfParentRows(List.of(parent)));
            return Sql.countRowsUpToLimit(connection, from, new Condition("(" + where + ")", List.of()).and(row), 1)
                    > 0;
        }

        /**
         * Locks rows of a child table, so that no other session adds children to these rows or gives them another
         * parent.
         */
        private List<ParentRow> lockRows(ChildTableTree table, Condition rows, long limit) throws SQLException {
            String sql = "SELECT " + referencedColumnsSql(table, "") + " FROM " + table.fromClause() + " WHERE "
                    + rows.sql() + " LIMIT " + limit + table.lockClause();
            return readParentRows(table, sql, rows, 0);
        }

        private List<ParentRow> readParentRows(ChildTableTree table, String sql, Condition rows, int keyColumns)
                throws SQLException {
            List<ParentRow> parents = new ArrayList<>();
            try (BoundStatement statement =
                            Sql.prepare(connection, sql, rows.values().toArray());
                    ResultSet row = statement.executeQuery()) {
                while (row.next()) {
                    List<@Nullable RowKey> references = new ArrayList<>();
                    int position = keyColumns + 1;
                    for (ChildReference link : table.childReferences()) {
                        references.add(TableKey.readValues(row, position, link.parentColumns()));
                        position += link.parentColumns().size();
                    }
                    parents.add(new ParentRow(keyColumns == 0 ? null : key.readKey(row), references));
                }
            }
            return parents;
        }

        /**
         * Returns a batch of the first parent rows that fit into the transaction with their descendants; null if not
         * even one parent fits.
         */
        private @Nullable DeleteBatch largestBatchWithinRowLimit(ChildTableTree table, List<ParentRow> parents)
                throws SQLException {
            for (int size = parents.size(); size > 0; size /= 2) {
                DeleteBatch batch = new DeleteBatch(parents.subList(0, size), rowBudget);
                planDescendantDeletes(table, batch.parents, batch);
                if (batch.remainingRows >= 0) {
                    rowsPerParentByTable.put(table.name(), (rowBudget - batch.remainingRows) / (double) size);
                    return batch;
                }
            }
            rowsPerParentByTable.put(table.name(), (double) rowBudget);
            return null;
        }

        /**
         * Adds the {@code DELETE} statements for the descendants of some rows to a batch. Stops as soon as the batch
         * exceeds its row budget.
         */
        private void planDescendantDeletes(ChildTableTree table, List<ParentRow> parents, DeleteBatch batch)
                throws SQLException {
            for (int i = 0; i < table.childReferences().size() && batch.remainingRows >= 0; i++) {
                ChildTableTree child = table.childReferences().get(i).child();
                Condition children = childRowsCondition(table, i, parents);
                if (children == null) {
                    continue;
                }
                if (child.childReferences().isEmpty()) {
                    batch.remainingRows -=
                            Sql.countRowsUpToLimit(connection, child.fromClause(), children, batch.remainingRows + 1);
                    batch.deletions.add(new PlannedDelete(child, children, List.of()));
                    continue;
                }
                List<ParentRow> rows = lockRows(child, children, batch.remainingRows + 1);
                batch.remainingRows -= rows.size();
                if (!rows.isEmpty() && batch.remainingRows >= 0) {
                    planDescendantDeletes(child, rows, batch);
                    batch.deletions.add(
                            new PlannedDelete(child, children.and(referencedKeysCondition(child, rows)), rows));
                }
            }
        }

        /** Deletes some descendants of a parent row that has too many descendants for one transaction. */
        private void deleteChunkOfDescendants(ChildTableTree table, ParentRow parent) throws SQLException {
            for (int i = 0; i < table.childReferences().size(); i++) {
                Condition children = childRowsCondition(table, i, List.of(parent));
                if (children != null
                        && deleteChunkWithDescendants(
                                table.childReferences().get(i).child(), children)) {
                    return;
                }
            }
            throw countConflictForRetry("no child row of " + table.name() + " could be deleted");
        }

        /** Deletes up to a chunk of the selected rows and their descendants. Returns whether any row was found. */
        private boolean deleteChunkWithDescendants(ChildTableTree table, Condition rows) throws SQLException {
            if (table.childReferences().isEmpty()) {
                return deleteUpToRowLimit(table, rows) > 0;
            }
            List<ParentRow> parents = lockRows(table, rows, estimateParentsPerChunk(table));
            if (parents.isEmpty()) {
                return false;
            }
            if (parents.stream().anyMatch(ChildrenFirstDeleter::hasOnlyNullKeys)) {
                // A row whose referenced columns are NULL has no children, and no key that identifies the row. So
                // delete such rows with a LIMIT instead of by key.
                return deleteUpToRowLimit(table, rows.and(referencedKeysAreNullSql(table))) > 0;
            }
            DeleteBatch batch = largestBatchWithinRowLimit(table, parents);
            if (batch == null) {
                deleteChunkOfDescendants(table, parents.get(0));
            } else {
                batch.deletions.add(new PlannedDelete(
                        table, rows.and(referencedKeysCondition(table, batch.parents)), batch.parents));
                execute(batch.deletions);
            }
            return true;
        }

        private int deleteUpToRowLimit(ChildTableTree table, Condition rows) throws SQLException {
            return delete(table, dialect.deleteWithLimitSql(table.fromClause(), rows.sql(), rowBudget), rows);
        }

        private void execute(List<PlannedDelete> deletions) throws SQLException {
            for (PlannedDelete deletion : deletions) {
                ChildTableTree table = deletion.table();
                Condition rows = deletion.rows();
                if (delete(table, "DELETE FROM " + table.fromClause() + " WHERE " + rows.sql(), rows)
                        < deletion.parents().size()) {
                    verifyParentsDeleted(table, deletion.parents());
                }
            }
        }

        /**
         * Verifies that the parent rows are gone after their {@code DELETE}. If a row remains, the transaction must
         * roll back to restore that row's children. The affected-row count cannot show this, because a row with two
         * foreign keys may already have been deleted through the other foreign key.
         */
        private void verifyParentsDeleted(ChildTableTree table, List<ParentRow> parents) throws SQLException {
            List<ParentRow> rowsWithKeys =
                    parents.stream().filter(parent -> !hasOnlyNullKeys(parent)).toList();
            if (!rowsWithKeys.isEmpty()
                    && Sql.countRowsUpToLimit(
                                    connection, table.fromClause(), referencedKeysCondition(table, rowsWithKeys), 1)
                            > 0) {
                throw countConflictForRetry("a row of " + table.name() + " stayed after its children were deleted");
            }
        }

        private void deleteParents(List<ParentRow> parents) throws SQLException {
            Condition rows = key.chunkCondition(keysOfParentRows(parents));
            String sql = "DELETE FROM " + key.table() + " WHERE " + rows.sql();
            if (delete(root, sql, rows) < parents.size()) {
                throw countConflictForRetry("a row of " + root.name() + " stayed after its children were deleted");
            }
        }

        private int delete(ChildTableTree table, String sql, Condition rows) throws SQLException {
            int deleted = Sql.execute(connection, sql, rows.values().toArray());
            counts.merge(table.name(), (long) deleted, Long::sum);
            return deleted;
        }
    }

    /**
     * Builds the condition for the child rows that refer to these parents through one foreign key; null if no row can
     * refer to them.
     */
    private @Nullable Condition childRowsCondition(ChildTableTree table, int link, List<ParentRow> parents) {
        List<RowKey> references = parents.stream()
                .map(parent -> parent.references().get(link))
                .filter(Objects::nonNull)
                .distinct()
                .toList();
        return references.isEmpty()
                ? null
                : dialect.keyListCondition(table.childReferences().get(link).childColumns(), references);
    }

    /**
     * Builds a condition that selects rows by the unique columns that their children refer to, so the table needs no
     * primary key.
     */
    private Condition referencedKeysCondition(ChildTableTree table, List<ParentRow> rows) {
        List<Condition> alternatives = new ArrayList<>();
        List<ParentRow> remaining = new ArrayList<>(rows);
        for (int i = 0; i < table.childReferences().size(); i++) {
            int link = i;
            Set<RowKey> references = new LinkedHashSet<>();
            remaining.removeIf(row -> {
                RowKey reference = row.references().get(link);
                if (reference != null) {
                    references.add(reference);
                }
                return reference != null;
            });
            if (!references.isEmpty()) {
                alternatives.add(dialect.keyListCondition(
                        table.childReferences().get(link).parentColumns(), List.copyOf(references)));
            }
        }
        if (!remaining.isEmpty()) {
            alternatives.add(referencedKeysAreNullSql(table));
        }
        return Condition.anyOf(alternatives);
    }

    /** Whether no child can refer to a row, because each of the row's referenced keys contains a NULL. */
    private static boolean hasOnlyNullKeys(ParentRow row) {
        return row.references().stream().allMatch(Objects::isNull);
    }

    /** Builds the condition for the rows that no child can refer to, because each referenced key contains a NULL. */
    private Condition referencedKeysAreNullSql(ChildTableTree table) {
        String sql = table.childReferences().stream()
                .map(link -> link.parentColumns().stream()
                        .map(column -> dialect.isNullSql(column.name()))
                        .collect(Collectors.joining(" OR ", "(", ")")))
                .distinct()
                .collect(Collectors.joining(" AND ", "(", ")"));
        return new Condition(sql, List.of());
    }

    /** Builds the select list for all columns of a table that foreign keys refer to. */
    private static String referencedColumnsSql(ChildTableTree table, String alias) {
        return table.childReferences().stream()
                .flatMap(link -> link.parentColumns().stream())
                .map(column -> column.withAlias(alias))
                .map(Column::selectExpression)
                .collect(Collectors.joining(", "));
    }

    private static ChunkRows keysOfParentRows(List<ParentRow> parents) {
        return new ChunkRows.ByKeys(parents.stream()
                .map(parent -> Objects.requireNonNull(parent.key()))
                .toList());
    }
}
