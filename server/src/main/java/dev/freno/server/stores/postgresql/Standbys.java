package dev.freno.server.stores.postgresql;

import dev.freno.core.position.PositionClock;
import dev.freno.core.reading.FailureKind;
import dev.freno.core.reading.Note;
import dev.freno.core.reading.Reading;
import dev.freno.core.reading.Reading.Failure;
import dev.freno.core.reading.Reading.Value;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.time.Moments;
import dev.freno.server.net.SqlConnection;
import dev.freno.server.net.Table;
import dev.freno.server.stores.probe.ServerSession.Follower;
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
final class Standbys {
    /** For how long a disconnected standby blocks jobs. */
    enum DisconnectPolicy {
        /**
         * A disconnected standby blocks jobs for ten minutes ({@link #PATIENCE}), and after that only appears in
         * reports.
         */
        HOLDS_FOR_A_WHILE,
        HOLDS_UNTIL_SKIPPED
    }

    /** For how long a disconnected standby blocks jobs by default: long enough for a restart of its machine. */
    static final Duration PATIENCE = Duration.ofMinutes(10);

    /** For how long a disconnected standby stays in reports, although it no longer blocks jobs. */
    private static final Duration MEMORY = Duration.ofDays(1);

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
    private static final long RECORD_BYTES = 4 * CommitsOnDisk.PAGE;

    private static final double NANOS = 1e9;

    /** Matches an {@code application_name} that is valid as a part of a host name. */
    private static final Pattern OWN_NAME = Pattern.compile("[A-Za-z0-9_]([A-Za-z0-9._-]*[A-Za-z0-9_])?");

    /** Matches the default {@code application_name} of a standby, which does not identify it. */
    private static final Pattern USUAL_NAME = Pattern.compile("walreceiver|");

    private final Moments moments;
    private PositionClock clock = new PositionClock();
    private CommitsOnDisk commits = new CommitsOnDisk();
    private final WalSenders senders = new WalSenders();
    private String history = "";
    /** The primary's latest flush position that was at the end of a WAL record rather than at a page boundary. */
    private long recordEnd;
    /** When each standby was last seen connected to the primary. */
    private final Map<InstanceKey, Long> connectedNanos = new HashMap<>();

    Standbys(Moments moments) {
        this.moments = moments;
    }

    synchronized void inheritFrom(Standbys before) {
        synchronized (before) {
            connectedNanos.putAll(before.connectedNanos);
            senders.inheritFrom(before.senders);
            // Copy the primary's timestamped positions, because the old store keeps updating its own until the reload
            // has finished.
            clock = before.clock.copy();
            history = before.history;
            recordEnd = before.recordEnd;
        }
    }

    /** Reads the lag of each standby in seconds from the primary. */
    Map<InstanceKey, Follower> ask(SqlConnection primary, long askedNanos, DisconnectPolicy lost) throws SQLException {
        // Read the primary's position first, so that a standby that has caught up is at or past that position.
        Table position = primary.query(POSITION);
        return read(position, primary.query(STANDBYS), askedNanos, lost);
    }

    synchronized Map<InstanceKey, Follower> read(
            Table position, Table standbys, long askedNanos, DisconnectPolicy lost) {
        @Nullable Object[] primary = position.rows().getFirst();
        String latest = primary[0] + "/" + primary[1];
        if (!latest.equals(history)) {
            clock = new PositionClock();
            commits = new CommitsOnDisk();
            history = latest;
            recordEnd = 0;
            forgetOneStandby(
                    name(primary[3], primary[4])); // a newly promoted primary is no longer expected as a standby
        }
        long written = number(primary[2]);
        recordEnd = written % CommitsOnDisk.PAGE == 0 ? recordEnd : written;
        long completeNanos = commits.completeUntilNanos(
                String.valueOf(primary[6]),
                written,
                number(primary[5]),
                (long) Double.parseDouble(String.valueOf(primary[7])),
                askedNanos);
        clock.add(walPosition(written), askedNanos, completeNanos);
        Map<InstanceKey, Follower> lags = new HashMap<>();
        List<WalSenders.Sender> connected = new ArrayList<>();
        for (@Nullable Object[] standby : standbys.rows()) {
            if ("t".equals(standby[3])) {
                String why = "the account may not see how far the standbys are behind: GRANT pg_monitor to it";
                return Map.of(
                        new InstanceKey("standbys", InstanceKey.NO_PORT),
                        new Follower(new Failure(FailureKind.AUTH, why, askedNanos), false));
            }
            InstanceKey name = name(standby[0], standby[1]);
            connected.add(new WalSenders.Sender(name, String.valueOf(standby[5]), String.valueOf(standby[6])));
            Reading lag =
                    lag(walPosition(effectiveReplayLsn(number(standby[2]), number(standby[4]), written)), askedNanos);
            // If several standbys have the same name, the worst lag counts.
            lags.merge(name, new Follower(lag, false), (one, other) -> seconds(one) > seconds(other) ? one : other);
        }
        Set<InstanceKey> present = new HashSet<>();
        senders.countStandbys(connected, askedNanos)
                .forEach((name, count) ->
                        LongStream.rangeClosed(1, count).forEach(number -> present.add(numberedName(name, number))));
        present.forEach(name -> connectedNanos.put(name, askedNanos));
        if (lost == DisconnectPolicy.HOLDS_FOR_A_WHILE) {
            connectedNanos.values().removeIf(last -> askedNanos - last > MEMORY.toNanos());
        }
        connectedNanos.forEach((name, lastNanos) -> {
            if (!present.contains(name)) {
                lags.put(name, disconnected(lastNanos, askedNanos, lost));
            }
        });
        return lags;
    }

    /**
     * Numbers the standbys that share a name, so that a missing one can be reported: {@code standby.db},
     * {@code standby.db.no2}.
     */
    private static InstanceKey numberedName(InstanceKey name, long number) {
        return number == 1 ? name : new InstanceKey(name.host() + ".no" + number, InstanceKey.NO_PORT);
    }

    /** Stops expecting one of the standbys with this name to be connected. */
    private void forgetOneStandby(InstanceKey name) {
        long last = 1;
        while (connectedNanos.containsKey(numberedName(name, last + 1))) {
            last++;
        }
        connectedNanos.remove(numberedName(name, last));
    }

    /**
     * Names a standby by its {@code application_name}, which defaults to {@code cluster_name}. If that is generic, like
     * Debian's {@code 17/main}, the client address is used.
     */
    static InstanceKey name(@Nullable Object application, @Nullable Object address) {
        String applicationName = String.valueOf(application);
        String name = USUAL_NAME.matcher(applicationName).matches()
                        || !OWN_NAME.matcher(applicationName).matches()
                ? (address == null ? "local" : String.valueOf(address).replace(':', '-'))
                : applicationName;
        return new InstanceKey("standby." + name.replaceFirst("-+$", ""), InstanceKey.NO_PORT);
    }

    private static double seconds(Follower standby) {
        return standby.reading() instanceof Value value ? value.value() : Double.POSITIVE_INFINITY;
    }

    /**
     * Returns a standby's effective replay LSN. While nothing commits, the primary flushes whole WAL pages, so the last
     * WAL record is incomplete and cannot be replayed. A standby that lacks only that record counts as caught up. If
     * replay hangs at exactly that record, freno notices at the next commit.
     */
    private long effectiveReplayLsn(long replayed, long received, long written) {
        boolean hasAll = written % CommitsOnDisk.PAGE == 0
                && replayed >= recordEnd
                && received >= written
                && written - replayed < RECORD_BYTES;
        return hasAll ? Math.max(replayed, written) : replayed;
    }

    private static long number(@Nullable Object cell) {
        return Long.parseLong(String.valueOf(cell));
    }

    private static WalPosition walPosition(long bytes) {
        return new WalPosition("", 0, bytes);
    }

    /**
     * Returns a standby's lag in seconds. Returns a failure if the standby has not reached the oldest LSN that freno
     * has sampled on the primary, because the lag then has no upper bound.
     */
    private Reading lag(WalPosition replayed, long askedNanos) {
        OptionalLong completeNanos = clock.completeUntilNanos(replayed);
        return completeNanos.isPresent()
                ? new Value(Math.max(0, (askedNanos - completeNanos.getAsLong()) / NANOS), askedNanos)
                : new Failure(
                        FailureKind.NOT_CAUGHT_UP,
                        "it still lacks what the primary had written when freno first asked, "
                                + WalConsumers.time((askedNanos - clock.oldestNanos()) / NANOS) + " ago",
                        askedNanos);
    }

    private Follower disconnected(long lastNanos, long askedNanos, DisconnectPolicy lost) {
        double seconds = (askedNanos - lastNanos) / NANOS;
        String since = "has not been connected to the primary for " + WalConsumers.time(seconds);
        if (lost == DisconnectPolicy.HOLDS_UNTIL_SKIPPED) {
            String why = since + ", and holds jobs until it is back or skipped";
            return new Follower(new Failure(FailureKind.REPLICATION_BROKEN, why, askedNanos), false);
        }
        if (seconds >= PATIENCE.toSeconds()) {
            return new Follower(
                    new Value(seconds, askedNanos, false, Note.of(since + ": its readers see old rows")), true);
        }
        String why =
                since + ", and can hold jobs until " + WalConsumers.minuteIn(PATIENCE.toSeconds() - seconds, moments);
        return new Follower(new Failure(FailureKind.REPLICATION_BROKEN, why, askedNanos), false);
    }
}
