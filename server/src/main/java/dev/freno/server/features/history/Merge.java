package dev.freno.server.features.history;

import dev.freno.server.features.history.Spans.Span;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;

/**
 * Merges the histories of several nodes into one. Only the leader probes the hosts continuously, so each time step
 * takes the values of the node that was leader then. For steps without a leader, the worst value of any node is used.
 * Check counts are summed, because each check is counted only by the node that answered it. Pure.
 */
public final class Merge {
    /**
     * Shorter gaps in the history are not reported: every leader change causes one, and the latest second is not
     * recorded yet.
     */
    static final Duration MOMENT = Duration.ofSeconds(5);

    private Merge() {}

    /** The history reported by one node, which may be this node. */
    public record NodeStory(String node, Story story) {}

    /**
     * A gap in the merged history, and a node that might have had the data. Time before the first record of any node is
     * no gap if all nodes responded, because the group did not exist yet.
     *
     * <p>Immutable.
     */
    public record Missing(String node, Span span, String why) {}

    /**
     * The merged history of all nodes.
     *
     * @param story the recorded data
     * @param missing the gaps, in chronological order
     */
    public record Merged(Story story, List<Missing> missing) {}

    /**
     * Merges the histories of the nodes that responded.
     *
     * @param told the histories of one or more nodes, all with the same time steps
     * @param silent the nodes that did not respond, each with the reason as a phrase that follows the node's name
     * @param toMillis end of the requested range, which may lie within the last step
     */
    public static Merged of(List<NodeStory> told, Map<String, String> silent, long toMillis) {
        Steps steps = told.getFirst().story().steps();
        Spans seen = Spans.NONE;
        Spans led = Spans.NONE;
        for (NodeStory node : told) {
            seen = seen.plus(node.story().seen());
            led = led.plus(node.story().led());
        }
        Story story = new Story(steps, seen, led, Story.roomOfAnAnswer(steps));
        for (NodeStory node : told) {
            node.story().stores().forEach((name, series) -> {
                StoreSeries target = story.of(name);
                for (int i = 0; i < steps.count(); i++) {
                    target.addChecks(i, 1, series, i);
                    if (node.story().led().overlap(steps.at(i), steps.at(i + 1))
                            || !story.led().overlap(steps.at(i), steps.at(i + 1))) {
                        target.addValues(i, series, i);
                    }
                }
            });
        }
        Spans unknown = Spans.of(steps.fromMillis(), toMillis).minus(led);
        return new Merged(story, missing(told, silent, unknown));
    }

    private static List<Missing> missing(List<NodeStory> told, Map<String, String> silent, Spans unknown) {
        List<Missing> missing = new ArrayList<>();
        silent.forEach((node, why) -> unknown.all().forEach(span -> missing.add(new Missing(node, span, why))));
        long first = told.stream()
                .flatMap(node -> node.story().seen().all().stream())
                .mapToLong(Spans.Span::from)
                .min()
                .orElse(Long.MAX_VALUE);
        Spans recorded = unknown.minus(Spans.of(Long.MIN_VALUE, first));
        for (NodeStory node : told) {
            recorded.minus(node.story().seen())
                    .all()
                    .forEach(span -> missing.add(new Missing(node.node(), span, "has no record of that time")));
        }
        missing.removeIf(part -> part.span().length() < MOMENT.toMillis());
        missing.sort(Comparator.comparingLong(part -> part.span().from()));
        return missing;
    }
}
