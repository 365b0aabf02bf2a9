package dev.freno.bench;

import dev.freno.lab.LabCluster;
import dev.freno.lab.LabConfig;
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
        requireAtLeast(2 * (int) PERIOD.toMinutes(), "--minutes", minutes);
    }

    @Override
    void measure() throws IOException {
        List<String> addresses =
                IntStream.rangeClosed(1, HOSTS).mapToObj(i -> "127.0.1." + i).toList();
        LabConfig config = LabConfig.of(0).withExtraAddresses(addresses).with("max-connections", "" + 4 * HOSTS);
        try (LabCluster lab = LabCluster.start(config)) {
            List<String> hosts = addresses.stream()
                    .map(address -> address + ":" + lab.primary().port())
                    .toList();
            String stores = StoresJson.of(
                    "MySQL",
                    lab.probeUser(),
                    StoresJson.HEARTBEATS,
                    List.of(StoresJson.store(StoresJson.NAME, "", hosts)));
            try (GroupNode node = GroupNode.alone(serving, lab.directory().resolve("node"), stores)) {
                node.awaitHttp200(StoresJson.CHECK);
                long first = 0;
                long last = 0;
                for (long period = 1; period <= minutes / PERIOD.toMinutes(); period++) {
                    Duration cpu = ProcessUsage.cpu(node.pid());
                    sendChecks(node);
                    last = ProcessUsage.status(node.pid(), "VmRSS") / 1024;
                    first = period == 1 ? last : first;
                    double share =
                            (double) ProcessUsage.cpu(node.pid()).minus(cpu).toMillis() / PERIOD.toMillis();
                    out.printf(
                            Locale.ROOT,
                            "after %d min: resident %d MiB, CPU %.1f %% of one core%n",
                            period * PERIOD.toMinutes(),
                            last,
                            100 * share);
                }
                if (last > BOUND * first) {
                    throw new BrokenPromiseException("memory has grown from " + first + " to " + last + " MiB");
                }
            }
        }
    }

    private static void sendChecks(GroupNode node) throws IOException {
        long end = System.nanoTime() + PERIOD.toNanos();
        long next = System.nanoTime();
        for (int check = 0; next < end; ) {
            try (NodeClient connection = new NodeClient(node.http(), PERIOD)) {
                for (int i = 0; i < CHECKS_PER_CONNECTION; i++) {
                    connection.send("GET", "/check/app-%06d/mysql/%s".formatted(check++ % APPS, StoresJson.NAME));
                    var _ = connection.receive();
                    next += INTERVAL_NANOS;
                    LockSupport.parkNanos(next - System.nanoTime());
                }
            }
        }
    }
}
