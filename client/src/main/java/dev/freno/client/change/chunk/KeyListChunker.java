package dev.freno.client.change.chunk;

import dev.freno.client.change.checkpoint.CheckpointStore;
import dev.freno.client.change.checkpoint.KeyList;
import dev.freno.client.change.checkpoint.Position;
import dev.freno.client.change.sql.ChunkRows;
import dev.freno.client.change.sql.Key;
import dev.freno.client.change.sql.Sessions.Purpose;
import dev.freno.client.change.sql.Transactions;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Splits a job's saved {@link KeyList} into chunks. A position consists of the number of a part of the list and the
 * index of a key in that part, such as {@code 3,1200}.
 */
public final class KeyListChunker implements Chunker {
    private final Transactions transactions;
    private final CheckpointStore store;
    private final KeyList list;
    private final long rows;

    private int openPart = -1;
    private List<Key> openKeys = List.of();
    private long rowsLeft;

    /**
     * Creates a chunker for a key list, without reading the list yet.
     *
     * @param rows the number of keys in the list
     */
    public KeyListChunker(Transactions transactions, CheckpointStore store, KeyList list, long rows) {
        this.transactions = transactions;
        this.store = store;
        this.list = list;
        this.rows = rows;
        this.rowsLeft = rows;
    }

    /** Reads the unprocessed keys of a key list, from a position up to the end of the list's current part. */
    public static List<Key> nextKeys(Connection connection, CheckpointStore store, KeyList list, Position position)
            throws SQLException {
        List<Key> keys = Key.decodedLines(store.readPart(connection, list.name(), place(position, 0)));
        return keys.subList(place(position, 1), keys.size());
    }

    /**
     * Extracts one of the two numbers of a position in a key list, such as {@code 3,1200}.
     *
     * @param half 0 for the number of the list's part, 1 for the index of the key in that part
     */
    private static int place(Position position, int half) {
        String at = position.at();
        return at == null ? 0 : Integer.parseInt(Key.decoded(at).parts().get(half));
    }

    @Override
    public Position begin() {
        return rows == 0 ? Position.nothing() : Position.before("", rows);
    }

    @Override
    public Position resume(Position earlier) {
        rowsLeft = rows - earlier.seen();
        return earlier;
    }

    @Override
    public Chunk next(Position before, int size) throws SQLException {
        int part = place(before, 0);
        int first = place(before, 1);
        if (part != openPart) {
            openKeys = Key.decodedLines(
                    transactions.read(Purpose.CHANGE, connection -> store.readPart(connection, list.name(), part)));
            openPart = part;
        }
        int end = Math.min(openKeys.size(), first + size);
        boolean isEndOfPart = end == openKeys.size();
        Position after = before.after(isEndOfPart ? (part + 1) + ",0" : part + "," + end, end - first);
        return new Chunk(
                new ChunkRows.Listed(openKeys.subList(first, end)),
                end - first,
                isEndOfPart && part + 1 == list.parts() ? after.finish() : after);
    }

    @Override
    public @Nullable Long matchingRows() {
        return rowsLeft;
    }

    @Override
    public String toText(String place) {
        return "";
    }
}
