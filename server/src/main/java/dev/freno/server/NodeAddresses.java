package dev.freno.server;

import dev.freno.core.store.InstanceKey;
import dev.freno.server.config.NodeConfig;
import dev.freno.server.config.NodeGroupSettings;
import dev.freno.server.group.GroupStartException;
import dev.freno.server.group.mysql.BackendNodeIdentity;
import java.net.InetAddress;
import java.net.UnknownHostException;
import org.jspecify.annotations.Nullable;

/** Derives the name and the addresses by which the other nodes of the group identify and reach this node. */
final class NodeAddresses {
    private NodeAddresses() {}

    /** Returns the machine's host name, as served at {@code /hostname}. */
    static String hostName() {
        try {
            return InetAddress.getLocalHost().getHostName();
        } catch (UnknownHostException e) {
            return "localhost";
        }
    }

    static String nodeName(NodeConfig config) throws GroupStartException {
        return switch (config.group()) {
            case NodeGroupSettings.Raft raft -> raft.bind();
            case NodeGroupSettings.MySqlBackend backend -> uniqueNodeName(config);
            case NodeGroupSettings.Standalone _ -> hostName();
        };
    }

    /** Returns the HTTP address that this node advertises to its raft group, or null if the port is not known yet. */
    static @Nullable InstanceKey advertisedHttpAddress(NodeConfig config, NodeGroupSettings.Raft raft)
            throws GroupStartException {
        if (config.httpAdvertise() != null || config.listenPort() == 0) {
            return config.httpAdvertise();
        }
        try {
            return new InstanceKey(
                    InstanceKey.parse(raft.bind(), config.listenPort()).host(), config.listenPort());
        } catch (IllegalArgumentException e) {
            throw new GroupStartException("the raft address is wrong: " + e.getMessage(), e);
        }
    }

    /**
     * Returns this node's identity in a MySQL backend.
     *
     * @throws GroupStartException if the node has no unique name; two nodes with the same name would both become leader
     */
    static BackendNodeIdentity identityInMySqlBackend(NodeConfig config) throws GroupStartException {
        return new BackendNodeIdentity(
                uniqueNodeName(config),
                config.identity().domain(),
                config.identity().shareDomain());
    }

    private static String uniqueNodeName(NodeConfig config) throws GroupStartException {
        InstanceKey advertised = config.httpAdvertise();
        if (advertised != null) {
            return advertised.toString();
        }
        if (config.listenPort() == 0) {
            throw new GroupStartException("with a MySQL backend this node's name is its host name and ListenPort, which"
                    + " is 0: set ListenPort, or HttpAdvertise");
        }
        try {
            return InetAddress.getLocalHost().getHostName() + ":" + config.listenPort();
        } catch (UnknownHostException e) {
            throw new GroupStartException(
                    "with a MySQL backend this node's name is its host name and ListenPort, and its host name is not"
                            + " known (" + e.getMessage() + "): set HttpAdvertise",
                    e);
        }
    }
}
