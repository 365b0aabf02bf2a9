package dev.freno.server.features.history;

import dev.freno.core.check.CheckReason;
import dev.freno.core.store.InstanceKey;
import java.util.List;
import java.util.Map;

/**
 * Statistics of one app whose checks on a store were refused.
 *
 * <p>Immutable.
 *
 * @param refused number of refused checks
 * @param allowed number of allowed checks
 * @param reasons number of refused checks by reason
 * @param hosts the hosts that caused the store's refusals, ordered by how long they throttled the app, longest first
 * @param millis total throttled time, as estimated by {@link ThrottledTimeEstimate}
 * @param longestMillis longest uninterrupted throttled time
 * @param byRuleMillis the part of the total time that was caused by a rule rather than by the store's state
 */
public record AppThrottlingStats(
        String app,
        long refused,
        long allowed,
        Map<CheckReason, Long> reasons,
        List<InstanceKey> hosts,
        long millis,
        long longestMillis,
        long byRuleMillis) {
    /** Maximum number of lagging or failing hosts that a report lists as the cause of an app's throttling. */
    static final int MAX_HOSTS = 5;

    public AppThrottlingStats {
        reasons = Map.copyOf(reasons);
        hosts = List.copyOf(hosts);
    }

    String describeLongestWait() {
        String longest = HistorySummary.formatDuration(longestMillis);
        return longest.equals(HistorySummary.formatDuration(millis)) ? "" : ", " + longest + " at a stretch";
    }

    /**
     * Describes the main cause of the throttling, such as "mostly by replica-2:3306". Returns an empty string if the
     * cause is neither a rule nor a known host.
     *
     * @param preposition the preposition to put before the cause, with a trailing space
     */
    public String describeCause(String preposition) {
        boolean isByRule = 2 * byRuleMillis > millis;
        boolean isMostly = isByRule ? byRuleMillis < millis : hosts.size() > 1 || byRuleMillis > 0;
        String what =
                isByRule ? "a rule" : hosts.isEmpty() ? "" : hosts.getFirst().toString();
        return what.isEmpty() ? "" : (isMostly ? "mostly " : "") + preposition + what;
    }
}
