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
    private @Nullable Long periodStartNanos;

    /** Starts the import period, unless it has started before. */
    void startPeriod(long nowNanos) {
        if (periodStartNanos == null) {
            periodStartNanos = nowNanos;
        }
    }

    boolean isPending(String member, long nowNanos) {
        boolean isInPeriod = periodStartNanos == null || nowNanos - periodStartNanos < IMPORT_PERIOD.toNanos();
        return !finishedMembers.contains(member) && isInPeriod;
    }

    void recordFinished(String member) {
        finishedMembers.add(member);
    }
}
