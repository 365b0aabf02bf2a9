package dev.freno.bench;

import dev.freno.lab.FaultProxy;
import dev.freno.lab.MariaDbCluster;
import dev.freno.lab.TestClusterConfig;
import dev.freno.lab.TrueLagMonitor;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.Command;

/**
 * Compares freno's default lag metric with the {@linkplain TrueLagMonitor true lag} under various replication faults. Reports
 * the measurement error, how many checks were allowed while the lag exceeded the threshold, and for how long checks
 * were refused needlessly. A second freno can be measured on the same servers at the same time.
 */
@Command(
        name = "lag",
        description =
                "How far the lag is from the truth in all that replicas suffer from, and what that does to checks.")
final class LagBench extends Bench.ComparisonBench {
    private static final Duration THRESHOLD = Duration.ofSeconds(1);
    private static final Duration INTERVAL = Duration.ofMillis(5);
    private static final String CHECK = "/check/bench/mysql/";
    private static final Pattern READING = Pattern.compile("(?:200|429),\"Value\":([0-9.E-]+).*\"AgeMillis\":([0-9]+)");

    /**
     * One scenario of the lag benchmark, such as a stopped SQL thread: the action that causes it, and the store that is
     * checked meanwhile.
     */
    private record ReplicationScenario(String name, String store, Runnable action) {}

    LagBench() {
        super(3);
    }

    @Override
    void measure() throws IOException {
        try (MariaDbCluster lab = MariaDbCluster.start(TestClusterConfig.ofReplicas(2));
                FaultProxy link = FaultProxy.startForPort(lab.primary().port());
                TrueLagMonitor trueLag = new TrueLagMonitor(lab, INTERVAL);
                ComparedFrenoNodes nodes = startFrenoNodesToCompare(
                        "freno", lab.directory(), storesConfig(StoresConfigJson.hostAddresses(lab.servers()), lab))) {
            Map<String, SimpleHttpClient> clients = new LinkedHashMap<>();
            nodes.all()
                    .forEach((name, node) ->
                            clients.put(name, new SimpleHttpClient(node.httpAddress(), Duration.ofMinutes(1))));
            for (ReplicationScenario event : replicationScenarios(lab, link)) {
                for (int round = 0; round < rounds; round++) {
                    nodes.all().values().forEach(node -> node.awaitHttp200(CHECK + "replicas"));
                    Map<String, List<TimedResponse>> answers = new LinkedHashMap<>();
                    CompletableFuture<Void> done = CompletableFuture.runAsync(event.action, Thread::startVirtualThread)
                            .thenRunAsync(LagBench::waitFourSeconds);
                    while (!done.isDone()) {
                        clients.forEach((name, client) -> answers.computeIfAbsent(name, _ -> new ArrayList<>())
                                .add(client.get(CHECK + event.store)));
                        LockSupport.parkNanos(INTERVAL.toNanos());
                    }
                    done.join();
                    lab.repairAllServers();
                    trueLag.awaitFreshReadings();
                    answers.forEach((name, responses) ->
                            out.printf("%s, %s: %s%n", event.name, name, compareWithTrueLag(responses, trueLag, lab)));
                }
            }
        }
    }

    private static String storesConfig(List<String> all, MariaDbCluster lab) {
        return StoresConfigJson.jsonForDatabaseType(
                "MySQL",
                lab.probeUser(),
                "\"ThrottleThreshold\": 1, ",
                List.of(
                        StoresConfigJson.storeSection("all", "", all),
                        StoresConfigJson.storeSection("replicas", "", all.subList(1, 3)),
                        StoresConfigJson.storeSection("last", "", all.subList(2, 3))));
    }

    private static List<ReplicationScenario> replicationScenarios(MariaDbCluster lab, FaultProxy link) {
        String channel = "change master 'old' to master_host='127.0.0.1', master_user='x', master_port=" + link.port();
        return List.of(
                new ReplicationScenario("normal writes", "replicas", () -> {}),
                new ReplicationScenario("nothing written", "replicas", lab.heartbeatWriter()::pause),
                new ReplicationScenario(
                        "applier stopped",
                        "replicas",
                        () -> injectFaultForFourSeconds(lab, "stop slave sql_thread", "start slave")),
                new ReplicationScenario(
                        "replication stopped",
                        "replicas",
                        () -> injectFaultForFourSeconds(lab, "stop slave", "start slave")),
                new ReplicationScenario("delay of 1 s", "replicas", () -> lab.delayReplica(1, THRESHOLD)),
                new ReplicationScenario("slow link", "replicas", () -> lab.limitReplicaBandwidth(1, 5)),
                new ReplicationScenario("dead link", "replicas", () -> {
                    link.clearFaults();
                    lab.changeReplicationSource(1, link.port());
                    waitFourSeconds();
                    link.blockTraffic();
                }),
                new ReplicationScenario("replica of a stopped one", "last", () -> {
                    lab.chainReplica(1, 0);
                    waitFourSeconds();
                    lab.stopReplicaSqlThread(0);
                }),
                new ReplicationScenario("primary frozen", "replicas", lab::freezePrimary),
                new ReplicationScenario("primary listed", "all", () -> {}),
                new ReplicationScenario("replica promoted", "replicas", () -> lab.promote(0)),
                new ReplicationScenario(
                        "unused channel",
                        "replicas",
                        () -> injectFaultForFourSeconds(lab, channel, "reset slave 'old' all")));
    }

    private static void injectFaultForFourSeconds(MariaDbCluster lab, String before, String after) {
        lab.replica(1).execute(before);
        waitFourSeconds();
        lab.replica(1).execute(after);
    }

    private static void waitFourSeconds() {
        LockSupport.parkNanos(Duration.ofSeconds(4).toNanos());
    }

    private static String compareWithTrueLag(List<TimedResponse> answers, TrueLagMonitor trueLag, MariaDbCluster lab) {
        int wrong = 0;
        long refusedNanos = 0;
        long sinceNanos = Long.MAX_VALUE;
        List<Double> errors = new ArrayList<>();
        for (TimedResponse answer : answers) {
            long sent = answer.sentNanos();
            long end = answer.endNanos();
            Duration least = trueLag.lagLowerBound(lab.replicas(), sent, end);
            // freno must refuse a check if the true lag exceeds the threshold, and also if the primary has been
            // unreachable for that long, because the primary may have committed writes that the replicas lack.
            boolean isBad = least.compareTo(THRESHOLD) > 0
                    || trueLag.timeSinceLastReading(lab.primary(), sent).compareTo(THRESHOLD) > 0;
            wrong += answer.status() == 200 && isBad ? 1 : 0;
            sinceNanos = answer.status() == 200 || isBad ? Long.MAX_VALUE : Math.min(sinceNanos, sent);
            refusedNanos = Math.max(refusedNanos, end - sinceNanos);
            Matcher reading = READING.matcher(answer.body());
            if (reading.find()) {
                double value = 1e9 * Double.parseDouble(reading.group(1));
                long age = Duration.ofMillis(Long.parseLong(reading.group(2))).toNanos();
                Duration most = trueLag.lagUpperBound(lab.replicas(), sent - age, end - age);
                // freno's measurement is already some milliseconds old when a check returns it. So the reported lag
                // counts as too low only if the true lag exceeds it by more than that age.
                double below = Math.min(0, value + end - sent + age - least.toNanos());
                errors.add((Math.max(0, value - most.toNanos()) + below) / 1e6);
            }
        }
        return " %d of %d allowed wrongly, refused needlessly for %.2f s, above the truth by: %s"
                .formatted(wrong, answers.size(), refusedNanos / 1e9, errors.isEmpty() ? "-" : new Percentiles(errors));
    }
}
