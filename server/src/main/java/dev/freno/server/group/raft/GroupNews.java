package dev.freno.server.group.raft;

import dev.freno.core.time.Moment;
import dev.freno.server.group.GroupListener;
import dev.freno.server.group.raft.ratis.Quorum;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;

/**
 * Notifies the {@link GroupListener} when this node gains or loses leadership, and when a follower becomes unreachable
 * or reachable. Brief lapses, which are common on a busy machine, are suppressed.
 *
 * <p>{@link #notifyChanges} must be called from one thread.
 */
final class GroupNews {
    /**
     * How long an elected raft leader may be without a valid lease before the listener is notified that it lost
     * leadership. A short gap is harmless: while this node remains the elected leader, no other node can have acted as
     * leader.
     */
    private static final Duration LAPSE = Duration.ofSeconds(1);

    /** Within this period, the listener is not notified twice in a row that the same member is unreachable. */
    private static final Duration REPEAT_INTERVAL = Duration.ofMinutes(1);

    private final GroupListener listener;
    private final Executor events;
    private final Quorum quorum;
    private final BooleanSupplier mayLead;
    private final BooleanSupplier isLeading;
    /**
     * The reachability of each member as last reported to the listener. Accessed only on the {@link #events} thread.
     */
    private final Map<String, ReportedReachability> members = new HashMap<>();

    private volatile boolean reportedLeading;
    private long lastAccurateNanos;

    /** The reachability of a member as last reported to the listener, and the time of that report. */
    private record ReportedReachability(boolean answers, long sinceNanos) {}

    /**
     * Creates a notifier that assumes this node is not yet the leader.
     *
     * @param events runs the listener's callbacks, one at a time
     * @param mayLead whether this node is the elected raft leader, with or without a valid lease
     * @param isLeading whether this node answers checks as the leader
     */
    GroupNews(
            GroupListener listener,
            Executor events,
            Quorum quorum,
            BooleanSupplier mayLead,
            BooleanSupplier isLeading) {
        this.listener = listener;
        this.events = events;
        this.quorum = quorum;
        this.mayLead = mayLead;
        this.isLeading = isLeading;
    }

    void notifyChanges(Moment now) {
        if (reportedLeading && mayLead.getAsBoolean()) {
            quorum.takeReachabilityChanges()
                    .forEach((member, answers) -> events.execute(() -> {
                        if (shouldNotify(member, answers, now.nanos())) {
                            listener.memberAnswers(member, answers);
                        }
                    }));
        }
        boolean leading = isLeading.getAsBoolean();
        if (leading == reportedLeading) {
            lastAccurateNanos = now.nanos();
        } else if (leading || !mayLead.getAsBoolean() || now.nanos() - lastAccurateNanos >= LAPSE.toNanos()) {
            notifyLeadershipChange();
        }
    }

    /**
     * Returns whether the listener should be notified of a member's reachability. The same report is not repeated
     * within a minute; such repeats occur when the leader's lease lapses briefly.
     */
    private boolean shouldNotify(String member, boolean answers, long nowNanos) {
        ReportedReachability before = members.get(member);
        if (before != null
                && before.answers() == answers
                && nowNanos - before.sinceNanos() < REPEAT_INTERVAL.toNanos()) {
            return false;
        }
        members.put(member, new ReportedReachability(answers, nowNanos));
        return true;
    }

    /** Notifies the listener at once if this node has gained or lost leadership since the last notification. */
    void notifyLeadershipChange() {
        events.execute(() -> {
            boolean leading = isLeading.getAsBoolean();
            if (leading != reportedLeading) {
                reportedLeading = leading;
                // The listener forgets which members are unreachable at each leadership change, even within one raft
                // term, so report those members again.
                quorum.resetReportedReachability();
                members.clear();
                listener.leadershipChanged(leading);
            }
        });
    }
}
