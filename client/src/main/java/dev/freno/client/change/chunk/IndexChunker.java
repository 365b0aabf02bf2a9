package dev.freno.client.change.chunk;

import dev.freno.client.change.checkpoint.Position;
import dev.freno.client.change.plan.ChangePlan.Matching;
import dev.freno.client.change.sql.ChunkRows;
import dev.freno.client.change.sql.IndexCursor;
import dev.freno.client.change.sql.Key;
import dev.freno.client.change.sql.Sessions.Purpose;
import dev.freno.client.change.sql.Sql.Condition;
import dev.freno.client.change.sql.TableKey;
import dev.freno.client.change.sql.Transactions;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Lets an index find the rows that match, a page of keys at a time, and splits each page into chunks. It reads only
 * those rows, and stores none of their keys.
 *
 * <p>An {@code UPDATE} gets its pages in the order of the table's key, and its place is a key, as with
 * {@link KeysetChunker}. In the order of another index, a row that somebody moves in that index could come twice.
 *
 * <p>A {@code DELETE} gets its pages in the order of the index, and has no place: the rows that are done are gone.
 * Somebody can move a row behind the cursor, so passes are repeated until one page holds all rows that are left.
 */
public final class IndexChunker implements Chunker {
    private final Transactions transactions;
    private final TableKey key;
    private final Matching matching;
    private final IndexCursor cursor;
    private final int pageSize;
    private final long estimatedRows;

    private IndexCursor.Page page = new IndexCursor.Page(List.of(), List.of());
    private boolean isFirstPage;

    /** The first key of the page that is not done. */
    private int offset;

    /** The chunk that was handed out last, and the offset behind it. */
    private @Nullable Chunk lastChunk;

    private int offsetAfterLastChunk;

    /** The position to which {@link #offset} belongs. */
    private @Nullable Position current;

    private long rowsInPass;
    private long rowsInPassBefore = Long.MAX_VALUE;

    /**
     * Reads nothing yet.
     *
     * @param pageSize how many keys are held in memory
     */
    public IndexChunker(
            Transactions transactions,
            TableKey key,
            Matching matching,
            IndexCursor cursor,
            int pageSize,
            long estimatedRows) {
        this.transactions = transactions;
        this.key = key;
        this.matching = matching;
        this.cursor = cursor;
        this.pageSize = pageSize;
        this.estimatedRows = estimatedRows;
    }

    @Override
    public Position begin() throws SQLException {
        Position first = resume(Position.before("", estimatedRows));
        Long rows = matchingRows();
        return first.finished() || rows == null ? first : remember(Position.before(first.end(), rows));
    }

    @Override
    public Position resume(Position earlier) throws SQLException {
        Key last = transactions.read(Purpose.CHANGE, key::last);
        if (last == null) {
            return earlier.finish();
        }
        Position position = earlier.between(matching.isGone() ? null : earlier.at(), last.encoded());
        rowsInPass = 0;
        readPage(position, List.of());
        return page.keys().isEmpty() ? position.finish() : remember(position);
    }

    private Position remember(Position position) {
        current = position;
        return position;
    }

    private void readPage(Position position, List<@Nullable String> after) throws SQLException {
        Condition matches = new Condition("(" + matching.where() + ")", List.of());
        Condition condition = matching.isGone()
                ? matches
                : matches.and(key.of(matching.alias()).condition(KeysetChunker.range(position)));
        page = transactions.read(Purpose.SEARCH, connection -> cursor.read(connection, condition, after, pageSize));
        isFirstPage = after.isEmpty();
        offset = 0;
        rowsInPass += page.keys().size();
    }

    @Override
    public Chunk next(Position before, int rows) throws SQLException {
        if (lastChunk != null && isSamePlace(before, lastChunk.after())) {
            offset = offsetAfterLastChunk;
        } else if (current == null || !isSamePlace(before, current)) {
            rowsInPass = 0;
            readPage(before, List.of());
        }
        lastChunk = null;
        current = before;
        if (offset == page.keys().size() && !isLastPage()) {
            readPage(before, matching.isGone() ? page.last() : List.of());
        } else if (offset == page.keys().size() && needsAnotherPass()) {
            long rowsOfPass = rowsInPass;
            readPage(before, List.of());
            rowsInPassBefore = rowsOfPass;
            rowsInPass = page.keys().size();
        }
        int end = Math.min(page.keys().size(), offset + rows);
        List<Key> keys = page.keys().subList(offset, end);
        String at = matching.isGone() || keys.isEmpty()
                ? before.at()
                : keys.get(keys.size() - 1).encoded();
        Position after = before.after(at, keys.size());
        if (end == page.keys().size() && isLastPage() && !needsAnotherPass()) {
            after = after.finish();
        }
        offsetAfterLastChunk = end;
        lastChunk = new Chunk(keys.isEmpty() ? null : new ChunkRows.Listed(keys), keys.size(), after);
        return lastChunk;
    }

    @Override
    public void forgetPosition() {
        lastChunk = null;
        current = null;
    }

    private static boolean isSamePlace(Position one, Position other) {
        return one.seen() == other.seen() && Objects.equals(one.at(), other.at());
    }

    private boolean isLastPage() {
        return page.keys().size() < pageSize;
    }

    /** If passes get no shorter, rows begin to match as fast as they are deleted, or a trigger keeps them. */
    private boolean needsAnotherPass() {
        return matching.isGone() && !isFirstPage && rowsInPass < rowsInPassBefore;
    }

    @Override
    public @Nullable Long matchingRows() {
        return isFirstPage && isLastPage() ? Long.valueOf(page.keys().size()) : null;
    }

    @Override
    public @Nullable ChunkRows rowsAhead(Position position) {
        return matching.isGone() ? null : KeysetChunker.range(position);
    }

    @Override
    public String toText(String place) {
        return Key.decoded(place).toString();
    }
}
