package dev.freno.server.features.history;

import dev.freno.server.features.history.TimeRanges.TimeRange;
import dev.freno.server.responses.MissingTimeRange;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;

/**
 * Merges the metrics histories of several freno nodes into one. Only the leader probes the hosts continuously, so each
 * time step takes the values of the node that was leader then. For steps without a leader, the worst value of any node
 * is used. Check counts are summed, because each check is counted only by the node that answered it. Has no side
 * effects.
 */
public final class HistoryMerger {
    /**
     * Gaps in the history that are shorter than this are not reported to the user, because they are normal: every
     * leader change causes one, and the latest second is not recorded yet.
     */
    static final Duration MIN_GAP = Duration.ofSeconds(5);

    private HistoryMerger() {}

    /** One freno node's own history, with the node's name, as input for merging. */
    public record NodeHistory(String node, HistorySegment segment) {}

    /**
     * A gap in the merged history: a time range for which no responding freno node has a record as leader. The gap
     * names a node that may have been the leader then, and that is now unreachable or has no record of that time. If
     * all nodes responded, the history begins with their oldest record, and earlier times are not gaps.
     *
     * <p>Immutable.
     */
    public record HistoryGap(String node, TimeRange span, String reason) {}

    /**
     * The merged history of all nodes.
     *
     * @param segment the recorded data
     * @param missing the gaps, in chronological order
     */
    public record MergedHistory(HistorySegment segment, List<HistoryGap> missing) {}

    /**
     * Merges the histories of the nodes that responded.
     *
     * @param responses the histories of one or more nodes, all with the same time steps
     * @param unreachableNodes the nodes that did not respond, each with the reason as a phrase that follows the node's name
     * @param toMillis end of the requested range, which may lie within the last step
     */
    public static MergedHistory merge(
            List<NodeHistory> responses, Map<String, String> unreachableNodes, long toMillis) {
        TimeAxis steps = responses.getFirst().segment().timeAxis();
        TimeRanges runningRanges = TimeRanges.NONE;
        TimeRanges leaderRanges = TimeRanges.NONE;
        for (NodeHistory node : responses) {
            runningRanges = runningRanges.unionWith(node.segment().uptimeRanges());
            leaderRanges = leaderRanges.unionWith(node.segment().leadershipRanges());
        }
        HistorySegment segment =
                new HistorySegment(steps, runningRanges, leaderRanges, HistorySegment.maxTimeSeriesPerQuery(steps));
        for (NodeHistory node : responses) {
            node.segment().seriesByStore().forEach((name, series) -> {
                StoreTimeSeries target = segment.seriesOfStore(name);
                for (int i = 0; i < steps.count(); i++) {
                    target.mergeCheckCounts(i, 1, series, i);
                    if (node.segment()
                                    .leadershipRanges()
                                    .overlaps(steps.stepStartMillis(i), steps.stepStartMillis(i + 1))
                            || !segment.leadershipRanges()
                                    .overlaps(steps.stepStartMillis(i), steps.stepStartMillis(i + 1))) {
                        target.mergeMetricValues(i, series, i);
                    }
                }
            });
        }
        TimeRanges rangesWithoutLeader =
                TimeRanges.of(steps.fromMillis(), toMillis).subtract(leaderRanges);
        return new MergedHistory(segment, findGaps(responses, unreachableNodes, rangesWithoutLeader));
    }

    private static List<HistoryGap> findGaps(
            List<NodeHistory> responses, Map<String, String> unreachableNodes, TimeRanges rangesWithoutLeader) {
        List<HistoryGap> missing = new ArrayList<>();
        unreachableNodes.forEach((node, reason) ->
                rangesWithoutLeader.all().forEach(span -> missing.add(new HistoryGap(node, span, reason))));
        long first = responses.stream()
                .flatMap(node -> node.segment().uptimeRanges().all().stream())
                .mapToLong(TimeRanges.TimeRange::from)
                .min()
                .orElse(Long.MAX_VALUE);
        TimeRanges recorded = rangesWithoutLeader.subtract(TimeRanges.of(Long.MIN_VALUE, first));
        for (NodeHistory node : responses) {
            recorded.subtract(node.segment().uptimeRanges())
                    .all()
                    .forEach(span -> missing.add(new HistoryGap(node.node(), span, MissingTimeRange.NOT_RECORDED)));
        }
        missing.removeIf(part -> part.span().length() < MIN_GAP.toMillis());
        missing.sort(Comparator.comparingLong(part -> part.span().from()));
        return missing;
    }
}
