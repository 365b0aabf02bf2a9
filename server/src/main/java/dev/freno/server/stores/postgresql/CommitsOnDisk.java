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
final class CommitsOnDisk {
    /**
     * The most samples of unflushed WAL positions that are remembered. Dropping further samples can only make the
     * measured lag higher.
     */
    static final int MAX_QUESTIONS = 1_000;

    private static final int DELAYS = 3;
    private static final long SHORT_NANOS = Duration.ofSeconds(1).toNanos();
    static final int PAGE = 8192;
    /** The largest size of a WAL page header, which lies between a flush at a page boundary and the next record. */
    private static final int PAGE_HEADER = 40;

    /** The samples whose WAL insert position has not been flushed yet, oldest first. */
    private final Deque<WalSample> unwritten = new ArrayDeque<>();

    private String transactions = "";
    private long endedNanos;
    private long onDisk;
    private long completeNanos;

    private record WalSample(long askedNanos, long logEnd) {}

    /**
     * Records a sample of the primary's WAL positions, and computes up to when its commits are flushed.
     *
     * @param ended the text of {@code pg_current_snapshot()}, which changes when a transaction ends
     * @param written the WAL flush position
     * @param logEnd the WAL insert position, read after the flush position
     * @param delayNanos the primary's {@code wal_writer_delay}
     * @param askedNanos an instant before the probe was sent
     * @return the instant before which all commits are flushed
     */
    long completeUntilNanos(String ended, long written, long logEnd, long delayNanos, long askedNanos) {
        long longest = DELAYS * delayNanos;
        if (transactions.isEmpty()) {
            onDisk = written;
            completeNanos = askedNanos - longest;
        }
        // A synchronous commit flushes all WAL, while background flushes end at a page boundary. So a new flush
        // position inside a page implies that earlier commits are flushed. That conclusion can be wrong for a moment,
        // so it is not drawn if wal_writer_delay is long.
        boolean hasWaited = written > onDisk && written % PAGE != 0 && longest < SHORT_NANOS;
        onDisk = written;
        if (!ended.equals(transactions)) {
            transactions = ended;
            endedNanos = askedNanos;
        }
        while (!unwritten.isEmpty() && isOnDisk(unwritten.getFirst().logEnd)) {
            completeNanos = unwritten.removeFirst().askedNanos;
        }
        if (isOnDisk(logEnd) || hasWaited || completeNanos >= endedNanos || askedNanos - endedNanos > longest) {
            unwritten.clear();
            completeNanos = askedNanos;
        } else if (unwritten.size() < MAX_QUESTIONS) {
            unwritten.addLast(new WalSample(askedNanos, logEnd));
        }
        return completeNanos;
    }

    private boolean isOnDisk(long place) {
        return place <= onDisk || (onDisk % PAGE == 0 && place - onDisk <= PAGE_HEADER);
    }
}
