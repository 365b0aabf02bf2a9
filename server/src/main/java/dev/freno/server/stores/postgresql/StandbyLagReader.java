package dev.freno.server.stores.postgresql;

import dev.freno.core.position.PrimaryPositionHistory;
import dev.freno.core.reading.MetricReading;
import dev.freno.core.reading.MetricReading.Failure;
import dev.freno.core.reading.MetricReading.Value;
import dev.freno.core.reading.ProbeFailureKind;
import dev.freno.core.reading.ReadingExplanation;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.time.TimeSource;
import dev.freno.server.net.QueryResult;
import dev.freno.server.net.SqlConnection;
import dev.freno.server.stores.probe.DatabaseSession.StandbyOrSlotReading;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Measures the lag of standbys from {@code pg_stat_replication} on their primary, so that freno need not log in to
 * them. It remembers standbys that have disconnected, because the view no longer lists them.
 *
 * <p>Thread-safe, because another server's thread uses it after a failover.
 */
final class StandbyLagReader {
    /** For how long a disconnected standby blocks jobs. */
    enum DisconnectPolicy {
        /**
         * A disconnected standby blocks jobs for ten minutes ({@link #DISCONNECT_GRACE}), and after that only appears in
         * reports.
         */
        HOLDS_FOR_A_WHILE,
        HOLDS_UNTIL_SKIPPED
    }

    /** For how long a disconnected standby blocks jobs by default: long enough for a restart of its machine. */
    static final Duration DISCONNECT_GRACE = Duration.ofMinutes(10);

    /** For how long a disconnected standby stays in reports, although it no longer blocks jobs. */
    private static final Duration DISCONNECT_RETENTION = Duration.ofDays(1);

    /**
     * Reads the physical standbys. Logical consumers are excluded because they have a database, and tools such as
     * {@code pg_receivewal} because they have no {@code replay_lsn}.
     */
    private static final String STANDBYS = """
            select application_name, host(client_addr),
              replay_lsn - '0/0', state is null, flush_lsn - '0/0', pid, reply_time
            from pg_stat_replication
            where (state is null or replay_lsn is not null)
              and pid in (select pid from pg_stat_activity where datid is null)
            """;

    /**
     * Reads the primary's identity and WAL positions, and the {@code application_name} that it had while it was a
     * standby.
     */
    private static final String POSITION = """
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

    /** Matches an {@code application_name} that is valid as a part of a host name. */
    private static final Pattern VALID_NAME = Pattern.compile("[A-Za-z0-9_]([A-Za-z0-9._-]*[A-Za-z0-9_])?");

    /** Matches the default {@code application_name} of a standby, which does not identify it. */
    private static final Pattern DEFAULT_NAME = Pattern.compile("walreceiver|");

    private final TimeSource moments;
    private PrimaryPositionHistory clock = new PrimaryPositionHistory();
    private WalFlushTracker commits = new WalFlushTracker();
    private final WalSenderTracker senders = new WalSenderTracker();
    private String systemIdAndTimeline = "";
    /** The primary's latest flush position that was at the end of a WAL record rather than at a page boundary. */
    private long recordEnd;
    /** When each standby was last seen connected to the primary. */
    private final Map<InstanceKey, Long> connectedNanos = new HashMap<>();

    StandbyLagReader(TimeSource moments) {
        this.moments = moments;
    }

    synchronized void inheritStateFrom(StandbyLagReader before) {
        synchronized (before) {
            connectedNanos.putAll(before.connectedNanos);
            senders.inheritStateFrom(before.senders);
            // Copy the recorded WAL positions of the primary instead of sharing them, because the old store instance
            // keeps updating them until the configuration reload has finished.
            clock = before.clock.copy();
            systemIdAndTimeline = before.systemIdAndTimeline;
            recordEnd = before.recordEnd;
        }
    }

    /** Reads the lag of each standby in seconds from the primary. */
    Map<InstanceKey, StandbyOrSlotReading> queryLags(
            SqlConnection primary, long askedNanos, DisconnectPolicy disconnectPolicy) throws SQLException {
        // Read the primary's position first, so that a standby that has caught up is at or past that position.
        QueryResult position = primary.query(POSITION);
        return computeLags(position, primary.query(STANDBYS), askedNanos, disconnectPolicy);
    }

    synchronized Map<InstanceKey, StandbyOrSlotReading> computeLags(
            QueryResult position, QueryResult standbys, long askedNanos, DisconnectPolicy disconnectPolicy) {
        @Nullable Object[] primary = position.rows().getFirst();
        String latest = primary[0] + "/" + primary[1];
        if (!latest.equals(systemIdAndTimeline)) {
            clock = new PrimaryPositionHistory();
            commits = new WalFlushTracker();
            systemIdAndTimeline = latest;
            recordEnd = 0;
            decrementExpectedStandbyCount(
                    standbyName(primary[3], primary[4])); // a newly promoted primary is no longer expected as a standby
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
        Map<InstanceKey, StandbyOrSlotReading> lags = new HashMap<>();
        List<WalSenderTracker.WalSender> connected = new ArrayList<>();
        for (@Nullable Object[] standby : standbys.rows()) {
            if ("t".equals(standby[3])) {
                String why = "the account may not see how far the standbys are behind: GRANT pg_monitor to it";
                return Map.of(
                        new InstanceKey("standbys", InstanceKey.NO_PORT),
                        new StandbyOrSlotReading(new Failure(ProbeFailureKind.AUTH, why, askedNanos), false));
            }
            InstanceKey name = standbyName(standby[0], standby[1]);
            connected.add(new WalSenderTracker.WalSender(name, String.valueOf(standby[5]), String.valueOf(standby[6])));
            MetricReading lag = computeLag(
                    walPosition(effectiveReplayLsn(parseLong(standby[2]), parseLong(standby[4]), written)), askedNanos);
            // If several standbys have the same name, the worst lag counts.
            lags.merge(
                    name,
                    new StandbyOrSlotReading(lag, false),
                    (one, other) -> lagSeconds(one) > lagSeconds(other) ? one : other);
        }
        Set<InstanceKey> present = new HashSet<>();
        senders.countStandbys(connected, askedNanos)
                .forEach((name, count) -> LongStream.rangeClosed(1, count)
                        .forEach(number -> present.add(disambiguateStandbyName(name, number))));
        present.forEach(name -> connectedNanos.put(name, askedNanos));
        if (disconnectPolicy == DisconnectPolicy.HOLDS_FOR_A_WHILE) {
            connectedNanos.values().removeIf(last -> askedNanos - last > DISCONNECT_RETENTION.toNanos());
        }
        connectedNanos.forEach((name, lastNanos) -> {
            if (!present.contains(name)) {
                lags.put(name, disconnectedStandbyReading(lastNanos, askedNanos, disconnectPolicy));
            }
        });
        return lags;
    }

    /**
     * Numbers the standbys that share a name, so that a missing one can be reported: {@code standby.db},
     * {@code standby.db.no2}.
     */
    private static InstanceKey disambiguateStandbyName(InstanceKey name, long number) {
        return number == 1 ? name : new InstanceKey(name.host() + ".no" + number, InstanceKey.NO_PORT);
    }

    /** Reduces by one the number of standbys with this name that are expected in {@code pg_stat_replication}. */
    private void decrementExpectedStandbyCount(InstanceKey name) {
        long last = 1;
        while (connectedNanos.containsKey(disambiguateStandbyName(name, last + 1))) {
            last++;
        }
        connectedNanos.remove(disambiguateStandbyName(name, last));
    }

    /**
     * Names a standby by its {@code application_name}, which defaults to {@code cluster_name}. If that is generic, like
     * Debian's {@code 17/main}, the client address is used.
     */
    static InstanceKey standbyName(@Nullable Object application, @Nullable Object address) {
        String applicationName = String.valueOf(application);
        String name = DEFAULT_NAME.matcher(applicationName).matches()
                        || !VALID_NAME.matcher(applicationName).matches()
                ? (address == null ? "local" : String.valueOf(address).replace(':', '-'))
                : applicationName;
        return new InstanceKey("standby." + name.replaceFirst("-+$", ""), InstanceKey.NO_PORT);
    }

    private static double lagSeconds(StandbyOrSlotReading standby) {
        return standby.reading() instanceof Value value ? value.value() : Double.POSITIVE_INFINITY;
    }

    /**
     * Returns a standby's effective replay LSN. While nothing commits, the primary flushes whole WAL pages, so the last
     * WAL record is incomplete and cannot be replayed. A standby that lacks only that record counts as caught up. If
     * replay hangs at exactly that record, freno notices at the next commit.
     */
    private long effectiveReplayLsn(long replayed, long received, long written) {
        boolean hasAll = written % WalFlushTracker.WAL_PAGE_BYTES == 0
                && replayed >= recordEnd
                && received >= written
                && written - replayed < RECORD_BYTES;
        return hasAll ? Math.max(replayed, written) : replayed;
    }

    private static long parseLong(@Nullable Object cell) {
        return Long.parseLong(String.valueOf(cell));
    }

    private static WalPosition walPosition(long bytes) {
        return new WalPosition("", 0, bytes);
    }

    /**
     * Returns a standby's lag in seconds. Returns a failure if the standby has not reached the oldest LSN that freno
     * has sampled on the primary, because the lag then has no upper bound.
     */
    private MetricReading computeLag(WalPosition replayed, long askedNanos) {
        OptionalLong completeNanos = clock.replicaCaughtUpToNanos(replayed);
        return completeNanos.isPresent()
                ? new Value(Math.max(0, (askedNanos - completeNanos.getAsLong()) / NANOS_PER_SECOND), askedNanos)
                : new Failure(
                        ProbeFailureKind.NOT_CAUGHT_UP,
                        "it still lacks what the primary had written when freno first asked, "
                                + WalConsumerMonitor.formatDuration(
                                        (askedNanos - clock.oldestSampleNanos()) / NANOS_PER_SECOND)
                                + " ago",
                        askedNanos);
    }

    private StandbyOrSlotReading disconnectedStandbyReading(
            long lastNanos, long askedNanos, DisconnectPolicy disconnectPolicy) {
        double seconds = (askedNanos - lastNanos) / NANOS_PER_SECOND;
        String since = "has not been connected to the primary for " + WalConsumerMonitor.formatDuration(seconds);
        if (disconnectPolicy == DisconnectPolicy.HOLDS_UNTIL_SKIPPED) {
            String why = since + ", and holds jobs until it is back or skipped";
            return new StandbyOrSlotReading(new Failure(ProbeFailureKind.REPLICATION_BROKEN, why, askedNanos), false);
        }
        if (seconds >= DISCONNECT_GRACE.toSeconds()) {
            return new StandbyOrSlotReading(
                    new Value(seconds, askedNanos, false, ReadingExplanation.of(since + ": its readers see old rows")),
                    true);
        }
        String why = since + ", and can hold jobs until "
                + WalConsumerMonitor.formatFutureTimeUtc(DISCONNECT_GRACE.toSeconds() - seconds, moments);
        return new StandbyOrSlotReading(new Failure(ProbeFailureKind.REPLICATION_BROKEN, why, askedNanos), false);
    }
}
