package dev.freno.server.stores.postgresql;

import dev.freno.core.reading.KnownProblem;
import dev.freno.core.reading.MetricReading;
import dev.freno.core.reading.MetricReading.Failure;
import dev.freno.core.reading.MetricReading.Value;
import dev.freno.core.reading.ProbeFailureKind;
import dev.freno.core.reading.ReadingExplanation;
import dev.freno.core.store.InstanceKey;
import dev.freno.server.net.QueryResult;
import dev.freno.server.net.SqlConnection;
import dev.freno.server.sources.KnownStandbys;
import dev.freno.server.sources.KnownStandbys.LastConnection;
import dev.freno.server.sources.StandbyNames;
import dev.freno.server.stores.postgresql.CascadeFinder.Cascade;
import dev.freno.server.stores.postgresql.ExpectedStandbys.FormerRole;
import dev.freno.server.stores.postgresql.ExpectedStandbys.FormerStandby;
import dev.freno.server.stores.probe.DatabaseSession.StandbyOrSlotReading;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Measures the lag of standbys from {@code pg_stat_replication} on their primary, and on each standby that feeds others. It
 * remembers standbys that have disconnected, because the view no longer lists them. It leaves out WAL archivers, and the
 * store's listed hosts, which the metric {@code lag} measures.
 *
 * <p>Thread-safe, because another server's thread uses it after a failover.
 */
final class StandbyLagReader {
    /**
     * Tests whether the primary may have been a standby, and whether it certainly was one whose settings hide its name. A
     * primary also starts a new timeline by a point-in-time recovery, or when Pacemaker restarts it in recovery and
     * promotes it. It has then replayed more WAL than it has received by streaming. So has a standby that was restarted
     * to take over a floating address, but its {@code primary_conninfo} names that address. While that setting is set, a
     * valid {@code cluster_name} was the name, so a promoted cascading standby is not taken for a missing one.
     */
    private static final String FORMER_ROLE = """
            select has_streamed or conninfo <> '',
              (has_streamed or (substring(conninfo from '(?:^| )host(?:addr)? *= *''?([^ '']+)') = host(inet_server_addr())
                and coalesce(substring(conninfo from '(?:^| )port *= *''?([0-9]+)'), '5432') = inet_server_port()::text))
              and conninfo not like '%application_name=%'
              and (conninfo = '' or current_setting('cluster_name') !~ '^[A-Za-z0-9_]([A-Za-z0-9._-]*[A-Za-z0-9_])?$')
            from (select coalesce((select setting from pg_settings where name = 'primary_conninfo'), '') as conninfo,
              pg_last_wal_receive_lsn() >= pg_last_wal_replay_lsn() as has_streamed) settings
            """;

    /**
     * Reads the physical slots that have been used or have reserved WAL, and whether a client streams from each. A slot
     * is left out while {@code pg_basebackup} uses it, because the slot's real client is the standby that is being built.
     */
    private static final String PHYSICAL_SLOTS = """
            select slot_name, active_pid in (select pid from pg_stat_replication
                where state = 'streaming' or replay_lsn is not null)
            from pg_get_replication_slots() where slot_type = 'physical' and not temporary and wal_status is not null
              and not exists (select from pg_stat_replication where pid = active_pid and application_name = 'pg_basebackup')
            """;

    private static final long SLOTS_INTERVAL_NANOS = Duration.ofSeconds(1).toNanos();

    /** A connected standby confirms new WAL within this time, even while its replay is paused. */
    private static final double CONFIRMATION_SECONDS = 0.5;

    private static final String ARCHIVER_PREFIX = "archiver ";

    private static final double NANOS_PER_SECOND = 1e9;

    private final PrimaryWalHistory history = new PrimaryWalHistory();
    private final WalSenderTracker senders = new WalSenderTracker();
    private final WalArchiverDetector archivers = new WalArchiverDetector();
    private final ExpectedStandbys expected = new ExpectedStandbys();
    private final ListedHostReconnects reconnects = new ListedHostReconnects();
    private final CascadeFinder cascades;
    private final Supplier<StandbyAddresses> addresses;

    /** Whether an inactive physical slot is evidence of a standby. */
    private final boolean countsSlots;

    /** Whether a client streams from each physical slot. */
    private Map<String, Boolean> isInUseBySlot = Map.of();

    /** The senders because of which freno has expected one more standby, as they were first seen. */
    private final List<WalSender> additionalSenders = new ArrayList<>();

    /** The standbys of a former cluster at the primary's address, which the next probe adds to the expected ones. */
    private final Set<InstanceKey> cutOffNames = new HashSet<>();

    private Set<String> archiverIds = Set.of();

    /** The names that were last seen in {@code pg_stat_replication} of a standby, with that standby's address. */
    private final Map<InstanceKey, InstanceKey> relaysByName = new HashMap<>();

    private volatile Map<InstanceKey, String> unreachableStandbys = Map.of();
    private volatile long nextSlotsNanos = Long.MIN_VALUE;

    StandbyLagReader(CascadeFinder.Poller poller, Supplier<StandbyAddresses> addresses, boolean countsSlots) {
        this.cascades = new CascadeFinder(poller);
        this.addresses = addresses;
        this.countsSlots = countsSlots;
    }

    synchronized void inheritStateFrom(StandbyLagReader before) {
        synchronized (before) {
            expected.inheritStateFrom(before.expected);
            senders.inheritStateFrom(before.senders);
            history.inheritStateFrom(before.history);
            archivers.inheritStateFrom(before.archivers);
            cascades.inheritStateFrom(before.cascades);
            reconnects.inheritStateFrom(before.reconnects);
            additionalSenders.addAll(before.additionalSenders);
            relaysByName.putAll(before.relaysByName);
            cutOffNames.addAll(before.cutOffNames);
        }
    }

    synchronized void expectStandbys(Set<InstanceKey> names) {
        cutOffNames.addAll(names);
    }

    /** Returns why freno cannot ask a standby for its own standbys; the reason is empty if freno has no address. */
    Map<InstanceKey, String> unreachableStandbys() {
        return unreachableStandbys;
    }

    /**
     * Reads the lag of each standby in seconds.
     *
     * @param position the result of {@link PrimaryWalHistory#POSITION}, read first so that a standby that has caught up is
     *     at or past that position
     * @param saved the standbys that freno expects, which this method updates
     */
    Map<InstanceKey, StandbyOrSlotReading> queryLags(
            SqlConnection primary,
            InstanceKey address,
            QueryResult position,
            AtomicReference<KnownStandbys> saved,
            long askedNanos)
            throws SQLException {
        if (countsSlots && askedNanos >= nextSlotsNanos) {
            recordPhysicalSlots(primary.query(PHYSICAL_SLOTS, Integer.MAX_VALUE));
            nextSlotsNanos = askedNanos + SLOTS_INTERVAL_NANOS;
        }
        KnownStandbys known = Objects.requireNonNull(saved.get());
        boolean mayHavePromotedStandby = !known.names().isEmpty()
                && PrimaryWalHistory.timelineOf(position).compareTo(known.systemIdAndTimeline()) > 0;
        FormerRole formerRole = mayHavePromotedStandby ? readFormerRole(primary) : FormerRole.NO_STANDBY;
        List<WalSender> direct = WalSender.parseAll(primary.query(WalSender.QUERY), address, "", askedNanos);
        return computeLags(address, position, formerRole, direct, saved, askedNanos);
    }

    private static FormerRole readFormerRole(SqlConnection primary) throws SQLException {
        QueryResult role = primary.query(FORMER_ROLE);
        if (!role.firstRowText(0).equals("t")) {
            return FormerRole.NO_STANDBY;
        }
        return role.firstRowText(1).equals("t") ? FormerRole.UNNAMED_STANDBY : FormerRole.NAMED_STANDBY;
    }

    synchronized void recordPhysicalSlots(QueryResult slots) {
        isInUseBySlot = slots.rows().stream()
                .collect(Collectors.toUnmodifiableMap(slot -> String.valueOf(slot[0]), slot -> "t".equals(slot[1])));
    }

    synchronized Map<InstanceKey, StandbyOrSlotReading> computeLags(
            InstanceKey primary,
            QueryResult position,
            FormerRole formerRole,
            List<WalSender> direct,
            AtomicReference<KnownStandbys> saved,
            long askedNanos) {
        long written = history.recordPrimaryPosition(position, askedNanos);
        long timeline = Long.parseLong(position.firstRowText(1), 16);
        StandbyAddresses given = addresses.get();
        Set<InstanceKey> savedAddresses =
                Objects.requireNonNull(saved.get()).lastConnections().keySet();
        Cascade cascade = cascades.find(primary, timeline, direct, given, archiverIds, savedAddresses, askedNanos);
        Map<WalSender, String> excluded = findExcludedSenders(cascade);
        List<WalSender> standbys = cascade.senders().stream()
                .filter(sender -> !excluded.containsKey(sender))
                .toList();
        if (standbys.stream().anyMatch(WalSender::isHidden)) {
            String why = "the account may not see how far the standbys are behind: GRANT pg_monitor to it";
            return Map.of(
                    new InstanceKey("standbys", InstanceKey.NO_PORT),
                    new StandbyOrSlotReading(new Failure(ProbeFailureKind.AUTH, why, askedNanos), false));
        }
        List<WalSender> live = senders.findLiveSenders(standbys, askedNanos);

        KnownStandbys known = Objects.requireNonNull(saved.get());
        expected.adopt(known, history.systemIdAndTimeline(), askedNanos);
        for (InstanceKey name : cutOffNames) {
            if (expected.count(name) == 0) {
                expected.addNamesake(name, askedNanos);
            }
        }
        cutOffNames.clear();
        Map<String, String> exclusions = stopExpecting(excluded, known.exclusions(), given);
        for (WalSender ended : reconnects.findEndedSenders(cascade, given.listed())) {
            if (additionalSenders.removeIf(earlier -> earlier.id().equals(ended.id()))) {
                expected.removeOne(ended.name());
            }
        }
        List<InstanceKey> stopped = cascades.takeStoppedDelistedStandbys(standbys);
        // Only a store with an inventory ignores slots. There, an unreachable host that the inventory omits leaves.
        if (!countsSlots) {
            stopped.forEach(expected::removeOne);
        }
        @Nullable Object[] own = position.rows().getFirst();
        // A promoted host of the list was not expected under any name, so it explains no missing standby.
        boolean wasListed = exclusions.containsKey(primary.toString());
        FormerStandby formerStandby =
                new FormerStandby(StandbyNames.of(own[3], own[4]), wasListed ? FormerRole.NO_STANDBY : formerRole);
        Map<InstanceKey, LastConnection> connections =
                cascades.updateLastConnections(known.lastConnections(), primary, given.listed());
        expectStandbysHiddenByNamesakes(connections, live, askedNanos);
        Map<InstanceKey, StandbyOrSlotReading> lags = findMissingStandbys(live, formerStandby, askedNanos);
        lags.putAll(findUnexplainedSlots(cascade, given, askedNanos));
        // If an operator has just forgotten a standby, the next probe adopts that change.
        saved.compareAndSet(
                known, expected.toKnownStandbys(known.subscriptions(), exclusions, cascade.running(), connections));

        List<WalSender> counted = standbys.stream()
                .filter(standby -> !isReplacedSender(standby, live, askedNanos))
                .toList();
        Map<InstanceKey, String> unreachable = new HashMap<>();
        for (WalSender standby : counted) {
            InstanceKey name = findNameInChecks(standby, counted);
            // A standby can have two WAL senders until the dead one times out. The worse lag counts.
            lags.merge(
                    name,
                    new StandbyOrSlotReading(computeLag(standby, written, askedNanos), false),
                    (one, other) -> lagSeconds(one.reading()) > lagSeconds(other.reading()) ? one : other);
            unreachable.compute(name, (_, _) -> cascade.unreachable().get(standby));
            relaysByName.compute(standby.name(), (_, _) -> standby.source().equals(primary) ? null : standby.source());
        }
        relaysByName.keySet().removeIf(name -> expected.count(name) == 0);
        unreachableStandbys = Map.copyOf(unreachable);
        cascade.unreportedSeeds().forEach((seed, standby) -> {
            long replayed = history.effectiveReplayLsn(standby.replayLsn(), standby.receivedLsn(), written);
            lags.put(seed, new StandbyOrSlotReading(history.computeLag(replayed, askedNanos), false));
        });
        return lags;
    }

    /** Returns the senders of listed hosts and of WAL archivers, each with its entry in {@link KnownStandbys#exclusions}. */
    private Map<WalSender, String> findExcludedSenders(Cascade cascade) {
        archiverIds = archivers.findArchivers(cascade.senders());
        Map<WalSender, String> excluded = new HashMap<>();
        for (WalSender sender : cascade.senders()) {
            InstanceKey host = cascade.listedHosts().get(sender.id());
            if (host != null || archiverIds.contains(sender.id())) {
                excluded.put(sender, host == null ? ARCHIVER_PREFIX + sender.name() : host.toString());
            }
        }
        return excluded;
    }

    /**
     * Stops expecting the name of a sender that has counted before freno knew whose it is, or before its host was added to
     * the list. Returns the new value of {@link KnownStandbys#exclusions}.
     */
    private Map<String, String> stopExpecting(
            Map<WalSender, String> excluded, Map<String, String> before, StandbyAddresses given) {
        Map<String, String> exclusions = new HashMap<>(before);
        // A host that has left the list counts under its name again.
        Set<String> listed = given.listed().stream().map(InstanceKey::toString).collect(Collectors.toSet());
        exclusions.keySet().removeIf(entry -> !entry.startsWith(ARCHIVER_PREFIX) && !listed.contains(entry));
        excluded.forEach((sender, entry) -> {
            String name = listed.contains(entry) ? sender.name().toString() : "";
            boolean isNew = (listed.contains(entry) || entry.startsWith(ARCHIVER_PREFIX))
                    && exclusions.put(entry, name) == null;
            // A standby that is starting can connect more than once before it accepts a login.
            boolean wasAdditional =
                    additionalSenders.removeIf(earlier -> earlier.id().equals(sender.id())
                            || (earlier.hasNameAndAddressOf(sender)
                                    && sender.connectedAtSeconds() > earlier.readNanos() / NANOS_PER_SECOND));
            if (wasAdditional || isNew) {
                expected.removeOne(sender.name());
            }
        });
        return exclusions;
    }

    private MetricReading computeLag(WalSender standby, long written, long askedNanos) {
        Long replayLsn = standby.replayLsn();
        if (replayLsn == null) {
            ReadingExplanation why = new ReadingExplanation(
                    "has diverged from the primary, and needs pg_rewind or a new base backup",
                    KnownProblem.OLD_TIMELINE);
            return new Failure(ProbeFailureKind.REPLICATION_BROKEN, why, askedNanos);
        }
        return history.computeLag(history.effectiveReplayLsn(replayLsn, standby.flushLsn(), written), askedNanos);
    }

    /** Returns a name for a row that no other standby has, so that {@code skip-host} leaves out only this standby. */
    private InstanceKey findNameInChecks(WalSender sender, List<WalSender> all) {
        if (!expected.isNameShared(sender.name())) {
            return sender.name();
        }
        return all.stream().filter(sender::hasNameAndAddressOf).count() == 1
                ? StandbyNames.withAddress(sender.name(), sender.address())
                : StandbyNames.withProcess(sender.name(), sender.pid());
    }

    /**
     * Returns whether a row is the dead WAL sender of a standby that has reconnected, as after a loss of power. Silence
     * alone does not show that, because a second standby of the same name replies only every ten seconds while the
     * primary is idle. So the sender must also have left WAL unconfirmed.
     */
    private boolean isReplacedSender(WalSender sender, List<WalSender> live, long askedNanos) {
        return !live.contains(sender)
                && live.stream().anyMatch(sender::hasNameAndAddressOf)
                && lagSeconds(history.computeLag(sender.flushLsn(), askedNanos)) > CONFIRMATION_SECONDS;
    }

    /**
     * Expects one more standby for each one that is cut off and still answers, while standbys at other client addresses use up its
     * name. Unlike {@link CascadeFinder#takeReplacedStandbys}, this also works after a restart of freno. Removes the
     * connections of those standbys, so that each is added once, and those of the standbys that freno does not expect.
     */
    private void expectStandbysHiddenByNamesakes(
            Map<InstanceKey, LastConnection> connections, List<WalSender> live, long askedNanos) {
        Map.copyOf(connections).forEach((address, last) -> {
            StandbyReport standby = cascades.reportAt(address);
            if (standby == null || standby.isConnected()) {
                return;
            }
            long namesakes = live.stream()
                    .filter(sender -> sender.name().equals(last.name())
                            && !Objects.toString(sender.address(), "").equals(last.clientAddress())
                            && sender.wasConnectedAround(standby.readNanos()))
                    .count();
            long expectedCount = expected.count(last.name());
            if (namesakes >= expectedCount) {
                connections.remove(address);
                if (expectedCount > 0) {
                    expected.addNamesake(last.name(), askedNanos);
                }
            }
        });
    }

    /** Records the connected standbys, and returns a reading for each standby that is not connected. */
    private Map<InstanceKey, StandbyOrSlotReading> findMissingStandbys(
            List<WalSender> live, FormerStandby primary, long askedNanos) {
        String systemIdAndTimeline = history.systemIdAndTimeline();
        if (expected.isNewTimeline(systemIdAndTimeline)) {
            expected.recordPromotion(systemIdAndTimeline, primary);
        }
        List<InstanceKey> names = live.stream().map(WalSender::name).toList();
        additionalSenders.removeIf(sender -> expected.count(sender.name()) == 0);
        live.stream()
                .filter(sender -> Collections.frequency(names, sender.name()) > expected.count(sender.name()))
                .filter(sender -> additionalSenders.stream()
                        .noneMatch(earlier -> earlier.id().equals(sender.id())))
                .toList()
                .forEach(additionalSenders::add);
        for (InstanceKey name : cascades.takeReplacedStandbys(live, each -> expected.count(each) > 0)) {
            if (Collections.frequency(names, name) >= expected.count(name)) {
                expected.addNamesake(name, askedNanos);
            }
        }
        Set<InstanceKey> connected = StandbyNames.numberAll(names);
        expected.followRestoreToEarlierTimeline(systemIdAndTimeline, primary, connected);
        Map<InstanceKey, StandbyOrSlotReading> missing = new HashMap<>();
        expected.findMissing(connected, systemIdAndTimeline, askedNanos)
                .forEach((name, lastNanos) -> missing.put(name, describeMissingStandby(name, lastNanos, askedNanos)));
        return missing;
    }

    private StandbyOrSlotReading describeMissingStandby(InstanceKey name, long lastNanos, long askedNanos) {
        InstanceKey relay = relaysByName.get(name);
        String why =
                (relay == null ? "has not been connected to the primary" : "has not been seen streaming from " + relay)
                        + " for " + WalConsumerMonitor.formatSeconds((askedNanos - lastNanos) / NANOS_PER_SECOND)
                        + ", and holds jobs until it is back or skipped";
        return toFailure(why, KnownProblem.STANDBY_MISSING, askedNanos);
    }

    /**
     * Returns a reading for each physical slot of an unknown standby. Patroni keeps an inactive slot on the primary for a
     * cascading standby, and names each slot after its member.
     */
    private Map<InstanceKey, StandbyOrSlotReading> findUnexplainedSlots(
            Cascade cascade, StandbyAddresses given, long askedNanos) {
        Map<String, Boolean> isExplainedBySlot = new HashMap<>(isInUseBySlot);
        Stream.concat(
                        cascade.senders().stream().map(WalSender::application),
                        given.listed().stream().map(host -> host.host().split("\\.", -1)[0]))
                .map(member -> member.toLowerCase(Locale.ROOT).replaceAll("[-.]", "_"))
                .forEach(slot -> isExplainedBySlot.replace(slot, true));
        String why = "is a physical replication slot whose standby is not connected";
        return (countsSlots ? expected.findUnexplainedSlots(isExplainedBySlot) : Set.<String>of())
                .stream()
                        .collect(Collectors.toMap(
                                slot -> new InstanceKey(KnownStandbys.SLOT_PREFIX + slot, InstanceKey.NO_PORT),
                                _ -> toFailure(why, KnownProblem.STANDBY_OF_SLOT_MISSING, askedNanos)));
    }

    private static double lagSeconds(MetricReading lag) {
        return lag instanceof Value value ? value.value() : Double.POSITIVE_INFINITY;
    }

    private static StandbyOrSlotReading toFailure(String why, KnownProblem cause, long askedNanos) {
        return new StandbyOrSlotReading(
                new Failure(ProbeFailureKind.REPLICATION_BROKEN, new ReadingExplanation(why, cause), askedNanos),
                false);
    }
}
