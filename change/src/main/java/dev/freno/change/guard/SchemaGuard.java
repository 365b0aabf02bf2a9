package dev.freno.change.guard;

import dev.freno.change.catalog.Catalog;
import dev.freno.change.catalog.ForeignKey;
import dev.freno.change.chunk.write.RepeatChunkException;
import dev.freno.change.plan.ChangePlan;
import dev.freno.change.plan.JobKind;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.table.Dialect;
import dev.freno.change.table.TableDefinitions;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * Confirms that the columns, triggers and foreign keys of a job's tables are still those that its plan was made for. The
 * check runs in a chunk's transaction, after the changes. At that time the transaction's locks keep the definitions
 * stable, and a chunk that a migration has overtaken can still be rolled back.
 *
 * <p>A plain purge, whose condition reads only the row, deletes the same rows whatever else the table has. The guard checks
 * such a purge once a second and in the last chunk. It checks every other job in each chunk that has matching rows, and in the last.
 *
 * <p>Not thread-safe.
 */
public final class SchemaGuard {
    private static final long PURGE_CHECK_NANOS = Duration.ofSeconds(1).toNanos();

    /** A move reads MySQL's foreign keys in each chunk if that takes less than this time. */
    private static final long QUICK_NANOS = Duration.ofMillis(20).toNanos();

    /** Other readings of the foreign keys are spaced so that they take one part in this many of the job's time. */
    private static final int PAUSE_FACTOR = 50;

    /** Thrown if the job must roll its chunk back, and be planned again. */
    public static final class SchemaChangedException extends SQLException {
        private static final long serialVersionUID = 1;
    }

    private final Dialect dialect;
    private final String table;
    private final List<String> tables;
    private final boolean isPlainPurge;
    private final boolean isMove;
    private final boolean watchesForeignKeys;
    private final List<String> definitions;
    private final List<String> columns;
    private final References foreignKeys;
    private List<Map<String, String>> ddlCounters = List.of();
    private long checkedNanos = System.nanoTime();
    private long foreignKeysReadNanos;
    private long foreignKeysDurationNanos;

    SchemaGuard(Connection connection, Dialect dialect, ChangePlan plan) throws SQLException {
        this.dialect = dialect;
        this.table = plan.key().table();

        Set<String> names = new LinkedHashSet<>(List.of(table));
        names.addAll(plan.tables());
        if (plan.kind() instanceof JobKind.ChildrenFirstDelete family) {
            family.childTables().tables().forEach(member -> names.add(member.table()));
        }
        this.tables = List.copyOf(names);
        this.isMove = plan.copying().movesRows();
        this.isPlainPurge = plan.kind() instanceof JobKind.Delete delete
                && !delete.rows().analysis().readsOtherRows();
        this.watchesForeignKeys = plan.isDelete() && !dialect.implementsForeignKeysAsTriggers();
        this.definitions = TableDefinitions.describe(connection, dialect, tables);
        this.columns = plan.copying().copiesAndDeletes() ? dialect.writableColumns(connection, table) : List.of();
        this.foreignKeys = watchesForeignKeys ? readForeignKeys(connection) : new References(List.of(), List.of());
    }

    /**
     * Confirms the definitions within the open transaction.
     *
     * @param hasOneSnapshot whether the transaction runs in {@code REPEATABLE READ}
     * @param isLastChunk whether no rows follow, which can also be the effect of a migration that has reordered the key
     */
    public void confirm(Connection connection, boolean hasOneSnapshot, boolean isLastChunk) throws SQLException {
        if (hasOneSnapshot && dialect.wasTableRewrittenSinceSnapshot(connection)) {
            throw new RepeatChunkException("a table was rewritten after the chunk's snapshot was taken", null);
        }
        if (isPlainPurge && !isLastChunk && System.nanoTime() - checkedNanos < PURGE_CHECK_NANOS) {
            return;
        }
        if (!definitions.equals(TableDefinitions.describe(connection, dialect, tables))
                || (watchesForeignKeys
                        && areForeignKeysDue(connection)
                        && !foreignKeys.equals(readForeignKeys(connection)))) {
            throw new SchemaChangedException();
        }
        checkedNanos = System.nanoTime();
    }

    /**
     * MariaDB opens every table to find the foreign keys that refer to one. If that is slow, a move reads them only after
     * some DDL statement has begun, and from time to time for an {@code ALTER TABLE} that ends later.
     */
    private boolean areForeignKeysDue(Connection connection) throws SQLException {
        return System.nanoTime() - foreignKeysReadNanos > PAUSE_FACTOR * foreignKeysDurationNanos
                || (isMove
                        && (foreignKeysDurationNanos < QUICK_NANOS
                                || !ddlCounters.equals(TableDefinitions.readDdlCounters(connection))));
    }

    /** The foreign keys that refer to the job's table. Only a move would lose rows by a new hidden one. */
    private record References(List<ForeignKey> visible, List<Catalog.HiddenChild> hidden) {}

    private References readForeignKeys(Connection connection) throws SQLException {
        Catalog catalog = Catalog.of(connection, dialect);
        if (isMove) {
            ddlCounters = TableDefinitions.readDdlCounters(connection);
        }
        long began = System.nanoTime();
        References keys =
                new References(catalog.foreignKeysTo(table), isMove ? catalog.hiddenChildrenOf(table) : List.of());
        foreignKeysReadNanos = System.nanoTime();
        foreignKeysDurationNanos = foreignKeysReadNanos - began;
        return keys;
    }

    /** Returns the columns that a move's table has gained since an earlier plan, and that the new plan does not copy. */
    List<String> findUncopiedNewColumns(SchemaGuard earlier, ChangePlan plan) {
        // With its new columns, a move can look like a job that only logs some columns. So the earlier plan decides.
        List<String> added = columns.stream()
                .filter(column -> earlier.isMove && !earlier.columns.contains(column))
                .toList();
        return added.stream()
                .filter(column -> plan.statements().stream().noneMatch(sql -> copiesColumn(sql, column)))
                .toList();
    }

    private static boolean copiesColumn(SqlTemplate statement, String column) {
        String name = statement.unquoteIdentifier(column);
        return IntStream.range(0, statement.tokens.size())
                .anyMatch(i -> statement.qualifiedNameAt(i).contains(name)
                        || (statement.tokenEquals(i, "*") && statement.tokenEquals(i + 1, "FROM")));
    }
}
