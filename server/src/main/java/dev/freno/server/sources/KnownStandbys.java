package dev.freno.server.sources;

import dev.freno.core.store.InstanceKey;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The standbys that a PostgreSQL primary has reported. {@code pg_stat_replication} lists only connected standbys, so
 * these must outlast a restart of freno.
 *
 * @param systemIdAndTimeline the primary's system identifier and timeline, separated by a slash; empty at first
 * @param names the names of the standbys in checks, such as {@code standby.db2}
 * @param usedSlots the physical replication slots that freno has seen in use, or that an operator has forgotten. Any
 *     other inactive physical slot is evidence of a standby that freno has never seen
 * @param ofPreviousCluster the standbys of the cluster to which the seed has led before. A proxy that was pointed at
 *     another cluster by mistake must not erase them
 */
public record KnownStandbys(
        String systemIdAndTimeline,
        Set<InstanceKey> names,
        Set<String> usedSlots,
        @Nullable KnownStandbys ofPreviousCluster) {
    public static final KnownStandbys NONE = new KnownStandbys("", Set.of(), Set.of());

    /** Precedes the name of a replication slot in checks and commands. */
    public static final String SLOT_PREFIX = "slot.";

    public KnownStandbys {
        names = Set.copyOf(names);
        usedSlots = Set.copyOf(usedSlots);
    }

    public KnownStandbys(String systemIdAndTimeline, Set<InstanceKey> names, Set<String> usedSlots) {
        this(systemIdAndTimeline, names, usedSlots, null);
    }

    /**
     * Returns the standbys of a cluster, which are empty if it is neither this cluster nor the previous one.
     *
     * @param systemId the system identifier, followed by a slash
     */
    public KnownStandbys switchToCluster(String systemId) {
        if (systemIdAndTimeline.startsWith(systemId)) {
            return this;
        }
        boolean isBack = ofPreviousCluster != null && ofPreviousCluster.systemIdAndTimeline.startsWith(systemId);
        KnownStandbys next = ofPreviousCluster != null && isBack ? ofPreviousCluster : NONE;
        KnownStandbys previous = names.isEmpty() && !isBack
                ? ofPreviousCluster
                : new KnownStandbys(systemIdAndTimeline, names, usedSlots);
        return new KnownStandbys(next.systemIdAndTimeline, next.names, next.usedSlots, previous);
    }

    /** Returns the standbys of both lists. A list from another cluster or timeline adds no standbys. */
    public KnownStandbys withNamesOf(KnownStandbys other) {
        Set<InstanceKey> all = new HashSet<>(names);
        all.addAll(other.names);
        return systemIdAndTimeline.equals(other.systemIdAndTimeline) ? withNames(all) : this;
    }

    /** Returns these standbys after {@code forget-host}, with which a slot stops being evidence of a standby. */
    public KnownStandbys withForgottenSlot(String slot) {
        Set<String> slots = new HashSet<>(usedSlots);
        slots.add(slot);
        return new KnownStandbys(systemIdAndTimeline, names, slots, ofPreviousCluster);
    }

    /** Returns the matching names without their numbers, such as {@code standby.db} for {@code standby.db.no2}. */
    public Set<InstanceKey> findSharedNames(Predicate<InstanceKey> matches) {
        return names.stream().filter(matches).map(StandbyNames::sharedNameOf).collect(Collectors.toSet());
    }

    public KnownStandbys withNames(Set<InstanceKey> latest) {
        return new KnownStandbys(systemIdAndTimeline, latest, usedSlots, ofPreviousCluster);
    }
}
