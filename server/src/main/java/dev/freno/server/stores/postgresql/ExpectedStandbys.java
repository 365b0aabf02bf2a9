package dev.freno.server.stores.postgresql;

import dev.freno.core.store.InstanceKey;
import dev.freno.server.sources.KnownStandbys;
import dev.freno.server.sources.KnownStandbys.LastConnection;
import dev.freno.server.sources.StandbyNames;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The standbys that freno expects in {@code pg_stat_replication}: all that it has seen there, except the one that has
 * been promoted since. Not thread-safe.
 */
final class ExpectedStandbys {
    /** When each standby was last seen connected to the primary, or was restored after a restart of freno. */
    private final Map<InstanceKey, Long> connectedNanos = new HashMap<>();

    private final Set<String> usedSlots = new HashSet<>();

    /** The primary's system identifier and timeline. After a promotion, it changes once the promoted standby is known. */
    private String systemIdAndTimeline = "";

    /** The standbys of which one is the new primary, because none has reconnected since the promotion; else null. */
    private @Nullable Set<InstanceKey> promotionCandidates;

    private @Nullable KnownStandbys ofPreviousCluster;

    /**
     * The evidence that a primary was a standby before the promotion.
     *
     * @param probableName the standby name that follows from the settings of that server
     */
    record FormerStandby(InstanceKey probableName, FormerRole role) {}

    /** The role of a primary before the current timeline began. */
    enum FormerRole {
        /** The server shows no trace of streaming replication, as after a point-in-time recovery. */
        NO_STANDBY,
        /** The server may have been a standby, but only under the name in the settings. */
        NAMED_STANDBY,
        /** A standby whose settings do not show under which name the former primary has listed it. */
        UNNAMED_STANDBY
    }

    /** Returns whether freno expects several standbys of this name. */
    boolean isNameShared(InstanceKey name) {
        return connectedNanos.containsKey(StandbyNames.numbered(name, 2));
    }

    /** Returns how many standbys of this name freno expects. */
    long count(InstanceKey name) {
        return connectedNanos.keySet().stream()
                .filter(each -> StandbyNames.sharedNameOf(each).equals(name))
                .count();
    }

    /** Expects one more standby of this name. */
    void addNamesake(InstanceKey name, long nowNanos) {
        connectedNanos.put(StandbyNames.numbered(name, count(name) + 1), nowNanos);
    }

    /** Expects one standby of this name less. */
    void removeOne(InstanceKey name) {
        connectedNanos.remove(StandbyNames.numbered(name, Math.max(1, count(name))));
    }

    void inheritStateFrom(ExpectedStandbys before) {
        connectedNanos.putAll(before.connectedNanos);
        usedSlots.addAll(before.usedSlots);
        systemIdAndTimeline = before.systemIdAndTimeline;
        promotionCandidates = before.promotionCandidates == null ? null : new HashSet<>(before.promotionCandidates);
    }

    /** Adopts the standbys that host discovery has saved: some may be from before a restart, others forgotten. */
    void adopt(KnownStandbys saved, String primaryTimeline, long nowNanos) {
        String systemId = primaryTimeline.substring(0, primaryTimeline.indexOf('/') + 1);
        KnownStandbys known = saved.switchToCluster(systemId);
        ofPreviousCluster = known.ofPreviousCluster();
        systemIdAndTimeline = known.systemIdAndTimeline();
        if (promotionCandidates != null && !known.names().containsAll(promotionCandidates)) {
            // The operator may have forgotten the promoted standby, so the remaining ones are really missing.
            finishPromotion(primaryTimeline);
        }
        connectedNanos.keySet().retainAll(known.names());
        known.names().forEach(name -> connectedNanos.putIfAbsent(name, nowNanos));
        usedSlots.clear();
        usedSlots.addAll(known.usedSlots());
    }

    KnownStandbys toKnownStandbys(
            Map<String, String> subscriptions,
            Map<String, String> exclusions,
            Set<InstanceKey> running,
            Map<InstanceKey, LastConnection> lastConnections) {
        return new KnownStandbys(
                systemIdAndTimeline,
                connectedNanos.keySet(),
                usedSlots,
                ofPreviousCluster,
                subscriptions,
                exclusions,
                running,
                lastConnections);
    }

    /**
     * Returns whether the primary is on a later timeline, so that {@link #recordPromotion} must be called. A server on an
     * earlier timeline is a former primary that has returned, and not one of the expected standbys.
     */
    boolean isNewTimeline(String primaryTimeline) {
        return promotionCandidates == null && primaryTimeline.compareTo(systemIdAndTimeline) > 0;
    }

    /**
     * Stops expecting the standby that has become the primary. Its name cannot always be derived from its settings: an
     * unnamed standby is named after its own address, but freno may now reach it at a floating address. In that case,
     * the new primary is the only standby that does not reconnect.
     */
    void recordPromotion(String primaryTimeline, FormerStandby primary) {
        long last = 1;
        while (connectedNanos.containsKey(StandbyNames.numbered(primary.probableName(), last + 1))) {
            last++;
        }
        // Servers often share a cluster_name, so a matching name alone does not show that the primary was that standby.
        boolean isIdentified = primary.role() != FormerRole.NO_STANDBY
                && connectedNanos.remove(StandbyNames.numbered(primary.probableName(), last)) != null;
        if (isIdentified || primary.role() != FormerRole.UNNAMED_STANDBY) {
            finishPromotion(primaryTimeline);
        } else {
            promotionCandidates = new HashSet<>(connectedNanos.keySet());
        }
    }

    /**
     * Follows a cluster that was restored from snapshots of before a failover, so that the primary and a standby have
     * swapped roles again. A former primary that has merely returned has no such standby, and changes nothing.
     */
    void followRestoreToEarlierTimeline(String primaryTimeline, FormerStandby primary, Set<InstanceKey> connected) {
        if (connected.isEmpty() || primaryTimeline.compareTo(systemIdAndTimeline) >= 0) {
            return;
        }
        boolean hasUnexpectedStandby = !connectedNanos.keySet().containsAll(connected);
        boolean haveSwappedRoles = hasUnexpectedStandby
                && !isNameShared(primary.probableName())
                && connectedNanos.remove(primary.probableName()) != null;
        if (haveSwappedRoles || connected.containsAll(connectedNanos.keySet())) {
            // The next promotion reuses the number of the abandoned timeline.
            finishPromotion(primaryTimeline);
        }
    }

    private void finishPromotion(String primaryTimeline) {
        systemIdAndTimeline = primaryTimeline;
        promotionCandidates = null;
    }

    /** Records the standbys that are connected now, and returns when each of the others was last connected. */
    Map<InstanceKey, Long> findMissing(Set<InstanceKey> connected, String primaryTimeline, long nowNanos) {
        connected.forEach(name -> connectedNanos.put(name, nowNanos));
        Set<InstanceKey> candidates = promotionCandidates;
        if (candidates != null) {
            candidates.removeAll(connected);
            if (candidates.size() <= 1) {
                connectedNanos.keySet().removeAll(candidates);
                finishPromotion(primaryTimeline);
            }
        }
        Map<InstanceKey, Long> missing = new HashMap<>(connectedNanos);
        missing.keySet().removeAll(connected);
        return missing;
    }

    /**
     * Records the primary's physical replication slots, and returns those that freno has never seen in use. The client
     * of any other slot is either expected under its own name, or is no standby, like {@code pg_receivewal}.
     *
     * @param isInUseBySlot whether a client streams from each slot now
     */
    Set<String> findUnexplainedSlots(Map<String, Boolean> isInUseBySlot) {
        usedSlots.retainAll(isInUseBySlot.keySet());
        isInUseBySlot.forEach((slot, isInUse) -> {
            if (isInUse) {
                usedSlots.add(slot);
            }
        });
        Set<String> unexplained = new HashSet<>(isInUseBySlot.keySet());
        unexplained.removeAll(usedSlots);
        return unexplained;
    }
}
