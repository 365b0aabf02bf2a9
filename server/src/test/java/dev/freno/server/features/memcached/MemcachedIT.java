package dev.freno.server.features.memcached;

import static dev.freno.server.LocalNode.FRESHNESS_NANOS;
import static dev.freno.server.LocalNode.clusterJson;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.lab.Eventually;
import dev.freno.lab.FreePorts;
import dev.freno.lab.MariaDbCluster;
import dev.freno.lab.Memcached;
import dev.freno.lab.NeedsProgram;
import dev.freno.lab.Program;
import dev.freno.lab.SharedTestCluster;
import dev.freno.server.LocalNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.CRC32;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A real node publishes to four memcached servers: two real ones, an unresolvable name, and a closed port. The tests
 * read the entries with an ordinary client.
 */
@NeedsProgram(Program.MEMCACHED)
@Tag("slow")
class MemcachedIT {
    private static final int SERVERS = 4;
    private static final String STEADY = storeOn(0);
    private static final String OTHER = storeOn(1);
    private static final List<String> LOST = List.of(storeOn(2), storeOn(3));
    private static final String UNKNOWN = "no-such-host.invalid:11211";
    private static final String DEAD = "127.0.0.1:" + FreePorts.allocate();
    private static final long SLACK_MILLIS = 500;
    private static final int MANY = 300;

    private static MariaDbCluster lab;
    private static Memcached first;
    private static Memcached second;
    private static LocalNode node;

    /** A parsed memcached entry. */
    private record Entry(long epochMillis, String value) {
        static Entry parse(String text) {
            String[] parts = text.split(":", 2);
            return new Entry(Long.parseLong(parts[0]), parts[1]);
        }
    }

    /** Returns a store name whose key maps to the memcached server with this index. */
    private static String storeOn(int server) {
        return IntStream.iterate(0, i -> i + 1)
                .mapToObj(i -> "store" + i)
                .filter(name -> crc32(key(name)) % SERVERS == server)
                .findFirst()
                .orElseThrow();
    }

    private static long crc32(String key) {
        CRC32 checksum = new CRC32();
        checksum.update(key.getBytes(StandardCharsets.UTF_8));
        return checksum.getValue();
    }

    private static String key(String store) {
        return "here/mysql/" + store;
    }

    @BeforeAll
    static void start() {
        lab = SharedTestCluster.reset();
        first = new Memcached();
        second = new Memcached();
        node = node();
    }

    private static LocalNode node() {
        return node("operate");
    }

    private static LocalNode node(String everybodyMay) {
        String replica = lab.replica(0).address();
        String quarter = "\"MetricQuery\": \"select 0.25\"";
        return LocalNode.prepareConfigWithKeys(
                        lab,
                        "\"Anonymous\": \"%s\", \"MemcachePath\": \"here\", \"MemcacheServers\": [\"%s\", \"%s\", \"%s\", \"%s\"]"
                                .formatted(everybodyMay, first.address(), second.address(), UNKNOWN, DEAD),
                        clusterJson(STEADY, quarter, replica),
                        clusterJson(OTHER, "\"MetricQuery\": \"select 7.5\"", replica),
                        clusterJson(LOST.get(0), quarter, replica),
                        clusterJson(LOST.get(1), quarter, replica))
                .start();
    }

    @BeforeEach
    void awaitEntries() {
        lab = SharedTestCluster.reset();
        awaitEntry(first, STEADY);
        awaitEntry(second, OTHER);
    }

    @AfterEach
    void heal() {
        SharedTestCluster.reset();
    }

    @AfterAll
    static void stop() {
        if (node != null) {
            node.close();
            assertThat(node.fatalErrors()).isEmpty();
            assertNoThreadsAreLeft();
            first.close();
            second.close();
        }
    }

    private static void assertNoThreadsAreLeft() {
        Eventually.eventually(
                "threads",
                () -> Thread.getAllStackTraces().keySet().stream()
                        .map(thread -> thread.getName().toLowerCase(Locale.ROOT))
                        .noneMatch(name -> name.contains("memcached") || name.contains("heal-session")));
    }

    private static Optional<Entry> read(Memcached server, String store) {
        return server.readValue(key(store)).map(Entry::parse);
    }

    private static Entry awaitEntry(Memcached server, String store) {
        return Eventually.eventually(
                        "entry of " + store + ", log: " + server.logTail(),
                        LocalNode.AWAIT_TIMEOUT,
                        () -> read(server, store),
                        Optional::isPresent)
                .orElseThrow();
    }

    private static void awaitNewEntry(Memcached server, String store, long epochMillis) {
        Eventually.eventually(
                "entry of " + store,
                LocalNode.AWAIT_TIMEOUT,
                () -> read(server, store),
                entry -> entry.isPresent() && entry.get().epochMillis() > epochMillis);
    }

    private static long memcacheVar(String server, String name) {
        return node.get("/debug/vars")
                .body()
                .get("memcache." + server + "." + name)
                .asLong();
    }

    @Test
    void entryContainsTheMeasurementTimeAndTheValueWithSixDecimals() {
        long asked = System.currentTimeMillis();
        Entry entry = awaitEntry(first, STEADY);
        assertThat(entry.epochMillis())
                .isBetween(asked - FRESHNESS_NANOS / 1_000_000 - SLACK_MILLIS, System.currentTimeMillis());
        assertThat(entry.value()).isEqualTo("0.250000");
        assertThat(awaitEntry(second, OTHER).value()).isEqualTo("7.500000");
        assertThat(read(second, STEADY)).isEmpty();
        awaitNewEntry(first, STEADY, entry.epochMillis());
    }

    @Test
    void nodeThatRequiresALoginStillPublishesToMemcached() {
        node.close();
        node = node("none");
        try {
            assertThat(node.get("/check/app/mysql/" + STEADY).status()).isEqualTo(401);
            awaitEntry(first, STEADY);
        } finally {
            node.close();
            node = node();
        }
    }

    /**
     * In the original freno, one unresolvable name at startup silently disabled all publishing (D38 in
     * compatibility.md).
     */
    @Test
    void deadOrUnresolvableServerLosesOnlyItsOwnKeysAndShowsInMetrics() {
        awaitEntry(first, STEADY);
        awaitEntry(second, OTHER);
        for (String store : LOST) {
            node.awaitCheckStatus(store, 200);
        }
        Eventually.eventually(
                "connected", LocalNode.AWAIT_TIMEOUT, () -> memcacheVar(first.address(), "connected") == 1);
        for (String lost : List.of(UNKNOWN, DEAD)) {
            assertThat(memcacheVar(lost, "connected")).isZero();
            assertThat(memcacheVar(lost, "sets")).isZero();
            Eventually.eventually("attempts", LocalNode.AWAIT_TIMEOUT, () -> memcacheVar(lost, "failures") > 1);
            assertThat(node.text("/metrics")).contains("freno_memcache_connected{server=\"" + lost + "\"} 0.0");
        }
    }

    /** The original freno kept writing new entries for a hung server (D1 in compatibility.md). */
    @Test
    void entryDisappearsWhenTheStoreGoesStaleAndReturnsOnRecovery() {
        lab.freezeReplica(0);
        long oldest = 0;
        long deadline = System.nanoTime() + LocalNode.AWAIT_TIMEOUT.toNanos();
        while (node.sendCheck(STEADY).status() == 200 && System.nanoTime() < deadline) {
            long asked = System.currentTimeMillis();
            Optional<Entry> entry = read(first, STEADY);
            oldest = Math.max(
                    oldest, entry.map(found -> asked - found.epochMillis()).orElse(0L));
        }
        assertThat(oldest).isLessThan(FRESHNESS_NANOS / 1_000_000 + SLACK_MILLIS);
        assertThat(node.sendCheck(STEADY).reason()).isIn("STALE", "PROBE_FAILED");
        Eventually.eventually("entry", LocalNode.AWAIT_TIMEOUT, () -> read(first, STEADY), Optional::isEmpty);
        for (int i = 0; i < MANY; i++) {
            assertThat(read(first, STEADY)).isEmpty();
        }
        lab.repairAllServers();
        awaitEntry(first, STEADY);
    }

    @Test
    void entriesAreRewrittenAfterMemcachedRestarts() {
        first.kill();
        Eventually.eventually("failure", LocalNode.AWAIT_TIMEOUT, () -> memcacheVar(first.address(), "connected") == 0);
        node.awaitCheckStatus(STEADY, 200);
        awaitNewEntry(second, OTHER, System.currentTimeMillis());
        first.start();
        awaitNewEntry(first, STEADY, System.currentTimeMillis());
    }

    @Test
    void frozenMemcachedDoesNotAffectOtherServersAndIsUpdatedOnceResumed() {
        first.freezeProcess();
        long frozen = System.currentTimeMillis();
        try {
            Eventually.eventually(
                    "failures", LocalNode.AWAIT_TIMEOUT, () -> memcacheVar(first.address(), "failures") > 3);
            awaitNewEntry(second, OTHER, frozen + 1_000);
            node.awaitCheckStatus(STEADY, 200);
            assertThat(connectionsTo(first.port())).isLessThan(10);
        } finally {
            first.resumeProcess();
        }
        long thawed = System.currentTimeMillis();
        awaitNewEntry(first, STEADY, thawed);
        for (int i = 0; i < MANY; i++) {
            assertThat(read(first, STEADY).map(Entry::epochMillis).orElse(thawed))
                    .isGreaterThanOrEqualTo(thawed - FRESHNESS_NANOS / 1_000_000);
        }
    }

    /** Counts the established connections to a local port, on IPv4 and dual-stack sockets. */
    private static long connectionsTo(int port) {
        String remote = ":%04X 01 ".formatted(port);
        return Stream.of("tcp", "tcp6")
                .map(table -> Path.of("/proc/self/net", table))
                .filter(Files::exists)
                .flatMap(MemcachedIT::lines)
                .filter(line -> line.contains(remote))
                .count();
    }

    private static Stream<String> lines(Path file) {
        try {
            return Files.readAllLines(file).stream();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void shutdownDeletesTheEntriesEvenIfAnotherServerIsFrozen() {
        node.close();
        try {
            assertThat(read(first, STEADY)).isEmpty();
            assertThat(read(second, OTHER)).isEmpty();
        } finally {
            node = node();
        }
        awaitEntry(first, STEADY);
        first.freezeProcess();
        try {
            node.close();
            assertThat(read(second, OTHER)).isEmpty();
        } finally {
            first.resumeProcess();
            node = node();
        }
        awaitEntry(first, STEADY);
    }
}
