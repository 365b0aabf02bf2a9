package dev.freno.server.group.raft;

import dev.freno.server.group.raft.ratis.ConfiguredMembers;
import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import org.apache.ratis.grpc.server.GrpcServicesImpl;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;

/** Reaches into the Ratis server of a running node, for faults that a test cannot cause from outside. */
final class RatisInternals {
    private RatisInternals() {}

    static RaftServer serverOf(RaftGroup group) throws ReflectiveOperationException {
        return (RaftServer) callMethod(readField(group, "node"), "server");
    }

    static long currentTermOf(RaftGroup group) throws ReflectiveOperationException, IOException {
        return serverOf(group).getDivision(ConfiguredMembers.GROUP).getInfo().getCurrentTerm();
    }

    static Object leaderStateOf(RaftGroup leader) throws ReflectiveOperationException, IOException {
        Object division = serverOf(leader).getDivision(ConfiguredMembers.GROUP);
        return callMethod(callMethod(division, "getRole"), "getLeaderStateNonNull");
    }

    /** Returns the connection on which a node sends its votes and log entries to a member. */
    static ManagedChannel connectionOf(RaftGroup group, String member)
            throws ReflectiveOperationException, IOException {
        GrpcServicesImpl transport = (GrpcServicesImpl) serverOf(group).getServerRpc();
        return (ManagedChannel) readField(transport.getProxies().getProxy(RaftPeerId.valueOf(member)), "channel");
    }

    static Object readField(Object owner, String name) throws ReflectiveOperationException {
        Class<?> type = owner.getClass().isAnonymousClass() ? owner.getClass().getSuperclass() : owner.getClass();
        Field field = type.getDeclaredField(name);
        field.setAccessible(true);
        return field.get(owner);
    }

    static void writeField(Object owner, String name, Object value) throws ReflectiveOperationException {
        Field field = owner.getClass().getDeclaredField(name);
        field.setAccessible(true);
        field.set(owner, value);
    }

    static Object callMethod(Object owner, String name) throws ReflectiveOperationException {
        Method method = owner.getClass().getDeclaredMethod(name);
        method.setAccessible(true);
        return method.invoke(owner);
    }
}
