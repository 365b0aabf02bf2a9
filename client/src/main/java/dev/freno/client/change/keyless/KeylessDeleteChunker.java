package dev.freno.client.change.keyless;

import dev.freno.client.change.checkpoint.Position;
import dev.freno.client.change.chunk.Chunker;
import dev.freno.client.change.sql.Key;
import dev.freno.client.change.sql.Sessions.Purpose;
import dev.freno.client.change.sql.Transactions;
import java.sql.SQLException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/**
 * Finds the rows to delete or move in a table without a unique key, in two phases. The <em>pass</em> scans the table
 * range by range, and is skipped if an index serves the condition. The <em>search</em> then lists the locations of the
 * rows that still match, because concurrent updates can move rows behind the pass. The job ends when a search finds no
 * row, or when it has twice deleted as many rows as a search had listed.
 *
 * <p>The list is only in memory: a resumed job searches again. Confined to a thread.
 */
final class KeylessDeleteChunker implements Chunker {
    /**
     * The most row locations held in memory. If more rows match, the job deletes the listed rows, and searches again.
     */
    private static final int MOST_LISTED = 50_000;

    /**
     * After this many searches whose rows could not all be deleted, the job ends and reports the remaining rows as
     * kept.
     */
    private static final int MOST_MISSES = 8;

    /**
     * The prefix of a checkpoint's {@code end} field during the search phase. During the pass, that field has no
     * spaces.
     */
    private static final String SEARCH = "search ";

    private final Transactions transactions;
    private final RowLocator locator;
    private final MatchingRows matching;
    private final boolean hasPass;
    private final long estimatedRows;

    private Listing listing = new Listing(-1, List.of(), 0);

    /**
     * Whether this run has already repeated a search whose rows it had all deleted. One matching row count is weak
     * evidence: a new matching row can have taken the location of a row that an update has moved.
     */
    private boolean hasSearchedAgain;

    KeylessDeleteChunker(
            Transactions transactions, RowLocator locator, MatchingRows matching, boolean hasPass, long estimatedRows) {
        this.transactions = transactions;
        this.locator = locator;
        this.matching = matching;
        this.hasPass = hasPass;
        this.estimatedRows = estimatedRows;
    }

    /**
     * The locations of the matching rows that one search has found.
     *
     * @param id a random number that distinguishes this search from those of other runs of the same job
     * @param rows how many rows were found; several can share a location
     */
    private record Listing(long id, List<List<@Nullable String>> locations, int rows) {
        boolean isComplete() {
            return rows < MOST_LISTED;
        }
    }

    /**
     * The job's progress during the search phase. The progress is stored in the checkpoint, so a rollback restores it.
     *
     * @param listing the id of the current search; 0 before the first one
     * @param done how many of the listed locations have been processed
     * @param deletedBefore how many rows the job had deleted at the time of the search
     * @param misses how many earlier searches have listed rows that were not deleted afterwards
     */
    private record Progress(long listing, int done, long deletedBefore, int misses) {
        Position applyTo(Position position) {
            return position.between(null, SEARCH + listing + " " + done + " " + deletedBefore + " " + misses);
        }

        static Progress of(Position position) {
            String[] parts = position.end().split(" ", -1);
            return new Progress(
                    Long.parseLong(parts[1]),
                    Integer.parseInt(parts[2]),
                    Long.parseLong(parts[3]),
                    Integer.parseInt(parts[4]));
        }
    }

    @Override
    public Position begin() throws SQLException {
        String end = hasPass ? transactions.read(Purpose.CHANGE, locator::end) : "";
        return end.isEmpty() ? search(Position.before("", 0), 0) : Position.before(end, estimatedRows);
    }

    /**
     * Resumes the table scan at the checkpoint. The final search finds earlier rows that have begun to match meanwhile.
     */
    @Override
    public Position resume(Position earlier) throws SQLException {
        return earlier.end().startsWith(SEARCH) ? search(earlier, 0) : earlier;
    }

    @Override
    public Chunk next(Position before, int rows) throws SQLException {
        if (before.end().startsWith(SEARCH)) {
            return nextListed(before, rows);
        }
        RowLocator.Range range = transactions.read(
                Purpose.CHANGE, connection -> locator.range(connection, before.at(), before.end(), rows));
        if (range == null) {
            return new Chunk(null, 0, search(before, 0));
        }
        Position after = before.after(range.last(), range.size());
        return new Chunk(range.rows(), range.size(), range.isLast() ? new Progress(0, 0, 0, 0).applyTo(after) : after);
    }

    private Chunk nextListed(Position before, int rows) throws SQLException {
        Progress progress = Progress.of(before);
        if (progress.listing() != listing.id()) {
            return new Chunk(null, 0, search(before, progress.misses()));
        }
        int locations = listing.locations().size();
        if (progress.done() < locations) {
            long fitting = Math.max(1, (long) rows * locations / listing.rows());
            int end = (int) Math.min(locations, progress.done() + fitting);
            long size = (long) (end - progress.done()) * listing.rows() / locations;
            Progress next = new Progress(listing.id(), end, progress.deletedBefore(), progress.misses());
            return new Chunk(
                    locator.at(listing.locations().subList(progress.done(), end)),
                    size,
                    next.applyTo(before.after(null, size)));
        }
        long deleted = before.changed() - progress.deletedBefore();
        if (listing.isComplete() && deleted >= listing.rows()) {
            Position after = hasSearchedAgain ? before.finish() : search(before, progress.misses());
            hasSearchedAgain = true;
            return new Chunk(null, 0, after);
        }
        boolean isMiss = listing.isComplete() || deleted == 0;
        return new Chunk(null, 0, search(before, progress.misses() + (isMiss ? 1 : 0)));
    }

    private Position search(Position before, int misses) throws SQLException {
        List<List<@Nullable String>> rows = transactions.read(
                Purpose.SEARCH,
                connection ->
                        matching.read(connection, locator.locationColumns(), MatchingRows.WHOLE_TABLE, MOST_LISTED));
        long id = ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE);
        listing = new Listing(id, List.copyOf(new LinkedHashSet<>(rows)), rows.size());
        Position after = new Progress(id, 0, before.changed(), misses).applyTo(before);
        if (rows.isEmpty()) {
            return after.finish();
        }
        // After too many failed attempts, the rows are reported as kept: a trigger cancels their deletion, or updates
        // keep moving them.
        return misses < MOST_MISSES
                ? after
                : after.counting(0, List.of(), rows.size()).finish();
    }

    @Override
    public String toText(String place) {
        return Key.decoded(place).toString();
    }
}
