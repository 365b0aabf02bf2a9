package dev.freno.bench.simulation;

import dev.freno.bench.simulation.Scene.Database;
import dev.freno.bench.simulation.Scene.Hosts;
import dev.freno.bench.simulation.SimulatedHaProxy.Listing;
import dev.freno.core.rules.Rules;
import dev.freno.core.time.TimeSource;
import dev.freno.server.Features;
import dev.freno.server.config.ConfigLoader;
import dev.freno.server.config.HostDiscoverySettings;
import dev.freno.server.config.StoreConfig;
import dev.freno.server.net.ConnectionBudget;
import dev.freno.server.net.fetch.HttpFetcher;
import dev.freno.server.sources.FormerStoreFiles;
import dev.freno.server.sources.HostDiscoveryFactory;
import dev.freno.server.sources.HostDiscoverySource;
import dev.freno.server.sources.InventoryFiles;
import dev.freno.server.stores.RunningStores;
import dev.freno.server.stores.probe.ServerSettings;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The store of a {@link SceneRun}: a configuration as a user would write it, freno's real host discovery, and the directory
 * in which the node keeps its known servers.
 */
final class SceneStore implements SimulatedInventory, AutoCloseable {
    private final SceneServers servers;
    private final SimulatedLogins logins;
    private final Vertx vertx;
    private final int dormantProbeMillis;

    /** The servers that a list or a pool names. Replicas that join later are not added. */
    private final List<SimulatedServer> listed;

    private final @Nullable SimulatedHaProxy proxy;
    private final Path root;
    private Path directory;

    /** The directory as it was when the node was killed; null if the node stops cleanly. */
    private @Nullable Path directoryAtKill;

    /** The host discoveries of the node's present process; null until that process needs one. */
    private @Nullable HostDiscoveryFactory discoveries;

    private @Nullable InventoryFiles savedHosts;

    SceneStore(SceneServers servers, SimulatedLogins logins, int dormantProbeMillis, Vertx vertx) {
        this.servers = servers;
        this.logins = logins;
        this.vertx = vertx;
        this.dormantProbeMillis = dormantProbeMillis;
        SimulatedServer primary = servers.cluster.primary;
        this.listed = servers.all().stream()
                .filter(server -> servers.setup.database() != Database.POSTGRESQL
                        || server == primary
                        || (primary.address.equals(server.sourceAddress) && !server.isSubscriber))
                .toList();
        this.proxy = servers.setup.hosts() == Hosts.POOL ? new SimulatedHaProxy(vertx, listed) : null;
        try {
            this.root = Files.createTempDirectory("freno-simulation-");
            this.directory = Files.createTempDirectory(root, "node");
        } catch (IOException unwritable) {
            throw new UncheckedIOException(unwritable);
        }
    }

    StoreConfig parseConfig(double threshold) {
        String floating = "\"" + SceneServers.FLOATING_ADDRESS + "\"";
        String hosts =
                switch (servers.setup.hosts()) {
                    case SEED -> "\"ReplicationSettings\": {\"Seeds\": [%s]}".formatted(floating);
                    case SEED_AND_REPLICAS ->
                        "\"ReplicationSettings\": {\"Seeds\": [%s], \"Replicas\": [%s]}"
                                .formatted(floating, quoteAddresses(listed.subList(1, listed.size())));
                    case LIST -> "\"StaticHostsSettings\": {\"Hosts\": [%s]}".formatted(quoteAddresses(listed));
                    case LIST_OF_PRIMARY -> "\"StaticHostsSettings\": {\"Hosts\": [%s]}".formatted(floating);
                    case POOL ->
                        "\"HAProxySettings\": {\"Addresses\": \"%s\", \"PoolName\": \"%s\"}"
                                .formatted(proxy().url(), SimulatedHaProxy.POOL);
                };
        String text = """
                {"%s": {"User": "freno", "Port": %s, "ThrottleThreshold": %s, "DormantProbeMillis": %s,
                  "Clusters": {"%s": {%s}}}}
                """.formatted(
                        servers.setup.database() == Database.POSTGRESQL ? "PostgreSQL" : "MySQL",
                        SimulatedServer.PORT,
                        threshold,
                        dormantProbeMillis,
                        SimulatedFrenoNode.NAME,
                        hosts);
        StoreConfig store =
                ConfigLoader.parseStores(text, Map.of(), Features.PLUGINS).getFirst();
        return new StoreConfig(
                store.spec(),
                ServerSettings.of(store).withLogins(logins),
                store.probe(),
                store.source(),
                store.ignoredHosts(),
                store.httpCheck(),
                store.httpMetrics(),
                store.features());
    }

    private static String quoteAddresses(List<SimulatedServer> hosts) {
        return hosts.stream().map(server -> "\"" + server.address + "\"").collect(Collectors.joining(", "));
    }

    boolean lists(SimulatedServer server) {
        return listed.contains(server);
    }

    /** Returns whether the configuration or the pool has a server's address, so that freno needs no time to find it. */
    boolean namesFromTheStart(SimulatedServer server) {
        return !servers.setup.hosts().isOnlyPrimary() && lists(server);
    }

    SimulatedHaProxy proxy() {
        if (proxy == null) {
            throw new IllegalStateException("the store has no pool");
        }
        return proxy;
    }

    Listing listingOf(SimulatedServer server) {
        return proxy == null ? Listing.LISTED : proxy.listingOf(server);
    }

    @Override
    public HostDiscoverySettings settings() {
        return parseConfig(1).source();
    }

    @Override
    public HostDiscoverySource startDiscovery(
            HostDiscoverySettings settings, Supplier<Rules> rules, TimeSource moments) {
        return openDiscoveries(rules, moments).create(settings);
    }

    @Override
    public void provideSavedStandbys(RunningStores stores, Supplier<Rules> rules, TimeSource moments) {
        HostDiscoveryFactory sources = openDiscoveries(rules, moments);
        stores.useSavedStandbys(sources::savedStandbysOf);
    }

    private HostDiscoveryFactory openDiscoveries(Supplier<Rules> rules, TimeSource moments) {
        if (discoveries == null) {
            discoveries = new HostDiscoveryFactory(
                    new HttpFetcher(vertx),
                    moments,
                    ConnectionBudget.forService(moments),
                    directory,
                    new FormerStoreFiles(),
                    rules);
        }
        return discoveries;
    }

    @Override
    public InventoryFiles openSavedHosts(TimeSource moments) {
        savedHosts = new InventoryFiles(directory, moments);
        return savedHosts;
    }

    /** Makes the next restart lose what the node saves from now on, as after {@code SIGKILL}. */
    void freezeDirectory() {
        // These files are written at once, but on a real thread, which may be far behind the simulated clock.
        closeSavedHosts();
        try (Stream<Path> files = Files.walk(directory)) {
            Path copy = Files.createTempDirectory(root, "node");
            for (Path file : files.skip(1).toList()) {
                Files.copy(file, copy.resolve(directory.relativize(file)));
            }
            directoryAtKill = copy;
        } catch (IOException unwritable) {
            throw new UncheckedIOException(unwritable);
        }
    }

    @Override
    public void onNodeRestart() {
        closeDiscoveries();
        directory = directoryAtKill == null ? directory : directoryAtKill;
        directoryAtKill = null;
    }

    private void closeSavedHosts() {
        if (savedHosts != null) {
            savedHosts.close();
            savedHosts = null;
        }
    }

    private void closeDiscoveries() {
        closeSavedHosts();
        if (discoveries != null) {
            discoveries.close();
            discoveries = null;
        }
    }

    @Override
    public void close() {
        closeDiscoveries();
        if (proxy != null) {
            proxy.close();
        }
        try (Stream<Path> files = Files.walk(root)) {
            for (Path file : files.toList().reversed()) {
                Files.delete(file);
            }
        } catch (IOException undeletable) {
            throw new UncheckedIOException(undeletable);
        }
    }
}
