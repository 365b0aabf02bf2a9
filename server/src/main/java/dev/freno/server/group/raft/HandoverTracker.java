package dev.freno.server.group.raft;

import dev.freno.core.time.TimeSource;
import dev.freno.server.group.Group;
import dev.freno.server.group.LeaderLease;
import dev.freno.server.group.raft.disk.LeadershipLogEntry;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;

/**
 * Tracks a planned change of the raft leader, which a clean shutdown or {@code freno group transfer} causes. The handover
 * begins when the leader releases its lease. It ends when a leader has announced its HTTP address, or after
 * {@link Group#HANDOVER_LIMIT}.
 *
 * <p>Thread-safe.
 */
final class HandoverTracker {
    private final TimeSource moments;
    private volatile long endNanos = LeaderLease.DISTANT_PAST;

    HandoverTracker(TimeSource moments) {
        this.moments = moments;
    }

    /**
     * Begins a handover if a message from the leader contains the release of its lease. Applying that log entry would be
     * too late: a follower may receive the commit only from the next leader.
     */
    void onRaftMessage(Object message) {
        if (message instanceof AppendEntriesRequestProto request
                && request.getEntriesList().stream().anyMatch(HandoverTracker::isLeaseRelease)) {
            beginHandover();
        }
    }

    private static boolean isLeaseRelease(LogEntryProto entry) {
        byte[] bytes = entry.getStateMachineLogEntry().getLogData().toByteArray();
        return LeadershipLogEntry.isLeadershipEntry(bytes) && bytes[1] == LeadershipLogEntry.RELEASED;
    }

    synchronized void beginHandover() {
        endNanos = moments.now().nanos() + Group.HANDOVER_LIMIT.toNanos();
    }

    synchronized void endHandover() {
        endNanos = Math.min(endNanos, moments.now().nanos());
    }

    boolean isInProgress() {
        return endNanos > moments.now().nanos();
    }

    /** See {@link Group#handoverEndNanos}. */
    long endNanos() {
        return endNanos;
    }
}
