package dev.freno.server.sources;

import dev.freno.core.rules.SkippedHost;
import dev.freno.core.store.InstanceKey;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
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
 * @param subscriptions the logical slots that a subscription has used, each with the system identifier and timeline on
 *     which the slot was last seen
 * @param exclusions the listed hosts and WAL archivers whose rows freno has taken out of {@code names}. That is done once,
 *     because a second time would remove a standby of the same name. A listed host is mapped to the name of its row
 * @param running the numbered names of the standbys that stream from another standby, or that answer freno; not saved
 * @param lastConnections the last replication connection of each standby that answers freno, by the address at which it answers
 */
public record KnownStandbys(
        String systemIdAndTimeline,
        Set<InstanceKey> names,
        Set<String> usedSlots,
        @Nullable KnownStandbys ofPreviousCluster,
        Map<String, String> subscriptions,
        Map<String, String> exclusions,
        Set<InstanceKey> running,
        Map<InstanceKey, LastConnection> lastConnections) {
    public static final KnownStandbys NONE = new KnownStandbys("", Set.of(), Set.of());

    /** Precedes the name of a replication slot in checks and commands. */
    public static final String SLOT_PREFIX = "slot.";

    /**
     * How a standby was last seen streaming.
     *
     * @param name the standby's name in checks, without a number
     * @param clientAddress the {@code client_addr} of its WAL sender; empty for a Unix socket
     * @param serverId changes when the standby restarts, or when its address goes to another server
     */
    public record LastConnection(InstanceKey name, String clientAddress, String serverId) {}

    public KnownStandbys {
        names = Set.copyOf(names);
        usedSlots = Set.copyOf(usedSlots);
        subscriptions = Map.copyOf(subscriptions);
        exclusions = Map.copyOf(exclusions);
        running = Set.copyOf(running);
        lastConnections = Map.copyOf(lastConnections);
    }

    public KnownStandbys(String systemIdAndTimeline, Set<InstanceKey> names, Set<String> usedSlots) {
        this(systemIdAndTimeline, names, usedSlots, null, Map.of(), Map.of(), Set.of(), Map.of());
    }

    /**
     * Returns the standbys of a cluster, which are empty if it is neither this cluster nor the previous one.
     *
     * @param systemId the system identifier, followed by a slash
     */
    public KnownStandbys switchToCluster(String systemId) {
        // Before the first probe, an operator may already have forgotten a slot.
        if (systemIdAndTimeline.startsWith(systemId)
                || (systemIdAndTimeline.isEmpty() && ofPreviousCluster == null && names.isEmpty())) {
            return this;
        }
        boolean isBack = ofPreviousCluster != null && ofPreviousCluster.systemIdAndTimeline.startsWith(systemId);
        KnownStandbys next = ofPreviousCluster != null && isBack ? ofPreviousCluster : NONE;
        KnownStandbys previous = names.isEmpty() && !isBack
                ? ofPreviousCluster
                : new KnownStandbys(systemIdAndTimeline, names, usedSlots);
        return new KnownStandbys(
                next.systemIdAndTimeline,
                next.names,
                next.usedSlots,
                previous,
                subscriptions,
                exclusions,
                running,
                Map.of());
    }

    /** Returns whether these standbys, or those of the previous cluster, belong to the cluster with this system identifier. */
    public boolean includesCluster(String systemId) {
        return systemIdAndTimeline.startsWith(systemId + "/")
                || (ofPreviousCluster != null && ofPreviousCluster.includesCluster(systemId));
    }

    /** Returns the standbys of both lists. A list from another cluster or timeline adds no standbys. */
    public KnownStandbys withNamesOf(KnownStandbys other) {
        Set<InstanceKey> all = new HashSet<>(names);
        all.addAll(other.names);
        Map<String, String> slots = new HashMap<>(other.subscriptions);
        slots.putAll(subscriptions);
        return systemIdAndTimeline.equals(other.systemIdAndTimeline)
                ? withNames(all).withSubscriptions(slots)
                : this;
    }

    /**
     * Returns the standbys of two stores. One of them may list a host that the other expects as a standby, so only their common
     * exclusions have been carried out. A list from another cluster or timeline adds no standbys.
     */
    public KnownStandbys mergeWith(KnownStandbys other) {
        Map<String, String> common = new HashMap<>(exclusions);
        common.keySet().retainAll(other.exclusions.keySet());
        return systemIdAndTimeline.equals(other.systemIdAndTimeline)
                ? withNamesOf(other).withExclusions(common)
                : this;
    }

    /**
     * Adds the standbys that another store has seen at this store's present primary. The slots and subscriptions remain
     * this store's own, because the other store may watch their clients in another way.
     */
    public KnownStandbys withStandbysOfOtherStore(KnownStandbys other) {
        String timeline = other.systemIdAndTimeline;
        KnownStandbys own = switchToCluster(timeline.substring(0, timeline.indexOf('/') + 1));
        return own.systemIdAndTimeline.compareTo(timeline) >= 0
                ? own.mergeWith(other.withSubscriptions(Map.of()))
                : new KnownStandbys(
                        timeline,
                        other.names,
                        own.usedSlots,
                        own.ofPreviousCluster,
                        own.subscriptions,
                        other.exclusions,
                        own.running,
                        other.lastConnections);
    }

    /** Returns a copy for a store that lists only the given hosts. That store must expect the other listed standbys by name. */
    public KnownStandbys withOnlyListed(Collection<InstanceKey> hosts) {
        Set<String> listed = hosts.stream().map(InstanceKey::toString).collect(Collectors.toSet());
        Map<String, String> remaining = new HashMap<>(exclusions);
        List<InstanceKey> expected =
                new ArrayList<>(names.stream().map(StandbyNames::sharedNameOf).toList());
        exclusions.forEach((host, name) -> {
            if (!name.isEmpty() && !listed.contains(host)) {
                remaining.remove(host);
                expected.add(InstanceKey.parse(name, InstanceKey.NO_PORT));
            }
        });
        return withNames(StandbyNames.numberAll(expected)).withExclusions(remaining);
    }

    /** Returns these standbys after {@code forget-host}. A forgotten slot stops being evidence of a standby. */
    public KnownStandbys withoutForgotten(SkippedHost command, String store) {
        Set<InstanceKey> remaining = new HashSet<>(names);
        remaining.removeIf(name -> command.forgetsHost(name, store));
        Set<String> slots = new HashSet<>(usedSlots);
        Map<String, String> logicalSlots = new HashMap<>(subscriptions);
        String host = command.host().split(SkippedHost.STORE_SIGN, -1)[0].toLowerCase(Locale.ROOT);
        if (host.startsWith(SLOT_PREFIX) && command.forgetsHost(new InstanceKey(host, InstanceKey.NO_PORT), store)) {
            slots.add(host.substring(SLOT_PREFIX.length()));
            logicalSlots.remove(host.substring(SLOT_PREFIX.length()));
        }
        Set<InstanceKey> forgotten = findSharedNames(name -> !remaining.contains(name));
        Map<InstanceKey, LastConnection> connections = new HashMap<>(lastConnections);
        connections.values().removeIf(last -> forgotten.contains(last.name()));
        return new KnownStandbys(
                systemIdAndTimeline,
                remaining,
                slots,
                ofPreviousCluster,
                logicalSlots,
                exclusions,
                running,
                connections);
    }

    /** Returns the matching names without their numbers, such as {@code standby.db} for {@code standby.db.no2}. */
    public Set<InstanceKey> findSharedNames(Predicate<InstanceKey> matches) {
        return names.stream().filter(matches).map(StandbyNames::sharedNameOf).collect(Collectors.toSet());
    }

    public KnownStandbys withNames(Set<InstanceKey> latest) {
        return new KnownStandbys(
                systemIdAndTimeline,
                latest,
                usedSlots,
                ofPreviousCluster,
                subscriptions,
                exclusions,
                running,
                lastConnections);
    }

    public KnownStandbys withoutUsedSlots() {
        return new KnownStandbys(
                systemIdAndTimeline,
                names,
                Set.of(),
                ofPreviousCluster,
                subscriptions,
                exclusions,
                running,
                lastConnections);
    }

    public KnownStandbys withExclusions(Map<String, String> latest) {
        return new KnownStandbys(
                systemIdAndTimeline,
                names,
                usedSlots,
                ofPreviousCluster,
                subscriptions,
                latest,
                running,
                lastConnections);
    }

    public KnownStandbys withSubscriptions(Map<String, String> latest) {
        return new KnownStandbys(
                systemIdAndTimeline, names, usedSlots, ofPreviousCluster, latest, exclusions, running, lastConnections);
    }
}
