package dev.freno.server.stores.mysql;

import dev.freno.core.position.ReplicationPosition;
import dev.freno.core.reading.ProbeFailureKind;
import dev.freno.core.reading.ReadingExplanation;
import dev.freno.core.store.InstanceKey;
import dev.freno.server.net.MySqlConnection;
import dev.freno.server.topology.ServerStatus;
import dev.freno.server.topology.ServerStatus.ClusterView;
import dev.freno.server.topology.ServerStatus.SourceChannel;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Reads the state of a Galera node. Any node can accept writes, so each node counts as a replica of all others. */
final class GaleraNodeReader {
    /** The {@code wsrep_local_state_comment} of a fully synchronised node. */
    private static final String SYNCED = "Synced";

    private static final String STATUS = "show global status where variable_name in ('wsrep_ready',"
            + " 'wsrep_last_committed', 'wsrep_cluster_state_uuid', 'wsrep_incoming_addresses', 'wsrep_cluster_size',"
            + " 'wsrep_gcomm_uuid', 'wsrep_local_state_comment')";

    private GaleraNodeReader() {}

    /**
     * Turns off {@code wsrep_sync_wait} for the session. Otherwise a lagging node would block the probe until it caught
     * up.
     */
    static void disableSyncWait(MySqlConnection connection) throws SQLException {
        try {
            connection.query("set session wsrep_sync_wait = 0");
        } catch (SQLException refused) {
            if (connection.isClosed()) {
                throw refused;
            }
            // The server has no wsrep_sync_wait variable, so it is not a Galera node.
        }
    }

    static ServerStatus readStatus(MySqlConnection connection, String id) throws SQLException {
        Map<String, String> status = connection.query(STATUS).valuesByName();
        ReplicationPosition applied = readPosition(status);
        if (applied == null) {
            String why = "the node is not part of its cluster: wsrep_ready is not ON";
            return ServerStatus.ofError(id, ProbeFailureKind.REPLICATION_BROKEN, ReadingExplanation.of(why))
                    .withClusterView("OFF".equals(status.get("wsrep_ready")) ? ClusterView.OUTSIDE : null);
        }
        String local = status.getOrDefault("wsrep_local_state_comment", SYNCED);
        ReadingExplanation note =
                local.equals(SYNCED) ? null : ReadingExplanation.of("its state in the cluster is " + local);
        int size = Integer.parseInt(status.getOrDefault("wsrep_cluster_size", ""));
        List<SourceChannel> others = new ArrayList<>();
        int arbitrators = 0;
        boolean hasAddresses = true;
        for (String address :
                status.getOrDefault("wsrep_incoming_addresses", "").split(",", -1)) {
            try {
                if (address.isBlank()) {
                    arbitrators++;
                } else {
                    others.add(new SourceChannel(InstanceKey.parse(address, 3306), "", true));
                    hasAddresses &= !address.equals("AUTO");
                }
            } catch (IllegalArgumentException noAddress) {
                hasAddresses = false; // The Galera node reports an invalid address, for example with port 0.
            }
        }
        if (!hasAddresses) {
            String cluster = String.valueOf(status.get("wsrep_cluster_state_uuid"));
            return new ServerStatus(id, List.of(), applied, false, note)
                    .withClusterView(
                            new ClusterView(size, arbitrators, cluster, status.getOrDefault("wsrep_gcomm_uuid", "")));
        }
        // In a Galera cluster of one node, wsrep_incoming_addresses has only the node's own address, perhaps under
        // another name, so the node has no sources.
        ClusterView view = new ClusterView(size, arbitrators, "", "");
        return new ServerStatus(id, view.dataNodeCount() == 1 ? List.of() : others, applied, false, note)
                .withClusterView(view);
    }

    /**
     * Reads the state of a Galera node that also replicates from an external source, and so can lag behind both that
     * source and the other nodes.
     */
    static ServerStatus readStatus(MySqlConnection connection, ServerStatus replica) throws SQLException {
        ServerStatus node = readStatus(connection, replica.id());
        if (!(node.applied() instanceof GaleraPosition inside)) {
            return node;
        }
        List<SourceChannel> sources = new ArrayList<>(node.sources());
        sources.addAll(replica.sources());
        ReplicationPosition outside = replica.applied();
        return new ServerStatus(
                        node.id(),
                        sources,
                        outside == null ? inside : new GaleraReplicaPosition(inside, outside),
                        false,
                        replica.note() == null ? node.note() : replica.note())
                .withClusterView(node.view());
    }

    /** Reads a Galera node's last committed write set; null if {@code wsrep_ready} is not ON. */
    static @Nullable ReplicationPosition readPosition(MySqlConnection connection) throws SQLException {
        return readPosition(connection.query(STATUS).valuesByName());
    }

    private static @Nullable ReplicationPosition readPosition(Map<String, String> status) {
        return "ON".equals(status.get("wsrep_ready"))
                ? new GaleraPosition(
                        String.valueOf(status.get("wsrep_cluster_state_uuid")),
                        Long.parseLong(status.getOrDefault("wsrep_last_committed", "")))
                : null;
    }
}
