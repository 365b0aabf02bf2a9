package dev.freno.server.sources;

import dev.freno.core.store.InstanceKey;
import dev.freno.lab.MariaDbTestServer;
import dev.freno.server.config.HostDiscoverySettings;
import dev.freno.server.config.Secret;
import dev.freno.server.config.TlsSettings;
import java.time.Duration;
import java.util.List;

/**
 * Imitates ProxySQL's table {@code stats_mysql_connection_pool} on a real MariaDB server, with an account that may only
 * read the {@code stats} schema.
 */
public final class FakeProxySqlPoolTable implements AutoCloseable {
    public static final String USER = "stats_reader";
    public static final String SECRET = HostDiscoverySourceContract.SECRET;

    private final MariaDbTestServer server;

    public FakeProxySqlPoolTable(MariaDbTestServer server) {
        this.server = server;
        close();
        server.execute("CREATE DATABASE stats");
        server.execute("CREATE USER " + USER + " IDENTIFIED BY '" + SECRET + "'");
        server.execute("GRANT SELECT ON stats.* TO " + USER);
        createTable();
    }

    public int port() {
        return server.port();
    }

    void createTable() {
        server.execute("CREATE TABLE IF NOT EXISTS stats.stats_mysql_connection_pool"
                + " (hostgroup INT, srv_host VARCHAR(255), srv_port INT, status VARCHAR(40))");
    }

    void dropTable() {
        server.execute("DROP TABLE IF EXISTS stats.stats_mysql_connection_pool");
    }

    void deleteAllRows() {
        createTable();
        server.execute("DELETE FROM stats.stats_mysql_connection_pool");
    }

    public void addServer(int hostgroup, InstanceKey host, String status) {
        server.execute("INSERT INTO stats.stats_mysql_connection_pool VALUES (%d, '%s', %d, '%s')"
                .formatted(hostgroup, host.host(), host.port(), status));
    }

    public void setHostgroupStatus(int hostgroup, String status) {
        server.execute("UPDATE stats.stats_mysql_connection_pool SET status = '%s' WHERE hostgroup = %d"
                .formatted(status, hostgroup));
    }

    /** Returns the number of open connections of the {@code stats_reader} account. */
    long connectionCount() {
        return server.queryLong("SELECT COUNT(*) FROM information_schema.PROCESSLIST WHERE USER = '" + USER + "'");
    }

    /** Returns host discovery settings that read a hostgroup from the ProxySQL servers at the given addresses. */
    static HostDiscoverySettings.ProxySql discoverySettings(int hostgroup, InstanceKey... addresses) {
        return discoverySettings(SECRET, hostgroup, addresses);
    }

    static HostDiscoverySettings.ProxySql discoverySettings(String password, int hostgroup, InstanceKey... addresses) {
        return discoverySettings(password, TlsSettings.DISABLED, hostgroup, addresses);
    }

    static HostDiscoverySettings.ProxySql discoverySettings(
            String password, TlsSettings tls, int hostgroup, InstanceKey... addresses) {
        return new HostDiscoverySettings.ProxySql(
                List.of(addresses), USER, new Secret(password), tls, hostgroup, Duration.ofSeconds(10));
    }

    @Override
    public void close() {
        server.execute("DROP DATABASE IF EXISTS stats");
        server.execute("DROP USER IF EXISTS " + USER);
    }
}
