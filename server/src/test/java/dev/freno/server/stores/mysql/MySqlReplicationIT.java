package dev.freno.server.stores.mysql;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.reading.MetricReading;
import dev.freno.core.reading.ProbeFailureKind;
import dev.freno.core.store.InstanceKey;
import dev.freno.lab.Eventually;
import dev.freno.lab.MySqlServer;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** The lag from the replication status, the performance schema and heartbeat tables, on real MySQL servers. */
@Tag("mysql")
@Execution(ExecutionMode.CONCURRENT)
class MySqlReplicationIT {
    private static final String STATUS = "replication-lag";
    private static final String TABLES = "performance-schema-lag";
    private static final String LOCAL = "heartbeat:meta.heartbeat";
    private static final String UTC = "heartbeat-utc:meta.heartbeat_utc";
    private static final List<String> BY_THREADS = List.of(STATUS, TABLES);
    private static final List<String> BY_HEARTBEAT = List.of(LOCAL, UTC);
    private static final List<String> ALL = List.of(STATUS, TABLES, LOCAL, UTC);
    private static final double DELAY = 3;
    private static final double SMALL = 1;

    /**
     * Above the highest lag that MySQL reports for {@link #DELAY}. The server rounds to whole seconds three times: the
     * end of the delay, the time of the event, and the difference between the two clocks.
     */
    private static final double ABOVE_DELAY = DELAY + 3.5;

    @Test
    void everyLagMethodWorksWithGtids() {
        try (MySqlPair pair = new MySqlPair(
                ", GTIDs", "--gtid-mode=ON", "--enforce-gtid-consistency=ON", "--default-time-zone=+02:00")) {
            assertAllMetricsReportTheLag(pair, "source_auto_position=1");
        }
    }

    @Test
    void everyLagMethodWorksWithoutGtids() {
        try (MySqlPair pair = new MySqlPair(
                ", file position", "--gtid-mode=OFF", "--enforce-gtid-consistency=OFF", "--default-time-zone=+02:00")) {
            assertAllMetricsReportTheLag(pair, "source_log_file='binlog.000001', source_log_pos=4");
        }
    }

    private static void assertAllMetricsReportTheLag(MySqlPair pair, String position) {
        pair.replicate(position);
        pair.replica.execute("start replica");
        pair.startProbing(ALL);
        BY_THREADS.forEach(query -> pair.awaitFailure("no rights", query, ProbeFailureKind.AUTH));
        grant(pair);
        pair.setHeartbeatPaused(false);
        ALL.forEach(query -> pair.awaitValueBetween(query, 0, SMALL));
        pair.awaitSteadyValues("no delay", ALL, Double.NEGATIVE_INFINITY, DELAY);
        assertLagOfDelayedReplica(pair);
        assertLagAfterIdlePeriod(pair);
        assertLagIsNeverTooLow(pair);
        assertBrokenReplicaFails(pair);
    }

    private static void grant(MySqlPair pair) {
        pair.primary.execute(
                "grant replication client on *.* to freno@'%'", "grant select on performance_schema.* to freno@'%'");
    }

    private static void assertLagOfDelayedReplica(MySqlPair pair) {
        pair.setSourceDelay((int) DELAY);
        ALL.forEach(query -> pair.awaitValueBetween(query, DELAY, ABOVE_DELAY));
        long delayedNanos = ProbedStore.MOMENTS.now().nanos();
        pair.awaitSteadyValues("SOURCE_DELAY = 3", ALL, DELAY - 1, ABOVE_DELAY);
        // A stall can only make a heartbeat older.
        for (String query : BY_HEARTBEAT) {
            DoubleSummaryStatistics range = MySqlPair.valueRange(pair.readingsSince(query, delayedNanos));
            assertThat(range.getMin()).as(query).isGreaterThan(DELAY - 1);
        }
    }

    /**
     * A single transaction after an idle period must show as lag, although the applier is idle while the transaction is
     * delayed.
     */
    private static void assertLagAfterIdlePeriod(MySqlPair pair) {
        pair.setHeartbeatPaused(true);
        long pausedNanos = ProbedStore.MOMENTS.now().nanos();
        // The lag is in this range for only a second or two, which stalled probes miss. And until a stalled applier has
        // read the transaction, the lag is the length of the silence. In both cases, another write follows.
        double worst = Eventually.eventually(
                "the highest lag of one write after a silence",
                ProbedStore.SOON,
                () -> measureWriteAfterIdlePeriod(pair),
                lag -> lag >= DELAY - 1 && lag < 2 * DELAY);
        assertThat(pair.readingsSince(TABLES, pausedNanos)).allMatch(MetricReading.Value.class::isInstance);
        pair.printResultRow("SOURCE_DELAY = 3, one write after a silence", TABLES, "at most " + worst + " s, then 0 s");
    }

    /** Writes one heartbeat after an idle period, and returns the highest lag until the replica has applied it. */
    private static double measureWriteAfterIdlePeriod(MySqlPair pair) {
        pair.awaitLatestHeartbeat(pair.replica);
        pair.awaitValueBetween(UTC, 2 * DELAY, Double.MAX_VALUE);
        BY_THREADS.forEach(query -> pair.awaitValueBetween(query, 0, 0));
        long writtenNanos = ProbedStore.MOMENTS.now().nanos();
        pair.writeHeartbeat();
        pair.awaitLatestHeartbeat(pair.replica);
        pair.awaitValueBetween(TABLES, 0, 0);
        return MySqlPair.valueRange(pair.readingsSince(TABLES, writtenNanos)).getMax();
    }

    /**
     * With a delay of an hour, the replica applies nothing during the test, so its true lag only grows, even if the
     * machine stalls. A single low value would let a job write.
     */
    private static void assertLagIsNeverTooLow(MySqlPair pair) {
        pair.setSourceDelay(3600);
        pair.setHeartbeatPaused(false);
        ALL.forEach(query -> pair.awaitValueBetween(query, DELAY + 1, Double.MAX_VALUE));
        long laggingNanos = ProbedStore.MOMENTS.now().nanos();
        ALL.forEach(query -> pair.awaitValueBetween(query, 4 * DELAY, Double.MAX_VALUE));
        for (String query : ALL) {
            DoubleSummaryStatistics range = MySqlPair.valueRange(pair.readingsSince(query, laggingNanos));
            assertThat(range.getMin()).as(query).isGreaterThan(DELAY - 1);
        }
    }

    private static void assertBrokenReplicaFails(MySqlPair pair) {
        pair.setSourceDelay(0);
        pair.setHeartbeatPaused(false);
        BY_THREADS.forEach(query -> pair.awaitValueBetween(query, 0, SMALL));
        for (String thread : List.of("io_thread", "sql_thread")) {
            pair.replica.execute("stop replica " + thread);
            awaitBroken(pair, "stop replica " + thread);
            BY_HEARTBEAT.forEach(query -> pair.awaitValueBetween(query, DELAY, Double.MAX_VALUE));
            pair.replica.execute("start replica " + thread);
            BY_THREADS.forEach(query -> pair.awaitValueBetween(query, 0, SMALL));
        }
        pair.replica.execute("create database twice");
        pair.primary.execute("create database twice");
        awaitBroken(pair, "duplicate database");
        pair.replica.execute("stop replica", "reset replica all");
        BY_THREADS.forEach(query -> pair.awaitFailure("reset replica all", query, ProbeFailureKind.NOT_A_REPLICA));
    }

    private static void awaitBroken(MySqlPair pair, String situation) {
        BY_THREADS.forEach(query -> pair.awaitFailure(situation, query, ProbeFailureKind.REPLICATION_BROKEN));
    }

    @Test
    void multiSourceReplicaHasTheLagOfItsWorstChannel() {
        String[] gtids = {"--gtid-mode=ON", "--enforce-gtid-consistency=ON"};
        try (MySqlPair pair = new MySqlPair(", two channels", gtids);
                MySqlServer other = MySqlPair.startServer(3, gtids)) {
            pair.replicate("source_auto_position=1");
            pair.replica.execute("start replica");
            grant(pair);
            pair.startProbing(BY_THREADS);
            BY_THREADS.forEach(query -> pair.awaitValueBetween(query, 0, SMALL));
            pair.replicateFrom(other, "source_auto_position=1, source_delay=3600 for channel 'other'");
            // replication-lag ignores a channel that was never started, which it recognises by the empty
            // Source_Log_File. performance-schema-lag does not read that column, and fails as for a stopped channel.
            pair.awaitValueBetween(STATUS, 0, SMALL);
            pair.awaitFailure(
                    "one of two never started", TABLES, "channel 'other': receiver running: OFF, applier running: OFF");
            pair.replica.execute("start replica for channel 'other'");
            BY_THREADS.forEach(query -> pair.awaitValueBetween(query, 0, SMALL));
            long writtenNanos = System.nanoTime();
            other.execute("create database elsewhere");
            double lag = pair.awaitValueBetween(TABLES, DELAY - 1, Double.MAX_VALUE);
            // MySQL reports the remaining delay in whole seconds, so the lag may be two seconds too high.
            assertThat(lag).isLessThan((System.nanoTime() - writtenNanos) / 1e9 + 2);
            pair.replica.execute(
                    "stop replica sql_thread for channel 'other'",
                    "change replication source to source_delay=0 for channel 'other'",
                    "start replica sql_thread for channel 'other'");
            BY_THREADS.forEach(query -> pair.awaitValueBetween(query, 0, SMALL));
            pair.replica.execute("stop replica io_thread for channel 'other'");
            awaitBroken(pair, "one of two stopped");
        }
    }

    @Test
    void loadMetricsAreReadFromServerCounters() {
        try (MySqlServer server = MySqlPair.startServer(1);
                ProbedStore threads = ProbedStore.withLongDeadline(server.probeUser(), "threads-running");
                ProbedStore history = ProbedStore.withLongDeadline(server.probeUser(), "history-list-length")) {
            InstanceKey host = ProbedStore.parseAddress(server.address());
            threads.setHosts(List.of(host)).awaitValue(host, value -> value >= 1 && value <= 100);
            history.setHosts(List.of(host)).awaitFailure(host, ProbeFailureKind.AUTH);
            server.execute("grant process on *.* to freno@'%'");
            history.awaitValue(host, value -> value >= 0 && value <= 1e6);
            server.execute("set global innodb_monitor_disable = 'trx_rseg_history_len'");
            history.awaitFailure(host, ProbeFailureKind.PARSE);
        }
    }
}
