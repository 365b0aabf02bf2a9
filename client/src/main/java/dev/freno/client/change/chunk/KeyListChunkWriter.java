package dev.freno.client.change.chunk;

import dev.freno.client.change.plan.ChangePlan;
import dev.freno.client.change.plan.ChangePlan.ChangeWithWhereClause;
import dev.freno.client.change.sql.ChunkRows;
import dev.freno.client.change.sql.JobConnectionFactory.TransactionPurpose;
import dev.freno.client.change.sql.RowKey;
import dev.freno.client.change.sql.TransactionRunner;
import java.math.BigInteger;
import java.sql.Connection;
import java.sql.SQLException;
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
 */
public final class KeyListChunkWriter implements ChunkWriter {
    private final TransactionRunner transactions;
    private final ChangeWithWhereClause matching;
    private final RowSelector selector;
    private final LockingChunkWriter writer;
    private final WhereClauseDataChecksum checksums;

    public KeyListChunkWriter(
            TransactionRunner transactions,
            ChangePlan plan,
            ChangeWithWhereClause matching,
            RowSelector selector,
            LockingChunkWriter writer) {
        this.transactions = transactions;
        this.matching = matching;
        this.selector = selector;
        this.writer = writer;
        this.checksums = new WhereClauseDataChecksum(transactions.dialect(), plan.key(), matching);
    }

    /**
     * Returns whether a chunk needs {@code REPEATABLE READ}. Besides the cases of the underlying writer, that applies
     * if whole tables are checksummed before and after the chunk: the two checksums must differ only by the job's own
     * changes.
     */
    @Override
    public boolean needsRepeatableRead() {
        return writer.needsRepeatableRead()
                || (matching.analysis().hasSideEffects()
                        && !matching.analysis().checksummedTables().isEmpty());
    }

    @Override
    public Result writeChunk(Connection connection, Request request) throws SQLException {
        List<RowKey> locked = selector.lockRows(connection, "TRUE", request.rows());
        // Use the longer timeout of a search, because the condition and the checksum can scan whole tables.
        transactions.applyTimeouts(TransactionPurpose.SEARCH);
        List<RowKey> chosen = selector.selectMatchingLockedRows(connection, matching.where(), locked);
        Set<RowKey> matches = new HashSet<>(chosen);
        List<RowKey> others =
                locked.stream().filter(key -> !matches.contains(key)).toList();
        List<RowKey> unverifiedKeys = matching.analysis().isUnaffectedByOwnWrites()
                ? List.of()
                : selector.selectMatchingLockedRows(
                        connection, matching.analysis().stableCondition(), others);
        BigInteger checksum = request.checksum();
        if (checksum != null && !unverifiedKeys.isEmpty()) {
            if (checksum.equals(checksums.computeForAllRows(connection))) {
                matches.addAll(unverifiedKeys);
                chosen = locked.stream().filter(matches::contains).toList();
                unverifiedKeys = List.of();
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
        transactions.applyTimeouts(TransactionPurpose.CHANGE);
        Result result = writer.changeLockedRows(connection, chosen, request.size());
        if (checksum != null) {
            transactions.applyTimeouts(TransactionPurpose.SEARCH);
            checksum = checksum.add(checksums.computeForAffectedRows(connection, rows));
            transactions.applyTimeouts(TransactionPurpose.CHANGE);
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
}
