package dev.freno.cli;

import static dev.freno.lab.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.cli.CommandNode.ExitCodeAndOutput;
import dev.freno.lab.DatabaseAccount;
import dev.freno.lab.FaultProxy;
import dev.freno.lab.FreePorts;
import dev.freno.lab.MariaDbTestServer;
import dev.freno.lab.SharedTestCluster;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Tests leader failover and {@code freno group status} for nodes without stores that share a MySQL backend. */
@Tag("slow")
@ExtendWith(LogsOnFailure.class)
@Execution(ExecutionMode.CONCURRENT)
final class BackendTakeoverIT {
    private static final AtomicInteger SCHEMA_COUNT = new AtomicInteger();

    private final MariaDbTestServer backend = SharedTestCluster.cluster().primary();
    private final DatabaseAccount root = SharedTestCluster.cluster().rootUser();
    private final String schema =
            "freno_takeover_" + ProcessHandle.current().pid() + "_" + SCHEMA_COUNT.incrementAndGet();

    @TempDir
    private Path directory;

    private boolean ledAgain;

    /** Creates the backend's tables with the output of {@code freno schema}. */
    @BeforeEach
    void createTables() {
        backend.execute("drop database if exists " + schema);
        backend.execute("create database " + schema);
        ExitCodeAndOutput printed = CommandNode.runWithoutServer("schema");
        assertThat(printed.exitCode()).isZero();
        String tables = printed.out().replaceAll("(?m)^\\s*--.*$", "").replace("EXISTS ", "EXISTS " + schema + ".");
        for (String statement : tables.split(";", -1)) {
            if (!statement.isBlank()) {
                backend.execute(statement);
            }
        }
        // A node takes a released lease at once. Without a lease row, the node would wait five seconds before it leads.
        backend.execute("insert into " + schema + ".service_election (domain, share_domain, service_id,"
                + " last_seen_active) values ('takeover', '', '', from_unixtime(1))");
    }

    @AfterEach
    void drop() {
        backend.execute("drop database " + schema);
    }

    private Path config(int port, String backendHost, int backendPort) throws IOException {
        return Files.writeString(directory.resolve("node-" + port + ".json"), """
                {"ListenPort": %1$d, "HttpAdvertise": "127.0.0.1:%1$d", "Domain": "takeover",
                 "BackendMySQLHost": "%2$s", "BackendMySQLPort": %3$d, "BackendMySQLSchema": "%4$s",
                 "BackendMySQLUser": "%5$s", "BackendMySQLPassword": "%6$s",
                 "Stores": {"MySQL": {"Clusters": {}}}}
                """.formatted(
                        port, backendHost, backendPort, schema, root.name(), root.password()));
    }

    private Path config(int port) throws IOException {
        return config(port, backend.host(), backend.port());
    }

    private LocalNode local() throws IOException {
        return LocalNode.start(config(FreePorts.allocate()));
    }

    /** Returns the node's name in the group. */
    private static String name(NodeUnderTest node) {
        return "127.0.0.1:" + node.port();
    }

    private static void awaitLeading(NodeUnderTest node, String after) {
        eventually("it leads after " + after, NodeUnderTest.SOON, node::isLeader);
    }

    /** Throttles an app, with retries, because a command to the backend can time out on a busy machine. */
    private static void throttle(NodeUnderTest node, String app) {
        eventually(
                "a rule for " + app,
                NodeUnderTest.SOON,
                () -> node.fetchStatus("/throttle-app/" + app + "/ttl/0") == 200);
    }

    @Test
    void newLeaderKeepsTheRulesAfterTheOldOneIsFrozenStoppedOrKilled() throws IOException {
        int port = FreePorts.allocate();
        try (NodeFixture process = NodeFixture.start(List.of(), port, config(port))) {
            awaitLeading(process, "the start");
            try (LocalNode second = local()) {
                second.awaitBodyContaining("/consensus/state", "Healthy");
                throttle(process, "a");

                process.process().sendSignal("STOP");
                awaitLeading(second, "SIGSTOP of the leader");
                assertThat(second.fetchOkBody("/throttled-apps")).contains("\"a\"");
                process.process().sendSignal("CONT");
                eventually("it follows, and does not lead for a moment", NodeUnderTest.SOON, () -> {
                    ledAgain |= process.isLeader();
                    return process.fetchBody("/consensus/status").contains(name(second));
                });
                assertThat(ledAgain).isFalse();
                // One late renewal interrupts the leadership, although the lease row stays with the same node.
                awaitLeading(second, "SIGCONT of the previous leader");
            }
            awaitLeading(process, "a stop in order");
            try (LocalNode third = local()) {
                third.awaitBodyContaining("/consensus/state", "Healthy");
                throttle(process, "b");
                process.process().kill();
                awaitLeading(third, "SIGKILL of the leader");
                assertThat(third.fetchOkBody("/throttled-apps")).contains("\"a\"", "\"b\"");
            }
        }
    }

    /**
     * Imitates a DNS failover of the backend: the name resolves to the new address, and the old address is unreachable.
     */
    @Test
    @SuppressWarnings("try") // The test closes the old address explicitly, before it opens the new one.
    void nodeLeadsAgainAfterItsBackendReturnsAtAnotherAddress() throws Exception {
        Path hosts = Files.writeString(directory.resolve("hosts"), "127.0.0.2 backend.test\n");
        InetSocketAddress server = new InetSocketAddress(backend.host(), backend.port());
        int port = FreePorts.allocate();
        int backendPort = FreePorts.allocate();
        List<String> byHosts = List.of("env", "JAVA_TOOL_OPTIONS=-Djdk.net.hosts.file=" + hosts);
        try (FaultProxy before = FaultProxy.start(new InetSocketAddress("127.0.0.2", backendPort), server);
                NodeFixture node = NodeFixture.start(byHosts, port, config(port, "backend.test", backendPort))) {
            awaitLeading(node, "the start");
            before.close();
            eventually("it gives up", NodeUnderTest.SOON, () -> !node.isLeader());
            Files.writeString(hosts, "127.0.0.3 backend.test\n");
            try (FaultProxy _ = FaultProxy.start(new InetSocketAddress("127.0.0.3", backendPort), server)) {
                awaitLeading(node, "a new address");
            }
        }
    }

    @Test
    void groupStatusShowsTheLeaderAndProblemsWithTheBackendTables() throws IOException {
        try (LocalNode one = local()) {
            awaitLeading(one, "the start");
            try (LocalNode two = local()) {
                two.awaitBodyContaining("/consensus/state", "Healthy");
                two.awaitBodyContaining("/consensus/status", name(one));
                throttle(one, "a");
                eventually(NodeUnderTest.SOON, () -> {
                    // The lease moves to the other node if this JVM or the backend stalls for five seconds.
                    LocalNode leader = two.isLeader() ? two : one;
                    LocalNode follower = leader.equals(one) ? two : one;
                    ExitCodeAndOutput fine = status(0);
                    assertThat(fine.out())
                            .containsPattern("takeover +" + name(leader) + " +leader +[0-5] s ago")
                            .containsPattern("takeover +" + name(follower) + " +healthy ")
                            .contains("in force: 1 throttles, 0 skipped hosts, 0 exemptions");
                    assertThat(fine.err()).isEmpty();
                });
            }
        }
        // On a busy machine a node may end before it has released its lease, which then runs out.
        eventually(NodeUnderTest.SOON, () -> {
            ExitCodeAndOutput nobody = status(1);
            assertThat(nobody.err()).contains("error: domain 'takeover' has no leader with a live lease");
            assertThat(nobody.out()).containsPattern("takeover +- +no leader");
        });

        backend.execute("drop table " + schema + ".service_health");
        backend.execute(
                "alter table " + schema + ".skipped_hosts modify host_name varchar(128) not null, engine = MyISAM");
        backend.execute("drop table " + schema + ".throttled_apps");
        assertThat(status(1).err())
                .contains("warning: service_health: ", "error: throttled_apps: ", "skipped_hosts is MyISAM");
    }

    private ExitCodeAndOutput status(int exitCode) throws IOException {
        ExitCodeAndOutput status = CommandNode.runWithoutServer(
                "group", "status", "--config", config(FreePorts.allocate()).toString());
        assertThat(status.exitCode()).as(status.toString()).isEqualTo(exitCode);
        return status;
    }

    @Test
    void schemaCommandRejectsAnInvalidCollationName() {
        ExitCodeAndOutput refused = CommandNode.runWithoutServer("schema", "--collation", "x; drop");
        assertThat(refused.exitCode()).isEqualTo(2);
        assertThat(refused.err()).contains("'x; drop' is not the name of a collation");
    }
}
