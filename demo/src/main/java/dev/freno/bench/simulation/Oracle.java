package dev.freno.bench.simulation;

import dev.freno.core.check.Verdict;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Compares freno's answers to checks with the true replication lag, before each step of the simulation.
 *
 * <ul>
 *   <li>HTTP 200 is wrong if a listed server that is not skipped has lacked a transaction of the primary for longer
 *       than the threshold. The exceptions cover changes that freno cannot have observed yet:
 *       {@link #updateKnowledgeOfPrimary}, {@link #mayPassForPrimary} and {@link #hasOperatorChosenAnotherPrimary}.
 *   <li>A refusal is wrong if everything was repaired at least {@link #RECOVERY_NANOS} ago.
 * </ul>
 */
final class Oracle {
    static final long RECOVERY_NANOS = 5_000_000_000L;

    private static final double NANOS = 1e9;
    private static final long NEVER = Long.MAX_VALUE;

    /** A replication lag that is far below the smallest simulated threshold, so that the replica counts as healthy. */
    private static final long NEGLIGIBLE_LAG_NANOS = 50_000_000;

    /** The time that freno is allowed for passing a new list of hosts from host discovery to the store. */
    private static final long DISCOVERY_NANOS = 300_000_000;

    /** The time that freno is allowed for reading the replication status of a reachable server again. */
    private static final long STATUS_PROBE_NANOS = 2_000_000_000;

    private final World world;
    private final HostDiscovery discovery;
    private final SimulatedNode node;
    private final double strictness;
    private final NeedlessRefusals needless = new NeedlessRefusals();

    private boolean demandsPermission;
    /** How many checks freno has allowed in the current healthy period, in which every check must be allowed. */
    private int permissions;

    private @Nullable String wrong;
    private int refusals;

    /** Since when checks have been refused although all servers are healthy; {@link #NEVER} if they are not. */
    private long needlessSinceNanos = NEVER;

    /** The instant of the latest promotion that freno has had time to notice. */
    private long noticedPromotionNanos;

    /** The last instant at which freno could probe neither the primary nor any of the primary's direct replicas. */
    private long primaryHiddenNanos;

    /** @param strictness the share of the threshold above which a lag must cause a refusal */
    Oracle(World world, HostDiscovery discovery, SimulatedNode node, double strictness) {
        this.world = world;
        this.discovery = discovery;
        this.node = node;
        this.strictness = strictness;
    }

    /** Returns a description of freno's first wrong answer; null if there was none. */
    @Nullable String wrong() {
        return wrong;
    }

    /** Returns how often freno correctly refused a check because of replication lag. */
    int refusals() {
        return refusals;
    }

    NeedlessRefusals needless() {
        return needless;
    }

    /**
     * Sends the check of an ordinary job, which keeps the store from becoming dormant. Also measures for how long
     * checks are refused although all servers are healthy.
     */
    void sendCheck() {
        Verdict verdict = node.receivesChecks && !world.scheduler.isNodeFrozen() ? node.check() : null;
        boolean isNeedless = verdict != null && !verdict.allows() && isHealthy();
        long now = world.scheduler.nowNanos();
        if (isNeedless) {
            needlessSinceNanos = Math.min(needlessSinceNanos, now);
        } else if (needlessSinceNanos != NEVER) {
            needless.add(world.lastIncident, now - needlessSinceNanos);
            needlessSinceNanos = NEVER;
        }
    }

    /**
     * Returns whether the primary is writable, each server is reachable, and each replica is connected and has hardly
     * any lag.
     */
    private boolean isHealthy() {
        return !world.primary.isReadOnly
                && world.servers.stream()
                        .filter(server -> server != world.underMaintenance)
                        .allMatch(server -> server.isReachable()
                                && (server == world.primary || server.source != null)
                                && world.lagNanos(server) < NEGLIGIBLE_LAG_NANOS);
    }

    void startDemandingPermission() {
        demandsPermission = true;
        permissions = 0;
    }

    void stopDemandingPermission() {
        demandsPermission = false;
        if (permissions == 0) {
            fail("a job has waited for a second, although all is well");
        }
    }

    /**
     * Sends a check if the true state of the servers allows only one answer at this instant, and ends the simulation
     * run if freno gives the other answer.
     */
    void verify() {
        boolean mayKnowPrimary = updateKnowledgeOfPrimary();
        if (wrong != null || !node.receivesChecks || world.scheduler.isNodeFrozen()) {
            return;
        }
        if (demandsPermission) {
            demandPermission();
        }
        for (Database server : world.servers) {
            if (!counts(server)) {
                server.leftOutNanos = world.scheduler.nowNanos();
            }
        }
        Database worst = null;
        double worstLag = strictness * SimulatedNode.Settings.SMALLEST_THRESHOLD;
        for (Database server : world.servers) {
            double lag = world.lagNanos(server) / NANOS;
            if (lag > worstLag && counts(server) && !mayPassForPrimary(server)) {
                worst = server;
                worstLag = lag;
            }
        }
        if (worst != null && mayKnowPrimary) {
            demandRefusalAboveThreshold(worst, worstLag);
        }
    }

    private void demandRefusalAboveThreshold(Database server, double lag) {
        double threshold = strictness * node.threshold();
        if (lag <= threshold || hasOperatorChosenAnotherPrimary()) {
            return;
        }
        Verdict verdict = node.checkUnlessStillRefused();
        if (verdict == null) {
            return;
        }
        if (!verdict.allows()) {
            refusals++;
            return;
        }
        // freno cannot extrapolate Seconds_Behind_Source, and uses such a reading until it expires. So tolerate that
        // much extra lag while freno relies on that value.
        if (lag > threshold + node.freshnessNanos() / NANOS || !node.usesLagReportedByReplicas()) {
            fail(String.format(
                    Locale.ROOT,
                    "a job may write, although %s has lacked a write for %.3f s, and the threshold is %.3f s",
                    server,
                    lag,
                    threshold));
        }
    }

    /**
     * Returns whether freno can have identified the current primary: freno probes the primary itself, or has had time
     * to read the replication status of one of the primary's replicas. A server can be promoted and then fail before
     * either happens.
     */
    private boolean updateKnowledgeOfPrimary() {
        long now = world.scheduler.nowNanos();
        if (noticedPromotionNanos == world.promotedNanos) {
            return true;
        }
        boolean isPrimaryProbed = isProbed(world.primary);
        if (!isPrimaryProbed && !isReplicaOfPrimaryProbed()) {
            primaryHiddenNanos = now;
        }
        if (now - Math.max(primaryHiddenNanos, world.promotedNanos) > STATUS_PROBE_NANOS) {
            noticedPromotionNanos = world.promotedNanos;
        }
        return isPrimaryProbed || noticedPromotionNanos == world.promotedNanos;
    }

    private boolean isReplicaOfPrimaryProbed() {
        for (Database server : world.servers) {
            if (server.source == world.primary && isProbed(server)) {
                return true;
            }
        }
        return false;
    }

    private boolean isProbed(Database server) {
        return !world.scheduler.isNodeFrozen() && server.isReachable() && isInStoreFor(server, DISCOVERY_NANOS);
    }

    /**
     * Returns whether the server's lag must affect checks. A newly listed host is exempt until freno has had time for a
     * first reading.
     */
    private boolean counts(Database server) {
        return isInStoreFor(server, node.freshnessNanos() + DISCOVERY_NANOS);
    }

    private boolean isInStoreFor(Database server, long nanos) {
        return world.scheduler.nowNanos() - discovery.knownSinceNanos(server) > nanos && !isSkipped(server);
    }

    private boolean isSkipped(Database server) {
        return node.hasSkippedHosts() && node.isSkipped(discovery.knownAddress(server));
    }

    /**
     * Returns whether freno may still mistake a server for a primary, so that the server's lag is excused. That is so
     * for two seconds after a promotion. It is also so for a server that has been reachable for less than two seconds
     * since the promotion, if freno may last have seen a replica of that server: the new primary, or a host that was
     * skipped or unlisted.
     */
    private boolean mayPassForPrimary(Database server) {
        long lastProbedNanos = world.scheduler.nowNanos() - STATUS_PROBE_NANOS;
        return server.reachedNanos > lastProbedNanos
                && (world.promotedNanos > lastProbedNanos
                        || world.hasDisguises // the new primary may only just have lost its replication channel
                        || world.primary.sourceAddress != null
                        || world.servers.stream().anyMatch(other -> other.leftOutNanos > lastProbedNanos));
    }

    /**
     * Returns whether an operator has skipped the true primary while another server looks like a primary. freno then
     * measures lag against that other server.
     */
    private boolean hasOperatorChosenAnotherPrimary() {
        return isSkipped(world.primary)
                && world.servers.stream()
                        .anyMatch(server -> server != world.primary
                                && (server.sourceAddress == null
                                        || !server.isReadOnly
                                        || server.demotedNanos > world.scheduler.nowNanos() - STATUS_PROBE_NANOS
                                        || mayPassForPrimary(server)));
    }

    private void demandPermission() {
        Verdict verdict = node.check();
        if (verdict != null && verdict.allows()) {
            permissions++;
        } else if (verdict != null) {
            fail("a job may not write, although all is well: " + verdict);
        }
    }

    private void fail(String what) {
        wrong = what;
        world.log("WRONG: " + what);
        node.describeHosts().forEach(world::log);
        for (Database server : world.servers) {
            world.log(server + " is " + server.health + (server.isReadOnly ? ", read-only" : ", writable")
                    + ", has the source " + server.sourceAddress + ", is connected to " + server.source
                    + ", and has executed " + server.ranges.gtidBinlogState());
        }
        world.scheduler.end();
    }
}
