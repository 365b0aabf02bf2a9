package dev.freno.change.chunk.write;

import dev.freno.change.chunk.find.WhereClauseDataChecksum;
import dev.freno.change.plan.ChangePlan;
import dev.freno.change.plan.ChangePlan.ChangeWithWhereClause;
import dev.freno.change.plan.ConditionAnalysis;
import dev.freno.change.session.JobConnectionFactory.TransactionPurpose;
import dev.freno.change.session.TransactionRunner;
import dev.freno.change.sql.Sql;
import dev.freno.change.sql.Sql.Condition;
import dev.freno.change.table.ChunkRows;
import dev.freno.change.table.RowKey;
import dev.freno.change.table.TableKey;
import java.math.BigInteger;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Changes the rows of a key list, which a job needs if its condition reads data that the job itself changes.
 *
 * <p>The difficult case is a listed row that no longer matches. The condition "the user has more than 200 logins"
 * becomes false because of the job's own deletes, and the row must still be deleted. The condition "the row duplicates
 * another row" becomes false because another session deleted the other row, and the row must stay. So such a row is
 * changed only if a {@link WhereClauseDataChecksum} proves that no other session has written to the data that the condition reads.
 * Otherwise the row is skipped and reported.
 *
 * <p>The condition and the checksum can scan whole tables, so they are evaluated in the transaction's snapshot before any
 * row is locked. The rows that are chosen in this way are then locked and confirmed. On InnoDB, the confirmation
 * repeats the test. So as long as the test is cheap and all listed rows pass it, only the test with locks is made.
 */
public final class KeyListChunkWriter implements ChunkWriter {
    /** A test of the condition is repeated with locks if it has read at most this many rows per listed row. */
    private static final int MAX_LOCKED_READS_PER_ROW = 20;

    /** A test that has read no more rows than this is repeated with locks, however small the chunk is. */
    private static final int FEW_READS = 10_000;

    private static final long SLOW_TEST_NANOS = Duration.ofMillis(500).toNanos();

    /** The number of easy chunks after which the test without locks is left out. A dry run has fewer chunks. */
    private static final int FIRST_EASY_CHUNKS_NEEDED = 3;

    private final TransactionRunner transactions;
    private final ChangePlan plan;
    private final TableKey key;
    private final ChangeWithWhereClause matching;
    private final RowSelector selector;
    private final LockingChunkWriter writer;
    private final WhereClauseDataChecksum checksums;

    /** The number of consecutive chunks in which the test was cheap, and all listed rows passed it. */
    private long easyChunks;

    /** Doubles whenever a chunk had to be repeated with both tests. */
    private long easyChunksNeeded = FIRST_EASY_CHUNKS_NEEDED;

    public KeyListChunkWriter(
            TransactionRunner transactions,
            ChangePlan plan,
            ChangeWithWhereClause matching,
            RowSelector selector,
            LockingChunkWriter writer) {
        this.transactions = transactions;
        this.plan = plan;
        this.key = plan.key();
        this.matching = matching;
        this.selector = selector;
        this.writer = writer;
        this.checksums = new WhereClauseDataChecksum(transactions.dialect(), plan.key(), matching);
    }

    /** The condition, the checksums and the changes must all refer to the same snapshot. */
    @Override
    public boolean needsRepeatableRead() {
        return true;
    }

    @Override
    public Result writeChunk(Connection connection, Request request) throws SQLException {
        ConditionAnalysis analysis = matching.analysis();
        boolean canTestOnce = transactions.dialect().locking().locksRowsThatAreRead()
                && !analysis.isNondeterministic()
                && !analysis.hasSideEffects();
        return canTestOnce && easyChunks >= easyChunksNeeded
                ? lockAndTestOnce(connection, request)
                : testAndConfirm(connection, request);
    }

    /**
     * Locks the listed rows on InnoDB, and changes them if all of them pass a test with locks.
     *
     * @throws RepeatChunkException if a row does not pass, because the checksum must not be computed while locks are held
     */
    private Result lockAndTestOnce(Connection connection, Request request) throws SQLException {
        long easyBefore = easyChunks;
        easyChunks = 0; // After any failure, such as a timeout, the next attempt tests without locks first.
        List<RowKey> locked = selector.lockRows(connection, "TRUE", request.rows());
        long readsBefore = transactions.dialect().rowsReadBySession(connection);
        long began = System.nanoTime();
        if (locked.isEmpty() || !selector.doAllRowsMatch(connection, matching.where(), locked)) {
            easyChunksNeeded *= 2;
            throw new RepeatChunkException("a listed row no longer matches", null);
        }
        boolean isTestCheap = wasTestCheap(connection, began, readsBefore, locked.size());
        ChunkRows rows = new ChunkRows.ByKeys(locked);
        BigInteger checksum = request.checksum();
        checksum = checksum == null ? null : checksum.subtract(checksums.computeForLockedRows(connection, rows));
        Result result = writer.changeLockedRows(connection, locked, request.size());
        checksum = checksum == null ? null : checksum.add(checksums.computeForLockedRows(connection, rows));
        easyChunks = isTestCheap ? easyBefore : 0;
        return new Result(
                result.changed(),
                result.tables(),
                result.nanos(),
                result.kept(),
                List.of(),
                checksum,
                result.isComplete());
    }

    private boolean wasTestCheap(Connection connection, long beganNanos, long readsBefore, int rows)
            throws SQLException {
        return System.nanoTime() - beganNanos < SLOW_TEST_NANOS
                && transactions.dialect().rowsReadBySession(connection) - readsBefore
                        <= Math.max(FEW_READS, (long) MAX_LOCKED_READS_PER_ROW * rows);
    }

    private Result testAndConfirm(Connection connection, Request request) throws SQLException {
        // Use the longer timeout of a search, because the condition and the checksum can scan whole tables.
        transactions.applyTimeouts(TransactionPurpose.SEARCH);
        List<RowKey> listed = selector.selectMatchingRows(connection, "TRUE", request.rows());
        long readsBefore = transactions.dialect().rowsReadBySession(connection);
        long began = System.nanoTime();
        List<RowKey> stillMatching = selector.selectMatchingKeys(connection, matching.where(), listed);
        boolean isTestCheap = wasTestCheap(connection, began, readsBefore, listed.size());
        easyChunks = isTestCheap && stillMatching.size() == listed.size() ? easyChunks + 1 : 0;
        List<RowKey> chosen = stillMatching;
        Set<RowKey> matches = new HashSet<>(chosen);
        List<RowKey> others =
                listed.stream().filter(key -> !matches.contains(key)).toList();
        List<RowKey> unverifiedKeys = matching.analysis().isUnaffectedByOwnWrites()
                ? List.of()
                : selector.selectMatchingKeys(connection, matching.analysis().stableCondition(), others);
        // An earlier release may have saved a checksum for a condition that this one knows to need none.
        BigInteger checksum = matching.analysis().checksummedTables().isEmpty() ? null : request.checksum();
        if (checksum != null && !unverifiedKeys.isEmpty()) {
            if (checksum.equals(checksums.computeForAllRows(connection))) {
                matches.addAll(unverifiedKeys);
                chosen = listed.stream().filter(matches::contains).toList();
                unverifiedKeys = List.of();
                // The list does not show which of two rows with the same key has matched.
                if (chosen.size() > matches.size()) {
                    throw LockingChunkWriter.duplicateKeyException(plan);
                }
            } else {
                checksum = null;
            }
        }
        if (chosen.isEmpty()) {
            return new Result(0, List.of(), 0, 0, unverifiedKeys, checksum, true);
        }
        ChunkRows rows = new ChunkRows.ByKeys(chosen);
        if (checksum != null) {
            checksum = checksum.subtract(checksums.computeForAffectedRows(connection, rows));
        }
        transactions.restoreChunkTimeouts();
        if (transactions.dialect().locking().failsOnRowsChangedSinceSnapshot()) {
            // In REPEATABLE READ, this fails if another session has changed one of the rows since the snapshot.
            selector.lockRows(connection, "TRUE", rows);
        } else {
            lockAndConfirm(connection, chosen, stillMatching, isTestCheap);
        }
        Result result = writer.changeLockedRows(connection, chosen, request.size());
        if (checksum != null) {
            transactions.applyTimeouts(TransactionPurpose.SEARCH);
            checksum = checksum.add(checksums.computeForAffectedRows(connection, rows));
            transactions.restoreChunkTimeouts();
        }
        // An incomplete chunk is repeated, so report its skipped rows only when the chunk is complete.
        List<RowKey> reported = result.isComplete() ? unverifiedKeys : List.of();
        return new Result(
                result.changed(),
                result.tables(),
                result.nanos(),
                result.kept(),
                reported,
                checksum,
                result.isComplete());
    }

    /**
     * Locks the chosen rows on InnoDB, and confirms that no other session has changed the reasons for choosing them.
     * The whole condition is tested again with locks if that is cheap, or if a cascade can delete rows that the condition
     * reads. A condition that scans a table, as an average does, would block all writers of that table. For such a
     * condition, it suffices that the chosen rows are unchanged, and that its other {@code AND} terms still hold.
     */
    private void lockAndConfirm(
            Connection connection, List<RowKey> chosen, List<RowKey> stillMatching, boolean isTestCheap)
            throws SQLException {
        ConditionAnalysis analysis = matching.analysis();
        boolean isUnchanged = selector.lockRows(connection, "TRUE", new ChunkRows.ByKeys(chosen))
                                .size()
                        == chosen.size()
                && (analysis.checksummedTables().isEmpty()
                        || hashRows(connection, chosen, "").equals(hashRows(connection, chosen, " FOR UPDATE")));
        if (!isUnchanged) {
            throw RowSelector.concurrentChangeException();
        }
        selector.confirmWithLocks(connection, analysis.stableCondition(), chosen);
        boolean mustTestAgain =
                analysis.checksummedTables().isEmpty() || (matching.hasChildren() && analysis.hasSideEffects());
        if (!analysis.isNondeterministic() && !analysis.isUnaffectedByOwnWrites() && (isTestCheap || mustTestAgain)) {
            transactions.applyTimeouts(TransactionPurpose.SEARCH);
            selector.confirmWithLocks(connection, matching.where(), stillMatching);
            transactions.restoreChunkTimeouts();
        }
    }

    /** Hashes the columns that the condition reads: as they are in the snapshot, or with a lock, as they are now. */
    private String hashRows(Connection connection, List<RowKey> keys, String lock) throws SQLException {
        Condition rows = key.chunkCondition(new ChunkRows.ByKeys(keys));
        String hash = transactions
                .dialect()
                .hashExpression(matching.analysis().checksummedTables().get(0).columns());
        return Sql.queryString(
                connection,
                "SELECT SUM(" + hash + ") FROM " + key.table() + " WHERE " + rows.sql() + lock,
                rows.values().toArray());
    }
}
