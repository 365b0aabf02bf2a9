package dev.freno.server.sources.replication;

import dev.freno.core.store.InstanceKey;
import dev.freno.server.topology.ServerIdentity;
import dev.freno.server.topology.ServerMatcher;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What a MySQL or MariaDB server reports about its replication.
 *
 * @param channels its replication channels, except those of group replication; null if the account may not read them
 * @param replicas the rows of {@code SHOW REPLICAS}; null if the account may not list them
 * @param readers the sessions that read its binary log, as far as the account may see them
 * @param connectedReplicas the number of sessions that read its binary log; -1 on MySQL if the account lacks
 *     {@code PROCESS}
 * @param logsReplicatedWrites whether it can be a relay; only read if the account may not list its replicas
 * @param isReplicating MariaDB's {@code Slave_running}, if the channels cannot be read
 * @param cluster its Galera cluster or replication group, whose members {@code SHOW REPLICAS} omits
 */
record MySqlReport(
        ServerIdentity identity,
        int port,
        @Nullable List<Channel> channels,
        @Nullable List<ListedReplica> replicas,
        List<DumpThread> readers,
        int connectedReplicas,
        boolean logsReplicatedWrites,
        boolean isReplicating,
        ClusterMembership cluster,
        MySqlGrants grants)
        implements ServerPoller.Report {
    /**
     * A replication channel.
     *
     * @param dumpCommand the command that the source's process list shows for this channel
     */
    record Channel(
            InstanceKey source, String serverId, String uuid, boolean isConnected, String user, String dumpCommand) {
        boolean leadsTo(ServerIdentity server) {
            return ServerMatcher.hasIds(server, serverId, uuid);
        }
    }

    /**
     * A row of {@code SHOW REPLICAS}.
     *
     * @param host empty if a MySQL replica has no {@code report_host}
     */
    record ListedReplica(String serverId, String uuid, String host, int port) {
        /** gh-ost registers with its host name, and with this id unless {@code --replica-server-id} is set. */
        boolean hasGhostDefaults() {
            return serverId.equals("99999") && !host.isEmpty();
        }

        boolean isServer(ServerIdentity server) {
            return ServerMatcher.hasIds(server, serverId, uuid);
        }
    }

    record DumpThread(String id, String user, String host, String command, OtherSession otherSession) {
        /** Identifies this thread across reports. A server that has restarted uses the same thread ids again. */
        String keyOn(ServerIdentity server) {
            return server.processMark() + " " + id;
        }

        DumpThread withOtherSession(OtherSession other) {
            return new DumpThread(id, user, host, command, other);
        }
    }

    /** What else the account of a dump thread does from the same host. */
    enum OtherSession {
        NONE,
        /** Its sessions are idle, began after the dump thread, or have no changelog table of gh-ost to work on. */
        UNRELATED,
        WORKING,
        WORKING_IN_SCHEMA;

        boolean isWorking() {
            return this == WORKING || this == WORKING_IN_SCHEMA;
        }
    }

    /** Returns the readers on MySQL, whose list can omit a replica or its host. MariaDB's list omits neither. */
    List<DumpThread> dumpThreads() {
        return grants.version().mariaDb() ? List.of() : readers;
    }

    List<Channel> readableChannels() {
        return channels == null ? List.of() : channels;
    }

    List<ListedReplica> listedReplicas() {
        return replicas == null ? List.of() : replicas;
    }

    /** Returns a replica's {@code report_host}, or else every host that reads the binary log, with the replica's port. */
    List<InstanceKey> possibleAddressesOf(ListedReplica row) {
        return (row.host().isEmpty() ? dumpThreads().stream().map(DumpThread::host) : Stream.of(row.host()))
                .flatMap(host -> Stream.ofNullable(MySqlReportReader.toAddress(host, row.port())))
                .distinct()
                .toList();
    }

    boolean isReplica() {
        return isReplicating || !readableChannels().isEmpty();
    }

    /** Returns whether the process list lacks the sessions of the replicas, as it does without {@code PROCESS}. */
    boolean hidesDumpThreads() {
        return dumpThreads().isEmpty() && listedReplicas().stream().anyMatch(replica -> replica.host.isEmpty());
    }

    @Override
    public List<InstanceKey> sources() {
        return readableChannels().stream().map(Channel::source).toList();
    }

    @Override
    public boolean lacksPrivilege() {
        return channels == null || replicas == null || hidesDumpThreads();
    }
}
