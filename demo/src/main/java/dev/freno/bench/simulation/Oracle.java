package dev.freno.bench.simulation;

import dev.freno.core.check.Verdict;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Compares the answers of the node with the truth. A job may write only while no replica that counts has lacked
 * something for longer than the threshold, and it may write within {@link #HEALED_NANOS} once all is well.
 */
final class Oracle {
    static final long HEALED_NANOS = 5_000_000_000L;
    private static final double NANOS = 1e9;
    private static final long NEVER = Long.MAX_VALUE;

    /** Less than the smallest threshold by far. */
    private static final long SMALL_NANOS = 50_000_000;

    /** Between a source's answer and the store. */
    private static final long NEWS_NANOS = 300_000_000;

    /** Within this time a server that is back has been asked whom it follows. */
    private static final long LOOK_NANOS = 2_000_000_000;

    private final World world;
    private final HostDiscovery names;
    private final SimulatedNode node;
    private final double strictness;
    /** Whether all has been well for long enough. */
    private boolean isWell;

    private int permissions;

    private @Nullable String wrong;
    /** How often a job was refused because a replica was behind, and really was. */
    private int refusals;

    private final NeedlessRefusals needless = new NeedlessRefusals();
    /** Since when jobs are refused although all is well; {@link #NEVER} if they are not. */
    private long needlessNanos = NEVER;

    /** When the last primary took over of which the node could learn. */
    private long heardNanos;

    /** When nobody could tell it of the present one at last. */
    private long unheardNanos;

    /** @param strictness the share of the threshold that is demanded */
    Oracle(World world, HostDiscovery names, SimulatedNode node, double strictness) {
        this.strictness = strictness;
        this.world = world;
        this.names = names;
        this.node = node;
    }

    /** What was answered wrongly; null for nothing. */
    @Nullable String wrong() {
        return wrong;
    }

    int refusals() {
        return refusals;
    }

    /** For how long jobs were refused although all was well. */
    NeedlessRefusals needless() {
        return needless;
    }

    /** A job asks, as they do all the time. */
    void ask() {
        Verdict verdict = node.isAsked && !world.turns.isNodeFrozen() ? node.check() : null;
        boolean isNeedless = verdict != null && !verdict.allows() && isHealthy();
        long now = world.turns.nowNanos();
        if (isNeedless) {
            needlessNanos = Math.min(needlessNanos, now);
        } else if (needlessNanos != NEVER) {
            needless.add(world.trouble, now - needlessNanos);
            needlessNanos = NEVER;
        }
    }

    /** Whether each server can be asked, and replicates from the primary with hardly any lag. */
    private boolean isHealthy() {
        return !world.primary.isReadOnly
                && world.servers.stream()
                        .allMatch(server -> server.isReachable()
                                && (server == world.primary || server.source != null)
                                && world.lagNanos(server) < SMALL_NANOS);
    }

    /** All has been well for long enough: from now on jobs may write at each moment. */
    void expectPermission() {
        isWell = true;
        permissions = 0;
    }

    /** All is no longer well. */
    void expectTrouble() {
        isWell = false;
        if (permissions == 0) {
            fail("a job has waited for a second, although all is well");
        }
    }

    /** Asks whether a job may write if it may not. */
    void look() {
        boolean mayKnow = mayKnowPrimary();
        if (wrong != null || !node.isAsked || world.turns.isNodeFrozen()) {
            return;
        }
        if (isWell) {
            demandPermission();
        }
        world.servers.stream()
                .filter(server -> !counts(server))
                .forEach(server -> server.leftOutNanos = world.turns.nowNanos());
        double threshold = strictness * node.threshold();
        Database worst = null;
        double lag = threshold;
        for (Database server : world.servers) {
            double its = world.lagNanos(server) / NANOS;
            if (its > lag && counts(server) && !mayStillLead(server)) {
                worst = server;
                lag = its;
            }
        }
        if (worst == null || !mayKnow || isOldPrimaryChosen()) {
            return;
        }
        Verdict verdict = node.checkAgain();
        refusals += verdict == null || verdict.allows() ? 0 : 1;
        // What a replica says of its own lag is no age: it counts for as long as a reading is fresh.
        double proven = node.believesReplicas() ? threshold + node.joinNanos() / NANOS : threshold;
        if (verdict != null && verdict.allows() && lag > proven) {
            fail(String.format(
                    Locale.ROOT,
                    "a job may write, although %s has lacked a write for %.3f s, and the threshold is %.3f s",
                    worst,
                    lag,
                    threshold));
        }
    }

    /**
     * Whether anybody has told the node of the primary: itself, or one that follows it, which is asked whom it follows now
     * and then. A server can take over and fail before that.
     */
    private boolean mayKnowPrimary() {
        long now = world.turns.nowNanos();
        boolean tellsItself = isAsked(world.primary);
        boolean isHeard = tellsItself
                || world.servers.stream().anyMatch(server -> server.source == world.primary && isAsked(server));
        unheardNanos = isHeard ? unheardNanos : now;
        if (now - Math.max(unheardNanos, world.promotedNanos) > LOOK_NANOS) {
            heardNanos = world.promotedNanos;
        }
        return tellsItself || heardNanos == world.promotedNanos;
    }

    private boolean isAsked(Database server) {
        Long known = names.knownSinceNanos(server);
        return !world.turns.isNodeFrozen()
                && server.isReachable()
                && known != null
                && world.turns.nowNanos() - known > NEWS_NANOS
                && !node.isSkipped(names.address(server));
    }

    private boolean counts(Database server) {
        Long known = names.knownSinceNanos(server);
        return known != null
                && world.turns.nowNanos() - known > node.joinNanos() + NEWS_NANOS
                && !node.isSkipped(names.address(server));
    }

    /**
     * Nobody can know that a server leads no more which has been silent since, before the new primary is asked, or while
     * one followed it at last that did not count or is the new primary: a store can have several primaries.
     */
    private boolean mayStillLead(Database server) {
        long lookedNanos = world.turns.nowNanos() - LOOK_NANOS;
        return server.reachedNanos > lookedNanos
                && (world.promotedNanos > lookedNanos
                        || world.isAmbiguous // the new primary may have named it until a moment ago
                        || world.primary.follows != null
                        || world.servers.stream().anyMatch(other -> other.leftOutNanos > lookedNanos));
    }

    /** Whether an operator has the node leave out the primary, so that another one which may lead takes its place. */
    private boolean isOldPrimaryChosen() {
        return node.isSkipped(names.address(world.primary))
                && world.servers.stream()
                        .anyMatch(server -> server != world.primary
                                && (server.follows == null
                                        || !server.isReadOnly
                                        || server.ledNanos > world.turns.nowNanos() - LOOK_NANOS
                                        || mayStillLead(server)));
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
        world.tell("WRONG: " + what);
        node.knowledge().forEach(world::tell);
        for (Database server : world.servers) {
            world.tell(server + " is " + server.health + ", follows " + server.follows + ", connected to "
                    + server.source + ", has " + server.numbers.gtids());
        }
        world.turns.end();
    }
}
