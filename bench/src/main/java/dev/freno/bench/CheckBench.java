package dev.freno.bench;

import dev.freno.lab.MariaDbCluster;
import dev.freno.lab.TestClusterConfig;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.HdrHistogram.Histogram;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures the throughput, latency and CPU cost of check requests. Each round measures in turn a freno node that probes
 * two replicas, optionally another freno on the same replicas, and optionally an HTTP server that is already running.
 *
 * <p>This class generates the load itself, because {@code wrk} and {@code h2load} cannot handle responses to HEAD, and
 * {@code ab} uses HTTP/1.0.
 */
@Command(name = "check", description = "Throughput, latency and CPU of checks and turns, beside others.")
final class CheckBench extends Bench.ComparisonBench {
    private static final List<Integer> CONNECTIONS = List.of(1, 16, 64);
    private static final int WARM_UP = 5;
    private static final Duration LIMIT = Duration.ofSeconds(10);

    @Option(
            names = "--seconds",
            description = "How long each measurement of a round takes (default: ${DEFAULT-VALUE}).")
    int seconds = 2;

    @Option(
            names = "--against",
            paramLabel = "URL",
            description = "A server that runs already, as in --against http://127.0.0.1:8080/.")
    private Optional<URI> against = Optional.empty();

    @Option(
            names = "--pid",
            description = "The process of that server, whose CPU time is measured with its children's.")
    private long pid;

    private record HttpServerUnderTest(String name, InetSocketAddress address, String path, long pid) {}

    private record LoadPattern(String method, int connections) {}

    /**
     * The throughput, latency and CPU time of one HTTP server in one benchmark round. Refused checks are included in
     * throughput and latency.
     */
    private record ThroughputAndLatency(
            double perSecond, double medianMicros, double p99Micros, double cpuMicros, long refused) {}

    CheckBench() {
        super(5);
    }

    @Override
    void validateOptions() {
        super.validateOptions();
        requireOptionAtLeast(1, "--seconds", seconds);
        against.ifPresent(url -> requireValidOption(
                "http".equals(url.getScheme())
                        && url.getHost() != null
                        && url.getPort() > 0
                        && !url.getPath().isEmpty(),
                "--against needs a URL such as http://127.0.0.1:8080/, not " + url));
    }

    @Override
    void measure() throws IOException, InterruptedException {
        try (MariaDbCluster lab = MariaDbCluster.start(TestClusterConfig.ofReplicas(2));
                ComparedFrenoNodes nodes = startFrenoNodesToCompare("ours", lab.directory(), storesConfig(lab))) {
            List<HttpServerUnderTest> servers = new ArrayList<>();
            nodes.all().forEach((name, node) -> {
                var _ = node.awaitHttp200(StoresConfigJson.CHECK_PATH);
                servers.add(new HttpServerUnderTest(name, node.httpAddress(), StoresConfigJson.CHECK_PATH, node.pid()));
            });
            against.ifPresent(url -> servers.add(new HttpServerUnderTest(
                    url.toString(), new InetSocketAddress(url.getHost(), url.getPort()), url.getRawPath(), pid)));
            compareHttpServers(servers);
            new TurnCostMeasurement(Objects.requireNonNull(nodes.all().get("ours")))
                    .printComparison(out, rounds, Duration.ofSeconds(seconds));
        }
    }

    /** Configures a store with generous limits, so that probes delayed by the benchmark's load cause no refusals. */
    private static String storesConfig(MariaDbCluster lab) {
        return StoresConfigJson.jsonForSingleStore(
                "MySQL",
                lab.probeUser(),
                "\"ThrottleThreshold\": 60, \"ProbeDeadlineMillis\": 20000, \"FreshnessMillis\": 20000, ",
                lab.replicas());
    }

    private void compareHttpServers(List<HttpServerUnderTest> servers) throws IOException {
        // Warm up each server, so that JIT compilation happens before the measurement.
        for (HttpServerUnderTest server : servers) {
            for (String method : List.of("HEAD", "GET")) {
                var _ = sendChecks(server, new LoadPattern(method, 64), seconds * WARM_UP);
            }
        }
        Map<LoadPattern, Map<HttpServerUnderTest, List<ThroughputAndLatency>>> samples = new LinkedHashMap<>();
        for (int round = 1; round <= rounds; round++) {
            for (String method : List.of("HEAD", "GET")) {
                for (int connections : CONNECTIONS) {
                    for (HttpServerUnderTest server : servers) {
                        LoadPattern pattern = new LoadPattern(method, connections);
                        samples.computeIfAbsent(pattern, _ -> new LinkedHashMap<>())
                                .computeIfAbsent(server, _ -> new ArrayList<>())
                                .add(sendChecks(server, pattern, seconds));
                    }
                }
            }
            out.println("round " + round + " of " + rounds);
        }
        out.print("""
                | asked | server | answers/s | p50 µs | p99 µs | server CPU µs | not 200 |
                |---|---|---|---|---|---|---|
                """);
        samples.forEach((pattern, byServer) -> byServer.forEach((server, all) -> out.printf(
                Locale.ROOT,
                "| %s, %d connections | %s | %,.0f | %,.0f | %,.0f | %.1f | %d |%n",
                pattern.method,
                pattern.connections,
                server.name,
                Percentiles.of(all, ThroughputAndLatency::perSecond).median(),
                Percentiles.of(all, ThroughputAndLatency::medianMicros).median(),
                Percentiles.of(all, ThroughputAndLatency::p99Micros).median(),
                Percentiles.of(all, ThroughputAndLatency::cpuMicros).median(),
                all.stream().mapToLong(ThroughputAndLatency::refused).sum())));
        for (HttpServerUnderTest other : servers.subList(1, servers.size())) {
            if (other.pid != 0) {
                Percentiles ratios = Percentiles.of(
                        samples.values(),
                        byServer -> medianCpu(byServer, servers.getFirst()) / medianCpu(byServer, other));
                out.printf(
                        Locale.ROOT,
                        "%nCPU of a plain check, ours / %s: %.2f, the mean of the rows (%.2f to %.2f)%n",
                        other.name,
                        ratios.mean(),
                        ratios.percentile(0),
                        ratios.max());
            }
        }
    }

    private static double medianCpu(
            Map<HttpServerUnderTest, List<ThroughputAndLatency>> byServer, HttpServerUnderTest server) {
        return Percentiles.of(Objects.requireNonNull(byServer.get(server)), ThroughputAndLatency::cpuMicros)
                .median();
    }

    /** Sends one request on every connection, waits for all responses, and repeats that for the given seconds. */
    private static ThroughputAndLatency sendChecks(HttpServerUnderTest server, LoadPattern pattern, int seconds)
            throws IOException {
        List<SimpleHttpClient> connections = new ArrayList<>();
        Histogram latencies = new Histogram(3);
        long refused = 0;
        try {
            for (int i = 0; i < pattern.connections; i++) {
                connections.add(new SimpleHttpClient(server.address, LIMIT));
            }
            long cpu = ProcessUsage.cpuTime(server.pid).toNanos();
            long begin = System.nanoTime();
            long sent = begin;
            do {
                for (SimpleHttpClient connection : connections) {
                    connection.sendRequest(pattern.method, server.path);
                }
                for (SimpleHttpClient connection : connections) {
                    refused += connection.receiveResponse() == 200 ? 0 : 1;
                    latencies.recordValue(System.nanoTime() - sent);
                }
                sent = System.nanoTime();
            } while (sent < begin + seconds * 1_000_000_000L);
            double answers = latencies.getTotalCount();
            return new ThroughputAndLatency(
                    answers * 1e9 / (sent - begin),
                    latencies.getValueAtPercentile(50) / 1e3,
                    latencies.getValueAtPercentile(99) / 1e3,
                    (ProcessUsage.cpuTime(server.pid).toNanos() - cpu) / 1e3 / answers,
                    refused);
        } finally {
            connections.forEach(SimpleHttpClient::close);
        }
    }
}
