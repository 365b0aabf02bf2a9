package dev.freno.bench;

import dev.freno.bench.workers.Gate;
import dev.freno.bench.workers.InsertScenes;
import dev.freno.bench.workers.Scene;
import dev.freno.bench.workers.SceneReport;
import dev.freno.bench.workers.SceneRun;
import dev.freno.bench.workers.Scenes;
import dev.freno.bench.workers.Servers;
import dev.freno.bench.workers.Testbed;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures the true lag of a replica, and the latency of an application, while many workers ask freno before each chunk.
 * The gates run one after the other, in another order in each round.
 */
@Command(name = "workers", description = "Lag and speed with many workers: turns, beside plain checks and Foresight.")
final class WorkersBench extends Bench.RepeatedBench {
    private static final Map<String, Servers> SERVERS_FOR_INSERTS = Map.of(
            "mariadb", Servers.MARIADB_LINK,
            "postgresql", Servers.POSTGRESQL_LINK,
            "mysql", Servers.MYSQL_LINK,
            "mysql-no-gtids", Servers.MYSQL_LINK_WITHOUT_GTIDS);

    @Option(
            names = "--scene",
            paramLabel = "NAME",
            split = ",",
            completionCandidates = SceneNames.class,
            description = "The workloads: ${COMPLETION-CANDIDATES} (default: all, those on MySQL only with --mysql).")
    List<String> sceneNames = List.of();

    @Option(
            names = "--gate",
            paramLabel = "NAME",
            split = ",",
            defaultValue = "plain,foresight,turns",
            description =
                    "What holds the workers back: ${COMPLETION-CANDIDATES} (default: ${DEFAULT-VALUE})."
                            + " capacity (with freno) and max-load (without) limit the primary's active sessions to the number of cores.")
    List<Gate> gates = List.of();

    @Option(
            names = "--server",
            paramLabel = "NAME",
            split = ",",
            description = "Where the insert scenes run: mariadb (the default), postgresql, mysql, mysql-no-gtids.")
    List<String> serverNames = List.of("mariadb");

    @Option(names = "--seconds", description = "How long each run is measured (default: ${DEFAULT-VALUE}).")
    int seconds = 40;

    @Option(
            names = "--mysql",
            paramLabel = "DIRECTORY",
            description = "Where MySQL is, such as an unpacked archive, or / if it is installed.")
    Optional<Path> mySql = Optional.empty();

    static final class SceneNames implements Iterable<String> {
        @Override
        public Iterator<String> iterator() {
            return listScenes(List.of("mariadb")).map(Scene::name).iterator();
        }
    }

    WorkersBench() {
        super(1);
    }

    @Override
    void validateOptions() {
        super.validateOptions();
        requireOptionAtLeast(1, "--seconds", seconds);
        for (String name : serverNames) {
            requireValidOption(
                    SERVERS_FOR_INSERTS.containsKey(name),
                    "--server: '" + name + "' is none of mariadb, postgresql, mysql and mysql-no-gtids");
            requireValidOption(
                    !findServers(name).needsMySql() || mySql.isPresent(), "--server " + name + " needs --mysql");
        }
        List<String> knownNames =
                listScenes(serverNames).map(Scene::name).distinct().toList();
        for (String name : sceneNames) {
            requireValidOption(
                    knownNames.contains(name), "--scene: '" + name + "' is none of " + String.join(", ", knownNames));
            requireValidOption(Scenes.find(name).map(this::canRun).orElse(true), "--scene " + name + " needs --mysql");
        }
    }

    private static Servers findServers(String name) {
        return Objects.requireNonNull(SERVERS_FOR_INSERTS.get(name));
    }

    private static Stream<Scene> listScenes(List<String> serverNames) {
        return Stream.concat(
                Scenes.ALL.stream(),
                serverNames.stream().flatMap(name -> InsertScenes.listFor(findServers(name)).stream()));
    }

    private boolean canRun(Scene scene) {
        return !scene.servers().needsMySql() || mySql.isPresent();
    }

    @Override
    void measure() throws IOException, SQLException, InterruptedException, ExecutionException {
        List<Scene> chosen = listScenes(serverNames)
                .filter(scene -> sceneNames.isEmpty() ? canRun(scene) : sceneNames.contains(scene.name()))
                .toList();
        out.println("Runs: " + chosen.size() * gates.size() * rounds + ", of " + seconds
                + " s each. The threshold is 1 s.");
        out.println("The lag is the age of a heartbeat. The speed is the applied work, beside that with plain checks.");
        for (Servers servers : chosen.stream().map(Scene::servers).distinct().toList()) {
            out.printf("%n%s%n%n%s%n", servers.description(), SceneReport.HEADER);
            try (Testbed testbed = servers.start(mySql.orElse(Path.of("/")))) {
                for (Scene scene : chosen) {
                    if (scene.servers() == servers) {
                        compareGates(testbed, scene).formatRows().forEach(out::println);
                    }
                }
            }
        }
    }

    private SceneReport compareGates(Testbed testbed, Scene scene)
            throws IOException, SQLException, InterruptedException, ExecutionException {
        SceneReport report = new SceneReport(scene);
        List<Gate> order = new ArrayList<>(gates);
        for (int round = 1; round <= rounds; round++) {
            for (Gate gate : order) {
                SceneRun run = new SceneRun(testbed, serveCommandLine, scene, gate, Duration.ofSeconds(seconds));
                report.addRun(gate, run.measure(_ -> {}));
            }
            Collections.rotate(order, 1);
        }
        return report;
    }
}
