package dev.freno.change.run;

import dev.freno.change.checkpoint.Checkpoint;
import dev.freno.change.checkpoint.JobPosition;
import dev.freno.change.chunk.ChunkSize;
import dev.freno.change.chunk.ChunkStrategy;
import dev.freno.change.chunk.find.Chunker;
import dev.freno.change.chunk.find.KeysetChunker;
import dev.freno.change.chunk.write.RowSelector;
import dev.freno.change.count.MatchingRowCounter;
import dev.freno.change.plan.ChangePlan;
import dev.freno.change.plan.ChangePlan.ChangeWithWhereClause;
import dev.freno.change.plan.JobKind;
import dev.freno.change.session.JobConnectionFactory.TransactionPurpose;
import dev.freno.change.session.TransactionRunner;
import dev.freno.change.sql.BoundStatement;
import dev.freno.change.sql.SqlFailure;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.table.ChunkRows;
import dev.freno.change.table.RowKey;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Objects;
import java.util.Set;

/**
 * Searches for a row that matches a stopped job's condition, but that the resumed job would not visit. If there is none,
 * resuming is right even if the table was reloaded. After {@code SET state = 'queued' WHERE state = 'failed'}, for example,
 * the application sends the mails, which removes the job's changes, but makes no row match again.
 *
 * <p>The search covers the rows before the checkpoint. Each step reads one chunk without locks, with the timeouts of the job's chunks.
 *
 * <p>Not thread-safe.
 */
final class MissedRowSearch {
    /** The result of one step. */
    enum Result {
        UNFINISHED,
        ROW_FOUND,
        NO_ROW_FOUND
    }

    private final TransactionRunner transactions;
    private final ChunkStrategy strategy;
    private final ChangePlan plan;
    private final Chunker chunker;
    private final ChunkSize size;
    private final Set<RowKey> postponed;
    private JobPosition position;

    /** Returns whether a query can find the rows that the job would change. A key list may name other rows after a reload. */
    static boolean isPossible(ChangePlan plan, Checkpoint checkpoint) {
        return plan.key().supportsKeysetPagination()
                && checkpoint.list() == null
                && checkpoint.position().doneTo() != null
                && (plan.matching() != null || MatchingRowCounter.toCountQuery(plan) != null);
    }

    MissedRowSearch(JobContext context, PreparedJob job, Checkpoint checkpoint) throws SQLException {
        this.transactions = context.transactions();
        this.strategy = new ChunkStrategy(transactions, job.plan());
        this.plan = strategy.chunkPlan();
        this.size =
                new ChunkSize(context.options().chunkTime(), context.options().fixedChunkRows());
        // The chunker of an update may use an index. That of a delete would then ignore the range of keys.
        this.chunker = plan.kind() instanceof JobKind.Update
                ? strategy.chunker(size.keysPerIndexRead(), size.keysPerIndexRead())
                : new KeysetChunker(transactions, plan.key(), false);
        this.postponed = Set.copyOf(checkpoint.postponed().keys());
        this.position =
                JobPosition.atStart(Objects.requireNonNull(checkpoint.position().doneTo()), 0);
    }

    /** Reads one chunk of the table. After an exception, the step can be repeated. */
    Result runNextStep() throws SQLException {
        if (position.finished()) {
            return Result.NO_ROW_FOUND;
        }

        long startNanos = System.nanoTime();
        try {
            Chunker.Chunk chunk = chunker.nextChunk(position, size.rowsPerChunk());
            ChunkRows rows = chunk.rows();
            if (rows != null && transactions.runReadOnly(choosePurpose(), open -> hasMissedRow(open, rows))) {
                return Result.ROW_FOUND;
            }
            position = chunk.after();
            // No row is changed, so each row of the chunk counts as work.
            size.adaptToLastChunk(Duration.ofNanos(System.nanoTime() - startNanos), size.rowsPerChunk());
        } catch (SQLException failed) {
            if (SqlFailure.of(failed).kind() != SqlFailure.Kind.SLOW
                    || !size.shrinkAfterTimeout(Duration.ofNanos(System.nanoTime() - startNanos))) {
                throw failed;
            }
            transactions.rollBackOrDisconnect();
        }
        return Result.UNFINISHED;
    }

    /** A condition such as "below the average" reads whole tables, however small the chunk is. */
    private TransactionPurpose choosePurpose() {
        return plan.reasonToCollectKeysFirst().isEmpty() ? TransactionPurpose.CHANGE : TransactionPurpose.SEARCH;
    }

    private boolean hasMissedRow(Connection connection, ChunkRows rows) throws SQLException {
        strategy.chunkSql().prepareTransaction(connection, rows);
        ChangeWithWhereClause matching = plan.matching();
        if (matching != null) {
            RowSelector selector = new RowSelector(plan, matching, strategy.chunkSql(), false);
            return !selector.selectMatchingRows(connection, matching.where(), rows).stream()
                    .allMatch(postponed::contains);
        }
        SqlTemplate query = Objects.requireNonNull(MatchingRowCounter.toCountQuery(plan));
        try (BoundStatement statement = plan.key().prepareChunkStatement(connection, "", query, rows);
                ResultSet count = statement.executeQuery()) {
            return count.next() && count.getLong(1) > 0;
        }
    }
}
