package dev.freno.client.change.chunk;

import dev.freno.client.change.chunk.Chunker.Position;
import dev.freno.client.change.plan.ChangePlan;
import dev.freno.client.change.sql.ChunkRows;
import dev.freno.client.change.sql.Key;
import dev.freno.client.change.sql.TableKey;
import dev.freno.client.change.sql.Template;
import java.math.BigInteger;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Along the primary key, from the first row to the one that was the last at the beginning. A place is a key. Reads all
 * rows, so it is the way if many of them match, or if no index finds those that do.
 *
 * <p>To find the row at which a chunk ends takes up to a fifth of a job's time. So most ends are guessed if the key is
 * a whole number with few gaps: from how many of the numbers were there when an end was last looked up.
 */
public final class KeysetChunker implements Chunker {
    /** A short job knows exactly how many rows it has seen. */
    private static final int LOOKED_UP_FIRST = 16;

    private static final int GUESSED_BETWEEN = 15;

    /** With fewer rows for each number, a guess could be a much larger chunk. */
    private static final double FEW_GAPS = 0.5;

    private final ChangePlan work;

    /** How many rows there were in the largest chunk that had more than expected. */
    private long counted;

    /** How long the way to the server and back takes, which is the same for a row and for a thousand. */
    private final long awayNanos;

    private int ends;
    private int guesses;
    private double rowsPerNumber;

    public KeysetChunker(ChangePlan work, long awayNanos) {
        if (!work.key().isOrdered()) {
            throw new IllegalArgumentException("rows of " + work.key().table()
                    + " are not in the order in which their keys compare, so a job cannot go along them with "
                    + Template.CHUNK + ". --delete-from and --update can do it");
        }
        this.work = work;
        this.awayNanos = awayNanos;
    }

    @Override
    public Position begin(Connection connection) throws SQLException {
        Key last = work.key().last(connection);
        return last == null
                ? Position.nothing()
                : Position.before(last.encoded(), work.key().estimatedRows(connection));
    }

    @Override
    public Chunk next(Connection connection, Position before, int rows) throws SQLException {
        String place = before.at();
        Key after = place == null ? null : Key.decoded(place);
        End end = end(connection, after, Key.decoded(before.end()), rows);
        long began = System.nanoTime();
        int changed;
        try {
            changed = work.execute(
                    connection,
                    work.statements(),
                    new ChunkRows.Range(after, end.last()),
                    Math.max(end.most(), counted));
        } catch (ChangePlan.MoreRowsException more) {
            counted = more.rows;
            throw more;
        }
        long nanos = System.nanoTime() - began - work.statements().size() * awayNanos;
        return new Chunk(before.after(end.last().encoded(), end.rows(), changed), changed, nanos);
    }

    /**
     * Where a chunk ends.
     *
     * @param last the last row of the chunk, whether it is there or not
     * @param rows how many there are, at least about
     * @param most how many there can be
     */
    private record End(Key last, long rows, long most) {}

    /** @param last the last row of the job */
    private End end(Connection connection, @Nullable Key after, Key last, int rows) throws SQLException {
        TableKey key = work.key();
        ends++;
        if (after != null && guesses > 0) {
            guesses--;
            BigInteger width = BigInteger.valueOf(Math.max(1, (long) (rows / rowsPerNumber)));
            BigInteger guess = number(after).add(width);
            if (guess.compareTo(number(last)) < 0) {
                return new End(new Key(List.of(guess.toString())), rows, width.longValueExact());
            }
        }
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
    public String toText(String place) {
        return Key.decoded(place).toString();
    }
}
