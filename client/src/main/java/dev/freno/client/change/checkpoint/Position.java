package dev.freno.client.change.checkpoint;

import dev.freno.client.change.sql.TableCount;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * How far a job is, with the counts of all its runs. Only the job's chunker interprets {@code at} and {@code end}.
 *
 * <p>Immutable.
 *
 * @param at the last place that is done; null at the beginning
 * @param end the last place to do: rows that are added behind it are no part of the job
 * @param about how many rows there are to look at, as far as that is known
 * @param chunks how many chunks are done
 * @param seen how many rows were in those chunks
 * @param changed how many rows the first statement has changed
 * @param tables how many rows were changed in each table
 * @param kept how many rows were left alone although they may match
 * @param finished whether the last chunk is done
 */
public record Position(
        @Nullable String at,
        String end,
        long about,
        long chunks,
        long seen,
        long changed,
        List<TableCount> tables,
        long kept,
        boolean finished) {

    /** Where a new job starts. */
    public static Position before(String end, long about) {
        return new Position(null, end, about, 0, 0, 0, List.of(), 0, false);
    }

    /** That of a job which has nothing to do. */
    public static Position nothing() {
        return before("", 0).finish();
    }

    /** The same counts with another range that is left to do. */
    public Position between(@Nullable String otherAt, String otherEnd) {
        return new Position(otherAt, otherEnd, about, chunks, seen, changed, tables, kept, finished);
    }

    /** After a chunk in which the chunker has seen so many rows. */
    public Position after(@Nullable String last, long rows) {
        return new Position(last, end, about, chunks, seen + rows, changed, tables, kept, finished);
    }

    public Position finish() {
        return new Position(at, end, about, chunks, seen, changed, tables, kept, true);
    }

    /** With the counts of one more transaction. */
    public Position counting(long firstStatement, List<TableCount> more, long moreKept) {
        List<TableCount> sums = TableCount.sum(tables, more);
        return new Position(
                at, end, about, chunks + 1, seen, changed + firstStatement, sums, kept + moreKept, finished);
    }
}
