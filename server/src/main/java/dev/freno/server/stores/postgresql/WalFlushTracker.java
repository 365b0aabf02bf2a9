package dev.freno.server.stores.postgresql;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Computes the instant before which all of a primary's commits are in flushed WAL, which is all that standbys receive.
 * With {@code synchronous_commit = off}, a commit is visible up to three times {@code wal_writer_delay} before it is
 * flushed.
 *
 * <p>Unflushed WAL is normal, and may remain for 15 seconds, mostly from open transactions. It matters only if a
 * transaction has ended since the last flush. Not thread-safe.
 */
final class WalFlushTracker {
    /**
     * The most samples of unflushed WAL positions that are remembered. Dropping further samples can only make the
     * measured lag higher.
     */
    static final int MAX_SAMPLES = 1_000;

    private static final int MAX_WAL_WRITER_DELAYS = 3;
    private static final long SHORT_NANOS = Duration.ofSeconds(1).toNanos();
    static final int WAL_PAGE_BYTES = 8192;
    /** The largest size of a WAL page header, which lies between a flush at a page boundary and the next record. */
    private static final int WAL_PAGE_HEADER_BYTES = 40;

    /** The samples whose WAL insert position has not been flushed yet, oldest first. */
    private final Deque<WalSample> unflushed = new ArrayDeque<>();

    private String lastSnapshot = "";
    private long lastTransactionEndNanos;
    private long flushedLsn;
    private long completeNanos;

    private record WalSample(long askedNanos, long insertLsn) {}

    /**
     * Records a sample of the primary's WAL positions, and computes up to when its commits are flushed.
     *
     * @param snapshot the text of {@code pg_current_snapshot()}, which changes when a transaction ends
     * @param flushLsn the WAL flush position
     * @param insertLsn the WAL insert position, read after the flush position
     * @param delayNanos the primary's {@code wal_writer_delay}
     * @param askedNanos an instant before the probe was sent
     * @return the instant before which all commits are flushed
     */
    long commitsFlushedUntilNanos(String snapshot, long flushLsn, long insertLsn, long delayNanos, long askedNanos) {
        long longest = MAX_WAL_WRITER_DELAYS * delayNanos;
        if (lastSnapshot.isEmpty()) {
            flushedLsn = flushLsn;
            completeNanos = askedNanos - longest;
        }
        // A synchronous commit flushes all WAL, while background flushes end at a page boundary. So a new flush
        // position inside a page implies that earlier commits are flushed. That conclusion can be wrong for a moment,
        // so it is not drawn if wal_writer_delay is long.
        boolean sawSynchronousCommit = flushLsn > flushedLsn && flushLsn % WAL_PAGE_BYTES != 0 && longest < SHORT_NANOS;
        flushedLsn = flushLsn;
        if (!snapshot.equals(lastSnapshot)) {
            lastSnapshot = snapshot;
            lastTransactionEndNanos = askedNanos;
        }
        while (!unflushed.isEmpty() && isFlushed(unflushed.getFirst().insertLsn)) {
            completeNanos = unflushed.removeFirst().askedNanos;
        }
        if (isFlushed(insertLsn)
                || sawSynchronousCommit
                || completeNanos >= lastTransactionEndNanos
                || askedNanos - lastTransactionEndNanos > longest) {
            unflushed.clear();
            completeNanos = askedNanos;
        } else if (unflushed.size() < MAX_SAMPLES) {
            unflushed.addLast(new WalSample(askedNanos, insertLsn));
        }
        return completeNanos;
    }

    private boolean isFlushed(long lsn) {
        return lsn <= flushedLsn || (flushedLsn % WAL_PAGE_BYTES == 0 && lsn - flushedLsn <= WAL_PAGE_HEADER_BYTES);
    }
}
