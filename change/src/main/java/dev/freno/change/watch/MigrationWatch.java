package dev.freno.change.watch;

import dev.freno.change.session.JobSessions;
import dev.freno.change.session.OpenTransaction;
import dev.freno.change.sql.SqlFailure;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Cancels a long transaction of freno when a migration waits for one of its tables. Even a {@code SELECT} keeps its table
 * locked until its transaction ends. An {@code ALTER TABLE} would wait for that lock, and all the application's reads would
 * wait behind the {@code ALTER TABLE}.
 *
 * <p>Behind a pooler, those reads soon take all backends. So the side connection reserves a backend between two ticks.
 * Unless a migration waits, each tick releases that backend once, so that the other clients of a small pool get their turn.
 */
final class MigrationWatch {
    /** A transaction is watched from this age on. */
    private static final Duration LONG_TRANSACTION = Duration.ofMillis(250);

    private static final Duration PAUSE_AFTER_FAILURE = Duration.ofSeconds(1);

    /** The user is warned after this many failures in a row. A single one is normal during a failover. */
    private static final int FAILURES_BEFORE_WARNING = 3;

    private final JobSessions sessions;
    private final Duration chunkGrace;
    private final LongSupplier clock;
    private final Consumer<String> warnings;
    private final GiveWayPolicy policy = new GiveWayPolicy();

    /** Since when another session has been waiting for each transaction. The key is the start of the transaction. */
    private final Map<Long, Long> blockingSinceNanos = new HashMap<>();

    private boolean mustKeepBackend;
    private long committedChunks;
    private int failures;
    private long failedNanos;

    MigrationWatch(JobSessions sessions, Duration chunkGrace, LongSupplier clock, Consumer<String> warnings) {
        this.sessions = sessions;
        this.chunkGrace = chunkGrace;
        this.clock = clock;
        this.warnings = warnings;
    }

    void giveWayIfDue(SideConnection side, long nowNanos) throws SQLException {
        mustKeepBackend = false;
        List<OpenTransaction> watched = findLongTransactions(nowNanos);
        boolean isPausing = failures > 0 && nowNanos - failedNanos < PAUSE_AFTER_FAILURE.toNanos();
        if (!watched.isEmpty() && !isPausing) {
            try {
                poll(side.reserveBackend(SideConnection.NETWORK_TIMEOUT), watched);
                failures = 0;
            } catch (SQLException failed) {
                recordFailure(failed);
                throw failed;
            }
        }
        if (!mustKeepBackend) {
            side.releaseBackend();
        }
    }

    /** Whether a migration waits behind a pooler, so that the side connection might not get its backend back. */
    boolean mustKeepBackend() {
        return mustKeepBackend;
    }

    void reserveBackendIfPooled(SideConnection side, long nowNanos) throws SQLException {
        if (side.isOpen() && isAnyPooled(findLongTransactions(nowNanos))) {
            side.reserveBackend(SideConnection.NETWORK_TIMEOUT);
        }
    }

    private static boolean isAnyPooled(List<OpenTransaction> transactions) {
        return transactions.stream()
                .anyMatch(transaction -> transaction.session().isBehindPooler());
    }

    private List<OpenTransaction> findLongTransactions(long nowNanos) {
        return sessions.findOpenTransactions().stream()
                .filter(transaction -> transaction.isOlderThan(LONG_TRANSACTION, nowNanos)
                        && transaction.session().canBeCancelled())
                .toList();
    }

    private void poll(Connection side, List<OpenTransaction> watched) throws SQLException {
        List<OpenTransaction> blocking = sessions.kind().findBlockersOfMigrations(side, watched);
        // On MySQL, that search has taken a second if a migration waits.
        long nowNanos = clock.getAsLong();
        if (committedChunks != sessions.countCommittedChunks()) {
            committedChunks = sessions.countCommittedChunks();
            policy.recordProgress();
        }
        blockingSinceNanos
                .keySet()
                .retainAll(blocking.stream().map(OpenTransaction::beganNanos).toList());
        for (OpenTransaction transaction : blocking) {
            long waitedNanos =
                    nowNanos - blockingSinceNanos.computeIfAbsent(transaction.beganNanos(), began -> nowNanos);
            boolean isYoungChunk = transaction.isChunk() && !transaction.isOlderThan(chunkGrace, nowNanos);
            if (!isYoungChunk && waitedNanos >= policy.allowedWait().toNanos()) {
                // A job that waits for a long migration itself must not use up its rounds.
                boolean isWaiting = transaction.session().waitsForMigration(side);
                transaction
                        .session()
                        .giveWay(transaction, side, () -> isWaiting || policy.recordCancellation(nowNanos));
            }
        }
        mustKeepBackend = isAnyPooled(blocking);
    }

    private void recordFailure(SQLException failed) {
        failedNanos = clock.getAsLong();
        if (++failures == FAILURES_BEFORE_WARNING) {
            warnings.accept(
                    "Warning: a migration could wait behind freno's queries, because the connection that watches and"
                            + " cancels them has failed: "
                            + SqlFailure.of(failed).message());
        }
    }
}
