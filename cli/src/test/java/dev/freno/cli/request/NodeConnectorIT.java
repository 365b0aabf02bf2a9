package dev.freno.cli.request;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.freno.cli.NodeAtOneAddress;
import dev.freno.lab.DeadAddress;
import dev.freno.lab.FreePorts;
import dev.freno.lab.HostsFileJvm;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class NodeConnectorIT {
    /** Regression: commands reported "nothing listens there" if the node listened on the second address of its name. */
    @Test
    void commandsReachANodeAtAnyAddressOfItsName(@TempDir Path directory) throws Exception {
        HostsFileJvm.run(directory, NodeAtOneAddress.HOSTS, getClass(), "sendCommands");
    }

    static void sendCommands(Path directory) throws Exception {
        NodeAtOneAddress.useLabCertificatesInThisJvm(directory);
        reachIpv6AndStayThere(FreePorts.allocate());
        passAnAddressThatDropsPackets(FreePorts.allocate());
        verifyTheHostName(FreePorts.allocate());
    }

    private static void reachIpv6AndStayThere(int port) throws Exception {
        NodeClient client = clientFor("http://six.test:" + port);
        assertThatThrownBy(() -> client.get("/status")).hasMessageContaining("nothing listens there");
        try (NodeAtOneAddress node = NodeAtOneAddress.http("::1", port)) {
            client.sendRequest("POST", "/throttle-app/a%20b?p=1", Duration.ZERO);
            try (NodeAtOneAddress other = NodeAtOneAddress.http("127.0.0.1", port)) {
                client.get("/status");
                assertThat(other.requests()).isEmpty();
            }
            assertThat(node.requests()).containsExactly("POST six.test:" + port, "GET six.test:" + port);
        }
    }

    private static void passAnAddressThatDropsPackets(int port) throws Exception {
        try (var _ = DeadAddress.droppingPackets("127.0.0.9", port);
                var _ = NodeAtOneAddress.http("127.0.0.1", port)) {
            assertThat(clientFor("http://node.test:" + port).get("/status").isOk())
                    .isTrue();
        }
    }

    private static void verifyTheHostName(int port) throws Exception {
        try (NodeAtOneAddress node = NodeAtOneAddress.https("127.0.0.9", port)) {
            clientFor("https://localhost:" + port).get("/status");
            assertThat(node.requests()).singleElement().asString().startsWith("GET localhost:" + port);
        }
        try (NodeAtOneAddress node = NodeAtOneAddress.https("127.0.0.1", port)) {
            assertThatThrownBy(() -> clientFor("https://node.test:" + port).get("/status"))
                    .hasMessageContainingAll("its certificate is not trusted", "matching node.test");
            assertThat(node.requests()).isEmpty();
        }
    }

    private static NodeClient clientFor(String url) {
        return new NodeClient(List.of(url), null, _ -> {}, "");
    }
}
