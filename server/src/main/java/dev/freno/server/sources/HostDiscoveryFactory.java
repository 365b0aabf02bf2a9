package dev.freno.server.sources;

import dev.freno.core.rules.Rules;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.store.StoreKey;
import dev.freno.core.time.TimeSource;
import dev.freno.server.config.HostDiscoverySettings;
import dev.freno.server.config.StoreConfig;
import dev.freno.server.net.ConnectionBudget;
import dev.freno.server.net.fetch.HttpFetcher;
import dev.freno.server.sources.HaProxyDiscovery.HaProxyStatsFetcher;
import dev.freno.server.sources.replication.DiscoveryLogin;
import dev.freno.server.sources.replication.KnownClusterFile;
import dev.freno.server.sources.replication.KnownServersDirectory;
import dev.freno.server.sources.replication.ReplicationDiscovery;
import dev.freno.server.sources.replication.SavedStandbys;
import io.vertx.core.Vertx;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Creates the configured host discovery of each store, and holds the resources that stores share: the HTTP client, and
 * the responses of HAProxy and ProxySQL. Each freno node has one instance. Thread-safe.
 */
public final class HostDiscoveryFactory implements AutoCloseable {
    private final TimeSource moments;
    private final HttpFetcher fetcher;
    private final ConnectionBudget connections;
    private final KnownServersDirectory knownServersDirectory;
    private final FormerStoreFiles formerStores;
    private final StoreRenamings renamings;
    private final Supplier<Rules> rules;
    private final Map<StoreKey, KnownClusterFile> knownClusters = new ConcurrentHashMap<>();
    private final Map<String, SavedStandbys> savedStandbys = new ConcurrentHashMap<>();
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

    /** Creates host discoveries that keep nothing across a restart, and that no operator's rule affects. */
    public HostDiscoveryFactory(Vertx vertx, TimeSource moments) {
        this(
                new HttpFetcher(vertx),
                moments,
                ConnectionBudget.forService(moments),
                null,
                new FormerStoreFiles(),
                () -> Rules.NONE);
    }

    /**
     * Creates the host discoveries of a node.
     *
     * @param fetcher is closed with this factory
     * @param knownServersDirectory where discovery by replication keeps the servers that it has found; null for nowhere
     * @param rules supplies the node's present rules
     */
    public HostDiscoveryFactory(
            HttpFetcher fetcher,
            TimeSource moments,
            ConnectionBudget connections,
            @Nullable Path knownServersDirectory,
            FormerStoreFiles formerStores,
            Supplier<Rules> rules) {
        this.formerStores = formerStores;
        this.renamings = new StoreRenamings(knownServersDirectory);
        this.knownServersDirectory = new KnownServersDirectory(knownServersDirectory, formerStores);
        this.rules = rules;
        this.connections = connections;
        this.moments = moments;
        this.fetcher = fetcher;
    }

    /** Prepares the files of known servers for a configuration. Must be called before any of its new stores starts. Blocks. */
    public void setConfiguredStores(Map<StoreKey, StoreConfig> stores) {
        formerStores.setConfiguredStores(stores.keySet());
        Map<StoreKey, String> hostSettings = new HashMap<>();
        stores.forEach((key, store) -> {
            // Of the stores with a list, only those of PostgreSQL save servers.
            if (store.source() instanceof HostDiscoverySettings.StaticList
                    && !key.type().equals("postgresql")) {
                return;
            }
            String database = store.kind() instanceof DiscoveryLogin login ? login.subscribedDatabase() : "";
            hostSettings.put(key, key.type() + " " + database + " " + describeHostSettings(store.source()));
        });
        renamings.recordConfiguration(hostSettings);
    }

    private String describeHostSettings(HostDiscoverySettings settings) {
        return switch (settings) {
            case HostDiscoverySettings.StaticList fixed -> "list " + new TreeSet<>(fixed.hosts());
            case HostDiscoverySettings.Replication replication ->
                "seeds " + new TreeSet<>(replication.seeds()) + " " + new TreeSet<>(replication.replicas());
            case HostDiscoverySettings.ProxySql proxy ->
                "ProxySQL " + proxy.hostgroup() + " " + new TreeSet<>(proxy.addresses());
            default -> create(settings).describe();
        };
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
            case HostDiscoverySettings.Replication replication -> createReplicationDiscovery(replication);
            case HostDiscoverySettings.Dns dns -> new DnsDiscovery(dns, ResolverConfig::readResolvConf, moments);
        };
    }

    private HostDiscoverySource createReplicationDiscovery(HostDiscoverySettings.Replication settings) {
        KnownClusterFile file = knownClusters.computeIfAbsent(
                Objects.requireNonNull(settings.store()).key(), knownServersDirectory::openFile);
        return new ReplicationDiscovery(settings, file, rules, connections, moments);
    }

    /** Returns the standbys of one PostgreSQL cluster for a starting store without seeds. The standbys outlast reloads. */
    public SavedStandbys savedStandbysOf(StoreKey store, String systemId) {
        SavedStandbys standbys = savedStandbys.computeIfAbsent(
                systemId + " " + store, _ -> new SavedStandbys(knownServersDirectory, store, systemId, rules));
        standbys.recordStoreStart();
        return standbys;
    }

    /** Returns the saved standbys of the given stores, with one entry for each PostgreSQL cluster that a store has probed. */
    public List<SavedStandbys> listSavedStandbys(Set<StoreKey> stores) {
        return savedStandbys.values().stream()
                .filter(standbys -> stores.contains(standbys.store()))
                .toList();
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

    /** Ends the writes of known servers, and closes the HTTP client that all host discoveries share. Idempotent. */
    @Override
    public void close() {
        knownClusters.values().forEach(KnownClusterFile::stopWriting);
        savedStandbys.values().forEach(SavedStandbys::stopWriting);
        fetcher.close();
    }
}
