package dev.freno.server.features.knownservers;

import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Tracks from which members of the group the host discovery of one store has yet to import servers. Not thread-safe. */
final class ImportProgress {
    /**
     * The time within which a member must answer. A member that appears later may still list retired servers, and
     * importing retired servers would stop all jobs.
     */
    private static final Duration IMPORT_PERIOD = Duration.ofMinutes(2);

    private final Set<String> finishedMembers = new HashSet<>();

    /**
     * The members that have answered in time, but were not in step with this node. For example, a new node has no
     * PostgreSQL timeline until {@code pg_hba.conf} permits its login, which may take longer than the import period.
     */
    private final Set<String> postponedMembers = new HashSet<>();

    private @Nullable Long periodStartNanos;

    /** Starts the import period, unless it has started before. */
    void startPeriod(long nowNanos) {
        if (periodStartNanos == null) {
            periodStartNanos = nowNanos;
        }
    }

    boolean isPending(String member, long nowNanos) {
        boolean isInPeriod = periodStartNanos == null || nowNanos - periodStartNanos < IMPORT_PERIOD.toNanos();
        return !finishedMembers.contains(member) && (isInPeriod || postponedMembers.contains(member));
    }

    void recordFinished(String member) {
        finishedMembers.add(member);
    }

    void recordPostponed(String member) {
        postponedMembers.add(member);
    }
}
