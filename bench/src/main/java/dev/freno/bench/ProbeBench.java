package dev.freno.bench;

import dev.freno.lab.MariaDbCluster;
import dev.freno.lab.MariaDbTestServer;
import dev.freno.lab.PostgresCluster;
import dev.freno.lab.TestClusterConfig;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures the cost of probing healthy hosts while the node receives few checks: the node's CPU time and memory, and
 * the number of probes as counted by the database. All hosts are one server that listens on many loopback addresses.
 *
 * <p>With {@code --beside}, the two freno processes take turns: while one is measured, the other is paused by SIGSTOP,
 * so that both are equally warmed up.
 */
@Command(name = "probe", description = "CPU and memory of watching many hosts, beside another freno too.")
final class ProbeBench extends Bench.ComparisonBench {
    private static final int MAX_HOSTS = 10_000;
    private static final Duration WARM_UP = Duration.ofSeconds(45);

    /**
     * Pause before each measurement, so that freno returns to its normal probe rate. The preceding GET check makes
     * freno probe more often for ten seconds.
     */
    private static final Duration SETTLE = Duration.ofSeconds(12);

    private static final Duration ROUND = Duration.ofSeconds(10);
    private static final int CHECKS = 100;

    /**
     * Maximum number of loopback addresses on which one database server poses as separate hosts. To simulate more
     * hosts, the addresses are reused in additional stores.
     */
    private static final int MAX_ADDRESSES = 1_000;

    private static final int CONNECTIONS_PER_HOST = 8;

    /**
     * Interval between heartbeat writes. It is long, so that almost all statements that the database server counts are
     * freno's probes.
     */
    private static final Duration HEARTBEAT = Duration.ofMillis(100);

    @Option(names = "--hosts", description = "How many (default: ${DEFAULT-VALUE}).")
    private int hosts = 200;

    @Option(names = "--usual-metric", description = "Replicas with the metric that everybody gets, not heartbeats.")
    private boolean usualMetric;

    @Option(
            names = "--postgresql",
            description = "A store for each host, and as many stores of PostgreSQL beside them.")
    private boolean postgresql;

    @Option(
            names = "--job",
            description = "Ask the first store with GET, as a job does, so that it is probed more often.")
    private boolean job;

    private record ProbeRateAndResourceUsage(
            double allowedFraction, double probesPerSecond, double cores, double mebibytes, double threads) {
        @Override
        public String toString() {
            return String.format(
                    Locale.ROOT,
                    "%.0f %% of the checks allowed, %.0f probes/s, CPU %.1f %% of a core and %.1f µs a probe, resident %.0f MiB, %.0f threads",
                    100 * allowedFraction,
                    probesPerSecond,
                    100 * cores,
                    cores * 1e6 / probesPerSecond,
                    mebibytes,
                    threads);
        }
    }

    ProbeBench() {
        super(10);
    }

    @Override
    void validateOptions() {
        super.validateOptions();
        requireOptionAtLeast(1, "--hosts", hosts);
        requireValidOption(hosts <= MAX_HOSTS, "--hosts must be " + MAX_HOSTS + " or less, not " + hosts);
    }

    @Override
    void measure() throws IOException, InterruptedException {
        List<String> addresses = IntStream.range(0, Math.min(hosts, MAX_ADDRESSES))
                .mapToObj(i -> "127.0." + (1 + i / 250) + '.' + (1 + i % 250))
                .toList();
        TestClusterConfig config = TestClusterConfig.ofReplicas(usualMetric ? 1 : 0)
                .withExtraBindAddresses(addresses)
                .withSetting("max-connections", "" + Math.max(100, CONNECTIONS_PER_HOST * hosts));
        TestClusterConfig other = TestClusterConfig.ofReplicas(0).withSetting("max_connections", "" + (100 + hosts));
        try (MariaDbCluster lab = MariaDbCluster.start(config);
                PostgresCluster postgres = postgresql ? PostgresCluster.start(other) : null) {
            lab.heartbeatWriter().setInterval(HEARTBEAT);
            MariaDbTestServer server = usualMetric ? lab.replica(0) : lab.primary();
            List<String> stores = new ArrayList<>(List.of(storesConfig(lab, server.port(), addresses)));
            if (postgres != null) {
                // One PostgreSQL server is enough to simulate many: each store probes the server separately, even if
                // other stores list the same host.
                List<String> all = IntStream.range(0, hosts)
                        .mapToObj(store -> StoresConfigJson.storeSection(
                                StoresConfigJson.DEFAULT_STORE + store,
                                "",
                                StoresConfigJson.hostAddresses(postgres.servers())))
                        .toList();
                stores.add(StoresConfigJson.jsonForDatabaseType("PostgreSQL", postgres.probeUser(), "", all));
            }
            try (ComparedFrenoNodes nodes =
                    startFrenoNodesToCompare("freno", lab.directory(), stores.toArray(String[]::new))) {
                nodes.all().values().forEach(FrenoNodeProcess::freezeProcess);
                for (FrenoNodeProcess node : nodes.all().values()) {
                    node.resumeProcess();
                    node.awaitHttp200(StoresConfigJson.CHECK_PATH);
                    Thread.sleep(WARM_UP);
                    node.freezeProcess();
                }
                compareFrenoNodes(nodes, server, postgres);
            }
        }
    }

    private void compareFrenoNodes(
            ComparedFrenoNodes nodes, MariaDbTestServer server, @Nullable PostgresCluster postgres)
            throws IOException, InterruptedException {
        Map<String, List<ProbeRateAndResourceUsage>> measured = new LinkedHashMap<>();
        for (int round = 0; round < rounds; round++) {
            for (Map.Entry<String, FrenoNodeProcess> node : nodes.all().entrySet()) {
                ProbeRateAndResourceUsage one = measure(server, postgres, node.getValue());
                measured.computeIfAbsent(node.getKey(), _ -> new ArrayList<>()).add(one);
                out.println(node.getKey() + ": " + one);
            }
        }
        measured.forEach((name, all) -> out.println(name + ", medians: "
                + new ProbeRateAndResourceUsage(
                        Percentiles.of(all, ProbeRateAndResourceUsage::allowedFraction)
                                .median(),
                        Percentiles.of(all, ProbeRateAndResourceUsage::probesPerSecond)
                                .median(),
                        Percentiles.of(all, ProbeRateAndResourceUsage::cores).median(),
                        Percentiles.of(all, ProbeRateAndResourceUsage::mebibytes)
                                .median(),
                        Percentiles.of(all, ProbeRateAndResourceUsage::threads).median())));
    }

    private String storesConfig(MariaDbCluster lab, int port, List<String> addresses) {
        Map<Integer, List<String>> stores = new LinkedHashMap<>();
        for (int host = 0; host < hosts; host++) {
            stores.computeIfAbsent(postgresql ? host : host / addresses.size(), _ -> new ArrayList<>())
                    .add(addresses.get(host % addresses.size()) + ":" + port);
        }
        String keys = "\"ThrottleThreshold\": 1, \"ProbeIntervalMillis\": 50, ";
        return StoresConfigJson.jsonForDatabaseType(
                "MySQL",
                lab.probeUser(),
                keys + (usualMetric ? "" : StoresConfigJson.HEARTBEAT_METRIC_KEYS),
                stores.entrySet().stream()
                        .map(store -> StoresConfigJson.storeSection(
                                StoresConfigJson.DEFAULT_STORE + (store.getKey() == 0 ? "" : store.getKey()),
                                "",
                                store.getValue()))
                        .toList());
    }

    private ProbeRateAndResourceUsage measure(
            MariaDbTestServer server, @Nullable PostgresCluster postgres, FrenoNodeProcess node)
            throws IOException, InterruptedException {
        node.resumeProcess();
        node.awaitHttp200(StoresConfigJson.CHECK_PATH);
        Thread.sleep(SETTLE);
        long begin = System.nanoTime();
        long cpu = ProcessUsage.cpuTime(node.pid()).toNanos();
        long probes = countProbes(server, postgres);
        double allowed = measureFractionOfAllowedChecks(node);
        double nanos = System.nanoTime() - begin;
        ProbeRateAndResourceUsage round = new ProbeRateAndResourceUsage(
                allowed,
                (countProbes(server, postgres) - probes) * 1e9 / nanos,
                (ProcessUsage.cpuTime(node.pid()).toNanos() - cpu) / nanos,
                ProcessUsage.readProcStatusField(node.pid(), "VmRSS") / 1024.0,
                ProcessUsage.readProcStatusField(node.pid(), "Threads"));
        node.freezeProcess();
        return round;
    }

    /**
     * Sends checks for the length of a round, and returns the fraction that was allowed. Without {@code --job}, the
     * checks use HEAD, because GET would make freno probe the hosts more often.
     */
    private double measureFractionOfAllowedChecks(FrenoNodeProcess node) throws IOException, InterruptedException {
        try (SimpleHttpClient client = new SimpleHttpClient(node.httpAddress(), ROUND)) {
            int allowed = 0;
            for (int i = 0; i < CHECKS; i++) {
                Thread.sleep(ROUND.dividedBy(CHECKS));
                client.sendRequest(job ? "GET" : "HEAD", StoresConfigJson.CHECK_PATH);
                allowed += client.receiveResponse() == 200 ? 1 : 0;
            }
            return (double) allowed / CHECKS;
        }
    }

    private static long countProbes(MariaDbTestServer server, @Nullable PostgresCluster postgres) {
        return server.queryLong("select sum(variable_value) from information_schema.global_status"
                        + " where variable_name in ('COM_SELECT', 'COM_SHOW_SLAVE_STATUS')")
                + (postgres == null
                        ? 0
                        : postgres.primary().queryLong("select sum(xact_commit) from pg_stat_database"));
    }
}
