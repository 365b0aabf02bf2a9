package dev.freno.bench;

import dev.freno.bench.users.JobPacing;
import dev.freno.bench.users.LatencyBenchDatabase;
import dev.freno.bench.users.LatencyExperiment;
import dev.freno.bench.users.LatencyRunResult;
import dev.freno.bench.users.LoadScenario;
import dev.freno.bench.users.MariaDbPrimary;
import dev.freno.bench.users.PacingComparison;
import dev.freno.bench.users.PostgresPrimary;
import dev.freno.bench.users.ScenarioResults;
import dev.freno.bench.users.SvgReport;
import dev.freno.bench.users.TextReport;
import dev.freno.client.Freno;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutionException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures the latency of an application's short transactions while a bulk job changes rows on the same primary. Each
 * round runs the job with every way of throttling (such as fixed sleeps or freno checks), and a baseline without a job,
 * in random order. The results show whether a metric that counts busy sessions would be useful.
 */
@Command(
        name = "users",
        description = "How long the users of a primary wait while a bulk job runs, by how the job is paced.")
final class UserLatencyBench extends Bench.RepeatedBench {
    /**
     * The default transaction rate of the simulated application users, as a fraction of the database server's maximum
     * throughput. Twice this rate plus the bulk job just overloads two processors.
     */
    private static final double SHARE = 0.25;

    @Option(names = "--seconds", description = "How long the job runs in each way (default: ${DEFAULT-VALUE}).")
    int seconds = 15;

    @Option(
            names = "--rate",
            description = "The users' transactions a second (default: 25 %% of what the server can do).")
    Optional<Double> rate = Optional.empty();

    @Option(
            names = "--scene",
            split = ",",
            defaultValue = "surge",
            description = "What happens meanwhile: calm, surge (twice as many users for a while), slow (the replica),"
                    + " alone (no replica) or reading (the job has no index). Default: ${DEFAULT-VALUE}.")
    List<LoadScenario> scenes = List.of();

    @Option(names = "--postgresql", description = "Use PostgreSQL instead of MariaDB.")
    boolean postgresql;

    @Option(
            names = "--sleep",
            paramLabel = "MS",
            split = ",",
            defaultValue = "0,5,20,100",
            description = "Fixed sleeps between chunks, in milliseconds (default: ${DEFAULT-VALUE}).")
    List<Integer> sleeps = List.of();

    @Option(
            names = "--busy",
            paramLabel = "SESSIONS",
            split = ",",
            description = "Thresholds of busy sessions (default: 0.35, 0.5 and 0.75 for each processor).")
    List<Double> thresholds = List.of();

    @Option(names = "--svg", paramLabel = "FILE", description = "Write the picture into this file.")
    Optional<Path> svg = Optional.empty();

    @Option(names = "--seed", description = "Repeats the order of an earlier run (default: random).")
    long seed = new SplittableRandom().nextInt(Integer.MAX_VALUE);

    /** The number of warm-up checks, so that node and client are JIT-compiled, as in a long-running process. */
    int warmUp = 20_000;

    /** How often the server's maximum throughput is measured. The first trials are slow because of the warm-up. */
    int trials = 5;

    UserLatencyBench() {
        super(3);
    }

    @Override
    void validateOptions() {
        super.validateOptions();
        requireOptionAtLeast(1, "--seconds", seconds);
        requireValidOption(rate.orElse(1.0) > 0, "--rate must be more than 0, not " + rate.orElse(1.0));
        sleeps.forEach(sleep -> requireOptionAtLeast(0, "--sleep", sleep));
        thresholds.forEach(
                threshold -> requireValidOption(threshold > 0, "--busy must be more than 0, not " + threshold));
    }

    @Override
    void measure() throws IOException, SQLException, InterruptedException, ExecutionException {
        out.println("seed " + seed);
        Map<LoadScenario, ScenarioResults> all = new EnumMap<>(LoadScenario.class);
        for (LoadScenario scene : scenes) {
            try (LatencyBenchDatabase primary =
                            postgresql ? PostgresPrimary.start(scene) : MariaDbPrimary.start(scene);
                    FrenoNodeProcess node = FrenoNodeProcess.startStandalone(
                            serveCommandLine, primary.directory().resolve("node"), primary.storesJson());
                    LatencyExperiment experiment = new LatencyExperiment(primary, scene, Duration.ofSeconds(seconds))) {
                node.awaitHttp200("/check/bench/" + primary.storeName());
                Freno freno = Freno.at(node.url());
                for (int check = 0; check < warmUp; check++) {
                    var _ = freno.check("bench", primary.storeName());
                }
                JobPacing frenoPacing = new JobPacing(
                        "ask freno",
                        JobPacing.PacingKind.OTHER,
                        freno.throttler("job", primary.storeName())::awaitPermission);
                all.put(scene, compareStrategies(scene, experiment, throttlingStrategies(frenoPacing, experiment)));
            }
        }
        if (svg.isPresent()) {
            Files.writeString(svg.get(), SvgReport.render(serverName(), all));
        }
        if (all.containsKey(LoadScenario.SURGE)) {
            out.println();
            out.println(new PacingComparison(all.get(LoadScenario.SURGE)).conclusion());
        }
    }

    private String serverName() {
        return postgresql ? "PostgreSQL" : "MariaDB";
    }

    private List<JobPacing> throttlingStrategies(JobPacing frenoPacing, LatencyExperiment experiment) {
        List<JobPacing> pacings = new ArrayList<>(List.of(JobPacing.NO_JOB));
        sleeps.forEach(millis -> pacings.add(JobPacing.fixedSleep(millis)));
        pacings.add(new JobPacing("sleep as long as the chunk took", JobPacing.PacingKind.OTHER, Thread::sleep));
        pacings.add(frenoPacing);
        int processors = Runtime.getRuntime().availableProcessors();
        List<Double> usual = List.of(0.35 * processors, 0.5 * processors, 0.75 * processors);
        (thresholds.isEmpty() ? usual : thresholds)
                .forEach(threshold -> pacings.add(experiment.throttleOnActiveSessions(threshold)));
        return pacings;
    }

    private ScenarioResults compareStrategies(LoadScenario scene, LatencyExperiment experiment, List<JobPacing> pacings)
            throws InterruptedException, ExecutionException, SQLException, IOException {
        // Measure the database server's maximum throughput first, which also warms up the server.
        double capacity = experiment.measureCapacity(trials);
        double perSecond = rate.orElse(SHARE * capacity);
        out.printf(
                Locale.ROOT,
                "%n%s, %s%nUsers begin %.0f transactions a second; the server can do %.0f. This takes about %d min.%n",
                serverName(),
                scene.title(),
                perSecond,
                capacity,
                Math.ceilDiv(rounds * pacings.size() * (seconds + 1), 60));
        Random random = new Random(seed);
        ScenarioResults results = new ScenarioResults(pacings);
        for (int round = 1; round <= rounds; round++) {
            List<JobPacing> order = new ArrayList<>(pacings);
            Collections.shuffle(order, random);
            for (JobPacing pacing : order) {
                LatencyRunResult run = experiment.run(pacing, perSecond, seed + round);
                results.addRunResult(pacing, run);
                out.println("round " + round + ": " + pacing + ": " + run);
            }
        }
        new TextReport(results).formatReportLines().forEach(out::println);
        return results;
    }
}
