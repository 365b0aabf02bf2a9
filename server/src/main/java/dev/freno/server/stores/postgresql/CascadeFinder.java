package dev.freno.server.stores.postgresql;

import dev.freno.core.store.InstanceKey;
import dev.freno.server.sources.KnownStandbys.LastConnection;
import dev.freno.server.sources.StandbyNames;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Follows {@code pg_stat_replication} from the primary downwards, and finds out which rows belong to the store's listed
 * hosts.
 *
 * <p>For example, the primary db1:5432 has a row with the client address 10.0.0.2. PostgreSQL does not report a standby's
 * port, so freno logs in to 10.0.0.2:5432, unless one of the store's addresses leads to that standby. The rows there are
 * added to those of the primary, and are followed in turn.
 *
 * <p>Not thread-safe.
 */
final class CascadeFinder {
    /** The most addresses at which freno logs in, apart from those that the store gives. */
    static final int MAX_FOUND_ADDRESSES = 64;

    private static final double NANOS_PER_SECOND = 1e9;

    /** Reads the reports of standbys. */
    interface Poller {
        /**
         * Starts a probe of the primary.
         *
         * @param hasNewSender whether a standby has just connected, so that an address may now answer
         */
        void beginProbe(long askedNanos, boolean hasNewSender);

        /**
         * Returns the latest report of each address that has given one.
         *
         * @param urgent the addresses whose reports are needed anew in each probe
         */
        Map<InstanceKey, StandbyReport> poll(Set<InstanceKey> addresses, Set<InstanceKey> urgent);

        /** Returns why an address gives no report; empty if it gives one, or if the first login has not ended. */
        String failureAt(InstanceKey address);

        /** Stops polling all other addresses. */
        void retain(Set<InstanceKey> addresses);
    }

    /**
     * The standbys of a cluster.
     *
     * @param senders the rows of the primary, and of each standby that freno can log in to
     * @param listedHosts the listed host of each sender that has one, by the sender's id
     * @param unreportedSeeds the report of each seed that is a standby, and whose source freno cannot log in to
     * @param unreachable why freno cannot log in to a sender's standby; empty if freno has no address for it
     * @param running the numbered names of the unlisted standbys that stream from another standby, or that answer freno
     */
    record Cascade(
            List<WalSender> senders,
            Map<String, InstanceKey> listedHosts,
            Map<InstanceKey, StandbyReport> unreportedSeeds,
            Map<WalSender, String> unreachable,
            Set<InstanceKey> running) {}

    private final Poller poller;
    private Map<InstanceKey, StandbyReport> reports = Map.of();
    private Set<String> senderIds = Set.of();
    private Set<InstanceKey> urgent = Set.of();
    private boolean hasNewCascadingSender;

    /** A sender keeps its host while that host does not answer, so that one skip of the host is enough. */
    private final Map<String, InstanceKey> listedHosts = new HashMap<>();

    /** The last sender of each standby that answers. */
    private final Map<InstanceKey, WalSender> lastSenders = new HashMap<>();

    /** The sender of each host that still answered when it left the list, and that counts under its name since then. */
    private final Map<InstanceKey, WalSender> delistedHosts = new HashMap<>();

    CascadeFinder(Poller poller) {
        this.poller = poller;
    }

    void inheritStateFrom(CascadeFinder before) {
        listedHosts.putAll(before.listedHosts);
        lastSenders.putAll(before.lastSenders);
        delistedHosts.putAll(before.delistedHosts);
    }

    /**
     * Finds the standbys below a primary.
     *
     * @param direct the rows of the primary
     * @param archiverIds the senders whose clients are no servers, so that freno tries no login there
     * @param savedAddresses the addresses at which standbys have answered, possibly before a restart of freno
     */
    Cascade find(
            InstanceKey primary,
            long timeline,
            List<WalSender> direct,
            StandbyAddresses given,
            Set<String> archiverIds,
            Set<InstanceKey> savedAddresses,
            long askedNanos) {
        Set<InstanceKey> wanted = new HashSet<>(lastSenders.keySet());
        wanted.addAll(savedAddresses);
        wanted.addAll(listedHosts.values());
        wanted.addAll(delistedHosts.keySet());
        if (!direct.isEmpty()) {
            wanted.addAll(given.listed());
            wanted.addAll(given.seeds());
        }
        wanted.remove(primary);
        // The earlier reports cannot show whose a new sender is.
        boolean hasNewSender = hasNewCascadingSender || !senderIds.containsAll(toIds(direct));
        poller.beginProbe(askedNanos, hasNewSender);

        Map<InstanceKey, StandbyReport> latest = new TreeMap<>();
        Set<InstanceKey> polled = new HashSet<>();
        List<WalSender> senders = direct;
        int limit = wanted.size() - lastSenders.size() + MAX_FOUND_ADDRESSES;
        do {
            latest.putAll(poller.poll(wanted, hasNewSender ? wanted : urgent));
            polled.addAll(wanted);
            senders = collectSenders(direct, latest.values(), timeline);
            wanted = findFurtherAddresses(senders, latest.values(), archiverIds)
                    .filter(address -> !polled.contains(address) && !address.equals(primary))
                    .limit(Math.max(0, limit - polled.size()))
                    .collect(Collectors.toSet());
        } while (!wanted.isEmpty());
        poller.retain(polled);

        reports = latest;
        hasNewCascadingSender = !hasNewSender && !senderIds.containsAll(toIds(senders));
        senderIds = toIds(senders);
        recordListedHosts(senders, given.listed());
        recordLastSenders(senders, given);
        Map<InstanceKey, StandbyReport> unreportedSeeds = findUnreportedSeeds(senders, given, timeline);
        urgent = latest.keySet().stream()
                .filter(address -> unreportedSeeds.containsKey(address)
                        || Objects.requireNonNull(latest.get(address)).senders().stream()
                                .anyMatch(sender -> !listedHosts.containsKey(sender.id())))
                .collect(Collectors.toSet());
        Set<InstanceKey> running = findRunningStandbys(senders, direct);
        return new Cascade(
                senders, Map.copyOf(listedHosts), unreportedSeeds, findUnreachable(senders, polled), running);
    }

    private Set<InstanceKey> findRunningStandbys(List<WalSender> senders, List<WalSender> direct) {
        // Host discovery already knows the primary's direct standbys. They matter here only for the numbers of equal
        // names.
        Set<InstanceKey> names = Stream.concat(senders.stream().skip(direct.size()), lastSenders.values().stream())
                .map(WalSender::name)
                .collect(Collectors.toSet());
        Stream<WalSender> cutOff = lastSenders.values().stream().filter(last -> !senderIds.contains(last.id()));
        return StandbyNames.numberAll(Stream.concat(senders.stream(), cutOff)
                .filter(sender -> !listedHosts.containsKey(sender.id()))
                .map(WalSender::name)
                .filter(names::contains)
                .toList());
    }

    private static Set<String> toIds(List<WalSender> senders) {
        return senders.stream().map(WalSender::id).collect(Collectors.toSet());
    }

    /**
     * Leaves out the rows of a standby that is cut off. Its own standbys are then missing, and can be forgotten with it. A
     * standby that answers at two addresses reports each row twice.
     */
    private static List<WalSender> collectSenders(
            List<WalSender> direct, Collection<StandbyReport> standbys, long timeline) {
        Map<String, WalSender> byId = new LinkedHashMap<>();
        Stream.concat(
                        direct.stream(),
                        standbys.stream()
                                .filter(standby -> standby.receivesTimeline(timeline))
                                .flatMap(standby -> standby.senders().stream()))
                .forEach(sender -> byId.merge(
                        sender.id(), sender, (one, other) -> one.readNanos() >= other.readNanos() ? one : other));
        return List.copyOf(byId.values());
    }

    /** Returns the probable address of each standby that has not answered, and the source of each one that has no row. */
    private static Stream<InstanceKey> findFurtherAddresses(
            List<WalSender> senders, Collection<StandbyReport> standbys, Set<String> archiverIds) {
        Set<WalSender> answering = findSendersOf(standbys, senders);
        return Stream.concat(
                        senders.stream()
                                .filter(sender -> !answering.contains(sender) && !archiverIds.contains(sender.id()))
                                .flatMap(sender -> Stream.ofNullable(guessAddress(sender))),
                        standbys.stream()
                                .filter(standby ->
                                        standby.findOwnSenders(senders).isEmpty())
                                .flatMap(standby -> Stream.ofNullable(standby.source())))
                .distinct()
                .sorted();
    }

    /** Returns null if the standby runs on the machine of its source, and so has another port. */
    private static @Nullable InstanceKey guessAddress(WalSender sender) {
        String client = sender.address();
        String source = sender.source().host();
        boolean isOnSameMachine = client == null
                || client.equals(source)
                || (isLoopback(client) && (source.equals("localhost") || !isLoopback(source)));
        try {
            return client == null || isOnSameMachine ? null : new InstanceKey(client, sender.sourcePort());
        } catch (IllegalArgumentException noAddress) {
            return null;
        }
    }

    private static boolean isLoopback(String host) {
        return host.startsWith("127.") || host.equals("::1");
    }

    /**
     * Returns the senders that certainly belong to these standbys. If two senders look alike, that needs two standbys:
     * otherwise a listed standby would hide its unlisted twin.
     */
    private static Set<WalSender> findSendersOf(Collection<StandbyReport> standbys, List<WalSender> senders) {
        Map<String, List<WalSender>> candidatesByServer = new HashMap<>();
        standbys.forEach(standby -> candidatesByServer.put(standby.serverId(), standby.findOwnSenders(senders)));
        candidatesByServer.values().removeIf(List::isEmpty);
        Set<WalSender> found = new HashSet<>();
        for (List<WalSender> candidates : candidatesByServer.values()) {
            long owners = candidatesByServer.values().stream()
                    .filter(candidates::containsAll)
                    .count();
            if (owners >= candidates.size()) {
                found.addAll(candidates);
            }
        }
        return found;
    }

    private void recordListedHosts(List<WalSender> senders, Set<InstanceKey> listed) {
        listedHosts.keySet().retainAll(senderIds);
        // An unreachable host that has left its inventory must not return as the row of its dead WAL sender.
        for (WalSender sender : senders) {
            InstanceKey host = listedHosts.get(sender.id());
            if (host != null && !listed.contains(host) && reports.containsKey(host)) {
                listedHosts.remove(sender.id());
                delistedHosts.put(host, sender);
            }
        }
        delistedHosts.keySet().removeAll(listed);
        Map<InstanceKey, StandbyReport> ofListed = new TreeMap<>(reports);
        ofListed.keySet().retainAll(listed);
        Set<WalSender> certain = findSendersOf(ofListed.values(), senders);
        ofListed.forEach((host, standby) -> standby.findOwnSenders(senders).stream()
                .filter(sender -> certain.contains(sender) && !listedHosts.containsKey(sender.id()))
                .findFirst()
                .ifPresent(sender -> listedHosts.put(sender.id(), host)));
        // Among senders that look alike, one host may have taken the only candidate of another.
        ofListed.forEach((host, standby) -> standby.findOwnSenders(senders).stream()
                .filter(certain::contains)
                .forEach(sender -> listedHosts.putIfAbsent(sender.id(), host)));
    }

    /** A standby that answers at two addresses is remembered at one, by preference at an address of the store. */
    private void recordLastSenders(List<WalSender> senders, StandbyAddresses given) {
        lastSenders.keySet().retainAll(reports.keySet());
        Map<String, InstanceKey> addressByServer = new HashMap<>();
        reports.forEach((address, standby) -> addressByServer.merge(
                standby.serverId(),
                address,
                (one, other) -> given.listed().contains(other) || given.seeds().contains(other) ? other : one));
        reports.forEach((address, standby) -> {
            List<WalSender> own = standby.findOwnSenders(senders);
            if (!addressByServer.containsValue(address) || given.listed().contains(address)) {
                lastSenders.remove(address);
            } else if (!own.isEmpty()) {
                lastSenders.put(address, own.getFirst());
            }
        });
    }

    private Map<InstanceKey, StandbyReport> findUnreportedSeeds(
            List<WalSender> senders, StandbyAddresses given, long timeline) {
        Map<InstanceKey, StandbyReport> seeds = new HashMap<>();
        reports.forEach((address, standby) -> {
            if (given.seeds().contains(address)
                    && !given.listed().contains(address)
                    && standby.receivesTimeline(timeline)
                    && standby.findOwnSenders(senders).isEmpty()) {
                seeds.put(address, standby);
            }
        });
        return seeds;
    }

    private Map<WalSender, String> findUnreachable(List<WalSender> senders, Set<InstanceKey> polled) {
        Set<WalSender> answering = findSendersOf(reports.values(), senders);
        Map<WalSender, String> reasons = new HashMap<>();
        for (WalSender sender : senders) {
            if (answering.contains(sender) || listedHosts.containsKey(sender.id())) {
                continue;
            }
            InstanceKey address = guessAddress(sender);
            if (address == null || reports.containsKey(address)) {
                if (polled.stream().noneMatch(other -> mayStillReport(other, sender))) {
                    reasons.put(sender, "");
                }
            } else if (!poller.failureAt(address).isEmpty()) {
                reasons.put(sender, address + ": " + poller.failureAt(address));
            }
        }
        return reasons;
    }

    /** Returns whether the first login at an address is running, or whether the report from there is older than a sender. */
    private boolean mayStillReport(InstanceKey address, WalSender sender) {
        StandbyReport report = reports.get(address);
        return report == null
                ? poller.failureAt(address).isEmpty()
                : report.readNanos() / NANOS_PER_SECOND < sender.connectedAtSeconds();
    }

    /** Returns the report that the last probe has got from an address; null if it has got none. */
    @Nullable StandbyReport reportAt(InstanceKey address) {
        return reports.get(address);
    }

    /**
     * Returns the connections of the unlisted standbys that stream now, and the saved ones of those that are cut off. Keeps a
     * saved connection while the first login at its address is running.
     */
    Map<InstanceKey, LastConnection> updateLastConnections(
            Map<InstanceKey, LastConnection> saved, InstanceKey primary, Set<InstanceKey> listed) {
        Map<InstanceKey, LastConnection> latest = new HashMap<>();
        saved.forEach((address, last) -> {
            StandbyReport standby = reports.get(address);
            boolean mayBeCutOff = standby == null
                    ? !address.equals(primary) && poller.failureAt(address).isEmpty()
                    : standby.serverId().equals(last.serverId())
                            && (!standby.isConnected() || lastSenders.containsKey(address));
            if (mayBeCutOff && !listed.contains(address)) {
                latest.put(address, last);
            }
        });
        lastSenders.forEach((address, sender) -> {
            StandbyReport standby = Objects.requireNonNull(reports.get(address));
            if (standby.isConnected() && senderIds.contains(sender.id())) {
                latest.put(
                        address,
                        new LastConnection(sender.name(), Objects.toString(sender.address(), ""), standby.serverId()));
            }
        });
        return latest;
    }

    /**
     * Returns the name of each standby that has left the list while it still answered, and is now neither connected nor
     * reachable. A pod in a smart shutdown is such a case: it refuses new logins, but keeps streaming until its sessions
     * have ended. Returns each standby once.
     */
    List<InstanceKey> takeStoppedDelistedStandbys(List<WalSender> senders) {
        List<InstanceKey> names = new ArrayList<>();
        Map.copyOf(delistedHosts).forEach((host, last) -> {
            if (!reports.containsKey(host) && senders.stream().noneMatch(last::hasNameAndAddressOf)) {
                names.add(last.name());
                delistedHosts.remove(host);
            }
        });
        return names;
    }

    /**
     * Returns the name of each standby that is cut off and still answers, while another standby has connected under its
     * name. A pod that has restarted at another address is no such case, because its former address does not answer.
     * Returns each standby once, so that an operator can forget it.
     *
     * @param isExpected tests whether freno still expects a standby of this name
     */
    List<InstanceKey> takeReplacedStandbys(List<WalSender> senders, Predicate<InstanceKey> isExpected) {
        List<InstanceKey> names = new ArrayList<>();
        Map.copyOf(lastSenders).forEach((address, last) -> {
            StandbyReport standby = reports.get(address);
            if (standby == null || standby.isConnected()) {
                return;
            }
            // The namesake must have been connected before and after the report, or it could be the standby itself.
            boolean isReplaced = senders.stream()
                    .anyMatch(sender -> sender.name().equals(last.name())
                            && !sender.id().equals(last.id())
                            && sender.connectedAtSeconds() > last.readNanos() / NANOS_PER_SECOND - 1
                            && sender.wasConnectedAround(standby.readNanos()));
            if (isReplaced && isExpected.test(last.name())) {
                names.add(last.name());
            }
            if (isReplaced || !isExpected.test(last.name())) {
                lastSenders.remove(address);
            }
        });
        return names;
    }
}
