package dev.freno.server.group.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.time.Moment;
import java.util.Map;
import java.util.function.LongUnaryOperator;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.server.raftlog.RaftLog;
import org.junit.jupiter.api.Test;

/**
 * Regression: with one of three nodes down, the group stayed without a leader indefinitely if the first reply to a new
 * leader was lost.
 */
final class UnacknowledgedEntryResenderTest {
    private static final long LAST = 4;

    private long now;
    private long next = LAST + 1;
    private long match = -1;
    private final UnacknowledgedEntryResender lost = new UnacknowledgedEntryResender(() -> new Moment(now, 0));
    private final FollowerInfo follower = ScriptedFollowers.createStub(
            FollowerInfo.class,
            Map.of(
                    "getNextIndex",
                    arguments -> next,
                    "getMatchIndex",
                    arguments -> match,
                    "computeNextIndex",
                    arguments -> next = ((LongUnaryOperator) arguments[0]).applyAsLong(next)));
    private final RaftLog log =
            ScriptedFollowers.createStub(RaftLog.class, Map.of("getNextIndex", arguments -> LAST + 1));
    private final LogAppender appender = ScriptedFollowers.createStub(
            LogAppender.class, Map.of("getFollower", arguments -> follower, "getRaftLog", arguments -> log));

    private void answersFor(long nanos, AppendResult result) {
        for (long end = now + nanos; now <= end; now += nanos / 10) {
            lost.onAppendEntriesReply(appender, ScriptedFollowers.appendEntriesReply(0, result, 1));
        }
    }

    @Test
    void unacknowledgedLastEntryIsResentAfterATimeout() {
        answersFor(UnacknowledgedEntryResender.ACK_TIMEOUT.toNanos() * 9 / 10, AppendResult.SUCCESS);
        assertThat(next).isEqualTo(LAST + 1);
        answersFor(UnacknowledgedEntryResender.ACK_TIMEOUT.toNanos() / 5, AppendResult.SUCCESS);
        assertThat(next).isEqualTo(LAST);
    }

    @Test
    void nothingIsResentToAFollowerThatIsUpToDateOrCatchingUp() {
        match = LAST;
        answersFor(3 * UnacknowledgedEntryResender.ACK_TIMEOUT.toNanos(), AppendResult.SUCCESS);
        match = -1;
        answersFor(3 * UnacknowledgedEntryResender.ACK_TIMEOUT.toNanos(), AppendResult.INCONSISTENCY);
        next = LAST - 1; // the follower is receiving the remaining entries
        answersFor(3 * UnacknowledgedEntryResender.ACK_TIMEOUT.toNanos(), AppendResult.SUCCESS);
        assertThat(next).isEqualTo(LAST - 1);
    }
}
