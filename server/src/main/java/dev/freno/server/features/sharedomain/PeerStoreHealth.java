package dev.freno.server.features.sharedomain;

import dev.freno.core.store.StoreKey;
import dev.freno.server.stores.check.StoreRegistry;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Predicate;

/**
 * The health of this node's stores as reported by the leaders of other freno groups with the same {@code ShareDomain}
 * setting (the peers). A store is unhealthy while any peer's latest report shows that the store has not been healthy
 * for {@link #UNHEALTHY_SECONDS} or more.
 *
 * <p>A report stays valid for {@link #REPORT_LIFETIME} or until the peer's next report, and its times are not
 * extrapolated. So an unreachable peer keeps a store unhealthy for at most {@link #REPORT_LIFETIME}, and never makes a
 * store unhealthy: a domain that is down must not block the other domains.
 *
 * <p>Updated by one thread. {@link #isHealthy} may be called on any thread, and costs one volatile read and a hash
 * lookup. It tests expiry against the given time, so reports expire even if the updating thread stalls.
 */
final class PeerStoreHealth implements StoreRegistry.ShareDomainHealth {
    /** How long a health report from another freno group's leader stays valid. */
    static final Duration REPORT_LIFETIME = Duration.ofSeconds(5);

    /**
     * A store counts as unhealthy if another freno group reports that the store was last healthy at least this many
     * seconds ago.
     */
    static final long UNHEALTHY_SECONDS = 1;

    private final Predicate<StoreKey> stores;
    private final Map<String, PeerReport> reports = new HashMap<>();
    private volatile Map<StoreKey, UnhealthyStoreReport> unhealthyStores = Map.of();

    /**
     * A report by the leader of another freno group that a store is unhealthy.
     *
     * @param peer the peer that reported the longest unhealthy time
     * @param seconds the unhealthy time that the peer reported
     * @param untilNanos when the report expires unless it is renewed
     */
    record UnhealthyStoreReport(String peer, long seconds, long untilNanos) {
        UnhealthyStoreReport mergeUnhealthyReports(UnhealthyStoreReport other) {
            UnhealthyStoreReport longer = other.seconds > seconds ? other : this;
            return new UnhealthyStoreReport(longer.peer, longer.seconds, Math.max(untilNanos, other.untilNanos));
        }
    }

    private record PeerReport(Map<StoreKey, UnhealthyStoreReport> unhealthyStores, long untilNanos) {}

    /**
     * Creates an empty record of the other freno groups' health reports. The predicate selects the stores that this
     * node serves; reports about other stores are ignored.
     */
    PeerStoreHealth(Predicate<StoreKey> stores) {
        this.stores = stores;
    }

    /** Returns true unless an unexpired report from another leader marks the store as unhealthy. */
    @Override
    public boolean isHealthy(StoreKey store, long nowNanos) {
        UnhealthyStoreReport unhealthyReport = unhealthyStores.get(store);
        return unhealthyReport == null || nowNanos >= unhealthyReport.untilNanos;
    }

    /**
     * Returns the stores that other freno groups report as unhealthy. An expired report is included until the next call
     * of {@link #recordPeerReport} or {@link #dropExpiredReports}.
     */
    Map<StoreKey, UnhealthyStoreReport> unhealthyStores() {
        return unhealthyStores;
    }

    /** Records the health report of another freno group's leader, replacing that leader's previous report. */
    void recordPeerReport(String peer, PeerHealthReport peerHealth, long nowNanos) {
        long until = nowNanos + REPORT_LIFETIME.toNanos();
        Map<StoreKey, UnhealthyStoreReport> reportedUnhealthy = new HashMap<>();
        peerHealth.secondsSinceHealthy().forEach((store, seconds) -> {
            if (seconds >= UNHEALTHY_SECONDS && stores.test(store)) {
                reportedUnhealthy.put(store, new UnhealthyStoreReport(peer, seconds, until));
            }
        });
        reports.put(peer, new PeerReport(reportedUnhealthy, until));
        dropExpiredReports(nowNanos);
    }

    /** Drops the expired health reports of other freno groups, and recomputes the set of unhealthy stores. */
    void dropExpiredReports(long nowNanos) {
        reports.values().removeIf(report -> nowNanos >= report.untilNanos);
        Map<StoreKey, UnhealthyStoreReport> all = new HashMap<>();
        reports.values()
                .forEach(report -> report.unhealthyStores.forEach((store, unhealthyReport) ->
                        all.merge(store, unhealthyReport, UnhealthyStoreReport::mergeUnhealthyReports)));
        unhealthyStores = Map.copyOf(all);
    }
}
