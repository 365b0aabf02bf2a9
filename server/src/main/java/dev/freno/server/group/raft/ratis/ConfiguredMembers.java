package dev.freno.server.group.raft.ratis;

import dev.freno.core.store.InstanceKey;
import dev.freno.server.config.NodeGroupSettings;
import dev.freno.server.group.GroupStartException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;

/**
 * The configured members of a raft group. A node's name in the group is its raft address.
 *
 * @param all the sorted, distinct addresses of all members, including this node
 * @param listen the address that this node's raft port binds to: its own address, or the loopback address
 */
public record ConfiguredMembers(InstanceKey self, List<InstanceKey> all, InstanceKey listen) {
    /** The raft group id. It is a constant, because a raft port never serves more than one group. */
    public static final RaftGroupId GROUP =
            RaftGroupId.valueOf(UUID.nameUUIDFromBytes("freno".getBytes(StandardCharsets.UTF_8)));

    public static final int DEFAULT_PORT = 10008;

    /** Creates a membership in which this node listens on its own raft address. */
    public ConfiguredMembers(InstanceKey self, List<InstanceKey> all) {
        this(self, all, self);
    }

    public static ConfiguredMembers of(NodeGroupSettings.Raft settings) throws GroupStartException {
        try {
            InstanceKey self = InstanceKey.parse(settings.bind(), DEFAULT_PORT);
            List<InstanceKey> nodes = settings.nodes().stream()
                    .map(node -> InstanceKey.parse(node, self.port()))
                    .toList();
            if (!nodes.isEmpty() && !nodes.contains(self)) {
                throw new GroupStartException(
                        "this node's raft address " + self + " is not among the group's nodes " + nodes);
            }
            Set<InstanceKey> all = new TreeSet<>(nodes);
            all.add(self);
            boolean isLocal = settings.listensOnLoopbackOnly() && !NodeGroupSettings.isLoopbackAddress(self.host());
            return new ConfiguredMembers(
                    self, List.copyOf(all), isLocal ? new InstanceKey("127.0.0.1", self.port()) : self);
        } catch (IllegalArgumentException e) {
            throw new GroupStartException("a raft address is wrong: " + e.getMessage(), e);
        }
    }

    public boolean isSingleNode() {
        return all.size() == 1;
    }

    /** Returns whether the raft port is bound to loopback only, although the node's name is not a loopback address. */
    public boolean listensOnLoopbackOnly() {
        return !listen.equals(self);
    }

    /**
     * Returns the address at which to connect to a raft member: its raft address or, for this node itself, the address
     * that its raft port is bound to.
     */
    InstanceKey connectAddress(InstanceKey node) {
        return node.equals(self) ? listen : node;
    }

    public List<InstanceKey> otherNodes() {
        return all.stream().filter(node -> !node.equals(self)).toList();
    }

    /** Returns the smallest number of configured nodes that form a majority. */
    public int majoritySize() {
        return all.size() / 2 + 1;
    }

    /** Returns a raft group without members, with which a node starts while it waits to be added. */
    public static RaftGroup raftGroupWithoutMembers() {
        return RaftGroup.valueOf(GROUP);
    }

    public String ownName() {
        return self.toString();
    }

    RaftPeerId peerId() {
        return peerId(self);
    }

    static RaftPeerId peerId(InstanceKey node) {
        return RaftPeerId.valueOf(node.toString());
    }

    public RaftGroup toRaftGroup() {
        return RaftGroup.valueOf(
                GROUP, all.stream().map(ConfiguredMembers::toRaftPeer).toList());
    }

    public static RaftPeer toRaftPeer(InstanceKey address) {
        return RaftPeer.newBuilder()
                .setId(peerId(address))
                .setAddress(address.toString())
                .build();
    }

    @Override
    public String toString() {
        return all.toString();
    }
}
