package dev.freno.server.sources;

import dev.freno.core.store.InstanceKey;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Decides which hosts belong to a store. An overloaded host is the first to drop out of a load balancer's list of
 * healthy hosts, yet its lag matters most. So a member that host discovery stops listing is kept while it responds to
 * probes, until discovery reports it as removed or omits it for {@link #MAX_MISSING}.
 *
 * <p>Immutable, without side effects.
 *
 * @param departed running hosts that the source does not list, and that no longer replicate from the store's primary
 */
record StoreHostList(Map<InstanceKey, Member> members, Set<InstanceKey> departed) {
    /**
     * How long freno keeps probing a host after host discovery has stopped listing it. For an unlisted host that is
     * kept because it replicates from the store's primary, the time starts when that replication ends.
     */
    static final Duration MAX_MISSING = Duration.ofMinutes(5);

    /**
     * How long a host must be unreachable before it is dropped from the store, since one failed probe does not prove
     * that a host is dead. Applies only to hosts that host discovery omits or reports as unhealthy.
     */
    static final Duration MAX_UNREACHABLE = Duration.ofSeconds(3);

    private static final Duration TIME_FOR_PROBE_AFTER_PAUSE = Duration.ofSeconds(1);

    private static final String MISSING = "missing";
    private static final String UNLISTED = "not listed, but running";

    /**
     * The discovery status of one host that belongs to the store.
     *
     * @param unconfirmedReason a short reason why the source does not list the host as a member, or null if it does
     * @param sinceNanos when the source first reported that reason
     * @param lastReachableNanos when the host was last seen responding to probes
     */
    record Member(@Nullable String unconfirmedReason, long sinceNanos, long lastReachableNanos) {}

    StoreHostList {
        members = Collections.unmodifiableMap(new TreeMap<>(members));
        departed = Set.copyOf(departed);
    }

    /**
     * Computes which hosts belong to the store after host discovery has returned a new list.
     *
     * @param before the previous members, or null for the first list. Hosts that the first list reports as unhealthy
     *     count too until they have been probed, so that a node that starts while a pool is flapping does not consider
     *     the store healthy
     */
    static StoreHostList fromDiscoveredHosts(@Nullable StoreHostList before, DiscoveredHosts answer, long nowNanos) {
        Map<InstanceKey, Member> members = new HashMap<>();
        Set<InstanceKey> candidates =
                new HashSet<>(before == null ? answer.unconfirmed().keySet() : before.hosts());
        Set<InstanceKey> departed = new HashSet<>(before == null ? Set.of() : before.departed);
        departed.retainAll(answer.unlisted());
        candidates.addAll(answer.unlisted());
        candidates.removeAll(departed);
        candidates.removeAll(answer.removed());
        candidates.addAll(answer.hosts());
        for (InstanceKey host : candidates) {
            Member last = before == null ? null : before.members.get(host);
            String unconfirmedReason = answer.hosts().contains(host)
                    ? null
                    : answer.unlisted().contains(host)
                            ? UNLISTED
                            : answer.unconfirmed().getOrDefault(host, MISSING);
            long since = last != null && Objects.equals(last.unconfirmedReason, unconfirmedReason)
                    ? last.sinceNanos
                    : nowNanos;
            if (!MISSING.equals(unconfirmedReason) || nowNanos - since < MAX_MISSING.toNanos()) {
                members.put(
                        host, new Member(unconfirmedReason, since, last == null ? nowNanos : last.lastReachableNanos));
            }
        }
        return new StoreHostList(members, departed);
    }

    /**
     * Compensates for a pause of this process, during which no probes ran, so that no host appears unreachable. A host
     * that was down before the pause may be back, so it gets time for another probe before it can be dropped.
     */
    StoreHostList extendTimeoutsAfterJvmPause(long nanos, long nowNanos) {
        long earliestNanos =
                nowNanos - MAX_UNREACHABLE.minus(TIME_FOR_PROBE_AFTER_PAUSE).toNanos();
        Map<InstanceKey, Member> all = new HashMap<>();
        members.forEach((host, member) -> all.put(
                host,
                new Member(
                        member.unconfirmedReason,
                        member.sinceNanos,
                        Math.max(member.lastReachableNanos + nanos, earliestNanos))));
        return new StoreHostList(all, departed);
    }

    /**
     * Drops two kinds of hosts from the store: unreachable hosts that host discovery omits or reports as unhealthy, and
     * unlisted running hosts that have stopped replicating from the store's primary. Must be called frequently.
     */
    StoreHostList dropUnreachableHosts(HostProbeStatus probeStatus, long nowNanos) {
        Map<InstanceKey, Member> remaining = new HashMap<>();
        Set<InstanceKey> gone = new HashSet<>(departed);
        members.forEach((host, member) -> {
            boolean isReachable = probeStatus.isReachable(host);
            boolean isUnlisted = UNLISTED.equals(member.unconfirmedReason);
            long since = isUnlisted && probeStatus.replicatesFromPrimary(host) ? nowNanos : member.sinceNanos;
            if (isUnlisted && nowNanos - since >= MAX_MISSING.toNanos()) {
                gone.add(host);
            } else if (isReachable) {
                remaining.put(host, new Member(member.unconfirmedReason, since, nowNanos));
            } else if (member.unconfirmedReason == null
                    || isUnlisted // Host discovery does not list this server, but verified that it runs.
                    || nowNanos - member.lastReachableNanos < MAX_UNREACHABLE.toNanos()) {
                remaining.put(host, member);
            }
        });
        return new StoreHostList(remaining, gone);
    }

    /** Returns whether a host has recently become unreachable, so that host discovery may soon report a failover. */
    boolean hasRecentlyUnreachableHost(long nowNanos) {
        return members.values().stream()
                .map(member -> nowNanos - member.lastReachableNanos)
                .anyMatch(unreachableNanos ->
                        unreachableNanos >= MAX_UNREACHABLE.toNanos() && unreachableNanos < MAX_MISSING.toNanos());
    }

    /** Returns whether the host list mentions any current member of the store, in any state. */
    boolean overlapsDiscoveredHosts(DiscoveredHosts answer) {
        return members.keySet().stream()
                .anyMatch(host -> answer.hosts().contains(host)
                        || answer.unconfirmed().containsKey(host)
                        || answer.unlisted().contains(host)
                        || answer.removed().contains(host));
    }

    /** Returns all hosts that belong to the store, sorted. */
    Set<InstanceKey> hosts() {
        return members.keySet();
    }

    /** Returns the hosts that are kept in the store although the latest fetch did not list them as members. */
    Set<InstanceKey> hostsMissingFromDiscovery() {
        return members.entrySet().stream()
                .filter(host -> host.getValue().unconfirmedReason != null)
                .map(Map.Entry::getKey)
                .collect(Collectors.toSet());
    }

    /**
     * Describes the hosts that stay in the store although host discovery does not list them as members, each with the
     * reason. Returns null if there are none.
     */
    @Nullable String describeHostsMissingFromDiscovery() {
        String kept = members.entrySet().stream()
                .filter(host -> host.getValue().unconfirmedReason != null)
                .map(host -> host.getKey() + " (" + host.getValue().unconfirmedReason + ")")
                .collect(Collectors.joining(", "));
        return kept.isEmpty() ? null : "kept while they answer: " + kept;
    }
}
