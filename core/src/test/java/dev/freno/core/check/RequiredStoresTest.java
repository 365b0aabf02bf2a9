package dev.freno.core.check;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.check.CheckRequest.CheckOrigin;
import dev.freno.core.reading.MetricAggregate;
import dev.freno.core.rules.Exemption;
import dev.freno.core.rules.Expiry;
import dev.freno.core.rules.Rule;
import dev.freno.core.rules.RuleOrigin;
import dev.freno.core.rules.Rules;
import dev.freno.core.rules.Throttle;
import dev.freno.core.store.HostIgnoreRules;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.store.MetricSpec;
import dev.freno.core.store.MetricUnitKind;
import dev.freno.core.store.StoreKey;
import dev.freno.core.store.StoreSpec;
import dev.freno.core.time.Moment;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests stores that require other stores. A check passes only if the store and all its required stores pass. */
class RequiredStoresTest {
    private static final Moment NOW = new Moment(10_000, 1_700_000_000_000L);
    private static final InstanceKey HOST = new InstanceKey("h", 3306);
    private static final double THRESHOLD = 10;

    private final Map<StoreKey, CheckInputs.RequiredStore> stores = new HashMap<>();
    private final CountingRandom chance = new CountingRandom(0.4);
    private Rules rules = Rules.NONE;

    private static StoreKey key(String name) {
        return new StoreKey("mysql", name);
    }

    private void store(String name, double value, String... required) {
        store(name, new MetricAggregate.HighestValue(value, HOST, 9_900, 10_000), false, required);
    }

    private void store(String name, MetricAggregate aggregate, boolean recovering, String... required) {
        store(name, new MetricSpec("default", THRESHOLD, 1_000), aggregate, recovering, required);
    }

    private void store(
            String name, MetricSpec metric, MetricAggregate aggregate, boolean recovering, String... required) {
        StoreSpec.CheckPolicy policy = new StoreSpec.CheckPolicy(
                Stream.of(required).map(RequiredStoresTest::key).toList(), null, false);
        StoreSpec spec = new StoreSpec(key(name), List.of(metric), HostIgnoreRules.NONE, 0, policy);
        StoreState state = new StoreState(spec, List.of(aggregate)).withRecoveringFromOverload(recovering);
        stores.put(key(name), new CheckInputs.RequiredStore(state, false, true));
    }

    private static CheckRequest checkRequest(@Nullable Double threshold, boolean lowPriority) {
        return new CheckRequest("job", "mysql", "orders", threshold, false, lowPriority, CheckOrigin.CLIENT);
    }

    private CheckVerdict check(CheckRequest request) {
        CheckInputs.RequiredStore asked = stores.get(key(request.storeName()));
        return Decision.decide(
                request,
                new CheckInputs(
                        true,
                        true,
                        asked == null ? null : asked.store(),
                        asked != null && asked.lowPriorityMarked(),
                        asked == null || asked.shareDomainHealthy(),
                        rules,
                        NOW,
                        stores),
                chance);
    }

    private CheckVerdict check() {
        return check(checkRequest(null, false));
    }

    private static @Nullable String blocker(CheckVerdict verdict) {
        CheckVerdict.RequiredStoreVerdict blocker = ((CheckVerdict.MetricsVerdict) verdict).blockingRequiredStore();
        return blocker == null ? null : blocker.store().name();
    }

    private static Throttle throttle(String store, double ratio) {
        return new Throttle("job", store, ratio, Expiry.NEVER, RuleOrigin.ofTimestampOnly(0));
    }

    @Test
    void checkIsRefusedWhenARequiredStoreExceedsItsThreshold() {
        store("orders", 1, "primary", "other");
        store("primary", 11);
        store("other", 2);

        CheckVerdict verdict = check();

        assertThat(verdict.reason()).isEqualTo(CheckReason.THRESHOLD_EXCEEDED);
        assertThat(verdict.isAllowed()).isFalse();
        assertThat(verdict.exceedsThreshold()).as("itself").isFalse();
        assertThat(blocker(verdict)).isEqualTo("primary");
        assertThat(((CheckVerdict.MetricsVerdict) verdict).decisive().value()).isEqualTo(1);
        assertThat(verdict.requiredStoreVerdicts())
                .extracting(other -> other.verdict().reason())
                .containsExactly(CheckReason.THRESHOLD_EXCEEDED, CheckReason.OK);
        assertThat(((CheckVerdict.MetricsVerdict) verdict).highestLoadRatio()).isEqualTo(1.1);
    }

    @Test
    void checkPassesWhenAllRequiredStoresAreHealthy() {
        store("orders", 1, "primary");
        store("primary", 10);
        assertThat(check()).returns(true, CheckVerdict::isAllowed).returns(CheckReason.OK, CheckVerdict::reason);
        assertThat(blocker(check())).isNull();
    }

    @Test
    void refusalOfTheCheckedStoreTakesPrecedenceOverRequiredStores() {
        store("orders", new MetricAggregate.NoHosts(), false, "primary");
        store("primary", 11);
        assertThat(check()).returns(CheckReason.NO_HOSTS, CheckVerdict::reason);
        assertThat(blocker(check())).isNull();
        assertThat(check().requiredStoreVerdicts()).hasSize(1);
    }

    @Test
    void refusalNamesTheTransitivelyRequiredStoreThatFails() {
        store("orders", 1, "middle");
        store("middle", 1, "deep");
        store("deep", 11);
        assertThat(blocker(check())).isEqualTo("deep");
    }

    /** The original freno reports 200 for the second of two stores that require the same failing store. */
    @Test
    void failingStoreBlocksEveryStoreThatRequiresIt() {
        store("orders", 1, "left", "right");
        store("left", 1, "deep");
        store("right", 1, "deep");
        store("deep", 11);
        assertThat(check().requiredStoreVerdicts())
                .allSatisfy(other -> assertThat(other.verdict().isAllowed()).isFalse());
    }

    /** Both states can occur briefly after a configuration reload. */
    @Test
    void missingOrCyclicRequiredStoreRefusesTheCheck() {
        store("orders", 1, "gone");
        assertThat(check()).returns(CheckReason.NOT_COLLECTED_YET, CheckVerdict::reason);
        store("gone", 1, "orders");
        assertThat(check().isAllowed()).isFalse();
    }

    @Test
    void readCheckUsesTheConfiguredThresholdsOfRequiredStores() {
        store("orders", 50, "primary");
        store("primary", 10);
        assertThat(check(checkRequest(50.0, false)).isAllowed()).isTrue();
        store("primary", 11);
        CheckVerdict refused = check(checkRequest(50.0, false));
        assertThat(refused.isAllowed()).isFalse();
        assertThat(Decision.blocksLowPriorityChecks(
                        checkRequest(50.0, false),
                        refused.requiredStoreVerdicts().getFirst().verdict()))
                .isFalse();
    }

    /** Regression: a watch-only metric of one cluster refused read checks of the clusters that require it. */
    @Test
    void readCheckIgnoresWatchOnlyMetricsOfRequiredStores() {
        store("orders", 1, "primary");
        MetricSpec watched =
                new MetricSpec("m", THRESHOLD, 1_000, MetricUnitKind.NUMBER, false, MetricSpec.ProbeTarget.ALL, true);
        store("primary", watched, new MetricAggregate.HighestValue(11, HOST, 9_900, 10_000), false);
        assertThat(check().isAllowed()).isTrue();
        assertThat(check(checkRequest(5.0, false)).isAllowed()).isTrue();
    }

    @Test
    void recoveringStoreRefusesWriteChecksButNotReadChecks() {
        store("orders", new MetricAggregate.HighestValue(1, HOST, 9_900, 10_000), true);
        assertThat(check())
                .returns(CheckReason.RECOVERING, CheckVerdict::reason)
                .returns(false, CheckVerdict::exceedsThreshold);
        assertThat(check(checkRequest(5.0, false)).isAllowed()).isTrue();
        store("primary", new MetricAggregate.HighestValue(1, HOST, 9_900, 10_000), true);
        store("orders", 1, "primary");
        assertThat(check()).returns(CheckReason.RECOVERING, CheckVerdict::reason);
        assertThat(check(checkRequest(5.0, false)).isAllowed()).isTrue();
    }

    /**
     * The original freno draws once per store, so a ratio of 0.5 refuses nearly all checks that require several stores.
     */
    @Test
    void throttleRatioDrawsOneRandomNumberForAllRequiredStores() {
        store("orders", 1, "left", "right");
        store("left", 1);
        store("right", 1);
        rules = Rules.of(List.of(new Throttle("job", null, 0.3, Expiry.NEVER, RuleOrigin.ofTimestampOnly(0))));
        assertThat(check().isAllowed()).isTrue();
        assertThat(chance.drawCount()).isEqualTo(1);
    }

    @Test
    void throttleOnARequiredStoreRefusesTheCheck() {
        store("orders", 1, "primary");
        store("primary", 1);
        rules = Rules.of(List.of(throttle("primary", 0.5)));
        CheckVerdict drawn = check();
        assertThat(drawn).returns(CheckReason.APP_DENIED, CheckVerdict::reason);
        assertThat(Decision.mayPassAfterWaiting(drawn)).isFalse();
        rules = Rules.of(List.of(throttle("primary", 1)));
        assertThat(Decision.mayPassAfterWaiting(check())).isTrue();
    }

    @Test
    void exemptionOnOneStoreDoesNotCoverItsRequiredStores() {
        store("orders", 11, "primary");
        store("primary", 1);
        Rule exemption =
                new Exemption("job", "orders", new Expiry(NOW.epochMillis() + 1), RuleOrigin.ofTimestampOnly(0));
        rules = Rules.of(List.of(exemption));
        assertThat(check()).isInstanceOf(CheckVerdict.Exempt.class);
        assertThat(check().requiredStoreVerdicts()).hasSize(1);
        store("primary", 11);
        assertThat(check().isAllowed()).isFalse();
        assertThat(blocker(check())).isEqualTo("primary");
    }

    @Test
    void lowPriorityBlockOnARequiredStoreRefusesLowPriorityChecks() {
        store("orders", 1, "primary");
        store("primary", 1);
        stores.computeIfPresent(
                key("primary"), (key, other) -> new CheckInputs.RequiredStore(other.store(), true, true));
        assertThat(check().isAllowed()).isTrue();
        assertThat(check(checkRequest(null, true))).returns(CheckReason.LOW_PRIORITY, CheckVerdict::reason);
    }

    @Test
    void requiredStoreThatIsUnhealthyInTheShareDomainRefusesTheCheck() {
        store("orders", 1, "primary");
        store("primary", 1);
        stores.computeIfPresent(
                key("primary"), (key, other) -> new CheckInputs.RequiredStore(other.store(), false, false));
        assertThat(check()).returns(CheckReason.SHARE_DOMAIN, CheckVerdict::reason);
    }
}
