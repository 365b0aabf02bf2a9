package dev.freno.server.features.memcached;

import static dev.freno.server.features.memcached.TestStore.EPOCH;
import static dev.freno.server.features.memcached.TestStore.FRESHNESS_MILLIS;
import static dev.freno.server.features.memcached.TestStore.timeAtMillis;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.time.Moment;
import dev.freno.server.CapturedLog;
import dev.freno.server.counters.CollectedMetrics;
import dev.freno.server.features.memcached.MemcacheSocket.MemcacheCommand;
import dev.freno.server.stores.check.StoreRegistry;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.ResourceLock;

@ResourceLock("log of MemcacheWriter")
class MemcacheWriterTest {
    private static final String KEY = "freno/mysql/s";
    private static final String OTHER = "freno/mysql/t";
    private static final long TICK = MemcacheWriter.TICK.toMillis();
    private static final long RETRY = MemcacheWriter.RETRY.toMillis();

    private final FakeMemcached server = new FakeMemcached();
    private boolean isLeading = true;
    private Moment now = timeAtMillis(0);
    private final TestStore store = TestStore.of("s").addHost();
    private final TestStore other = TestStore.of("t").addHost();
    private final MemcacheWriter feed = feed(store, other);

    private MemcacheWriter feed(TestStore... stores) {
        StoreRegistry served = TestStore.registryOf(stores);
        return new MemcacheWriter(
                new MemcacheSettings(List.of("mc:11211"), "freno"),
                "mc:11211",
                served,
                TestStore.createChecker(served),
                server,
                () -> isLeading,
                () -> now);
    }

    private static MemcacheCommand put(long atMillis, String decimals) {
        return new MemcacheCommand(KEY, (EPOCH + atMillis) + ":" + decimals);
    }

    private static MemcacheCommand delete(String key) {
        return new MemcacheCommand(key, null);
    }

    private static boolean isDelete(MemcacheCommand write) {
        return write.value() == null;
    }

    private static boolean isPut(MemcacheCommand write) {
        return write.value() != null;
    }

    private void tick(MemcacheWriter which, long millis) {
        now = timeAtMillis(millis);
        which.runPublishCycle();
    }

    private void tick(long millis) {
        tick(feed, millis);
    }

    /**
     * Connects at 0 ms, and at 1 ms publishes the first store's value of 0.25, measured at 0 ms. Discards the commands
     * sent so far.
     */
    private void publishFirst() {
        store.recordValue(0.25, 0);
        tick(0);
        tick(1);
        server.drainReceivedBatches();
    }

    private double meter(String name) {
        return CollectedMetrics.collect(feed::addMetricsTo).entrySet().stream()
                .filter(number -> number.getKey().matches("freno_memcache_" + name + "(_total)?\\..*"))
                .mapToDouble(Map.Entry::getValue)
                .sum();
    }

    @Test
    void writerDeletesOldEntriesAfterConnectingAndThenWritesTimestampAndValue() {
        store.recordValue(0.25, 7);
        tick(10);
        assertThat(server.drainReceivedBatches()).containsExactly(List.of(delete(KEY), delete(OTHER)));
        tick(20);
        assertThat(server.drainReceivedWrites()).contains(put(7, "0.250000"));
        assertThat(server.entries()).containsExactly(Map.entry(KEY, (EPOCH + 7) + ":0.250000"));
        assertThat(meter("connected")).isEqualTo(1);
        assertThat(meter("entries")).isEqualTo(1);
        assertThat(meter("sets")).isEqualTo(1);
    }

    @Test
    void unchangedValueIsRewrittenPeriodically() {
        publishFirst();
        tick(TICK);
        assertThat(server.drainReceivedWrites()).contains(put(0, "0.250000"));
        store.recordValue(0.25, TICK);
        tick(2 * TICK);
        assertThat(server.drainReceivedWrites()).contains(put(TICK, "0.250000"));
    }

    @Test
    void changedValueIsWrittenImmediately() {
        publishFirst();
        store.recordValue(1234567.1234565, 2);
        tick(2);
        assertThat(server.drainReceivedWrites()).contains(put(2, "1234567.123457"));
    }

    @Test
    void failedProbeDeletesTheEntryRepeatedlyWhileADelayedWriteCouldArrive() {
        publishFirst();
        store.recordFailure(0, 2);
        tick(2);
        assertThat(server.drainReceivedWrites()).contains(delete(KEY));
        assertThat(server.entries()).isEmpty();
        tick(2 + TICK);
        assertThat(server.drainReceivedWrites()).contains(delete(KEY));
        tick(2 + MemcacheWriter.STALE_WRITE_WINDOW.toMillis());
        server.drainReceivedBatches();
        tick(2 + MemcacheWriter.STALE_WRITE_WINDOW.toMillis() + TICK);
        assertThat(server.drainReceivedWrites()).isEmpty();
    }

    /**
     * The original freno kept writing the last value of a hung server, with a new timestamp (D1 in compatibility.md).
     */
    @Test
    void agingValueIsNoLongerWrittenAndIsDeletedOnceStale() {
        publishFirst();
        long last = FRESHNESS_MILLIS - MemcacheMetricValue.LIFETIME.toMillis();
        tick(last);
        assertThat(server.drainReceivedWrites()).contains(put(0, "0.250000"));
        tick(last + TICK);
        assertThat(server.drainReceivedWrites())
                .noneMatch(MemcacheWriterTest::isPut)
                .doesNotContain(delete(KEY));
        tick(FRESHNESS_MILLIS + 1);
        assertThat(server.drainReceivedWrites()).contains(delete(KEY));
    }

    @Test
    void changedValueThatIsTooOldToPublishDeletesThePreviousEntry() {
        publishFirst();
        store.recordValue(9, 2);
        tick(2 + FRESHNESS_MILLIS / 2);
        assertThat(server.drainReceivedWrites()).contains(delete(KEY)).noneMatch(MemcacheWriterTest::isPut);
    }

    @Test
    void formerLeaderDeletesItsEntriesOnceAndDisconnects() {
        publishFirst();
        isLeading = false;
        tick(2);
        assertThat(server.drainReceivedBatches()).containsExactly(List.of(delete(KEY), delete(OTHER)));
        tick(3 + TICK);
        assertThat(server.drainReceivedBatches()).isEmpty();
        assertThat(server.openConnections()).isZero();
        assertThat(meter("connected")).isZero();
        assertThat(meter("entries")).isZero();
    }

    @Test
    void nodeThatWasNeverLeaderDoesNotConnectToMemcached() {
        isLeading = false;
        tick(0);
        feed.deleteEntriesAndDisconnect();
        assertThat(server.connectAttempts()).isZero();
    }

    /**
     * In the original freno an older value could overwrite a newer one, because each was written by its own task (D48
     * in compatibility.md).
     */
    @Test
    void writerNeverWritesAnOutdatedValueAfterAnOutage() {
        publishFirst();
        store.recordValue(1, 2);
        server.failAfterWrites(0);
        tick(2);
        assertThat(server.openConnections()).isZero();
        store.recordValue(2, 3);
        tick(3);
        store.recordValue(3, RETRY);
        server.drainReceivedBatches();
        tick(2 + RETRY);
        tick(3 + RETRY);
        assertThat(server.drainReceivedWrites())
                .startsWith(delete(KEY), delete(OTHER))
                .contains(put(RETRY, "3.000000"))
                .doesNotContain(put(2, "1.000000"), put(3, "2.000000"));
    }

    @Test
    void writerDeletesTheEntryOfAStoreThatFailedDuringAnOutage() {
        publishFirst();
        server.failAfterWrites(0);
        store.recordFailure(0, 2);
        tick(2);
        assertThat(server.entries()).containsKey(KEY);
        tick(2 + RETRY);
        assertThat(server.entries()).isEmpty();
        server.drainReceivedBatches();
        tick(2 + RETRY + TICK);
        assertThat(server.drainReceivedWrites()).contains(delete(KEY));
    }

    @Test
    void unreachableServerIsRetriedPeriodicallyAndLoggedOnce() {
        server.refuseConnections(true);
        try (CapturedLog log = new CapturedLog(MemcacheWriter.class)) {
            for (long millis = 0; millis < 10 * RETRY; millis += 10) {
                tick(millis);
            }
            assertThat(server.connectAttempts()).isEqualTo(10);
            assertThat(log.lines())
                    .containsExactly("WARN memcached mc:11211: refused; the values of 2 stores are missing there,"
                            + " trying again every 500 ms");
            assertThat(meter("failures")).isEqualTo(10);
            server.refuseConnections(false);
            tick(10 * RETRY);
            tick(10 * RETRY + 10);
            assertThat(log.lines()).hasSize(2).last().asString().startsWith("INFO memcached mc:11211: connected");
        }
    }

    @Test
    void serverThatAcceptsConnectionsButDoesNotAnswerReceivesNoValues() {
        store.recordValue(1, 0);
        for (int attempt = 0; attempt < 3; attempt++) {
            server.failAfterWrites(0);
            tick(attempt * RETRY);
        }
        assertThat(server.drainReceivedWrites()).isNotEmpty().allMatch(MemcacheWriterTest::isDelete);
        assertThat(server.openConnections()).isZero();
    }

    @Test
    void manyStoresAreWrittenInBatchesOfLimitedSize() {
        List<TestStore> stores = new ArrayList<>(fresh(700));
        IntStream.range(700, 1_200)
                .forEach(i -> stores.add(TestStore.of("m" + i).addHost()));
        MemcacheWriter many = feed(stores.toArray(TestStore[]::new));
        tick(many, 0);
        server.drainReceivedBatches();
        tick(many, 10);
        List<List<MemcacheCommand>> batches = server.drainReceivedBatches();
        assertThat(batches).hasSize(3).allMatch(batch -> batch.size() <= MemcacheWriter.MAX_BATCH);
        assertThat(batches.stream().flatMap(List::stream))
                .hasSize(1_200)
                .filteredOn(MemcacheWriterTest::isPut)
                .hasSize(700);
    }

    /**
     * Regression: the values of the second batch were read before the first batch was sent, however long that batch
     * took.
     */
    @Test
    void valuesAreReadAgainBeforeEachBatch() {
        List<TestStore> stores = fresh(2 * MemcacheWriter.MAX_BATCH);
        MemcacheWriter many = feed(stores.toArray(TestStore[]::new));
        tick(many, 0);
        server.drainReceivedBatches();
        server.onBatch(() -> {
            stores.forEach(each -> each.recordFailure(0, 2));
            now = timeAtMillis(400);
        });
        tick(many, 1);
        List<List<MemcacheCommand>> batches = server.drainReceivedBatches();
        assertThat(batches).hasSize(2);
        assertThat(batches.getFirst()).allMatch(MemcacheWriterTest::isPut);
        assertThat(batches.getLast()).isNotEmpty().allMatch(MemcacheWriterTest::isDelete);
    }

    @Test
    void losingLeadershipBetweenBatchesDeletesTheRemainingEntries() {
        MemcacheWriter many = feed(fresh(2 * MemcacheWriter.MAX_BATCH).toArray(TestStore[]::new));
        tick(many, 0);
        server.drainReceivedBatches();
        server.onBatch(() -> isLeading = false);
        tick(many, 1);
        assertThat(server.drainReceivedBatches().getLast()).isNotEmpty().allMatch(MemcacheWriterTest::isDelete);
    }

    private static List<TestStore> fresh(int count) {
        return IntStream.range(0, count)
                .mapToObj(i -> TestStore.of("m" + i).addHost().recordValue(1, 0))
                .toList();
    }

    @Test
    void idleWriterPeriodicallyTestsItsConnection() {
        tick(0);
        tick(10);
        long quiet = 10 + MemcacheWriter.STALE_WRITE_WINDOW.toMillis() + MemcacheWriter.IDLE.toMillis();
        tick(quiet);
        assertThat(server.drainReceivedWrites()).last().isEqualTo(delete(KEY));
        tick(quiet + 10);
        assertThat(server.drainReceivedWrites()).isEmpty();
        server.failAfterWrites(0);
        tick(quiet + MemcacheWriter.IDLE.toMillis());
        assertThat(meter("connected")).isZero();
    }

    @Test
    void cacheEntryIsStillDeletedRepeatedlyAfterASlowConnect() {
        long late = 2 * MemcacheWriter.STALE_WRITE_WINDOW.toMillis();
        server.onConnect(() -> now = timeAtMillis(late));
        tick(0);
        tick(late + TICK);
        assertThat(server.drainReceivedWrites()).contains(delete(KEY));
        tick(late + 2 * TICK);
        assertThat(server.drainReceivedWrites()).contains(delete(KEY));
    }
}
