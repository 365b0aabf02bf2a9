package dev.freno.server.stores.mysql;

import dev.freno.core.reading.Note;
import dev.freno.core.reading.Reading;
import dev.freno.core.reading.Reading.Value;
import dev.freno.server.net.MySqlConnection;
import dev.freno.server.net.MySqlFailure;
import dev.freno.server.net.Table;
import dev.freno.server.stores.mysql.MetricQuery.Heartbeat;
import dev.freno.server.stores.probe.AnswerReader;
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
 * Tells how far behind a server is by the rows of a heartbeat table, into which each writer puts the time.
 *
 * <p>A row that the server wrote itself proves nothing, unless the server follows nobody. Of several writers that took
 * turns, as in a failover, the last one counts. Where they write side by side, nobody but the operator knows whose row
 * is the right one, and the oldest counts. The clock of a writer may be ahead: a heartbeat out of the future proves by
 * how much at least.
 *
 * <p>For one server, over all its connections. Thread-safe.
 */
final class HeartbeatWatch {
    /** More writers than this no table has. One that keeps old rows has the newest of each writer among these. */
    private static final int MAX_ROWS = 16;

    /** By way of the zone's rules, so that the hour that is left out in spring is no lag. */
    private static final String LOCAL = "unix_timestamp(now(6)) - nullif(unix_timestamp(ts), 0)";

    /** Without any zone's rules, which know hours that do not exist. */
    private static final String UTC = "timestampdiff(microsecond, ts, utc_timestamp(6)) * 0.000001";

    /** A row this old that was never seen to change belongs to a writer that is gone, if there is another one. */
    private static final double GONE_SECONDS = 600;

    /** For how long at least a clock is taken to be ahead after the last proof of it. */
    private static final long AHEAD_NANOS = Duration.ofMinutes(5).toNanos();

    /** Clocks do not differ by more: it is an hour that comes twice, or there is no clock to speak of. */
    private static final double MOST_AHEAD_SECONDS = 60;

    // From these on it is told: a clock that is ahead, what holds the server up, and a row that stands still.
    private static final double AHEAD_SECONDS = 0.1;
    private static final double BEHIND_SECONDS = 1;
    private static final double SILENT_SECONDS = 10;

    private static final double NANOS = 1e9;
    private static final int SECONDS_A_DAY = 86_400;

    private final Heartbeat heartbeat;
    private final Collection<HeartbeatWatch> all;
    private final Map<String, Writer> writers = new HashMap<>();
    /** The time of the newest row, as the server shows it. */
    private volatile String newest = "";
    /** The server's number as a writer while it gets what another one writes; else empty. */
    private volatile String replica = "";

    private boolean namesWriters = true;
    private long round;

    /** The replication status of the server; null where the account may not see it. */
    @FunctionalInterface
    interface Status {
        @Nullable ReplicationStatus ask() throws SQLException;
    }

    /** @param all those of the store's servers, this one among them; others may come and go */
    HeartbeatWatch(Heartbeat heartbeat, Collection<HeartbeatWatch> all) {
        this.heartbeat = heartbeat;
        this.all = all;
    }

    /** Asks the server how old its heartbeats are. */
    synchronized Reading ask(MySqlConnection connection, Status status, long atNanos) throws SQLException {
        String from = " from " + heartbeat.table().quoted();
        String age = heartbeat.utc() ? UTC : LOCAL;
        if (namesWriters) {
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
                namesWriters = false;
            }
        }
        return AnswerReader.onlyNumber(connection.query("select " + age + from + " order by ts desc limit 1"), atNanos);
    }

    /**
     * The age of the heartbeat that counts.
     *
     * @param rows for each the writer, whether that is the server itself, the time, and its age in seconds, the newest
     *     first
     */
    synchronized Reading read(Table rows, Status status, long atNanos) throws SQLException {
        round++;
        List<Writer> present = new ArrayList<>();
        for (@Nullable Object[] row : rows.rows()) {
            if (row[3] == null) {
                return AnswerReader.unusable("the time of a heartbeat is NULL or none", atNanos);
            }
            Writer writer = writers.computeIfAbsent(String.valueOf(row[0]), Writer::new);
            if (!present.contains(writer)) {
                writer.read(row, writers.values(), round, atNanos);
                present.add(writer);
            }
        }
        writers.values().retainAll(present);
        if (present.isEmpty()) {
            return AnswerReader.unusable(
                    heartbeat.writer() == null ? "no row" : "no row of server " + heartbeat.writer(), atNanos);
        }

        newest = present.getFirst().time;

        // Whoever follows nobody has no other rows than those that were written here, or are left from before.
        ReplicationStatus replication = present.stream().anyMatch(writer -> writer.isOwn) ? status.ask() : null;
        boolean isPrimary = replication != null && replication.isEmpty();
        replica = replication == null || !replication.receives()
                ? ""
                : present.stream()
                        .filter(writer -> writer.isOwn)
                        .map(writer -> writer.id)
                        .findFirst()
                        .orElse("");
        List<Writer> counted = new ArrayList<>(present);
        if (isPrimary) {
            counted.retainAll(List.of(present.getFirst()));
        } else {
            counted.removeIf(writer -> writer.isOwn && replication != null);
            // One that replicates has taken over from nobody: in a chain its row goes on where that of the primary is
            // held up.
            List<Writer> leaders = counted.stream()
                    .filter(writer -> all.stream().noneMatch(other -> other.replica.equals(writer.id)))
                    .toList();
            counted.removeIf(writer -> leaders.stream().anyMatch(writer::isFollowedBy));
        }
        if (counted.isEmpty()) {
            return AnswerReader.unusable("there is no heartbeat but those that it writes itself", atNanos);
        }

        Writer worst = counted.stream()
                .max(Comparator.comparingDouble(Writer::seconds))
                .orElseThrow();
        double future =
                -counted.stream().mapToDouble(writer -> writer.age).min().orElseThrow();
        if (future > MOST_AHEAD_SECONDS) {
            return AnswerReader.unusable(
                    "its newest heartbeat is " + Math.round(future) + " s in the future: "
                            + (heartbeat.utc()
                                    ? "are its times in UTC?"
                                    : "local times do that when an hour comes twice; use heartbeat-utc"),
                    atNanos);
        }
        List<Note> notes = new ArrayList<>();
        if (worst.seconds() >= BEHIND_SECONDS) {
            notes.addAll(reasons(worst, isPrimary, replication == null ? status.ask() : replication, atNanos));
        }
        if (counted.size() > 1) {
            notes.add(Note.of("the servers "
                    + counted.stream().map(writer -> writer.id).sorted().collect(Collectors.joining(" and "))
                    + " write heartbeats side by side, and the oldest counts; " + heartbeat.text()
                    + "@SERVER_ID chooses one"));
        }
        if (worst.ahead() >= AHEAD_SECONDS) {
            notes.add(Note.of(String.format(Locale.ROOT, "the heartbeat's clock is %.1f s ahead", worst.ahead())));
        }
        return new Value(Math.max(0, worst.seconds()), atNanos, false, Note.all(notes.toArray(Note[]::new)));
    }

    private List<Note> reasons(Writer worst, boolean isPrimary, @Nullable ReplicationStatus replication, long atNanos) {
        Note known = replication == null ? null : replication.note();
        if (known != null) {
            return List.of(known);
        }
        if ((atNanos - worst.changedNanos) / NANOS < SILENT_SECONDS) {
            return List.of();
        }
        long seconds = Math.round(worst.age);
        String silent = "its newest heartbeat has not changed for "
                + (seconds < 2 * SECONDS_A_DAY ? seconds + " s" : seconds / SECONDS_A_DAY + " days");
        String filters = replication == null ? "" : replication.filters();
        if (!isPrimary && !filters.isEmpty()) {
            return List.of(Note.of(silent + ", and the server does not replicate everything: " + filters));
        }
        boolean isNewest = all.stream().allMatch(other -> other.newest.compareTo(newest) <= 0);
        return List.of(Note.of(silent + (isNewest ? ", and no host has a newer one: does its writer run?" : "")));
    }

    /** What is known of the row of one writer. */
    private static final class Writer {
        final String id;
        boolean isOwn;
        double age;
        long changedNanos;
        private String time = "";
        /** The rounds in which it began to write, and wrote last; before the first one if that was not seen. */
        private long beganRound;

        private long changedRound;
        /** How far its clock was seen to be ahead at most in the present period, and in the one before. */
        private double ahead;

        private double aheadBefore;
        private long periodNanos;

        Writer(String id) {
            this.id = id;
        }

        void read(@Nullable Object[] row, Collection<Writer> all, long round, long atNanos) {
            isOwn = "1".equals(String.valueOf(row[1]));
            String latest = String.valueOf(row[2]);
            if (time.isEmpty()) {
                boolean mayBeOld = round == 1;
                beganRound = mayBeOld ? -1 : round;
                changedRound = mayBeOld ? 0 : round;
                changedNanos = atNanos;
            } else if (!latest.equals(time)) {
                boolean wasSilent = (atNanos - changedNanos) / NANOS >= SILENT_SECONDS;
                if (wasSilent && (changedRound == 0 || all.stream().anyMatch(this::isFollowedBy))) {
                    beganRound = round;
                }
                changedRound = round;
                changedNanos = atNanos;
            }
            time = latest;
            age = Double.parseDouble(String.valueOf(row[3]));
            if (atNanos - periodNanos >= AHEAD_NANOS) {
                aheadBefore = atNanos - periodNanos < 2 * AHEAD_NANOS ? ahead : 0;
                ahead = 0;
                periodNanos = atNanos;
            }
            ahead = Math.max(ahead, -age);
        }

        double ahead() {
            return Math.max(ahead, aheadBefore);
        }

        double seconds() {
            return age + ahead();
        }

        /** Whether the other one began when this one had ended, or goes on where this one was never seen to write. */
        boolean isFollowedBy(Writer other) {
            return (other.beganRound >= changedRound && other.changedRound > changedRound)
                    || (changedRound == 0 && age >= GONE_SECONDS && other.age < GONE_SECONDS);
        }
    }
}
