package dev.freno.change.session;

import dev.freno.change.session.JobConnectionFactory.TransactionPurpose;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The time limits of a run's transactions, which protect the application. The statement timeout of chunks doubles when a
 * chunk needs more time, since it may have to read past millions of deleted rows, and shrinks again when chunks succeed.
 *
 * <p>Only the job's thread may change the timeouts.
 */
final class Timeouts {
    static final Duration SEARCH_TIMEOUT = Duration.ofHours(1);

    /**
     * The timeout for counting the matching rows. It is short, because the count only improves the progress display,
     * and its snapshot delays VACUUM and InnoDB's purge.
     */
    private static final Duration COUNT_TIMEOUT = Duration.ofMinutes(1);

    /** The server ends a transaction that is idle for this long, so that a suspended or lost job releases its locks. */
    static final Duration IDLE_TRANSACTION_TIMEOUT = Duration.ofSeconds(10);

    /** The socket timeout exceeds the statement timeout by this time, because a commit can wait for a synchronous replica. */
    private static final Duration NETWORK_TIMEOUT = Duration.ofMinutes(2);

    private static final int MOST_DOUBLINGS = 7;

    /** A statement timeout that was raised for slow chunks is halved again after this many successful chunks. */
    private static final int CHUNKS_PER_HALVING = 100;

    /**
     * The timeouts of one transaction.
     *
     * @param statement includes one wait for a lock
     * @param lock null if only the statement timeout ends a wait for a lock
     */
    record OfTransaction(Duration statement, @Nullable Duration lock) {
        Duration network() {
            return statement.plus(NETWORK_TIMEOUT);
        }
    }

    private final Duration statementTimeout;
    private final Duration lockTimeout;
    private int doublings;
    private int successfulChunks;

    Timeouts(Duration statementTimeout, Duration lockTimeout) {
        this.statementTimeout = statementTimeout;
        this.lockTimeout = lockTimeout;
    }

    OfTransaction forPurpose(TransactionPurpose purpose) {
        Duration work =
                switch (purpose) {
                    case CHANGE, CHANGE_WITHOUT_LOCK_TIMEOUT -> statementTimeout.multipliedBy(1L << doublings);
                    case SEARCH -> SEARCH_TIMEOUT;
                    case COUNT -> COUNT_TIMEOUT;
                };
        return new OfTransaction(
                work.plus(lockTimeout), purpose == TransactionPurpose.CHANGE_WITHOUT_LOCK_TIMEOUT ? null : lockTimeout);
    }

    Duration lockTimeout() {
        return lockTimeout;
    }

    void allowMoreTime() {
        doublings = Math.min(MOST_DOUBLINGS, doublings + 1);
    }

    void onChunkCommitted() {
        if (doublings > 0 && ++successfulChunks % CHUNKS_PER_HALVING == 0) {
            doublings--;
        }
    }
}
