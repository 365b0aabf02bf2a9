package dev.freno.server.stores.mysql;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.reading.MetricReading;
import dev.freno.core.reading.MetricReading.Failure;
import dev.freno.core.reading.MetricReading.Value;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.time.Moment;
import dev.freno.server.config.Secret;
import dev.freno.server.config.TlsSettings;
import dev.freno.server.net.QueryResult;
import dev.freno.server.stores.mysql.MetricQuery.HeartbeatQuery;
import dev.freno.server.stores.mysql.MetricQuery.TableName;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import org.assertj.core.data.Offset;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class HeartbeatLagReaderTest {
    private static final long SECOND = 1_000_000_000;
    private static final List<String> COLUMNS = List.of("server_id", "own", "ts", "age");
    private static final Offset<Double> EXACTLY = Offset.offset(1e-6);
    private static final String NO_WRITER = ", and no host has a newer one: does its writer run?";
    private static final ReplicationStatus PRIMARY = new ReplicationStatus(QueryResult.EMPTY);
    private static final ReplicationStatus REPLICA =
            status(List.of("Replica_IO_Running", "Replica_SQL_Running"), "Yes", "Yes");

    private static final HeartbeatQuery HEARTBEAT = new HeartbeatQuery(TableName.parse("meta.heartbeat"), false, null);

    private final List<HeartbeatLagReader> all = new ArrayList<>();
    private final HeartbeatLagReader watch = watch();
    private final Map<Integer, Double> written = new TreeMap<>();
    private double now = 1_000;
    private int self = 9;
    private @Nullable ReplicationStatus status = REPLICA;

    private static ReplicationStatus status(List<String> columns, String... cells) {
        return new ReplicationStatus(new QueryResult(columns, List.<@Nullable Object[]>of(cells), 1));
    }

    /** Returns a reader for another server of the same store. */
    private HeartbeatLagReader watch() {
        HeartbeatLagReader added = new HeartbeatLagReader(HEARTBEAT, all);
        all.add(added);
        return added;
    }

    /** Writes a heartbeat on each of these servers, without clock skew or replication delay. */
    private void write(int... servers) {
        for (int server : servers) {
            written.put(server, now);
        }
    }

    private MetricReading read() throws SQLException {
        return read(watch);
    }

    private MetricReading read(HeartbeatLagReader watch) throws SQLException {
        List<@Nullable Object[]> rows = written.entrySet().stream()
                .sorted(Map.Entry.<Integer, Double>comparingByValue(Comparator.reverseOrder()))
                .map(row -> new @Nullable Object[] {
                    row.getKey(), row.getKey() == self ? 1 : 0, row.getValue(), String.valueOf(now - row.getValue())
                })
                .toList();
        return watch.read(new QueryResult(COLUMNS, rows, rows.size()), () -> status, (long) (now * SECOND));
    }

    private Value value() throws SQLException {
        return (Value) read();
    }

    /** Advances time while these servers each write ten heartbeats a second. */
    private void pass(double seconds, int... servers) throws SQLException {
        for (int i = 0; i < seconds * 10; i++) {
            now += 0.1;
            write(servers);
            var _ = read();
        }
    }

    @Test
    void lagWithOneWriterIsTheAgeOfItsRow() throws SQLException {
        write(1);
        pass(1, 1);
        assertThat(value()).isEqualTo(new Value(0, (long) (now * SECOND)));
        pass(0.5);
        assertThat(value().value()).isEqualTo(0.5, EXACTLY);
        assertThat(value().note()).isNull();
    }

    /** Regression: a replica's own heartbeat counted, so a replica with broken replication showed no lag forever. */
    @Test
    void replicasOwnHeartbeatRowIsIgnored() throws SQLException {
        write(1, self);
        pass(1, 1, self);
        assertThat(value().value()).isZero();
        pass(5, self);
        assertThat(value().value()).isEqualTo(5, EXACTLY);
        written.remove(1);
        assertThat(((Failure) read()).detail())
                .contains("the only heartbeats are those that this" + " server writes itself");
    }

    @Test
    void primaryUsesItsOwnHeartbeatRow() throws SQLException {
        status = PRIMARY;
        write(1, self);
        pass(5, self);
        assertThat(value()).isEqualTo(new Value(0, (long) (now * SECOND)));
        pass(11);
        assertThat(value().note()).asString().isEqualTo("its newest heartbeat has not changed for 11 s" + NO_WRITER);
    }

    /** In a chain, every relay may write a heartbeat, and the newest row is only that of the nearest relay. */
    @Test
    void concurrentWritersUseTheOldestRowAndSuggestChoosingOne() throws SQLException {
        write(1, 2);
        pass(20, 1, 2);
        assertThat(value().note())
                .asString()
                .isEqualTo("the servers 1 and 2 each write a heartbeat, and the one that lags most counts;"
                        + " heartbeat:meta.heartbeat@SERVER_ID chooses one");
        pass(1_000, 2);
        assertThat(value().value()).isEqualTo(1_000, EXACTLY);
        pass(1, 1, 2);
        assertThat(value().value()).isZero();
    }

    @Test
    void slowAlternatingWritersUseTheOldestRow() throws SQLException {
        write(1, 2);
        for (int i = 0; i < 20; i++) {
            pass(0.7);
            write(i % 2 + 1);
        }
        written.put(2, now);
        for (int i = 0; i < 20; i++) {
            pass(0.7);
            write(1);
        }
        assertThat(value().value()).isGreaterThan(13);
    }

    @Test
    void failoverAndFailbackUseTheRowOfTheCurrentWriter() throws SQLException {
        write(1);
        pass(20, 1);
        pass(20, 2);
        assertThat(value()).isEqualTo(new Value(0, (long) (now * SECOND)));
        pass(20, 1);
        assertThat(value()).isEqualTo(new Value(0, (long) (now * SECOND)));
        pass(3);
        assertThat(value().value()).isEqualTo(3, EXACTLY);
    }

    /** After a reload, the row that the old primary had left counted for ten minutes. */
    @Test
    void retiredWriterStaysRetiredAcrossAReload() throws SQLException {
        write(1);
        pass(20, 1);
        pass(20, 2);
        MySqlSettings settings =
                new MySqlSettings("freno", new Secret(""), "", TlsSettings.DISABLED, null, List.of(HEARTBEAT));
        var before =
                (MySqlSettings.StoreConnector) settings.newConnector(Duration.ofSeconds(1), () -> new Moment(0, 0));
        var after = (MySqlSettings.StoreConnector) settings.newConnector(Duration.ofSeconds(1), () -> new Moment(0, 0));
        InstanceKey server = new InstanceKey("db", 3306);
        before.heartbeats().put(HEARTBEAT, new ConcurrentHashMap<>(Map.of(server, watch)));
        after.inheritStateOnReload(before);
        HeartbeatLagReader known = MySqlSettings.heartbeatReaderFor(
                HEARTBEAT, server, after.heartbeats().get(HEARTBEAT));
        assertThat(((Value) read(known)).value()).isZero();
        assertThat(((Value) read(watch())).value()).as("without that").isGreaterThan(19);
    }

    /**
     * Regression: a replica that was moved behind a stalled relay showed no lag, because of the relay's own heartbeat.
     */
    @Test
    void heartbeatOfARelayDoesNotReplaceThatOfThePrimary() throws SQLException {
        HeartbeatLagReader above = watch();
        write(1);
        pass(1, 1);
        write(2);
        self = 2;
        var _ = read(above);
        self = 9;
        pass(5, 2);
        assertThat(value().value()).isEqualTo(5, EXACTLY);
        self = 2;
        status = PRIMARY;
        var _ = read(above);
        self = 9;
        status = REPLICA;
        assertThat(value().value()).as("it leads").isZero();
    }

    @Test
    void longRetiredWritersRowIsIgnored() throws SQLException {
        written.put(1, now - 601);
        pass(1, 2);
        assertThat(value().value()).isZero();
        written.remove(2);
        assertThat(value().value()).as("there is no other").isGreaterThan(600);
    }

    /** The defect: with a clock 0.9 s ahead, a replica that was 1.65 s behind was taken for 0.75 s. */
    @Test
    void observedClockSkewIsAddedToTheLagAndLaterExpires() throws SQLException {
        for (int i = 0; i < 10; i++) {
            now += 0.1;
            written.put(1, now + 0.9);
            assertThat(value().value()).isZero();
        }
        assertThat(value().note()).asString().isEqualTo("the heartbeat's clock is 0.9 s ahead");
        pass(1.5);
        assertThat(value().value()).isEqualTo(1.5, EXACTLY);
        pass(299, 1);
        assertThat(value().value()).isEqualTo(0.9, EXACTLY);
        pass(301, 1);
        assertThat(value()).isEqualTo(new Value(0, (long) (now * SECOND)));
    }

    /**
     * When an hour of local time repeats, an old row first appears to be in the future, and an hour later appears to be
     * fresh.
     */
    @Test
    void stalledRowNeverLooksFreshWhenDaylightSavingTimeEnds() throws SQLException {
        written.put(1, now + 3_600);
        for (int second = 0; second < 7_200; second++) {
            now++;
            switch (read()) {
                case Failure failure -> assertThat(failure.detail()).contains("in the future", "use heartbeat-utc");
                case Value value -> assertThat(value.value()).isGreaterThan(200);
            }
        }
    }

    /**
     * The second row may be stalled too, or belong to a live writer. In both cases the first row must eventually count
     * as old.
     */
    @Test
    void twoStalledRowsNeverLookFreshWhenDaylightSavingTimeEnds() throws SQLException {
        written.put(1, now + 3_600);
        written.put(2, now + 3_590);
        for (int second = 0; second < 7_200; second++) {
            now++;
            if (read() instanceof Value value) {
                assertThat(value.value()).isGreaterThan(200);
            }
        }
        assertThat(value().value()).isGreaterThan(3_000);
    }

    @Test
    void stalledRowBesideALiveOneCountsForOverAnHourWhenDaylightSavingTimeEnds() throws SQLException {
        written.put(1, now + 3_600);
        int fine = 0;
        for (int second = 1; second <= 7_200; second++) {
            now++;
            write(2);
            if (read() instanceof Value value && value.value() < 1) {
                fine = fine == 0 ? second : fine;
            }
        }
        assertThat(fine).isGreaterThan(3_600);
    }

    @Test
    void lagIsNeverUnderestimatedWithTwoSecondsOfClockSkew() throws SQLException {
        for (double ahead : new double[] {2, -2}) {
            written.clear();
            for (int i = 0; i < 20; i++) {
                now += 0.1;
                written.put(ahead > 0 ? 1 : 2, now + ahead);
                var _ = read();
            }
            assertThat(value().value()).isEqualTo(Math.max(0, -ahead), EXACTLY);
            pass(1.5);
            assertThat(value().value()).isEqualTo(1.5 + Math.max(0, -ahead), EXACTLY);
        }
    }

    @Test
    void stalledRowsNoteNamesTheLikelyCause() throws SQLException {
        write(1);
        pass(11);
        assertThat(value().note()).asString().isEqualTo("its newest heartbeat has not changed for 11 s" + NO_WRITER);
        status = status(List.of("Slave_IO_Running", "Replicate_Ignore_DB"), "Yes", "meta");
        assertThat(value().note())
                .asString()
                .isEqualTo("its newest heartbeat has not changed for 11 s, and the server does not replicate"
                        + " everything: replicate_ignore_db meta");
        status = status(List.of("Slave_IO_Running", "SQL_Delay"), "Yes", "3600");
        assertThat(value().note()).asString().isEqualTo("delayed by 3600 s on purpose");
        status = null;
        written.put(1, now - 40 * 86_400);
        pass(11);
        assertThat(value().note()).asString().isEqualTo("its newest heartbeat has not changed for 40 days" + NO_WRITER);
    }

    /**
     * Regression: with only replicas listed, each replica was reported as lagging, with no hint that the heartbeat
     * writer had stopped.
     */
    @Test
    void writerIsNotBlamedWhileAnotherHostHasNewerRows() throws SQLException {
        HeartbeatLagReader other = watch();
        write(1);
        pass(11);
        var _ = read(other);
        assertThat(value().note()).asString().endsWith(NO_WRITER);
        double still = written.get(1);
        write(1);
        var _ = read(other);
        written.put(1, still);
        assertThat(value().note()).asString().isEqualTo("its newest heartbeat has not changed for 11 s");
    }

    @Test
    void missingRowOrTimestampIsAFailure() throws SQLException {
        assertThat(((Failure) read()).detail()).isEqualTo("no row");
        QueryResult none = new QueryResult(
                COLUMNS, List.<@Nullable Object[]>of(new @Nullable Object[] {1, 0, "no time", null}), 1);
        assertThat(((Failure) watch.read(none, () -> status, 0)).detail()).contains("NULL");
    }
}
