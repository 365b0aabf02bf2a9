package dev.freno.bench.faults;

import dev.freno.bench.faults.Call.Outcome;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Checks whether the requests about one app or host are linearizable, with the throttling rule as a single register.
 * Each request must take effect at one instant between its start and its end, and a check must see the latest command.
 * A command with an unknown outcome takes effect at any time after its start, or never.
 *
 * <p>The algorithm processes starts and ends chronologically, and keeps every linearization that is still possible: a
 * rule state and the pending requests. When a request ends, only linearizations in which that request has taken effect
 * remain. If none remains, the history is not linearizable. Each command with an unknown outcome doubles the cost, so
 * histories are kept short.
 */
final class Linearizability {
    private Linearizability() {}

    /**
     * One order in which the requests so far may have taken effect, represented by the resulting state of the rule and
     * the started requests that have not taken effect yet.
     */
    private record Linearization(Action state, Set<Call> waiting) {}

    /** The start or end of a request. At equal times starts sort first, so that the requests count as concurrent. */
    private record Event(long nanos, boolean isEnd, Call call) {}

    /**
     * Returns the states that the rule may finally have after the given requests; {@link Action#LIFT} means no rule.
     * The result is empty if the history is not linearizable.
     *
     * @param history all requests about one app or host that initially had no rule, in any order
     */
    static Set<Action> possibleFinalStates(List<Call> history) {
        List<Event> events = new ArrayList<>();
        for (Call call : history) {
            if (call.outcome() != Outcome.NOTHING && call.outcome() != Outcome.NOTHING_LEARNED) {
                events.add(new Event(call.startNanos(), false, call));
                if (call.outcome() != Outcome.UNKNOWN) {
                    events.add(new Event(call.endNanos(), true, call));
                }
            }
        }
        events.sort(Comparator.comparingLong(Event::nanos).thenComparing(Event::isEnd));
        Set<Linearization> possible = Set.of(new Linearization(Action.LIFT, Set.of()));
        for (Event event : events) {
            possible = event.isEnd
                    ? closure(possible).stream()
                            .filter(explanation -> !explanation.waiting.contains(event.call))
                            .collect(Collectors.toSet())
                    : possible.stream()
                            .map(explanation -> begin(event.call, explanation))
                            .collect(Collectors.toSet());
        }
        return closure(possible).stream().map(Linearization::state).collect(Collectors.toSet());
    }

    private static Linearization begin(Call call, Linearization before) {
        return new Linearization(
                before.state,
                Stream.concat(before.waiting.stream(), Stream.of(call)).collect(Collectors.toUnmodifiableSet()));
    }

    /** Returns all linearizations that result when any of the pending requests take effect, in any legal order. */
    private static Set<Linearization> closure(Set<Linearization> possible) {
        Set<Linearization> found = new HashSet<>(possible);
        Deque<Linearization> open = new ArrayDeque<>(possible);
        while (!open.isEmpty()) {
            Linearization explanation = open.pop();
            for (Call call : explanation.waiting) {
                if (isLegal(call, explanation.state)) {
                    Linearization next = new Linearization(
                            call.action().isCommand() ? call.action() : explanation.state,
                            explanation.waiting.stream()
                                    .filter(other -> !other.equals(call))
                                    .collect(Collectors.toUnmodifiableSet()));
                    if (found.add(next)) {
                        open.push(next);
                    }
                }
            }
        }
        return found;
    }

    private static boolean isLegal(Call call, Action state) {
        return switch (call.outcome()) {
            case ALLOWED, HELD_BY_STORE -> state != Action.DENY;
            case DENIED -> state == Action.DENY;
            case ACKNOWLEDGED, UNKNOWN, NOTHING, NOTHING_LEARNED -> true;
        };
    }
}
