package dev.freno.server.stores.mysql;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.reading.MetricReading;
import dev.freno.core.reading.MetricReading.Value;
import dev.freno.core.reading.ProbeFailureKind;
import dev.freno.core.store.InstanceKey;
import dev.freno.lab.Eventually;
import dev.freno.lab.MySqlServer;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A real MySQL primary with heartbeat tables, and a second server that can become its replica. The replica is probed
 * with several metric queries, and the observed values are printed.
 */
final class MySqlPair implements AutoCloseable {
    private static final int WINDOW = 20;
    private static final String ROOT = "mysql.root";

    final MySqlServer primary;
    final MySqlServer replica;
    private final InstanceKey host;
    private final String title;
    private final Map<String, ProbedStore> stores = new TreeMap<>();
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    private boolean isHeartbeatPaused = true;

    /** Kept open between heartbeats, because a login costs far more than the two statements. */
    private @Nullable Connection heartbeatConnection;

    /**
     * Starts both servers with these {@code mysqld} options. freno's account has privileges only on the heartbeat
     * tables.
     */
    MySqlPair(String title, String... options) {
        primary = startServer(1, options);
        try {
            replica = startServer(2, options);
        } catch (RuntimeException | Error e) {
            primary.close();
            throw e;
        }
        host = ProbedStore.parseAddress(replica.address());
        allowProbeLogin(primary);
        this.title = "MySQL " + replica.queryText("select version()") + title;
        primary.execute(
                "create database meta",
                "create table meta.heartbeat (ts varchar(26) not null, server_id int unsigned not null primary key)",
                "create table meta.heartbeat_utc (ts datetime(6) not null, server_id int unsigned not null primary key)",
                "grant select on meta.* to freno@'%'");
        var _ = timer.scheduleWithFixedDelay(this::writeHeartbeatUnlessPaused, 0, 100, TimeUnit.MILLISECONDS);
    }

    /** Starts a server that does not sync to disk. Concurrent tests start one at a time, to spread the load. */
    static synchronized MySqlServer startServer(int id, String... options) {
        String root = Objects.requireNonNull(System.getProperty(ROOT), "-D" + ROOT + " must say where MySQL is");
        Stream<String> withoutSync =
                Stream.of("--innodb-flush-method=nosync", "--innodb-doublewrite=OFF", "--sync-binlog=0");
        return MySqlServer.start(
                Path.of(root),
                id,
                Stream.concat(withoutSync, Stream.of(options)).toArray(String[]::new));
    }

    /** Creates freno's account on another server too, as if accounts were replicated. */
    void allowProbeLogin(MySqlServer other) {
        other.execute(
                "set sql_log_bin = 0",
                "alter user freno@'%' identified by '" + replica.probeUser().password() + "'");
    }

    /** Points the replica at the primary, from this position. The caller must run {@code start replica}. */
    void replicate(String position) {
        replicateFrom(primary, position);
    }

    void replicateFrom(MySqlServer source, String options) {
        changeReplicationSource(replica, source, options);
    }

    static void changeReplicationSource(MySqlServer follower, MySqlServer source, String options) {
        follower.execute(
                "change replication source to source_host='%s', source_port=%d, source_user='%s', source_password='%s', get_source_public_key=1, %s"
                        .formatted(
                                source.host(),
                                source.port(),
                                source.replicationUser().name(),
                                source.replicationUser().password(),
                                options));
    }

    void setSourceDelay(int seconds) {
        replica.execute("stop replica");
        changeSourceOptions("source_delay=" + seconds);
        replica.execute("start replica");
    }

    private void changeSourceOptions(String options) {
        replica.execute("change replication source to " + options);
    }

    void startProbing(List<String> queries) {
        queries.forEach(query -> stores.put(
                query, ProbedStore.withLongDeadline(replica.probeUser(), query).setHosts(List.of(host))));
    }

    ProbedStore store(String query) {
        return Objects.requireNonNull(stores.get(query));
    }

    /** Returns the replica's readings of one query, from the probes that began at or after this instant. */
    List<MetricReading> readingsSince(String query, long fromNanos) {
        return store(query).readingsSince(host, fromNanos);
    }

    /** Returns the statistics of these readings, all of which must be values. */
    static DoubleSummaryStatistics valueRange(List<MetricReading> readings) {
        assertThat(readings).allMatch(Value.class::isInstance);
        return readings.stream()
                .mapToDouble(reading -> ((Value) reading).value())
                .summaryStatistics();
    }

    synchronized void writeHeartbeat() {
        try {
            if (heartbeatConnection == null) {
                heartbeatConnection = primary.connect();
            }
            try (Statement statement = heartbeatConnection.createStatement()) {
                statement.execute("replace into meta.heartbeat values (date_format(now(6), '%Y-%m-%dT%T.%f'), 1)");
                statement.execute("replace into meta.heartbeat_utc values (utc_timestamp(6), 1)");
            }
        } catch (SQLException e) {
            throw new IllegalStateException("cannot write a heartbeat on " + primary, e);
        }
    }

    /**
     * Pauses or resumes the heartbeat, which is written ten times a second, and is paused in the beginning. No heartbeat
     * is under way when this method returns.
     */
    synchronized void setHeartbeatPaused(boolean latest) {
        isHeartbeatPaused = latest;
    }

    private synchronized void writeHeartbeatUnlessPaused() {
        if (!isHeartbeatPaused) {
            writeHeartbeat();
        }
    }

    /** Waits until a replica has the primary's latest heartbeat. The heartbeat must be paused. */
    void awaitLatestHeartbeat(MySqlServer server) {
        String query = "select max(ts) from meta.heartbeat_utc";
        String latest = primary.queryText(query);
        var _ = Eventually.eventually(
                "the heartbeat on " + server, ProbedStore.SOON, () -> server.queryText(query), latest::equals);
    }

    double awaitValueBetween(String query, double least, double most) {
        return store(query)
                .awaitValue(host, value -> value >= least && value <= most)
                .value();
    }

    void awaitFailure(String situation, String query, String detail) {
        MetricReading.Failure failure = store(query).awaitFailure(host, detail);
        printResultRow(situation, query, failure.kind().description() + " (" + failure.detail() + ")");
    }

    void awaitFailure(String situation, String query, ProbeFailureKind kind) {
        MetricReading.Failure failure = store(query).awaitFailure(host, kind);
        printResultRow(situation, query, kind.description() + " (" + failure.detail() + ")");
    }

    /**
     * Waits until each query has returned {@value #WINDOW} new values in a row between the two limits, both exclusive.
     * A stall of the heartbeat or of the applier changes the true lag, and starts the count again. No probe may fail.
     */
    void awaitSteadyValues(String situation, List<String> queries, double above, double below) {
        long fromNanos = ProbedStore.MOMENTS.now().nanos();
        for (String query : queries) {
            DoubleSummaryStatistics range = Eventually.eventually(
                    "the latest values of " + query,
                    ProbedStore.SOON,
                    () -> {
                        List<MetricReading> seen = readingsSince(query, fromNanos);
                        return valueRange(seen.subList(Math.max(0, seen.size() - WINDOW), seen.size()));
                    },
                    latest -> latest.getCount() == WINDOW && latest.getMin() > above && latest.getMax() < below);
            assertThat(readingsSince(query, fromNanos)).as(query).allMatch(Value.class::isInstance);
            printResultRow(
                    situation, query, String.format(Locale.ROOT, "%.3f to %.3f s", range.getMin(), range.getMax()));
        }
    }

    void printResultRow(String situation, String query, String seen) {
        System.out.println("| " + title + " | " + situation + " | " + query + " | " + seen + " |");
    }

    @Override
    public void close() {
        timer.shutdownNow();
        stores.values().forEach(ProbedStore::close);
        replica.close();
        primary.close();
        closeHeartbeatConnection();
    }

    private synchronized void closeHeartbeatConnection() {
        try {
            if (heartbeatConnection != null) {
                heartbeatConnection.close();
            }
        } catch (SQLException e) {
            throw new IllegalStateException("cannot close the connection to " + primary, e);
        }
    }
}
