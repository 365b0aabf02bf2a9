package dev.freno.server.group.raft.ratis;

import dev.freno.core.store.InstanceKey;
import dev.freno.server.config.GroupSettings;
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
 * Who is in the group, as configured. A node's name in the group is its raft address.
 *
 * @param all the addresses of all members, this one among them, each once, in the order of addresses
 * @param listen where this node's raft port is open: its address, or only for this machine
 */
public record Membership(InstanceKey self, List<InstanceKey> all, InstanceKey listen) {
    /** The same on all nodes; several groups never share a raft port. */
    public static final RaftGroupId GROUP =
            RaftGroupId.valueOf(UUID.nameUUIDFromBytes("freno".getBytes(StandardCharsets.UTF_8)));

    public static final int DEFAULT_PORT = 10008;

    /** The port is open where the others expect it. */
    public Membership(InstanceKey self, List<InstanceKey> all) {
        this(self, all, self);
    }

    public static Membership of(GroupSettings.Raft settings) throws GroupStartException {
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
            boolean isLocal = settings.listensOnLoopbackOnly() && !GroupSettings.isLoopback(self.host());
            return new Membership(self, List.copyOf(all), isLocal ? new InstanceKey("127.0.0.1", self.port()) : self);
        } catch (IllegalArgumentException e) {
            throw new GroupStartException("a raft address is wrong: " + e.getMessage(), e);
        }
    }

    public boolean isSole() {
        return all.size() == 1;
    }

    /** Whether nobody but this machine reaches the raft port, though its name says otherwise. */
    public boolean isLocal() {
        return !listen.equals(self);
    }

    /** Where to connect to for a node of that name. */
    InstanceKey dialled(InstanceKey node) {
        return node.equals(self) ? listen : node;
    }

    public List<InstanceKey> others() {
        return all.stream().filter(node -> !node.equals(self)).toList();
    }

    /** How many of the configured nodes are more than half. */
    public int majority() {
        return all.size() / 2 + 1;
    }

    /** The group without any member, for a node that waits to be added. */
    public static RaftGroup nobody() {
        return RaftGroup.valueOf(GROUP);
    }

    public String name() {
        return self.toString();
    }

    RaftPeerId id() {
        return id(self);
    }

    static RaftPeerId id(InstanceKey node) {
        return RaftPeerId.valueOf(node.toString());
    }

    public RaftGroup group() {
        return RaftGroup.valueOf(GROUP, all.stream().map(Membership::peer).toList());
    }

    public static RaftPeer peer(InstanceKey address) {
        return RaftPeer.newBuilder()
                .setId(id(address))
                .setAddress(address.toString())
                .build();
    }

    @Override
    public String toString() {
        return all.toString();
    }
}
