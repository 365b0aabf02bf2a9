package dev.freno.server.group.raft.ratis;

import dev.freno.core.time.TimeSource;
import java.time.Duration;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LogAppender;

/**
 * Works around a Ratis 3.3.0 defect by resending the last log entry when a follower's acknowledgement was lost with a
 * connection. Ratis treats the entries as sent, and heartbeat replies do not report the follower's position. With one
 * of three nodes down, a new leader would wait for that acknowledgement forever, and no node would act as leader.
 *
 * <p>One instance serves one follower in one term. Thread-safe.
 */
final class UnacknowledgedEntryResender {
    /** How long to wait for a follower's acknowledgement before resending. */
    static final Duration ACK_TIMEOUT = RatisSettings.REQUEST_TIMEOUT;

    private final TimeSource moments;
    private long awaitedIndex = -1;
    private long sinceNanos;

    UnacknowledgedEntryResender(TimeSource moments) {
        this.moments = moments;
    }

    /** Handles a follower's AppendEntries reply, and resends the last entry if its acknowledgement is overdue. */
    synchronized void onAppendEntriesReply(LogAppender appender, AppendEntriesReplyProto answer) {
        FollowerInfo follower = appender.getFollower();
        long next = follower.getNextIndex();
        boolean isAwaited = answer.getResult() == AppendResult.SUCCESS
                && next == appender.getRaftLog().getNextIndex()
                && follower.getMatchIndex() < next - 1;
        long now = moments.now().nanos();
        if (!isAwaited || next != awaitedIndex) {
            awaitedIndex = isAwaited ? next : -1;
            sinceNanos = now;
        } else if (now - sinceNanos >= ACK_TIMEOUT.toNanos()) {
            follower.computeNextIndex(present -> present == next ? next - 1 : present);
            awaitedIndex = -1;
        }
    }
}
