package dev.freno.bench.simulation;

import dev.freno.bench.simulation.Database.Health;
import java.util.Comparator;
import java.util.List;

/** How another server becomes the primary, and the others follow it sooner or later. */
final class Failovers {
    private static final int ATTEMPTS = 200;

    private final World world;
    private final FollowUps plans;

    Failovers(World world, FollowUps plans) {
        this.world = world;
        this.plans = plans;
        // PostgreSQL has no such pairs.
        world.hasPair = world.dialect.type().equals("mysql") && !world.hasService && plans.chance(4) == 0;
        if (world.hasPair) {
            world.tell("db1 and db2 replicate from each other");
            world.follow(world.servers.get(0), world.servers.get(1));
        }
    }

    private List<Database> candidates(Database old) {
        return (world.hasPair ? world.servers.subList(0, 2) : world.servers)
                .stream().filter(server -> server != old && server.isRunning()).toList();
    }

    /** Another server takes over in order: it has everything before the first one writes no more. */
    void inOrder() {
        Database old = world.primary;
        List<Database> candidates = candidates(old);
        if (candidates.isEmpty() || !old.isRunning() || old.isReadOnly) {
            return;
        }
        Database next = candidates.get(plans.chance(candidates.size()));
        world.tell(old + " takes no writes any more: " + next + " is to take over");
        old.isReadOnly = true;
        await(old, next, ATTEMPTS);
    }

    private void await(Database old, Database next, int attempts) {
        plans.later(10, () -> {
            if (world.primary != old) {
                return;
            }
            if (attempts == 0 || !next.isRunning()) {
                world.tell(next + " does not take over");
                old.isReadOnly = false;
            } else if (world.lagNanos(next) > 0) {
                await(old, next, attempts - 1);
            } else {
                promote(next, false);
                plans.later(plans.chance(1_000), () -> follow(old));
            }
        });
    }

    /**
     * The primary is lost, and the replica that has most takes over. What only the old one had is lost, too.
     *
     * @param returns whether the old one takes writes when it is back, although nobody writes there
     */
    void afterFailure(Health how, boolean returns) {
        Database old = world.primary;
        if (!old.isRunning()) {
            return;
        }
        world.fail(old, how);
        plans.later(500 + plans.chance(4_000), () -> {
            Database next = candidates(old).stream()
                    .max(Comparator.comparingInt(server -> server.log.size()))
                    .orElse(null);
            if (next == null || world.primary != old) {
                world.recover(old);
                return;
            }
            // PostgreSQL has no replica that takes writes.
            boolean isForgotten =
                    returns && !world.hasPair && world.dialect.type().equals("mysql");
            promote(next, isForgotten && !world.hasService && plans.chance(2) == 0);
            plans.later(plans.chance(6_000), () -> {
                old.isReadOnly = !isForgotten;
                world.recover(old);
                plans.later(plans.chance(isForgotten ? 6_000 : 2_000), () -> follow(old));
            });
        });
    }

    /** @param namesSource whether nobody resets its replication, so that it still names the old primary */
    private void promote(Database next, boolean namesSource) {
        world.tell(next + " takes over from " + world.primary + (namesSource ? ", which it still names" : ""));
        if (next.isCopy()) {
            next.isItself(); // else two servers give one number to different writes, and nobody can tell these apart
        }
        if (namesSource) {
            next.disconnect();
            next.isDetached = true;
        } else if (!world.hasPair) {
            world.follow(next, null);
        }
        world.promote(next);
        plans.later(plans.chance(2) * plans.chance(2_000), () -> world.addresses.put(World.SERVICE, world.primary));
        for (Database other : world.servers) {
            if (other != next && other.follows != null) {
                plans.later(plans.chance(3_000), () -> follow(other));
            }
        }
    }

    /** Somebody stops the replication of a server, as tools do that rebuild a chain. */
    void detach(Database server, int millis) {
        if (server.follows == null || server == world.primary) {
            return;
        }
        world.tell(server + " is detached for " + millis + " ms");
        server.disconnect();
        server.isDetached = true;
        plans.later(millis, () -> server.isDetached = false);
    }

    /**
     * The disk of a replica is replaced by a copy of the primary's, which replicates from nobody until it is set up.
     */
    void copy(Database server, int millis) {
        Database primary = world.primary;
        if (server == primary
                || !server.isRunning()
                || world.hasPair
                || !world.dialect.type().equals("mysql")) {
            return;
        }
        world.tell(server + " is a copy of " + primary + " for " + millis + " ms");
        server.copyWhole(primary);
        world.follow(server, null);
        plans.later(millis, () -> {
            server.isItself();
            follow(server);
        });
    }

    /** A replica gets everything from another replica from now on. */
    void chain(Database server) {
        List<Database> others = world.servers.stream()
                .filter(other -> other != server && other.source == world.primary)
                .toList();
        boolean hasFollowers = world.servers.stream().anyMatch(other -> other.source == server);
        if (server == world.primary || server.follows == null || hasFollowers || others.isEmpty() || world.hasPair) {
            return;
        }
        Database source = others.get(plans.chance(others.size()));
        world.tell(server + " follows " + source + ", which follows " + world.primary);
        world.follow(server, source);
    }

    /** Has a server follow the primary, with new data if it needs them. */
    void follow(Database server) {
        Database primary = world.primary;
        if (server == primary || !server.isRunning() || !primary.isRunning()) {
            return;
        }
        server.isReadOnly = true;
        if (world.dialect.canFollow(server, primary)) {
            world.tell(server + " follows " + primary);
        } else {
            world.tell(server + " is rebuilt from " + primary);
            server.copy(primary);
        }
        world.follow(server, primary);
    }

    /** All follow the primary from now on. */
    void end() {
        Database primary = world.primary;
        world.addresses.put(World.SERVICE, primary);
        if (primary.isReadOnly || (primary.follows != null && !world.hasPair)) {
            world.follow(primary, null);
            world.promote(primary);
        }
        for (Database server : world.servers) {
            if (server.isCopy()) {
                server.isItself(); // no server follows another one that has its identity
            }
            server.isReadOnly = server != primary;
            if (server.source != primary || !world.dialect.canFollow(server, primary)) {
                follow(server);
            }
        }
        if (world.hasPair) {
            Database other = world.servers.get(world.servers.indexOf(primary) == 0 ? 1 : 0);
            if (!world.dialect.canFollow(primary, other)) {
                other.copy(primary);
            }
            world.follow(primary, other);
        }
    }
}
