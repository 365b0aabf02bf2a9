package dev.freno.server;

import static dev.freno.lab.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import dev.freno.lab.ChildProcess;
import dev.freno.lab.FreePorts;
import dev.freno.lab.NeedsProgram;
import dev.freno.lab.Program;
import dev.freno.lab.SharedTestCluster;
import dev.freno.server.LocalNode.JsonResponse;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests metrics from outside the database. A real Prometheus scrapes a page, which freno also reads as JSON. */
@NeedsProgram(Program.PROMETHEUS)
@Tag("slow")
class SignalsIT {
    @TempDir
    private static Path directory;

    private static volatile String page = "";
    private static HttpServer exporter;
    private static ChildProcess prometheus;
    private static LocalNode node;

    @BeforeAll
    static void start() throws IOException {
        set("load{worker=\"a\"} 1\nload{worker=\"b\"} 2\n");
        exporter = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        exporter.createContext("/", exchange -> {
            byte[] body = page.getBytes(StandardCharsets.UTF_8);
            exchange.getResponseHeaders().add("Content-Type", "text/plain");
            exchange.sendResponseHeaders(200, body.length == 0 ? -1 : body.length);
            exchange.getResponseBody().write(body);
            exchange.close();
        });
        exporter.start();
        int port = exporter.getAddress().getPort();
        Path config = Files.writeString(directory.resolve("prometheus.yml"), """
                scrape_configs:
                  - job_name: workers
                    scrape_interval: 200ms
                    scrape_timeout: 200ms
                    static_configs: [{targets: ['127.0.0.1:%d']}]
                """.formatted(port));
        int web = FreePorts.allocate();
        prometheus = ChildProcess.start(
                List.of(
                        Program.PROMETHEUS.path(),
                        "--config.file=" + config,
                        "--storage.tsdb.path=" + directory.resolve("data"),
                        "--web.listen-address=127.0.0.1:" + web),
                directory.resolve("prometheus.log"));
        String signal = "\"Prometheus\": {\"URL\": \"http://127.0.0.1:" + web + "\", \"Query\": ";
        String host = SharedTestCluster.cluster().replica(0).address();
        node = LocalNode.start(
                SharedTestCluster.cluster(),
                LocalNode.clusterJson(
                        "workers",
                        "\"Metrics\": {\"load\": {\"ThrottleThreshold\": 5, " + signal
                                + "\"load\", \"MinSeries\": 2}}}",
                        host),
                LocalNode.clusterJson(
                        "queue",
                        "\"Metrics\": {\"waiting\": {\"ThrottleThreshold\": 5, \"Json\": {\"URL\": \"http://127.0.0.1:"
                                + port + "\", \"Value\": \"/queue/waiting\"}}}",
                        host));
    }

    @AfterAll
    static void stop() {
        node.close();
        prometheus.close();
        exporter.stop(0);
    }

    private static void set(String text) {
        page = text;
    }

    private static JsonResponse await(String store, String what, Predicate<JsonResponse> wanted) {
        return eventually(what, LocalNode.AWAIT_TIMEOUT, () -> node.sendCheck(store), wanted);
    }

    /** The replication lag still counts beside the Prometheus metric. */
    @Test
    void prometheusMetricUsesTheWorstSeriesAndFailsOnAMissingOne() {
        set("load{worker=\"a\"} 1\nload{worker=\"b\"} 2\n");
        JsonResponse fine = node.awaitCheckStatus("workers", 200);
        assertThat(fine.body().get("Metrics")).hasSize(2);

        set("load{worker=\"a\"} 1\nload{worker=\"b\"} 9\n");
        JsonResponse high = await(
                "workers",
                "a refusal because of the load",
                reply -> reply.status() == 429 && reply.stringField("Metric").equals("load"));
        assertThat(high.numberField("Value")).isEqualTo(9);

        set("load{worker=\"a\"} 1\n");
        await("workers", "a series that is missing", reply -> reply.reason().equals("PROBE_FAILED"));
    }

    @Test
    void jsonMetricUsesTheDocumentsValueAndFailsOnNull() {
        set("{\"queue\": {\"waiting\": 3}}");
        node.awaitCheckStatus("queue", 200);
        set("{\"queue\": {\"waiting\": \"12\"}}");
        node.awaitCheckStatus("queue", 429);
        set("{\"queue\": {\"waiting\": null}}");
        await("queue", "a number that is missing", reply -> reply.reason().equals("PROBE_FAILED"));
    }
}
