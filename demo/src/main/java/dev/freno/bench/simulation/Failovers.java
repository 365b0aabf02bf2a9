package dev.freno.bench.simulation;

import dev.freno.bench.simulation.Database.Health;
import java.util.Comparator;
import java.util.List;

/**
 * Simulates switchovers and failovers: a replica is promoted, and the other servers are pointed to it one after
 * another.
 */
final class Failovers {
    /**
     * How many times a switchover tests whether the chosen replica has caught up, at intervals of 10 ms, before the
     * switchover is cancelled.
     */
    private static final int CATCH_UP_ATTEMPTS = 200;

    private final World world;
    private final FollowUps followUps;
    private final Channels channels;

    Failovers(World world, FollowUps followUps, Channels channels) {
        this.world = world;
        this.followUps = followUps;
        this.channels = channels;
    }

    private List<Database> candidates() {
        return (world.hasPair ? world.servers.subList(0, 2) : world.servers)
                .stream()
                        .filter(server -> server != world.primary && server.isRunning())
                        .toList();
    }

    /** Stops the writes to the primary, and promotes a replica when that replica has all transactions. */
    void switchOver() {
        Database old = world.primary;
        List<Database> candidates = candidates();
        if (candidates.isEmpty() || !old.isRunning() || old.isReadOnly || world.isApplicationPaused) {
            return;
        }
        Database next = world.pick(candidates);
        world.log(old + " gets no more writes, for a switchover to " + next);
        // If both servers of a master-master pair are writable, they share a virtual IP address, and a switchover
        // pauses the application without changing read_only.
        world.isApplicationPaused = world.isPassiveWritable;
        old.isReadOnly = !world.isPassiveWritable;
        promoteWhenCaughtUp(old, next, CATCH_UP_ATTEMPTS);
    }

    private void promoteWhenCaughtUp(Database old, Database next, int attempts) {
        followUps.after(10, () -> {
            if (world.primary != old) {
                return;
            }
            if (attempts == 0 || !next.isRunning()) {
                world.log("the switchover to " + next + " is cancelled");
                old.isReadOnly = false;
                world.isApplicationPaused = false;
            } else if (world.lagNanos(next) > 0) {
                promoteWhenCaughtUp(old, next, attempts - 1);
            } else {
                promote(next, world.hasDisguises && mayKeepChannel() && world.chance(3) == 0);
                followUps.after(world.chance(1_000), () -> channels.pointToPrimary(old));
            }
        });
    }

    /**
     * Simulates a lost transaction: the primary commits a transaction that no replica applies, and then fails. freno
     * may already have seen that transaction on the primary.
     */
    void failOverAndLoseTransaction(Health how) {
        int millis = 1 + world.chance(2_000);
        world.log(world.primary + " commits a transaction that no replica applies for " + millis + " ms");
        for (Database server : world.servers) {
            server.stalledUntilNanos = world.scheduler.nowNanos() + millis * World.MILLI;
        }
        world.writeOnPrimary();
        followUps.after(millis - 1, () -> failOver(how, false));
    }

    /**
     * Simulates a failover: the primary fails, and the replica with the most transactions is promoted. Unreplicated
     * transactions are lost.
     *
     * @param returnsWritable whether the old primary comes back writable, although the application no longer writes to
     *     it
     */
    void failOver(Health how, boolean returnsWritable) {
        Database old = world.primary;
        if (!old.isRunning()) {
            return;
        }
        world.fail(old, how);
        followUps.after(500 + world.chance(4_000), () -> {
            Database next = candidates().stream()
                    .max(Comparator.comparingInt(server -> server.log.size()))
                    .orElse(null);
            if (next == null || world.primary != old) {
                world.recover(old);
                return;
            }
            boolean isUnfenced = returnsWritable && !world.hasPair && world.dialect.allowsWritesOnReplicas();
            promote(next, isUnfenced && mayKeepChannel() && world.chance(2) == 0);
            followUps.after(world.chance(6_000), () -> {
                old.isReadOnly = !isUnfenced;
                world.recover(old);
                followUps.after(world.chance(isUnfenced ? 6_000 : 2_000), () -> channels.pointToPrimary(old));
            });
        });
    }

    private boolean mayKeepChannel() {
        return world.dialect.allowsWritesOnReplicas() && !world.hasPair && !world.hasService;
    }

    /** @param keepsChannel whether the new primary's channel is only stopped, without {@code RESET REPLICA ALL} */
    private void promote(Database next, boolean keepsChannel) {
        world.log(next + " is promoted to replace " + world.primary + (keepsChannel ? ", and keeps its channel" : ""));
        if (next.hasClonedUuid()) {
            next.restartWithNewUuid(); // otherwise two servers would give the same GTID to different transactions
        }
        if (keepsChannel) {
            next.disconnect();
            next.isReplicationStopped = true;
        } else if (!world.hasPair) {
            world.setSource(next, null);
        }
        world.promote(next);
        followUps.after(world.chance(2) * world.chance(2_000), () -> world.addresses.put(World.SERVICE, world.primary));
        for (Database other : world.servers) {
            if (other != next && other.sourceAddress != null) {
                followUps.after(world.chance(3_000), () -> channels.pointToPrimary(other));
            }
        }
    }
}
