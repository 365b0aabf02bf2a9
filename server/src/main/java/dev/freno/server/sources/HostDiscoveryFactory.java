package dev.freno.server.sources;

import dev.freno.core.store.InstanceKey;
import dev.freno.core.time.TimeSource;
import dev.freno.server.config.HostDiscoverySettings;
import dev.freno.server.net.HttpFetcher;
import dev.freno.server.sources.HaProxyDiscovery.HaProxyStatsFetcher;
import io.vertx.core.Vertx;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Creates the configured host discovery of each store, and holds the resources that stores share: the HTTP client, and
 * the responses of HAProxy and ProxySQL. Each freno node has one instance. Thread-safe.
 */
public final class HostDiscoveryFactory implements AutoCloseable {
    private final TimeSource moments;
    private final HttpFetcher fetcher;
    private final Map<URI, HaProxyStatsFetcher> haProxies = new ConcurrentHashMap<>();
    private final Map<ProxySqlAdmin.AdminLogin, ProxySqlAdmin> proxySqls = new ConcurrentHashMap<>();

    /**
     * The ProxySQL and Patroni discoveries, by their settings. They remember hosts that they have seen earlier, so they
     * are cached to survive a reload of the store.
     */
    private final Map<HostDiscoverySettings, HostDiscoverySource> statefulSources = new ConcurrentHashMap<>();

    record StaticDiscovery(List<InstanceKey> hosts) implements HostDiscoverySource {
        @Override
        public DiscoveredHosts fetchHosts(Duration deadline) {
            return DiscoveredHosts.of(hosts);
        }

        @Override
        public String describe() {
            return "the configuration";
        }
    }

    public HostDiscoveryFactory(Vertx vertx, TimeSource moments) {
        this.moments = moments;
        this.fetcher = new HttpFetcher(vertx);
    }

    /** Returns the host discovery for these settings, without fetching any hosts yet. */
    public HostDiscoverySource create(HostDiscoverySettings settings) {
        return switch (settings) {
            case HostDiscoverySettings.StaticList fixed -> new StaticDiscovery(fixed.hosts());
            case HostDiscoverySettings.HaProxy proxy ->
                new HaProxyDiscovery(
                        proxy,
                        proxy.addresses().stream()
                                .distinct()
                                .map(address -> haProxies.computeIfAbsent(
                                        address, first -> new HaProxyStatsFetcher(first, fetcher, moments)))
                                .toList(),
                        moments);
            case HostDiscoverySettings.ProxySql proxy ->
                statefulSources.computeIfAbsent(proxy, _ -> createProxySqlDiscovery(proxy));
            case HostDiscoverySettings.Vitess vitess -> new VitessDiscovery(vitess, fetcher);
            case HostDiscoverySettings.Patroni patroni ->
                statefulSources.computeIfAbsent(patroni, _ -> new PatroniDiscovery(patroni, fetcher, moments));
            case HostDiscoverySettings.Dns dns -> new DnsDiscovery(dns, ResolverConfig::readResolvConf, moments);
        };
    }

    private HostDiscoverySource createProxySqlDiscovery(HostDiscoverySettings.ProxySql proxy) {
        return new ProxySqlDiscovery(
                proxy,
                proxy.addresses().stream()
                        .map(address ->
                                new ProxySqlAdmin.AdminLogin(address, proxy.user(), proxy.password(), proxy.tls()))
                        .map(access -> proxySqls.computeIfAbsent(access, first -> new ProxySqlAdmin(first, moments)))
                        .toList(),
                moments);
    }

    /** Closes the HTTP client that the host discoveries of all stores share. Idempotent. */
    @Override
    public void close() {
        fetcher.close();
    }
}
