package dev.freno.bench.simulation;

import dev.freno.bench.simulation.Database.Health;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Chooses random incidents for the simulated servers, such as stalls and failovers, and repairs them afterwards.
 * Incidents can overlap.
 */
final class Incidents {
    private static final List<Health> FAILURES =
            List.of(Health.SHUTTING_DOWN, Health.STOPPED, Health.FROZEN, Health.DEAD);

    private final World world;
    private final HostDiscovery discovery;
    private final FollowUps followUps;
    private final Channels channels;
    private final Failovers failovers;
    private final Operations operations;

    Incidents(World world, HostDiscovery discovery, SimulatedNode node) {
        this.world = world;
        this.discovery = discovery;
        this.followUps = new FollowUps(world);
        this.channels = new Channels(world, followUps);
        this.failovers = new Failovers(world, followUps, channels);
        this.operations = new Operations(world, followUps, discovery, node);
        if (world.chance(3) == 0) {
            channels.moveBelowRelay(world.servers.getLast());
        }
    }

    /** Starts one random incident. */
    void startIncident() {
        Database server = world.pick(world.servers);
        int millis = 1 + world.chance(world.chance(2) == 0 ? 500 : 6_000);
        Health failure = world.pick(FAILURES);
        switch (world.chance(world.hasDisguises ? 34 : 30)) {
            case 0, 1 -> start("a replica stalls", () -> stall(server, millis));
            case 2 -> start("a replica is slow", () -> slowDown(server, millis));
            case 3 -> start("a server fails", () -> fail(server, failure, millis));
            case 4, 5 -> start("a server is unreachable", () -> cutOff(server, millis));
            case 6, 7, 8 -> start("a switchover", failovers::switchOver);
            case 9, 10 -> start("a failover", () -> failovers.failOver(failure, false));
            case 11 -> start("a transaction is lost", () -> failovers.failOverAndLoseTransaction(failure));
            case 12 -> start("a relay is set up", () -> channels.moveBelowRelay(server));
            case 13 -> start("the node freezes", () -> operations.freezeNode(millis));
            case 14 -> start("a reload", operations::reload);
            case 15 -> start("another node leads", () -> operations.loseLeadership(millis));
            case 16 -> start("a host is skipped", () -> operations.skip(server, millis));
            case 17 -> start("host discovery fails", () -> operations.disturbDiscovery(millis));
            case 18 -> start("a host is not listed", () -> operations.unlist(server, 2 * millis));
            case 19 -> start("a server is renamed", () -> operations.rename(server));
            case 20 -> start("no job sends checks", () -> operations.pauseChecks(millis));
            case 21 -> start("replication is stopped", () -> channels.stop(server, millis));
            case 22, 23 -> start("a relay loses its link", () -> channels.stopRelay(2 * millis));
            case 24, 25 -> start("an errant transaction", () -> writeErrantTransactions(server));
            case 26 -> start("a clean shutdown", () -> fail(server, Health.SHUTTING_DOWN, millis));
            case 27, 28 -> start("freno is restarted", operations::restartNode);
            case 29 -> start("the workload changes", () -> changeWorkload(2 * millis));
            case 30, 31 -> start("an old primary returns", () -> failovers.failOver(failure, true));
            case 32, 33 -> start("a disk is cloned", () -> channels.cloneDisk(server, millis));
            default -> throw new IllegalStateException();
        }
        // Send one transaction to an idle primary, because otherwise none of its replicas could fall behind during the
        // incident.
        if (world.workload == Workload.IDLE && world.chance(2) == 0) {
            followUps.after(world.chance(1_000), () -> {
                world.log("a job sends one transaction to " + world.primary);
                world.writeOnPrimary();
            });
        }
    }

    private void start(String incident, Runnable action) {
        world.lastIncident = incident;
        action.run();
    }

    /** Starts a harmless event, such as a configuration reload, that must not cause any check to be refused. */
    void startHarmlessEvent() {
        Database server = world.pick(world.servers);
        switch (world.chance(5)) {
            case 0, 1 -> operations.reload();
            case 2 -> {
                if (server != world.primary && listsAnotherReplicaThan(server)) {
                    operations.unlist(server, 1_000);
                }
            }
            case 3 -> operations.disturbDiscovery(1_000);
            case 4 -> writeErrantTransactions(server);
            default -> throw new IllegalStateException();
        }
    }

    private boolean listsAnotherReplicaThan(Database replica) {
        return world.servers.stream()
                .anyMatch(other -> other != replica
                        && other != world.primary
                        && other != world.underMaintenance
                        && discovery.isListed(other));
    }

    private void stall(Database server, int millis) {
        world.log(server + " applies nothing for " + millis + " ms");
        server.stalledUntilNanos = world.scheduler.nowNanos() + millis * World.MILLI;
    }

    private void slowDown(Database server, int millis) {
        world.log(server + " applies slowly for " + millis + " ms");
        server.speed = 1;
        followUps.after(millis, () -> server.speed = Database.FULL_SPEED);
    }

    private void fail(Database server, Health how, int millis) {
        if (server.isRunning()) {
            world.fail(server, how);
            followUps.after(millis, () -> world.recover(server));
        }
    }

    private void cutOff(Database server, int millis) {
        world.log("the node cannot reach " + server + " for " + millis + " ms");
        server.isCutOff = true;
        followUps.after(millis, () -> server.isCutOff = false);
    }

    /** Writes one to three errant transactions, far enough apart for freno to see the server's position advance. */
    private void writeErrantTransactions(Database server) {
        for (int left = world.chance(3); left >= 0; left--) {
            followUps.after(left * world.chance(1_500), () -> {
                if (world.dialect.allowsWritesOnReplicas()
                        && server != world.primary
                        && server.isRunning()
                        && !server.hasClonedUuid()) {
                    world.writeErrantTransaction(server);
                }
            });
        }
    }

    private void changeWorkload(int millis) {
        world.workload = world.usualWorkload == Workload.BUSY ? Workload.IDLE : Workload.BUSY;
        world.log("the primary is " + world.workload + " for " + millis + " ms");
        followUps.after(millis, () -> world.workload = world.usualWorkload);
    }

    /**
     * Ends all incidents, so that jobs must be allowed to write. Sometimes one server stays down and is skipped, and
     * sometimes freno is restarted, so that it must recognise the situation without having seen how it came about.
     */
    void repair() {
        followUps.cancelAll();
        world.log("everything is repaired");
        world.isRepaired = true;
        world.isApplicationPaused = false;
        world.workload = world.usualWorkload;
        Database underMaintenance = world.chance(2) == 0 ? chooseServerForMaintenance() : null;
        if (underMaintenance != null) {
            world.log("only " + underMaintenance + " is down for maintenance, and is skipped");
            if (underMaintenance.isRunning()) {
                world.fail(underMaintenance, Health.SHUTTING_DOWN);
            }
        }
        repairAllBut(underMaintenance);
        if (isPrimaryAmbiguousUntilItWrites()) {
            followUps.after(1_500, () -> {
                world.log("the application sends one transaction to " + world.primary);
                world.writeOnPrimary();
            });
        }
        if (world.chance(4) == 0) {
            followUps.after(world.chance(1_000), operations::restartNode);
        }
    }

    /**
     * Returns whether freno is expected to refuse checks until the primary writes or an operator sets {@code Primary}.
     * The manual describes two such situations. A primary with a channel to a dead source looks like a relay, unless it
     * has transactions of its own. And a relay that wrote its heartbeat while the primary was down looks as if it had
     * been promoted.
     */
    private boolean isPrimaryAmbiguousUntilItWrites() {
        boolean hasDeadSource = world.underMaintenance != null && world.primary.sourceAddress != null;
        return (hasDeadSource && !world.hasPrimaryEverWritten())
                || world.servers.stream().anyMatch(server -> server.heartbeatDomain != null);
    }

    /**
     * Picks the server that stays down for maintenance: one that is down already, or the primary's replication source,
     * which is the passive or the old primary.
     */
    private @Nullable Database chooseServerForMaintenance() {
        List<Database> candidates = world.servers.stream()
                .filter(server -> server != world.primary && listsAnotherReplicaThan(server))
                .filter(server -> !server.isRunning() || server.address.equals(world.primary.sourceAddress))
                .toList();
        return candidates.isEmpty() ? null : world.pick(candidates);
    }

    /** Brings back the server that was down for maintenance, if there is one. */
    void endMaintenance() {
        if (world.underMaintenance != null) {
            repairAllBut(null);
        }
    }

    private void repairAllBut(@Nullable Database underMaintenance) {
        world.underMaintenance = underMaintenance;
        for (Database server : world.servers) {
            if (server != underMaintenance) {
                world.recover(server);
            }
            server.isCutOff = false;
            server.speed = Database.FULL_SPEED;
            server.stalledUntilNanos = 0;
        }
        channels.repair();
        operations.repair();
    }
}
