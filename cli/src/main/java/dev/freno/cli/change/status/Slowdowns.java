package dev.freno.cli.change.status;

import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * How long a run has paused between its chunks, for each cause. Waits after a refused check are not included. Immutable.
 *
 * @param nearLimit what was close to its limit in the latest pause for {@link Cause#NEAR_LIMIT}, such as "the lag of db2"
 */
public record Slowdowns(Map<Cause, Duration> times, String nearLimit) {
    static final Slowdowns NONE = new Slowdowns(Map.of(), "");

    /** A summary leaves out the causes with less time than this. */
    private static final Duration SHOWN_TIME = Duration.ofMillis(100);

    /** Why a job pauses although it may write. */
    public enum Cause {
        LOAD("Load"),
        NEAR_LIMIT("NearLimit"),
        MAX_RATE("MaxRate"),
        GENTLE("Gentle"),
        VACUUM("Vacuum"),
        LOCKS("Locks");

        final String jsonField;

        Cause(String jsonField) {
            this.jsonField = jsonField;
        }
    }

    Slowdowns plus(Cause cause, Duration time) {
        Map<Cause, Duration> sums = new EnumMap<>(Cause.class);
        sums.putAll(times);
        sums.merge(cause, time, Duration::plus);
        return new Slowdowns(sums, nearLimit);
    }

    Slowdowns withNearLimit(String what) {
        return new Slowdowns(times, what);
    }

    Duration timeOf(Cause cause) {
        return times.getOrDefault(cause, Duration.ZERO);
    }

    Duration total() {
        return times.values().stream().reduce(Duration.ZERO, Duration::plus);
    }

    /** Describes one cause, as in "for 12 s by --max-rate". */
    String describe(Cause cause) {
        return "for " + ProgressPrinter.formatJobTime(timeOf(cause)) + " by "
                + switch (cause) {
                    case LOAD -> "the load on the primary";
                    case NEAR_LIMIT -> nearLimit;
                    case MAX_RATE -> "--max-rate";
                    case GENTLE -> "--gentle";
                    case VACUUM -> "--vacuum";
                    case LOCKS -> "the locks of other sessions";
                };
    }

    /** Describes the causes that are worth a mention; empty if there is none. */
    String describeAll() {
        return Stream.of(Cause.values())
                .filter(cause -> timeOf(cause).compareTo(SHOWN_TIME) >= 0)
                .map(this::describe)
                .collect(Collectors.joining(" and "));
    }
}
