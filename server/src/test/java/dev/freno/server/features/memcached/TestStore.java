package dev.freno.server.features.memcached;

import dev.freno.core.reading.FailureKind;
import dev.freno.core.reading.Reading;
import dev.freno.core.store.IgnoreRules;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.store.Measure;
import dev.freno.core.store.MetricSpec;
import dev.freno.core.store.MetricSpec.Ask;
import dev.freno.core.store.StoreKey;
import dev.freno.core.store.StoreSpec;
import dev.freno.core.time.Moment;
import dev.freno.server.http.FakeGroup;
import dev.freno.server.stores.check.Checker;
import dev.freno.server.stores.check.LiveStore;
import dev.freno.server.stores.check.Stores;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** A store with one host that reads what the test says, fresh for 1.2 seconds, with thresholds of 5. */
final class TestStore {
    static final long MILLI = 1_000_000;
    static final long FRESHNESS_MILLIS = 1_200;
    static final long EPOCH = 1_700_000_000_000L;

    private static final InstanceKey HOST = new InstanceKey("db", 3306);

    private final LiveStore live;

    TestStore(String name, String... metrics) {
        this(name, FRESHNESS_MILLIS * MILLI, metrics);
    }

    private TestStore(String name, long freshnessNanos, String... metrics) {
        this(name, freshnessNanos, StoreSpec.Policy.NONE, metrics);
    }

    private TestStore(String name, long freshnessNanos, StoreSpec.Policy policy, String... metrics) {
        this(
                name,
                policy,
                Stream.of(metrics)
                        .map(metric -> new MetricSpec(metric, 5, freshnessNanos))
                        .toList());
    }

    private TestStore(String name, StoreSpec.Policy policy, List<MetricSpec> metrics) {
        live = new LiveStore(new StoreSpec(new StoreKey("mysql", name), metrics, IgnoreRules.NONE, 0, policy));
    }

    static TestStore of(String name) {
        return new TestStore(name, "default");
    }

    /** Its lag refuses writes when it is about to pass the threshold; a second metric is only watched. */
    static TestStore foreseeing(String name) {
        long freshnessNanos = FRESHNESS_MILLIS * MILLI;
        return new TestStore(
                name,
                StoreSpec.Policy.NONE,
                List.of(
                        new MetricSpec("lag", 5, freshnessNanos, Measure.AGE, true),
                        new MetricSpec("snapshot", 5, freshnessNanos, Measure.AGE, false, Ask.ALL, true)));
    }

    static TestStore requiring(String name, String other) {
        StoreSpec.Policy policy = new StoreSpec.Policy(List.of(new StoreKey("mysql", other)), null, false);
        return new TestStore(name, FRESHNESS_MILLIS * MILLI, policy, "default");
    }

    /** One that is good again a second after it was too high. */
    static TestStore recovering(String name) {
        StoreSpec.Policy policy = new StoreSpec.Policy(
                List.of(), new StoreSpec.Recovery(5, Duration.ofSeconds(1).toNanos()), false);
        return new TestStore(name, FRESHNESS_MILLIS * MILLI, policy, "default");
    }

    static TestStore withFreshness(String name, Duration freshness) {
        return new TestStore(name, freshness.toNanos(), "default");
    }

    /** The moment so many milliseconds after the start. */
    static Moment at(long millis) {
        return new Moment(millis * MILLI, EPOCH + millis);
    }

    LiveStore live() {
        return live;
    }

    /** Of a group without rules. */
    static Checker checker(Stores stores) {
        return new Checker(stores, new FakeGroup(), () -> at(0), () -> 0);
    }

    static Stores served(TestStore... stores) {
        return new Stores(
                Set.of("mysql"), Stream.of(stores).map(TestStore::live).toList());
    }

    TestStore joined() {
        live.hostsChanged(List.of(HOST), at(0));
        return this;
    }

    TestStore reads(double value, long atMillis) {
        return reads(0, value, atMillis);
    }

    TestStore reads(int metric, double value, long atMillis) {
        live.accept(HOST, metric, Reading.measured(value, atMillis * MILLI), at(atMillis));
        return this;
    }

    TestStore fails(int metric, long atMillis) {
        live.accept(HOST, metric, new Reading.Failure(FailureKind.TIMEOUT, "late", atMillis * MILLI), at(atMillis));
        return this;
    }

    TestStore hostsLeave(long atMillis) {
        live.hostsChanged(List.of(), at(atMillis));
        return this;
    }
}
