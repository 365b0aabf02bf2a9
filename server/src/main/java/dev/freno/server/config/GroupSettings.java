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

/** How a node shares leadership and rules. A MySQL backend wins over raft; the keys of the other kind need only have their types. */
public sealed interface GroupSettings {
    /** Whether only its own machine reaches this host, for sure. Names other than {@code localhost} are not looked up: they may change. */
    public static boolean isLoopback(String host) {
        try {
            return host.equalsIgnoreCase("localhost")
                    || InetAddress.ofLiteral(host).isLoopbackAddress();
        } catch (IllegalArgumentException e) {
            return false;
        }
    }

    /** Whether this node answers as leader whatever the group says: an emergency switch. */
    boolean forceLeadership();

    /**
     * What the nodes prove to each other that they belong together by. None, one, or two while it is being changed: then a
     * node proves itself by both, since another may know only one of them, and accepts a proof by either.
     */
    List<GroupSecret> secrets();

    static GroupSettings read(Section root, NodeConfig.Identity identity) {
        String host = root.text("BackendMySQLHost");
        Json named = root.find("BackendMySQLHost");
        // One that cannot be read is a problem by itself, and no reason to ask for the keys of raft.
        boolean isRaft = host.isEmpty() && (named == null || named.read(Json::text) != null);
        List<GroupSecret> secrets = root.read("GroupSecret", GroupSettings::secrets, List.of());
        GroupSettings backend = MySqlBackend.read(root, host, identity, secrets);
        GroupSettings raft = Raft.read(root, isRaft, secrets);
        if (!host.isEmpty() && root.find("RaftTLS") != null) {
            root.ignored(
                    "RaftTLS",
                    "has no effect with a MySQL backend: protect the connections between nodes with GroupSecret");
        }
        return isRaft ? raft : backend;
    }

    private static List<GroupSecret> secrets(Json value) {
        List<Json> texts = value.isList() ? value.items() : List.of(value);
        List<GroupSecret> secrets = texts.stream()
                .map(text ->
                        text.read(secret -> GroupSecret.parse(secret.secret().reveal())))
                .filter(Objects::nonNull)
                .toList();
        if (texts.isEmpty() || texts.size() > 2) {
            throw new IllegalArgumentException("one secret is needed, or two while it is being changed");
        }
        return secrets;
    }

    /** A single node whose rules end with its process. No file configures this: see {@link ConfigLoader#inMemory}. */
    record InMemory() implements GroupSettings {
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
     * A group by raft.
     *
     * @param bind this node's raft address, {@code host:port}, which is also its name in the group
     * @param nodes all members as {@code host:port}, this one among them; a group of one has only this one
     * @param tls own certificates for the raft port, null where there are none; then the secrets protect it, if there are any
     */
    record Raft(
            String bind,
            List<String> nodes,
            Path dataDir,
            boolean forceLeadership,
            @Nullable RaftTls tls,
            List<GroupSecret> secrets,
            boolean insecure)
            implements GroupSettings {
        /** More members make a group slower, not safer. */
        static final int MAX_NODES = 15;

        private static final Pattern HAS_PORT = Pattern.compile("\\s*(\\[[^\\]]*]|[^:]*):[^:\\]]*");

        public Raft {
            nodes = List.copyOf(nodes);
            secrets = List.copyOf(secrets);
        }

        /** A group whose nodes talk in the clear. */
        public Raft(String bind, List<String> nodes, Path dataDir, boolean forceLeadership) {
            this(bind, nodes, dataDir, forceLeadership, null, List.of(), false);
        }

        /** Whether it is needed or not, so that wrong types are found; only problems of meaning depend on it. */
        private static Raft read(Section root, boolean needed, List<GroupSecret> secrets) {
            // A wrong port is a problem by itself: that addresses lack one would be another only by that.
            int defaultPort = Math.max(root.integer("DefaultRaftPort"), root.isSet("DefaultRaftPort") ? 1 : 0);
            Function<String, String> member = text -> {
                if (needed && defaultPort == 0 && !HAS_PORT.matcher(text).matches()) {
                    throw new IllegalArgumentException("'" + text + "' has no port, and DefaultRaftPort is not set");
                }
                return needed
                        ? InstanceKey.parse(text, Math.max(1, defaultPort)).toString()
                        : text;
            };
            String bind = root.isGiven("RaftBind") ? root.parsed("RaftBind", member) : root.text("RaftBind");
            Set<String> seen = new HashSet<>();
            List<String> nodes = root.items("RaftNodes", text -> {
                String node = member.apply(text);
                if (!seen.add(node) && needed) {
                    throw new IllegalArgumentException("'" + node + "' is named twice");
                }
                return node;
            });
            RaftTls tls = RaftTls.read(root, needed);
            boolean force = root.flag("ForceLeadership");
            boolean insecure = root.flag("RaftInsecure");
            Path dataDir = NodeConfig.stateDirectory(root);
            Json named = root.find("RaftNodes");
            int count = named == null ? 0 : named.parts().size();
            if (needed && count > MAX_NODES) {
                root.problem("RaftNodes", count + " nodes, at most " + MAX_NODES + " are possible");
            }
            if (needed && dataDir == null) {
                root.required("RaftDataDir", "either RaftDataDir or BackendMySQLHost must be set");
            }
            if (!needed || bind == null || dataDir == null || nodes.size() < count) {
                return new Raft("", List.of(), Path.of(""), false);
            }
            List<String> all = nodes.isEmpty() ? List.of(bind) : nodes;
            Raft raft = new Raft(bind, all, dataDir, force, tls, secrets, insecure);
            raft.check(root);
            return raft;
        }

        private void check(Section root) {
            if (nodes.size() > 1
                    && NodeConfig.isEveryInterface(InstanceKey.parse(bind, 1).host())) {
                String why =
                        "' is every interface of a machine: a group of several nodes needs the address at which the"
                                + " others reach this one";
                root.problem("RaftBind", "'" + bind + why);
            }
            if (!nodes.contains(bind)) {
                String both = "RaftBind is " + bind + ", the nodes are " + String.join(", ", nodes);
                root.problem("RaftNodes", "this node is not among them: " + both);
            }
            // A port that others can reach lets in nobody else, unless somebody has said that it may.
            if (insecure
                    || Stream.concat(Stream.of(bind), nodes.stream())
                            .allMatch(node ->
                                    isLoopback(InstanceKey.parse(node, 1).host()))) {
                return;
            }
            String controls = "whoever reaches the raft port controls the group. ";
            String otherwise = ". Or, where nobody but the nodes can reach it, add \"RaftInsecure\": true";
            if (tls != null && !tls.mutual()) {
                root.problem("RaftTLS", "with Mutual false " + controls + "Leave it out" + otherwise);
            } else if (tls == null && nodes.size() > 1 && root.find("GroupSecret") == null) {
                root.problem("RaftNodes", controls + GroupSecret.HOW_TO_ADD + otherwise);
            }
        }

        /**
         * Whether the raft port is for this machine only, whatever the node's name is: nothing protects it, nobody has
         * demanded it open, and a node that is alone needs it for its operator at most.
         */
        public boolean staysLocal() {
            return nodes.size() == 1 && tls == null && secrets.isEmpty() && !insecure;
        }
    }

    /** TLS between the nodes of a raft group, by PEM files. The key is in PKCS #8 without a password. */
    record RaftTls(Path certificate, Path key, Path ca, boolean mutual) {
        /**
         * Null if there is none, or if it is wrong, which is then a problem. One without files is wrong, too: its author expects
         * encrypted connections.
         *
         * @param needed whether the node uses it; only then are the files read
         */
        private static @Nullable RaftTls read(Section root, boolean needed) {
            if (root.find("RaftTLS") == null) {
                return null;
            }
            Section tls = root.section("RaftTLS");
            Path certificate = readable(tls, "Certificate");
            Path key = readable(tls, "Key");
            Path ca = readable(tls, "CA");
            boolean mutual = tls.flag("Mutual");
            if (certificate == null || key == null || ca == null) {
                tls.problem("TLS between nodes needs Certificate, Key and CA");
                return null;
            }
            if (needed && Stream.of(certificate, key, ca).allMatch(Files::isReadable)) {
                PemFiles.check(tls, "Certificate", () -> PemFiles.keys(certificate, key));
                PemFiles.check(tls, "CA", () -> PemFiles.trust(ca));
            }
            return new RaftTls(certificate, key, ca, mutual);
        }

        private static @Nullable Path readable(Section tls, String key) {
            Path path = tls.path(key);
            if (path != null && !Files.isReadable(path)) {
                tls.problem(key, "'" + path + "' is not a readable file");
            }
            return path;
        }
    }

    /** A group by a lease row in a MySQL backend. */
    record MySqlBackend(
            String host,
            int port,
            String schema,
            String user,
            Secret password,
            String collation,
            Tls tls,
            boolean forceLeadership,
            List<GroupSecret> secrets)
            implements GroupSettings {
        /** What the backend's tables hold of a domain's name. */
        private static final int MAX_DOMAIN = 32;

        public MySqlBackend {
            secrets = List.copyOf(secrets);
        }

        private static MySqlBackend read(
                Section root, String host, NodeConfig.Identity identity, List<GroupSecret> secrets) {
            Section protection = root.section("BackendMySQLTLS");
            Tls tls = Tls.read(protection);
            root.context().remember("BackendMySQLTLS", tls);
            String address = host;
            if (!host.isEmpty()) {
                Path ca = tls.authorities();
                if (ca != null && Files.isReadable(ca)) {
                    PemFiles.check(protection, "CA", () -> PemFiles.trust(ca));
                }
                checkDomain(root, "Domain", identity.domain());
                checkDomain(root, "ShareDomain", identity.shareDomain());
                root.required("BackendMySQLSchema", "required where BackendMySQLHost is set");
                address = root.parsed("BackendMySQLHost", host, text -> {
                    if (Raft.HAS_PORT.matcher(text).matches()) {
                        throw new IllegalArgumentException(
                                "'" + text + "' names a port, which belongs into BackendMySQLPort");
                    }
                    return InstanceKey.parse(text, 1).host();
                });
            }
            return new MySqlBackend(
                    address,
                    root.integer("BackendMySQLPort"),
                    root.text("BackendMySQLSchema"),
                    root.text("BackendMySQLUser"),
                    root.secret("BackendMySQLPassword"),
                    root.collation("BackendMySQLCollation"),
                    tls,
                    root.flag("ForceLeadership"),
                    secrets);
        }

        private static void checkDomain(Section root, String key, String domain) {
            int length = domain.codePointCount(0, domain.length());
            if (length > MAX_DOMAIN) {
                root.problem(
                        key, "'" + domain + "' has " + length + " characters, a MySQL backend holds " + MAX_DOMAIN);
            }
        }
    }
}
