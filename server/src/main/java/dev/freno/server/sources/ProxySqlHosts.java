package dev.freno.server.sources;

import dev.freno.core.store.InstanceKey;
import dev.freno.core.time.Moments;
import dev.freno.server.config.SourceSettings;
import dev.freno.server.net.FetchException;
import dev.freno.server.sources.ProxySqlAdmin.PoolTable;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Discovers the servers of a ProxySQL hostgroup, using the first of several admin interfaces that responds. */
final class ProxySqlHosts implements HostSource {
    private static final long NEVER = Long.MAX_VALUE;

    private final SourceSettings.ProxySql settings;
    private final Alternatives<ProxySqlAdmin> admins;
    private final Moments moments;

    /**
     * For each server that was offline or shunned, the time from which the server counts as recovered. The value is
     * {@link #NEVER} until ProxySQL reports the server as ONLINE.
     */
    private final Map<InstanceKey, Long> recoveredAtNanos = new HashMap<>();

    /** The servers last seen in the hostgroup, including servers that ProxySQL has moved out, perhaps for their lag. */
    private Set<InstanceKey> trackedServers = Set.of();

    ProxySqlHosts(SourceSettings.ProxySql settings, List<ProxySqlAdmin> admins, Moments moments) {
        this.settings = settings;
        this.admins = new Alternatives<>(admins, moments);
        this.moments = moments;
    }

    @Override
    public HostList fetch(Duration deadline) throws FetchException {
        return admins.fetchFromFirstAvailable((admin, limit) -> hosts(admin.ask(limit)), deadline);
    }

    synchronized HostList hosts(SharedAnswer.DatedValue<PoolTable> table) throws FetchException {
        Map<InstanceKey, String> servers = table.value().servers(settings.hostgroup());
        for (InstanceKey host : trackedServers) {
            String moved = table.value().moved(host);
            if (moved != null) {
                servers.putIfAbsent(host, moved);
            }
        }
        trackedServers = Set.copyOf(servers.keySet());
        long now = moments.now().nanos();
        recoveredAtNanos.keySet().retainAll(servers.keySet());
        Set<InstanceKey> hosts = new HashSet<>();
        Map<InstanceKey, String> unsure = new HashMap<>();
        Set<InstanceKey> removed = new HashSet<>();
        servers.forEach((host, status) -> {
            switch (status) {
                // ProxySQL shuns this server for its replication lag, which is exactly the lag that freno must see.
                case "SHUNNED_REPLICATION_LAG" -> {
                    recoveredAtNanos.remove(host);
                    hosts.add(host);
                }
                // A dead server is briefly ONLINE each time ProxySQL retries it, so wait before counting it again.
                case "ONLINE" -> {
                    recoveredAtNanos.replace(
                            host, NEVER, now + settings.ignoreServerTtl().toNanos());
                    if (now < recoveredAtNanos.getOrDefault(host, now)) {
                        unsure.put(
                                host,
                                "back for less than "
                                        + settings.ignoreServerTtl().toSeconds() + " s");
                    } else {
                        hosts.add(host);
                    }
                }
                case "OFFLINE_SOFT", PoolTable.GONE -> {
                    recoveredAtNanos.put(host, NEVER);
                    removed.add(host);
                }
                default -> {
                    recoveredAtNanos.put(host, NEVER);
                    unsure.put(host, status);
                }
            }
        });
        return new HostList(hosts, unsure, removed, Duration.ofNanos(now - table.askedNanos()), null);
    }

    @Override
    public String describe() {
        return "ProxySQL hostgroup " + settings.hostgroup();
    }
}
