package dev.freno.server.features.history;

import dev.freno.core.check.CheckReason;
import dev.freno.server.counters.WaitCause;
import dev.freno.server.events.DurationText;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * Statistics of one app whose checks on a store were refused.
 *
 * <p>Immutable.
 *
 * @param refused number of refused checks
 * @param allowed number of allowed checks
 * @param reasons number of refused checks by reason
 * @param millisByCause the throttled time for each cause
 * @param longestMillis longest uninterrupted throttled time
 */
public record AppThrottlingStats(
        String app,
        long refused,
        long allowed,
        Map<CheckReason, Long> reasons,
        Map<WaitCause, Long> millisByCause,
        long longestMillis) {
    /** Maximum number of lagging or failing hosts that a report lists as the cause of an app's throttling. */
    static final int MAX_HOSTS = 5;

    public AppThrottlingStats {
        reasons = Map.copyOf(reasons);
        millisByCause = Map.copyOf(millisByCause);
    }

    /** Returns the total throttled time. */
    public long millis() {
        return millisByCause.values().stream().mapToLong(Long::longValue).sum();
    }

    boolean wasThrottled() {
        return refused > 0 || !millisByCause.isEmpty();
    }

    /** Returns the hosts that caused the store's refusals, beginning with the host that throttled the app longest. */
    public List<String> hosts() {
        return rankCauses(cause -> cause.kind().isRule() ? "" : cause.subject()).stream()
                .filter(host -> !host.isEmpty())
                .limit(MAX_HOSTS)
                .toList();
    }

    /** Returns the names of the causes, ordered by the sum of the times for each name, longest first. */
    private List<String> rankCauses(Function<WaitCause, String> toName) {
        Map<String, Long> millisByName = new TreeMap<>();
        millisByCause.forEach((cause, millis) -> millisByName.merge(toName.apply(cause), millis, Long::sum));
        return millisByName.entrySet().stream()
                .sorted(Map.Entry.<String, Long>comparingByValue().reversed())
                .map(Map.Entry::getKey)
                .toList();
    }

    String describeLongestWait() {
        String longest = DurationText.formatNonZero(longestMillis);
        return longest.equals(DurationText.formatNonZero(millis())) ? "" : ", " + longest + " at a stretch";
    }

    /**
     * Describes the main cause of the throttling, such as "mostly by replica-2:3306". Empty if no time was counted.
     *
     * @param preposition the preposition to put before the cause, with a trailing space
     */
    public String describeCause(String preposition) {
        List<String> names = rankCauses(cause ->
                cause.kind().isRule() ? "a rule" : cause.subject().isEmpty() ? cause.describe() : cause.subject());
        return names.isEmpty() ? "" : (names.size() > 1 ? "mostly " : "") + preposition + names.getFirst();
    }
}
