package dev.freno.server.group.raft.ratis;

import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.RaftRpcReplyProto;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.DivisionProperties;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.util.Timestamp;

/**
 * Fakes of the Ratis log appenders through which a leader replicates to its followers. Nothing is sent over the
 * network, and the test supplies the followers' replies.
 */
public final class ScriptedFollowers {
    static final String SELF = "self";

    private final Map<LogAppender, Long> numbers = new HashMap<>();
    private final Map<String, Duration> silences = new HashMap<>();
    private final Map<String, Long> entries = new HashMap<>();
    private List<RaftPeer> current = List.of();
    private List<RaftPeer> previous = List.of();
    private long term = 1;
    private int heartbeats;

    /** Returns the quorum tracker of a leader whose only follower has not replied for a day. */
    public static QuorumTracker withUnreachableFollower(String follower) {
        ScriptedFollowers followers = new ScriptedFollowers();
        followers.setTimeSinceReply(follower, Duration.ofDays(1));
        QuorumTracker quorum =
                new QuorumTracker(createStub(QuorumTracker.Listener.class, Map.of("onFollowerJoined", arguments -> 0)));
        quorum.registerFollower(followers.fakeLogAppender(follower));
        return quorum;
    }

    /** Sets the members of the raft group, with no membership change in progress. */
    void setMembers(String... names) {
        current = toRaftPeers(names);
        previous = List.of();
    }

    /** Simulates a membership change in progress, which needs a majority of both the old and the new members. */
    void setJointMembers(List<String> before, List<String> after) {
        previous = toRaftPeers(before.toArray(String[]::new));
        current = toRaftPeers(after.toArray(String[]::new));
    }

    void setTerm(long newTerm) {
        term = newTerm;
    }

    int heartbeatCount() {
        return heartbeats;
    }

    private static List<RaftPeer> toRaftPeers(String... names) {
        return Stream.of(names)
                .map(name -> RaftPeer.newBuilder().setId(name).build())
                .toList();
    }

    /** Sets how long ago a follower last replied to the leader. */
    void setTimeSinceReply(String name, Duration time) {
        silences.put(name, time);
    }

    /** Sets the index of the last log entry that a follower has on disk. The leader's own last index is 0. */
    void setMatchIndex(String name, long entry) {
        entries.put(name, entry);
    }

    private FollowerInfo fakeFollowerInfo(String name) {
        long silence = silences.getOrDefault(name, Duration.ZERO).toMillis();
        return createStub(
                FollowerInfo.class,
                Map.of(
                        "getMatchIndex",
                        arguments -> entries.getOrDefault(name, -1L),
                        "getLastRpcResponseTime",
                        arguments -> Timestamp.currentTime().addTimeMs(-silence)));
    }

    /** Creates a fake log appender for a follower, which has not sent any request yet. */
    LogAppender fakeLogAppender(String name) {
        LogAppender[] made = new LogAppender[1];
        made[0] = createStub(
                LogAppender.class,
                Map.of(
                        "getFollowerId", arguments -> RaftPeerId.valueOf(name),
                        "getFollower", arguments -> fakeFollowerInfo(name),
                        "getServer", arguments -> fakeRatisServer(),
                        "isRunning", arguments -> true,
                        "getCallId", arguments -> numbers.getOrDefault(made[0], 0L),
                        "triggerHeartbeat", arguments -> ++heartbeats));
        return made[0];
    }

    /** Simulates that a log appender sends a request, and returns the request's call id. */
    long simulateSend(LogAppender sender) {
        long number = numbers.getOrDefault(sender, 0L);
        numbers.put(sender, number + 1);
        return number;
    }

    private RaftServer.Division fakeRatisServer() {
        DivisionInfo info = createStub(DivisionInfo.class, Map.of("getCurrentTerm", arguments -> term));
        RaftConfiguration conf = createStub(
                RaftConfiguration.class,
                Map.of("getCurrentPeers", arguments -> current, "getPreviousPeers", arguments ->
                        (Collection<RaftPeer>) previous));
        RaftLog log = createStub(
                RaftLog.class, Map.of("getLastCommittedIndex", arguments -> 0L, "getFlushIndex", arguments -> 0L));
        return createStub(
                RaftServer.Division.class,
                Map.of(
                        "getInfo",
                        arguments -> info,
                        "getRaftConf",
                        arguments -> conf,
                        "properties",
                        arguments -> createStub(DivisionProperties.class, Map.of("maxRpcTimeoutMs", none -> 0)),
                        "getRaftLog",
                        arguments -> log,
                        "getId",
                        arguments -> RaftPeerId.valueOf(SELF)));
    }

    static AppendEntriesReplyProto appendEntriesReply(long number, AppendResult result, long term) {
        return AppendEntriesReplyProto.newBuilder()
                .setServerReply(RaftRpcReplyProto.newBuilder().setCallId(number))
                .setResult(result)
                .setTerm(term)
                .build();
    }

    @SuppressWarnings("ReferenceEquality") // A fake object is equal only to itself.
    static <T> T createStub(Class<T> type, Map<String, Function<Object[], Object>> answers) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(), new Class<?>[] {type}, (self, method, arguments) -> switch (method.getName()) {
                    case "hashCode" -> System.identityHashCode(self);
                    case "equals" -> self == arguments[0];
                    case "toString" -> type.getSimpleName();
                    default -> {
                        Function<Object[], Object> answer = answers.get(method.getName());
                        if (answer == null) {
                            throw new UnsupportedOperationException(method.toString());
                        }
                        Object value = answer.apply(arguments);
                        yield method.getReturnType() == void.class ? null : value;
                    }
                }));
    }
}
