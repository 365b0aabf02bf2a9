package dev.freno.bench.simulation;

import dev.freno.core.store.InstanceKey;

/** Simulates operator actions and failures that affect the freno node and host discovery. */
final class Operations {
    private final World world;
    private final FollowUps followUps;
    private final HostDiscovery discovery;
    private final SimulatedNode node;
    private int renames;

    Operations(World world, FollowUps followUps, HostDiscovery discovery, SimulatedNode node) {
        this.world = world;
        this.followUps = followUps;
        this.discovery = discovery;
        this.node = node;
    }

    void reload() {
        double threshold = SimulatedNode.Settings.randomThreshold(world);
        world.log("a reload with a threshold of " + threshold + " s");
        node.reload(threshold);
    }

    /** Restarts the freno node, which forgets all probe results. Only the rules, such as skipped hosts, survive. */
    void restartNode() {
        if (!world.scheduler.isNodeFrozen() && canNewNodeIdentifyPrimary()) {
            world.log("freno is restarted");
            node.restart();
        }
    }

    /**
     * Returns whether a restarted freno node could identify the primary, which keeps the simulation within the
     * situations that the manual supports. If two servers are writable, the new node must be able to observe the true
     * primary at once. Otherwise a writable relay whose primary is down looks like a primary whose passive partner is
     * down. Likewise, a new primary that still has its channel to a writable old primary looks like a stopped replica
     * with errant transactions.
     */
    private boolean canNewNodeIdentifyPrimary() {
        Database primary = world.primary;
        boolean hasSecondWritableServer = world.servers.stream()
                .anyMatch(server -> server != primary && server != world.underMaintenance && !server.isReadOnly);
        return !hasSecondWritableServer
                || (primary.isReachable()
                        && !primary.isReadOnly
                        && (primary.sourceAddress == null || world.hasPair)
                        && node.isLeading()
                        && discovery.answersAtOnce());
    }

    void freezeNode(int millis) {
        world.log("the node's machine freezes for " + millis + " ms");
        world.scheduler.freezeNode(millis * World.MILLI);
    }

    void loseLeadership(int millis) {
        world.log("the node is not the leader for " + millis + " ms");
        node.setLeading(false);
        followUps.after(millis, () -> node.setLeading(true));
    }

    void skip(Database server, int millis) {
        world.log("an operator skips " + server + " for " + millis + " ms");
        InstanceKey address = server.address;
        node.skipHost(address);
        followUps.after(millis, () -> node.recoverHost(address));
    }

    void disturbDiscovery(int millis) {
        boolean isLate = world.chance(2) == 0;
        world.log("the proxy answers " + (isLate ? "late" : "with an error") + " for " + millis + " ms");
        discovery.setAnswering(isLate, isLate ? world.chance(4_000) * World.MILLI : 0);
        followUps.after(millis, () -> discovery.setAnswering(true, 0));
    }

    void unlist(Database server, int millis) {
        boolean onPurpose = world.chance(3) == 0;
        world.log("the proxy " + (onPurpose ? "takes out " : "does not list ") + server + " for " + millis + " ms");
        discovery.unlist(server, onPurpose);
        followUps.after(millis, () -> discovery.list(server));
    }

    /** Restarts a server at another address, and points its replicas to that address. */
    void rename(Database server) {
        InstanceKey former = server.address;
        renames++;
        server.move(server.name + "-" + renames, 100 + renames);
        server.starts++;
        world.log(server + " is at " + server.address + " from now on");
        world.addresses.remove(former);
        discovery.retireAddress(former);
        world.addresses.put(server.address, server);
        for (Database other : world.servers) {
            if (former.equals(other.sourceAddress)) {
                other.disconnect();
                other.sourceAddress = server.address;
            }
        }
    }

    void pauseChecks(int millis) {
        world.log("no job sends checks for " + millis + " ms");
        node.receivesChecks = false;
        followUps.after(millis, () -> node.receivesChecks = true);
    }

    /**
     * Undoes all incidents that affect the freno node or host discovery. Afterwards, only a server that is down for
     * maintenance remains skipped.
     */
    void repair() {
        world.scheduler.freezeNode(0);
        node.recoverAllHosts();
        Database underMaintenance = world.underMaintenance;
        if (underMaintenance != null) {
            node.skipHost(underMaintenance.address);
        }
        world.servers.forEach(discovery::list);
        discovery.setAnswering(true, 0);
        node.receivesChecks = true;
        node.setLeading(true);
    }
}
