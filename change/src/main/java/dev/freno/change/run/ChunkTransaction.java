package dev.freno.change.run;

import dev.freno.change.chunk.write.CandidateFilter;
import dev.freno.change.chunk.write.ChunkLocks;
import dev.freno.change.chunk.write.ChunkWriter;
import dev.freno.change.chunk.write.RepeatChunkException;
import dev.freno.change.cost.ChunkSql;
import dev.freno.change.guard.PlannedJob;
import dev.freno.change.guard.SchemaGuard;
import dev.freno.change.guard.TriggerConfirmation;
import dev.freno.change.plan.ChangePlan;
import dev.freno.change.plan.JobKind;
import dev.freno.change.session.JobConnectionFactory.TransactionPurpose;
import dev.freno.change.session.TransactionRunner;
import dev.freno.change.sql.SqlFailure;
import dev.freno.change.table.ChunkRows;
import dev.freno.change.table.ErrorLocation;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Runs the transaction of one chunk: narrows the candidates down, changes the rows, and lets the caller save the
 * checkpoint before the commit.
 *
 * <p>Not thread-safe.
 */
final class ChunkTransaction {
    /** A foreign key violation is final if it occurs this often in a row. */
    private static final int MAX_FOREIGN_KEY_VIOLATIONS = 4;

    /** After this many serialization failures in a row, the next chunks use {@link ChunkLocks}. */
    private static final int MAX_SERIALIZATION_FAILURES = 4;

    private static final int CHUNKS_THAT_LOCK_FIRST = 1_000;

    /** Writes what has to be committed together with a chunk's changes. */
    interface BeforeCommit<T> {
        T run(Connection connection, ChunkWriter.Result result, long rowsOfWithQueries) throws SQLException;
    }

    private final TransactionRunner transactions;
    private final ChangePlan plan;
    private final ChunkSql sql;
    private final ChunkWriter writer;
    private final CandidateFilter filter;
    private final WithQueryRowCounter withQueries;
    private final SchemaGuard schema;
    private final boolean canRollBack;
    private final boolean needsRepeatableRead;
    private final boolean retriesForeignKeyViolations;
    private int foreignKeyViolations;
    private int serializationFailures;
    private int chunksToLockFirst;

    /** Null until a chunk needs them. */
    private @Nullable ChunkLocks locks;

    /** The result of {@link ErrorSwallowingSql#maySwallowErrors}; null until it is needed. */
    private @Nullable Boolean maySwallowErrors;

    private boolean hasLockTimeout = true;

    ChunkTransaction(TransactionRunner transactions, PlannedJob planned, ChunkSql sql, ChunkWriter writer) {
        this.schema = planned.schema();
        this.canRollBack = planned.canRollBack();
        this.transactions = transactions;
        this.plan = planned.plan();
        this.sql = sql;
        this.writer = writer;
        this.filter = new CandidateFilter(transactions, plan, sql);
        this.withQueries = new WithQueryRowCounter(plan);
        this.needsRepeatableRead = writer.needsRepeatableRead();

        // Such a job keeps a parent that has a child row, or deletes the child first, once it can see that row.
        this.retriesForeignKeyViolations =
                canRollBack && (needsRepeatableRead || plan.kind() instanceof JobKind.ChildrenFirstDelete);
    }

    /** Returns the rows that the transaction has to examine; null if none of the candidates matches. */
    @Nullable ChunkRows narrow(ChunkRows candidates) throws SQLException {
        return filter.narrow(candidates, needsRepeatableRead);
    }

    /** Commits the checkpoint of a chunk without matching rows. A job's last chunk first confirms the table definitions. */
    <T> T runEmpty(boolean isLastChunk, TransactionRunner.TransactionBody<T> saveCheckpoint) throws SQLException {
        return transactions.runAndCommit(false, connection -> {
            if (isLastChunk) {
                schema.confirm(connection, false, true);
            }
            return saveCheckpoint.run(connection);
        });
    }

    /**
     * Changes the rows of a chunk, and commits. After an exception, the caller must roll back.
     *
     * @throws RepeatChunkException if the same chunk should be tried again at once
     */
    <T> T run(ChunkWriter.Request request, boolean isLastChunk, BeforeCommit<T> beforeCommit) throws SQLException {
        try {
            boolean locksFirst = shouldLockFirst(request);
            boolean hasOneSnapshot = needsRepeatableRead && !locksFirst;
            transactions.beginChunk(
                    hasLockTimeout ? TransactionPurpose.CHANGE : TransactionPurpose.CHANGE_WITHOUT_LOCK_TIMEOUT,
                    hasOneSnapshot);
            sql.prepareTransaction(transactions.connection(), request.rows());
            if (!canRollBack) {
                transactions.requireWritableServer();
                schema.confirm(transactions.connection(), false, isLastChunk);
            }
            long lockNanos = lockRows(request, locksFirst);
            withQueries.beginChunk(transactions.connection());
            ChunkWriter.Result result =
                    TriggerConfirmation.writeChunk(transactions.connection(), plan, writer, request);
            long rowsOfWithQueries = withQueries.countChangedRows(transactions.connection(), request.maxRows());
            if (canRollBack) {
                transactions.notifyChunkObserver();
                repeatIfLockTimeoutWasSwallowed(result);
                schema.confirm(transactions.connection(), hasOneSnapshot, isLastChunk);
            }
            T saved = beforeCommit.run(transactions.connection(), result.plusNanos(lockNanos), rowsOfWithQueries);
            transactions.commit();
            foreignKeyViolations = 0;
            serializationFailures = 0;
            chunksToLockFirst = Math.max(0, chunksToLockFirst - 1);
            return saved;
        } catch (SQLException failed) {
            SqlFailure failure = SqlFailure.of(failed);
            if (failure.kind() == SqlFailure.Kind.BUSY) {
                filter.recordLockConflict();
            }
            if (needsRepeatableRead && SqlFailure.SERIALIZATION_FAILURE.equals(failed.getSQLState())) {
                serializationFailures++;
            }
            if (failure.isForeignKeyViolation()
                    && retriesForeignKeyViolations
                    && ++foreignKeyViolations < MAX_FOREIGN_KEY_VIOLATIONS) {
                throw new RepeatChunkException("another session may have added a child row", failed);
            }
            throw ErrorLocation.attachChunkKeys(
                    TriggerConfirmation.addAdviceOnGroups(plan, failed), plan.key(), request.rows(), plan.literals());
        }
    }

    /** Decides whether locks replace {@code REPEATABLE READ} for the next chunk, which only PostgreSQL ever needs. */
    private boolean shouldLockFirst(ChunkWriter.Request request) throws SQLException {
        if (!needsRepeatableRead || !transactions.dialect().locking().failsOnRowsChangedSinceSnapshot()) {
            return false;
        }
        if (serializationFailures >= MAX_SERIALIZATION_FAILURES) {
            serializationFailures = 0;
            chunksToLockFirst = CHUNKS_THAT_LOCK_FIRST;
        }
        if (maySwallowErrors == null) {
            transactions.runReadOnly(TransactionPurpose.CHANGE, this::maySwallowErrors);
        }
        boolean avoidsConflicts = chunksToLockFirst > 0 || Boolean.TRUE.equals(maySwallowErrors);
        if (!avoidsConflicts && !plan.triggers().mayReadTables()) {
            return false;
        }
        if (locks == null) {
            locks = transactions.runReadOnly(
                    TransactionPurpose.CHANGE,
                    connection -> new ChunkLocks(connection, transactions.dialect(), plan, writer));
        }
        return locks.canReplaceSnapshot(request) && (avoidsConflicts || locks.coverWhatTheChunkChanges());
    }

    /** Takes the locks that a chunk needs before its writer runs, if any, and returns how long that took. */
    private long lockRows(ChunkWriter.Request request, boolean locksFirst) throws SQLException {
        long began = System.nanoTime();
        if (locks != null && locksFirst) {
            locks.lockRows(transactions.connection(), request);
        } else if (locks != null && plan.triggers().mayReadTables()) {
            locks.repeatIfRowsAreLocked(transactions.connection(), request);
        }
        return System.nanoTime() - began;
    }

    private boolean maySwallowErrors(Connection connection) throws SQLException {
        if (maySwallowErrors == null) {
            maySwallowErrors = ErrorSwallowingSql.maySwallowErrors(connection, transactions.dialect(), plan);
        }
        return maySwallowErrors;
    }

    /**
     * A chunk that has taken as long as the lock timeout may have hit that timeout within an error handler. It is then
     * repeated without the lock timeout, which returns after the next quick chunk.
     */
    private void repeatIfLockTimeoutWasSwallowed(ChunkWriter.Result result) throws SQLException {
        Duration timeout = transactions.lockTimeout();
        boolean isSlow = !timeout.isZero() && result.nanos() >= timeout.toNanos();
        if (isSlow && hasLockTimeout && maySwallowErrors(transactions.connection())) {
            hasLockTimeout = false;
            throw new RepeatChunkException("a handler may have swallowed a lock timeout", null);
        }
        hasLockTimeout |= !isSlow;
    }
}
