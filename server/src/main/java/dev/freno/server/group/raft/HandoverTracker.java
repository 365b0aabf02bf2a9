package dev.freno.server.group.raft;

import dev.freno.core.time.TimeSource;
import dev.freno.server.group.Group;
import dev.freno.server.group.LeaderLease;
import dev.freno.server.group.raft.disk.LeadershipLogEntry;
import dev.freno.server.group.raft.disk.RaftDecodingException;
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
    private volatile String oldLeader = "";
    private volatile long endNanos = LeaderLease.DISTANT_PAST;

    HandoverTracker(TimeSource moments) {
        this.moments = moments;
    }

    /**
     * Begins a handover if a message from the leader contains the release of its lease. Applying that log entry would be
     * too late: a follower may receive the commit only from the next leader.
     */
    void onRaftMessage(Object message) {
        if (message instanceof AppendEntriesRequestProto request) {
            request.getEntriesList().forEach(this::onEntryReceived);
        }
    }

    private void onEntryReceived(LogEntryProto entry) {
        byte[] bytes = entry.getStateMachineLogEntry().getLogData().toByteArray();
        try {
            if (LeadershipLogEntry.isLeadershipEntry(bytes)
                    && LeadershipLogEntry.decode(bytes) instanceof LeadershipLogEntry.LeaseRelease release) {
                beginHandover(release.leader());
            }
        } catch (RaftDecodingException ignored) {
            // The state machine reports an unreadable entry when it applies the entry.
        }
    }

    synchronized void beginHandover(String leader) {
        oldLeader = leader;
        endNanos = moments.now().nanos() + Group.HANDOVER_LIMIT.toNanos();
    }

    synchronized void endHandover() {
        endNanos = Math.min(endNanos, moments.now().nanos());
    }

    boolean isInProgress() {
        return endNanos > moments.now().nanos();
    }

    /** Returns whether the named member is giving leadership away, and so should not win the election. */
    boolean isHandingOver(String member) {
        return isInProgress() && oldLeader.equals(member);
    }

    /** See {@link Group#handoverEndNanos}. */
    long endNanos() {
        return endNanos;
    }
}
