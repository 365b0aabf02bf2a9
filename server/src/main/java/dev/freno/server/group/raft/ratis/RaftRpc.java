package dev.freno.server.group.raft.ratis;

import dev.freno.core.time.TimeSource;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.grpc.GrpcFactory;
import org.apache.ratis.grpc.server.GrpcLogAppender;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.rpc.RpcFactory;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.server.raftlog.RaftLogIOException;
import org.jspecify.annotations.Nullable;

/**
 * The gRPC transport of Ratis, with one shared factory for all servers and clients that have the same parameters.
 * Sharing pays because a TLS context is slow to create, and caches sessions for faster handshakes. Ratis instantiates
 * this class by reflection.
 */
final class RaftRpc implements RpcType {
    private static final String FACTORY = "freno.factory";

    RaftRpc() {}

    /** Adds a shared gRPC factory for clients to the Ratis parameters, unless they already have one. */
    static void installGrpcFactory(Parameters parameters) {
        if (parameters.get(FACTORY, GrpcFactory.class) == null) {
            parameters.put(FACTORY, new GrpcFactory(parameters), GrpcFactory.class);
        }
    }

    /**
     * Adds the gRPC factory for this node's raft server to the Ratis parameters. The factory reports the followers'
     * replies for the leader lease. Set all other parameters first.
     */
    static void installGrpcFactory(Parameters parameters, QuorumTracker quorum, TimeSource moments) {
        parameters.put(FACTORY, new ServerFactory(parameters, quorum, moments), GrpcFactory.class);
    }

    @Override
    public String name() {
        return RaftRpc.class.getName();
    }

    @Override
    public RpcFactory newFactory(Parameters parameters) {
        return parameters.get(FACTORY, GrpcFactory.class);
    }

    private static final class ServerFactory extends GrpcFactory {
        private final QuorumTracker quorum;
        private final TimeSource moments;

        ServerFactory(Parameters parameters, QuorumTracker quorum, TimeSource moments) {
            super(parameters);
            this.quorum = quorum;
            this.moments = moments;
        }

        @Override
        public LogAppender newLogAppender(RaftServer.Division server, LeaderState state, FollowerInfo follower) {
            LogAppender appender = new GrpcLogAppender(server, withReplyObserver(state), follower) {
                @Override
                public @Nullable AppendEntriesRequestProto newAppendEntriesRequest(long callId, boolean heartbeat)
                        throws RaftLogIOException {
                    AppendEntriesRequestProto request = super.newAppendEntriesRequest(callId, heartbeat);
                    return request == null ? null : PromiseFields.withPromiseNumber(request, quorum.promiseNumber());
                }
            };
            quorum.registerFollower(appender);
            return appender;
        }

        /**
         * Wraps Ratis' leader state in a proxy that also reports a follower's replies to the quorum and
         * {@link UnacknowledgedEntryResender}.
         */
        private LeaderState withReplyObserver(LeaderState leader) {
            UnacknowledgedEntryResender lost = new UnacknowledgedEntryResender(moments);
            Class<?>[] type = {LeaderState.class};
            return (LeaderState) Proxy.newProxyInstance(type[0].getClassLoader(), type, (_, method, arguments) -> {
                Object result;
                try {
                    result = method.invoke(leader, arguments);
                } catch (InvocationTargetException e) {
                    throw e.getCause();
                }
                if (method.getName().equals("onAppendEntriesReply")) {
                    LogAppender appender = (LogAppender) arguments[0];
                    AppendEntriesReplyProto answer = (AppendEntriesReplyProto) arguments[1];
                    quorum.onAppendEntriesReply(appender, answer);
                    lost.onAppendEntriesReply(appender, answer);
                }
                return result;
            });
        }
    }
}
