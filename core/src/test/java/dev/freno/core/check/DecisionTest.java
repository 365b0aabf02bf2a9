package dev.freno.core.check;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.freno.core.backlog.Backlog;
import dev.freno.core.check.CheckRequest.CheckOrigin;
import dev.freno.core.reading.AggregationResult;
import dev.freno.core.reading.HostReading;
import dev.freno.core.reading.HostStatus;
import dev.freno.core.reading.MetricAggregate;
import dev.freno.core.reading.MetricAggregator;
import dev.freno.core.reading.MetricReading.Failure;
import dev.freno.core.reading.MetricReading.Value;
import dev.freno.core.reading.ProbeFailureKind;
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
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests the verdict of a check, and the precedence among the reasons for a refusal. */
class DecisionTest {
    private static final Moment NOW = new Moment(10_000, 1_700_000_000_000L);
    private static final InstanceKey HOST = new InstanceKey("h", 3306);
    private static final MetricAggregate FINE = collected(0.5);
    private static final MetricAggregate TOO_HIGH = collected(1.5);
    private static final MetricAggregate STALE = new MetricAggregate.HighestValue(0.5, HOST, 9_000, 9_999);
    private static final MetricAggregate BROKEN = failed(ProbeFailureKind.AUTH);

    private static MetricAggregate collected(double value) {
        return new MetricAggregate.HighestValue(value, HOST, 9_900, 10_000);
    }

    private static MetricAggregate failed(ProbeFailureKind kind) {
        return new MetricAggregate.Failed(HOST, new Failure(kind, "account freno@h", 9_000));
    }

    private static MetricSpec metric(String name) {
        return new MetricSpec(name, 1, 1_000);
    }

    private static StoreState store(MetricAggregate... aggregates) {
        List<MetricSpec> metrics =
                List.of(metric("m0"), metric("m1"), metric("m2")).subList(0, aggregates.length);
        return new StoreState(
                new StoreSpec(new StoreKey("mysql", "s"), metrics, HostIgnoreRules.NONE), List.of(aggregates));
    }

    private static CheckInputs evidence(@Nullable StoreState store) {
        return new CheckInputs(true, true, store, false, true, Rules.NONE, NOW);
    }

    private static CheckInputs throttled(@Nullable StoreState store, double ratio) {
        Throttle rule = new Throttle("a", null, ratio, Expiry.NEVER, RuleOrigin.ofTimestampOnly(0));
        return new CheckInputs(true, true, store, false, true, Rules.of(List.of(rule)), NOW);
    }

    private static CheckInputs exempt(@Nullable StoreState store, boolean shareDomainHealthy, Rule... others) {
        List<Rule> rules = new ArrayList<>(List.of(others));
        rules.add(EXEMPTION);
        return new CheckInputs(true, true, store, true, shareDomainHealthy, Rules.of(rules), NOW);
    }

    private static CheckRequest write(String app) {
        return CheckRequest.forWriteCheck(app, "mysql", "s");
    }

    private static CheckRequest read(double threshold) {
        return new CheckRequest("a", "mysql", "s", threshold, false, false, CheckOrigin.CLIENT);
    }

    private static CheckRequest lowPriority(@Nullable Double threshold) {
        return new CheckRequest("a", "mysql", "s", threshold, false, true, CheckOrigin.CLIENT);
    }

    private static CheckRequest internal() {
        return new CheckRequest("freno", "mysql", "s", null, false, false, CheckOrigin.INTERNAL);
    }

    private static CheckVerdict decide(CheckRequest request, CheckInputs evidence) {
        return Decision.decide(request, evidence, new CountingRandom(0));
    }

    private static final Exemption EXEMPTION =
            new Exemption("A", "s", new Expiry(NOW.epochMillis() + 1), RuleOrigin.ofTimestampOnly(0));

    private static final long SECOND = 1_000_000_000;

    /**
     * Returns a store whose replica was probed for two seconds, while its lag rose to {@code value} at {@code growth}
     * seconds per second.
     */
    private static StoreState lagging(double value, double growth, boolean foresight) {
        MetricSpec metric = new MetricSpec("lag", 1, 10 * SECOND, MetricUnitKind.AGE, foresight);
        HostReading host = new HostReading(HOST, HostStatus.COUNTED, 0, null);
        for (int step = 40; step >= 0; step--) {
            double lag = Math.max(0, value - growth * step / 20);
            host = host.withReading(new Value(lag, 3 * SECOND - step * SECOND / 20), metric);
        }
        AggregationResult found =
                MetricAggregator.aggregate(List.of(host), HostIgnoreRules.NONE, 10 * SECOND, 3 * SECOND);
        return new StoreState(
                new StoreSpec(new StoreKey("mysql", "s"), List.of(metric), HostIgnoreRules.NONE),
                List.of(found.aggregate()));
    }

    private static CheckVerdict decideAfter(CheckRequest request, StoreState store, long millis) {
        Moment later = new Moment(3 * SECOND + millis * 1_000_000, 0);
        return decide(request, new CheckInputs(true, true, store, false, true, Rules.NONE, later));
    }

    @Test
    void checkIsRefusedOnceLagPlusReadingAgeExceedsTheThreshold() {
        StoreState store = lagging(0.25, 0, false);
        assertThat(decideAfter(write("a"), store, 750)).returns(CheckReason.OK, CheckVerdict::reason);
        CheckVerdict refused = decideAfter(write("a"), store, 751);
        assertThat(refused).returns(CheckReason.THRESHOLD_EXCEEDED, CheckVerdict::reason);
        assertThat(((CheckVerdict.MetricsVerdict) refused).decisive().value()).isCloseTo(1.001, within(1e-9));
        assertThat(decideAfter(read(0.5), store, 250)).returns(CheckReason.OK, CheckVerdict::reason);
        assertThat(decideAfter(read(0.5), store, 251)).returns(CheckReason.THRESHOLD_EXCEEDED, CheckVerdict::reason);
        assertThat(decideAfter(read(2), store, 1_750)).returns(CheckReason.OK, CheckVerdict::reason);
    }

    @Test
    void predictedLagRefusesOnlyWriteChecksAndOnlyIfPredictionIsEnabled() {
        assertThat(decideAfter(write("a"), lagging(0.5, 0.6, false), 0)).returns(CheckReason.OK, CheckVerdict::reason);
        StoreState store = lagging(0.5, 0.6, true);
        CheckVerdict refused = decideAfter(write("a"), store, 0);
        assertThat(refused).returns(CheckReason.THRESHOLD_AHEAD, CheckVerdict::reason);
        assertThat(Decision.blocksLowPriorityChecks(write("a"), refused)).isTrue();
        assertThat(((CheckVerdict.MetricsVerdict) refused).highestLoadRatio()).isCloseTo(1.1, within(0.001));
        assertThat(((CheckVerdict.MetricsVerdict) refused).decisive().predictedPeakLag())
                .isCloseTo(1.25, within(1e-6));
        assertThat(decideAfter(read(1), store, 0)).returns(CheckReason.OK, CheckVerdict::reason);
        assertThat(decideAfter(write("a"), lagging(0.5, 0.45, true), 0)).returns(CheckReason.OK, CheckVerdict::reason);
    }

    @Test
    void fullBacklogRefusesOnlyPlainWriteChecksWithForesightAndKeepsTheValue() {
        Map<String, Backlog> full = Map.of("lag", new Backlog(HOST, 1.2e6, 0.6, 0.65, 1.2));
        StoreState store = lagging(0.05, 0, true).withBacklogs(full);

        var refused = (CheckVerdict.MetricsVerdict) decideAfter(write("a"), store, 0);

        assertThat(refused.reason()).isEqualTo(CheckReason.THRESHOLD_AHEAD);
        assertThat(refused.lag().value()).isEqualTo(0.05);
        assertThat(refused.highestLoadRatio()).isEqualTo(0.65);
        assertThat(List.of(
                        decideAfter(read(1), store, 0),
                        decideAfter(write("a").withOrigin(CheckRequest.CheckOrigin.WORKER), store, 0),
                        decideAfter(write("a").withOrigin(CheckRequest.CheckOrigin.STORE_HEALTH), store, 0),
                        decideAfter(write("a"), lagging(0.05, 0, false).withBacklogs(full), 0)))
                .allMatch(CheckVerdict::isAllowed);
    }

    @Test
    void emptyBacklogReplacesTheTrendButNotTheThreshold() {
        Map<String, Backlog> empty = Map.of("lag", new Backlog(HOST, 0, 0, 0, 0));

        assertThat(decideAfter(write("a"), lagging(0.5, 0.6, true).withBacklogs(empty), 0)
                        .reason())
                .isEqualTo(CheckReason.OK);
        assertThat(decideAfter(write("a"), lagging(1.1, 0, true).withBacklogs(empty), 0)
                        .reason())
                .isEqualTo(CheckReason.THRESHOLD_EXCEEDED);
    }

    @Test
    void exemptionOverridesAnExceededThresholdButNotErrorsOrThrottles() {
        CheckVerdict exceeded = decide(write("a"), exempt(store(TOO_HIGH), true));
        assertThat(exceeded).isEqualTo(new CheckVerdict.Exempt(EXEMPTION, (CheckVerdict.MetricsVerdict)
                decide(write("b"), exempt(store(TOO_HIGH), true))));
        assertThat(exceeded.isAllowed()).isTrue();
        assertThat(decide(write("a:b"), exempt(store(FINE, TOO_HIGH), true)).isAllowed())
                .isTrue();
        assertThat(decide(write("a"), exempt(store(FINE), false))).returns(CheckReason.EXEMPT, CheckVerdict::reason);
        assertThat(decide(write("a"), exempt(store(FINE), true))).returns(CheckReason.OK, CheckVerdict::reason);

        assertThat(decide(write("a"), exempt(store(TOO_HIGH, STALE), true)))
                .returns(CheckReason.STALE, CheckVerdict::reason);
        assertThat(decide(write("a"), exempt(store(BROKEN), true)))
                .returns(CheckReason.PROBE_FAILED, CheckVerdict::reason);
        assertThat(decide(write("a"), exempt(store(MetricAggregate.NOT_COLLECTED), true)))
                .returns(CheckReason.NOT_COLLECTED_YET, CheckVerdict::reason);
        assertThat(decide(write("a"), exempt(null, true))).returns(CheckReason.NO_SUCH_STORE, CheckVerdict::reason);
        Throttle throttle = new Throttle("a", null, 1, Expiry.NEVER, RuleOrigin.ofTimestampOnly(0));
        assertThat(decide(write("a"), exempt(store(TOO_HIGH), true, throttle)))
                .returns(CheckReason.APP_DENIED, CheckVerdict::reason);
    }

    /**
     * Regression: an exempt app could write while the store lagged, but was refused during the recovery period that
     * followed.
     */
    @Test
    void exemptAppMayWriteWhileTheStoreRecovers() {
        StoreState state = store(FINE);
        StoreState recovering = state.withRecoveringFromOverload(true);
        assertThat(decide(write("b"), exempt(recovering, true))).returns(CheckReason.RECOVERING, CheckVerdict::reason);
        assertThat(decide(write("a"), exempt(recovering, true))).returns(CheckReason.EXEMPT, CheckVerdict::reason);
        assertThat(decide(lowPriority(null), exempt(recovering, true)))
                .returns(CheckReason.EXEMPT, CheckVerdict::reason);
        assertThat(decide(internal(), exempt(recovering, true))).returns(CheckReason.RECOVERING, CheckVerdict::reason);
        StoreState readOnly = new StoreState(state.spec(), state.aggregates(), HOST, true, Map.of());
        assertThat(decide(write("a"), exempt(readOnly, true))).returns(CheckReason.READ_ONLY, CheckVerdict::reason);
    }

    /**
     * A reader needs fresh data even if its app is exempt, and freno's internal checks must report the store's true
     * state.
     */
    @Test
    void exemptionDoesNotApplyToReadChecksOrInternalChecks() {
        assertThat(decide(read(1), exempt(store(TOO_HIGH), true)))
                .returns(CheckReason.THRESHOLD_EXCEEDED, CheckVerdict::reason);
        Exemption all = new Exemption("all", null, new Expiry(NOW.epochMillis() + 1), RuleOrigin.ofTimestampOnly(0));
        assertThat(decide(write("b"), exempt(store(TOO_HIGH), true, all)).isAllowed())
                .isTrue();
        assertThat(decide(internal(), exempt(store(TOO_HIGH), true, all)).isAllowed())
                .isFalse();
        assertThat(decide(write("freno-share-domain"), exempt(store(TOO_HIGH), true, all))
                        .isAllowed())
                .isFalse();
    }

    @Test
    void exemptAppPassesLowPriorityChecksToo() {
        assertThat(decide(lowPriority(null), exempt(store(TOO_HIGH), true)))
                .returns(CheckReason.EXEMPT, CheckVerdict::reason);
        CheckVerdict exempt = decide(write("a"), exempt(store(TOO_HIGH), true));
        assertThat(Decision.blocksLowPriorityChecks(write("a"), exempt)).isTrue();
        assertThat(Decision.mayPassAfterWaiting(exempt)).isFalse();
    }

    @Test
    void nonLeaderRefusesBeforeEvaluatingAnythingElse() {
        CheckInputs evidence = new CheckInputs(false, false, null, true, false, Rules.NONE, NOW);
        assertThat(decide(write(""), evidence)).isEqualTo(new CheckVerdict.NoLeader());
        assertThat(decide(internal(), evidence)).isEqualTo(new CheckVerdict.NoLeader());
    }

    @ParameterizedTest
    @CsvSource({"true", "false"})
    void unknownStoreTypeIsReportedBeforeAMissingAppName(boolean allowed) {
        CheckInputs evidence = new CheckInputs(true, false, null, false, true, Rules.NONE, NOW);
        CheckRequest request = new CheckRequest("", "redis", "s", 7.0, allowed, false, CheckOrigin.CLIENT);
        assertThat(decide(request, evidence)).isEqualTo(new CheckVerdict.UnknownStore(0, allowed, false));
    }

    @Test
    void checkWithoutAnAppNameIsRefused() {
        assertThat(decide(write(""), evidence(store(FINE)))).isEqualTo(new CheckVerdict.MissingAppName());
        assertThat(decide(new CheckRequest("", "mysql", "x", 1.0, true, true, CheckOrigin.CLIENT), evidence(null)))
                .isEqualTo(new CheckVerdict.MissingAppName());
    }

    @Test
    void lowPriorityDenialTakesPrecedenceOverThrottleRules() {
        Throttle rule = new Throttle("a", null, 1, Expiry.NEVER, RuleOrigin.ofTimestampOnly(0));
        CheckInputs marked = new CheckInputs(true, true, store(FINE), true, true, Rules.of(List.of(rule)), NOW);
        assertThat(decide(lowPriority(null), marked)).isEqualTo(new CheckVerdict.LowPriorityDenied(0));
        assertThat(decide(lowPriority(3.0), marked)).isEqualTo(new CheckVerdict.LowPriorityDenied(3));
        assertThat(decide(write("a"), marked)).isEqualTo(new CheckVerdict.AppDenied(rule, 0));
        CheckInputs onlyMarked = new CheckInputs(true, true, store(FINE), true, true, Rules.NONE, NOW);
        assertThat(decide(write("a"), onlyMarked)).returns(CheckReason.OK, CheckVerdict::reason);
        assertThat(decide(internal(), onlyMarked)).returns(CheckReason.OK, CheckVerdict::reason);
    }

    @Test
    void throttleRuleTakesPrecedenceOverAnUnknownStore() {
        Throttle rule = new Throttle("a", null, 1, Expiry.NEVER, RuleOrigin.ofTimestampOnly(0));
        CheckRequest ifExists = new CheckRequest("a", "mysql", "s", null, true, false, CheckOrigin.CLIENT);
        assertThat(decide(write("a"), throttled(null, 1))).isEqualTo(new CheckVerdict.AppDenied(rule, 0));
        assertThat(decide(ifExists, throttled(null, 1))).isEqualTo(new CheckVerdict.AppDenied(rule, 0));
        assertThat(decide(read(7), throttled(store(TOO_HIGH), 1))).isEqualTo(new CheckVerdict.AppDenied(rule, 7));
    }

    /** A random number is drawn only if the ratio is strictly between 0 and 1. */
    @ParameterizedTest
    @CsvSource({"0, 0, 0, false", "0.5, 0.49, 1, true", "0.5, 0.5, 1, false", "0.5, 0.99, 1, false", "1, 0.999, 0, true"
    })
    void throttleRatioDrawsAtMostOneRandomNumber(double ratio, double drawn, int draws, boolean refused) {
        CountingRandom chance = new CountingRandom(drawn);
        CheckVerdict verdict = Decision.decide(write("a:b:c"), throttled(store(FINE), ratio), chance);
        assertThat(verdict instanceof CheckVerdict.AppDenied).isEqualTo(refused);
        assertThat(chance.drawCount()).isEqualTo(draws);
    }

    @Test
    void noRandomNumberIsDrawnWhenNoRuleMatches() {
        CountingRandom chance = new CountingRandom(0);
        Decision.decide(write("other"), throttled(store(FINE), 0.5), chance);
        assertThat(chance.drawCount()).isZero();
    }

    @Test
    void internalCheckIgnoresThrottleRules() {
        CountingRandom chance = new CountingRandom(0);
        Rules all = Rules.of(List.of(new Throttle("all", null, 0.5, Expiry.NEVER, RuleOrigin.ofTimestampOnly(0))));
        CheckInputs evidence = new CheckInputs(true, true, store(FINE), true, false, all, NOW);
        assertThat(Decision.decide(internal(), evidence, chance)).returns(CheckReason.OK, CheckVerdict::reason);
        assertThat(chance.drawCount()).isZero();
    }

    /** A client must not bypass throttle rules or the share domain by using the app name {@code freno}. */
    @Test
    void clientNamedFrenoIsTreatedLikeAnyOtherApp() {
        CheckInputs evidence = new CheckInputs(true, true, store(FINE), false, false, Rules.NONE, NOW);
        assertThat(decide(write("freno"), evidence)).returns(CheckReason.SHARE_DOMAIN, CheckVerdict::reason);
    }

    @Test
    void unknownStorePassesOnlyCheckIfExists() {
        CheckRequest ifExists = new CheckRequest("a", "mysql", "x", 2.5, true, false, CheckOrigin.CLIENT);
        assertThat(decide(write("a"), evidence(null))).isEqualTo(new CheckVerdict.UnknownStore(0, false));
        assertThat(decide(read(2.5), evidence(null))).isEqualTo(new CheckVerdict.UnknownStore(2.5, false));
        assertThat(decide(ifExists, evidence(null))).isEqualTo(new CheckVerdict.UnknownStore(2.5, true));
    }

    @Test
    void checkIfExistsStillRefusesAnUnhealthyConfiguredStore() {
        CheckRequest ifExists = new CheckRequest("a", "mysql", "s", null, true, false, CheckOrigin.CLIENT);
        assertThat(decide(ifExists, evidence(store(MetricAggregate.NOT_COLLECTED))))
                .returns(CheckReason.NOT_COLLECTED_YET, CheckVerdict::reason);
        assertThat(decide(ifExists, evidence(store(MetricAggregate.NO_HOSTS))))
                .returns(CheckReason.NO_HOSTS, CheckVerdict::reason);
        assertThat(decide(ifExists, evidence(store(BROKEN)))).returns(CheckReason.PROBE_FAILED, CheckVerdict::reason);
        assertThat(decide(ifExists, evidence(store(STALE)))).returns(CheckReason.STALE, CheckVerdict::reason);
        assertThat(decide(ifExists, evidence(store(TOO_HIGH))))
                .returns(CheckReason.THRESHOLD_EXCEEDED, CheckVerdict::reason);
    }

    private static MetricCheckResult only(CheckVerdict verdict, CheckReason reason) {
        assertThat(verdict).isInstanceOf(CheckVerdict.MetricsVerdict.class).returns(reason, CheckVerdict::reason);
        CheckVerdict.MetricsVerdict measured = (CheckVerdict.MetricsVerdict) verdict;
        assertThat(measured.findings()).containsExactly(measured.decisive());
        assertThat(measured.reason()).isEqualTo(measured.decisive().reason());
        return measured.decisive();
    }

    @Test
    void metricWithoutAValueReportsItsThresholdAndNoHost() {
        assertThat(only(
                        decide(write("a"), evidence(store(MetricAggregate.NOT_COLLECTED))),
                        CheckReason.NOT_COLLECTED_YET))
                .isEqualTo(new MetricCheckResult(
                        "m0", CheckReason.NOT_COLLECTED_YET, 0, 1, null, MetricCheckResult.NO_AGE, null));
        assertThat(only(decide(read(7), evidence(store(MetricAggregate.NO_HOSTS))), CheckReason.NO_HOSTS))
                .isEqualTo(
                        new MetricCheckResult("m0", CheckReason.NO_HOSTS, 0, 7, null, MetricCheckResult.NO_AGE, null));
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "STALE")
    void failedProbeIsReportedWithItsKindHostAndAge(ProbeFailureKind kind) {
        assertThat(only(decide(write("a"), evidence(store(failed(kind)))), CheckReason.PROBE_FAILED))
                .isEqualTo(new MetricCheckResult("m0", CheckReason.PROBE_FAILED, 0, 1, HOST, 1_000, kind));
    }

    @Test
    void staleHostIsReportedAsStaleInsteadOfProbeFailed() {
        assertThat(only(decide(write("a"), evidence(store(failed(ProbeFailureKind.STALE)))), CheckReason.STALE))
                .isEqualTo(new MetricCheckResult("m0", CheckReason.STALE, 0, 1, HOST, 1_000, ProbeFailureKind.STALE));
    }

    /** Freshness is evaluated at the time of the check, not when the aggregate was published. */
    @Test
    void aggregatePastItsFreshnessDeadlineIsStale() {
        assertThat(only(decide(write("a"), evidence(store(STALE))), CheckReason.STALE))
                .isEqualTo(new MetricCheckResult("m0", CheckReason.STALE, 0, 1, HOST, 1_000, ProbeFailureKind.STALE));
        MetricAggregate stillFresh = new MetricAggregate.HighestValue(0.5, HOST, 9_000, 10_000);
        assertThat(decide(write("a"), evidence(store(stillFresh)))).returns(CheckReason.OK, CheckVerdict::reason);
    }

    @ParameterizedTest
    @CsvSource({"0, true", "0.999, true", "1, true", "1.0000001, false", "1e300, false"})
    void valueEqualToTheThresholdPassesAndAHigherOneFails(double value, boolean allowed) {
        CheckVerdict verdict = decide(write("a"), evidence(store(collected(value))));
        MetricCheckResult finding = only(verdict, allowed ? CheckReason.OK : CheckReason.THRESHOLD_EXCEEDED);
        assertThat(finding)
                .isEqualTo(new MetricCheckResult(
                        "m0", allowed ? CheckReason.OK : CheckReason.THRESHOLD_EXCEEDED, value, 1, HOST, 100, null));
    }

    /** A threshold of 0 is a real threshold, and does not mean "use the store's threshold". */
    @ParameterizedTest
    @CsvSource({"0.5, true", "0.4, false", "0, false", "100, true"})
    void readCheckThresholdReplacesTheStoreThreshold(double threshold, boolean allowed) {
        CheckVerdict verdict = decide(read(threshold), evidence(store(FINE)));
        assertThat(verdict).returns(allowed ? CheckReason.OK : CheckReason.THRESHOLD_EXCEEDED, CheckVerdict::reason);
        assertThat(((CheckVerdict.MetricsVerdict) verdict).decisive().threshold())
                .isEqualTo(threshold);
    }

    @Test
    void zeroValuePassesAZeroThreshold() {
        assertThat(decide(read(0), evidence(store(collected(0))))).returns(CheckReason.OK, CheckVerdict::reason);
    }

    @Test
    void unhealthyShareDomainRefusesOnlyChecksThatWouldOtherwisePass() {
        CheckInputs unhealthy = new CheckInputs(true, true, store(FINE), false, false, Rules.NONE, NOW);
        assertThat(decide(write("a"), unhealthy)).isInstanceOfSatisfying(CheckVerdict.MetricsVerdict.class, verdict -> {
            assertThat(verdict.reason()).isEqualTo(CheckReason.SHARE_DOMAIN);
            assertThat(verdict.decisive().value()).isEqualTo(0.5);
        });
        assertThat(decide(read(9), unhealthy)).returns(CheckReason.SHARE_DOMAIN, CheckVerdict::reason);
        assertThat(decide(internal(), unhealthy)).returns(CheckReason.OK, CheckVerdict::reason);
        CheckInputs both = new CheckInputs(true, true, store(TOO_HIGH), false, false, Rules.NONE, NOW);
        assertThat(decide(write("a"), both)).returns(CheckReason.THRESHOLD_EXCEEDED, CheckVerdict::reason);
    }

    @Test
    void anyFailingMetricRefusesTheCheck() {
        assertThat(decide(write("a"), evidence(store(FINE, TOO_HIGH, FINE))))
                .isInstanceOfSatisfying(CheckVerdict.MetricsVerdict.class, verdict -> {
                    assertThat(verdict.reason()).isEqualTo(CheckReason.THRESHOLD_EXCEEDED);
                    assertThat(verdict.decisive().metric()).isEqualTo("m1");
                    assertThat(verdict.findings())
                            .extracting(MetricCheckResult::reason)
                            .containsExactly(CheckReason.OK, CheckReason.THRESHOLD_EXCEEDED, CheckReason.OK);
                });
        assertThat(decide(write("a"), evidence(store(FINE, TOO_HIGH, STALE))))
                .returns(CheckReason.STALE, CheckVerdict::reason);
        assertThat(decide(write("a"), evidence(store(STALE, BROKEN, FINE))))
                .returns(CheckReason.PROBE_FAILED, CheckVerdict::reason);
        assertThat(decide(write("a"), evidence(store(BROKEN, MetricAggregate.NO_HOSTS))))
                .returns(CheckReason.NO_HOSTS, CheckVerdict::reason);
        assertThat(decide(write("a"), evidence(store(MetricAggregate.NO_HOSTS, MetricAggregate.NOT_COLLECTED))))
                .returns(CheckReason.NOT_COLLECTED_YET, CheckVerdict::reason);
    }

    @Test
    void verdictReportsTheMetricThatIsHighestRelativeToItsThreshold() {
        StoreSpec spec = new StoreSpec(
                new StoreKey("mysql", "s"),
                List.of(new MetricSpec("lag", 1, 1), new MetricSpec("load", 100, 1), new MetricSpec("zero", 0, 1)),
                HostIgnoreRules.NONE);
        StoreState fine = new StoreState(spec, List.of(collected(0.5), collected(60), collected(0)));
        StoreState high = new StoreState(spec, List.of(collected(3), collected(200), collected(0)));
        StoreState zero = new StoreState(spec, List.of(collected(3), collected(200), collected(0.1)));
        assertThat(decisive(decide(write("a"), evidence(fine)))).isEqualTo("load");
        assertThat(decisive(decide(write("a"), evidence(high)))).isEqualTo("lag");
        assertThat(decisive(decide(write("a"), evidence(zero)))).isEqualTo("zero");
    }

    private static String decisive(CheckVerdict verdict) {
        return ((CheckVerdict.MetricsVerdict) verdict).decisive().metric();
    }

    @Test
    void readCheckThresholdAppliesOnlyToTheFirstMetric() {
        assertThat(decide(read(2), evidence(store(TOO_HIGH, FINE)))).returns(CheckReason.OK, CheckVerdict::reason);
        assertThat(decide(read(2), evidence(store(FINE, TOO_HIGH))))
                .returns(CheckReason.THRESHOLD_EXCEEDED, CheckVerdict::reason);
    }

    /** A reading can be newer than the instant at which its check began; its age is then 0, never "no age". */
    @Test
    void readingNewerThanTheCheckHasAgeZero() {
        MetricAggregate newer = new MetricAggregate.HighestValue(0.5, HOST, NOW.nanos() + 1, NOW.nanos() + 1_000);
        MetricAggregate newerFailure =
                new MetricAggregate.Failed(HOST, new Failure(ProbeFailureKind.AUTH, "", NOW.nanos() + 1));
        assertThat(only(decide(write("a"), evidence(store(newer))), CheckReason.OK)
                        .ageNanos())
                .isZero();
        assertThat(only(decide(write("a"), evidence(store(newerFailure))), CheckReason.PROBE_FAILED)
                        .ageNanos())
                .isZero();
    }

    /**
     * Regression: while the primary was down, checks blamed a standby whose probe failed only because the primary's
     * position was missing.
     */
    @Test
    void verdictNamesTheUnreachablePrimaryInsteadOfAStandby() {
        InstanceKey primary = new InstanceKey("primary", 5432);
        List<MetricSpec> metrics = List.of(
                metric("unreplayed"),
                new MetricSpec("slots", 1, 1_000, MetricUnitKind.NUMBER, false, MetricSpec.ProbeTarget.FOLLOWERS));
        for (ProbeFailureKind why : List.of(ProbeFailureKind.CONNECT, ProbeFailureKind.TIMEOUT)) {
            StoreState store = new StoreState(
                    new StoreSpec(new StoreKey("postgresql", "s"), metrics, HostIgnoreRules.NONE),
                    List.of(
                            failed(ProbeFailureKind.TIMEOUT),
                            new MetricAggregate.Failed(primary, new Failure(why, why.description(), 9_000))));
            CheckVerdict.MetricsVerdict verdict = (CheckVerdict.MetricsVerdict) decide(write("a"), evidence(store));
            assertThat(verdict.decisive().host()).isEqualTo(primary);
        }
    }

    @Test
    void onlyTransientRefusalsMayPassAfterWaiting() {
        for (MetricAggregate refused :
                List.of(TOO_HIGH, STALE, BROKEN, MetricAggregate.NO_HOSTS, MetricAggregate.NOT_COLLECTED)) {
            assertThat(Decision.mayPassAfterWaiting(decide(write("a"), evidence(store(refused)))))
                    .isTrue();
        }
        assertThat(Decision.mayPassAfterWaiting(new CheckVerdict.LowPriorityDenied(0)))
                .isTrue();
        assertThat(Decision.mayPassAfterWaiting(new CheckVerdict.AppDenied(throttle(1), 0)))
                .isTrue();
        assertThat(Decision.mayPassAfterWaiting(new CheckVerdict.AppDenied(throttle(0.99), 0)))
                .isFalse();
        assertThat(Decision.mayPassAfterWaiting(decide(write("a"), evidence(store(FINE)))))
                .isFalse();
        for (CheckVerdict last : List.of(
                new CheckVerdict.UnknownStore(0, false),
                new CheckVerdict.MissingAppName(),
                new CheckVerdict.NoLeader())) {
            assertThat(Decision.mayPassAfterWaiting(last)).isFalse();
        }
    }

    private static StoreState storeOf(List<MetricSpec> metrics, MetricAggregate... aggregates) {
        return new StoreState(
                new StoreSpec(new StoreKey("mysql", "s"), metrics, HostIgnoreRules.NONE), List.of(aggregates));
    }

    private static final MetricSpec LAG = new MetricSpec("replicas", 1, 1_000, MetricUnitKind.AGE, false);
    private static final MetricSpec STANDBYS =
            new MetricSpec("standbys", 1, 1_000, MetricUnitKind.AGE, false, MetricSpec.ProbeTarget.FOLLOWERS);

    /** Regression: the original freno's Ruby client read a value of 40 running threads as 40 s of lag. */
    @Test
    void verdictReportsTheLagEvenWhenAnotherMetricIsDecisive() {
        StoreState store = storeOf(List.of(new MetricSpec("load", 50, 1_000), LAG), collected(40), collected(0.1));
        CheckVerdict.MetricsVerdict verdict = (CheckVerdict.MetricsVerdict) decide(write("a"), evidence(store));
        assertThat(verdict.decisive().value()).isEqualTo(40);
        assertThat(verdict.lag().value()).isEqualTo(0.1);
    }

    @Test
    void standbyLagReportedByThePrimaryAppliesToReadChecks() {
        StoreState store = storeOf(List.of(LAG, STANDBYS), collected(0), collected(0.5));
        assertThat(((CheckVerdict.MetricsVerdict) decide(write("a"), evidence(store)))
                        .lag()
                        .value())
                .isEqualTo(0.5);
        assertThat(decide(read(0.2), evidence(store)).reason()).isEqualTo(CheckReason.THRESHOLD_EXCEEDED);
    }

    private static Throttle throttle(double ratio) {
        return new Throttle("a", null, ratio, Expiry.NEVER, RuleOrigin.ofTimestampOnly(0));
    }

    @Test
    void onlyNormalWriteChecksOverTheThresholdBlockLowPriorityChecks() {
        CheckVerdict exceeded = decide(write("a"), evidence(store(TOO_HIGH)));
        assertThat(Decision.blocksLowPriorityChecks(write("a"), exceeded)).isTrue();
        assertThat(Decision.blocksLowPriorityChecks(read(1), exceeded)).isFalse();
        assertThat(Decision.blocksLowPriorityChecks(lowPriority(null), exceeded))
                .isFalse();
        assertThat(Decision.blocksLowPriorityChecks(internal(), exceeded)).isFalse();
        for (MetricAggregate other :
                List.of(FINE, STALE, BROKEN, MetricAggregate.NO_HOSTS, MetricAggregate.NOT_COLLECTED)) {
            assertThat(Decision.blocksLowPriorityChecks(write("a"), decide(write("a"), evidence(store(other)))))
                    .isFalse();
        }
        CheckInputs unhealthy = new CheckInputs(true, true, store(FINE), false, false, Rules.NONE, NOW);
        assertThat(Decision.blocksLowPriorityChecks(write("a"), decide(write("a"), unhealthy)))
                .isFalse();
        assertThat(Decision.blocksLowPriorityChecks(write("a"), decide(write("a"), throttled(store(TOO_HIGH), 1))))
                .isFalse();
    }

    private static StoreState watched(List<Boolean> watch, MetricAggregate... aggregates) {
        List<MetricSpec> metrics = new ArrayList<>();
        for (int i = 0; i < watch.size(); i++) {
            metrics.add(new MetricSpec(
                    "m" + i, 1, 1_000, MetricUnitKind.NUMBER, false, MetricSpec.ProbeTarget.ALL, watch.get(i)));
        }
        return new StoreState(
                new StoreSpec(new StoreKey("mysql", "s"), metrics, HostIgnoreRules.NONE), List.of(aggregates), HOST);
    }

    @Test
    void watchOnlyMetricsNeverRefuseACheck() {
        for (MetricAggregate bad :
                List.of(TOO_HIGH, STALE, BROKEN, MetricAggregate.NO_HOSTS, MetricAggregate.NOT_COLLECTED)) {
            assertThat(decide(write("a"), evidence(watched(List.of(true, true), bad, bad)))
                            .isAllowed())
                    .isTrue();
        }
    }

    /** Regression: jobs that pace themselves by the load paused forever because of a watch-only metric. */
    @Test
    void watchOnlyMetricDoesNotCountTowardsTheLoad() {
        StoreState store = watched(List.of(false, true), FINE, TOO_HIGH);
        assertThat(((CheckVerdict.MetricsVerdict) decide(write("a"), evidence(store))).highestLoadRatio())
                .isLessThan(1);
    }

    @Test
    void capacityMetricReportsAtMostHalfLoadUntilItExceedsItsThreshold() {
        List<MetricSpec> slots = List.of(new MetricSpec("slots", 0.5, 1_000, MetricUnitKind.SHARE, false));
        StoreSpec spec = new StoreSpec(new StoreKey("postgresql", "s"), slots, HostIgnoreRules.NONE);
        for (double share : List.of(0.4, 0.6)) {
            StoreState store = new StoreState(spec, List.of(collected(share)));
            assertThat(((CheckVerdict.MetricsVerdict) decide(write("a"), evidence(store))).highestLoadRatio())
                    .isEqualTo(share < 0.5 ? 0.5 : 1.2);
        }
    }

    @Test
    void watchOnlyMetricIsSkippedUnlessAReadCheckSetsItsThreshold() {
        StoreState store = watched(List.of(true, false), BROKEN, TOO_HIGH);
        assertThat(decide(write("a"), evidence(store)).reason()).isEqualTo(CheckReason.READ_ONLY);
        assertThat(decide(read(2), evidence(watched(List.of(true, false), TOO_HIGH, FINE)))
                        .reason())
                .isEqualTo(CheckReason.OK);
        assertThat(decide(read(1), evidence(watched(List.of(true, false), TOO_HIGH, FINE)))
                        .reason())
                .isEqualTo(CheckReason.THRESHOLD_EXCEEDED);
    }

    /** While the primary was read-only, the Ruby gem's replication_delay was 0, although a replica was behind. */
    @Test
    void readOnlyPrimaryKeepsTheMeasuredLag() {
        StoreState writable = storeOf(List.of(new MetricSpec("load", 1, 1_000), LAG), collected(40), collected(10));
        StoreState store = new StoreState(writable.spec(), writable.aggregates(), HOST);
        CheckVerdict.MetricsVerdict verdict = (CheckVerdict.MetricsVerdict) decide(write("a"), evidence(store));
        assertThat(verdict.reason()).isEqualTo(CheckReason.READ_ONLY);
        assertThat(verdict.decisive().value()).isEqualTo(10);
    }
}
