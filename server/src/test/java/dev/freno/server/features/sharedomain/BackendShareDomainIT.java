package dev.freno.server.features.sharedomain;

import static dev.freno.lab.Eventually.eventually;
import static dev.freno.server.LocalNode.AWAIT_TIMEOUT;
import static dev.freno.server.LocalNode.clusterJson;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.lab.MariaDbCluster;
import dev.freno.lab.MariaDbTestServer;
import dev.freno.lab.SharedTestCluster;
import dev.freno.server.LocalNode;
import dev.freno.server.group.mysql.BackendSchema;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/** Two real nodes, each the leader of its own domain, discover each other through a MySQL backend. */
@Tag("slow")
final class BackendShareDomainIT {
    private final MariaDbCluster lab = SharedTestCluster.reset();
    private final MariaDbTestServer backend = lab.primary();
    private final String schema = "freno_share_" + ProcessHandle.current().pid();

    @BeforeEach
    void createTables() {
        backend.execute("drop database if exists " + schema);
        backend.execute("create database " + schema);
        String tables = BackendSchema.createTableStatements(BackendSchema.DEFAULT_COLLATION)
                .replaceAll("(?m)^\\s*--.*$", "")
                .replace("EXISTS ", "EXISTS " + schema + ".");
        for (String statement : tables.split(";", -1)) {
            if (!statement.isBlank()) {
                backend.execute(statement);
            }
        }
    }

    @AfterEach
    void drop() {
        backend.execute("drop database " + schema);
        SharedTestCluster.reset();
    }

    private LocalNode node(String domain, MariaDbTestServer host) {
        return LocalNode.prepareConfigWithKeys(
                        lab,
                        """
                        "HttpAdvertise": "127.0.0.1", "Domain": "%s", "ShareDomain": "all",
                        "BackendMySQLHost": "%s", "BackendMySQLPort": %d, "BackendMySQLSchema": "%s",
                        "BackendMySQLUser": "%s", "BackendMySQLPassword": "%s\"""".formatted(
                                        domain,
                                        backend.host(),
                                        backend.port(),
                                        schema,
                                        lab.rootUser().name(),
                                        lab.rootUser().password()),
                        clusterJson("main", "", host.address()))
                .start();
    }

    private static void awaitPeer(LocalNode node, String domain, LocalNode peer) {
        eventually("it knows the other leader", AWAIT_TIMEOUT, () -> {
            JsonNode status = node.get("/consensus/status").body();
            assertThat(status.get("ShareDomainServicesList").valueStream().map(JsonNode::asString))
                    .containsExactlyInAnyOrder(name(node), name(peer));
            assertThat(status.get("HealthyDomainServicesList").valueStream().map(JsonNode::asString))
                    .containsExactly(name(node));
            return status.get("ShareDomainServices").path(domain).asString("").equals(name(peer));
        });
    }

    private static String name(LocalNode node) {
        return "127.0.0.1:" + node.port();
    }

    @Test
    void checksAreRefusedWhileAnotherDomainReportsTheStoreUnhealthy() {
        try (LocalNode east = node("east", lab.replica(0));
                LocalNode west = node("west", lab.replica(1))) {
            east.awaitCheckStatus("main", 200);
            west.awaitCheckStatus("main", 200);
            awaitPeer(east, "west", west);
            awaitPeer(west, "east", east);

            lab.freezeReplica(0);
            LocalNode.JsonResponse refused = west.awaitCheckReason("main", "SHARE_DOMAIN");
            assertThat(refused.status()).isEqualTo(429);
            lab.repairAllServers();
            west.awaitCheckStatus("main", 200);
            east.awaitCheckStatus("main", 200);
            assertThat(west.fatalErrors()).isEmpty();
        }
    }
}
