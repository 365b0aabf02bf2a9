package dev.freno.server.features.memcached;

import static dev.freno.server.features.memcached.TestStore.FRESHNESS_MILLIS;
import static dev.freno.server.features.memcached.TestStore.MILLI;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.check.CheckReason;
import dev.freno.core.check.CheckRequest;
import dev.freno.core.rules.Expiry;
import dev.freno.core.rules.Pause;
import dev.freno.core.rules.RuleOrigin;
import dev.freno.server.http.FakeGroup;
import dev.freno.server.stores.check.Checker;
import dev.freno.server.stores.check.StoreRegistry;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class MemcacheMetricValueTest {
    private static final long LIFETIME_MILLIS = MemcacheMetricValue.LIFETIME.toMillis();

    private static MemcacheMetricValue value(double value, long atNanos) {
        return new MemcacheMetricValue(value, atNanos, false);
    }

    private static MemcacheMetricValue late(double value, long atNanos) {
        return new MemcacheMetricValue(value, atNanos, true);
    }

    private static @Nullable MemcacheMetricValue of(TestStore store, long nowMillis) {
        return of(nowMillis, store);
    }

    /** Returns the value that would be published for the first of these stores. */
    private static @Nullable MemcacheMetricValue of(long nowMillis, TestStore... served) {
        StoreRegistry stores = TestStore.registryOf(served);
        return MemcacheMetricValue.of(
                served[0].liveStore(), stores, TestStore.createChecker(stores), TestStore.timeAtMillis(nowMillis));
    }

    @Test
    void storeWithoutAValueIsNotPublished() {
        TestStore store = TestStore.of("s");
        assertThat(of(store, 0)).isNull();
        assertThat(of(store.addHost(), 0)).isNull();
        assertThat(of(store.recordValue(1, 5).removeHosts(6), 6)).isNull();
    }

    @Test
    void freshValueIsPublishedEvenAboveTheThreshold() {
        assertThat(of(TestStore.of("s").addHost().recordValue(0.25, 10), 60)).isEqualTo(value(0.25, 10 * MILLI));
        assertThat(of(TestStore.of("s").addHost().recordValue(7.5, 10), 60)).isEqualTo(value(7.5, 10 * MILLI));
    }

    /**
     * The original freno kept publishing the last value of a hung server as if it were new (D1 in compatibility.md).
     */
    @Test
    void valueIsNoLongerPublishedOnceItsEntryCouldOutliveItsFreshness() {
        TestStore store = TestStore.of("s").addHost().recordValue(2, 0);
        assertThat(of(store, FRESHNESS_MILLIS - LIFETIME_MILLIS)).isEqualTo(value(2, 0));
        assertThat(of(store, FRESHNESS_MILLIS - LIFETIME_MILLIS + 1)).isEqualTo(late(2, 0));
        assertThat(of(store, FRESHNESS_MILLIS)).isEqualTo(late(2, 0));
        assertThat(of(store, FRESHNESS_MILLIS + 1)).isNull();
    }

    /** The original freno published NaN if a server returned it (D4 in compatibility.md). */
    @Test
    void nanInfiniteAndNegativeValuesAreNotPublished() {
        for (double nonsense : new double[] {Double.NaN, Double.POSITIVE_INFINITY, Double.NEGATIVE_INFINITY, -2}) {
            TestStore store = TestStore.of("s").addHost().recordValue(1, 0).recordValue(nonsense, 10);
            assertThat(of(store, 20)).as("%s", nonsense).isNull();
        }
    }

    @Test
    void storeWithAFailedProbeIsNotPublished() {
        assertThat(of(TestStore.of("s").addHost().recordValue(1, 0).recordFailure(0, 10), 10))
                .isNull();
    }

    @Test
    void firstMetricIsPublishedOnlyWhileAllOtherMetricsAreHealthy() {
        TestStore store = new TestStore("s", "lag", "load").addHost().recordValue(0, 7, 100);
        assertThat(of(store, 100)).isNull();
        assertThat(of(store.recordValue(1, 5, 50), 100)).isEqualTo(value(7, 100 * MILLI));
        assertThat(of(store, 50 + FRESHNESS_MILLIS - LIFETIME_MILLIS + 1)).isEqualTo(late(7, 100 * MILLI));
        assertThat(of(store, 51 + FRESHNESS_MILLIS)).isNull();
        assertThat(of(store.recordValue(1, 5.5, 110), 120)).isNull();
        assertThat(of(store.recordFailure(1, 120), 120)).isNull();
    }

    /**
     * Regression: a non-throttling metric, such as PostgreSQL's oldest snapshot, deleted the entry while checks were
     * allowed.
     */
    @Test
    void nonThrottlingMetricDoesNotAffectPublishing() {
        TestStore store =
                TestStore.withLagPrediction("s").addHost().recordValue(1, 100).recordValue(1, 600, 100);
        assertThat(of(store, 100)).isEqualTo(value(1, 100 * MILLI));
        assertThat(of(store.recordFailure(1, 110), 120)).isEqualTo(value(1, 100 * MILLI));
    }

    /**
     * Regression: the entry showed a low value while checks were refused because the lag was about to exceed the
     * threshold.
     */
    @Test
    void lagPredictedToExceedTheThresholdIsNotPublished() {
        TestStore store =
                TestStore.withLagPrediction("s").addHost().recordValue(0.1, 0).recordValue(0.1, 100);
        assertThat(of(store, 100)).isEqualTo(value(0.1, 100 * MILLI));
        assertThat(of(store.recordValue(1.2, 1_300), 1_300)).isNull();
    }

    /**
     * Regression: the entry stayed while checks were refused because another leader of the share domain reported the
     * store as unhealthy.
     */
    @Test
    void storeThatIsUnhealthyInTheShareDomainIsNotPublished() {
        for (double value : new double[] {1, 7}) {
            TestStore store = TestStore.of("s").addHost().recordValue(value, 10);
            StoreRegistry stores = TestStore.registryOf(store);
            Checker checker = TestStore.createChecker(stores);
            stores.setShareDomainHealth((key, nowNanos) -> false);
            assertThat(MemcacheMetricValue.of(store.liveStore(), stores, checker, TestStore.timeAtMillis(10)))
                    .isNull();
        }
    }

    private static @Nullable MemcacheMetricValue of(TestStore store, TestStore required, long nowMillis) {
        return of(nowMillis, store, required);
    }

    /**
     * A reader of memcached sees only this store's value, so the entry must disappear when a required store becomes
     * unhealthy.
     */
    @Test
    void storeIsPublishedOnlyWhileItsRequiredStoreIsHealthy() {
        TestStore store =
                TestStore.dependingOnStore("orders", "primary").addHost().recordValue(1, 100);
        TestStore primary = TestStore.of("primary").addHost().recordValue(5, 50);
        assertThat(of(store, primary, 100)).isEqualTo(value(1, 100 * MILLI));
        assertThat(of(store, primary, 50 + FRESHNESS_MILLIS - LIFETIME_MILLIS + 1))
                .isEqualTo(late(1, 100 * MILLI));
        assertThat(of(store, primary.recordValue(5.5, 110), 120)).isNull();
        assertThat(of(store, primary.recordValue(1, 130).recordFailure(0, 140), 150))
                .isNull();
        assertThat(of(store, 150)).as("it is not served").isNull();
    }

    /**
     * Regression: a value above the threshold stayed published while a required store refused writes, so apps with a
     * higher threshold of their own kept writing.
     */
    @Test
    void valueAboveTheThresholdIsNotPublishedWhileARequiredStoreRefusesWrites() {
        TestStore store =
                TestStore.dependingOnStore("orders", "primary").addHost().recordValue(7, 20);
        TestStore recovers = TestStore.withRecoveryPeriod("primary").addHost().recordValue(1, 10);
        assertThat(of(store, recovers, 20)).isEqualTo(value(7, 20 * MILLI));
        assertThat(of(store, recovers.recordValue(7, 20).recordValue(1, 20), 20))
                .isNull();
    }

    @Test
    void lowValueIsNotPublishedDuringTheRecoveryPeriod() {
        TestStore store = TestStore.withRecoveryPeriod("s").addHost().recordValue(7, 10);
        assertThat(of(store, 10)).isEqualTo(value(7, 10 * MILLI));
        assertThat(of(store.recordValue(1, 20), 20)).isNull();
    }

    /** After a start, the time since that start was published as the lag of a replica that was far behind. */
    @Test
    void lowerBoundOfTheLagIsNotPublished() {
        assertThat(of(TestStore.of("s").addHost().recordLowerBound(7), 0)).isNull();
    }

    /** A store that listed only the PostgreSQL primary published a lag of 0 while a standby was behind. */
    @Test
    void lagOfStandbysIsPublished() {
        TestStore store =
                TestStore.withStandbyLag("s").addHost().recordValue(0, 0, 0).recordValue(1, 4, 0);
        assertThat(of(store, 0)).isEqualTo(value(4, 0));
    }

    /** Readers of memcached name no app, so even an excepted app must ask over HTTP. */
    @Test
    void pauseOfARequiredStoreRefusesChecksAndWithdrawsTheValue() {
        TestStore store =
                TestStore.dependingOnStore("orders", "primary").addHost().recordValue(1, 0);
        StoreRegistry stores =
                TestStore.registryOf(store, TestStore.of("primary").addHost().recordValue(1, 0));
        FakeGroup group = new FakeGroup();
        Checker checker = new Checker(stores, group, () -> TestStore.timeAtMillis(0), () -> 0);

        for (String paused : List.of("orders", "primary", "other")) {
            group.setRules(List.of(new Pause(paused, List.of("urgent"), Expiry.NEVER, RuleOrigin.UNKNOWN)));

            boolean isHeld = !paused.equals("other");
            assertThat(MemcacheMetricValue.of(store.liveStore(), stores, checker, checker.now()))
                    .as(paused)
                    .isEqualTo(isHeld ? null : value(1, 0));
            assertThat(checker.check(CheckRequest.forWriteCheck("job", "mysql", "orders"))
                            .reason())
                    .isEqualTo(isHeld ? CheckReason.APP_DENIED : CheckReason.OK);
        }
    }
}
