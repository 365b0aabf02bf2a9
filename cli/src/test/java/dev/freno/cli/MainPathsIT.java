package dev.freno.cli;

import static dev.freno.cli.ServedDatabase.PASSWORD;
import static dev.freno.lab.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.lab.DatabaseServer;
import dev.freno.lab.MariaDbCluster;
import dev.freno.lab.PostgresCluster;
import dev.freno.lab.TestClusterConfig;
import java.nio.file.Path;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Takes the installed program through a check, a turn and a job, with a real replica that stops and resumes. */
@ExtendWith(LogsOnFailure.class)
class MainPathsIT {
    /** Enough for several chunks. */
    private static final int ROWS = 500;

    @TempDir
    private Path home;

    @Test
    void checksTurnsAndJobsWaitForAStoppedMariaDbReplica() {
        try (MariaDbCluster lab = MariaDbCluster.start(TestClusterConfig.ofReplicas(1))) {
            lab.heartbeatWriter().pause();
            lab.primary()
                    .execute(
                            "create database shop",
                            "create user job identified by '" + PASSWORD + "'",
                            "grant replica monitor, binlog monitor, replication master admin, process on *.* to job",
                            "grant all on shop.* to job",
                            "create table shop.orders (id int primary key)");
            lab.repairAllServers();
            purgeDuringOutage(lab.primary(), "mysql", "shop", () -> lab.stopReplicaSqlThread(0), lab::repairAllServers);
        }
    }

    @Test
    void checksTurnsAndJobsWaitForAPausedPostgresStandby() {
        try (PostgresCluster lab = PostgresCluster.start(TestClusterConfig.ofReplicas(1))) {
            lab.primary()
                    .execute(
                            "create role job login password '" + PASSWORD + "' in role pg_monitor",
                            "create schema shop authorization job",
                            "alter role job set search_path = shop",
                            "set role job",
                            "create table shop.orders (id int primary key)");
            Runnable pause = () -> {
                lab.standby(0).pauseReplay();
                eventually(
                        "the replay is paused",
                        () -> lab.standby(0)
                                        .queryLong(
                                                "select count(*) from pg_stat_activity where wait_event = 'RecoveryPause'")
                                == 1);
            };
            purgeDuringOutage(lab.primary(), "postgresql", "postgres", pause, lab.standby(0)::resumeReplay);
        }
    }

    private void purgeDuringOutage(
            DatabaseServer primary, String type, String database, Runnable stopReplica, Runnable resumeReplica) {
        String url = type + "://job@" + primary.address() + "/" + database;
        String turn = "/check/worker/" + type + "/" + database + "?worker=w1";
        try (ServedDatabase freno = new ServedDatabase(home, url)) {
            freno.awaitAllowed();
            eventually("a turn", () -> freno.get(turn).containsKey("TurnReuseMillis"));
            var _ = freno.get(turn + "&done");

            stopReplica.run();
            primary.execute(IntStream.rangeClosed(1, ROWS)
                    .mapToObj(id -> "(" + id + ")")
                    .collect(Collectors.joining(", ", "insert into shop.orders values ", "")));
            eventually(
                    "more lag than the threshold",
                    () -> "THRESHOLD_EXCEEDED".equals(freno.check().getString("Reason")));
            assertThat(freno.get(turn).getInteger("StatusCode")).isNotEqualTo(200);

            try (MovableJobClock clock = new MovableJobClock(home);
                    FrenoProcess job = ServedDatabase.startFreno(
                            home,
                            "change",
                            "--database=" + url,
                            "--freno=" + freno.url(),
                            "--store=" + database,
                            "DELETE FROM orders WHERE id > 1")) {
                clock.advanceUntilPrinted(job, "held for ");
                assertThat(primary.queryLong("select count(*) from shop.orders"))
                        .isEqualTo(ROWS);

                resumeReplica.run();
                assertThat(job.awaitExit()).as(job.logs()).isZero();
                assertThat(job.out()).contains((ROWS - 1) + " rows deleted");
            }
            assertThat(primary.queryLong("select sum(id) from shop.orders")).isOne();
            freno.awaitAllowed();
        }
    }
}
