package dev.freno.core.reading;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.reading.MetricReading.Failure;
import dev.freno.core.reading.MetricReading.Value;
import dev.freno.core.store.HostIgnoreRules;
import dev.freno.core.store.InstanceKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests how the readings of a cluster's hosts are combined into one value. */
class MetricAggregatorTest {
    private static final long FRESHNESS = 1_000;
    private static final long NOW = 10_000;

    private static HostReading host(String name, @Nullable MetricReading reading) {
        return new HostReading(key(name), HostStatus.COUNTED, NOW - 5_000, reading);
    }

    private static InstanceKey key(String name) {
        return new InstanceKey(name, 3306);
    }

    private static HostReading value(String name, double value) {
        return host(name, new Value(value, NOW));
    }

    private static HostReading failed(String name, ProbeFailureKind kind) {
        return host(name, new Failure(kind, "detail", NOW - 3));
    }

    private static HostReading joined(String name, long age) {
        return new HostReading(key(name), HostStatus.COUNTED, NOW - age, null);
    }

    private static MetricAggregate aggregate(HostIgnoreRules ignore, HostReading... hosts) {
        return MetricAggregator.aggregate(List.of(hosts), ignore, FRESHNESS, NOW)
                .aggregate();
    }

    private static HostIgnoreRules ignoring(int hosts) {
        return new HostIgnoreRules(hosts, 0, false);
    }

    private static void assertCollected(MetricAggregate aggregate, double value, String host) {
        assertThat(aggregate).isInstanceOfSatisfying(MetricAggregate.HighestValue.class, collected -> {
            assertThat(collected.value()).isEqualTo(value);
            assertThat(collected.host()).isEqualTo(key(host));
        });
    }

    private static void assertFailed(MetricAggregate aggregate, String host, ProbeFailureKind kind) {
        assertThat(aggregate).isInstanceOfSatisfying(MetricAggregate.Failed.class, failed -> {
            assertThat(failed.host()).isEqualTo(key(host));
            assertThat(failed.failure().kind()).isEqualTo(kind);
        });
    }

    @ParameterizedTest
    @CsvSource({
        "0, 0, 1.7", "1, 0, 1.2", "2, 0, 1.1", "3, 0, 0.6", "4, 0, 0.3", "5, 0, 0.3",
        "0, 1, 1.7", "1, 1, 1.2", "2, 1, 1.1", "3, 1, 0.6", "4, 1, 0.6", "5, 1, 0.6"
    })
    void aggregateMatchesTheExamplesOfTheSpecification(int ignored, double threshold, double expected) {
        List<HostReading> hosts = new ArrayList<>();
        for (double value : new double[] {1.2, 1.7, .3, .6, 1.1}) {
            hosts.add(value("h" + hosts.size(), value));
        }
        HostIgnoreRules ignore = new HostIgnoreRules(ignored, threshold, false);
        assertThat(MetricAggregator.aggregate(hosts, ignore, FRESHNESS, NOW).aggregate())
                .isInstanceOfSatisfying(
                        MetricAggregate.HighestValue.class,
                        collected -> assertThat(collected.value()).isEqualTo(expected));
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "COUNTED")
    void excludedHostIsLeftOutOfTheAggregate(HostStatus status) {
        HostReading out = value("a", 9).withStatus(status);
        HostReading failed = failed("c", ProbeFailureKind.QUERY).withStatus(status);
        assertCollected(aggregate(HostIgnoreRules.NONE, out, value("b", 1), failed), 1, "b");
        assertThat(aggregate(HostIgnoreRules.NONE, out, failed))
                .isEqualTo(status == HostStatus.JOINING ? MetricAggregate.NOT_COLLECTED : MetricAggregate.NO_HOSTS);
    }

    @Test
    void emptyHostListGivesNoHosts() {
        assertThat(aggregate(HostIgnoreRules.NONE)).isEqualTo(MetricAggregate.NO_HOSTS);
    }

    /** Adding a host must not make the store refuse checks. */
    @Test
    void newHostWithoutAReadingIsLeftOutWhileAnotherHostHasOne() {
        assertCollected(aggregate(HostIgnoreRules.NONE, joined("a", FRESHNESS), value("b", 1)), 1, "b");
    }

    @Test
    void newHostDoesNotUseUpIgnoreHostsCount() {
        assertCollected(aggregate(ignoring(1), joined("a", 1), value("b", 2), value("c", 1)), 1, "c");
    }

    @Test
    void aggregateIsNotCollectedWhileNoNewHostHasAReading() {
        assertThat(aggregate(HostIgnoreRules.NONE, joined("a", 0), joined("b", FRESHNESS)))
                .isEqualTo(MetricAggregate.NOT_COLLECTED);
    }

    private static HostReading inGrace(String name, long untilNanos, @Nullable MetricReading reading) {
        return new HostReading(key(name), HostStatus.COUNTED, NOW - 5_000, reading, untilNanos, null);
    }

    /** During its grace period, a host affects the aggregate with neither a high value nor a failed probe. */
    @ParameterizedTest
    @MethodSource("disturbances")
    void hostInItsGracePeriodIsLeftOut(@Nullable MetricReading reading) {
        HostReading host = inGrace("a", NOW, reading);
        assertCollected(aggregate(HostIgnoreRules.NONE, host, value("b", 1)), 1, "b");
        assertCollected(aggregate(ignoring(1), host, value("b", 2), value("c", 1)), 1, "c");
        assertThat(aggregate(HostIgnoreRules.NONE, host)).isEqualTo(MetricAggregate.NOT_COLLECTED);
        assertFailed(
                aggregate(HostIgnoreRules.NONE, host, failed("b", ProbeFailureKind.QUERY), value("c", 1)),
                "b",
                ProbeFailureKind.QUERY);
    }

    static Stream<@Nullable MetricReading> disturbances() {
        return Stream.of(
                null,
                new Value(600, NOW),
                new Value(0, NOW - FRESHNESS - 1),
                new Failure(ProbeFailureKind.REPLICATION_BROKEN, "", NOW));
    }

    @Test
    void hostCountsAfterItsGracePeriod() {
        assertCollected(
                aggregate(HostIgnoreRules.NONE, inGrace("a", NOW - 1, new Value(600, NOW)), value("b", 1)), 600, "a");
        Failure failure = new Failure(ProbeFailureKind.QUERY, "", NOW);
        assertFailed(
                aggregate(HostIgnoreRules.NONE, inGrace("a", NOW - 1, failure), value("b", 1)),
                "a",
                ProbeFailureKind.QUERY);
    }

    @Test
    void aggregateIsRecomputedWhenAGracePeriodEnds() {
        List<HostReading> hosts = List.of(inGrace("a", NOW + 300, new Value(600, NOW)), value("b", 2));
        assertThat(MetricAggregator.aggregate(hosts, HostIgnoreRules.NONE, FRESHNESS, NOW)
                        .recomputeAtNanos())
                .isEqualTo(NOW + 301);
    }

    /** This happens when all hosts are replaced at once, and none of the new hosts counts yet. */
    @Test
    void aggregateIsNotCollectedWhenOnlyJoiningHostsRemain() {
        HostReading unchecked = value("a", 1).withStatus(HostStatus.JOINING);
        HostReading out = value("b", 1).withStatus(HostStatus.HTTP_CHECK_404);
        assertThat(aggregate(
                        HostIgnoreRules.NONE, unchecked, out, inGrace("c", NOW, new Value(600, NOW)), joined("d", 1)))
                .isEqualTo(MetricAggregate.NOT_COLLECTED);
    }

    /**
     * Regression: a node that was paused while a new host's deadline passed kept leaving that host out, and allowed
     * writes.
     */
    @Test
    void aggregateThatLeavesOutANewHostExpiresWhenThatHostIsOverdue() {
        long second = 1_000_000_000;
        AggregationResult aggregation = MetricAggregator.aggregate(
                List.of(joined("a", 4 * second), value("b", 1)), HostIgnoreRules.NONE, 5 * second, NOW);
        assertThat(aggregation.aggregate())
                .isInstanceOfSatisfying(
                        MetricAggregate.HighestValue.class,
                        collected -> assertThat(collected.staleAfterNanos())
                                .isBetween(aggregation.recomputeAtNanos(), NOW + 2 * second));
    }

    /** A host that never responds counts as failed, and IgnoreHostsCount applies to it as to any failed host. */
    @Test
    void newHostWithoutAReadingByItsDeadlineCountsAsATimeout() {
        HostReading silent = joined("a", FRESHNESS + 1);
        assertFailed(aggregate(HostIgnoreRules.NONE, silent, value("b", 1)), "a", ProbeFailureKind.TIMEOUT);
        assertCollected(aggregate(ignoring(1), silent, value("b", 1)), 1, "b");
        assertFailed(aggregate(new HostIgnoreRules(0, 0, true), silent, value("b", 1)), "a", ProbeFailureKind.TIMEOUT);
    }

    /** The last good value of a hanging host must not keep checks passing. */
    @Test
    void valuePastItsFreshnessDeadlineIsStale() {
        HostReading last = host("a", new Value(1, NOW - FRESHNESS));
        HostReading old = host("a", new Value(1, NOW - FRESHNESS - 1));
        assertCollected(aggregate(HostIgnoreRules.NONE, last), 1, "a");
        assertFailed(aggregate(HostIgnoreRules.NONE, old, value("b", 1)), "a", ProbeFailureKind.STALE);
        assertThat(aggregate(HostIgnoreRules.NONE, old))
                .isEqualTo(new MetricAggregate.Failed(
                        key("a"), new Failure(ProbeFailureKind.STALE, "last value is too old", NOW - FRESHNESS - 1)));
        assertCollected(aggregate(ignoring(1), old, value("b", 1)), 1, "b");
    }

    @ParameterizedTest
    @EnumSource(ProbeFailureKind.class)
    void ignoreDialTcpErrorsIgnoresOnlyConnectFailures(ProbeFailureKind kind) {
        MetricAggregate aggregate = aggregate(new HostIgnoreRules(0, 0, true), failed("a", kind), value("b", 1));
        if (kind == ProbeFailureKind.CONNECT) {
            assertCollected(aggregate, 1, "b");
        } else {
            assertFailed(aggregate, "a", kind);
        }
    }

    @Test
    void ignoredConnectFailureDoesNotUseUpIgnoreHostsCount() {
        HostIgnoreRules ignore = new HostIgnoreRules(1, 0, true);
        assertCollected(aggregate(ignore, failed("a", ProbeFailureKind.CONNECT), value("b", 9), value("c", 1)), 1, "c");
        assertThat(aggregate(ignore, failed("a", ProbeFailureKind.CONNECT))).isEqualTo(MetricAggregate.NO_HOSTS);
    }

    @Test
    void moreErrorsThanIgnoreHostsCountReportTheFirstHostByName() {
        HostReading b = failed("b", ProbeFailureKind.AUTH);
        HostReading a = failed("a", ProbeFailureKind.QUERY);
        assertFailed(aggregate(HostIgnoreRules.NONE, b, a, value("c", 1)), "a", ProbeFailureKind.QUERY);
        assertFailed(aggregate(ignoring(1), b, a, value("c", 1)), "a", ProbeFailureKind.QUERY);
        assertCollected(aggregate(ignoring(2), b, a, value("c", 1)), 1, "c");
    }

    @Test
    void ignoredErrorCountsAgainstIgnoreHostsCount() {
        HostReading error = failed("a", ProbeFailureKind.TIMEOUT);
        assertCollected(aggregate(ignoring(1), error, value("b", 9), value("c", 1)), 9, "b");
        assertCollected(aggregate(ignoring(2), error, value("b", 9), value("c", 1)), 1, "c");
    }

    /** IgnoreHostsThreshold applies only to measured values. */
    @Test
    void errorsAreIgnoredRegardlessOfIgnoreHostsThreshold() {
        HostIgnoreRules ignore = new HostIgnoreRules(1, 100, false);
        assertCollected(aggregate(ignore, failed("a", ProbeFailureKind.PARSE), value("b", 5)), 5, "b");
    }

    @Test
    void ignoringEveryFailedHostGivesNoHosts() {
        assertThat(aggregate(ignoring(2), failed("a", ProbeFailureKind.AUTH), failed("b", ProbeFailureKind.AUTH)))
                .isEqualTo(MetricAggregate.NO_HOSTS);
    }

    @Test
    void ignoredHostsAreExactlyThoseLeftOutOfTheAggregate() {
        HostReading error = failed("a", ProbeFailureKind.AUTH);
        HostReading down = failed("b", ProbeFailureKind.CONNECT);
        HostReading worst = value("c", 9);
        HostReading best = value("d", 1);
        assertThat(ignored(HostIgnoreRules.NONE, error, down, worst, best)).isEmpty();
        assertThat(ignored(ignoring(1), worst, best)).containsExactly(key("c"));
        assertThat(ignored(ignoring(1), value("e", 2), best)).as("all are fine").isEmpty();
        assertThat(ignored(ignoring(1), down, worst, best)).containsExactly(key("b"));
        assertThat(ignored(ignoring(1), error, down, worst, best))
                .as("too many fail")
                .isEmpty();
        assertThat(ignored(new HostIgnoreRules(0, 0, true), error, down, best)).containsExactly(key("b"));
        assertThat(ignored(new HostIgnoreRules(1, 20, true), down, worst, best)).containsExactly(key("b"));
    }

    private static Set<InstanceKey> ignored(HostIgnoreRules ignore, HostReading... hosts) {
        return MetricAggregator.findIgnoredHosts(List.of(hosts), ignore, 5, FRESHNESS, NOW);
    }

    @Test
    void lastRemainingValueIsNeverIgnored() {
        assertCollected(aggregate(ignoring(5), value("a", 7)), 7, "a");
    }

    @Test
    void valueEqualToIgnoreHostsThresholdIsNotIgnored() {
        assertCollected(aggregate(new HostIgnoreRules(1, 2, false), value("a", 2), value("b", 1)), 2, "a");
        assertCollected(aggregate(new HostIgnoreRules(1, -1, false), value("a", 2), value("b", 1)), 1, "b");
    }

    @Test
    void tieBetweenHostsIsBrokenByHostName() {
        assertCollected(aggregate(HostIgnoreRules.NONE, value("b", 1), value("a", 1), value("c", 1)), 1, "a");
        assertCollected(aggregate(ignoring(1), value("b", 1), value("a", 1), value("c", 1)), 1, "b");
    }

    @Test
    void aggregateExpiresWithItsOldestReading() {
        HostReading oldest = host("a", new Value(1, NOW - 400));
        AggregationResult aggregation =
                MetricAggregator.aggregate(List.of(oldest, value("b", 2)), HostIgnoreRules.NONE, FRESHNESS, NOW);
        assertThat(aggregation.aggregate()).isEqualTo(new MetricAggregate.HighestValue(2, key("b"), NOW, NOW + 600));
        assertThat(aggregation.recomputeAtNanos()).isEqualTo(NOW + 601);
    }

    @Test
    void aggregateThatCannotExpireHasNoRecomputeTime() {
        assertThat(MetricAggregator.aggregate(
                                List.of(failed("a", ProbeFailureKind.AUTH)), HostIgnoreRules.NONE, FRESHNESS, NOW)
                        .recomputeAtNanos())
                .isEqualTo(Long.MAX_VALUE);
    }

    /**
     * Regression: hosts far below their threshold are probed twice a second, and each of their readings caused a scan
     * of all hosts.
     */
    @Test
    void incrementalUpdateRarelyScansAllHostsAtSlowProbeIntervals() {
        long freshness = 1_700;
        List<HostReading> hosts = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            hosts.add(host("h" + i, new Value(1, NOW + 5L * i)));
        }
        long now = NOW + 500;
        AggregationResult present = MetricAggregator.aggregate(hosts, HostIgnoreRules.NONE, freshness, now);
        int looks = 0;
        for (int i = 0; i < 1_000; i++, now += 5) {
            HostReading before = hosts.get(i % 100);
            HostReading after = host("h" + i % 100, new Value(1, now));
            hosts.set(i % 100, after);
            AggregationResult advanced = MetricAggregator.updateIncrementally(
                    present, before, after, HostIgnoreRules.NONE, freshness, Long.MIN_VALUE, now);
            looks += advanced == null ? 1 : 0;
            present = advanced == null
                    ? MetricAggregator.aggregate(hosts, HostIgnoreRules.NONE, freshness, now)
                    : advanced;
        }
        assertThat(looks).isBetween(1, 50);
    }

    /** Regression: while one of thousands of readings was late, every other reading caused a scan of all hosts. */
    @Test
    void incrementalUpdateDefersTheFullScanWhileOneReadingIsAlmostStale() {
        HostReading late = host("late", new Value(2, NOW - FRESHNESS + 100));
        HostReading before = value("b", 1);
        AggregationResult present =
                MetricAggregator.aggregate(List.of(late, before), HostIgnoreRules.NONE, FRESHNESS, NOW);
        HostReading after = host("b", new Value(1, NOW + 1));
        assertThat(MetricAggregator.updateIncrementally(
                        present, before, after, HostIgnoreRules.NONE, FRESHNESS, NOW + 50, NOW + 1))
                .isEqualTo(new AggregationResult(present.aggregate(), NOW + 50));
        assertThat(MetricAggregator.updateIncrementally(
                        present, before, after, HostIgnoreRules.NONE, FRESHNESS, NOW, NOW + 1))
                .as("it is time for one")
                .isNull();
    }
}
