package dev.freno.server.features.memcached;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.time.Moment;
import dev.freno.core.time.TimeSource;
import dev.freno.lab.Eventually;
import dev.freno.server.CapturedLog;
import dev.freno.server.counters.CollectedMetrics;
import dev.freno.server.features.memcached.MemcacheSocket.MemcacheCommand;
import dev.freno.server.stores.check.StoreRegistry;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@ResourceLock("log of MemcacheWriter")
class MemcachePublisherTest {
    private static final long START = System.nanoTime();
    private static final TimeSource MOMENTS = () -> new Moment(System.nanoTime() - START, System.currentTimeMillis());

    private final CountDownLatch letGo = new CountDownLatch(1);
    private final Map<String, String> entries = new ConcurrentHashMap<>();

    private MemcachePublisher publisher(
            List<String> servers, List<TestStore> stores, MemcacheSocket.MemcacheConnector connector) {
        StoreRegistry served = TestStore.registryOf(stores.toArray(TestStore[]::new));
        return new MemcachePublisher(
                new MemcacheSettings(servers, "freno"),
                served,
                TestStore.createChecker(served),
                () -> true,
                MOMENTS,
                connector);
    }

    private MemcacheSocket remembering() {
        return new MemcacheSocket(new Socket()) {
            @Override
            void executeBatch(List<MemcacheCommand> batch) {
                batch.forEach(write -> entries.compute(write.key(), (key, before) -> write.value()));
            }

            @Override
            public void close() {}
        };
    }

    private static TestStore fresh(String name) {
        TestStore store =
                TestStore.withMaxValueAge(name, Duration.ofMinutes(10)).addHost();
        return store.recordValue(1, MOMENTS.now().nanos() / TestStore.MILLI);
    }

    /** The checksums were computed by another program; the first key's is the check value of CRC-32/ISO-HDLC. */
    @ParameterizedTest
    @CsvSource({
        "123456789, 3421780262",
        "freno/mysql/main1, 3181114053",
        "freno/mysql/main2, 613589887",
        "freno/mysql/a, 3874167665",
        "freno/mysql/b, 2145536715",
        "freno-production/mysql/main1, 653676168",
        "freno/mysql/größe, 568558297",
    })
    void keyIsAssignedToAServerByItsCrc32ModuloTheServerCount(String key, long checksum) {
        for (int servers = 1; servers <= 7; servers++) {
            assertThat(MemcacheWriter.serverIndexForKey(key, servers)).isEqualTo((int) (checksum % servers));
        }
    }

    @Test
    void keysThatAreTooLongOrContainSpacesOrControlCharactersAreInvalid() {
        assertThat(MemcacheWriter.isValidKey("freno/mysql/" + "m".repeat(238))).isTrue();
        assertThat(MemcacheWriter.isValidKey("freno/mysql/" + "m".repeat(239))).isFalse();
        assertThat(MemcacheWriter.isValidKey("freno/mysql/" + "ß".repeat(120))).isFalse();
        assertThat(MemcacheWriter.isValidKey("freno/mysql/a b")).isFalse();
        assertThat(MemcacheWriter.isValidKey("freno/mysql/a\nb")).isFalse();
        assertThat(MemcacheWriter.isValidKey("freno/mysql/a\u007fb")).isFalse();
    }

    /** {@code freno/mysql/main1} belongs to the first of three servers, {@code freno/mysql/main2} to the second. */
    @Test
    void hungServerBlocksNeitherOtherServersNorShutdown() {
        CountDownLatch hangs = new CountDownLatch(1);
        MemcacheSocket.MemcacheConnector connector = (server, attempt) -> {
            if (server.host().equals("hung")) {
                hangs.countDown();
                try {
                    letGo.await();
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                }
            }
            return remembering();
        };
        List<TestStore> stores = List.of(fresh("main1"), fresh("main2"));
        MemcachePublisher publisher = publisher(List.of("fine:1", "hung:2", "idle:3"), stores, connector);
        try (CapturedLog log = new CapturedLog(MemcachePublisher.class)) {
            publisher.start();
            Eventually.eventually(
                    "an entry, and a server that hangs",
                    () -> entries.containsKey("freno/mysql/main1") && hangs.getCount() == 0);
            assertThat(entries).doesNotContainKey("freno/mysql/main2");
            publisher.close();
            assertThat(entries).isEmpty();
            assertThat(log.lines())
                    .containsExactly("WARN freno-memcached-hung:2 is still waiting for its server; it ends by itself");
        } finally {
            letGo.countDown();
        }
        Eventually.eventually("threads", () -> threads().isEmpty());
        assertThat(entries).isEmpty();
    }

    /** Regression: {@code /metrics} failed if a server was listed twice to give it a larger share of the keys. */
    @Test
    void serverListedTwiceReceivesTheKeysOfBothPositions() {
        List<TestStore> stores = List.of(fresh("main1"), fresh("main2"));
        try (MemcachePublisher publisher =
                publisher(List.of("twice:1", "twice:1", "idle:3"), stores, (server, attempt) -> remembering())) {
            publisher.start();
            Eventually.eventually(
                    "entries", () -> entries.keySet().containsAll(Set.of("freno/mysql/main1", "freno/mysql/main2")));
            assertThat(CollectedMetrics.collect(publisher::addMetrics)).isNotEmpty();
        }
    }

    @Test
    void publisherWithoutServersStartsNoThreads() {
        try (MemcachePublisher publisher = publisher(List.of(), List.of(fresh("main1")), (server, attempt) -> {
            throw new AssertionError();
        })) {
            publisher.start();
            // The threads of a publisher that was closed earlier may take a moment to end.
            Eventually.eventually("no thread", () -> threads().isEmpty());
        }
    }

    @Test
    void storeWithAnInvalidMemcachedKeyIsSkippedWithAWarning() {
        try (CapturedLog log = new CapturedLog(MemcacheWriter.class)) {
            publisher(List.of("mc:1"), List.of(TestStore.of("a b")), (server, attempt) -> remembering())
                    .close();
            assertThat(log.lines())
                    .containsExactly(
                            "WARN mysql/a b: not published, 'freno/mysql/a b' is not a key that memcached takes");
        }
    }

    @Test
    void storeWhoseValuesGoStaleBeforeEntriesExpireIsSkippedWithAWarning() {
        TestStore hasty = TestStore.withMaxValueAge("hasty", Duration.ofMillis(900));
        try (CapturedLog log = new CapturedLog(MemcacheWriter.class)) {
            publisher(List.of("mc:1"), List.of(hasty), (server, attempt) -> remembering())
                    .close();
            assertThat(log.lines())
                    .containsExactly("WARN mysql/hasty: not published, memcached keeps a value for up to 1000 ms and"
                            + " metric default is stale after 900 ms");
        }
    }

    private static List<String> threads() {
        return Stream.of(Thread.getAllStackTraces().keySet().toArray(Thread[]::new))
                .map(Thread::getName)
                .filter(name -> name.startsWith("freno-memcached"))
                .toList();
    }
}
