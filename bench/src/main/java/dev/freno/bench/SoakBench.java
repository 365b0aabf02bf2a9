package dev.freno.bench;

import dev.freno.lab.MariaDbCluster;
import dev.freno.lab.TestClusterConfig;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Looks for memory leaks by sending 1,000 checks a second for 100,000 apps, with frequent reconnects. The hosts are one
 * server on 200 loopback addresses. The benchmark fails if the node's memory grows by more than 10 % after the first
 * five minutes.
 */
@Command(name = "soak", description = "Whether memory stays what it is, with 200 hosts and many app names.")
final class SoakBench extends Bench {
    private static final Duration PERIOD = Duration.ofMinutes(5);
    private static final int HOSTS = 200;
    private static final int APPS = 100_000;
    private static final long INTERVAL_NANOS = 1_000_000;
    private static final int CHECKS_PER_CONNECTION = 100;
    private static final double BOUND = 1.1;

    @Option(names = "--minutes", description = "How long it goes on (default: ${DEFAULT-VALUE}).")
    private int minutes = 60;

    @Override
    void validateOptions() {
        requireOptionAtLeast(2 * (int) PERIOD.toMinutes(), "--minutes", minutes);
    }

    @Override
    void measure() throws IOException {
        List<String> addresses =
                IntStream.rangeClosed(1, HOSTS).mapToObj(i -> "127.0.1." + i).toList();
        TestClusterConfig config = TestClusterConfig.ofReplicas(0)
                .withExtraBindAddresses(addresses)
                .withSetting("max-connections", "" + 4 * HOSTS);
        try (MariaDbCluster lab = MariaDbCluster.start(config)) {
            List<String> hosts = addresses.stream()
                    .map(address -> address + ":" + lab.primary().port())
                    .toList();
            String stores = StoresConfigJson.jsonForDatabaseType(
                    "MySQL",
                    lab.probeUser(),
                    StoresConfigJson.HEARTBEAT_METRIC_KEYS + "\"ThrottleThreshold\": 1, ",
                    List.of(StoresConfigJson.storeSection(StoresConfigJson.DEFAULT_STORE, "", hosts)));
            try (FrenoNodeProcess node = FrenoNodeProcess.startStandalone(
                    serveCommandLine, lab.directory().resolve("node"), stores)) {
                node.awaitHttp200(StoresConfigJson.CHECK_PATH);
                long first = 0;
                long last = 0;
                for (long period = 1; period <= minutes / PERIOD.toMinutes(); period++) {
                    Duration cpu = ProcessUsage.cpuTime(node.pid());
                    sendChecks(node);
                    last = ProcessUsage.readProcStatusField(node.pid(), "VmRSS") / 1024;
                    first = period == 1 ? last : first;
                    double share =
                            (double) ProcessUsage.cpuTime(node.pid()).minus(cpu).toMillis() / PERIOD.toMillis();
                    out.printf(
                            Locale.ROOT,
                            "after %d min: resident %d MiB, CPU %.1f %% of one core%n",
                            period * PERIOD.toMinutes(),
                            last,
                            100 * share);
                }
                if (last > BOUND * first) {
                    throw new GuaranteeViolatedException("memory has grown from " + first + " to " + last + " MiB");
                }
            }
        }
    }

    private static void sendChecks(FrenoNodeProcess node) throws IOException {
        long end = System.nanoTime() + PERIOD.toNanos();
        long next = System.nanoTime();
        for (int check = 0; next < end; ) {
            try (SimpleHttpClient connection = new SimpleHttpClient(node.httpAddress(), PERIOD)) {
                for (int i = 0; i < CHECKS_PER_CONNECTION; i++) {
                    connection.sendRequest(
                            "GET",
                            "/check/app-%06d/mysql/%s".formatted(check++ % APPS, StoresConfigJson.DEFAULT_STORE));
                    var _ = connection.receiveResponse();
                    next += INTERVAL_NANOS;
                    LockSupport.parkNanos(next - System.nanoTime());
                }
            }
        }
    }
}
