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
 * The complete, validated configuration of a freno node.
 *
 * @param stores ordered by key
 * @param defaultThrottleTtl how long a throttle without a TTL lasts; zero means forever
 * @param stateDirectory the directory for the node's data, including the raft log. The directory and its parents need
 *     not exist; null to keep everything in memory
 * @param keptPast how long events and metric history are retained ({@code HistoryHours})
 * @param features the settings of features, see {@link #settings}
 * @param untilRestart the values of all keys that take effect only after a restart, by key path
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
        // EnableProfiling is a key of the original freno. It has no effect here, but its type is checked.
        root.flag("EnableProfiling");
        return new NodeConfig(
                port,
                root.maybe(
                        "HttpAdvertise", text -> requireReachableAddress(InstanceKey.parse(text, Math.max(1, port)))),
                WebSettings.read(root),
                new BrowserSettings(
                        Set.copyOf(root.items("Hosts", NodeConfig::parseHostWithoutPort)), root.flag("MutatingGet")),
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

    /** Returns the settings of the feature that uses this settings class. */
    public <T> T settings(Class<T> type) {
        return Plugins.find(features, type);
    }

    /** Rejects a wildcard such as 0.0.0.0 as advertised address: a follower would forward requests to itself. */
    private static InstanceKey requireReachableAddress(InstanceKey address) {
        if (isEveryInterface(address.host())) {
            throw new IllegalArgumentException(
                    "'" + address + "' is where to listen on all interfaces, and nothing that other nodes can reach");
        }
        return address;
    }

    static boolean isEveryInterface(String host) {
        return Set.of("0.0.0.0", "::", "0:0:0:0:0:0:0:0").contains(host);
    }

    private static String parseHostWithoutPort(String text) {
        if (!InstanceKey.parse(text, 1).host().equals(text)) {
            throw new IllegalArgumentException("'" + text + "' is not a host name alone: it counts with any port");
        }
        return text.toLowerCase(Locale.ROOT);
    }

    /** Returns {@code RaftDataDir} or the machine's default state directory, or null if there is neither. */
    static @Nullable Path stateDirectory(Section root) {
        Path configured = root.path("RaftDataDir");
        return configured == null ? root.context().stateDirectory() : configured;
    }

    /** Returns the keys that have changed since the node started, and that take effect only after a restart. */
    public List<String> waitingForRestart(NodeConfig started) {
        return Stream.concat(untilRestart.keySet().stream(), started.untilRestart.keySet().stream())
                .filter(path -> !Objects.equals(untilRestart.get(path), started.untilRestart.get(path)))
                .map(path -> path.split("\\.", 2)[0])
                .distinct()
                .toList();
    }

    /** Returns a warning if anonymous clients on other machines may throttle apps and skip hosts; otherwise null. */
    public @Nullable String openAccess() {
        return openAccess(access.anonymous());
    }

    /** Returns a warning if this level for anonymous clients would let other machines give commands; otherwise null. */
    public @Nullable String openAccess(AccessLevel anonymous) {
        return anonymous.compareTo(AccessLevel.OPERATE) < 0 || GroupSettings.isLoopback(web.host())
                ? null
                : "everybody who reaches this node may throttle apps and skip hosts: \"Anonymous\": \"ask\" in the"
                        + " configuration ends that";
    }

    /**
     * The listen address and the TLS settings of the HTTP server.
     *
     * @param tls null for plain HTTP
     */
    public record WebSettings(String host, @Nullable WebTls tls) {
        /** Plain HTTP on all interfaces, as in the original freno. */
        public static final WebSettings DEFAULT = new WebSettings("", null);

        static WebSettings read(Section root) {
            return new WebSettings(root.text("ListenHost"), WebTls.read(root));
        }

        /** Returns the node's base URL for clients on the same machine. The URL is invalid if {@code ListenHost} is. */
        public String localUrl(int port) {
            boolean isAnywhere = host.isEmpty() || isEveryInterface(host);
            String shown = host.contains(":") ? "[" + host + "]" : host;
            return (tls == null ? "http://" : "https://") + (isAnywhere ? "localhost" : shown) + ":" + port;
        }
    }

    /**
     * The defenses against cross-site requests and DNS rebinding through the browser of a user who can reach the node.
     *
     * @param hosts the allowed names in the {@code Host} header, in lower case and without ports; empty to allow all
     */
    public record BrowserSettings(Set<String> hosts, boolean mutatingGet) {
        /** Accepts every host name, and commands sent with GET, as the original freno does. */
        public static final BrowserSettings DEFAULT = new BrowserSettings(Set.of(), true);
    }

    /**
     * The data center, environment and domains of a node. All values except the domain may be empty.
     *
     * @param domain the name of the node's group; by default {@code <dataCenter>:<environment>}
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

    /** The probe interval and the handling of requests while this node is a follower. */
    public record Following(Duration probeInterval, FollowerRequests requests) {}

    /** Selects how a follower node handles checks and commands. */
    public enum FollowerRequests {
        /** Forwards the request to the leader, and returns the leader's response. */
        FORWARD,
        /** Refuses the request, because this node is not the leader. */
        REFUSE
    }
}
