package dev.freno.bench;

import dev.freno.bench.users.Contender;
import dev.freno.bench.users.Contender.Kind;
import dev.freno.bench.users.JobKind;
import dev.freno.bench.users.LatencyBenchDatabase;
import dev.freno.bench.users.LatencyExperiment;
import dev.freno.bench.users.LatencyRunResult;
import dev.freno.bench.users.LoadScenario;
import dev.freno.bench.users.MariaDbPrimary;
import dev.freno.bench.users.PostgresPrimary;
import dev.freno.bench.users.ScenarioResults;
import dev.freno.bench.users.SvgReport;
import dev.freno.bench.users.TextReport;
import dev.freno.bench.workers.Gate;
import dev.freno.bench.workers.Incident;
import dev.freno.bench.workers.IncidentRun;
import dev.freno.bench.workers.Servers;
import dev.freno.lab.Program;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures the latency of an application's short transactions while {@code freno change}, or one of its alternatives,
 * changes rows on the same primary. The contenders take turns, in another order in each round.
 */
@Command(
        name = "users",
        description = "How long an application waits beside freno change, a loop and other ways to run a job.")
final class UserLatencyBench extends Bench.RepeatedBench {
    @Option(
            names = "--server",
            paramLabel = "NAME",
            split = ",",
            defaultValue = "postgresql,mariadb",
            description = "On which servers (default: ${DEFAULT-VALUE}).")
    List<String> servers = List.of();

    @Option(
            names = "--scene",
            paramLabel = "NAME",
            split = ",",
            description = "What the application does: idle, steady, surge or busy (default: each of them).")
    List<LoadScenario> scenes = List.of(LoadScenario.values());

    @Option(
            names = "--contender",
            paramLabel = "NAME",
            split = ",",
            description =
                    "What runs the job: none, freno, beside, gentle, full (--ignore load), loop, sleep or archiver"
                            + " (default: those that matter in each scene).")
    List<Kind> kinds = List.of();

    @Option(
            names = "--beside",
            paramLabel = "PATH",
            description = "The launcher of another freno, such as an earlier release. Can be repeated.")
    List<Path> otherLaunchers = List.of();

    @Option(
            names = "--sleep",
            paramLabel = "MS",
            split = ",",
            defaultValue = "300,700,1600",
            description = "Fixed sleeps of the loop after each 10,000 keys (default: ${DEFAULT-VALUE}).")
    List<Integer> sleeps = List.of();

    @Option(
            names = "--job",
            paramLabel = "NAME",
            description = "backfill (the default) or purge. pt-archiver takes part in a purge on MariaDB.")
    JobKind job = JobKind.BACKFILL;

    @Option(names = "--seconds", description = "How long each run is measured (default: ${DEFAULT-VALUE}).")
    int seconds = 15;

    @Option(
            names = "--rows",
            paramLabel = "N",
            description = "The size of the job's table, which no run may finish (default: ${DEFAULT-VALUE}).")
    int rows = 2_500_000;

    @Option(
            names = "--reads",
            paramLabel = "ROWS",
            description =
                    "How many rows each transaction of the application reads. With 5000, it mainly needs processors"
                            + " (default: ${DEFAULT-VALUE}).")
    int reads = 10;

    @Option(names = "--svg", paramLabel = "FILE", description = "Write the chart of steady and surge into this file.")
    Optional<Path> svg = Optional.empty();

    @Option(
            names = "--incident",
            paramLabel = "NAME",
            split = ",",
            description =
                    "Instead of the scenes, overload the primary beside a job of 16 workers: ${COMPLETION-CANDIDATES}.")
    List<Incident> incidents = List.of();

    @Option(
            names = "--gate",
            paramLabel = "NAME",
            split = ",",
            defaultValue = "none,turns,block",
            description = "How the workers ask in an incident; none is a single worker (default: ${DEFAULT-VALUE}).")
    List<Gate> gates = List.of();

    @Option(
            names = "--pool",
            paramLabel = "N",
            description = "The application's connections in an incident (default: ${DEFAULT-VALUE}).")
    int pool = 16;

    /** How often the server's maximum throughput is measured. The first trials are slow because of the warm-up. */
    int trials = 7;

    UserLatencyBench() {
        super(5);
    }

    @Override
    void validateOptions() {
        super.validateOptions();
        requireOptionAtLeast(1, "--seconds", seconds);
        requireOptionAtLeast(1, "--rows", rows);
        requireOptionAtLeast(1, "--pool", pool);
        requireValidOption(
                reads >= 1 && reads < LatencyBenchDatabase.ACCOUNTS,
                "--reads must be at least 1, and less than " + LatencyBenchDatabase.ACCOUNTS);
        sleeps.forEach(sleep -> requireOptionAtLeast(1, "--sleep", sleep));
        servers.forEach(server -> requireValidOption(
                List.of("postgresql", "mariadb").contains(server),
                "--server: '" + server + "' is neither postgresql nor mariadb"));
        otherLaunchers.forEach(
                path -> requireValidOption(Files.isExecutable(path), "--beside: " + path + " is no program"));
        requireValidOption(
                !kinds.contains(Kind.BESIDE) || !otherLaunchers.isEmpty(), "--contender beside needs --beside");
        requireValidOption(
                !kinds.contains(Kind.ARCHIVER) || findArchiver("mariadb").isPresent(),
                "--contender archiver needs --job purge, and the program pt-archiver");
    }

    @Override
    void measure() throws IOException, SQLException, InterruptedException, ExecutionException {
        if (incidents.isEmpty()) {
            measureScenes();
        } else {
            for (String server : servers) {
                measureIncidents(server);
            }
        }
    }

    private void measureIncidents(String server)
            throws IOException, SQLException, InterruptedException, ExecutionException {
        Servers kind = server.equals("postgresql") ? Servers.POSTGRESQL_LINK : Servers.MARIADB_LINK;
        out.printf(
                "%n%s, with a pool of %d connections. A row lock imitates the disk.%n%n%s%n",
                server, pool, IncidentRun.HEADER);
        for (Incident incident : incidents) {
            for (int round = 1; round <= rounds; round++) {
                for (Gate gate : gates) {
                    out.println(IncidentRun.measure(kind, serveCommandLine, incident, gate, pool));
                }
            }
        }
    }

    private void measureScenes() throws IOException, SQLException, InterruptedException, ExecutionException {
        List<ScenarioResults> all = new ArrayList<>();
        for (String server : servers) {
            List<Contender> contenders = listContenders(server);
            try (LatencyBenchDatabase primary =
                            server.equals("postgresql") ? PostgresPrimary.start(rows) : MariaDbPrimary.start(rows);
                    LatencyExperiment experiment =
                            new LatencyExperiment(primary, job, Duration.ofSeconds(seconds), reads)) {
                double capacity = experiment.measureCapacity(trials);
                out.printf(Locale.ROOT, "%s can do %.0f transactions a second.%n", primary.name(), capacity);
                for (LoadScenario scene : scenes) {
                    List<Contender> chosen = contenders.stream()
                            .filter(each ->
                                    kinds.isEmpty() ? each.kind().isUsualIn(scene) : kinds.contains(each.kind()))
                            .toList();
                    if (!chosen.isEmpty()) {
                        all.add(compareContenders(primary.name(), scene, chosen, experiment, capacity));
                    }
                }
            }
        }
        if (svg.isPresent()) {
            Files.writeString(svg.get(), SvgReport.render(all));
        }
    }

    private List<Contender> listContenders(String server) throws IOException {
        List<Contender> contenders = new ArrayList<>();
        contenders.add(Contender.NO_JOB);
        contenders.add(Contender.ofCommand(Kind.FRENO, "freno change", launcher));
        for (Path other : otherLaunchers) {
            contenders.add(Contender.ofCommand(Kind.BESIDE, readVersion(other), List.of(other.toString())));
        }
        contenders.add(Contender.ofCommand(Kind.GENTLE, "freno change --gentle", launcher, "--gentle"));
        contenders.add(Contender.ofCommand(Kind.FULL, "freno change --ignore load", launcher, "--ignore", "load"));
        contenders.add(Contender.ofLoop(0));
        sleeps.forEach(millis -> contenders.add(Contender.ofLoop(millis)));
        findArchiver(server).map(Contender::ofArchiver).ifPresent(contenders::add);
        return contenders;
    }

    private Optional<Path> findArchiver(String server) {
        return job == JobKind.PURGE && server.equals("mariadb") ? Program.PT_ARCHIVER.find() : Optional.empty();
    }

    /** Returns a label such as "freno 1.4.0" from what a launcher prints for {@code --version}. */
    private static String readVersion(Path launcher) throws IOException {
        Process process = new ProcessBuilder(launcher.toString(), "--version")
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        return "freno " + output.strip().replaceFirst("(?s)^\\D*(\\d[\\w.-]*).*", "$1");
    }

    private ScenarioResults compareContenders(
            String server,
            LoadScenario scene,
            List<Contender> contenders,
            LatencyExperiment experiment,
            double capacity)
            throws InterruptedException, ExecutionException, SQLException, IOException {
        ScenarioResults results = new ScenarioResults(server, scene, contenders);
        out.printf("%n%s%n", results.title());
        for (int round = 1; round <= rounds; round++) {
            List<Contender> order = new ArrayList<>(contenders);
            Collections.rotate(order, (round - 1) / 2);
            for (Contender contender : round % 2 == 0 ? order.reversed() : order) {
                // All contenders of a round meet the same times of arrival.
                LatencyRunResult run = experiment.run(contender, scene, capacity, round);
                results.addRunResult(contender, run);
                out.println("round " + round + ": " + contender.name() + ": " + run);
            }
        }
        out.println();
        TextReport.formatLines(results).forEach(out::println);
        return results;
    }
}
