package dev.freno.lab;

import static dev.freno.lab.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.ServerSocket;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
final class MariaDbClusterIT {

    private static final Duration LIMIT = Duration.ofSeconds(60);
    private static final Duration BEHIND = Duration.ofMillis(1_500);

    private MariaDbCluster lab = SharedTestCluster.cluster();

    @BeforeEach
    void reset() {
        lab = SharedTestCluster.reset();
    }

    @AfterEach
    void heal() {
        SharedTestCluster.reset();
    }

    @Test
    void heartbeatLagGrowsWhileTheWriterIsPaused() {
        eventually("lag", LIMIT, () -> lab.replica(0).heartbeatLag(), lag -> lag.compareTo(BEHIND) < 0);
        lab.heartbeatWriter().pause();
        eventually("lag", LIMIT, () -> lab.replica(1).heartbeatLag(), lag -> lag.compareTo(BEHIND) > 0);
    }

    @Test
    void lagQueryIsIndependentOfTheSessionTimeZone() throws SQLException {
        try (Connection connection = lab.replica(0).connect();
                Statement statement = connection.createStatement()) {
            for (String zone : new String[] {"+00:00", "-11:00", "+13:00"}) {
                statement.execute("set time_zone = '" + zone + "'");
                try (var row = statement.executeQuery(PrimaryHeartbeatWriter.LAG_QUERY)) {
                    assertThat(row.next()).isTrue();
                    assertThat(row.getDouble(1)).isBetween(-1.0, 20.0);
                    assertThat(row.getBigDecimal(1).scale()).isEqualTo(6);
                }
            }
        }
    }

    @Test
    void slowedReplicaLagsUntilItsSpeedIsRestored() {
        lab.primary().execute("create or replace table meta.numbers (n int primary key)");
        lab.slowDownReplica(1, 0.02);
        lab.primary().execute("insert into meta.numbers select seq from meta.seq_1_to_200000");
        awaitLag(1);
        lab.restoreReplicaSpeed(1);
        eventually("lag after release", LIMIT, () -> lab.replica(1).heartbeatLag(), lag -> lag.compareTo(BEHIND) < 0);
    }

    @Test
    void replicaRestartIsRetriedWhileItsPortIsInUse() throws IOException {
        lab.killReplica(0);
        CompletableFuture<Void> healing;
        try (ServerSocket _ = new ServerSocket(lab.replica(0).port())) {
            healing = CompletableFuture.runAsync(() -> lab.repairReplica(0));
            eventually("log", LIMIT, () -> lab.replica(0).logTail(), log -> log.contains("Address already in use"));
        }
        healing.join();
        assertThat(lab.replica(0).secondsBehindPrimary()).isPresent();
    }

    /**
     * Regression: a replica that was ahead of the promoted server received the new primary's transactions, but applied
     * none of them.
     */
    @Test
    void replicaThatWasAheadReplicatesFromTheNewPrimaryAfterAFailover() {
        lab.stopReplicaIoThread(0);
        awaitLag(0);
        lab.killPrimary();
        lab.promote(0);
        lab.replica(0).execute("create or replace table meta.later (n int)");
        eventually(
                "table",
                LIMIT,
                () -> lab.replica(1)
                        .queryLong("select count(*) from information_schema.tables where table_name = 'later'"),
                tables -> tables == 1);
        healAndCheckAll();
        lab.primary().execute("drop table meta.later");
    }

    @Test
    void trueLagOfAStalledReplicaCountsFromItsFirstMissingHeartbeat() {
        try (TrueLagMonitor truth = new TrueLagMonitor(lab, Duration.ofMillis(5))) {
            long before = System.nanoTime();
            lab.stopReplicaSqlThread(0);
            long missing = lab.heartbeatWriter().awaitNextHeartbeat();
            eventually("lag", LIMIT, () -> truth.currentLag(lab.replica(0)), lag -> lag.compareTo(BEHIND) > 0);
            assertThat(truth.laggingSinceNanos(lab.replica(0))).isLessThanOrEqualTo(missing);
            eventually(LIMIT, () -> {
                long later = System.nanoTime();
                truth.awaitFreshReadings();
                Duration lag = truth.lagLowerBound(lab.replicas(), later, later);
                assertThat(lag)
                        .isGreaterThan(BEHIND)
                        .isLessThan(Duration.ofNanos(later - before).plus(BEHIND));
                assertThat(truth.lagLowerBound(List.of(lab.replica(1)), later, later))
                        .isLessThan(BEHIND);
                assertThat(truth.lagUpperBound(lab.replicas(), later, later)).isGreaterThanOrEqualTo(lag);
            });
            lab.freezePrimary();
            eventually(
                    "silence",
                    () -> truth.timeSinceLastReading(lab.primary(), System.nanoTime())
                                    .compareTo(BEHIND)
                            > 0);
            lab.repairPrimary();
        }
        healAndCheck(0);
    }

    private void healAndCheckAll() {
        lab.repairAllServers();
        assertThat(lab.primary().secondsBehindPrimary()).isEmpty();
        healAndCheck(0);
        healAndCheck(1);
    }

    @Test
    void probeUserCanReadLagButCannotReadAccountsOrWrite() throws SQLException {
        try (Connection connection = lab.replica(0).connect(lab.probeUser(), "");
                Statement statement = connection.createStatement()) {
            assertThat(statement.executeQuery("show slave status").next()).isTrue();
            assertThat(statement.executeQuery("show replica status").next()).isTrue();
            assertThat(statement.executeQuery(PrimaryHeartbeatWriter.LAG_QUERY).next())
                    .isTrue();
            assertThatThrownBy(() -> statement.execute("select * from mysql.global_priv"))
                    .isInstanceOf(SQLException.class);
            assertThatThrownBy(() -> statement.execute("delete from meta.heartbeat"))
                    .isInstanceOf(SQLException.class);
        }
    }

    private void awaitLag(int index) {
        eventually("lag", LIMIT, () -> lab.replica(index).heartbeatLag(), lag -> lag.compareTo(BEHIND) > 0);
    }

    private void healAndCheck(int index) {
        lab.repairReplica(index);
        MariaDbTestServer replica = lab.replica(index);
        assertThat(replica.secondsBehindPrimary()).isPresent();
        eventually("lag", LIMIT, replica::heartbeatLag, lag -> lag.compareTo(BEHIND) < 0);
    }
}
