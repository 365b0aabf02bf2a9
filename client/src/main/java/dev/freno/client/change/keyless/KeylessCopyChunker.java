package dev.freno.client.change.keyless;

import dev.freno.client.change.checkpoint.Position;
import dev.freno.client.change.chunk.Chunker;
import dev.freno.client.change.sql.ChunkRows;
import dev.freno.client.change.sql.Index;
import dev.freno.client.change.sql.Key;
import dev.freno.client.change.sql.Sessions.Purpose;
import dev.freno.client.change.sql.Sql;
import dev.freno.client.change.sql.Sql.Condition;
import dev.freno.client.change.sql.TableKey;
import dev.freno.client.change.sql.Transactions;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Splits an {@code INSERT … SELECT} from a table without a unique key into ranges of an index. Rows with the same index
 * value cannot be told apart, so they all go into one chunk. The rows with a {@code NULL} in the index form the last
 * chunk. Confined to a thread.
 */
final class KeylessCopyChunker implements Chunker {
    /** The most rows that may share one index value, because they are all copied in one transaction. */
    private static final int MOST_EQUAL_ROWS = 1_000;

    private final Transactions transactions;
    private final TableKey table;
    private final List<Index> indexes;

    /**
     * Prepares the copy without querying the database.
     *
     * @param indexes the {@link IndexPass#candidates}
     */
    KeylessCopyChunker(Transactions transactions, TableKey table, List<Index> indexes) {
        this.transactions = transactions;
        this.table = table;
        this.indexes = indexes;
    }

    @Override
    public Position begin() throws SQLException {
        return transactions.read(Purpose.SEARCH, this::chooseIndex);
    }

    private Position chooseIndex(Connection connection) throws SQLException {
        for (Index index : indexes) {
            IndexPass pass = IndexPass.begin(connection, table, index);
            if (hasSmallGroups(connection, pass.key())) {
                return Position.before(pass.encoded(), table.estimatedRows(connection));
            }
        }
        throw new IllegalArgumentException(
                name() + " has no primary key, and in each of its indexes more than 1,000 rows"
                        + " have the same value or NULL, so freno could not tell which of them it has copied."
                        + " Create an index on more columns first");
    }

    @Override
    public Position resume(Position earlier) {
        return earlier;
    }

    private String name() {
        return table.table().replace("`", "");
    }

    private boolean hasSmallGroups(Connection connection, TableKey key) throws SQLException {
        String largeGroup = "SELECT 1 FROM " + table.table() + " GROUP BY " + String.join(", ", key.names())
                + " HAVING COUNT(*) > " + MOST_EQUAL_ROWS + " LIMIT 1";
        return Sql.countUpTo(connection, table.table(), withNull(key), MOST_EQUAL_ROWS + 1L) <= MOST_EQUAL_ROWS
                && Sql.text(connection, largeGroup).isEmpty();
    }

    private Condition withNull(TableKey key) {
        return new Condition(
                key.names().stream().map(transactions.dialect()::isNull).collect(Collectors.joining(" OR ", "(", ")")),
                List.of());
    }

    private IndexPass pass(Position position) {
        IndexPass pass = IndexPass.decode(position.end(), table, indexes);
        if (pass == null) {
            throw new IllegalStateException("the index of " + name() + " along which this copy has begun is gone."
                    + " Create it again; then the same command continues");
        }
        return pass;
    }

    @Override
    public String notice(Position position) {
        String columns = String.join(", ", pass(position).key().names()).replace("`", "");
        return name() + " has no primary key, so the copy goes along the index on (" + columns + "). If another session"
                + " updates these columns meanwhile, the copy can miss that row, or contain it with both values.";
    }

    @Override
    public Chunk next(Position before, int rows) throws SQLException {
        return transactions.read(Purpose.CHANGE, connection -> next(connection, before, rows));
    }

    private Chunk next(Connection connection, Position before, int rows) throws SQLException {
        IndexPass pass = pass(before);
        TableKey key = pass.key();
        Key last = pass.last();
        String at = before.at();
        Key after = at == null ? null : Key.decoded(at);
        if (last == null || last.equals(after)) {
            ChunkRows nulls = new ChunkRows.Selected(alias -> withNull(key.of(alias)), 0);
            long size = key.count(connection, nulls);
            return new Chunk(nulls, size, before.after(at, size).finish());
        }
        // A range includes all rows with its last index value and can exceed the chunk size, so it is halved until it
        // fits.
        for (int offset = rows; ; offset /= 2) {
            Key next = key.next(connection, after, last, offset);
            ChunkRows.Range range = new ChunkRows.Range(after, next == null ? last : next);
            long size = key.count(connection, range);
            if (size <= rows || offset == 1) {
                ChunkRows selected =
                        new ChunkRows.Selected(alias -> key.of(alias).condition(range), 0);
                return new Chunk(selected, size, before.after(range.upTo().encoded(), size));
            }
        }
    }

    @Override
    public String toText(String place) {
        return Key.decoded(place).toString();
    }
}
