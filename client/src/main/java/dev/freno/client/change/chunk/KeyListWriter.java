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
 * Changes the rows of a key list, whose condition reads what the job changes.
 *
 * <p>A listed row that no longer matches is the hard case. "Its user has more than 200 logins" stops being true because
 * of the job itself, and the row must be deleted. "It duplicates another row" stops being true because somebody deleted
 * the other row, and it must stay. The row is changed only if a {@link ReadChecksum} proves that nobody else has written
 * what the condition reads. Otherwise it is reported as doubtful.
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

    /** Two scans of whole tables differ only by the job's own changes if both see the same snapshot. */
    @Override
    public boolean needsOneSnapshot() {
        return writer.needsOneSnapshot()
                || (matching.analysis().hasSideEffects()
                        && !matching.analysis().watchedTables().isEmpty());
    }

    @Override
    public Result write(Connection connection, Request request) throws SQLException {
        List<Key> locked = selector.lock(connection, "TRUE", request.rows());
        // The condition and the checksum can read whole tables, which takes longer than a chunk may.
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
        // The candidates of an incomplete chunk come again, and its doubtful rows are reported then.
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
