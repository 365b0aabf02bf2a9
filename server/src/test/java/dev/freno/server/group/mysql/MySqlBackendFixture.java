package dev.freno.server.group.mysql;

import dev.freno.core.time.TimeSource;
import dev.freno.lab.DatabaseAccount;
import dev.freno.lab.MariaDbTestServer;
import dev.freno.lab.SharedTestCluster;
import dev.freno.server.config.NodeGroupSettings;
import dev.freno.server.config.Secret;
import dev.freno.server.config.TlsSettings;
import dev.freno.server.group.GroupListener;
import dev.freno.server.group.GroupStartException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A temporary schema on a real MariaDB server, and the freno nodes that use it as their MySQL backend. */
final class MySqlBackendFixture implements AutoCloseable {
    static final String DOMAIN = "test:mysql";

    /** The backend tables as defined in the documentation of the original freno. */
    static final String ORIGINAL = """
            CREATE TABLE service_election (
              domain varchar(32) NOT NULL,
              share_domain varchar(32) NOT NULL,
              service_id varchar(128) NOT NULL,
              last_seen_active timestamp NOT NULL DEFAULT CURRENT_TIMESTAMP,
              PRIMARY KEY (domain),
              KEY share_domain_idx (share_domain,last_seen_active)
            );
            CREATE TABLE throttled_apps (
              app_name varchar(128) NOT NULL,
              throttled_at TIMESTAMP NOT NULL DEFAULT CURRENT_TIMESTAMP,
              expires_at TIMESTAMP,
              ratio DOUBLE,
              PRIMARY KEY (app_name)
            );
            CREATE TABLE skipped_hosts (
              host_name varchar(128) NOT NULL,
              skipped_at TIMESTAMP NOT NULL DEFAULT CURRENT_TIMESTAMP,
              expires_at TIMESTAMP NOT NULL,
              PRIMARY KEY (host_name)
            );
            """;

    private static final AtomicInteger COUNT = new AtomicInteger();

    final MariaDbTestServer server;
    final String schema = "freno_backend_" + ProcessHandle.current().pid() + "_" + COUNT.incrementAndGet();
    private final DatabaseAccount user = new DatabaseAccount(schema, "lab-" + schema);
    private final List<Node> nodes = new CopyOnWriteArrayList<>();

    /** A freno node that takes part in leader election through the MySQL backend. */
    record Node(MySqlGroup group) implements AutoCloseable {
        /** Simulates a killed process: the node's connections are closed, but its leader lease is not released. */
        void simulateCrash() {
            group.stopWithoutReleasingLease();
        }

        @Override
        public void close() {
            group.close();
        }
    }

    MySqlBackendFixture(String tables) {
        this(SharedTestCluster.cluster().primary(), tables);
    }

    MySqlBackendFixture(MariaDbTestServer server, String tables) {
        this.server = server;
        server.execute("create database " + schema + " character set utf8mb4");
        server.execute("create user '" + user.name() + "'@'%' identified by '" + user.password() + "'");
        server.execute("grant select, insert, update, delete on " + schema + ".* to '" + user.name() + "'@'%'");
        createTables(tables);
    }

    /** Creates a backend with the tables of {@code freno schema}, and a leader lease that any node can take at once. */
    static MySqlBackendFixture withDefaultSchema() {
        MySqlBackendFixture fixture =
                new MySqlBackendFixture(BackendSchema.createTableStatements(BackendSchema.DEFAULT_COLLATION));
        fixture.releaseLease(DOMAIN);
        return fixture;
    }

    void createTables(String tables) {
        String plain = tables.replaceAll("(?m)^\\s*--.*$", "").replace("EXISTS ", "EXISTS " + schema + ".");
        Stream.of(plain.replaceAll("CREATE TABLE (?!IF)", "CREATE TABLE " + schema + ".")
                        .split(";"))
                .filter(statement -> !statement.isBlank())
                .forEach(server::execute);
    }

    void releaseLease(String domain) {
        execute("replace into %s.service_election (domain, share_domain, service_id, last_seen_active)" + " values ('"
                + domain + "', '', '', from_unixtime(1))");
    }

    /** Executes an SQL statement, with each {@code %s} replaced by the name of the test's schema. */
    void execute(String sql) {
        server.execute(sql.replace("%s", schema));
    }

    long queryLong(String sql) {
        return server.queryLong(sql.replace("%s", schema));
    }

    String queryText(String sql) {
        return server.queryText(sql.replace("%s", schema));
    }

    NodeGroupSettings.MySqlBackend settings(int port, boolean forced) {
        return new NodeGroupSettings.MySqlBackend(
                "127.0.0.1",
                port,
                schema,
                user.name(),
                new Secret(user.password()),
                "",
                TlsSettings.DISABLED,
                forced,
                List.of());
    }

    Node openNode(BackendNodeIdentity member, GroupListener listener, TimeSource moments) throws GroupStartException {
        return openNode(settings(server.port(), false), member, listener, moments);
    }

    Node openNode(
            NodeGroupSettings.MySqlBackend settings,
            BackendNodeIdentity member,
            GroupListener listener,
            TimeSource moments)
            throws GroupStartException {
        return openNode(settings, member, null, listener, moments);
    }

    Node openNode(
            NodeGroupSettings.MySqlBackend settings,
            BackendNodeIdentity member,
            @Nullable Path state,
            GroupListener listener,
            TimeSource moments)
            throws GroupStartException {
        Node node = new Node(MySqlGroup.open(settings, member, state, listener, moments));
        nodes.add(node);
        return node;
    }

    static BackendNodeIdentity nodeIdentity(String serviceId) {
        return new BackendNodeIdentity(serviceId, DOMAIN, "");
    }

    @Override
    public void close() {
        new ArrayList<>(nodes).forEach(Node::close);
        server.execute("drop database if exists " + schema);
        server.execute("drop user if exists '" + user.name() + "'@'%'");
    }
}
