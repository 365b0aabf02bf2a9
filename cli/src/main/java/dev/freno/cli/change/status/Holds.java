package dev.freno.cli.change.status;

import dev.freno.client.Answer;
import java.time.Duration;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** How long refused checks have held a run, for each cause, with the worst reading of that cause. Immutable. */
record Holds(Map<String, Hold> byCause) {
    static final Holds NONE = new Holds(Map.of());

    /** Further causes are added up as {@link #OTHER_CAUSES}. */
    static final int MAX_CAUSES = 50;

    private static final String OTHER_CAUSES = "other causes";

    /** @param description the cause at its worst value, such as "db2 is 87 s behind" */
    record Hold(String description, double worstValue, Duration time) {
        private Hold plus(Hold later) {
            Hold worse = later.worstValue >= worstValue ? later : this;
            return new Hold(worse.description, worse.worstValue, time.plus(later.time));
        }
    }

    Holds plus(Answer refusal, Duration time) {
        Hold hold =
                new Hold(WaitReasons.describeRefusal(refusal), refusal.value().orElse(0), time);
        return plus(new Holds(Map.of(WaitReasons.identifyCause(refusal), hold)));
    }

    Holds plus(Holds later) {
        Map<String, Hold> sums = new LinkedHashMap<>(byCause);
        later.byCause.forEach((cause, hold) -> {
            if (sums.size() < MAX_CAUSES || sums.containsKey(cause)) {
                sums.merge(cause, hold, Hold::plus);
            } else {
                sums.merge(OTHER_CAUSES, new Hold(OTHER_CAUSES, 0, hold.time()), Hold::plus);
            }
        });
        return new Holds(sums);
    }

    Duration total() {
        return byCause.values().stream().map(Hold::time).reduce(Duration.ZERO, Duration::plus);
    }

    List<Hold> longestFirst() {
        return byCause.values().stream()
                .sorted(Comparator.comparing(Hold::time).reversed())
                .toList();
    }
}
