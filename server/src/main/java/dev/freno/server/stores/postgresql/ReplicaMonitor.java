package dev.freno.server.stores.postgresql;

import dev.freno.core.reading.MetricReading.Failure;
import dev.freno.core.reading.ProbeFailureKind;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.time.TimeSource;
import dev.freno.server.net.QueryResult;
import dev.freno.server.net.SqlConnection;
import dev.freno.server.sources.KnownStandbys;
import dev.freno.server.sources.replication.SavedStandbys;
import dev.freno.server.stores.probe.DatabaseSession.StandbyOrSlotReading;
import dev.freno.server.topology.ReportedReplicas;
import java.io.IOException;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Measures the metric {@code standbys} of one cluster: the lag of each standby and subscription that a server reports, unless
 * the store lists it. Thread-safe.
 */
final class ReplicaMonitor {
    private final StandbyPoller poller;
    private final Supplier<StandbyAddresses> addresses;
    private final StandbyLagReader standbys;
    private final SubscriptionFinder subscriptions = new SubscriptionFinder();
    private final SubscriberLagReader subscribers = new SubscriberLagReader();
    private final Set<String> namedSlots;
    private final TimeSource moments;

    /** The known standbys of a store with seeds, which its host discovery saves; otherwise those in memory. */
    private volatile AtomicReference<KnownStandbys> known = new AtomicReference<>(KnownStandbys.NONE);

    /** Replaces {@link #known} in a store with a list or an inventory. */
    private volatile @Nullable SavedStandbys file;

    private volatile Set<String> foundSlots = Set.of();

    /** @param namedSlots the logical slots that the metric {@code subscribers} measures */
    ReplicaMonitor(
            StandbyPoller poller,
            Supplier<StandbyAddresses> addresses,
            boolean countsSlots,
            Set<String> namedSlots,
            TimeSource moments) {
        this.poller = poller;
        this.addresses = addresses;
        this.standbys = new StandbyLagReader(poller, addresses, countsSlots);
        this.namedSlots = namedSlots;
        this.moments = moments;
    }

    void useKnownStandbys(AtomicReference<KnownStandbys> ofDiscovery) {
        known = ofDiscovery;
    }

    void useFile(SavedStandbys saved) {
        file = saved;
    }

    /** Must be called before {@link #useKnownStandbys}. */
    void inheritStateFrom(ReplicaMonitor before) {
        standbys.inheritStateFrom(before.standbys);
        subscribers.inheritStateFrom(before.subscribers);
        known = new AtomicReference<>(Objects.requireNonNull(before.known.get()));
        foundSlots = before.foundSlots;
    }

    /** Returns the known standbys, without those that an operator has forgotten since the last probe. */
    KnownStandbys readKnownStandbys() {
        SavedStandbys saved = file;
        try {
            return Objects.requireNonNull(
                    (saved == null ? known : saved.load(moments.now().epochMillis())).get());
        } catch (IOException damaged) {
            // The probes of this cluster have reported the damaged file.
            return KnownStandbys.NONE;
        }
    }

    /** Holds jobs until standbys with these names have connected, or are skipped or forgotten. */
    void expectStandbys(Set<InstanceKey> names) {
        standbys.expectStandbys(names);
    }

    /** Returns the slots of the subscriptions that freno has found. */
    Set<String> foundSlots() {
        return foundSlots;
    }

    Map<InstanceKey, StandbyOrSlotReading> queryLags(SqlConnection primary, InstanceKey address, long askedNanos)
            throws SQLException {
        SavedStandbys saved = file;
        if (saved != null) {
            try {
                known = saved.loadForPrimary(
                        address, addresses.get().listed(), moments.now().epochMillis());
            } catch (IOException damaged) {
                Failure failure =
                        new Failure(ProbeFailureKind.NO_DATA, String.valueOf(damaged.getMessage()), askedNanos);
                return Map.of(
                        new InstanceKey("standbys", InstanceKey.NO_PORT), new StandbyOrSlotReading(failure, false));
            }
        }
        QueryResult position = primary.query(PrimaryWalHistory.POSITION);
        Set<String> slots = new HashSet<>(
                subscriptions.findSlots(primary, PrimaryWalHistory.timelineOf(position), known, askedNanos));
        slots.removeAll(namedSlots);
        foundSlots = Set.copyOf(slots);
        Map<InstanceKey, StandbyOrSlotReading> lags =
                new HashMap<>(subscribers.queryLags(primary, position, slots, askedNanos));
        lags.putAll(standbys.queryLags(primary, address, position, known, askedNanos));
        if (saved != null) {
            saved.save();
        }
        return lags;
    }

    /** Returns whether the store lists the instance endpoint of an Aurora reader, which begins with the reader's name. */
    boolean listsAuroraReader(InstanceKey reader) {
        String prefix = reader.host().replaceFirst("^reader\\.", "") + ".";
        return addresses.get().listed().stream().anyMatch(host -> host.host().startsWith(prefix));
    }

    /** Adds what freno cannot see to the primary's report, and removes the slots that count. */
    ReportedReplicas completeReport(ReportedReplicas reported) {
        return reported.withLogicalSlots(reported.logicalSlots().stream()
                        .filter(slot -> !foundSlots.contains(slot))
                        .toList())
                .withUnreachableStandbys(standbys.unreachableStandbys());
    }

    /** Closes the connections to the standbys. The next probe opens them again. */
    void disconnect() {
        poller.disconnect();
    }
}
