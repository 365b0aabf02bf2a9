package dev.freno.change.run;

import dev.freno.change.checkpoint.Checkpoint;
import dev.freno.change.checkpoint.PostponedRows;
import dev.freno.change.chunk.find.Chunker;
import dev.freno.change.chunk.find.Chunker.Chunk;
import dev.freno.change.chunk.find.LargeValues;
import dev.freno.change.chunk.write.RowLockProbe;
import dev.freno.change.cost.ChunkSql;
import dev.freno.change.plan.ChangePlan;
import dev.freno.change.plan.check.ChunkOrder;
import dev.freno.change.session.JobConnectionFactory.TransactionPurpose;
import dev.freno.change.session.TransactionRunner;
import dev.freno.change.table.ChunkRows;
import dev.freno.change.table.RowKey;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the rows of each chunk so that a job passes the rows that other sessions keep locked, and returns to them later.
 *
 * <p>Suppose that the chunk of the keys 1 to 100 hits the lock timeout. The next attempt lists the chunk's keys, and a
 * {@link RowLockProbe} finds row 7 locked. The chunk's transaction changes the other 99 rows, and saves the position 100
 * together with the postponed key 7. A later transaction changes row 7, and removes its key from the checkpoint. So each
 * row is either after the position, postponed or done, at whatever moment the job is killed.
 *
 * <p>The probe does not find a lock on a child row or a joined row. The chunk then shrinks with each timeout, until a
 * single row has failed, which is postponed.
 *
 * <p>Not thread-safe.
 */
final class LockedRows {
    /** After a lock timeout or a locked row, this many chunks are probed first, because locked rows are seldom alone. */
    private static final int PROBED_CHUNKS = 20;

    private static final int CHUNKS_BETWEEN_RETURNS = 300;

    /** A chunk that has failed although it was probed is split into this many parts. */
    private static final int PARTS = 4;

    /** If this many rows in a row have failed alone, the lock is probably on a table, or on a row that all chunks need. */
    private static final int MAX_FAILED_ROWS = 8;

    private static final int NO_LIMIT = Integer.MAX_VALUE;

    /** How the rows of a chunk were chosen. */
    enum Origin {
        CHUNKER,
        PROBED,
        POSTPONED
    }

    /**
     * One attempt at a chunk.
     *
     * @param keys the keys of the chunk's rows; empty if its origin is {@link Origin#CHUNKER}
     * @param leftOut the locked rows that this chunk postpones
     * @param postponed all postponed rows after this chunk
     * @param hasFullSize whether the chunk has the size that was asked for, so that its duration can adapt that size
     */
    record Attempt(
            Origin origin,
            Chunk chunk,
            List<RowKey> keys,
            List<RowKey> leftOut,
            PostponedRows postponed,
            boolean hasFullSize) {}

    private final TransactionRunner transactions;
    private final ChangePlan plan;
    private final Chunker chunker;
    private final LargeValues largeValues;
    private final RowLockProbe probe;
    private final LockedRowsNotices notices;

    /** Why this job cannot postpone any row; empty if it can, and null before the first lock timeout. */
    private @Nullable String reasonToWait;

    private int chunksToProbe;

    /** The size of the parts of a chunk that has failed although it was probed, and how many parts are left. */
    private int partRows = NO_LIMIT;

    private int partsLeft;

    /** A row whose change has hit the lock timeout in a chunk of its own. */
    private @Nullable RowKey failedRow;

    private int failedRowsInARow;
    private int chunksUntilReturn;
    private int returnRows = NO_LIMIT;

    /** Grows with each postponed row that fails alone, so that the next attempt begins with another row. */
    private int returnOffset;

    LockedRows(
            TransactionRunner transactions,
            ChangePlan plan,
            ChunkSql sql,
            Chunker chunker,
            LargeValues largeValues,
            Consumer<String> notices) {
        this.transactions = transactions;
        this.plan = plan;
        this.chunker = chunker;
        this.largeValues = largeValues;
        this.probe = new RowLockProbe(transactions, plan, sql);
        this.notices = new LockedRowsNotices(transactions, plan.key(), notices);
    }

    /** Chooses the next chunk, with at most about the given number of rows. */
    Attempt nextAttempt(Checkpoint before, int rows) throws SQLException {
        PostponedRows postponed = before.postponed();
        if (!postponed.isEmpty() && (postponed.areLastRows() || chunksUntilReturn <= 0)) {
            chunksUntilReturn = CHUNKS_BETWEEN_RETURNS;
            List<RowKey> keys = choosePostponedRows(postponed);
            if (!keys.isEmpty()) {
                return returnTo(keys, before, rows);
            }
        }
        Chunk chunk = largeValues.nextChunk(chunker, before.position(), Math.min(rows, partRows));
        ChunkRows candidates = chunk.rows();
        return chunksToProbe == 0 || candidates == null
                ? new Attempt(Origin.CHUNKER, chunk, List.of(), List.of(), postponed, rows <= partRows)
                : leaveOutLockedRows(chunk, probe.listKeys(candidates), postponed, rows <= partRows);
    }

    /** At the job's end, locked rows are tried, too: the change waits for the lock, or finds that it needs none. */
    private List<RowKey> choosePostponedRows(PostponedRows postponed) throws SQLException {
        PostponedRows unlocked = postponed.minus(probe.findLockedRows(postponed.keys()));
        List<RowKey> keys =
                new ArrayList<>(unlocked.isEmpty() && postponed.areLastRows() ? postponed.keys() : unlocked.keys());
        Collections.rotate(keys, -returnOffset);
        return keys;
    }

    private Attempt returnTo(List<RowKey> keys, Checkpoint before, int rows) throws SQLException {
        Chunk chunk = largeValues.nextChunk(
                count -> new Chunk(new ChunkRows.ByKeys(keys.subList(0, count)), count, before.position()),
                Math.min(keys.size(), Math.min(rows, returnRows)));
        List<RowKey> chosen = keys.subList(0, (int) chunk.maxRows());
        return new Attempt(
                Origin.POSTPONED, chunk, chosen, List.of(), before.postponed().minus(chosen), chosen.size() == rows);
    }

    private Attempt leaveOutLockedRows(Chunk chunk, List<RowKey> keys, PostponedRows postponed, boolean hasFullSize)
            throws SQLException {
        Set<RowKey> probed = probe.findLockedRows(keys);
        List<RowKey> locked = keys.stream()
                .filter(key -> probed.contains(key) || key.equals(failedRow))
                .toList();
        List<RowKey> leftOut = postponed.plus(locked).fitsIntoCheckpoint() ? locked : List.of();
        Set<RowKey> excluded = Set.copyOf(leftOut);
        List<RowKey> rest = keys.stream().filter(key -> !excluded.contains(key)).toList();
        Chunk narrowed = new Chunk(
                rest.isEmpty() ? null : new ChunkRows.ByKeys(rest),
                Math.max(chunk.maxRows(), rest.size()),
                chunk.after());
        return new Attempt(Origin.PROBED, narrowed, rest, leftOut, postponed.plus(leftOut), hasFullSize);
    }

    /** Must be called between transactions. */
    void onCommitted(Attempt attempt) {
        notices.onChunkCommitted();
        if (attempt.origin() == Origin.POSTPONED) {
            chunksUntilReturn = 0;
            returnRows = (int) Math.min(NO_LIMIT, 2L * returnRows);
            return;
        }
        chunksUntilReturn = Math.max(0, chunksUntilReturn - 1);
        chunksToProbe = Math.max(0, chunksToProbe - 1);
        if (failedRow != null && attempt.leftOut().contains(failedRow)) {
            failedRow = null;
            failedRowsInARow++;
        } else if (attempt.chunk().rows() != null) {
            failedRowsInARow = 0;
        }
        partsLeft = Math.max(0, partsLeft - 1);
        partRows = partsLeft == 0 ? NO_LIMIT : partRows;
        if (!attempt.leftOut().isEmpty()) {
            chunksToProbe = PROBED_CHUNKS;
            chunksUntilReturn = chunksUntilReturn == 0 ? CHUNKS_BETWEEN_RETURNS : chunksUntilReturn;
            notices.onPostponed(attempt.postponed(), attempt.leftOut().get(0));
        }
    }

    /**
     * Prepares the next attempt after a lock timeout. Must be called between transactions.
     *
     * @param attempt null if already the search for the chunk's rows has failed
     */
    void onLockTimeout(Checkpoint before, @Nullable Attempt attempt) throws SQLException {

        notices.onLockTimeout();

        if (attempt == null) {
            // The search for a chunk's rows waits for no row lock.
            notices.onCannotPostpone("a whole table is locked, for example by a migration");
            return;
        }
        if (attempt.chunk().rows() == null || !transactions.hasOpenConnection()) {
            return;
        }
        if (attempt.origin() == Origin.POSTPONED) {
            returnOffset += attempt.keys().size() == 1 ? 1 : 0;
            returnRows = Math.max(1, attempt.keys().size() / PARTS);
            if (before.postponed().areLastRows()) {
                notices.onOnlyLockedRowsLeft(before.postponed(), attempt.keys().get(0));
            }
            return;
        }
        String reason = findReasonToWait();
        if (!reason.isEmpty()) {
            notices.onCannotPostpone(reason);
            return;
        }
        chunksToProbe = PROBED_CHUNKS;
        if (attempt.origin() == Origin.PROBED) {
            narrowDownLockedRow(attempt);
        }
    }

    private void narrowDownLockedRow(Attempt attempt) {
        if (attempt.keys().size() > 1) {
            partRows = (int) Math.max(1, Math.min(partRows, attempt.chunk().maxRows()) / PARTS);
            partsLeft = PARTS + 1;
        } else if (failedRowsInARow >= MAX_FAILED_ROWS) {
            notices.onCannotPostpone("each of the last rows has waited for a lock, too");
        } else if (attempt.postponed().plus(attempt.keys()).fitsIntoCheckpoint()) {
            failedRow = attempt.keys().get(0);
        } else {
            chunksUntilReturn = 0;
            notices.onCannotPostpone("its checkpoint has no room for the keys of further locked rows");
        }
    }

    private String findReasonToWait() throws SQLException {
        if (reasonToWait != null) {
            return reasonToWait;
        }
        if (!plan.key().isUnique()) {
            reasonToWait = plan.key().table().replace("`", "") + " has no key by which to return to a row";
        } else if (plan.job().changes().size() < plan.job().statements().size()) {
            // With row level security, such a setting can reveal rows that a query for the chunk's keys would miss.
            reasonToWait = "each chunk has its own SET statements";
        } else {
            reasonToWait = transactions.runReadOnly(
                    TransactionPurpose.CHANGE,
                    connection -> ChunkOrder.findReasonToKeepOrder(connection, transactions.dialect(), plan));
        }
        return reasonToWait;
    }

    /** Describes the locked rows that the job has left for later, or the lock that it waits for. */
    String describeAtStop(Checkpoint checkpoint) {
        return notices.describeAtStop(checkpoint.postponed());
    }
}
