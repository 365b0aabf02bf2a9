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
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.util.Timestamp;

/** A leader's senders to its followers, played by a script: nothing is sent, and answers come when the test says so. */
public final class ScriptedFollowers {
    static final String SELF = "self";

    private final Map<LogAppender, Long> numbers = new HashMap<>();
    private final Map<String, Duration> silences = new HashMap<>();
    private final Map<String, Long> entries = new HashMap<>();
    private List<RaftPeer> current = List.of();
    private List<RaftPeer> previous = List.of();
    private long term = 1;
    private int heartbeats;

    /** Of a leader with one follower, which has not answered for a day. */
    public static QuorumTracker withUnreachableFollower(String follower) {
        ScriptedFollowers followers = new ScriptedFollowers();
        followers.setTimeSinceReply(follower, Duration.ofDays(1));
        QuorumTracker quorum =
                new QuorumTracker(fake(QuorumTracker.Listener.class, Map.of("onFollowerJoined", arguments -> 0)));
        quorum.registerFollower(followers.logAppender(follower));
        return quorum;
    }

    /** The membership in force is this. */
    void setMembers(String... names) {
        current = peers(names);
        previous = List.of();
    }

    /** The membership is changing from one to the other: a majority of both has to agree. */
    void setJointMembers(List<String> before, List<String> after) {
        previous = peers(before.toArray(String[]::new));
        current = peers(after.toArray(String[]::new));
    }

    void setTerm(long newTerm) {
        term = newTerm;
    }

    int heartbeats() {
        return heartbeats;
    }

    private static List<RaftPeer> peers(String... names) {
        return Stream.of(names)
                .map(name -> RaftPeer.newBuilder().setId(name).build())
                .toList();
    }

    /** That follower last answered so long ago. */
    void setTimeSinceReply(String name, Duration time) {
        silences.put(name, time);
    }

    /** That follower has all entries up to this one on disk; the leader has number 0. */
    void setMatchIndex(String name, long entry) {
        entries.put(name, entry);
    }

    private FollowerInfo follower(String name) {
        long silence = silences.getOrDefault(name, Duration.ZERO).toMillis();
        return fake(
                FollowerInfo.class,
                Map.of(
                        "getMatchIndex",
                        arguments -> entries.getOrDefault(name, -1L),
                        "getLastRpcResponseTime",
                        arguments -> Timestamp.currentTime().addTimeMs(-silence)));
    }

    /** A sender to that follower, which has made no message yet. */
    LogAppender logAppender(String name) {
        LogAppender[] made = new LogAppender[1];
        made[0] = fake(
                LogAppender.class,
                Map.of(
                        "getFollowerId", arguments -> RaftPeerId.valueOf(name),
                        "getFollower", arguments -> follower(name),
                        "getServer", arguments -> division(),
                        "isRunning", arguments -> true,
                        "getCallId", arguments -> numbers.getOrDefault(made[0], 0L),
                        "triggerHeartbeat", arguments -> ++heartbeats));
        return made[0];
    }

    /** That sender makes a message; its number. */
    long send(LogAppender sender) {
        long number = numbers.getOrDefault(sender, 0L);
        numbers.put(sender, number + 1);
        return number;
    }

    private RaftServer.Division division() {
        DivisionInfo info = fake(DivisionInfo.class, Map.of("getCurrentTerm", arguments -> term));
        RaftConfiguration conf = fake(
                RaftConfiguration.class,
                Map.of("getCurrentPeers", arguments -> current, "getPreviousPeers", arguments ->
                        (Collection<RaftPeer>) previous));
        RaftLog log =
                fake(RaftLog.class, Map.of("getLastCommittedIndex", arguments -> 0L, "getFlushIndex", arguments -> 0L));
        return fake(
                RaftServer.Division.class,
                Map.of(
                        "getInfo", arguments -> info,
                        "getRaftConf", arguments -> conf,
                        "getRaftLog", arguments -> log,
                        "getId", arguments -> RaftPeerId.valueOf(SELF)));
    }

    static AppendEntriesReplyProto appendEntriesReply(long number, AppendResult result, long term) {
        return AppendEntriesReplyProto.newBuilder()
                .setServerReply(RaftRpcReplyProto.newBuilder().setCallId(number))
                .setResult(result)
                .setTerm(term)
                .build();
    }

    @SuppressWarnings("ReferenceEquality") // what is asked here is the fake's own equals
    static <T> T fake(Class<T> type, Map<String, Function<Object[], Object>> answers) {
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
