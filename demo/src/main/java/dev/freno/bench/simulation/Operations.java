package dev.freno.bench.simulation;

import dev.freno.core.rules.Expiry;
import dev.freno.core.rules.RuleCommand;
import dev.freno.core.rules.RuleOrigin;
import dev.freno.core.store.InstanceKey;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** What people and programs do to the node, and to what names its hosts. */
final class Operations {
    private final World world;
    private final FollowUps plans;
    private final HostDiscovery names;
    private final SimulatedNode node;
    private final Set<String> skipped = new LinkedHashSet<>();
    private int addresses;

    Operations(World world, FollowUps plans, HostDiscovery names, SimulatedNode node) {
        this.world = world;
        this.plans = plans;
        this.names = names;
        this.node = node;
    }

    void reload() {
        double threshold = SimulatedNode.Settings.threshold(world.random);
        world.tell("a reload with a threshold of " + threshold + " s");
        node.reload(threshold);
    }

    void loseLeadership(int millis) {
        world.tell("the node does not lead for " + millis + " ms");
        node.lead(false);
        plans.later(millis, () -> node.lead(true));
    }

    void skip(Database server, int millis) {
        world.tell("an operator skips " + server + " for " + millis + " ms");
        String host = server.address.toString();
        skipped.add(host);
        node.apply(new RuleCommand.SkipHost(host, Expiry.NEVER, now()));
        plans.later(millis, () -> recover(host));
    }

    private void recover(String host) {
        skipped.remove(host);
        node.apply(new RuleCommand.RecoverHost(host, now()));
    }

    private RuleOrigin now() {
        return RuleOrigin.at(world.turns.nowNanos() / World.MILLI);
    }

    void silenceSource(int millis) {
        boolean isLate = plans.chance(2) == 0;
        world.tell("the proxy answers " + (isLate ? "late" : "with an error") + " for " + millis + " ms");
        names.answer(isLate, isLate ? plans.chance(4_000) * World.MILLI : 0);
        plans.later(millis, () -> names.answer(true, 0));
    }

    void leaveOut(Database server, int millis) {
        boolean onPurpose = plans.chance(3) == 0;
        world.tell("the proxy " + (onPurpose ? "takes out " : "does not name ") + server + " for " + millis + " ms");
        names.leaveOut(server, onPurpose);
        plans.later(millis, () -> names.name(server));
    }

    /** The server has another address from now on, and its replicas are pointed to it. */
    void move(Database server) {
        InstanceKey former = server.address;
        addresses++;
        server.move(server.name + "-" + addresses, 100 + addresses);
        server.starts++;
        world.tell(server + " is at " + server.address + " from now on");
        world.addresses.remove(former);
        names.forget(former);
        world.addresses.put(server.address, server);
        for (Database other : world.servers) {
            if (former.equals(other.follows)) {
                other.disconnect();
                other.follows = server.address;
            }
        }
    }

    void askNothing(int millis) {
        world.tell("no job asks for " + millis + " ms");
        node.isAsked = false;
        plans.later(millis, () -> node.isAsked = true);
    }

    void end() {
        List.copyOf(skipped).forEach(this::recover);
        world.servers.forEach(names::name);
        names.answer(true, 0);
        node.isAsked = true;
        node.lead(true);
    }
}
