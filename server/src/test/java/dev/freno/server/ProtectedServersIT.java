package dev.freno.server;

import static dev.freno.lab.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.lab.MariaDbCluster;
import dev.freno.lab.MariaDbTestServer;
import dev.freno.lab.TestClusterConfig;
import dev.freno.server.group.mysql.BackendSchema;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests a node whose ProxySQL and MySQL backend both require TLS. One server plays both roles. */
@Tag("slow")
class ProtectedServersIT {
    private static MariaDbCluster lab;

    @BeforeAll
    static void start() {
        lab = MariaDbCluster.start(TestClusterConfig.ofReplicas(0).withTls());
        MariaDbTestServer server = lab.primary();
        server.execute("create user careful identified by 'secret' require ssl");
        server.execute("grant all on *.* to careful");
        server.execute("create database stats");
        server.execute("create table stats.stats_mysql_connection_pool"
                + " (hostgroup int, srv_host varchar(255), srv_port int, status varchar(40))");
        server.execute("insert into stats.stats_mysql_connection_pool values (7, '%s', %d, 'ONLINE')"
                .formatted(server.host(), server.port()));
        server.execute("create database freno");
        String tables = BackendSchema.createTableStatements(BackendSchema.DEFAULT_COLLATION)
                .replaceAll("(?m)^\\s*--.*$", "")
                .replace("EXISTS ", "EXISTS freno.");
        for (String statement : tables.strip().split(";", 0)) {
            server.execute(statement);
        }
    }

    @AfterAll
    static void stop() {
        lab.close();
    }

    private static LocalNode node(String domain, Path authority) {
        String tls = "{\"Mode\": \"verify-full\", \"CA\": \"" + authority + "\"}";
        MariaDbTestServer server = lab.primary();
        return LocalNode.prepareConfigWithKeys(
                        lab, """
                        "Domain": "%s", "BackendMySQLHost": "%s", "BackendMySQLPort": %d, "BackendMySQLSchema": "freno",
                        "BackendMySQLUser": "careful", "BackendMySQLPassword": "secret", "BackendMySQLTLS": %s""".formatted(domain, server.host(), server.port(), tls), """
                        "proxied": {"MetricQuery": "select 0", "ProxySQLSettings": {"Addresses": ["%s"],
                          "User": "careful", "Password": "secret", "HostgroupID": 7, "TLS": %s}}""".formatted(
                                        server.address(), tls))
                .start();
    }

    @Test
    void nodeWithTheRightCaBecomesLeaderAndDiscoversHostsOverTls() {
        try (LocalNode node = node("trusted", lab.certificates().orElseThrow().authority())) {
            node.awaitCheckStatus("proxied", 200);
        }
    }

    @Test
    void nodeWithTheWrongCaDoesNotLeadAndReportsACertificateError() {
        try (LocalNode node = node("strange", lab.certificates().orElseThrow().unrelatedAuthority())) {
            eventually(
                    "the source fails",
                    LocalNode.AWAIT_TIMEOUT,
                    () -> node.get("/stores").body().toString().contains("certi"));
            assertThat(node.get("/leader-check").status()).isEqualTo(404);
        }
    }
}
