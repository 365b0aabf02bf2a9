package dev.freno.lab;

import static dev.freno.lab.Eventually.DEFAULT_TIMEOUT;
import static dev.freno.lab.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.Statement;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/** All tests share one cluster, so the tests that promote another server run last. */
@Tag("slow")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class PostgresClusterIT {
    private static final String STREAMING = "SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming'";

    private static PostgresCluster lab;

    @BeforeAll
    static void start() {
        lab = PostgresCluster.start(TestClusterConfig.ofReplicas(2)
                .withSetting("max_slot_wal_keep_size", "32MB")
                .withSetting("archive_mode", "on")
                .withSetting("archive_command", "true")
                .withTls());
        lab.primary().execute("CREATE TABLE t (n int)");
    }

    @AfterAll
    static void close() {
        lab.close();
    }

    private static void write(int rows) {
        lab.primary().execute("INSERT INTO t SELECT generate_series(1, " + rows + ")");
    }

    private static long rows(PostgresServer server) {
        return server.queryLong("SELECT count(*) FROM t");
    }

    @Test
    void probeUserSeesBothStreamingStandbysOverTls() throws Exception {
        String tls = "&sslmode=verify-full&sslrootcert="
                + lab.certificates().orElseThrow().authority();
        try (Connection connection = lab.primary().connect(lab.probeUser(), tls);
                Statement statement = connection.createStatement()) {
            eventually("both follow", () -> {
                ResultSet row = statement.executeQuery(STREAMING);
                return row.next() && row.getInt(1) == 2;
            });
        }
    }

    @Test
    void pausedStandbyAppliesNoChangesUntilResumed() {
        lab.awaitCaughtUp(lab.standby(0), lab.primary());
        lab.standby(0).pauseReplay();
        long before = rows(lab.standby(0));
        write(10);
        lab.awaitCaughtUp(lab.standby(1), lab.primary());
        assertThat(rows(lab.standby(0))).isEqualTo(before);
        lab.standby(0).resumeReplay();
        lab.awaitCaughtUp(lab.standby(0), lab.primary());
    }

    @Test
    void frozenStandbyDoesNotRespondUntilResumed() throws Exception {
        PostgresServer standby = lab.standby(1);
        try (Connection connection = standby.connect()) {
            connection.setNetworkTimeout(Runnable::run, 300);
            standby.freezeProcess();
            assertThat(connection.isValid(0)).isFalse();
        }
        standby.resumeProcess();
        lab.awaitCaughtUp(standby, lab.primary());
    }

    @Test
    void killedStandbyRestartsOnTheSamePort() {
        PostgresServer standby = lab.standby(1);
        int port = standby.port();
        standby.kill();
        assertThat(standby.isAlive()).isFalse();
        standby.start();
        assertThat(standby.port()).isEqualTo(port);
        lab.awaitCaughtUp(standby, lab.primary());
    }

    @Test
    void standbyLagsBehindASlowReplicationLink() {
        try (FaultProxy link = FaultProxy.startForPort(lab.primary().port())) {
            lab.standby(0).replicateFrom(link.port());
            eventually("link", () -> link.openConnectionCount() > 0);
            link.serverToClient().limitBandwidth(100_000);
            long before = rows(lab.standby(0));
            write(50_000);
            lab.awaitCaughtUp(lab.standby(1), lab.primary());
            assertThat(rows(lab.standby(0))).isEqualTo(before);
            link.clearFaults();
            lab.awaitCaughtUp(lab.standby(0), lab.primary());
            lab.standby(0).replicateFrom(lab.primary().port());
        }
    }

    @Test
    void stalledLogicalConsumerLosesItsReplicationSlot() {
        LogicalSlotConsumer.createSlot(lab.primary(), "cdc");
        try (LogicalSlotConsumer reader = LogicalSlotConsumer.start(lab.primary(), lab.rootUser(), "cdc")) {
            write(10);
            eventually("changes", DEFAULT_TIMEOUT, reader::messageCount, changes -> changes >= 12);
            reader.limitMessageRate(0);
            long read = reader.messageCount();
            write(10);
            assertThat(reader.messageCount()).isEqualTo(read);
        }
        for (int megabytes = 0; megabytes < 64; megabytes += 16) {
            lab.primary().execute("SELECT pg_switch_wal()");
            write(10);
        }
        lab.checkpoint();
        assertThat(lab.primary().queryText("SELECT wal_status FROM pg_replication_slots WHERE slot_name = 'cdc'"))
                .isEqualTo("lost");
    }

    @Test
    void changedArchiveCommandTakesEffectWithoutARestart() {
        lab.primary().alterSystemSetting("archive_command", "false");
        lab.primary().execute("SELECT pg_switch_wal()");
        eventually("failure", () -> lab.primary().queryLong("SELECT failed_count FROM pg_stat_archiver") > 0);
        lab.primary().alterSystemSetting("archive_command", "true");
    }

    @Test
    void clusterRunsTheRequestedPostgresVersion() {
        int version = 18;
        Path directory;
        try (PostgresCluster other =
                PostgresCluster.start(TestClusterConfig.ofReplicas(0).withVersion(version))) {
            directory = other.directory();
            assertThat(other.primary().queryLong("SHOW server_version_num") / 10_000)
                    .isEqualTo(version);
        }
        assertThat(directory).doesNotExist();
    }

    @Test
    void sigkillOfTheJvmAlsoEndsAFrozenServer(@TempDir Path temporary) throws Exception {
        Files.setPosixFilePermissions(temporary, PosixFilePermissions.fromString("rwxr-xr-x"));
        Process jvm = FrozenMariaDbReplicaMain.childJvmBuilder(FrozenPostgresMain.class, temporary)
                .start();
        List<ProcessHandle> servers = Stream.of(jvm.inputReader().readLine().split(" "))
                .map(Long::parseLong)
                .flatMap(pid -> ProcessHandle.of(pid).stream())
                .toList();
        assertThat(servers).hasSizeGreaterThan(3);
        jvm.destroyForcibly();
        eventually("processes", () -> servers.stream().noneMatch(ProcessHandle::isAlive));
        eventually(
                "files",
                DEFAULT_TIMEOUT,
                temporary.toFile()::list,
                files -> !String.join(" ", files).contains("freno-lab-"));
    }

    @Test
    @Order(Integer.MAX_VALUE)
    void allServersReplicateFromTheNewPrimaryAfterASwitchover() {
        // A standby that is still connecting would miss the last WAL, and the old primary could not rejoin.
        eventually("both follow", DEFAULT_TIMEOUT, () -> lab.primary().queryLong(STREAMING), count -> count == 2);
        lab.awaitCaughtUp(lab.standby(1), lab.primary());
        lab.primary().stop();
        lab.promote(1);
        lab.primary().replicateFrom(lab.standby(1).port());
        lab.standby(1).execute("INSERT INTO t VALUES (-1)");
        lab.awaitCaughtUp(lab.standby(0), lab.standby(1));
        lab.awaitCaughtUp(lab.primary(), lab.standby(1));
        assertThat(lab.primary().queryLong("SELECT count(*) FROM t WHERE n = -1"))
                .isEqualTo(1);
    }
}
