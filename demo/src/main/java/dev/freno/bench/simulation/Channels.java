package dev.freno.bench.simulation;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** Simulates what operators do to replication channels: stop them, set up relays, and point replicas to the primary. */
final class Channels {
    private final World world;
    private final FollowUps followUps;

    Channels(World world, FollowUps followUps) {
        this.world = world;
        this.followUps = followUps;
    }

    /** Stops the replication of a replica for a while. To freno, this looks the same as a lost replication link. */
    void stop(Database replica, int millis) {
        if (replica.sourceAddress == null || replica == world.primary) {
            return;
        }
        world.log(replica + " stops its replication for " + millis + " ms");
        replica.disconnect();
        replica.isReplicationStopped = true;
        followUps.after(millis, () -> replica.isReplicationStopped &= replica == world.primary);
    }

    /** Stops the replication of a relay, if there is one. The replicas below the relay stay connected to it. */
    void stopRelay(int millis) {
        world.servers.stream()
                .filter(server -> server != world.primary && feedsReplica(server))
                .findFirst()
                .ifPresent(relay -> stop(relay, millis));
    }

    private boolean feedsReplica(Database source) {
        return world.servers.stream().anyMatch(other -> other != world.primary && sourceOf(other) == source);
    }

    /**
     * Returns the source to which a server's replication channel is connected, or else the one to which it would
     * connect.
     */
    private @Nullable Database sourceOf(Database server) {
        return server.source != null ? server.source : world.addresses.get(server.sourceAddress);
    }

    /** Replaces a replica's disk by a snapshot of the primary's disk, and sets up replication only after a while. */
    void cloneDisk(Database server, int millis) {
        Database primary = world.primary;
        if (server == primary || !server.isRunning() || world.hasPair || !world.dialect.allowsWritesOnReplicas()) {
            return;
        }
        world.log(server + " is a clone of " + primary + " for " + millis + " ms");
        server.cloneDiskOf(primary);
        stopHeartbeat(server);
        world.setSource(server, null);
        followUps.after(millis, () -> {
            server.restartWithNewUuid();
            pointToPrimary(server);
        });
    }

    /** Moves a replica below another replica. Half of these relays are writable, and write a heartbeat. */
    void moveBelowRelay(Database replica) {
        List<Database> relays = world.servers.stream()
                .filter(other -> other != replica && other != world.primary && sourceOf(other) == world.primary)
                .toList();
        if (replica == world.primary
                || replica.sourceAddress == null
                || feedsReplica(replica)
                || relays.isEmpty()
                || world.hasPair) {
            return;
        }
        Database relay = world.pick(relays);
        world.log(replica + " replicates from the relay " + relay);
        stopHeartbeat(replica);
        world.setSource(replica, relay);
        if (world.dialect.allowsWritesOnReplicas() && world.chance(2) == 0) {
            world.log(relay + " is writable, and writes a heartbeat of its own");
            relay.isReadOnly = false;
            relay.heartbeatDomain = world.chance(2) == 0 ? "0" : "5";
        }
    }

    private static void stopHeartbeat(Database server) {
        if (server.heartbeatDomain != null) {
            server.heartbeatDomain = null;
            server.isReadOnly = true;
        }
    }

    /**
     * Makes a server a direct replica of the primary. If the primary cannot serve the server's position, the server is
     * first rebuilt from a backup of the primary.
     */
    void pointToPrimary(Database server) {
        Database primary = world.primary;
        if (server == primary || !server.isRunning() || !primary.isRunning()) {
            return;
        }
        stopHeartbeat(server);
        server.isReadOnly = !staysWritable(server);
        if (world.dialect.canReplicate(server, primary)) {
            world.log(server + " replicates from " + primary);
        } else {
            world.log(server + " is rebuilt from " + primary);
            server.rebuildFrom(primary);
        }
        world.setSource(server, primary);
    }

    private boolean staysWritable(Database replica) {
        return replica.heartbeatDomain != null || (world.isPassiveWritable && replica == world.passivePrimary());
    }

    /**
     * Makes all running servers replicate from the primary, directly or through a working relay. The primary keeps its
     * own channel if that leads to its partner in a master-master pair, or to an old primary that is down for
     * maintenance.
     */
    void repair() {
        Database primary = world.primary;
        world.addresses.put(World.SERVICE, primary);
        boolean keepsChannel = world.hasPair || primary.sourceAddress == null || isOldPrimaryUnderMaintenance();
        if (primary.isReadOnly || !keepsChannel) {
            world.setSource(primary, null);
            world.promote(primary);
        }
        List<Database> replicas = world.servers.stream()
                .filter(server -> server != primary && server != world.underMaintenance)
                .toList();
        for (Database replica : replicas) {
            if (replica.hasClonedUuid()) {
                replica.restartWithNewUuid(); // MySQL refuses a replica that has the UUID of its source
            }
            replica.isReplicationStopped = false;
            replica.isReadOnly = !staysWritable(replica);
        }
        List<Database> direct =
                replicas.stream().filter(replica -> works(replica, primary)).toList();
        for (Database replica : replicas) {
            if (!direct.contains(replica) && direct.stream().noneMatch(relay -> works(replica, relay))) {
                pointToPrimary(replica);
            }
        }
        Database passive = world.passivePrimary();
        if (passive != null) {
            if (passive.isRunning() && !world.dialect.canReplicate(primary, passive)) {
                passive.rebuildFrom(primary);
            }
            world.setSource(primary, passive);
        }
    }

    /**
     * Returns whether the primary's replication channel leads to the server that is down for maintenance, and that
     * server is not a relay.
     */
    private boolean isOldPrimaryUnderMaintenance() {
        Database down = world.underMaintenance;
        return down != null
                && sourceOf(world.primary) == down
                && (down.sourceAddress == null || sourceOf(down) == world.primary);
    }

    /** Returns whether a replica's channel leads to the given source now, and will still work after a reconnect. */
    private boolean works(Database replica, Database source) {
        return sourceOf(replica) == source
                && world.addresses.get(replica.sourceAddress) == source
                && world.dialect.canReplicate(replica, source);
    }
}
