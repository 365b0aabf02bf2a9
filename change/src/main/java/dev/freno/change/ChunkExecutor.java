package dev.freno.change;

import dev.freno.change.checkpoint.Checkpoint;
import dev.freno.change.checkpoint.Checkpoint.State;
import dev.freno.change.checkpoint.CheckpointStore;
import dev.freno.change.checkpoint.JobPosition;
import dev.freno.change.checkpoint.KeyListMetadata;
import dev.freno.change.checkpoint.PostponedRows;
import dev.freno.change.checkpoint.TableSample;
import dev.freno.change.chunk.ChunkSize;
import dev.freno.change.chunk.ChunkStrategy;
import dev.freno.change.chunk.SlowChunks;
import dev.freno.change.chunk.TableReloadDetector;
import dev.freno.change.chunk.find.Chunker;
import dev.freno.change.chunk.find.KeyListChunker;
import dev.freno.change.chunk.find.MatchingKeys;
import dev.freno.change.chunk.write.ChunkWriter;
import dev.freno.change.guard.PlannedJob;
import dev.freno.change.plan.ChangePlan;
import dev.freno.change.session.JobConnectionFactory.TransactionPurpose;
import dev.freno.change.session.TransactionRunner;
import dev.freno.change.sql.Sql;
import dev.freno.change.table.ChunkRows;
import dev.freno.change.table.RowKey;
import dev.freno.change.table.TableRowCount;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Executes the chunks of a running job, one after another. Holds the job's current checkpoint, and saves the checkpoint
 * in the transaction of each chunk.
 *
 * <p>Not thread-safe.
 */
final class ChunkExecutor {
    private static final int ROUND_TRIPS = 3;

    private final TransactionRunner transactions;
    private final CheckpointStore store;
    private final Chunker chunker;
    private final LockedRows lockedRows;
    private final ChunkTransaction writer;
    private final @Nullable TableReloadDetector detector;
    private final ChunkSize size;
    private final SlowChunks slowChunks;
    private final ChangePlan plan;

    /** The network round-trip time of a chunk's statements, which does not depend on the size of the chunk. */
    private final long networkNanos;

    /** The parts of the job's key list, held in memory until all parts are written to the checkpoint store. */
    private List<String> listParts;

    private Checkpoint checkpoint;

    private ChunkExecutor(
            TransactionRunner transactions,
            CheckpointStore store,
            Chunker chunker,
            LockedRows lockedRows,
            ChunkTransaction writer,
            @Nullable TableReloadDetector detector,
            ChunkSize size,
            SlowChunks slowChunks,
            ChangePlan plan,
            long networkNanos,
            List<String> listParts,
            Checkpoint checkpoint) {
        this.transactions = transactions;
        this.store = store;
        this.chunker = chunker;
        this.lockedRows = lockedRows;
        this.writer = writer;
        this.detector = store.isDurable() ? detector : null;
        this.size = size;
        this.slowChunks = slowChunks;
        this.plan = plan;
        this.networkNanos = networkNanos;
        this.listParts = listParts;
        this.checkpoint = checkpoint;
    }

    /**
     * Finds the start position of this run, and saves a checkpoint before any row is changed. If two runs of a job
     * start at the same time, one run fails to save its checkpoint, and then resumes the job of the other run.
     *
     * @param earlierCheckpoint the checkpoint to resume; null for a new job
     */
    static ChunkExecutor start(
            TransactionRunner transactions,
            PlannedJob planned,
            CheckpointSetup storage,
            @Nullable TableReloadDetector detector,
            ChunkSize size,
            SlowChunks slowChunks,
            Consumer<String> notices,
            @Nullable Checkpoint earlierCheckpoint)
            throws SQLException {
        ChangePlan plan = planned.plan();
        ChunkStrategy strategy = new ChunkStrategy(transactions, plan);
        CheckpointStore store = storage.store();
        String run = earlierCheckpoint == null
                ? Long.toString(ThreadLocalRandom.current().nextLong(Long.MAX_VALUE), Character.MAX_RADIX)
                : earlierCheckpoint.runId();
        KeyListMetadata list = earlierCheckpoint == null ? null : earlierCheckpoint.list();
        List<String> parts = List.of();
        long listedRows =
                earlierCheckpoint == null ? 0 : earlierCheckpoint.position().estimatedRows();
        if (earlierCheckpoint == null && strategy.mustCollectKeysFirst()) {
            MatchingKeys search = MatchingKeys.read(
                    transactions,
                    plan,
                    Objects.requireNonNull(plan.matching()),
                    strategy.chunkSql().groupColumns());
            parts = search.parts();
            listedRows = search.rows();
            list = new KeyListMetadata("freno list " + run, parts.size(), 0, 0, search.checksum());
        }
        Chunker chunker = list == null
                ? strategy.chunker(size.keysPerIndexRead(), size.keysPerIndexRead())
                : new KeyListChunker(transactions, store, list, listedRows, strategy.groupBoundaries());
        ChunkTransaction writer = new ChunkTransaction(
                transactions,
                planned.withPlan(strategy.chunkPlan()),
                strategy.chunkSql(),
                strategy.writer(list != null, storage.refusalIfStillMatching()));
        LockedRows lockedRows =
                new LockedRows(transactions, plan, strategy.chunkSql(), chunker, strategy.largeValues(), notices);
        long networkNanos = plan.statements().size()
                * transactions.runReadOnly(TransactionPurpose.CHANGE, ChunkExecutor::measureRoundTripNanos);
        if (earlierCheckpoint != null && earlierCheckpoint.position().finished()) {
            return new ChunkExecutor(
                    transactions,
                    store,
                    chunker,
                    lockedRows,
                    writer,
                    null,
                    size,
                    slowChunks,
                    plan,
                    networkNanos,
                    parts,
                    earlierCheckpoint);
        }
        PostponedRows postponed = earlierCheckpoint == null ? PostponedRows.NONE : earlierCheckpoint.postponed();
        if (list == null) {
            // A nightly job must reach the rows that were added since, even if one row stays locked for days.
            postponed = new PostponedRows(postponed.keys(), false);
        }
        JobPosition position = earlierCheckpoint == null
                ? chunker.startPosition()
                : postponed.areLastRows()
                        ? earlierCheckpoint.position()
                        : chunker.resumePosition(earlierCheckpoint.position());
        TableSample sample = earlierCheckpoint == null ? TableSample.NONE : earlierCheckpoint.sample();
        if (detector != null && earlierCheckpoint == null) {
            List<String> listed = parts;
            sample = transactions.runReadOnly(
                    TransactionPurpose.CHANGE, connection -> detector.initialSample(connection, listed));
        }
        Checkpoint first = new Checkpoint(
                        State.RUNNING,
                        run,
                        ResumeCheck.keyColumns(plan),
                        position,
                        list,
                        sample,
                        postponed,
                        plan.canRestartFromFirstRow(),
                        0)
                .withProgress(position, list, sample);
        ChunkExecutor sequence = new ChunkExecutor(
                transactions,
                store,
                chunker,
                lockedRows,
                writer,
                detector,
                size,
                slowChunks,
                plan,
                networkNanos,
                parts,
                first);
        if (first.state() == State.LISTING) {
            sequence.saveNextKeyListPart();
        } else {
            transactions.runAndCommit(false, connection -> sequence.saveCheckpoint(connection, first));
        }
        return sequence;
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

    Checkpoint checkpoint() {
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
        checkpoint = checkpoint.withProgress(position, checkpoint.list(), checkpoint.sample());
    }

    void saveNextKeyListPart() throws SQLException {
        KeyListMetadata list = Objects.requireNonNull(checkpoint.list());
        Checkpoint next =
                checkpoint.withProgress(checkpoint.position(), list.incrementWrittenParts(), checkpoint.sample());
        checkpoint = transactions.runAndCommit(false, connection -> {
            saveCheckpoint(connection, next);
            store.writeKeyListPart(connection, list.name(), list.writtenParts(), listParts.get(list.writtenParts()));
            return next;
        });
        if (checkpoint.state() != State.LISTING) {
            listParts = List.of();
        }
    }

    /**
     * Changes the next chunk, and saves the checkpoint in the same transaction.
     *
     * @return the rows that {@code WITH} queries have changed, which the checkpoint does not count
     */
    long executeNextChunk(TouchedKeys touched) throws SQLException {
        LockedRows.Attempt attempt = null;
        long rowsOfWithQueries;
        long startNanos = System.nanoTime();
        try {
            attempt = lockedRows.nextAttempt(checkpoint, size.rowsPerChunk());
            rowsOfWithQueries = changeChunk(attempt, touched);
        } catch (SQLException failed) {
            lockedRows.onFailure(failed, checkpoint, attempt);
            throw slowChunks.onFailure(failed, Duration.ofNanos(System.nanoTime() - startNanos), size, plan);
        }
        lockedRows.onCommitted(attempt);
        slowChunks.onSuccess(size, plan);
        return rowsOfWithQueries;
    }

    private long changeChunk(LockedRows.Attempt attempt, TouchedKeys touched) throws SQLException {
        Checkpoint before = checkpoint;
        Chunker.Chunk chunk = attempt.chunk();
        ChunkRows candidates = chunk.rows();
        long searchStartNanos = System.nanoTime();
        ChunkRows rows = candidates == null || before.list() != null ? candidates : writer.narrow(candidates);
        long searchNanos = System.nanoTime() - searchStartNanos;
        if (rows == null) {
            boolean hasExaminedRows = candidates != null || attempt.origin() == LockedRows.Origin.PROBED;
            JobPosition position = hasExaminedRows ? chunk.after().addChunkRowCounts(0, List.of(), 0) : chunk.after();
            Checkpoint next = before.withProgress(position, before.list(), before.sample(), attempt.postponed());
            checkpoint = transactions.runAndCommit(false, connection -> saveCheckpoint(connection, next));
            if (hasExaminedRows && attempt.hasFullSize()) {
                size.adaptToLastChunk(Duration.ofNanos(searchNanos - networkNanos), 0);
            }
            return 0;
        }
        TableReloadDetector sampler = detector;
        Map<RowKey, String> sampled = sampler != null
                        && sampler.shouldSampleChunk(
                                before.sample(), before.position().chunks())
                ? transactions.runReadOnly(
                        TransactionPurpose.CHANGE, connection -> sampler.readHashesBeforeChange(connection, rows))
                : Map.of();
        KeyListMetadata list = before.list();
        ChunkWriter.Request request = new ChunkWriter.Request(
                rows, chunk.maxRows(), size.rowsPerChunk(), list == null ? null : list.checksum());

        CommittedChunk committed = writer.run(request, (connection, result, rowsOfWithQueries) -> {
            if (result.tables().stream().anyMatch(count -> count.rows() > 0)) {
                touched.include(plan.key(), rows, keysPassed(before, chunk.after()));
            }
            List<RowKey> doubtful = result.unverifiedKeys();
            JobPosition position = (result.isComplete() ? chunk.after() : before.position())
                    .addChunkRowCounts(result.changed(), result.tables(), result.kept() + doubtful.size());
            TableSample sample = sampler == null
                            || sampled.isEmpty()
                            || (!sampler.samplesUnchangedRows()
                                    && result.tables().stream().allMatch(count -> count.rows() == 0))
                    ? before.sample()
                    : sampler.addChangedRowsToSample(connection, before.sample(), sampled);
            KeyListMetadata nextList =
                    list == null ? null : list.updateAfterChunk(result.checksum(), !doubtful.isEmpty());
            PostponedRows postponed = result.isComplete() ? attempt.postponed() : before.postponed();
            Checkpoint next = saveCheckpoint(connection, before.withProgress(position, nextList, sample, postponed));
            if (list != null && !doubtful.isEmpty()) {
                store.writeKeyListPart(
                        connection, list.skippedRowsListName(), list.keptParts(), RowKey.encodeOneKeyPerLine(doubtful));
            }
            return new CommittedChunk(next, result, rowsOfWithQueries);
        });

        checkpoint = committed.checkpoint();
        long changed = committed.result().tables().stream()
                .mapToLong(TableRowCount::rows)
                .max()
                .orElse(0);
        if (attempt.hasFullSize()) {
            size.adaptToLastChunk(
                    Duration.ofNanos(searchNanos + committed.result().nanos() - networkNanos), (int) changed);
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

    private record CommittedChunk(Checkpoint checkpoint, ChunkWriter.Result result, long rowsOfWithQueries) {}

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
        // The search of a delete without a key list has found the postponed rows again.
        return rows == null || (checkpoint.list() == null && plan.isDelete())
                ? rows
                : Long.valueOf(rows + postponed.keys().size());
    }

    String describeLockedRows() {
        return lockedRows.describeAtStop(checkpoint);
    }

    String chunkingStrategyMessage() {
        return checkpoint.position().finished() ? "" : chunker.strategyMessageForUser(checkpoint.position());
    }

    @Nullable ChunkRows remainingRows() {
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
    String lastKeyText() {
        String at = checkpoint.position().doneTo();
        return at == null ? "" : chunker.formatPosition(at);
    }

    /** Returns the key up to which an earlier run has processed all rows, for messages; empty if there is none. */
    static String lastKeyText(Checkpoint earlierCheckpoint) {
        String at = earlierCheckpoint.position().doneTo();
        return at == null || earlierCheckpoint.position().finished() || earlierCheckpoint.list() != null
                ? ""
                : RowKey.decode(at).toString();
    }
}
