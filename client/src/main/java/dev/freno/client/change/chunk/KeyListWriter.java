package dev.freno.client.change.chunk;

import dev.freno.client.change.plan.ChangePlan;
import dev.freno.client.change.plan.ChangePlan.Matching;
import dev.freno.client.change.sql.ChunkRows;
import dev.freno.client.change.sql.Key;
import dev.freno.client.change.sql.Sessions.Purpose;
import dev.freno.client.change.sql.Transactions;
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
 * changed only if a {@link ReadChecksum} proves that no other session has written to the data that the condition reads.
 * Otherwise the row is skipped and reported.
 */
public final class KeyListWriter implements ChunkWriter {
    private final Transactions transactions;
    private final Matching matching;
    private final RowSelector selector;
    private final LockingWriter writer;
    private final ReadChecksum checksums;

    public KeyListWriter(
            Transactions transactions, ChangePlan plan, Matching matching, RowSelector selector, LockingWriter writer) {
        this.transactions = transactions;
        this.matching = matching;
        this.selector = selector;
        this.writer = writer;
        this.checksums = new ReadChecksum(transactions.dialect(), plan.key(), matching);
    }

    /**
     * Also requires one snapshot if the checksum scans whole tables before and after the change, so that the two scans
     * differ only by the job's own changes.
     */
    @Override
    public boolean needsOneSnapshot() {
        return writer.needsOneSnapshot()
                || (matching.analysis().hasSideEffects()
                        && !matching.analysis().watchedTables().isEmpty());
    }

    @Override
    public Result write(Connection connection, Request request) throws SQLException {
        List<Key> locked = selector.lock(connection, "TRUE", request.rows());
        // Use the longer timeout of a search, because the condition and the checksum can scan whole tables.
        transactions.limitFor(Purpose.SEARCH);
        List<Key> chosen = selector.select(connection, matching.where(), locked);
        Set<Key> matches = new HashSet<>(chosen);
        List<Key> others = locked.stream().filter(key -> !matches.contains(key)).toList();
        List<Key> doubtful = matching.analysis().isStable()
                ? List.of()
                : selector.select(connection, matching.analysis().stablePart(), others);
        BigInteger checksum = request.checksum();
        if (checksum != null && !doubtful.isEmpty()) {
            if (checksum.equals(checksums.ofAll(connection))) {
                matches.addAll(doubtful);
                chosen = locked.stream().filter(matches::contains).toList();
                doubtful = List.of();
            } else {
                checksum = null;
            }
        }
        if (chosen.isEmpty()) {
            return new Result(0, List.of(), 0, 0, doubtful, checksum, true);
        }
        ChunkRows rows = new ChunkRows.Listed(chosen);
        if (checksum != null) {
            checksum = checksum.subtract(checksums.ofAffected(connection, rows));
        }
        transactions.limitFor(Purpose.CHANGE);
        Result result = writer.change(connection, chosen, request.size());
        if (checksum != null) {
            transactions.limitFor(Purpose.SEARCH);
            checksum = checksum.add(checksums.ofAffected(connection, rows));
            transactions.limitFor(Purpose.CHANGE);
        }
        // An incomplete chunk is repeated, so report its skipped rows only when the chunk is complete.
        List<Key> reported = result.isComplete() ? doubtful : List.of();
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
