package dev.freno.server.stores.mysql;

import dev.freno.change.sql.ProcessListRow;
import dev.freno.core.reading.KnownProblem;
import dev.freno.core.reading.ReadingExplanation;
import dev.freno.server.stores.probe.SqlSession.Query;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Detects a primary whose commits hang. If the disk of the binary log is full, MySQL and MariaDB wait for space, and go
 * on answering queries. A primary that commits anything at all, however slowly, does not count. One instance per
 * connection.
 */
final class HangingCommitDetector {
    /**
     * MySQL does not show why a commit waits, so only the duration tells a full disk from a large transaction. No other
     * commit can finish meanwhile in either case.
     */
    private static final Duration LONGEST_COMMIT = Duration.ofSeconds(10);

    private static final long FIRST_LOOK_NANOS = Duration.ofSeconds(2).toNanos();
    private static final long NOT_COMMITTING = Long.MAX_VALUE;

    private static final ReadingExplanation COMMIT_HANGS = new ReadingExplanation(
            "has a commit that hangs for over " + LONGEST_COMMIT.toSeconds() + " s, and blocks all others",
            KnownProblem.COMMITS_HANG);
    private static final ReadingExplanation DISK_FULL =
            new ReadingExplanation("has a write that hangs on a full disk", KnownProblem.COMMITS_HANG);

    private @Nullable String position;
    private long unchangedSinceNanos;
    private long committingSinceNanos = NOT_COMMITTING;
    private long nextLookNanos;
    private boolean isDiskFull;

    /**
     * Records a probe of a MySQL primary, and returns why its commits hang; null if they do not.
     *
     * @param executed the value of {@code gtid_executed}
     * @param isCommitting whether {@code gtid_owned} has a GTID of this server, which a commit gets just before it
     *     writes the binary log
     */
    @Nullable ReadingExplanation recordMySqlProbe(String executed, boolean isCommitting, long nowNanos) {
        recordPosition(executed, nowNanos);
        committingSinceNanos = isCommitting ? Math.min(committingSinceNanos, nowNanos) : NOT_COMMITTING;
        return isCommitting && nowNanos - committingSinceNanos > LONGEST_COMMIT.toNanos() ? COMMIT_HANGS : null;
    }

    /**
     * Records a probe of a MariaDB primary, and returns why its commits hang; null if they do not. A commit advances
     * {@code gtid_binlog_pos} before it hangs. So the process list is read only after that position has stood still for
     * two seconds, and then at doubling intervals.
     *
     * @param waitsForDiskSpace reads from the process list whether a write waits for disk space
     */
    @Nullable ReadingExplanation recordMariaDbProbe(String logged, Query<Boolean> waitsForDiskSpace, long nowNanos)
            throws SQLException {
        recordPosition(logged, nowNanos);
        if (nowNanos >= nextLookNanos) {
            isDiskFull = waitsForDiskSpace.run();
            nextLookNanos = nowNanos + (isDiskFull ? FIRST_LOOK_NANOS : nowNanos - unchangedSinceNanos);
        }
        return isDiskFull ? DISK_FULL : null;
    }

    /** Leaves out a {@code SELECT} whose temporary table has filled a disk, because that blocks no commit. */
    static boolean isWriteWaitingForDisk(ProcessListRow session) {
        return session.state().equals("Waiting for someone to free space")
                && !session.statement().stripLeading().toLowerCase(Locale.ROOT).startsWith("select");
    }

    private void recordPosition(String latest, long nowNanos) {
        if (!latest.equals(position)) {
            position = latest;
            unchangedSinceNanos = nowNanos;
            committingSinceNanos = NOT_COMMITTING;
            nextLookNanos = nowNanos + FIRST_LOOK_NANOS;
            isDiskFull = false;
        }
    }
}
