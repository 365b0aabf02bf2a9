package dev.freno.core.reading;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.RandomizedCheck;
import dev.freno.core.reading.MetricReading.Failure;
import dev.freno.core.reading.MetricReading.Value;
import dev.freno.core.store.HostIgnoreRules;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.store.MetricSpec;
import dev.freno.core.store.MetricUnitKind;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class AggregatorPropertyTest {
    private static final long NOW = 10_000;
    private static final long FRESHNESS = 100;
    private static final int FRESHNESS_STEP = 12;

    /**
     * The unit of the generated lag values, in seconds. It is tiny, so that lags are comparable to {@code FRESHNESS},
     * which is in nanoseconds.
     */
    private static final double UNIT = 2e-8;

    private static final MetricSpec LAG = new MetricSpec("lag", 2 * UNIT, FRESHNESS, MetricUnitKind.AGE, false);

    private record Case(List<HostReading> hosts, HostIgnoreRules ignore) {
        AggregationResult at(long nowNanos) {
            return MetricAggregator.aggregate(hosts, ignore, FRESHNESS, nowNanos);
        }

        MetricAggregate aggregate() {
            return at(NOW).aggregate();
        }
    }

    private static Case anyCase(RandomGenerator random) {
        List<HostReading> hosts = new ArrayList<>();
        int count = random.nextInt(7);
        for (int i = 0; i < count; i++) {
            hosts.add(anyHost(i, random));
        }
        HostIgnoreRules ignore =
                new HostIgnoreRules(random.nextInt(4), UNIT * (random.nextInt(4) - 1), random.nextBoolean());
        return new Case(hosts, ignore);
    }

    private static HostReading anyHost(int number, RandomGenerator random) {
        HostStatus status = random.nextInt(6) == 0
                ? RandomizedCheck.pickRandom(List.of(HostStatus.values()), random)
                : HostStatus.COUNTED;
        HostReading joined = new HostReading(
                new InstanceKey("h" + number, 3306), status, NOW - random.nextLong(2 * FRESHNESS), null);
        MetricReading reading = anyReading(random);
        return (reading == null ? joined : joined.withReading(reading, LAG)).withGracePeriodEnd(anyGrace(random));
    }

    private static long anyGrace(RandomGenerator random) {
        return random.nextInt(4) == 0 ? NOW + random.nextLong(-FRESHNESS, 3 * FRESHNESS) : HostReading.NO_GRACE;
    }

    private static @Nullable MetricReading anyReading(RandomGenerator random) {
        long atNanos = NOW - random.nextLong(FRESHNESS + FRESHNESS / 8);
        return switch (random.nextInt(8)) {
            case 0 -> null;
            case 1, 2 ->
                new Failure(RandomizedCheck.pickRandom(List.of(ProbeFailureKind.values()), random), "", atNanos);
            default -> anyValue(atNanos, random);
        };
    }

    private static Value anyValue(long atNanos, RandomGenerator random) {
        return new Value(UNIT * random.nextInt(12) / 2, atNanos, random.nextInt(6) == 0, null);
    }

    /** The reference implementation: a simple, unoptimized version of the aggregation rules. */
    private static MetricAggregate aggregateByReference(Case given) {
        List<HostReading> values = new ArrayList<>();
        List<HostReading> errors = new ArrayList<>();
        boolean awaited = false;
        for (HostReading host : given.hosts()) {
            boolean isJoining = host.status() == HostStatus.JOINING
                    || (host.status() == HostStatus.COUNTED && host.graceUntilNanos() >= NOW);
            awaited |= isJoining;
            if (isJoining || host.status() != HostStatus.COUNTED) {
                continue;
            }
            if (host.reading() instanceof Value value && NOW - value.atNanos() <= FRESHNESS) {
                values.add(host);
            } else if (host.reading() == null && NOW - host.sinceNanos() <= FRESHNESS) {
                awaited = true;
            } else if (!(given.ignore().connectFailures()
                    && host.reading() instanceof Failure failure
                    && failure.kind() == ProbeFailureKind.CONNECT)) {
                errors.add(host);
            }
        }
        int tokens = given.ignore().hosts() - errors.size();
        if (tokens < 0) {
            HostReading lowest = Collections.min(errors, Comparator.comparing(HostReading::host));
            return new MetricAggregate.Failed(lowest.host(), new Failure(ProbeFailureKind.QUERY, "", 0));
        }
        if (values.isEmpty()) {
            return awaited ? MetricAggregate.NOT_COLLECTED : MetricAggregate.NO_HOSTS;
        }
        values.sort(
                Comparator.comparingDouble((HostReading host) -> -valueOf(host)).thenComparing(HostReading::host));
        for (int i = 0; i < tokens; i++) {
            double threshold = given.ignore().threshold();
            if (values.size() > 1 && (threshold <= 0 || valueOf(values.getFirst()) > threshold)) {
                values.removeFirst();
            }
        }
        return new MetricAggregate.HighestValue(
                valueOf(values.getFirst()), values.getFirst().host(), 0, 0);
    }

    private static double valueOf(HostReading host) {
        return host.reading() instanceof Value value ? value.value() : Double.NaN;
    }

    /** Describes an aggregate without its timestamps, for comparison. */
    private static String describeWithoutTimes(MetricAggregate aggregate) {
        return switch (aggregate) {
            case MetricAggregate.HighestValue collected -> collected.value() + " of " + collected.host();
            case MetricAggregate.Failed failed -> "failure of " + failed.host();
            case MetricAggregate.NotCollected none -> "not collected";
            case MetricAggregate.NoHosts none -> "no hosts";
        };
    }

    @Test
    void aggregateMatchesTheReferenceImplementation() {
        RandomizedCheck.runWithSeeds(20_000, random -> {
            Case given = anyCase(random);
            assertThat(describeWithoutTimes(given.aggregate()))
                    .as("%s", given)
                    .isEqualTo(describeWithoutTimes(aggregateByReference(given)));
        });
    }

    @Test
    void aggregateDoesNotDependOnHostOrder() {
        RandomizedCheck.runWithSeeds(3_000, random -> {
            Case given = anyCase(random);
            List<HostReading> shuffled = new ArrayList<>(given.hosts());
            Collections.shuffle(shuffled, Random.from(random));
            assertThat(new Case(shuffled, given.ignore()).at(NOW))
                    .as("%s", given)
                    .isEqualTo(given.at(NOW));
        });
    }

    /**
     * A value that falls to the ignore threshold is no longer ignored, so the aggregate can rise, but only up to that
     * threshold.
     */
    @Test
    void improvedValueNeverRaisesTheAggregateBeyondTheIgnoreThreshold() {
        RandomizedCheck.runWithSeeds(10_000, random -> {
            Case given = anyCase(random);
            List<HostReading> better = new ArrayList<>(given.hosts());
            better.replaceAll(host -> random.nextInt(3) == 0 ? improved(host, random) : host);
            MetricAggregate improved = new Case(better, given.ignore()).aggregate();
            if (given.aggregate() instanceof MetricAggregate.HighestValue before) {
                assertThat(improved)
                        .as("%s, then %s", given, better)
                        .isInstanceOfSatisfying(
                                MetricAggregate.HighestValue.class,
                                after -> assertThat(after.value())
                                        .isLessThanOrEqualTo(Math.max(
                                                before.value(), given.ignore().threshold())));
            }
        });
    }

    private static HostReading improved(HostReading host, RandomGenerator random) {
        return host.reading() instanceof Value value
                ? host.withReading(new Value(value.value() * random.nextDouble(), value.atNanos()), LAG)
                        .withGracePeriodEnd(host.graceUntilNanos())
                : host;
    }

    @Test
    void aggregateIsNeverBasedOnAStaleValue() {
        RandomizedCheck.runWithSeeds(10_000, random -> {
            Case given = anyCase(random);
            if (given.aggregate() instanceof MetricAggregate.HighestValue collected) {
                assertThat(NOW - collected.atNanos()).isBetween(0L, FRESHNESS);
                assertThat(collected.staleAfterNanos()).isGreaterThanOrEqualTo(NOW);
                long last = Math.min(collected.staleAfterNanos(), given.at(NOW).recomputeAtNanos() - 1);
                assertThat(given.at(last).aggregate()).isEqualTo(collected);
                assertThat(given.at(collected.staleAfterNanos() + 1).aggregate())
                        .isNotEqualTo(collected);
            }
        });
    }

    @Test
    void aggregateIsConstantUntilItsRecomputeTime() {
        RandomizedCheck.runWithSeeds(10_000, random -> {
            Case given = anyCase(random);
            AggregationResult now = given.at(NOW);
            assertThat(now.recomputeAtNanos()).isGreaterThan(NOW);
            long horizon = Math.min(now.recomputeAtNanos(), NOW + 10 * FRESHNESS);
            assertThat(given.at(random.nextLong(NOW, horizon))).as("%s", given).isEqualTo(now);
            assertThat(given.at(horizon - 1)).as("%s", given).isEqualTo(now);
        });
    }

    @Test
    void recomputationWithoutNewReadingsEventuallyStops() {
        RandomizedCheck.runWithSeeds(3_000, random -> {
            Case given = anyCase(random);
            AggregationResult aggregation = given.at(NOW);
            for (int steps = 0; aggregation.recomputeAtNanos() < Long.MAX_VALUE; steps++) {
                assertThat(steps).isLessThanOrEqualTo(2 * given.hosts().size());
                aggregation = given.at(aggregation.recomputeAtNanos());
            }
            assertThat(aggregation.aggregate()).isNotInstanceOf(MetricAggregate.HighestValue.class);
        });
    }

    /** The only effect of a joining host: if no other host counts, the result is NOT_COLLECTED instead of NO_HOSTS. */
    @Test
    void joiningHostDoesNotAffectTheAggregateOfOtherHosts() {
        RandomizedCheck.runWithSeeds(10_000, random -> {
            Case given = anyCase(random);
            List<HostReading> more = new ArrayList<>(given.hosts());
            more.add(random.nextInt(more.size() + 1), anyJoiningHost(random));
            MetricAggregate with = new Case(more, given.ignore()).aggregate();
            boolean none = given.aggregate().equals(MetricAggregate.NO_HOSTS);
            assertThat(with).as("%s", more).isEqualTo(none ? MetricAggregate.NOT_COLLECTED : given.aggregate());
        });
    }

    private static HostReading anyJoiningHost(RandomGenerator random) {
        boolean unchecked = random.nextBoolean();
        return new HostReading(
                new InstanceKey("a-joining-host", 3306),
                unchecked ? HostStatus.JOINING : HostStatus.COUNTED,
                NOW - random.nextLong(2 * FRESHNESS),
                anyReading(random),
                unchecked ? anyGrace(random) : NOW + random.nextLong(FRESHNESS),
                null);
    }

    @Test
    void aggregateDependsOnlyOnHostsWithStatusCounted() {
        RandomizedCheck.runWithSeeds(10_000, random -> {
            Case given = anyCase(random);
            List<HostReading> counted = given.hosts().stream()
                    .filter(host -> host.status(FRESHNESS, NOW) == HostStatus.COUNTED)
                    .toList();
            boolean joining =
                    given.hosts().stream().anyMatch(host -> host.status(FRESHNESS, NOW) == HostStatus.JOINING);
            MetricAggregate of = new Case(counted, given.ignore()).aggregate();
            assertThat(given.aggregate())
                    .as("%s", given)
                    .isEqualTo(joining && of.equals(MetricAggregate.NO_HOSTS) ? MetricAggregate.NOT_COLLECTED : of);
        });
    }

    /** Simulates a running store: time passes, new readings arrive, and the hosts change occasionally. */
    @Test
    void incrementalUpdateMatchesFullRecomputation() {
        RandomizedCheck.runWithSeeds(3_000, random -> {
            Case given = anyCase(random);
            long now = NOW;
            AggregationResult present = given.at(now);
            for (int step = 0; step < 60; step++) {
                now += random.nextInt(FRESHNESS_STEP);
                if (now >= present.recomputeAtNanos() || random.nextInt(20) == 0) {
                    changeAHost(given, now, random);
                    present = given.at(now);
                } else if (!given.hosts().isEmpty()) {
                    present = afterAReading(given, present, now, random);
                }
                assertSame(given, present, now);
                long later = random.nextLong(now, Math.min(present.recomputeAtNanos(), now + 2 * FRESHNESS));
                assertSame(given, present, later);
            }
        });
    }

    private static void changeAHost(Case given, long now, RandomGenerator random) {
        if (!given.hosts().isEmpty() && random.nextBoolean()) {
            int index = random.nextInt(given.hosts().size());
            HostReading changed = anyHost(index, random);
            given.hosts()
                    .set(
                            index,
                            new HostReading(
                                    given.hosts().get(index).host(),
                                    changed.status(),
                                    now,
                                    given.hosts().get(index).reading(),
                                    random.nextInt(4) == 0 ? now + FRESHNESS : HostReading.NO_GRACE,
                                    given.hosts().get(index).trend()));
        }
    }

    private static AggregationResult afterAReading(
            Case given, AggregationResult present, long now, RandomGenerator random) {
        int index = random.nextInt(given.hosts().size());
        HostReading before = given.hosts().get(index);
        MetricReading latest = random.nextInt(12) == 0
                ? new Failure(RandomizedCheck.pickRandom(List.of(ProbeFailureKind.values()), random), "", now)
                : anyValue(now - random.nextInt(10), random);
        HostReading after = before.withReading(latest, LAG);
        given.hosts().set(index, after);
        AggregationResult advanced = MetricAggregator.updateIncrementally(
                present, before, after, given.ignore(), FRESHNESS, now + random.nextInt(10), now);
        return advanced == null ? given.at(now) : advanced;
    }

    /**
     * Whether the first aggregate is at least as pessimistic as the second, in both the oldest data and the lag trend.
     */
    private static boolean isAtLeastAsPessimistic(
            MetricAggregate.HighestValue one, MetricAggregate.HighestValue other) {
        return one.oldest() != null
                && other.oldest() != null
                && one.oldest().replicaCaughtUpToNanos() <= other.oldest().replicaCaughtUpToNanos()
                && (other.rising() == null
                        || (one.rising() != null
                                && one.rising().load() >= other.rising().load()));
    }

    private static void assertSame(Case given, AggregationResult present, long now) {
        MetricAggregate full = given.at(now).aggregate();
        if (full instanceof MetricAggregate.HighestValue exact
                && present.aggregate() instanceof MetricAggregate.HighestValue advanced) {
            assertThat(advanced)
                    .as("%s at %d", given, now)
                    .isEqualTo(new MetricAggregate.HighestValue(
                            exact.value(),
                            exact.host(),
                            exact.atNanos(),
                            advanced.staleAfterNanos(),
                            present.exact() ? exact.oldest() : advanced.oldest(),
                            present.exact() ? exact.rising() : advanced.rising(),
                            exact.mayJump(),
                            exact.lowerBoundHost()));
            assertThat(advanced.staleAfterNanos()).isBetween(now, exact.staleAfterNanos());
            assertThat(present.exact() || isAtLeastAsPessimistic(advanced, exact))
                    .isTrue();
        } else {
            assertThat(present.aggregate()).as("%s at %d", given, now).isEqualTo(full);
        }
    }
}
