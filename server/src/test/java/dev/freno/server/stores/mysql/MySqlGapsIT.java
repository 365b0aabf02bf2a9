package dev.freno.server.stores.mysql;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.reading.MetricReading;
import dev.freno.core.reading.MetricReading.Value;
import dev.freno.core.store.InstanceKey;
import dev.freno.lab.Eventually;
import dev.freno.lab.MySqlServer;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Tests real MySQL replicas with a temporary or permanent gap in their GTID set. */
@Tag("mysql")
@Execution(ExecutionMode.CONCURRENT)
class MySqlGapsIT {
    private static final String[] GTIDS = {"--gtid-mode=ON", "--enforce-gtid-consistency=ON"};
    private static final String BY_GTID = "source_auto_position=1";
    private static final String BY_FILE = "source_log_file='binlog.000001', source_log_pos=4, source_auto_position=0";
    private static final String FOR_GOOD = " for good";
    private static final double SMALL = 1;
    private static final double BEHIND = 3;

    private static InstanceKey key(MySqlServer server) {
        return ProbedStore.parseAddress(server.address());
    }

    private static void grant(MySqlServer... servers) {
        for (MySqlServer server : servers) {
            server.execute("set sql_log_bin = 0", "grant replication client on *.* to freno@'%'");
        }
    }

    private static MySqlPair replicating(String title, String position, String... options) {
        MySqlPair pair = new MySqlPair(title, options);
        pair.replicate(position);
        pair.replica.execute("start replica");
        grant(pair.primary, pair.replica);
        pair.setHeartbeatPaused(false);
        return pair;
    }

    private static ProbedStore probing(MySqlPair pair, MySqlServer server) {
        return ProbedStore.withLongDeadline(pair.replica.probeUser(), "lag").setHosts(List.of(key(server)));
    }

    private static void awaitUpToDate(ProbedStore store, MySqlServer server, String text) {
        store.awaitValue(key(server), lag -> lag < SMALL, note -> note.contains(text));
    }

    /** Makes the replica skip one transaction, and returns the GTID of that transaction. */
    private static String skipOne(MySqlPair pair) {
        pair.setHeartbeatPaused(true);
        Eventually.eventually(
                "the replica has all",
                () -> pair.primary
                        .queryText("select @@gtid_executed")
                        .equals(pair.replica.queryText("select @@gtid_executed")));
        pair.replica.execute("stop replica");
        String before = pair.primary.queryText("select @@gtid_executed");
        pair.primary.execute("create database skipped");
        String skipped = pair.primary.queryText("select gtid_subtract(@@gtid_executed, '" + before + "')");
        pair.primary.execute("flush binary logs");
        String file = pair.primary.queryText("select local->>'$.binary_log_file' from performance_schema.log_status");
        pair.replica.execute(
                "change replication source to source_auto_position=0, source_log_file='" + file + "', source_log_pos=4",
                "start replica");
        pair.setHeartbeatPaused(false);
        return skipped;
    }

    /** Regression: a replica with a gap in {@code gtid_executed} refused writes forever. */
    @Test
    void permanentGtidGapIsNotLag() {
        try (MySqlPair pair = replicating(", gap by file", BY_FILE, GTIDS)) {
            String skipped;
            try (ProbedStore store = probing(pair, pair.replica)) {
                awaitUpToDate(store, pair.replica, "");
                skipped = skipOne(pair);
                store.awaitValue(key(pair.replica), lag -> lag < SMALL, ("it lacks " + skipped + FOR_GOOD)::equals);

                pair.replica.execute("stop replica sql_thread");
                store.awaitValue(key(pair.replica), lag -> lag > BEHIND);
                pair.replica.execute("start replica sql_thread");
                awaitUpToDate(store, pair.replica, FOR_GOOD);

                pair.setSourceDelay((int) BEHIND + 1);
                store.awaitValue(
                        key(pair.replica), lag -> lag > BEHIND, note -> note.startsWith("delayed by 4 s on purpose"));
                pair.setSourceDelay(0);
                awaitUpToDate(store, pair.replica, FOR_GOOD);
            }
            pair.setHeartbeatPaused(true);
            try (ProbedStore anotherFreno = probing(pair, pair.replica)) {
                awaitUpToDate(anotherFreno, pair.replica, FOR_GOOD);

                // With auto-positioning, the primary sends the missing transaction, so the gap counts as lag.
                pair.replica.execute("stop replica", "change replication source to source_auto_position=1");
                anotherFreno.awaitValue(key(pair.replica), lag -> lag > BEHIND);
                pair.replica.execute("start replica");
                Eventually.eventually(
                        "the gap is filled",
                        () -> pair.replica.queryLong("select gtid_subset('" + skipped + "', @@gtid_executed)") == 1);
                Eventually.eventually(
                        "no note",
                        ProbedStore.SOON,
                        () -> anotherFreno.latestReading(key(pair.replica)) instanceof Value value
                                && value.value() < SMALL
                                && value.note() == null);
            }
        }
    }

    /** A replica can only receive the transactions that its relay has. */
    @Test
    void permanentGtidGapOfARelayIsNotLagOnItsReplica() {
        try (MySqlPair pair = replicating(", gap in a chain", BY_FILE, GTIDS);
                MySqlServer last = MySqlPair.startServer(3, GTIDS)) {
            pair.allowProbeLogin(last);
            MySqlPair.changeReplicationSource(last, pair.replica, BY_GTID);
            last.execute("start replica");
            grant(last);
            String skipped = skipOne(pair);
            try (ProbedStore store = probing(pair, last)) {
                store.awaitValue(key(last), lag -> lag < SMALL, ("it lacks " + skipped + FOR_GOOD)::equals);
                last.execute("stop replica sql_thread");
                store.awaitValue(key(last), lag -> lag > BEHIND);
            }
        }
    }

    /** The second source cannot fill the gap, because it replicates from no server. */
    @Test
    void permanentGtidGapIsNotLagOnAMultiSourceReplica() {
        try (MySqlPair pair = replicating(", gap and two channels", BY_FILE, GTIDS);
                MySqlServer other = MySqlPair.startServer(3, GTIDS)) {
            pair.allowProbeLogin(other);
            grant(other);
            skipOne(pair);
            pair.replicateFrom(other, BY_GTID + " for channel 'other'");
            other.execute("create database others");
            pair.replica.execute("start replica for channel 'other'");
            try (ProbedStore store = probing(pair, pair.replica)) {
                awaitUpToDate(store, pair.replica, FOR_GOOD);
                pair.replica.execute("stop replica for channel 'other'");
                other.execute("create database elsewhere");
                store.awaitValue(key(pair.replica), lag -> lag > BEHIND);
            }
        }
    }

    /** A gap that parallel appliers leave for a while is lag, however long it takes. */
    @Test
    void gtidGapOfABlockedParallelApplierIsLag() throws SQLException {
        for (String position : List.of(BY_FILE, BY_GTID)) {
            try (MySqlPair pair = replicating(
                    ", parallel",
                    position,
                    "--gtid-mode=ON",
                    "--enforce-gtid-consistency=ON",
                    "--replica-parallel-workers=4",
                    "--replica-preserve-commit-order=OFF")) {
                pair.primary.execute(
                        "create table meta.held (n int primary key, m int)", "insert into meta.held values (1, 1)");
                try (ProbedStore store = probing(pair, pair.replica)) {
                    awaitUpToDate(store, pair.replica, "");
                    Eventually.eventually(
                            "the row", () -> pair.replica.queryLong("select count(*) from meta.held") == 1);
                    try (Connection lock = pair.replica.connect();
                            Statement statement = lock.createStatement()) {
                        statement.execute("set innodb_lock_wait_timeout = 1000");
                        lock.setAutoCommit(false);
                        statement.execute("select * from meta.held for update");
                        int from = store.readings(key(pair.replica)).size();
                        pair.primary.execute("update meta.held set m = 2");
                        String note = "has later transactions";
                        Eventually.eventually(
                                "a gap",
                                ProbedStore.SOON,
                                () -> store.latestReading(key(pair.replica)) instanceof Value value
                                        && value.value() > 3 * BEHIND
                                        && String.valueOf(value.note()).contains(note));
                        List<MetricReading> meanwhile = store.readings(key(pair.replica));
                        assertThat(meanwhile.subList(from, meanwhile.size()))
                                .noneMatch(reading -> String.valueOf(reading).contains(FOR_GOOD));
                        lock.rollback();
                    }
                    awaitUpToDate(store, pair.replica, "");
                }
            }
        }
    }
}
