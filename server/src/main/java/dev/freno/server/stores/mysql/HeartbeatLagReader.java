package dev.freno.server.stores.mysql;

import dev.freno.core.reading.MetricReading;
import dev.freno.core.reading.MetricReading.Value;
import dev.freno.core.reading.ReadingExplanation;
import dev.freno.server.net.MySqlConnection;
import dev.freno.server.net.MySqlFailure;
import dev.freno.server.net.QueryResult;
import dev.freno.server.stores.mysql.MetricQuery.HeartbeatQuery;
import dev.freno.server.stores.probe.QueryResultReader;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Measures one server's lag from a heartbeat table, into which each writing server puts the current time.
 *
 * <p>A row that the server wrote itself counts only if the server has no replication source. If writers succeeded each
 * other, as in a failover, the latest writer counts. If they write concurrently, the oldest heartbeat counts. A
 * heartbeat from the future shows that the writer's clock is ahead, and that offset is added to the lag.
 *
 * <p>One instance per server, kept across connections. Thread-safe.
 */
final class HeartbeatLagReader {
    /** The number of newest heartbeat rows to read, which is assumed to include the latest row of every writer. */
    private static final int MAX_ROWS = 16;

    /**
     * The SQL expression for the age of a heartbeat that is stored in local time. It applies the time zone rules, so
     * the start of daylight saving time adds no lag.
     */
    private static final String LOCAL = "unix_timestamp(now(6)) - nullif(unix_timestamp(ts), 0)";

    /**
     * The SQL expression for the age of a heartbeat that is stored in UTC. It avoids the session's time zone, which
     * skips an hour when daylight saving time starts.
     */
    private static final String UTC = "timestampdiff(microsecond, ts, utc_timestamp(6)) * 0.000001";

    /**
     * A heartbeat row that is this old, and that freno has never seen change, is ignored if another server has written
     * a newer row.
     */
    private static final double STALE_ROW_SECONDS = 600;

    /**
     * If the clock of a server that writes heartbeats was seen to be ahead, that offset is added to the lag for at
     * least this long.
     */
    private static final long CLOCK_SKEW_PERIOD_NANOS = Duration.ofMinutes(5).toNanos();

    /**
     * The largest clock skew that is accepted. A heartbeat further in the future is an error: the time zone is wrong,
     * or daylight saving time has ended.
     */
    private static final double MAX_CLOCK_SKEW_SECONDS = 60;

    // The limits above which a reading gets an explanatory note: for a heartbeat writer's clock skew, for the lag, and
    // for the time since the heartbeat last changed.
    private static final double REPORTED_SKEW_SECONDS = 0.1;
    private static final double EXPLAINED_LAG_SECONDS = 1;
    private static final double STOPPED_HEARTBEAT_SECONDS = 10;

    private static final double NANOS_PER_SECOND = 1e9;
    private static final int SECONDS_A_DAY = 86_400;

    private final HeartbeatQuery heartbeat;
    private final Collection<HeartbeatLagReader> all;
    private final Map<String, HeartbeatWriter> writers = new HashMap<>();
    /** The timestamp of the newest heartbeat row, as the server formats it. */
    private volatile String newest = "";
    /** The server's {@code server_id} if it writes heartbeats while it is also replicating; otherwise empty. */
    private volatile String relayServerId = "";

    private boolean hasServerIdColumn = true;
    private long round;

    /** Reads the server's replication status, or returns null if freno's account lacks the privilege. */
    @FunctionalInterface
    interface StatusSupplier {
        @Nullable ReplicationStatus readReplicationStatus() throws SQLException;
    }

    /** @param all a live view of the heartbeat readers of all servers of the store, including this one */
    HeartbeatLagReader(HeartbeatQuery heartbeat, Collection<HeartbeatLagReader> all) {
        this.heartbeat = heartbeat;
        this.all = all;
    }

    /** Queries the heartbeat table, and returns the server's lag. */
    synchronized MetricReading queryLag(MySqlConnection connection, StatusSupplier status, long atNanos)
            throws SQLException {
        String from = " from " + heartbeat.table().toQuotedSql();
        String age = heartbeat.utc() ? UTC : LOCAL;
        if (hasServerIdColumn) {
            String where = heartbeat.writer() == null ? "" : " where server_id = " + heartbeat.writer();
            try {
                return read(
                        connection.query("select server_id, server_id = @@server_id, ts, " + age + from + where
                                + " order by ts desc limit " + MAX_ROWS),
                        status,
                        atNanos);
            } catch (SQLException refused) {
                if (heartbeat.writer() != null || !MySqlFailure.isColumnError(refused)) {
                    throw refused;
                }
                hasServerIdColumn = false;
            }
        }
        return QueryResultReader.readSingleNumber(
                connection.query("select " + age + from + " order by ts desc limit 1"), atNanos);
    }

    /**
     * Chooses the relevant heartbeat row, and returns its age as the lag.
     *
     * @param rows newest first, with the columns: writer's id, whether the writer is this server, timestamp, age in
     *     seconds
     */
    synchronized MetricReading read(QueryResult rows, StatusSupplier status, long atNanos) throws SQLException {
        round++;
        List<HeartbeatWriter> present = new ArrayList<>();
        for (@Nullable Object[] row : rows.rows()) {
            if (row[3] == null) {
                return QueryResultReader.parseFailure("the timestamp of a heartbeat is NULL or invalid", atNanos);
            }
            HeartbeatWriter writer = writers.computeIfAbsent(String.valueOf(row[0]), HeartbeatWriter::new);
            if (!present.contains(writer)) {
                writer.recordHeartbeatRow(row, writers.values(), round, atNanos);
                present.add(writer);
            }
        }
        writers.values().retainAll(present);
        if (present.isEmpty()) {
            return QueryResultReader.parseFailure(
                    heartbeat.writer() == null ? "no row" : "no row of server " + heartbeat.writer(), atNanos);
        }

        newest = present.getFirst().time;

        // On a primary, each heartbeat row was written by this server or by a former primary, so use the newest row.
        ReplicationStatus replication =
                present.stream().anyMatch(writer -> writer.isOwn) ? status.readReplicationStatus() : null;
        boolean isPrimary = replication != null && replication.isEmpty();
        relayServerId = replication == null || !replication.isReceiverRunning()
                ? ""
                : present.stream()
                        .filter(writer -> writer.isOwn)
                        .map(writer -> writer.id)
                        .findFirst()
                        .orElse("");
        List<HeartbeatWriter> counted = new ArrayList<>(present);
        if (isPrimary) {
            counted.retainAll(List.of(present.getFirst()));
        } else {
            counted.removeIf(writer -> writer.isOwn && replication != null);
            // After a failover, ignore the heartbeat row of the former primary. A relay's heartbeat never replaces the
            // primary's, because the relay keeps writing its own row while the primary's row arrives late.
            List<HeartbeatWriter> nonRelayWriters = counted.stream()
                    .filter(writer -> all.stream().noneMatch(other -> other.relayServerId.equals(writer.id)))
                    .toList();
            counted.removeIf(writer -> nonRelayWriters.stream().anyMatch(writer::wasReplacedAsWriterBy));
        }
        if (counted.isEmpty()) {
            return QueryResultReader.parseFailure(
                    "the only heartbeats are those that this server writes itself", atNanos);
        }

        HeartbeatWriter worst = counted.stream()
                .max(Comparator.comparingDouble(HeartbeatWriter::lagSeconds))
                .orElseThrow();
        double future =
                -counted.stream().mapToDouble(writer -> writer.age).min().orElseThrow();
        if (future > MAX_CLOCK_SKEW_SECONDS) {
            return QueryResultReader.parseFailure(
                    "its newest heartbeat is " + Math.round(future) + " s in the future: "
                            + (heartbeat.utc()
                                    ? "are its times in UTC?"
                                    : "local time repeats when daylight saving time ends; use heartbeat-utc"),
                    atNanos);
        }
        List<ReadingExplanation> notes = new ArrayList<>();
        if (worst.lagSeconds() >= EXPLAINED_LAG_SECONDS) {
            notes.addAll(explainLag(
                    worst, isPrimary, replication == null ? status.readReplicationStatus() : replication, atNanos));
        }
        if (counted.size() > 1) {
            notes.add(ReadingExplanation.of("the servers "
                    + counted.stream().map(writer -> writer.id).sorted().collect(Collectors.joining(" and "))
                    + " each write a heartbeat, and the one that lags most counts; " + heartbeat.text()
                    + "@SERVER_ID chooses one"));
        }
        if (worst.clockSkewSeconds() >= REPORTED_SKEW_SECONDS) {
            notes.add(ReadingExplanation.of(
                    String.format(Locale.ROOT, "the heartbeat's clock is %.1f s ahead", worst.clockSkewSeconds())));
        }
        return new Value(
                Math.max(0, worst.lagSeconds()),
                atNanos,
                false,
                ReadingExplanation.join(notes.toArray(ReadingExplanation[]::new)));
    }

    private List<ReadingExplanation> explainLag(
            HeartbeatWriter worst, boolean isPrimary, @Nullable ReplicationStatus replication, long atNanos) {
        ReadingExplanation statusNote = replication == null ? null : replication.explainReplicationDelay();
        if (statusNote != null) {
            return List.of(statusNote);
        }
        if ((atNanos - worst.changedNanos) / NANOS_PER_SECOND < STOPPED_HEARTBEAT_SECONDS) {
            return List.of();
        }
        long seconds = Math.round(worst.age);
        String silent = "its newest heartbeat has not changed for "
                + (seconds < 2 * SECONDS_A_DAY ? seconds + " s" : seconds / SECONDS_A_DAY + " days");
        String filters = replication == null ? "" : replication.describeFilters();
        if (!isPrimary && !filters.isEmpty()) {
            return List.of(
                    ReadingExplanation.of(silent + ", and the server does not replicate everything: " + filters));
        }
        boolean isNewest = all.stream().allMatch(other -> other.newest.compareTo(newest) <= 0);
        return List.of(ReadingExplanation.of(
                silent + (isNewest ? ", and no host has a newer one: does its writer run?" : "")));
    }

    /** What freno has observed about the heartbeat row of one writing server. */
    private static final class HeartbeatWriter {
        final String id;
        boolean isOwn;
        double age;
        long changedNanos;
        private String time = "";
        /**
         * The number of the probe in which this server's heartbeat started; -1 if its row already existed in the first
         * probe.
         */
        private long beganRound;

        private long changedRound;
        /**
         * The largest amount, in seconds, by which the heartbeat writer's clock was ahead of the probed server's clock
         * in the current five-minute period.
         */
        private double clockSkew;

        private double previousClockSkew;
        private long periodNanos;

        HeartbeatWriter(String id) {
            this.id = id;
        }

        void recordHeartbeatRow(@Nullable Object[] row, Collection<HeartbeatWriter> all, long round, long atNanos) {
            isOwn = "1".equals(String.valueOf(row[1]));
            String latest = String.valueOf(row[2]);
            if (time.isEmpty()) {
                boolean mayBeOld = round == 1;
                beganRound = mayBeOld ? -1 : round;
                changedRound = mayBeOld ? 0 : round;
                changedNanos = atNanos;
            } else if (!latest.equals(time)) {
                boolean wasSilent = (atNanos - changedNanos) / NANOS_PER_SECOND >= STOPPED_HEARTBEAT_SECONDS;
                if (wasSilent && (changedRound == 0 || all.stream().anyMatch(this::wasReplacedAsWriterBy))) {
                    beganRound = round;
                }
                changedRound = round;
                changedNanos = atNanos;
            }
            time = latest;
            age = Double.parseDouble(String.valueOf(row[3]));
            if (atNanos - periodNanos >= CLOCK_SKEW_PERIOD_NANOS) {
                previousClockSkew = atNanos - periodNanos < 2 * CLOCK_SKEW_PERIOD_NANOS ? clockSkew : 0;
                clockSkew = 0;
                periodNanos = atNanos;
            }
            clockSkew = Math.max(clockSkew, -age);
        }

        double clockSkewSeconds() {
            return Math.max(clockSkew, previousClockSkew);
        }

        double lagSeconds() {
            return age + clockSkewSeconds();
        }

        /**
         * Returns whether another server has replaced this server as the writer of heartbeats, as in a failover. That
         * is the case if the other server's heartbeat started after this server's stopped. It is also the case if the
         * other server's row is recent, while this server's row is very old and was never seen to change.
         */
        boolean wasReplacedAsWriterBy(HeartbeatWriter other) {
            return (other.beganRound >= changedRound && other.changedRound > changedRound)
                    || (changedRound == 0 && age >= STALE_ROW_SECONDS && other.age < STALE_ROW_SECONDS);
        }
    }
}
