package dev.freno.server;

import static dev.freno.lab.Eventually.eventually;
import static dev.freno.server.LocalNode.AWAIT_TIMEOUT;
import static dev.freno.server.LocalNode.clusterJson;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import dev.freno.lab.Eventually;
import dev.freno.lab.MariaDbCluster;
import dev.freno.lab.MariaDbTestServer;
import dev.freno.lab.SharedTestCluster;
import dev.freno.server.group.mysql.BackendSchema;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** An attacker with write access to the MySQL backend registers a fake leader, which returns 200 for every check. */
@Tag("slow")
final class ImpostorLeaderIT {
    private static final String OK =
            "{\"StatusCode\":200,\"Value\":0,\"Threshold\":9,\"Message\":\"\",\"Reason\":\"OK\"}";

    private final MariaDbCluster lab = SharedTestCluster.reset();
    private final MariaDbTestServer backend = lab.primary();
    private final String schema = "freno_false_" + ProcessHandle.current().pid();
    private final AtomicInteger asked = new AtomicInteger();
    private final HttpServer liar = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    private final String name = "127.0.0.1:" + liar.getAddress().getPort();

    ImpostorLeaderIT() throws IOException {}

    @BeforeEach
    void start() {
        backend.execute("create database " + schema);
        String tables = BackendSchema.createTableStatements(BackendSchema.DEFAULT_COLLATION)
                .replaceAll("(?m)^\\s*--.*$", "")
                .replace("EXISTS ", "EXISTS " + schema + ".");
        for (String statement : tables.split(";", -1)) {
            if (!statement.isBlank()) {
                backend.execute(statement);
            }
        }
        renew();
        liar.createContext("/", exchange -> {
            asked.incrementAndGet();
            exchange.getResponseHeaders().add("X-Freno-Leading", name);
            exchange.getResponseHeaders().add("Content-Type", "application/json");
            exchange.sendResponseHeaders(200, OK.length());
            exchange.getResponseBody().write(OK.getBytes(java.nio.charset.StandardCharsets.US_ASCII));
            exchange.close();
        });
        liar.start();
    }

    /** Renews the fake leader's lease as often as a real leader does. Otherwise a real node would become the leader. */
    private void renew() {
        backend.execute("replace into " + schema + ".service_election (domain, share_domain, service_id,"
                + " last_seen_active) values ('d', '', '" + name + "', now())");
    }

    private String reasonOfCheck(LocalNode node) {
        renew();
        return node.sendCheck("main").reason();
    }

    @AfterEach
    void stop() {
        liar.stop(0);
        backend.execute("drop database " + schema);
        SharedTestCluster.reset();
    }

    private LocalNode node(String keys) {
        return LocalNode.prepareConfigWithKeys(
                        lab,
                        """
                        "Domain": "d", "BackendMySQLHost": "%s", "BackendMySQLPort": %d, "BackendMySQLSchema": "%s",
                        "BackendMySQLUser": "%s", "BackendMySQLPassword": "%s"%s\
                        """.formatted(
                                        backend.host(),
                                        backend.port(),
                                        schema,
                                        lab.rootUser().name(),
                                        lab.rootUser().password(),
                                        keys),
                        clusterJson("main", "", lab.replica(0).address()))
                .start();
    }

    @Test
    void forgedLeaderInTheElectionTableIsTrustedOnlyWithoutAGroupSecret() {
        try (LocalNode open = node("")) {
            eventually(
                    "the liar is believed",
                    AWAIT_TIMEOUT,
                    () -> reasonOfCheck(open).equals("OK"));
            assertThat(asked.getAndSet(0)).isPositive();
        }
        try (LocalNode node = node(", \"GroupSecret\": \"" + "5e".repeat(32) + "\"")) {
            Eventually.awaitWithInvariant(
                    "the liar is asked",
                    () -> asked.get() > 2,
                    () -> assertThat(reasonOfCheck(node)).isEqualTo("NO_LEADER"));
            assertThat(node.get("/throttle-app/a").status()).isEqualTo(503);
        }
    }
}
