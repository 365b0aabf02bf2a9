package dev.freno.core.check;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.RandomizedCheck;
import dev.freno.core.check.CheckRequest.CheckOrigin;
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
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Test;

class DecisionPropertyTest {
    private static final Moment NOW = new Moment(1_000, 1_000);
    private static final InstanceKey HOST = new InstanceKey("h", 1);

    /** The stores that the checked store may require. */
    private static final List<StoreKey> OTHERS = List.of(new StoreKey("mysql", "t"), new StoreKey("mysql", "u"));

    private static CheckRequest anyRequest(RandomGenerator random) {
        return new CheckRequest(
                RandomizedCheck.pickRandom(List.of("", "a", "a:b", "freno"), random),
                "mysql",
                "s",
                random.nextBoolean() ? null : (double) random.nextInt(4),
                random.nextBoolean(),
                random.nextBoolean(),
                RandomizedCheck.pickRandom(List.of(CheckOrigin.values()), random));
    }

    private static MetricAggregate anyAggregate(RandomGenerator random) {
        return switch (random.nextInt(6)) {
            case 0 -> MetricAggregate.NOT_COLLECTED;
            case 1 -> MetricAggregate.NO_HOSTS;
            case 2 ->
                new MetricAggregate.Failed(
                        HOST,
                        new Failure(RandomizedCheck.pickRandom(List.of(ProbeFailureKind.values()), random), "", 900));
            default ->
                new MetricAggregate.HighestValue(
                        random.nextInt(5), HOST, 900 + random.nextInt(200), 990 + random.nextInt(100));
        };
    }

    /** Returns a random aggregate of a lag metric. The lag may have grown past its threshold since it was read. */
    private static MetricAggregate anyLag(MetricSpec metric, RandomGenerator random) {
        HostReading host = new HostReading(HOST, HostStatus.COUNTED, 0, null);
        for (int reading = 0; reading <= random.nextInt(3); reading++) {
            host = host.withReading(new Value(random.nextInt(5), 900 + 40 * reading), metric);
        }
        return MetricAggregator.aggregate(List.of(host), HostIgnoreRules.NONE, metric.freshnessNanos(), NOW.nanos())
                .aggregate();
    }

    private static StoreState anyStore(String name, List<StoreKey> required, RandomGenerator random) {
        List<MetricSpec> metrics = new ArrayList<>();
        List<MetricAggregate> aggregates = new ArrayList<>();
        for (int i = random.nextInt(3); i >= 0; i--) {
            boolean isAge = random.nextBoolean();
            MetricSpec metric = new MetricSpec(
                    "m" + i,
                    random.nextInt(4),
                    isAge ? 1 + random.nextInt(200) : 1,
                    isAge ? MetricUnitKind.AGE : MetricUnitKind.NUMBER,
                    isAge && random.nextBoolean(),
                    MetricSpec.ProbeTarget.ALL,
                    random.nextInt(4) == 0);
            metrics.add(metric);
            aggregates.add(isAge && random.nextInt(4) > 0 ? anyLag(metric, random) : anyAggregate(random));
        }
        StoreSpec spec = new StoreSpec(
                new StoreKey("mysql", name),
                metrics,
                HostIgnoreRules.NONE,
                0,
                new StoreSpec.CheckPolicy(required, null, false));
        return new StoreState(spec, aggregates, random.nextInt(8) == 0 ? HOST : null, random.nextInt(8) == 0, Map.of());
    }

    private static Map<StoreKey, CheckInputs.RequiredStore> anyOthers(RandomGenerator random) {
        Map<StoreKey, CheckInputs.RequiredStore> others = new HashMap<>();
        for (StoreKey key : OTHERS) {
            if (random.nextInt(8) > 0) {
                List<StoreKey> required = random.nextInt(3) == 0 ? List.of(OTHERS.getLast()) : List.of();
                others.put(
                        key,
                        new CheckInputs.RequiredStore(
                                anyStore(key.name(), required, random), random.nextBoolean(), random.nextInt(4) > 0));
            }
        }
        return others;
    }

    private static CheckInputs anyEvidence(RandomGenerator random) {
        List<Rule> rules = new ArrayList<>();
        for (String app : List.of("a", "a:b", "all")) {
            if (random.nextInt(3) == 0) {
                rules.add(new Throttle(
                        app,
                        random.nextBoolean() ? null : "s",
                        random.nextInt(3) / 2.0,
                        new Expiry(random.nextLong(2_000)),
                        RuleOrigin.ofTimestampOnly(0)));
            }
            if (random.nextInt(4) == 0) {
                rules.add(new Exemption(
                        app,
                        random.nextBoolean() ? null : "s",
                        new Expiry(1 + random.nextLong(2_000)),
                        RuleOrigin.ofTimestampOnly(0)));
            }
        }
        List<StoreKey> required = OTHERS.subList(0, random.nextInt(OTHERS.size() + 1));
        return new CheckInputs(
                random.nextInt(10) > 0,
                random.nextInt(10) > 0,
                random.nextInt(6) == 0 ? null : anyStore("s", required, random),
                random.nextBoolean(),
                random.nextInt(4) > 0,
                Rules.of(rules),
                NOW,
                anyOthers(random));
    }

    /** Checks fail closed. The only exceptions are an exempt app, and check-if-exists on an unknown store. */
    @Test
    void checkPassesOnlyWithFreshMetricsWithinThresholdOrAnExplicitException() {
        RandomizedCheck.runWithSeeds(20_000, random -> {
            CheckRequest request = anyRequest(random);
            CheckInputs evidence = anyEvidence(random);
            CountingRandom chance = new CountingRandom(random.nextDouble());
            CheckVerdict verdict = Decision.decide(request, evidence, chance);
            assertThat(chance.drawCount()).isLessThanOrEqualTo(1);
            StoreState store = evidence.store();
            if (verdict.reason() == CheckReason.OK) {
                assertThat(store).isNotNull();
                assertThat(evidence.leading() && evidence.storeTypeKnown()).isTrue();
                assertThat(evidence.shareDomainHealthy() || request.origin() == CheckOrigin.INTERNAL)
                        .isTrue();
                assertThat(store != null && allowsRequest(request, store, evidence))
                        .isTrue();
            }
            if (verdict instanceof CheckVerdict.Exempt exempt) {
                assertThat(request.isRead() || request.origin() == CheckOrigin.INTERNAL)
                        .isFalse();
                assertThat(exempt.rule().isActiveAt(NOW.epochMillis())).isTrue();
                assertThat(store != null && hasFreshValues(store)).isTrue();
            }
            if (verdict instanceof CheckVerdict.UnknownStore unknown && unknown.allowedIfUnknown()) {
                assertThat(request.allowsUnknownStore()).isTrue();
                assertThat(store == null || !evidence.storeTypeKnown()).isTrue();
            }
        });
    }

    /** Whether the store and all its required stores allow a write, or a read if the request has a threshold. */
    private static boolean allowsRequest(CheckRequest request, StoreState store, CheckInputs evidence) {
        MetricSpec first = store.spec().metrics().getFirst();
        if (!request.isRead()
                && ((store.recovering() && !first.watchOnly())
                        || (store.readOnlyPrimary() != null && !isOnlyWatched(store)))) {
            return false;
        }
        for (int i = 0; i < store.aggregates().size(); i++) {
            MetricSpec metric = store.spec().metrics().get(i);
            Double own = i == 0 ? request.threshold() : null;
            if ((!metric.watchOnly() || own != null)
                    && !isWithin(store.aggregates().get(i), own == null ? metric.threshold() : own)) {
                return false;
            }
        }
        return store.spec().policy().required().stream().allMatch(key -> {
            CheckInputs.RequiredStore other = evidence.requiredStores().get(key);
            if (other == null) {
                return false;
            }
            CheckRequest asked = request.forStore(key.name());
            boolean isExempt = !request.isRead()
                    && request.origin() != CheckOrigin.INTERNAL
                    && asked.findExemption(evidence.rules(), NOW.epochMillis()) != null;
            return allowsRequest(asked, other.store(), evidence) || (isExempt && hasFreshValues(other.store()));
        });
    }

    private static boolean isOnlyWatched(StoreState store) {
        return store.spec().metrics().stream().allMatch(MetricSpec::watchOnly);
    }

    private static boolean isWithin(MetricAggregate aggregate, double threshold) {
        return aggregate instanceof MetricAggregate.HighestValue collected
                && collected.staleAfterNanos() >= NOW.nanos()
                && collected.value() <= threshold
                && (collected.oldest() == null || collected.oldest().maxPossibleLag(NOW.nanos()) <= threshold);
    }

    /** Whether there is a fresh value of each metric that counts, and a primary that accepts writes. */
    private static boolean hasFreshValues(StoreState store) {
        for (int i = 0; i < store.aggregates().size(); i++) {
            if (!store.spec().metrics().get(i).watchOnly()
                    && !isWithin(store.aggregates().get(i), Double.MAX_VALUE)) {
                return false;
            }
        }
        return store.readOnlyPrimary() == null || isOnlyWatched(store);
    }

    @Test
    void metricResultsHaveFiniteValuesAndAnAgeForEachHost() {
        RandomizedCheck.runWithSeeds(5_000, random -> {
            CheckInputs evidence = anyEvidence(random);
            CheckVerdict verdict = Decision.decide(anyRequest(random), evidence, new CountingRandom(1));
            if (verdict instanceof CheckVerdict.MetricsVerdict measured) {
                if (measured.decisive().reason() != CheckReason.READ_ONLY
                        && !isOnlyWatched(Objects.requireNonNull(evidence.store()))) {
                    assertThat(measured.findings()).contains(measured.decisive());
                }
                assertThat(measured.findings()).allSatisfy(finding -> {
                    assertThat(finding.value()).isFinite().isNotNegative();
                    assertThat(finding.host() == null).isEqualTo(finding.ageNanos() == MetricCheckResult.NO_AGE);
                    assertThat(finding.ageNanos()).isGreaterThanOrEqualTo(MetricCheckResult.NO_AGE);
                });
            }
        });
    }

    /** A decision keeps no state, so a request in between cannot affect the verdict. */
    @Test
    void sameInputsGiveTheSameVerdict() {
        RandomizedCheck.runWithSeeds(3_000, random -> {
            CheckRequest request = anyRequest(random);
            CheckInputs evidence = anyEvidence(random);
            CheckVerdict first = Decision.decide(request, evidence, new CountingRandom(0.3));
            Decision.decide(anyRequest(random), evidence, new CountingRandom(0.3));
            assertThat(Decision.decide(request, evidence, new CountingRandom(0.3)))
                    .isEqualTo(first);
        });
    }
}
