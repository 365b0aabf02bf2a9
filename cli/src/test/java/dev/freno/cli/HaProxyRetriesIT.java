package dev.freno.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.freno.lab.ChildProcess;
import dev.freno.lab.Eventually;
import dev.freno.lab.FreePorts;
import dev.freno.lab.NeedsProgram;
import dev.freno.lab.Program;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests which requests {@code packaging/haproxy.cfg} retries if a node receives the request and closes the connection
 * without a response.
 */
@NeedsProgram(Program.HAPROXY)
@Tag("slow")
final class HaProxyRetriesIT {
    private final int port = FreePorts.allocate();
    private final List<HttpServer> nodes = new ArrayList<>();

    /** The port of the receiving node, for each request that has reached a node. */
    private final Queue<Integer> taken = new ConcurrentLinkedQueue<>();

    @TempDir
    private Path directory = Path.of("");

    private ChildProcess proxy;

    @BeforeEach
    void start() throws IOException {
        for (int node = 0; node < 3; node++) {
            HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
            server.createContext("/", this::closeWithoutResponse);
            server.createContext("/lb-check", HaProxyRetriesIT::respondOk);
            server.createContext("/leader-check", HaProxyRetriesIT::respondOk);
            server.start();
            nodes.add(server);
        }
        // If a node closed its connection only after a timeout, HAProxy would respond with 504 instead of 502.
        String config = Files.readString(HaProxyFrontIT.CONFIG).replaceAll("timeout server \\w+", "timeout server 65s");
        proxy = HaProxyFrontIT.start(
                config,
                port,
                nodes.stream().map(node -> node.getAddress().getPort()).toList(),
                directory);
        Eventually.eventually("HAProxy serves", Eventually.DEFAULT_TIMEOUT, () -> statusOf("/lb-check") == 200);
    }

    private static void respondOk(HttpExchange exchange) throws IOException {
        exchange.sendResponseHeaders(200, -1);
        exchange.close();
    }

    private void closeWithoutResponse(HttpExchange exchange) {
        taken.add(exchange.getLocalAddress().getPort());
        exchange.close();
    }

    private int statusOf(String path) {
        try (KeepAliveConnection connection = new KeepAliveConnection(port)) {
            return connection.get(path);
        } catch (IOException none) {
            return 0;
        }
    }

    @AfterEach
    void stop() {
        if (proxy != null) {
            proxy.close();
        }
        nodes.forEach(node -> node.stop(0));
    }

    @ParameterizedTest
    @ValueSource(strings = {"/throttle-app/a/ttl/5", "/unthrottle-app/a", "/skip-host/h", "/recover-host/h"})
    void haProxyDoesNotRetryACommandThatANodeHasReceived(String command) {
        assertThat(statusOf(command)).isEqualTo(502);
        assertThat(taken).hasSize(1);
    }

    @Test
    void haProxyRetriesAnUnansweredCheckOnOtherNodes() {
        assertThat(statusOf("/check/app/mysql/main1")).isEqualTo(502);
        assertThat(taken.stream().distinct()).hasSizeGreaterThan(1);
    }
}
