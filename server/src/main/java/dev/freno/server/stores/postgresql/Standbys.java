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
 * <p>Thread-safe: after a failover another server is asked.
 */
final class Standbys {
    /** For how long a standby that has disconnected holds jobs. */
    enum Lost {
        /** For {@link #PATIENCE}. After that, the standby is only reported. */
        HOLDS_FOR_A_WHILE,
        HOLDS_UNTIL_SKIPPED
    }

    /** Long enough for a restart of a standby or its machine. */
    static final Duration PATIENCE = Duration.ofMinutes(10);

    /** For how long a standby that no longer holds jobs is reported. */
    private static final Duration MEMORY = Duration.ofDays(1);

    /**
     * Consumers of logical replication are connected to a database, and programs that only copy the log replay nothing.
     */
    private static final String STANDBYS = """
            select application_name, host(client_addr),
              replay_lsn - '0/0', state is null, flush_lsn - '0/0', pid, reply_time
            from pg_stat_replication
            where (state is null or replay_lsn is not null)
              and pid in (select pid from pg_stat_activity where datid is null)
            """;

    /** The name is the one that the server had while it was a standby. */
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

    /** The most that a record is expected to take in the log. */
    private static final long RECORD_BYTES = 4 * CommitsOnDisk.PAGE;

    private static final double NANOS = 1e9;

    /** A name that somebody has chosen, and that can be a part of a host's name. */
    private static final Pattern OWN_NAME = Pattern.compile("[A-Za-z0-9_]([A-Za-z0-9._-]*[A-Za-z0-9_])?");

    /** That of a standby for which nobody has chosen one. */
    private static final Pattern USUAL_NAME = Pattern.compile("walreceiver|");

    private final Moments moments;
    private PositionClock clock = new PositionClock();
    private CommitsOnDisk commits = new CommitsOnDisk();
    private final WalSenders senders = new WalSenders();
    private String history = "";
    /** The newest place where the log on disk ended with a record. */
    private long recordEnd;
    /** When the standbys were last connected. */
    private final Map<InstanceKey, Long> connectedNanos = new HashMap<>();

    Standbys(Moments moments) {
        this.moments = moments;
    }

    synchronized void succeed(Standbys before) {
        synchronized (before) {
            connectedNanos.putAll(before.connectedNanos);
            senders.succeed(before.senders);
            // The store before the reload goes on until this one has been read.
            clock = before.clock.copy();
            history = before.history;
            recordEnd = before.recordEnd;
        }
    }

    /** The lag of each standby in seconds. */
    Map<InstanceKey, Follower> ask(SqlConnection primary, long askedNanos, Lost lost) throws SQLException {
        // In this order: a standby cannot have replayed what the primary has not written.
        Table position = primary.query(POSITION);
        return read(position, primary.query(STANDBYS), askedNanos, lost);
    }

    synchronized Map<InstanceKey, Follower> read(Table position, Table standbys, long askedNanos, Lost lost) {
        @Nullable Object[] primary = position.rows().getFirst();
        String latest = primary[0] + "/" + primary[1];
        if (!latest.equals(history)) {
            clock = new PositionClock();
            commits = new CommitsOnDisk();
            history = latest;
            recordEnd = 0;
            forgetOne(name(primary[3], primary[4])); // the primary may have been a standby until now
        }
        long written = number(primary[2]);
        recordEnd = written % CommitsOnDisk.PAGE == 0 ? recordEnd : written;
        long completeNanos = commits.completeUntilNanos(
                String.valueOf(primary[6]),
                written,
                number(primary[5]),
                (long) Double.parseDouble(String.valueOf(primary[7])),
                askedNanos);
        clock.add(place(written), askedNanos, completeNanos);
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
            Reading lag = lag(place(applied(number(standby[2]), number(standby[4]), written)), askedNanos);
            // Several can have one name.
            lags.merge(name, new Follower(lag, false), (one, other) -> seconds(one) > seconds(other) ? one : other);
        }
        Set<InstanceKey> present = new HashSet<>();
        senders.countStandbys(connected, askedNanos)
                .forEach((name, count) ->
                        LongStream.rangeClosed(1, count).forEach(number -> present.add(numbered(name, number))));
        present.forEach(name -> connectedNanos.put(name, askedNanos));
        if (lost == Lost.HOLDS_FOR_A_WHILE) {
            connectedNanos.values().removeIf(last -> askedNanos - last > MEMORY.toNanos());
        }
        connectedNanos.forEach((name, lastNanos) -> {
            if (!present.contains(name)) {
                lags.put(name, disconnected(lastNanos, askedNanos, lost));
            }
        });
        return lags;
    }

    /** Tells standbys of one name apart when one is missing: {@code standby.db}, {@code standby.db.no2}, and so on. */
    private static InstanceKey numbered(InstanceKey name, long number) {
        return number == 1 ? name : new InstanceKey(name.host() + ".no" + number, InstanceKey.NO_PORT);
    }

    /** Expects one standby less under this name. */
    private void forgetOne(InstanceKey name) {
        long last = 1;
        while (connectedNanos.containsKey(numbered(name, last + 1))) {
            last++;
        }
        connectedNanos.remove(numbered(name, last));
    }

    /**
     * By its application, which is its {@code cluster_name} if that is set. Debian calls all of them alike, such as
     * {@code 17/main}: those have their address.
     */
    static InstanceKey name(@Nullable Object application, @Nullable Object address) {
        String its = String.valueOf(application);
        String name =
                USUAL_NAME.matcher(its).matches() || !OWN_NAME.matcher(its).matches()
                        ? (address == null ? "local" : String.valueOf(address).replace(':', '-'))
                        : its;
        return new InstanceKey("standby." + name.replaceFirst("-+$", ""), InstanceKey.NO_PORT);
    }

    private static double seconds(Follower standby) {
        return standby.reading() instanceof Value value ? value.value() : Double.POSITIVE_INFINITY;
    }

    /**
     * Up to where a standby has applied the log. While nobody commits, a primary writes its log down in whole pages,
     * the last of which ends within a record, and nobody can replay that. A replay that hangs just there looks the
     * same, until the next commit. With {@code synchronous_commit = off}, the log on disk often ends with a page, too,
     * and a standby that lacks earlier records hangs.
     */
    private long applied(long replayed, long received, long written) {
        boolean hasAll = written % CommitsOnDisk.PAGE == 0
                && replayed >= recordEnd
                && received >= written
                && written - replayed < RECORD_BYTES;
        return hasAll ? Math.max(replayed, written) : replayed;
    }

    private static long number(@Nullable Object cell) {
        return Long.parseLong(String.valueOf(cell));
    }

    private static WalPosition place(long bytes) {
        return new WalPosition("", 0, bytes);
    }

    /** A standby that lacks what the primary had when it was first asked can be behind by any time. */
    private Reading lag(WalPosition replayed, long askedNanos) {
        OptionalLong completeNanos = clock.completeUntilNanos(replayed);
        return completeNanos.isPresent()
                ? new Value(Math.max(0, (askedNanos - completeNanos.getAsLong()) / NANOS), askedNanos)
                : new Failure(
                        FailureKind.NOT_CAUGHT_UP,
                        "it still lacks what the primary had written when freno first asked, "
                                + Followers.time((askedNanos - clock.oldestNanos()) / NANOS) + " ago",
                        askedNanos);
    }

    private Follower disconnected(long lastNanos, long askedNanos, Lost lost) {
        double seconds = (askedNanos - lastNanos) / NANOS;
        String since = "has not been connected to the primary for " + Followers.time(seconds);
        if (lost == Lost.HOLDS_UNTIL_SKIPPED) {
            String why = since + ", and holds jobs until it is back or skipped";
            return new Follower(new Failure(FailureKind.REPLICATION_BROKEN, why, askedNanos), false);
        }
        if (seconds >= PATIENCE.toSeconds()) {
            return new Follower(
                    new Value(seconds, askedNanos, false, Note.of(since + ": its readers see old rows")), true);
        }
        String why = since + ", and can hold jobs until " + Followers.minuteIn(PATIENCE.toSeconds() - seconds, moments);
        return new Follower(new Failure(FailureKind.REPLICATION_BROKEN, why, askedNanos), false);
    }
}
