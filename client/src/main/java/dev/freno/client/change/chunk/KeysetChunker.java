package dev.freno.client.change.chunk;

import dev.freno.client.change.checkpoint.Position;
import dev.freno.client.change.sql.ChunkRows;
import dev.freno.client.change.sql.Key;
import dev.freno.client.change.sql.Sessions.Purpose;
import dev.freno.client.change.sql.TableKey;
import dev.freno.client.change.sql.Template;
import dev.freno.client.change.sql.Transactions;
import java.math.BigInteger;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Splits a table into ranges of its key (keyset pagination), from the first row to the row that was the last when the
 * run began. The checkpoint holds the last processed key. Every row is read, so this chunker suits conditions that
 * match many rows or have no usable index.
 *
 * <p>Querying the key at which each chunk ends takes up to a fifth of a job's time. So for an integer key with few
 * gaps, most chunk boundaries are calculated from the density of the keys in the last queried range.
 */
public final class KeysetChunker implements Chunker {
    /** The number of initial chunks whose boundaries are always queried, so that a short job has exact row counts. */
    private static final int LOOKED_UP_FIRST = 16;

    private static final int GUESSED_BETWEEN = 15;

    /**
     * The minimum key density (rows per key value) for calculating chunk boundaries. With sparser keys, a calculated
     * range could hold many more rows than intended.
     */
    private static final double FEW_GAPS = 0.5;

    private final Transactions transactions;
    private final TableKey key;
    private final boolean canStartOver;

    /**
     * The key at which a stopped delete was resumed. Earlier rows may have begun to match since, so the job processes
     * them again after reaching the end of the table.
     */
    private @Nullable String resumedAt;

    private int ends;
    private int guesses;
    private double rowsPerNumber;

    /**
     * The upper boundary of a chunk.
     *
     * @param last the last key of the chunk; a row with that key need not exist
     * @param rows the estimated number of rows in the chunk
     * @param most the maximum number of rows in the chunk
     */
    private record End(Key last, long rows, long most) {}

    public KeysetChunker(Transactions transactions, TableKey key, boolean canStartOver) {
        if (!key.isOrdered()) {
            throw new IllegalArgumentException("rows of " + key.table()
                    + " are not in the order in which their keys compare, so a job cannot go along them with "
                    + Template.CHUNK + ". --delete-from and --update can do it");
        }
        this.transactions = transactions;
        this.key = key;
        this.canStartOver = canStartOver;
    }

    @Override
    public Position begin() throws SQLException {
        return transactions.read(Purpose.CHANGE, connection -> {
            Key last = key.last(connection);
            return last == null ? Position.nothing() : Position.before(last.encoded(), key.estimatedRows(connection));
        });
    }

    /** Resumes up to the table's current last key, so that rows inserted while the job was stopped are included. */
    @Override
    public Position resume(Position earlier) throws SQLException {
        Position fresh = begin();
        if (fresh.finished()) {
            return earlier.finish();
        }
        boolean startsOver = canStartOver && fresh.end().equals(earlier.at());
        resumedAt = canStartOver && !startsOver ? earlier.at() : null;
        return earlier.between(startsOver ? null : earlier.at(), fresh.end());
    }

    @Override
    public Chunk next(Position before, int rows) throws SQLException {
        ChunkRows.Range ahead = range(before);
        End end = end(ahead.after(), ahead.upTo(), rows);
        Position after = before.after(end.last().encoded(), end.rows());
        if (end.last().equals(ahead.upTo())) {
            String resumed = resumedAt;
            after = resumed == null || resumed.equals(before.end()) ? after.finish() : after.between(null, resumed);
        }
        return new Chunk(new ChunkRows.Range(ahead.after(), end.last()), end.most(), after);
    }

    static ChunkRows.Range range(Position position) {
        String at = position.at();
        return new ChunkRows.Range(at == null ? null : Key.decoded(at), Key.decoded(position.end()));
    }

    private End end(@Nullable Key after, Key last, int rows) throws SQLException {
        ends++;
        if (after != null && guesses > 0) {
            guesses--;
            BigInteger width = BigInteger.valueOf(Math.max(1, (long) (rows / rowsPerNumber)));
            BigInteger guess = number(after).add(width);
            if (guess.compareTo(number(last)) < 0) {
                return new End(new Key(List.of(guess.toString())), rows, width.longValueExact());
            }
        }
        return transactions.read(Purpose.CHANGE, connection -> lookUpEnd(connection, after, last, rows));
    }

    private End lookUpEnd(Connection connection, @Nullable Key after, Key last, int rows) throws SQLException {
        Key next = key.next(connection, after, last, rows);
        if (next == null) {
            long rest = key.count(connection, new ChunkRows.Range(after, last));
            return new End(last, rest, rest);
        }
        if (after != null && ends > LOOKED_UP_FIRST && key.isWholeNumber()) {
            rowsPerNumber = rows / number(next).subtract(number(after)).doubleValue();
            guesses = rowsPerNumber >= FEW_GAPS ? GUESSED_BETWEEN : 0;
        }
        return new End(next, rows, rows);
    }

    private static BigInteger number(Key key) {
        return new BigInteger(key.parts().get(0));
    }

    @Override
    public @Nullable ChunkRows rowsAhead(Position position) {
        return resumedAt == null ? range(position) : null;
    }

    @Override
    public String toText(String place) {
        return Key.decoded(place).toString();
    }
}
