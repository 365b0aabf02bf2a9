package dev.freno.server.features.history;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.check.CheckReason;
import dev.freno.core.check.MetricCheckResult;
import dev.freno.server.features.history.HistoryMerger.HistoryGap;
import dev.freno.server.features.history.HistoryMerger.NodeHistory;
import dev.freno.server.features.history.TimeRanges.TimeRange;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class HistoryMergerTest {
    private static final TimeAxis STEPS = new TimeAxis(0, 10_000, 10);
    private static final long END = 100_000;

    private static NodeHistory nodeHistory(
            String node, TimeRanges runningRanges, TimeRanges leaderRanges, float value) {
        HistorySegment segment =
                new HistorySegment(STEPS, runningRanges, leaderRanges, HistorySegment.maxTimeSeriesPerQuery(STEPS));
        StoreTimeSeries store = segment.seriesOfStore("mysql/main1");
        for (int i = 0; i < STEPS.count(); i++) {
            if (runningRanges.overlaps(STEPS.stepStartMillis(i), STEPS.stepStartMillis(i + 1))) {
                store.addDataPoint(
                        i,
                        new MetricCheckResult("default", CheckReason.OK, value, 10, SimulatedHistoryNode.R1, 0, null));
                store.addDataPoint(i, "app", CheckReason.OK, 1);
            }
        }
        return new NodeHistory(node, segment);
    }

    private static @Nullable MetricCheckResult[] findings(HistorySegment segment) {
        return Objects.requireNonNull(
                segment.seriesOfStore("mysql/main1").seriesByMetric().get("default"));
    }

    private static List<Double> values(HistoryMerger.MergedHistory merged) {
        return Stream.of(0, 4, 9)
                .map(step ->
                        Objects.requireNonNull(findings(merged.segment())[step]).value())
                .toList();
    }

    @Test
    void mergedHistoryUsesTheValuesOfTheLeaderOfEachPeriod() {
        TimeRanges all = TimeRanges.of(0, END);
        HistoryMerger.MergedHistory merged = HistoryMerger.merge(
                List.of(
                        nodeHistory("a", all, TimeRanges.of(0, 40_000), 1),
                        nodeHistory("b", all, TimeRanges.of(41_000, END), 2)),
                Map.of(),
                END);

        assertThat(values(merged)).containsExactly(1.0, 2.0, 2.0);
        assertThat(merged.missing()).isEmpty();
        Map<CheckReason, int[]> checks =
                merged.segment().seriesOfStore("mysql/main1").checkCountsByApp().getOrDefault("app", Map.of());
        assertThat(checks.get(CheckReason.OK)).containsOnly(2);
    }

    @Test
    void mergedHistoryUsesTheWorstValueForAPeriodWithoutALeader() {
        HistoryMerger.MergedHistory merged = HistoryMerger.merge(
                List.of(
                        nodeHistory("a", TimeRanges.of(0, END), TimeRanges.NONE, 1),
                        nodeHistory("b", TimeRanges.of(0, END), TimeRanges.NONE, 2)),
                Map.of(),
                END);

        assertThat(values(merged)).containsExactly(2.0, 2.0, 2.0);
    }

    @Test
    void gapIsReportedWhereAnUnreachableOrStoppedNodeMayHaveBeenLeader() {
        TimeRanges runningRanges = TimeRanges.of(0, 10_000).unionWith(TimeRanges.of(20_000, END));
        HistoryMerger.MergedHistory merged = HistoryMerger.merge(
                List.of(nodeHistory("a", runningRanges, TimeRanges.of(50_000, END), 1)),
                Map.of("b", "does not answer"),
                END);

        assertThat(merged.missing())
                .containsExactly(
                        new HistoryGap("b", new TimeRange(0, 50_000), "does not answer"),
                        new HistoryGap("a", new TimeRange(10_000, 20_000), "has no record of that time"));
    }

    /**
     * Regression: after an installation, each node was reported as having no record of the time before the
     * installation.
     */
    @Test
    void noGapIsReportedBeforeTheGroupFirstStarted() {
        HistoryMerger.MergedHistory merged = HistoryMerger.merge(
                List.of(
                        nodeHistory("a", TimeRanges.of(20_000, END), TimeRanges.of(20_000, END), 1),
                        nodeHistory("b", TimeRanges.of(22_000, END), TimeRanges.NONE, 1)),
                Map.of(),
                END);

        assertThat(merged.missing()).isEmpty();
    }

    @Test
    void noGapIsReportedWhenAReachableNodeWasLeaderThroughout() {
        HistoryMerger.MergedHistory merged = HistoryMerger.merge(
                List.of(nodeHistory("a", TimeRanges.of(0, END), TimeRanges.of(0, END - 2_000), 1)),
                Map.of("b", "does not answer"),
                END);

        assertThat(merged.missing()).isEmpty();
    }

    @Test
    void historySegmentRoundTripsThroughSerialization() throws IOException {
        HistorySegment segment = nodeHistory("a", TimeRanges.of(0, 50_000), TimeRanges.of(0, 20_000), 1.234f)
                .segment();

        HistorySegment read = HistorySegment.deserialize(segment.serialize(), STEPS);

        assertThat(read.uptimeRanges()).isEqualTo(segment.uptimeRanges());
        assertThat(read.leadershipRanges()).isEqualTo(segment.leadershipRanges());
        MetricCheckResult finding = Objects.requireNonNull(findings(read)[4]);
        assertThat(StoreTimeSeries.roundForDisplay(finding.value())).isEqualTo(1.234);
        assertThat(finding.host()).isEqualTo(SimulatedHistoryNode.R1);
        assertThat(findings(read)[5]).isNull();
    }
}
