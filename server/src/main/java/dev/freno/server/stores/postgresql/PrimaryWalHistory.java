package dev.freno.server.stores.postgresql;

import dev.freno.core.position.PrimaryPositionHistory;
import dev.freno.core.reading.MetricReading;
import dev.freno.core.reading.MetricReading.Failure;
import dev.freno.core.reading.MetricReading.Value;
import dev.freno.core.reading.ProbeFailureKind;
import dev.freno.server.net.QueryResult;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Converts a standby's replay LSN in {@code pg_stat_replication} into seconds of lag, by recording when the primary had
 * which flush LSN.
 *
 * <p>For example, the primary had flushed 0/5000 at 12:00:01, and 0/9000 at 12:00:02. At 12:00:03, a standby has replayed
 * 0/6000. The standby has every commit up to 12:00:01, so its lag is at most 2 s. The history starts again if the system
 * identifier or the timeline changes, as after a promotion, because the earlier LSNs are then not comparable.
 *
 * <p>Not thread-safe.
 */
final class PrimaryWalHistory {
    /**
     * Reads the primary's identity and WAL positions, and the {@code application_name} that it had while it was a
     * standby.
     */
    static final String POSITION = """
            select system_identifier, substr(pg_walfile_name(pg_current_wal_lsn()), 1, 8), pg_current_wal_flush_lsn() - '0/0',
              coalesce(
                case when pg_has_role('pg_read_all_settings', 'usage')
                  then substring(current_setting('primary_conninfo') from 'application_name=''?([^ ''&]+)') end,
                current_setting('cluster_name')),
              host(inet_server_addr()),
              pg_current_wal_insert_lsn() - '0/0', pg_current_snapshot(),
              extract(epoch from current_setting('wal_writer_delay')::interval) * 1000000000
            from pg_control_system()
            """;

    /** The largest expected size of a WAL record. */
    private static final long RECORD_BYTES = 4 * WalFlushTracker.WAL_PAGE_BYTES;

    private static final double NANOS_PER_SECOND = 1e9;

    private PrimaryPositionHistory clock = new PrimaryPositionHistory();
    private WalFlushTracker commits = new WalFlushTracker();
    private String systemIdAndTimeline = "";
    /** The primary's latest flush position that was at the end of a WAL record rather than at a page boundary. */
    private long recordEnd;

    void inheritStateFrom(PrimaryWalHistory before) {
        // Copy the recorded WAL positions of the primary instead of sharing them, because the old store instance
        // keeps updating them until the configuration reload has finished.
        clock = before.clock.copy();
        systemIdAndTimeline = before.systemIdAndTimeline;
        recordEnd = before.recordEnd;
    }

    String systemIdAndTimeline() {
        return systemIdAndTimeline;
    }

    static String timelineOf(QueryResult position) {
        return position.firstRowText(0) + "/" + position.firstRowText(1);
    }

    /** Records the primary's WAL position, and returns its flush LSN. */
    long recordPrimaryPosition(QueryResult position, long askedNanos) {
        @Nullable Object[] primary = position.rows().getFirst();
        if (!timelineOf(position).equals(systemIdAndTimeline)) {
            clock = new PrimaryPositionHistory();
            commits = new WalFlushTracker();
            systemIdAndTimeline = timelineOf(position);
            recordEnd = 0;
        }
        long written = parseLong(primary[2]);
        recordEnd = written % WalFlushTracker.WAL_PAGE_BYTES == 0 ? recordEnd : written;
        long completeNanos = commits.commitsFlushedUntilNanos(
                String.valueOf(primary[6]),
                written,
                parseLong(primary[5]),
                (long) Double.parseDouble(String.valueOf(primary[7])),
                askedNanos);
        clock.recordPosition(walPosition(written), askedNanos, completeNanos);
        return written;
    }

    /**
     * Returns a standby's effective replay LSN. While nothing commits, the primary flushes whole WAL pages, so the last
     * WAL record is incomplete and cannot be replayed. A standby that lacks only that record counts as caught up. If
     * replay hangs at exactly that record, freno notices at the next commit.
     */
    long effectiveReplayLsn(long replayed, long received, long written) {
        boolean hasAll = written % WalFlushTracker.WAL_PAGE_BYTES == 0
                && replayed >= recordEnd
                && received >= written
                && written - replayed < RECORD_BYTES;
        return hasAll ? Math.max(replayed, written) : replayed;
    }

    /**
     * Returns a standby's lag in seconds. Returns a failure if the standby has not reached the oldest LSN that freno
     * has sampled on the primary, because the lag then has no upper bound.
     */
    MetricReading computeLag(long replayedLsn, long askedNanos) {
        OptionalLong completeNanos = clock.replicaCaughtUpToNanos(walPosition(replayedLsn));
        return completeNanos.isPresent()
                ? new Value(Math.max(0, (askedNanos - completeNanos.getAsLong()) / NANOS_PER_SECOND), askedNanos)
                : new Failure(
                        ProbeFailureKind.NOT_CAUGHT_UP,
                        "it still lacks what the primary had written when freno first asked, "
                                + WalConsumerMonitor.formatSeconds(
                                        (askedNanos - clock.oldestSampleNanos()) / NANOS_PER_SECOND)
                                + " ago",
                        askedNanos);
    }

    private static WalPosition walPosition(long bytes) {
        return new WalPosition("", 0, bytes);
    }

    private static long parseLong(@Nullable Object cell) {
        return Long.parseLong(String.valueOf(cell));
    }
}
