package dev.freno.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.lab.ChildProcess;
import dev.freno.lab.Eventually;
import dev.freno.lab.FreePorts;
import dev.freno.lab.MariaDbCluster;
import dev.freno.lab.NeedsProgram;
import dev.freno.lab.Program;
import dev.freno.lab.SharedTestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests the responses that clients get through {@code packaging/haproxy.cfg} while the leader of three nodes changes.
 */
@ExtendWith(LogsOnFailure.class)
@Tag("slow")
@NeedsProgram(Program.HAPROXY)
final class HaProxyFrontIT {
    static final Path CONFIG = FrenoProcess.PROJECT.resolve("packaging/haproxy.cfg");
    private static final Duration SOON = Duration.ofMinutes(2);
    private static final String STEADY = "/check/app/mysql/steady";
    private static final String HELD = "/check/held/mysql/steady";

    /** A check that returns 200 from any leader, and 404 while the group has no leader. */
    private static final String ANY_LEADER = "/check-if-exists/app/mysql/missing";

    private static final int PORT = FreePorts.allocate();

    @TempDir
    private static Path directory = Path.of("");

    private static @Nullable GroupFixture group;
    private static @Nullable ChildProcess proxy;

    @BeforeAll
    static void start() throws IOException {
        MariaDbCluster lab = SharedTestCluster.reset();
        group = new GroupFixture(directory, """
                {"User": "%s", "Password": "%s", "MetricQuery": "select 0.25", "ThrottleThreshold": 1,
                 "ProbeDeadlineMillis": 20000, "FreshnessMillis": 20000, "Clusters": {
                  "steady": {"StaticHostsSettings": {"Hosts": ["%s"]}}}}""".formatted(
                        lab.probeUser().name(),
                        lab.probeUser().password(),
                        lab.replica(0).address()));
        List<Integer> nodes = group.members().stream().map(GroupMember::port).toList();
        // During a slow election, a follower returns 404 after 1.7 s. HAProxy would time out first, and return 504.
        String template = Files.readString(CONFIG).replace("set-timeout server 1500ms", "set-timeout server 10s");
        proxy = start(template, PORT, nodes, directory);
    }

    /** Starts HAProxy with the text of {@link #CONFIG}, but with local addresses and a long health check timeout. */
    static ChildProcess start(String template, int port, List<Integer> nodes, Path directory) throws IOException {
        String text = template.replace("bind :9777", "bind 127.0.0.1:" + port)
                .replace("timeout check 1000ms", "timeout check 10s");
        for (int node = 1; node <= nodes.size(); node++) {
            text = text.replace("freno" + node + ".example.com:9777", "127.0.0.1:" + nodes.get(node - 1));
        }
        assertThat(text).doesNotContain("example.com", "bind :").contains("timeout check 10s");
        Path config = Files.writeString(directory.resolve("haproxy.cfg"), text);
        String haproxy = Program.HAPROXY.path();
        return ChildProcess.start(List.of(haproxy, "-db", "-f", config.toString()), directory.resolve("haproxy.log"));
    }

    private static GroupFixture group() {
        return Objects.requireNonNull(group);
    }

    @AfterAll
    static void stop() {
        if (proxy != null) {
            proxy.close();
        }
        if (group != null) {
            group.close();
        }
    }

    /** Starts all three nodes. The first node is a separate process, so that a test can kill it. */
    @BeforeEach
    void heal() {
        GroupMember first = group().members().getFirst();
        if (!first.isStarted()) {
            first.start(List.of(), group().members());
        }
        group().startAll();
        assertWithProxyLog(() -> Eventually.eventually(SOON, () -> {
            assertThat(fetchStatus(STEADY)).isEqualTo(200);
            assertThat(fetchStatus("/leader-check")).isEqualTo(200);
            assertThat(group().members()).allMatch(member -> member.respondsOk(ANY_LEADER));
        }));
    }

    /** Runs an assertion, and adds HAProxy's log to its failure. */
    private static void assertWithProxyLog(Runnable expectation) {
        try {
            expectation.run();
        } catch (AssertionError e) {
            throw new AssertionError(Objects.requireNonNull(proxy).logTail(), e);
        }
    }

    /** Sends a request on a new connection, and returns the HTTP status, or 0 if there is no response. */
    private static int fetchStatus(String path) {
        try (KeepAliveConnection connection = new KeepAliveConnection(PORT)) {
            return connection.get(path);
        } catch (IOException e) {
            return 0;
        }
    }

    /**
     * Repeats a request until it returns this status, because the leader can change at any time. Returns all statuses
     * received.
     */
    private static Set<Integer> await(String path, int status) {
        Set<Integer> all = new HashSet<>();
        assertWithProxyLog(() -> Eventually.eventually(SOON, () -> {
            all.add(fetchStatus(path));
            assertThat(all).as(path).contains(status);
        }));
        return all;
    }

    /** How the leader's process ends. */
    enum Departure {
        KILLED,
        STOPPED_IN_ORDER
    }

    /**
     * Regression: HAProxy retried a failed check only on the dead leader, so the client got no response, or HAProxy's
     * own 503.
     */
    @ParameterizedTest
    @EnumSource
    void haProxyRoutesChecksToTheNewLeaderWhichHasTheSameRules(Departure departure) throws InterruptedException {
        await("/throttle-app/held", 200);
        // A node without any log entry cannot vote, so the leader must stay up until all nodes have the rule.
        group().members().forEach(member -> member.runningNode().awaitBodyContaining("/throttled-apps", "held"));
        GroupMember leader = group().members().get(departure == Departure.KILLED ? 0 : 1);
        group().transferLeadershipTo(leader);

        Set<Integer> meanwhile = ConcurrentHashMap.newKeySet();
        Set<Integer> held = ConcurrentHashMap.newKeySet();
        Set<Integer> ofAnyLeader = ConcurrentHashMap.newKeySet();
        AtomicBoolean over = new AtomicBoolean();
        List<Thread> clients = IntStream.range(0, 4)
                .mapToObj(client -> Thread.ofVirtual().start(() -> {
                    while (!over.get()) {
                        ofAnyLeader.add(fetchStatus(ANY_LEADER));
                        LockSupport.parkNanos(10_000_000); // leaves CPU time to the nodes, which run in this JVM
                    }
                }))
                .toList();
        Eventually.eventually("checks are answered", () -> ofAnyLeader.contains(200));
        CompletableFuture<Void> gone = CompletableFuture.runAsync(leader::close); // kills a process
        assertWithProxyLog(() -> Eventually.eventually(SOON, () -> {
            boolean isGone = gone.isDone();
            int refused = fetchStatus(HELD);
            held.add(refused);
            int status = fetchStatus(STEADY);
            meanwhile.add(status);
            assertThat(isGone).isTrue();
            assertThat(refused).isEqualTo(417);
            assertThat(status).isEqualTo(200);
            assertThat(fetchStatus("/leader-check")).isEqualTo(200);
        }));
        gone.join();
        over.set(true);
        for (Thread client : clients) {
            client.join();
        }

        assertThat(held).doesNotContain(200);
        // no leader yet, or a new leader that has no readings yet
        assertThat(meanwhile).isSubsetOf(200, 404, 500);
        assertThat(ofAnyLeader).isSubsetOf(200, 404);
        await("/unthrottle-app/held", 200);
        assertThat(await(HELD, 200)).doesNotContain(417);
    }
}
