package dev.freno.server.config;

import dev.freno.core.store.InstanceKey;
import dev.freno.server.config.TrustedProxies.Network;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Everything a node is told at start.
 *
 * @param stores ordered by key
 * @param defaultThrottleTtl how long a throttle without a TTL lasts; zero is for ever
 * @param stateDirectory where the node keeps what it knows; the group, where it has files, too. It and all above it may be missing; null
 *     for nowhere but in memory
 * @param keptPast for how long what happened and how it was is kept; zero for not at all
 * @param features the settings of features, see {@link #settings}
 * @param untilRestart all values that take effect only when a node starts, by the paths of their keys
 */
public record NodeConfig(
        int listenPort,
        @Nullable InstanceKey httpAdvertise,
        WebSettings web,
        BrowserSettings browsers,
        AccessSettings access,
        TrustedProxies proxies,
        Identity identity,
        GroupSettings group,
        List<StoreConfig> stores,
        Following following,
        Duration defaultThrottleTtl,
        @Nullable Path stateDirectory,
        Duration keptPast,
        List<FeatureSettings> features,
        Map<String, Object> untilRestart) {

    public NodeConfig {
        stores = List.copyOf(stores);
        features = List.copyOf(features);
        untilRestart = Collections.unmodifiableMap(new LinkedHashMap<>(untilRestart));
    }

    /**
     * Reads a whole configuration. The result must not be used if a problem was reported.
     *
     * @param groupReader returns the settings of the node's group
     */
    static NodeConfig read(Section root, Plugins plugins, BiFunction<Section, Identity, GroupSettings> groupReader) {
        int port = root.integer("ListenPort");
        Identity identity = Identity.read(root);
        root.flag("EnableProfiling"); // without effect, but it has a type
        return new NodeConfig(
                port,
                root.maybe("HttpAdvertise", text -> reachable(InstanceKey.parse(text, Math.max(1, port)))),
                WebSettings.read(root),
                new BrowserSettings(Set.copyOf(root.items("Hosts", NodeConfig::hostAlone)), root.flag("MutatingGet")),
                AccessSettings.read(root),
                new TrustedProxies(root.items("TrustedProxies", Network::parse)),
                identity,
                groupReader.apply(root, identity),
                StoreReader.readAll(root.section("Stores"), plugins),
                new Following(
                        root.millis("StandbyProbeMillis"), root.choice("FollowerRequests", FollowerRequests.class)),
                Duration.ofMinutes(root.integer("DefaultThrottleTTLMinutes")),
                stateDirectory(root),
                Duration.ofHours(root.integer("HistoryHours")),
                plugins.read(feature -> feature.read(root)),
                root.context().untilRestart());
    }

    /** Returns the same configuration with other stores, which must be ordered by key. */
    public NodeConfig withStores(List<StoreConfig> others) {
        return new NodeConfig(
                listenPort,
                httpAdvertise,
                web,
                browsers,
                access,
                proxies,
                identity,
                group,
                others,
                following,
                defaultThrottleTtl,
                stateDirectory,
                keptPast,
                features,
                untilRestart);
    }

    /** The settings of a feature, by their type. */
    public <T> T settings(Class<T> type) {
        return Plugins.find(features, type);
    }

    /** A node that asked the leader at an address of all interfaces would ask itself. */
    private static InstanceKey reachable(InstanceKey address) {
        if (isEveryInterface(address.host())) {
            throw new IllegalArgumentException(
                    "'" + address + "' is where to listen on all interfaces, and nothing that other nodes can reach");
        }
        return address;
    }

    static boolean isEveryInterface(String host) {
        return Set.of("0.0.0.0", "::", "0:0:0:0:0:0:0:0").contains(host);
    }

    private static String hostAlone(String text) {
        if (!InstanceKey.parse(text, 1).host().equals(text)) {
            throw new IllegalArgumentException("'" + text + "' is not a host name alone: it counts with any port");
        }
        return text.toLowerCase(Locale.ROOT);
    }

    /** Null where none is named and there is no usual place. */
    static @Nullable Path stateDirectory(Section root) {
        Path configured = root.path("RaftDataDir");
        return configured == null ? root.context().stateDirectory() : configured;
    }

    /** The keys that differ from those that a node was started with, and that it can follow only when it is started again. */
    public List<String> waitingForRestart(NodeConfig started) {
        return Stream.concat(untilRestart.keySet().stream(), started.untilRestart.keySet().stream())
                .filter(path -> !Objects.equals(untilRestart.get(path), started.untilRestart.get(path)))
                .map(path -> path.split("\\.", 2)[0])
                .distinct()
                .toList();
    }

    /** What an operator should know where whoever reaches this node from elsewhere may give commands; null where that is not so. */
    public @Nullable String openAccess() {
        return openAccess(access.anonymous());
    }

    /** The same after a change of what everybody may do. */
    public @Nullable String openAccess(AccessLevel anonymous) {
        return anonymous.compareTo(AccessLevel.OPERATE) < 0 || GroupSettings.isLoopback(web.host())
                ? null
                : "everybody who reaches this node may throttle apps and skip hosts: \"Anonymous\": \"ask\" in the"
                        + " configuration ends that";
    }

    /**
     * How HTTP is served, besides its port.
     *
     * @param tls null for HTTP in the clear
     */
    public record WebSettings(String host, @Nullable WebTls tls) {
        /** As the original does it: in the clear, on all interfaces. */
        public static final WebSettings DEFAULT = new WebSettings("", null);

        static WebSettings read(Section root) {
            return new WebSettings(root.text("ListenHost"), WebTls.read(root));
        }

        /** What URLs begin with, for clients on this machine; with a host that is none, one that cannot be asked. */
        public String localUrl(int port) {
            boolean isAnywhere = host.isEmpty() || isEveryInterface(host);
            String shown = host.contains(":") ? "[" + host + "]" : host;
            return (tls == null ? "http://" : "https://") + (isAnywhere ? "localhost" : shown) + ":" + port;
        }
    }

    /**
     * What keeps other web sites from using the browsers of people who can reach a node.
     *
     * @param hosts the names under which clients know the node, in lower case and without ports; empty where any name is fine
     */
    public record BrowserSettings(Set<String> hosts, boolean mutatingGet) {
        /** As the original does it. */
        public static final BrowserSettings DEFAULT = new BrowserSettings(Set.of(), true);
    }

    /**
     * Where a node belongs. Each of these may be empty but the domain.
     *
     * @param domain the group's name; where not configured, {@code <dataCenter>:<environment>}
     */
    public record Identity(String dataCenter, String environment, String domain, String shareDomain) {
        private static Identity read(Section root) {
            String dataCenter = root.text("DataCenter");
            String environment = root.text("Environment");
            String domain = root.text("Domain");
            String usual = dataCenter + ":" + environment;
            return new Identity(dataCenter, environment, domain.isEmpty() ? usual : domain, root.text("ShareDomain"));
        }
    }

    /** What a node does while another one leads. */
    public record Following(Duration probeInterval, FollowerRequests requests) {}

    /** What a node that does not lead does with checks and commands. */
    public enum FollowerRequests {
        /** Asks the leader, and passes its answer on. */
        FORWARD,
        /** Says that it does not lead. */
        REFUSE
    }
}
