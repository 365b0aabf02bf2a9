package dev.freno.server.features.history;

import dev.freno.server.features.history.TimeRanges.TimeRange;
import dev.freno.server.responses.MissingRange;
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
    public record NodeSegment(String node, HistorySegment segment) {}

    /**
     * A time range for which the leader's history is unavailable, together with a node that might have had the data,
     * because the node is unreachable now or has no record of that time. The time before the oldest record of any node
     * is not a gap if all nodes responded, because the group did not exist yet.
     *
     * <p>Immutable.
     */
    public record HistoryGap(String node, TimeRange span, String why) {}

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
     * @param silent the nodes that did not respond, each with the reason as a phrase that follows the node's name
     * @param toMillis end of the requested range, which may lie within the last step
     */
    public static MergedHistory of(List<NodeSegment> responses, Map<String, String> silent, long toMillis) {
        TimeSteps steps = responses.getFirst().segment().steps();
        TimeRanges runningRanges = TimeRanges.NONE;
        TimeRanges leaderRanges = TimeRanges.NONE;
        for (NodeSegment node : responses) {
            runningRanges = runningRanges.plus(node.segment().runningRanges());
            leaderRanges = leaderRanges.plus(node.segment().leaderRanges());
        }
        HistorySegment segment =
                new HistorySegment(steps, runningRanges, leaderRanges, HistorySegment.newResultBudget(steps));
        for (NodeSegment node : responses) {
            node.segment().stores().forEach((name, series) -> {
                StoreSeries target = segment.of(name);
                for (int i = 0; i < steps.count(); i++) {
                    target.addChecks(i, 1, series, i);
                    if (node.segment().leaderRanges().overlaps(steps.startOf(i), steps.startOf(i + 1))
                            || !segment.leaderRanges().overlaps(steps.startOf(i), steps.startOf(i + 1))) {
                        target.addValues(i, series, i);
                    }
                }
            });
        }
        TimeRanges unknown = TimeRanges.of(steps.fromMillis(), toMillis).subtract(leaderRanges);
        return new MergedHistory(segment, findGaps(responses, silent, unknown));
    }

    private static List<HistoryGap> findGaps(
            List<NodeSegment> responses, Map<String, String> silent, TimeRanges unknown) {
        List<HistoryGap> missing = new ArrayList<>();
        silent.forEach((node, why) -> unknown.all().forEach(span -> missing.add(new HistoryGap(node, span, why))));
        long first = responses.stream()
                .flatMap(node -> node.segment().runningRanges().all().stream())
                .mapToLong(TimeRanges.TimeRange::from)
                .min()
                .orElse(Long.MAX_VALUE);
        TimeRanges recorded = unknown.subtract(TimeRanges.of(Long.MIN_VALUE, first));
        for (NodeSegment node : responses) {
            recorded.subtract(node.segment().runningRanges())
                    .all()
                    .forEach(span -> missing.add(new HistoryGap(node.node(), span, MissingRange.NOT_RECORDED)));
        }
        missing.removeIf(part -> part.span().length() < MIN_GAP.toMillis());
        missing.sort(Comparator.comparingLong(part -> part.span().from()));
        return missing;
    }
}
