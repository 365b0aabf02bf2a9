package dev.freno.server;

import static dev.freno.server.LocalNode.clusterJson;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import dev.freno.lab.Eventually;
import dev.freno.lab.MariaDbCluster;
import dev.freno.lab.MariaDbTestServer;
import dev.freno.lab.SharedTestCluster;
import dev.freno.server.group.MovableMoments;
import dev.freno.server.sources.FakeVtctld;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests a complete node that discovers real replicas through vtctld. */
@Tag("slow")
class VitessIT {
    /** Slightly longer than the interval of host discovery, which is about ten seconds. */
    private static final Duration ASKED_AGAIN = Duration.ofSeconds(12);

    private final AtomicInteger answered = new AtomicInteger();
    private volatile String tablets = "[]";
    private HttpServer vtctld;

    @BeforeEach
    void start() throws IOException {
        vtctld = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        vtctld.createContext("/api/keyspace/commerce/tablets/-80", exchange -> {
            byte[] body = tablets.getBytes(StandardCharsets.UTF_8);
            exchange.sendResponseHeaders(200, body.length);
            exchange.getResponseBody().write(body);
            exchange.close();
            answered.incrementAndGet();
        });
        vtctld.start();
    }

    @AfterEach
    void stop() {
        vtctld.stop(0);
    }

    private static String tablet(MariaDbTestServer server, int type) {
        String[] address = server.address().split(":", -1);
        return "{\"type\":%d,\"mysql_hostname\":\"%s\",\"mysql_port\":%s,\"stats\":{\"realtime\":{}}}"
                .formatted(type, address[0], address[1]);
    }

    @Test
    void storeUsesTheReplicasListedByVtctldOverHttp() {
        MariaDbCluster lab = SharedTestCluster.reset();
        // freno must leave out the primary tablet, whose probe would fail as "not a replica" and cause a 500.
        tablets = "[" + tablet(lab.primary(), 1) + "," + tablet(lab.replica(0), 2) + "]";
        String vitess = "\"VitessSettings\": {\"API\": \"http://127.0.0.1:"
                + vtctld.getAddress().getPort() + "\", \"Keyspace\": \"commerce\", \"Shard\": \"-80\"}";
        MovableMoments clock = new MovableMoments();
        try (LocalNode node = LocalNode.prepareConfig(
                        lab, clusterJson("vitess", vitess, lab.primary().address()))
                .start(clock)) {
            node.awaitCheckStatus("vitess", 200);
            tablets = "[{\"type\":2,";
            int before = answered.get();
            clock.moveMonotonicClock(ASKED_AGAIN);
            Eventually.eventually("a broken list is answered", () -> answered.get() > before);
            node.awaitCheckStatus("vitess", 200);
            // The tablet gets another type, which removes it at once. A tablet that is merely missing would be kept for
            // a while.
            tablets = "[" + tablet(lab.replica(0), 3) + "]";
            clock.moveMonotonicClock(ASKED_AGAIN);
            assertThat(node.awaitCheckReason("vitess", "NO_HOSTS").status()).isEqualTo(500);
        }
    }

    /** Current Vitess versions offer only the gRPC API. */
    @Test
    void storeUsesTheReplicasListedByVtctldOverGrpc() {
        MariaDbCluster lab = SharedTestCluster.reset();
        MariaDbTestServer replica = lab.replica(0);
        try (FakeVtctld grpc = new FakeVtctld()) {
            grpc.setHandler(request -> FakeVtctld.encodeTabletsResponse(
                    FakeVtctld.encodeTablet("zone1", "-80", 2, replica.host(), replica.port())));
            String vitess = "\"VitessSettings\": {\"GRPCAddress\": \"" + grpc.address()
                    + "\", \"GRPCInsecure\": true, \"Keyspace\": \"commerce\"}";
            try (LocalNode node = LocalNode.start(
                    lab, clusterJson("vitess", vitess, lab.primary().address()))) {
                node.awaitCheckStatus("vitess", 200);
                assertThat(node.get("/stores/mysql/vitess")
                                .body()
                                .at("/Inventory/Hosts")
                                .asInt())
                        .isOne();
            }
        }
    }
}
