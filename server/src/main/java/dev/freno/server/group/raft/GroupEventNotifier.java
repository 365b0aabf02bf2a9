package dev.freno.server.group.raft;

import dev.freno.core.time.Moment;
import dev.freno.server.group.GroupListener;
import dev.freno.server.group.raft.ratis.QuorumTracker;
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
final class GroupEventNotifier {
    /**
     * How long an elected raft leader may be without a valid lease before the listener is notified that it lost
     * leadership. No check gets 200 during the gap. But the notification makes all stores start again, which would
     * deepen a shortage of CPU that has caused the gap.
     */
    private static final Duration LEASE_GAP_TOLERANCE = Duration.ofSeconds(5);

    /** The minimum time between two consecutive notifications that the same raft member is unreachable. */
    private static final Duration REPEAT_INTERVAL = Duration.ofMinutes(1);

    private final GroupListener listener;
    private final Executor events;
    private final QuorumTracker quorum;
    private final BooleanSupplier isElectedLeader;
    private final BooleanSupplier isLeading;
    /**
     * The reachability of each member as last reported to the listener. Accessed only on the {@link #events} thread.
     */
    private final Map<String, ReportedReachability> members = new HashMap<>();

    private volatile boolean reportedLeading;
    private long lastAccurateNanos;

    /** The reachability of a member as last reported to the listener, and the time of that report. */
    private record ReportedReachability(boolean isReachable, long sinceNanos) {}

    /**
     * Creates a notifier that assumes this node is not yet the leader.
     *
     * @param events runs the listener's callbacks, one at a time
     * @param isElectedLeader whether this node is the elected raft leader, with or without a valid lease
     * @param isLeading whether this node answers checks as the leader
     */
    GroupEventNotifier(
            GroupListener listener,
            Executor events,
            QuorumTracker quorum,
            BooleanSupplier isElectedLeader,
            BooleanSupplier isLeading) {
        this.listener = listener;
        this.events = events;
        this.quorum = quorum;
        this.isElectedLeader = isElectedLeader;
        this.isLeading = isLeading;
    }

    void notifyChanges(Moment now) {
        // Without a lease, this node may itself have been frozen or cut off.
        if (reportedLeading && isElectedLeader.getAsBoolean() && isLeading.getAsBoolean()) {
            quorum.drainReachabilityChanges()
                    .forEach((member, isReachable) -> events.execute(() -> {
                        if (shouldNotify(member, isReachable, now.nanos())) {
                            listener.memberReachabilityChanged(member, isReachable);
                        }
                    }));
        }
        boolean leading = isLeading.getAsBoolean();
        if (leading == reportedLeading) {
            lastAccurateNanos = now.nanos();
        } else if (leading
                || !isElectedLeader.getAsBoolean()
                || now.nanos() - lastAccurateNanos >= LEASE_GAP_TOLERANCE.toNanos()) {
            notifyLeadershipChange();
        }
    }

    /**
     * Returns whether the listener should be notified of a member's reachability. The same report is not repeated
     * within a minute; such repeats occur when the leader's lease lapses briefly.
     */
    private boolean shouldNotify(String member, boolean isReachable, long nowNanos) {
        ReportedReachability before = members.get(member);
        if (before != null
                && before.isReachable() == isReachable
                && nowNanos - before.sinceNanos() < REPEAT_INTERVAL.toNanos()) {
            return false;
        }
        members.put(member, new ReportedReachability(isReachable, nowNanos));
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
