package dev.freno.server.sources;

import dev.freno.core.store.InstanceKey;
import dev.freno.core.time.Moments;
import dev.freno.server.config.SourceSettings;
import dev.freno.server.net.HttpFetcher;
import dev.freno.server.sources.HaProxyHosts.HaProxyPage;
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
public final class HostSources implements AutoCloseable {
    private final Moments moments;
    private final HttpFetcher fetcher;
    private final Map<URI, HaProxyPage> haProxies = new ConcurrentHashMap<>();
    private final Map<ProxySqlAdmin.Access, ProxySqlAdmin> proxySqls = new ConcurrentHashMap<>();

    /**
     * The ProxySQL and Patroni discoveries, by their settings. They remember hosts that they have seen earlier, so they
     * are cached to survive a reload of the store.
     */
    private final Map<SourceSettings, HostSource> statefulSources = new ConcurrentHashMap<>();

    record StaticHosts(List<InstanceKey> hosts) implements HostSource {
        @Override
        public HostList fetch(Duration deadline) {
            return HostList.of(hosts);
        }

        @Override
        public String describe() {
            return "the configuration";
        }
    }

    public HostSources(Vertx vertx, Moments moments) {
        this.moments = moments;
        this.fetcher = new HttpFetcher(vertx);
    }

    /** Returns the host discovery for these settings, without fetching any hosts yet. */
    public HostSource of(SourceSettings settings) {
        return switch (settings) {
            case SourceSettings.Static fixed -> new StaticHosts(fixed.hosts());
            case SourceSettings.HaProxy proxy ->
                new HaProxyHosts(
                        proxy,
                        proxy.addresses().stream()
                                .distinct()
                                .map(address -> haProxies.computeIfAbsent(
                                        address, first -> new HaProxyPage(first, fetcher, moments)))
                                .toList(),
                        moments);
            case SourceSettings.ProxySql proxy ->
                statefulSources.computeIfAbsent(proxy, _ -> createProxySqlSource(proxy));
            case SourceSettings.Vitess vitess -> new VitessHosts(vitess, fetcher);
            case SourceSettings.Patroni patroni ->
                statefulSources.computeIfAbsent(patroni, _ -> new PatroniHosts(patroni, fetcher, moments));
            case SourceSettings.Dns dns -> new DnsHosts(dns, NameServers::ofSystem, moments);
        };
    }

    private HostSource createProxySqlSource(SourceSettings.ProxySql proxy) {
        return new ProxySqlHosts(
                proxy,
                proxy.addresses().stream()
                        .map(address -> new ProxySqlAdmin.Access(address, proxy.user(), proxy.password(), proxy.tls()))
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
