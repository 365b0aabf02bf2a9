package dev.freno.server.config;

import dev.freno.core.store.InstanceKey;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Configures the host discovery of a store. No {@code toString} shows the credentials that a URL may contain. */
public sealed interface SourceSettings {
    /** Returns the files, such as a CA certificate, that host discovery reads besides the configuration. */
    default List<Path> files() {
        return List.of();
    }

    /**
     * Reads the host discovery of a cluster. If several kinds are configured, all are validated, and the first in the
     * order of precedence is used. A section whose keys are all empty counts as absent.
     *
     * @param port the default port of the hosts
     */
    static SourceSettings read(Section cluster, int port) {
        // Mark VitessCells as read, so that it is not reported as unknown if the cluster does not use Vitess.
        cluster.items("VitessCells", text -> text);
        Map<String, Function<Section, SourceSettings>> kinds = new LinkedHashMap<>();
        kinds.put("HAProxySettings", settings -> HaProxy.read(settings, port));
        kinds.put("ProxySQLSettings", settings -> ProxySql.read(settings, cluster));
        kinds.put("VitessSettings", settings -> Vitess.read(settings, cluster));
        kinds.put("PatroniSettings", settings -> Patroni.read(settings, port));
        kinds.put("DnsSettings", settings -> Dns.read(settings, port));
        kinds.put("StaticHostsSettings", settings -> new Static(readHosts(settings, "Hosts", port)));
        Map<String, SourceSettings> found = new LinkedHashMap<>();
        kinds.forEach((key, kind) -> {
            Section settings = cluster.section(key);
            // Read every key, so that none is reported as unknown.
            long set = cluster.context().keys().within(key).stream()
                    .filter(settings::isSet)
                    .count();
            // A host discovery section whose values are all empty or 0 counts as absent, but 0 is a common ProxySQL
            // hostgroup. So HostgroupID 0 counts, unless the section has a User key too: a JSON encoder that dumps an
            // unused section writes all keys.
            boolean isHostgroup0 = settings.has("HostgroupID") && !settings.has("User");
            if (set > 0 || isHostgroup0) {
                found.put(key, kind.apply(settings));
                String first = found.keySet().iterator().next();
                if (!first.equals(key)) {
                    settings.warning("not used, since " + first + " comes first");
                }
            }
        });
        if (found.isEmpty()) {
            cluster.problem("no source of hosts: needs one of " + String.join(", ", kinds.keySet()));
        }
        return found.values().stream().findFirst().orElse(new Static(List.of()));
    }

    /** Validates the host discovery defaults for all clusters, even if no cluster uses them. */
    static void checkDefaults(Section all) {
        readHosts(all, "ProxySQLAddresses", ProxySql.ADMIN_PORT);
        all.text("ProxySQLUser");
        all.secret("ProxySQLPassword");
        Tls.read(all.inheriting("ProxySQLTLS"));
        all.items("VitessCells", text -> text);
    }

    private static List<InstanceKey> readHosts(Section section, String key, int defaultPort) {
        Set<InstanceKey> hosts = new LinkedHashSet<>();
        for (Json item : section.read(key, Json::items, List.<Json>of())) {
            InstanceKey host = item.read(text -> InstanceKey.parse(text.text(), defaultPort));
            if (host != null && !hosts.add(host)) {
                section.context().warning(item.place(), host + " is named twice");
            }
        }
        return List.copyOf(hosts);
    }

    /**
     * A fixed list of hosts.
     *
     * @param unwatchable the hosts that are placeholders for replicas which the primary lists, but which freno cannot
     *     log in to, each with the reason. freno does not connect to such a host, and reports it as failed until an
     *     operator skips it. Only {@code freno serve --database} has such hosts
     */
    record Static(List<InstanceKey> hosts, Map<InstanceKey, String> unwatchable) implements SourceSettings {
        public Static {
            hosts = List.copyOf(hosts);
            unwatchable = Map.copyOf(unwatchable);
        }

        public Static(List<InstanceKey> hosts) {
            this(hosts, Map.of());
        }
    }

    /**
     * Discovers hosts from the statistics page of an HAProxy pool.
     *
     * @param port the database port, if HAProxy's server names are the host names; null to use the page's {@code addr}
     *     column
     */
    record HaProxy(
            List<URI> addresses, String pool, @Nullable Integer port) implements SourceSettings {
        /**
         * Matches a comma between addresses. A comma inside {@code user:password@} is skipped, or an error message
         * would show half of the password as an invalid address.
         */
        private static final Pattern COMMA = Pattern.compile(",(?![^/]*@)");

        public HaProxy {
            addresses = List.copyOf(addresses);
        }

        private static HaProxy read(Section settings, int port) {
            String pool = settings.required("PoolName", "required");
            List<URI> pages = settings.isSet("Host") ? readSingleStatsUrl(settings) : readStatsUrls(settings);
            return new HaProxy(pages, pool, settings.flag("UseServerAddress") ? null : (Integer) port);
        }

        private static List<URI> readSingleStatsUrl(Section settings) {
            int port = settings.integer("Port");
            if (settings.find("Port") == null) {
                settings.problem("Port", "required where Host is set");
            }
            if (settings.isSet("Addresses")) {
                settings.warning("Addresses", "not used, since Host and Port come first");
            }
            return List.of(settings.parsed("Host", Urls.NOWHERE, text -> {
                String host = text.startsWith("[") && text.endsWith("]") ? text.substring(1, text.length() - 1) : text;
                return URI.create("http://" + new InstanceKey(host, Math.max(1, port)));
            }));
        }

        private static List<URI> readStatsUrls(Section settings) {
            String list = settings.required("Addresses", "required, unless Host and Port are set");
            List<URI> pages = new ArrayList<>();
            for (String text : COMMA.split(list, -1)) {
                if (!text.isBlank()) {
                    pages.add(settings.parsed("Addresses", Urls.NOWHERE, all -> Urls.page(text.strip(), 80)));
                }
            }
            if (pages.isEmpty() && !list.isEmpty()) {
                settings.problem("Addresses", "'" + list + "' names no address");
            }
            return pages;
        }

        @Override
        public String toString() {
            return "HaProxy[addresses=" + Urls.shown(addresses) + ", pool=" + pool + ", port=" + port + "]";
        }
    }

    /** Discovers hosts from a ProxySQL hostgroup. */
    record ProxySql(
            List<InstanceKey> addresses, String user, Secret password, Tls tls, int hostgroup, Duration ignoreServerTtl)
            implements SourceSettings {
        private static final int ADMIN_PORT = 6032;

        public ProxySql {
            addresses = List.copyOf(addresses);
        }

        private static ProxySql read(Section settings, Section cluster) {
            boolean hasAddresses = settings.find("Addresses") != null;
            Section from = hasAddresses ? settings : cluster;
            String addresses = hasAddresses ? "Addresses" : "ProxySQLAddresses";
            String user = settings.parsed("User", cluster.text("ProxySQLUser"), text -> text);
            int hostgroup = settings.integer("HostgroupID");
            int ttlSecs = settings.integer("IgnoreServerTTLSecs");
            if (!from.isSet(addresses)) {
                settings.problem("Addresses", "required here or as ProxySQLAddresses");
            }
            if (user.isEmpty()) {
                settings.problem("User", "required here or as ProxySQLUser");
            }
            if (settings.find("HostgroupID") == null) {
                settings.problem("HostgroupID", "required");
            }
            return new ProxySql(
                    readHosts(from, addresses, ADMIN_PORT),
                    user,
                    settings.read("Password", Json::secret, cluster.secret("ProxySQLPassword")),
                    Tls.read(settings.section("TLS", cluster.inheriting("ProxySQLTLS"))),
                    hostgroup,
                    Duration.ofSeconds(ttlSecs == 0 ? 30 : ttlSecs));
        }

        @Override
        public List<Path> files() {
            return tls.files();
        }
    }

    /**
     * Discovers the replicas of a Vitess shard.
     *
     * @param api the address of vtctld: its HTTP API, ending in {@code /api}, or {@code grpc://host:port}
     */
    record Vitess(URI api, String keyspace, String shard, List<String> cells, Duration timeout)
            implements SourceSettings {
        public Vitess {
            cells = List.copyOf(cells);
        }

        private static Vitess read(Section settings, Section cluster) {
            boolean isInsecure = settings.flag("GRPCInsecure");
            URI api;
            if (settings.isSet("GRPCAddress")) {
                if (!isInsecure) {
                    String why =
                            "must be true where GRPCAddress is set: freno asks vtctld without TLS, and takes whoever"
                                    + " answers for it";
                    settings.problem("GRPCInsecure", why);
                }
                if (settings.isSet("API")) {
                    settings.warning("API", "not used, since GRPCAddress comes first");
                }
                api = settings.parsed("GRPCAddress", Urls.NOWHERE, Vitess::grpc);
            } else {
                String otherwise = "required, or GRPCAddress with \"GRPCInsecure\": true; from version 23.0.7 on vtctld"
                        + " only has the latter";
                api = settings.required("API", otherwise, Urls.NOWHERE, text -> Urls.ending(Urls.url(text), "/api"));
            }
            List<String> cells = settings.find("Cells") == null
                    ? cluster.items("VitessCells", text -> text)
                    : settings.items("Cells", text -> text);
            int timeoutSecs = settings.integer("TimeoutSecs");
            return new Vitess(
                    api,
                    settings.required("Keyspace", "required"),
                    settings.text("Shard"),
                    cells.stream().filter(cell -> !cell.isEmpty()).toList(),
                    Duration.ofSeconds(timeoutSecs == 0 ? 5 : timeoutSecs));
        }

        private static URI grpc(String text) {
            try {
                return URI.create("grpc://" + InstanceKey.parse(text, 0));
            } catch (IllegalArgumentException notAnInstance) {
                throw new IllegalArgumentException("'" + text + "' is not host:port", notAnInstance);
            }
        }

        public boolean isGrpc() {
            return api.getScheme().equals("grpc");
        }

        @Override
        public String toString() {
            return Urls.withoutAccount("Vitess[" + api + "]" + keyspace + "/" + shard);
        }
    }

    /**
     * Discovers the members of a PostgreSQL cluster through Patroni's REST API.
     *
     * @param port the default port for members that report none
     */
    record Patroni(List<URI> addresses, int port) implements SourceSettings {
        public Patroni {
            addresses = List.copyOf(addresses);
        }

        private static Patroni read(Section settings, int port) {
            return new Patroni(
                    settings.items("Addresses", text -> Urls.ending(Urls.page(text, 8008), "/cluster")), port);
        }

        @Override
        public String toString() {
            return "Patroni" + Urls.shown(addresses);
        }
    }

    /**
     * Discovers hosts by resolving a DNS name.
     *
     * @param name the name as configured; a trailing dot turns off the search domains
     * @param port the port for A and AAAA records, which contain none
     */
    record Dns(String name, Records records, int port) implements SourceSettings {
        private static final int MAX_NAME = 253;
        private static final String LABEL = "[A-Za-z0-9_]([A-Za-z0-9_-]{0,61}[A-Za-z0-9_])?";
        private static final Pattern NAME = Pattern.compile(LABEL + "(\\." + LABEL + ")*\\.?");

        public enum Records {
            /** Both A and AAAA records, that is, IPv4 and IPv6 addresses. */
            ADDRESSES,
            A,
            AAAA,
            SRV
        }

        private static Dns read(Section settings, int port) {
            int ownPort = settings.integer("Port");
            Records records = settings.choice("Type", Records.class);
            if (records == Records.SRV && ownPort != 0) {
                settings.warning("Port", "not used, since SRV records have ports of their own");
            }
            return new Dns(
                    settings.required("Name", "required", "", Dns::name), records, ownPort == 0 ? port : ownPort);
        }

        private static String name(String text) {
            if (text.matches("[0-9.]+")) {
                throw new IllegalArgumentException("'" + text + "' is an address and no name: use StaticHostsSettings");
            }
            if (text.length() > MAX_NAME || !NAME.matcher(text).matches()) {
                throw new IllegalArgumentException("'" + text + "' is not a DNS name");
            }
            return text;
        }
    }
}
