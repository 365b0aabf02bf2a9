package dev.freno.core.rules;

import org.jspecify.annotations.Nullable;

/**
 * One firing of a group of monitoring alerts, which throttles an app. If the group fires again later, that is a
 * different {@code Alert}, so a delayed "resolved" notification cannot lift the newer throttle.
 *
 * @param group the id of the alert group: at most 32 lower-case hexadecimal digits
 * @param sinceMillis when the group's first alert began to fire, by the clock of the monitoring system
 */
public record Alert(String group, long sinceMillis) {
    public Alert {
        if (!group.matches("[0-9a-f]{1,32}") || sinceMillis < 0) {
            throw new IllegalArgumentException("not an alert: " + group + " since " + sinceMillis);
        }
    }

    /** Returns whether this is an earlier firing of the same alert group. */
    boolean isEarlierFiringOfSameAlert(@Nullable Alert other) {
        return other != null && group.equals(other.group) && sinceMillis < other.sinceMillis;
    }
}
