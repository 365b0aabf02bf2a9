package dev.freno.server.stores.topology;

import dev.freno.core.store.InstanceKey;
import dev.freno.server.stores.topology.FailoverDetector.Claim;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Finds the servers whose primary is ambiguous, as in a split brain. freno refuses checks instead of measuring the lag
 * of these servers against a guessed primary.
 */
final class ConflictFinder {
    private final StoreFacts store;
    private final Roles roles;
    private final Map<InstanceKey, Conflict> conflicts = new HashMap<>();

    private ConflictFinder(StoreFacts store, Roles roles) {
        this.store = store;
        this.roles = roles;
    }

    /**
     * Returns, for each server whose primary is ambiguous, the two servers that may be its primary.
     *
     * @param writableRelays the relays that accept writes, and on which freno has seen writes
     */
    static Map<InstanceKey, Conflict> find(
            StoreFacts store, Roles roles, Map<InstanceKey, Claim> claims, Set<InstanceKey> writableRelays) {
        ConflictFinder finder = new ConflictFinder(store, roles);
        // Process the servers in address order, so that a lasting conflict always produces the same message.
        new TreeMap<>(claims).forEach(finder::addCompetingWriters);
        if (store.configuredPrimary() == null) {
            for (ServerFacts server : new TreeMap<>(store.servers()).values()) {
                finder.addUnconfirmedPromotion(server, writableRelays.contains(server.address()));
            }
        }
        return Map.copyOf(finder.conflicts);
    }

    private void addCompetingWriters(InstanceKey address, Claim claim) {
        ServerFacts claimant = store.server(address);
        if (claimant == null) {
            return;
        }
        for (InstanceKey rivalAddress : new TreeSet<>(claim.rivals())) {
            ServerFacts rival = store.server(rivalAddress);
            if (rival != null) {
                Conflict conflict = splitBrain(claimant, rival);
                addTree(claimant, conflict);
                addTree(rival, conflict);
            }
        }
        for (InstanceKey replacedAddress : new TreeSet<>(claim.replaced())) {
            ServerFacts replaced = store.server(replacedAddress);
            if (replaced != null && mayStillBePrimary(replaced, claimant)) {
                // The replicas of the promoted server get all writes whichever of the two servers is the true primary,
                // so their lag is measured as usual.
                Conflict conflict = splitBrain(claimant, replaced);
                store.servers().values().stream()
                        .filter(server -> isInTree(server, replaced) && !isInTree(server, claimant))
                        .forEach(server -> conflicts.putIfAbsent(server.address(), conflict));
            }
        }
    }

    /**
     * Returns whether a primary that seems to have been replaced in a failover still looks like a working primary, and
     * nothing proves the failover.
     */
    private boolean mayStillBePrimary(ServerFacts replaced, ServerFacts claimant) {
        boolean isProven = store.isConfiguredPrimary(claimant)
                || store.isSkipped(replaced)
                || (!store.isBelow(claimant, replaced) && claimant.history().wroteAfterFailureOf(replaced.history()));
        return replaced.acceptsWrites()
                && replaced.sources().isEmpty()
                && !isProven
                && (replaced.hasUnexplainedTransactions()
                        || !store.directReplicasOf(replaced).isEmpty());
    }

    private Conflict splitBrain(ServerFacts claimant, ServerFacts other) {
        String evidence = other.address() + " accepts writes, but lacks transactions that were written on "
                + claimant.address()
                + (store.isBelow(claimant, other) && !claimant.isReceiving() ? ", whose replication has stopped" : "");
        return new Conflict(Situation.SPLIT_BRAIN, claimant.address(), other.address(), evidence);
    }

    /**
     * Records a conflict for a server that acts as a primary but still has a replication channel to a source that is
     * down or read-only, if nothing proves that the server was promoted.
     */
    private void addUnconfirmedPromotion(ServerFacts server, boolean isWritableRelay) {
        if (!server.usesClassicReplication()
                || !server.acceptsWrites()
                || server.sources().isEmpty()
                || roles.isPurePrimary(server.address())
                || store.isSkipped(server)
                || !new AbandonedChannels(store).haveNoActiveSource(server)) {
            return;
        }
        InstanceKey source = server.sources().getFirst().address();
        boolean actsAsPrimary = server.isReceiving()
                ? isWritableRelay && store.isConnected(source)
                : server.hasUnexplainedTransactions()
                        || !store.directReplicasOf(server).isEmpty();
        if (actsAsPrimary) {
            String evidence = server.address() + " accepts writes, but still has a replication channel to " + source
                    + (store.isConnected(source) ? ", which is read-only" : ", which does not answer");
            addTree(server, new Conflict(Situation.UNCONFIRMED_PROMOTION, server.address(), source, evidence));
        }
    }

    private void addTree(ServerFacts top, Conflict conflict) {
        store.servers().values().stream()
                .filter(server -> isInTree(server, top))
                .forEach(server -> conflicts.putIfAbsent(server.address(), conflict));
    }

    private boolean isInTree(ServerFacts server, ServerFacts top) {
        return server.address().equals(top.address()) || store.isBelow(server, top);
    }
}
