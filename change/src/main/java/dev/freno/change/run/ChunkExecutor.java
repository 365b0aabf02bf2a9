package dev.freno.change.run;

import dev.freno.change.checkpoint.Checkpoint;
import dev.freno.change.checkpoint.Checkpoint.State;
import dev.freno.change.checkpoint.CheckpointStore;
import dev.freno.change.checkpoint.JobPosition;
import dev.freno.change.checkpoint.KeyListMetadata;
import dev.freno.change.checkpoint.PostponedRows;
import dev.freno.change.chunk.ChunkSize;
import dev.freno.change.chunk.ChunkStrategy;
import dev.freno.change.chunk.find.Chunker;
import dev.freno.change.chunk.find.KeyListChunker;
import dev.freno.change.chunk.write.ChunkWriter;
import dev.freno.change.plan.ChangePlan;
import dev.freno.change.session.JobConnectionFactory.TransactionPurpose;
import dev.freno.change.session.TransactionRunner;
import dev.freno.change.sql.Sql;
import dev.freno.change.table.ChunkRows;
import dev.freno.change.table.RowKey;
import dev.freno.change.table.TableRowCount;
import dev.freno.change.task.ResumeMode;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Executes the chunks of a running job, one after another. Holds the job's current checkpoint, and saves the checkpoint
 * in the transaction of each chunk.
 *
 * <p>Not thread-safe.
 */
public final class ChunkExecutor {
    private static final int ROUND_TRIPS = 3;

    private final TransactionRunner transactions;
    private final CheckpointStore store;
    private final Chunker chunker;
    private final LockedRows lockedRows;
    private final ChunkTransaction writer;
    private final ChunkSize size;
    private final SlowChunkNotices slowChunks;
    private final TouchedKeys touched;
    private final ChangePlan plan;
    private final PositionFormatter positions;
    private final boolean omitsNewMatches;

    /** The network round-trip time of a chunk's statements, which does not depend on the size of the chunk. */
    private final long networkNanos;

    /** The parts of the job's key list, held in memory until all parts are written to the checkpoint store. */
    private List<String> listParts;

    private Checkpoint checkpoint;
    private long rowsOfWithQueries;
    private @Nullable FailedChunk failedChunk;

    /** A chunk that has ended with an error. */
    public final class FailedChunk {
        /** Null if already the search for the chunk's rows has failed. */
        private final LockedRows.@Nullable Attempt attempt;

        private final Duration time;

        private FailedChunk(LockedRows.@Nullable Attempt attempt, Duration time) {
            this.attempt = attempt;
            this.time = time;
        }

        public Duration time() {
            return time;
        }

        /** Has the next chunks leave out the locked rows, where that is possible. Must be called between transactions. */
        public void passLockedRows() throws SQLException {
            lockedRows.onLockTimeout(checkpoint, attempt);
        }
    }

    private ChunkExecutor(JobContext context, PreparedJob job, @Nullable Checkpoint earlier) throws SQLException {
        this.transactions = context.transactions();
        this.size = context.size();
        this.slowChunks = context.slowChunks();
        this.touched = context.touchedKeys();
        this.store = job.store();
        this.plan = job.plan();

        ChunkStrategy strategy = new ChunkStrategy(transactions, plan);
        StartingPoint start = earlier == null
                ? StartingPoint.ofNewJob(transactions, plan, strategy)
                : StartingPoint.resuming(earlier);
        KeyListMetadata list = start.list();
        this.listParts = start.listParts();
        this.chunker = list == null
                ? strategy.chunker(size.keysPerIndexRead(), size.keysPerIndexRead())
                : new KeyListChunker(transactions, store, list, start.listedRows(), strategy.groupBoundaries());
        this.writer = new ChunkTransaction(
                transactions,
                job.planned().withPlan(strategy.chunkPlan()),
                strategy.chunkSql(),
                strategy.writer(list != null, job.storage().refusalIfStillMatching()));
        this.lockedRows = new LockedRows(
                transactions, plan, strategy.chunkSql(), chunker, strategy.largeValues(), context.notices());
        this.networkNanos = plan.statements().size()
                * transactions.runReadOnly(TransactionPurpose.CHANGE, ChunkExecutor::measureRoundTripNanos);
        this.checkpoint = start.findFirstCheckpoint(context, job, chunker);
        this.positions = PositionFormatter.of(transactions, plan, checkpoint);
        // Without a key, a delete or update ends with a search of the whole table.
        boolean endsWithSearch = !plan.key().isUnique() && plan.matching() != null;
        this.omitsNewMatches = earlier != null
                && context.options().resumeMode() == ResumeMode.RESUME
                && (isFinished(earlier)
                        || list != null
                        || (!endsWithSearch && StartingPoint.keepsRange(context, plan, earlier)));
    }

    /** Returns whether the job continues as {@code --resume} demands, and can miss rows that have begun to match since its start. */
    public boolean omitsNewMatches() {
        return omitsNewMatches;
    }

    private static boolean isFinished(@Nullable Checkpoint earlier) {
        return earlier != null && earlier.position().finished();
    }

    /**
     * Finds the start position of this run, and saves a checkpoint before any row is changed. If two runs of a job
     * start at the same time, one run fails to save its checkpoint, and then resumes the job of the other run.
     *
     * @param earlierCheckpoint the checkpoint to resume; null for a new job
     */
    static ChunkExecutor start(JobContext context, PreparedJob job, @Nullable Checkpoint earlierCheckpoint)
            throws SQLException {
        ChunkExecutor chunks = new ChunkExecutor(context, job, earlierCheckpoint);
        if (isFinished(earlierCheckpoint)) {
            return chunks;
        }
        if (chunks.checkpoint.state() == State.LISTING) {
            chunks.saveNextKeyListPart();
        } else {
            context.transactions()
                    .runAndCommit(false, connection -> chunks.saveCheckpoint(connection, chunks.checkpoint));
        }
        return chunks;
    }

    private static long measureRoundTripNanos(Connection connection) throws SQLException {
        long least = Long.MAX_VALUE;
        for (int i = 0; i < ROUND_TRIPS; i++) {
            long startNanos = System.nanoTime();
            Sql.queryString(connection, "SELECT 1");
            least = Math.min(least, System.nanoTime() - startNanos);
        }
        return least;
    }

    public Checkpoint checkpoint() {
        return checkpoint;
    }

    /**
     * Continues from the checkpoint that was reread from the database. Returns false if this run cannot continue from
     * that checkpoint, for example because another run has restarted the job.
     */
    boolean continueFromCheckpoint(Checkpoint saved) {
        boolean isSameJob = saved.runId().equals(checkpoint.runId())
                && saved.state() != State.EXPIRED
                && (saved.state() != State.LISTING || !listParts.isEmpty());
        if (isSameJob && !saved.equals(checkpoint)) {
            chunker.discardCachedPosition();
            checkpoint = saved;
        }
        return isSameJob;
    }

    /** Adds the rows that the job has changed before it started again with a key list. The next step saves the sums. */
    void addEarlierRowCounts(JobPosition earlier) {
        JobPosition position = checkpoint.position().addChunkRowCounts(earlier.changed(), earlier.tables(), 0);
        checkpoint = checkpoint.withProgress(position, checkpoint.list());
    }

    void saveNextKeyListPart() throws SQLException {
        KeyListMetadata list = Objects.requireNonNull(checkpoint.list());
        Checkpoint next = checkpoint.withProgress(checkpoint.position(), list.incrementWrittenParts());
        checkpoint = transactions.runAndCommit(false, connection -> {
            saveCheckpoint(connection, next);
            store.writeKeyListPart(connection, list.name(), list.writtenParts(), listParts.get(list.writtenParts()));
            return next;
        });
        if (checkpoint.state() != State.LISTING) {
            listParts = List.of();
        }
    }

    /** Changes the next chunk, and saves the checkpoint in the same transaction. */
    void executeNextChunk() throws SQLException {
        if (checkpoint.position().doneTo() == null) {
            touched.recordReturnToFirstRow();
        }
        LockedRows.Attempt attempt = null;
        long startNanos = System.nanoTime();
        try {
            attempt = lockedRows.nextAttempt(checkpoint, size.rowsPerChunk());
            rowsOfWithQueries += changeChunk(attempt);
        } catch (SQLException failed) {
            failedChunk = new FailedChunk(attempt, Duration.ofNanos(System.nanoTime() - startNanos));
            throw failed;
        }
        lockedRows.onCommitted(attempt);
        slowChunks.onSuccess(size, plan);
    }

    /** Returns the chunk that has failed since the last call; null if none has. */
    public @Nullable FailedChunk takeFailedChunk() {
        FailedChunk failed = failedChunk;
        failedChunk = null;
        return failed;
    }

    /** Returns the rows that {@code WITH} queries have changed since the last call, which the checkpoint does not count. */
    public long takeRowsOfWithQueries() {
        long rows = rowsOfWithQueries;
        rowsOfWithQueries = 0;
        return rows;
    }

    /** Returns the result of a step that began at the given time. */
    StepResult.ChunkDone describeProgress(long startNanos, boolean needsCleanup) {
        JobPosition position = checkpoint.position();
        return new StepResult.ChunkDone(
                position.chunks(),
                position.seen(),
                position.estimatedRows(),
                position.changed(),
                positions.joinValues(position),
                Duration.ofNanos(System.nanoTime() - startNanos),
                position.finished() && !needsCleanup,
                TableRowCount.sum(plan.initialTableRowCounts(), position.tables()),
                position.kept());
    }

    private long changeChunk(LockedRows.Attempt attempt) throws SQLException {
        Checkpoint before = checkpoint;
        Chunker.Chunk chunk = attempt.chunk();
        boolean isLast = chunk.after().finished();
        ChunkRows candidates = chunk.rows();
        long searchStartNanos = System.nanoTime();
        ChunkRows rows = candidates == null || before.list() != null ? candidates : writer.narrow(candidates);
        long searchNanos = System.nanoTime() - searchStartNanos;
        if (rows == null) {
            boolean hasExaminedRows = candidates != null || attempt.origin() == LockedRows.Origin.PROBED;
            JobPosition position = hasExaminedRows ? chunk.after().addChunkRowCounts(0, List.of(), 0) : chunk.after();
            Checkpoint next = before.withProgress(position, before.list(), attempt.postponed());
            checkpoint = writer.runEmpty(isLast, connection -> saveCheckpoint(connection, next));
            if (hasExaminedRows && attempt.hasFullSize()) {
                size.adaptToLastChunk(Duration.ofNanos(searchNanos - networkNanos), 0);
            }
            return 0;
        }
        KeyListMetadata list = before.list();
        ChunkWriter.Request request = new ChunkWriter.Request(
                rows, chunk.maxRows(), size.rowsPerChunk(), list == null ? null : list.checksum());

        CommittedChunk committed = writer.run(request, isLast, (connection, result, withQueryRows) -> {
            if (result.tables().stream().anyMatch(count -> count.rows() > 0)) {
                touched.include(plan, rows, keysPassed(before, chunk.after()));
            }
            List<RowKey> doubtful = result.unverifiedKeys();
            JobPosition position = (result.isComplete() ? chunk.after() : before.position())
                    .addChunkRowCounts(result.changed(), result.tables(), result.kept() + doubtful.size());
            KeyListMetadata nextList =
                    list == null ? null : list.updateAfterChunk(result.checksum(), !doubtful.isEmpty());
            PostponedRows postponed = result.isComplete() ? attempt.postponed() : before.postponed();
            Checkpoint next = saveCheckpoint(connection, before.withProgress(position, nextList, postponed));
            if (list != null && !doubtful.isEmpty()) {
                store.writeKeyListPart(
                        connection, list.skippedRowsListName(), list.keptParts(), RowKey.encodeOneKeyPerLine(doubtful));
            }
            return new CommittedChunk(next, result, withQueryRows, System.nanoTime());
        });
        Duration commitTime = Duration.ofNanos(System.nanoTime() - committed.commitStartNanos());

        checkpoint = committed.checkpoint();
        long changed = committed.result().tables().stream()
                .mapToLong(TableRowCount::rows)
                .max()
                .orElse(0);
        if (attempt.hasFullSize()) {
            long statementNanos = searchNanos + committed.result().nanos() - networkNanos;
            size.adaptToCommittedChunk(Duration.ofNanos(statementNanos), commitTime, (int) changed);
        }
        return committed.rowsOfWithQueries();
    }

    /** Returns the keys between two positions; null if the job does not follow the order of a unique key. */
    private ChunkRows.@Nullable Range keysPassed(Checkpoint before, JobPosition after) {
        String from = before.position().doneTo();
        String to = after.doneTo();
        return before.list() != null
                        || to == null
                        || to.equals(from)
                        || !plan.key().isUnique()
                ? null
                : new ChunkRows.Range(from == null ? null : RowKey.decode(from), RowKey.decode(to));
    }

    private record CommittedChunk(
            Checkpoint checkpoint, ChunkWriter.Result result, long rowsOfWithQueries, long commitStartNanos) {}

    private Checkpoint saveCheckpoint(Connection connection, Checkpoint next) throws SQLException {
        store.save(connection, next);
        return next;
    }

    /** Returns the number of rows that this run has to change, or null if not all matching rows have been found. */
    @Nullable Long matchingRowCount() {
        PostponedRows postponed = checkpoint.postponed();
        if (postponed.areLastRows()) {
            return (long) postponed.keys().size();
        }
        Long rows = checkpoint.position().finished() ? null : chunker.matchingRowCount();
        // A search from the first row has found the postponed rows again.
        return rows == null
                        || (checkpoint.list() == null && checkpoint.position().doneTo() == null)
                ? rows
                : Long.valueOf(rows + postponed.keys().size());
    }

    public String describeLockedRows() {
        return lockedRows.describeAtStop(checkpoint);
    }

    String chunkingStrategyMessage() {
        return checkpoint.position().finished() ? "" : chunker.strategyMessageForUser(checkpoint.position());
    }

    public @Nullable ChunkRows remainingRows() {
        ChunkRows ahead = chunker.remainingRows(checkpoint.position());
        if (ahead == null || checkpoint.postponed().isEmpty()) {
            return ahead;
        }
        ChunkRows postponed = new ChunkRows.ByKeys(checkpoint.postponed().keys());
        return new ChunkRows.ByCondition(
                alias -> Sql.Condition.anyOf(List.of(
                        plan.key().of(alias).chunkCondition(ahead),
                        plan.key().of(alias).chunkCondition(postponed))),
                0);
    }

    /** Returns the key up to which all rows are processed, formatted for progress messages; empty if there is none. */
    public String lastKeyText() {
        return positions.format(checkpoint.position());
    }
}
