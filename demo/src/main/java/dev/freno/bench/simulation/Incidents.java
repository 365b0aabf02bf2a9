package dev.freno.bench.simulation;

import dev.freno.bench.simulation.Database.Health;
import java.util.List;

/** What goes wrong in a {@link World}, one thing after another, and how it is put in order again. */
final class Incidents {
    private static final List<Health> FAILURES = List.of(Health.STOPPED, Health.FROZEN, Health.DEAD);

    private final World world;
    private final FollowUps plans;
    private final Failovers takeovers;
    private final Operations operations;

    Incidents(World world, HostDiscovery names, SimulatedNode node) {
        this.world = world;
        this.plans = new FollowUps(world);
        this.takeovers = new Failovers(world, plans);
        this.operations = new Operations(world, plans, names, node);
    }

    /** One thing goes wrong now. */
    void happen() {
        Database server = world.servers.get(plans.chance(world.servers.size()));
        int millis = 1 + plans.chance(plans.chance(2) == 0 ? 500 : 6_000);
        Health failure = FAILURES.get(plans.chance(FAILURES.size()));
        switch (plans.chance(world.isAmbiguous ? 27 : 21)) {
            case 0, 1 -> begin("a replica stalls", () -> stall(server, millis));
            case 2 -> begin("a replica is slow", () -> slowDown(server, millis));
            case 3 -> begin("a server fails", () -> fail(server, failure, millis));
            case 4, 5 -> begin("a server is out of reach", () -> cutOff(server, millis));
            case 6, 7, 8 -> begin("a switchover", takeovers::inOrder);
            case 9, 10, 11 -> begin("a failover", () -> takeovers.afterFailure(failure, false));
            case 12 -> begin("a chain", () -> takeovers.chain(server));
            case 13 -> begin("the node stands still", () -> freezeNode(millis));
            case 14 -> begin("a reload", operations::reload);
            case 15 -> begin("another node leads", () -> operations.loseLeadership(millis));
            case 16 -> begin("a host is skipped", () -> operations.skip(server, millis));
            case 17 -> begin("the source of hosts fails", () -> operations.silenceSource(millis));
            case 18 -> begin("a host is not listed", () -> operations.leaveOut(server, 2 * millis));
            case 19 -> begin("a server is renamed", () -> operations.move(server));
            case 20 -> begin("no job asks", () -> operations.askNothing(millis));
            case 21, 22 -> begin("an old primary returns", () -> takeovers.afterFailure(failure, true));
            case 23, 24 -> begin("a server is detached", () -> takeovers.detach(server, millis));
            case 25, 26 -> begin("a server is copied", () -> takeovers.copy(server, millis));
            default -> throw new IllegalStateException();
        }
    }

    private void begin(String trouble, Runnable what) {
        world.trouble = trouble;
        what.run();
    }

    /** What no job may notice while all is well. */
    void happenHarmlessly() {
        Database server = world.servers.get(plans.chance(world.servers.size()));
        switch (plans.chance(4)) {
            case 0, 1 -> operations.reload();
            case 2 -> {
                if (server != world.primary && world.servers.size() > 2) {
                    operations.leaveOut(server, 1_000);
                }
            }
            case 3 -> operations.silenceSource(1_000);
            default -> throw new IllegalStateException();
        }
    }

    private void stall(Database server, int millis) {
        world.tell(server + " applies nothing for " + millis + " ms");
        server.stalledUntilNanos = world.turns.nowNanos() + millis * World.MILLI;
    }

    private void slowDown(Database server, int millis) {
        world.tell(server + " applies slowly for " + millis + " ms");
        server.speed = 1;
        plans.later(millis, () -> server.speed = Database.FULL_SPEED);
    }

    private void fail(Database server, Health how, int millis) {
        if (server.isRunning()) {
            world.fail(server, how);
            plans.later(millis, () -> world.recover(server));
        }
    }

    private void cutOff(Database server, int millis) {
        world.tell("the node cannot reach " + server + " for " + millis + " ms");
        server.isCutOff = true;
        plans.later(millis, () -> server.isCutOff = false);
    }

    private void freezeNode(int millis) {
        world.tell("the machine of the node stands still for " + millis + " ms");
        world.turns.freezeNode(millis * World.MILLI);
    }

    /** All is well from now on. */
    void end() {
        plans.forget();
        world.tell("all is put in order");
        world.isCalm = true;
        world.turns.freezeNode(0);
        for (Database server : world.servers) {
            world.recover(server);
            server.isCutOff = false;
            server.speed = Database.FULL_SPEED;
            server.stalledUntilNanos = 0;
            server.isDetached = false;
        }
        takeovers.end();
        operations.end();
    }
}
