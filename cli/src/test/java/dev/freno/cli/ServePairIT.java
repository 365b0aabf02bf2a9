package dev.freno.cli;

import static dev.freno.cli.ServedDatabase.PASSWORD;
import static dev.freno.lab.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.lab.DatabaseServer;
import dev.freno.lab.FaultProxy;
import dev.freno.lab.FreePorts;
import dev.freno.lab.MariaDbCluster;
import dev.freno.lab.TestClusterConfig;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Switchovers and failovers of two MariaDB servers under {@code freno serve --database}, which restarts in between. */
@Tag("slow")
@ExtendWith(LogsOnFailure.class)
class ServePairIT {
    private final MariaDbCluster lab = MariaDbCluster.start(TestClusterConfig.ofReplicas(1));
    private final DatabaseServer first = lab.primary();
    private final DatabaseServer second = lab.replica(0);

    @TempDir
    private Path home;

    @BeforeEach
    void createAccount() {
        first.execute(
                "create database if not exists shop",
                "create user watcher identified by '" + PASSWORD + "'",
                "grant replica monitor, replication master admin, process on *.* to watcher");
        lab.repairAllServers();
    }

    @AfterEach
    void stopServers() {
        lab.close();
    }

    private ServedDatabase serve(String address) {
        return new ServedDatabase(home, "mysql://watcher@" + address + "/shop");
    }

    @Test
    void switchoverToASkippedReplicaMakesJobsWaitForTheDemotedPrimary() {
        try (ServedDatabase freno = serve(first.address())) {
            freno.awaitAllowed();
            lab.stopReplicaSqlThread(0);
            freno.followAdvice("skip-host", second.address());
            freno.awaitAllowed();
            lab.repairReplica(0);

            first.execute("set global read_only = on");
            freno.awaitRefusal("READ_ONLY", first.address());
            lab.promote(0);
            lab.demotePrimary();
            freno.awaitAllowed();

            first.execute("stop slave sql_thread");
            freno.awaitRefusal("THRESHOLD_EXCEEDED", first.address());
            freno.restart();
            freno.awaitAdvice(first.address(), "start replica");
            first.execute("start slave");
            freno.awaitAllowed();
        }
    }

    @Test
    void primaryWithoutReplicasAllowsWritesOnlyWhileReadOnlyIsOff() {
        second.execute("stop slave", "reset slave all");
        try (ServedDatabase freno = serve(second.address())) {
            freno.awaitRefusalAndNoApproval("READ_ONLY", second.address());
            freno.awaitAdvice(second.address(), "read_only");
            second.execute("set global read_only = off");
            freno.awaitAllowed();
            second.execute("set global read_only = on");
            freno.awaitRefusal("READ_ONLY", second.address());
        }
    }

    @Test
    void writesResumeAfterAVirtualIpFailoverOnceTheOldPrimaryIsSkipped() {
        try (FaultProxy floating = FaultProxy.startForPort(first.port());
                ServedDatabase freno = serve("127.0.0.1:" + floating.port())) {
            freno.awaitAllowed();
            lab.killPrimary();
            lab.promote(0);
            floating.redirectToPort(second.port());
            freno.awaitAdvice(first.address(), "Start the former primary only with");
            freno.restart();
            freno.followAdvice("skip-host", first.address());
            freno.awaitAllowed();
        }
    }

    @Test
    void formerPrimaryKnownOnlyByItsVirtualIpRefusesChecksUntilForgetHost() {
        String missingServer = "server-id-" + first.queryLong("select @@server_id");
        try (FaultProxy floating = FaultProxy.startForPort(first.port())) {
            lab.changeReplicationSource(0, floating.port());
            eventually(
                    "the replica is connected",
                    () -> lab.replica(0).secondsBehindPrimary().isPresent());
            try (ServedDatabase freno = serve("127.0.0.1:" + floating.port())) {
                freno.awaitAllowed();
                lab.killPrimary();
                freno.awaitAdvice("127.0.0.1:" + floating.port(), "");
                lab.promote(0);
                List<JsonObject> explanations = new ArrayList<>(List.of(freno.explain()));
                floating.redirectToPort(second.port());
                String advice = "run 'freno forget-host " + missingServer + "@";
                eventually(advice, () -> {
                    explanations.add(freno.explain());
                    return explanations.getLast().getString("Text").contains(advice);
                });
                explanations.forEach(explained -> expectNoAdviceToForget(explained, second));
                freno.runCommand("forget-host", missingServer);
                freno.awaitAllowed();
                freno.restart();
                freno.awaitAllowed();
            }
        }
    }

    /** Regression: until discovery had followed the virtual IP address, the advice was to retire the new primary. */
    private static void expectNoAdviceToForget(JsonObject explained, DatabaseServer newPrimary) {
        if (explained.getString("Text").contains(newPrimary.address() + " has no value")) {
            assertThat(explained.getString("Advice", "")).as(explained.encode()).doesNotContain("forget-host");
        }
    }

    @Test
    void writesResumeAfterAFailoverWithoutResetSlaveOnceTheOldPrimaryIsSkipped() {
        try (ServedDatabase freno = serve(first.address())) {
            freno.awaitAllowed();
            lab.killPrimary();
            second.execute("stop slave", "set global read_only = off", "create table shop.after_failover (id int)");
            // Both servers have no value, and a refusal describes the one with the lower address.
            freno.awaitAdvice(
                    first.address(),
                    first.port() < second.port()
                            ? "Start the former primary only with"
                            : "Find out which server your applications write to");
            freno.followAdvice("skip-host", first.address());
            freno.awaitAllowed();
            freno.restart();
            freno.awaitAllowed();
        }
    }

    @Test
    void brokenSecondChannelOfAMultiSourceReplicaDoesNotBlockJobs() {
        second.execute(
                "change master 'billing' to master_host = '127.0.0.1', master_port = " + FreePorts.allocate()
                        + ", master_user = 'warehouse'",
                "start slave 'billing'");
        try (ServedDatabase freno = serve(first.address())) {
            freno.awaitAllowed();
            lab.stopReplicaSqlThread(0);
            freno.awaitRefusal("THRESHOLD_EXCEEDED", second.address());
        }
    }

    @Test
    void replicaThatIsDownRefusesChecksOnEveryPortAndAddressOfTheCluster() throws IOException {
        try (FaultProxy floating = FaultProxy.startForPort(first.port());
                ServedDatabase freno = serve("127.0.0.1:" + floating.port())) {
            freno.awaitAllowed();
            lab.killReplica(0);
            eventually(
                    "the primary has no replica",
                    () -> first.queryLong("select count(*) from information_schema.processlist"
                                    + " where command like 'Binlog Dump%'")
                            == 0);
            try (ServedDatabase onOtherPort = serve("127.0.0.1:" + floating.port())) {
                onOtherPort.awaitRefusalAndNoApproval("PROBE_FAILED", second.address());
            }
            freno.stop();
            try (ServedDatabase atOtherAddress = serve(first.address())) {
                atOtherAddress.awaitRefusalAndNoApproval("PROBE_FAILED", second.address());
            }
        }
        // As on a read-only disk, the lock files cannot be opened for writing.
        try (Stream<Path> directories = Files.list(home.resolve("freno/databases"))) {
            for (Path directory : directories.toList()) {
                Files.delete(directory.resolve("lock"));
                Files.createDirectory(directory.resolve("lock"));
            }
        }
        try (FrenoProcess node = ServedDatabase.startFreno(
                home,
                "serve",
                "--database",
                "mysql://watcher@" + first.address() + "/shop",
                "--http-port",
                "" + FreePorts.allocate())) {
            assertThat(node.awaitExit()).isOne();
            assertThat(node.err()).contains("has its rules and known servers");
        }
    }
}
