package dev.freno.server.stores;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.check.CheckRequest;
import dev.freno.core.check.Reason;
import dev.freno.core.check.StoreState;
import dev.freno.core.check.Verdict;
import dev.freno.core.reading.Reading;
import dev.freno.core.store.IgnoreRules;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.store.MetricSpec;
import dev.freno.core.store.StoreKey;
import dev.freno.core.store.StoreSpec;
import dev.freno.core.time.Moment;
import dev.freno.server.sources.StoreInventory.InventoryState;
import dev.freno.server.stores.check.Checker;
import dev.freno.server.stores.check.FreshReadings;
import dev.freno.server.stores.check.LiveStore;
import dev.freno.server.stores.check.Refusal;
import dev.freno.server.stores.check.Stores;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Whoever asks about a store asks about those that it requires. */
class RequiredStoresTest {
    private static final InstanceKey HOST = new InstanceKey("db", 3306);
    private static final long SECOND = 1_000_000_000;

    private final ScriptedGroup group = new ScriptedGroup();
    private final FreshReadings dormancy = new FreshReadings(Duration.ofSeconds(1), Duration.ofSeconds(30), SECOND);
    private final LiveStore orders = store("orders", new FreshReadings(), "middle");
    private final LiveStore middle = store("middle", new FreshReadings(), "primary");
    private final LiveStore primary = store("primary", dormancy);
    private final Stores stores = new Stores(Set.of("mysql"), List.of(orders, middle, primary));
    private Moment now = new Moment(SECOND, 0);
    private final Checker checker = new Checker(stores, group, () -> now, () -> 0);

    private static LiveStore store(String name, FreshReadings dormancy, String... required) {
        StoreSpec.Policy policy = new StoreSpec.Policy(
                Stream.of(required).map(other -> new StoreKey("mysql", other)).toList(), null, false);
        return new LiveStore(
                new StoreSpec(
                        new StoreKey("mysql", name),
                        List.of(new MetricSpec("default", 5, 100 * SECOND)),
                        IgnoreRules.NONE,
                        0,
                        policy),
                dormancy);
    }

    private void read(LiveStore store, double value) {
        store.hostsChanged(List.of(HOST), now);
        store.accept(HOST, 0, Reading.measured(value, now.nanos()), now);
    }

    private void readAll() {
        List.of(orders, middle, primary).forEach(store -> read(store, 1));
    }

    private static CheckRequest asks(String store) {
        return CheckRequest.write("job", "mysql", store);
    }

    /** {@code freno explain} said that nothing is known of a required store, only because nobody had asked about it. */
    @Test
    void explain_whenARequiredStoreIsDormant_goesByItsLastValues() {
        group.leading = true;
        readAll();
        now = new Moment(200 * SECOND, 0);
        read(orders, 1);
        read(middle, 1);
        assertThat(dormancy.fallAsleep(now.nanos())).isTrue();
        assertThat(checker.check(asks("orders")).reason()).isEqualTo(Reason.STALE);

        StoreState lastKnown = primary.report(new InventoryState("static list", 1, 0L, null, null))
                .lastKnown(now)
                .state();
        assertThat(checker.explain(asks("orders"), orders.state(), Map.of(primary.key(), lastKnown), now)
                        .verdict()
                        .reason())
                .isEqualTo(Reason.OK);
    }

    @Test
    void mustWait_whenARequiredStoreIsDormant_wakesIt() {
        group.leading = true;
        readAll();
        now = new Moment(10 * SECOND, 0);
        assertThat(checker.needsNewReadings(asks("orders"))).as("awake").isFalse();
        assertThat(dormancy.fallAsleep(now.nanos())).as("asked about just now").isFalse();
        now = new Moment(20 * SECOND, 0);
        assertThat(dormancy.fallAsleep(now.nanos())).isTrue();

        assertThat(checker.needsNewReadings(asks("orders"))).isTrue();
        CompletableFuture<Void> renewed = checker.newReadings(asks("orders")).toCompletableFuture();
        assertThat(renewed).isNotDone();
        now = new Moment(20 * SECOND + 1, 0);
        read(primary, 6);
        assertThat(renewed).isDone();
        assertThat(checker.check(asks("orders")).reason()).isEqualTo(Reason.THRESHOLD_EXCEEDED);
    }

    @Test
    void check_whenARequiredStoreIsBehind_marksThatOneOnly() {
        group.leading = true;
        readAll();
        read(primary, 6);
        checker.check(asks("orders"));
        assertThat(List.of(orders, middle, primary))
                .extracting(store -> store.isLowPriorityMarked(now.nanos()))
                .containsExactly(false, false, true);
    }

    /** A store that refused for long is asked about less often: by the time of the one that refuses. */
    @Test
    void retryAfter_whenARequiredStoreRefuses_goesByThatOne() {
        group.leading = true;
        readAll();
        read(primary, 6);
        primary.refuses(new Refusal(now.nanos(), now.nanos()));
        now = new Moment(now.nanos() + 7 * SECOND, 0);
        Verdict refused = checker.check(asks("orders"));
        assertThat(checker.retryAfter(asks("orders"), refused, now)).isEqualTo(7);
    }

    @Test
    void isFine_onAFollower_looksAtRequiredStoresToo() {
        group.leading = false;
        readAll();
        assertThat(checker.isFine(orders, now)).isTrue();
        read(primary, 6);
        assertThat(checker.isFine(orders, now)).isFalse();
    }

    /** A store that requires others was judged without them, as if it had refused since the start: its first refusal said to wait for a minute. */
    @Test
    void verdict_ofAStoreThatRequiresOthers_isThatOfItsOwnMetricsOrOfAll() {
        readAll();
        assertThat(Checker.verdict(orders.state(), now).reason()).isEqualTo(Reason.OK);
        assertThat(stores.verdict(orders, now).reason()).isEqualTo(Reason.OK);
        read(primary, 6);
        assertThat(Checker.verdict(orders.state(), now).reason()).isEqualTo(Reason.OK);
        assertThat(stores.verdict(orders, now).reason()).isEqualTo(Reason.THRESHOLD_EXCEEDED);
    }
}
