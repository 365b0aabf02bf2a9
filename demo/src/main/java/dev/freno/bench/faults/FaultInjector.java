package dev.freno.bench.faults;

import dev.freno.bench.GroupNode;
import dev.freno.bench.NodeGroup;
import dev.freno.bench.NodeGroup.ProxyLink;
import dev.freno.bench.faults.FaultPlan.Fault;
import dev.freno.lab.LabCluster;
import dev.freno.lab.LabException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Injects planned faults into the freno nodes, their network and the databases, and repairs the faults. A fault that
 * conflicts with an active fault is moved to another node, or skipped. Not thread-safe.
 */
final class FaultInjector {
    private static final int SHAKY_REPLICA = 1;

    private final NodeGroup group;
    private final LabCluster lab;
    private final CallJournal journal;
    private boolean hasDatabaseFault;
    private long storeBadFromNanos;
    private List<StallPeriod> stallPeriods = new ArrayList<>();

    /**
     * A period in which a stalled or frozen replica applied no transactions. It starts at the first write on the
     * primary that the replica missed.
     */
    record StallPeriod(long fromNanos, long untilNanos) {
        /**
         * Returns true if freno wrongly allowed this check: the check was made during this stall of the replica, after
         * the lag had certainly exceeded the threshold.
         */
        boolean forbids(Call call) {
            return call.action() == Action.CHECK_SHAKY
                    && call.outcome() == Call.Outcome.ALLOWED
                    && call.startNanos() > fromNanos + FaultSuite.THRESHOLD.toNanos()
                    && call.endNanos() < untilNanos;
        }
    }

    FaultInjector(NodeGroup group, LabCluster lab, CallJournal journal) {
        this.group = group;
        this.lab = lab;
        this.journal = journal;
    }

    /** Injects a fault, and returns a description that names the fault and the affected node, if any. */
    String inject(Fault fault) {
        return fault.kind().isOfStore() ? injectDatabaseFault(fault) : injectNodeFault(fault);
    }

    private String injectDatabaseFault(Fault fault) {
        // Inject one database fault at a time: a frozen server executes no statement, and a failover needs all
        // replicas.
        if (hasDatabaseFault) {
            return fault.kind() + " (left out: the store is hurt)";
        }
        hasDatabaseFault = true;
        switch (fault.kind()) {
            case FREEZE_STORE -> {
                lab.freeze(SHAKY_REPLICA);
                storeBadFromNanos = lab.heartbeat().awaitNext();
            }
            case STALL_STORE -> {
                lab.stallReplica(SHAKY_REPLICA);
                storeBadFromNanos = lab.heartbeat().awaitNext();
            }
            case FAIL_OVER_STORE -> {
                lab.killPrimary();
                lab.promote(FaultSuite.HEALTHY_REPLICA);
            }
            default -> {
                // In a switchover, the old primary stays alive and no transaction is lost.
                lab.promote(FaultSuite.HEALTHY_REPLICA);
                lab.demotePrimary();
            }
        }
        return fault.kind().toString();
    }

    private String injectNodeFault(Fault fault) {
        List<GroupNode> running = group.nodes().stream()
                .filter(node -> node.isWanted() && !node.isFrozen())
                .toList();
        if (running.isEmpty()) {
            return fault.kind() + " (left out: no node runs)";
        }
        GroupNode leader = group.leader().filter(running::contains).orElse(running.getFirst());
        List<GroupNode> followers =
                running.stream().filter(node -> node != leader).toList();
        GroupNode victim =
                fault.leader() || followers.isEmpty() ? leader : followers.get(fault.pick() % followers.size());
        int number = victim.number();
        List<ProxyLink> wires = group.wires(number);
        // For the faults that break a single network link, pick one peer of the affected node. Both can still reach the
        // third node.
        int other = 1 + (number + fault.pick() % 2) % group.nodes().size();
        List<ProxyLink> link = wires.stream()
                .filter(wire -> wire.from() == other || wire.to() == other)
                .toList();
        Duration delay = Duration.ofMillis(fault.pick() % 300);
        switch (fault.kind()) {
            case FREEZE -> victim.freeze();
            case KILL -> victim.kill();
            case RESTART -> victim.end("TERM");
            // Killing all nodes at once simulates a power failure.
            case KILL_ALL -> group.nodes().forEach(GroupNode::kill);
            case ISOLATE -> wires.forEach(wire -> wire.proxy().cut());
            case UNPLUG -> wires.forEach(wire -> wire.proxy().hang());
            case MUTE -> wires.forEach(wire -> wire.of(number).drop());
            case DEAFEN -> wires.forEach(wire -> wire.towards(number).drop());
            case CUT_LINK -> link.forEach(wire -> wire.proxy().cut());
            case HANG_LINK -> link.forEach(wire -> wire.proxy().hang());
            case SLOW ->
                wires.forEach(wire -> {
                    wire.of(number).delay(delay);
                    wire.towards(number).delay(delay);
                });
            case RESET -> wires.forEach(wire -> wire.proxy().reset());
            case FREEZE_STORE, STALL_STORE, FAIL_OVER_STORE, SWITCH_OVER_STORE ->
                throw new IllegalArgumentException("hits no node: " + fault);
        }
        return fault.kind() + " " + victim.name();
    }

    /** Repairs all injected faults as far as possible. Stopped nodes are restarted, but may not be ready on return. */
    void healAll() {
        group.healNetwork();
        group.nodes().forEach(node -> journal.attempt("thaw " + node.name(), node::thaw));
        journal.attempt("heal the store", this::healStore);
        for (GroupNode node : group.nodes()) {
            if (!node.isWanted()) {
                try {
                    node.awaitEnd();
                } catch (LabException e) {
                    journal.recordViolation(node.name() + " does not end when it is told to", List.of(node.log()));
                }
            }
            journal.attempt("start " + node.name(), node::begin);
        }
    }

    /**
     * Repairs the databases after an injected fault. If the repair throws, they stay marked as faulty, so that the next
     * call tries again.
     */
    private void healStore() {
        if (storeBadFromNanos != 0) {
            stallPeriods.add(new StallPeriod(storeBadFromNanos, System.nanoTime()));
            storeBadFromNanos = 0;
        }
        if (hasDatabaseFault) {
            lab.healAll();
            hasDatabaseFault = false;
        }
    }

    /** Returns and clears the recorded periods in which the replica was stalled or frozen. */
    List<StallPeriod> takeStallPeriods() {
        List<StallPeriod> taken = stallPeriods;
        stallPeriods = new ArrayList<>();
        return taken;
    }
}
