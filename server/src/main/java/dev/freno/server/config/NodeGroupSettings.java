package dev.freno.server.config;

import dev.freno.core.store.InstanceKey;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Configures how freno nodes elect a leader and share rules. A MySQL backend takes precedence over raft; the keys of
 * the unused alternative are only type-checked.
 */
public sealed interface NodeGroupSettings {
    /**
     * Returns true for {@code localhost} and loopback addresses. Other host names are not resolved, because their
     * addresses may change.
     */
    public static boolean isLoopbackAddress(String host) {
        // Each probe of a replica tests its source's name, and an exception for each name would be costly.
        boolean mayBeLiteral = host.contains(":") || (!host.isEmpty() && Character.isDigit(host.charAt(0)));
        try {
            return host.equalsIgnoreCase("localhost")
                    || (mayBeLiteral && InetAddress.ofLiteral(host).isLoopbackAddress());
        } catch (IllegalArgumentException e) {
            return false;
        }
    }

    /**
     * Returns true if the emergency switch {@code ForceLeadership} makes this node act as leader without an election.
     */
    boolean forceLeadership();

    /**
     * Returns the secrets with which the nodes authenticate each other: none, one, or two during a rotation. With two
     * secrets, a node sends a proof for both and accepts a proof for either, because a peer may have only one of them.
     */
    List<GroupSecret> secrets();

    static NodeGroupSettings read(ConfigSection root, NodeConfig.NodeIdentity identity) {
        String host = root.readString("BackendMySQLHost");
        ConfigValue configuredValue = root.findValue("BackendMySQLHost");
        // An invalid BackendMySQLHost is already reported, and must not cause further errors about missing raft keys.
        boolean isRaft = host.isEmpty()
                && (configuredValue == null || configuredValue.convertOrReport(ConfigValue::asString) != null);
        List<GroupSecret> secrets = root.readValue("GroupSecret", NodeGroupSettings::secrets, List.of());
        NodeGroupSettings backend = MySqlBackend.read(root, host, identity, secrets);
        NodeGroupSettings raft = Raft.read(root, isRaft, secrets);
        if (!host.isEmpty() && root.findValue("RaftTLS") != null) {
            root.reportIgnoredSetting(
                    "RaftTLS",
                    "has no effect with a MySQL backend: protect the connections between nodes with GroupSecret");
        }
        return isRaft ? raft : backend;
    }

    private static List<GroupSecret> secrets(ConfigValue value) {
        List<ConfigValue> texts = value.isList() ? value.items() : List.of(value);
        List<GroupSecret> secrets = texts.stream()
                .map(text -> text.convertOrReport(
                        secret -> GroupSecret.parse(secret.asSecret().reveal())))
                .filter(Objects::nonNull)
                .toList();
        if (texts.isEmpty() || texts.size() > 2) {
            throw new IllegalArgumentException("one secret is needed, or two while it is being changed");
        }
        return secrets;
    }

    /**
     * The settings of a node without a group. They are created by {@link ConfigLoader#standaloneConfig}, never from a
     * configuration file.
     *
     * @param directory where the node keeps its rules and its known servers; null to keep them only in memory
     */
    record Standalone(@Nullable Path directory) implements NodeGroupSettings {
        @Override
        public boolean forceLeadership() {
            return false;
        }

        @Override
        public List<GroupSecret> secrets() {
            return List.of();
        }
    }

    /**
     * The settings of a group of nodes that uses raft.
     *
     * @param bind this node's raft address, {@code host:port}, which is also its name in the group
     * @param nodes all members as {@code host:port}, including this node
     * @param tls the operator's certificates for the raft port; if null, the secrets, if any, protect the port
     */
    record Raft(
            String bind,
            List<String> nodes,
            Path dataDir,
            boolean forceLeadership,
            @Nullable RaftTls tls,
            List<GroupSecret> secrets,
            boolean insecure)
            implements NodeGroupSettings {
        /** The maximum size of a raft group. More members would make the group slower, but not safer. */
        static final int MAX_NODES = 15;

        private static final Pattern HAS_PORT = Pattern.compile("\\s*(\\[[^\\]]*]|[^:]*):[^:\\]]*");

        public Raft {
            nodes = List.copyOf(nodes);
            secrets = List.copyOf(secrets);
        }

        /** Creates the settings of a raft group with unencrypted connections. */
        public Raft(String bind, List<String> nodes, Path dataDir, boolean forceLeadership) {
            this(bind, nodes, dataDir, forceLeadership, null, List.of(), false);
        }

        /** Reads the raft keys. Their types are always checked, but their consistency only if the node uses raft. */
        private static Raft read(ConfigSection root, boolean usesRaft, List<GroupSecret> secrets) {
            // An invalid DefaultRaftPort has already been reported. Substitute port 1, so that the raft addresses
            // without a port do not each cause another error.
            int defaultPort =
                    Math.max(root.readInt("DefaultRaftPort"), root.hasNonEmptyValue("DefaultRaftPort") ? 1 : 0);
            Function<String, String> member = text -> {
                if (usesRaft && defaultPort == 0 && !HAS_PORT.matcher(text).matches()) {
                    throw new IllegalArgumentException("'" + text + "' has no port, and DefaultRaftPort is not set");
                }
                return usesRaft
                        ? InstanceKey.parse(text, Math.max(1, defaultPort)).toString()
                        : text;
            };
            String bind = root.hasOwnOrInheritedValue("RaftBind")
                    ? root.parseStringValue("RaftBind", member)
                    : root.readString("RaftBind");
            Set<String> seen = new HashSet<>();
            List<String> nodes = root.readList("RaftNodes", text -> {
                String node = member.apply(text);
                if (!seen.add(node) && usesRaft) {
                    throw new IllegalArgumentException("'" + node + "' is named twice");
                }
                return node;
            });
            RaftTls tls = RaftTls.read(root, usesRaft);
            boolean force = root.readBoolean("ForceLeadership");
            boolean insecure = root.readBoolean("RaftInsecure");
            Path dataDir = NodeConfig.stateDirectory(root);
            ConfigValue configuredValue = root.findValue("RaftNodes");
            int count = configuredValue == null ? 0 : configuredValue.children().size();
            if (usesRaft && count > MAX_NODES) {
                root.reportError("RaftNodes", count + " nodes, at most " + MAX_NODES + " are possible");
            }
            if (usesRaft && dataDir == null) {
                root.readRequiredString("RaftDataDir", "either RaftDataDir or BackendMySQLHost must be set");
            }
            if (!usesRaft || bind == null || dataDir == null || nodes.size() < count) {
                return new Raft("", List.of(), Path.of(""), false);
            }
            List<String> all = nodes.isEmpty() ? List.of(bind) : nodes;
            Raft raft = new Raft(bind, all, dataDir, force, tls, secrets, insecure);
            raft.validate(root);
            return raft;
        }

        private void validate(ConfigSection root) {
            if (nodes.size() > 1
                    && NodeConfig.isWildcardAddress(InstanceKey.parse(bind, 1).host())) {
                String why = "' is a wildcard address: a group of several nodes needs the address at which the"
                        + " others reach this one";
                root.reportError("RaftBind", "'" + bind + why);
            }
            if (!nodes.contains(bind)) {
                String both = "RaftBind is " + bind + ", the nodes are " + String.join(", ", nodes);
                root.reportError("RaftNodes", "this node is not among them: " + both);
            }
            // A raft port that other machines can reach must be authenticated, unless RaftInsecure is set.
            if (insecure
                    || Stream.concat(Stream.of(bind), nodes.stream())
                            .allMatch(node ->
                                    isLoopbackAddress(InstanceKey.parse(node, 1).host()))) {
                return;
            }
            String controls = "whoever reaches the raft port controls the group. ";
            String otherwise = ". Or, where nobody but the nodes can reach it, add \"RaftInsecure\": true";
            if (tls != null && !tls.mutual()) {
                root.reportError("RaftTLS", "with Mutual false " + controls + "Leave it out" + otherwise);
            } else if (tls == null && nodes.size() > 1 && root.findValue("GroupSecret") == null) {
                root.reportError("RaftNodes", controls + GroupSecret.HOW_TO_ADD + otherwise);
            }
        }

        /**
         * Returns true if the raft port should listen only on loopback, whatever {@code RaftBind} is: the node is the
         * only member, the port has neither TLS nor a secret, and {@code RaftInsecure} is not set.
         */
        public boolean listensOnLoopbackOnly() {
            return nodes.size() == 1 && tls == null && secrets.isEmpty() && !insecure;
        }
    }

    /** The PEM files for TLS between the nodes of a raft group. The key is in PKCS #8, without a password. */
    record RaftTls(Path certificate, Path key, Path ca, boolean mutual) {
        /**
         * Reads {@code RaftTLS}. Returns null if it is absent, or after reporting a missing key. A section without
         * files is an error, because its author expects encrypted connections.
         *
         * @param usesRaft whether the node uses raft; only then are the PEM files parsed
         */
        private static @Nullable RaftTls read(ConfigSection root, boolean usesRaft) {
            if (root.findValue("RaftTLS") == null) {
                return null;
            }
            ConfigSection tls = root.subsection("RaftTLS");
            Path certificate = readPathOfReadableFile(tls, "Certificate");
            Path key = readPathOfReadableFile(tls, "Key");
            Path ca = readPathOfReadableFile(tls, "CA");
            boolean mutual = tls.readBoolean("Mutual");
            if (certificate == null || key == null || ca == null) {
                tls.reportError("TLS between nodes needs Certificate, Key and CA");
                return null;
            }
            if (usesRaft && Stream.of(certificate, key, ca).allMatch(Files::isReadable)) {
                PemFiles.reportUnusableFiles(tls, "Certificate", () -> PemFiles.createKeyManager(certificate, key));
                PemFiles.reportUnusableFiles(tls, "CA", () -> PemFiles.createTrustManager(ca));
            }
            return new RaftTls(certificate, key, ca, mutual);
        }

        private static @Nullable Path readPathOfReadableFile(ConfigSection tls, String key) {
            Path path = tls.readPath(key);
            if (path != null && !Files.isReadable(path)) {
                tls.reportError(key, "'" + path + "' is not a readable file");
            }
            return path;
        }
    }

    /** The settings of a group of nodes that elects its leader through a lease row in a MySQL database. */
    record MySqlBackend(
            String host,
            int port,
            String schema,
            String user,
            Secret password,
            String collation,
            TlsSettings tls,
            boolean forceLeadership,
            List<GroupSecret> secrets)
            implements NodeGroupSettings {
        /** The maximum length of a domain name, set by the column width in the tables of the MySQL backend. */
        private static final int MAX_DOMAIN = 32;

        public MySqlBackend {
            secrets = List.copyOf(secrets);
        }

        private static MySqlBackend read(
                ConfigSection root, String host, NodeConfig.NodeIdentity identity, List<GroupSecret> secrets) {
            ConfigSection protection = root.subsection("BackendMySQLTLS");
            TlsSettings tls = TlsSettings.read(protection);
            root.context().recordRestartOnlyValue("BackendMySQLTLS", tls);
            String address = host;
            if (!host.isEmpty()) {
                Path ca = tls.trustedCaFile();
                if (ca != null && Files.isReadable(ca)) {
                    PemFiles.reportUnusableFiles(protection, "CA", () -> PemFiles.createTrustManager(ca));
                }
                checkDomainNameLength(root, "Domain", identity.domain());
                checkDomainNameLength(root, "ShareDomain", identity.shareDomain());
                root.readRequiredString("BackendMySQLSchema", "required where BackendMySQLHost is set");
                address = root.parseStringValue("BackendMySQLHost", host, text -> {
                    if (Raft.HAS_PORT.matcher(text).matches()) {
                        throw new IllegalArgumentException(
                                "'" + text + "' names a port, which belongs into BackendMySQLPort");
                    }
                    return InstanceKey.parse(text, 1).host();
                });
            }
            return new MySqlBackend(
                    address,
                    root.readInt("BackendMySQLPort"),
                    root.readString("BackendMySQLSchema"),
                    root.readString("BackendMySQLUser"),
                    root.readSecret("BackendMySQLPassword"),
                    root.readCollation("BackendMySQLCollation"),
                    tls,
                    root.readBoolean("ForceLeadership"),
                    secrets);
        }

        private static void checkDomainNameLength(ConfigSection root, String key, String domain) {
            int length = domain.codePointCount(0, domain.length());
            if (length > MAX_DOMAIN) {
                root.reportError(
                        key, "'" + domain + "' has " + length + " characters, a MySQL backend holds " + MAX_DOMAIN);
            }
        }
    }
}
