package dev.freno.server.stores.postgresql;

import dev.freno.core.store.InstanceKey;
import dev.freno.server.sources.KnownStandbys;
import java.util.HashSet;
import java.util.Set;

/**
 * Finds the standbys that a cluster leaves behind when another cluster takes the address of its primary. After {@code pg_upgrade},
 * for example, the old standbys keep serving reads, but receive no more WAL. A standby that has been stopped, or that still
 * streams from the old primary at another address, is not left behind.
 */
final class CutOffStandbys {
    private CutOffStandbys() {}

    /**
     * Logs in once to each standby of the former cluster, and returns the names of those that are cut off. Blocks.
     *
     * @param poller a new poller for the system identifier of the former cluster
     * @param primary the address that now leads to another cluster
     */
    static Set<InstanceKey> find(
            CascadeFinder.Poller poller, KnownStandbys former, InstanceKey primary, long nowNanos) {
        Set<InstanceKey> addresses = former.lastConnections().keySet();
        poller.beginProbe(nowNanos, false);
        Set<InstanceKey> names = new HashSet<>();
        poller.poll(addresses, addresses).forEach((address, standby) -> {
            KnownStandbys.LastConnection last = former.lastConnections().get(address);
            if (last != null && (!standby.isConnected() || primary.equals(standby.source()))) {
                names.add(last.name());
            }
        });
        poller.retain(Set.of());
        return names;
    }
}
