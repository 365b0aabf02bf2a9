package dev.freno.demo;

import dev.freno.bench.Bench;
import dev.freno.bench.workers.InsertScenes;
import dev.freno.bench.workers.RunResult;
import dev.freno.bench.workers.Scene;
import dev.freno.bench.workers.SceneRun;
import dev.freno.bench.workers.Scenes;
import dev.freno.bench.workers.Testbed;
import dev.freno.cli.terminal.Colour;
import dev.freno.cli.terminal.Terminal;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ExecutionException;

/** Runs the same workers once for each {@link DemoStep}, and prints a comparison. Owns the database servers. */
final class Demo implements AutoCloseable {
    /** Long enough for the replica to catch up once after the first burst that plain checks allow. */
    static final int RUN_SECONDS = 12;

    /** How the user starts freno: {@code ./freno} in a checkout. */
    static final String COMMAND = System.getProperty("freno.command", "freno");

    private static final String MARIADB_INTRODUCTION = """
        Eight workers insert real rows into a MariaDB primary, in chunks of 10 kB.
        The replica's link carries 500 kB a second, and the workers write much more.
        """;

    private static final String POSTGRESQL_INTRODUCTION = """
        Eight workers update a real PostgreSQL primary, in chunks of 500 rows.
        To imitate a slow disk, the replica's replay is stopped for 90 of each 100 ms.
        """;

    private final Terminal terminal;
    private final Scene scene;
    private final Testbed testbed;
    private final int port;

    /** Starts the database servers. Each freno node of the demo will listen on the given port. */
    Demo(Terminal terminal, boolean postgresql, int port) throws SQLException {
        this.terminal = terminal;
        this.port = port;
        (postgresql ? POSTGRESQL_INTRODUCTION : MARIADB_INTRODUCTION).lines().forEach(terminal::printLine);
        terminal.printLine("Starting the servers on this machine. The three runs take about a minute.");
        scene = postgresql ? Scenes.find("postgresql-rows-8").orElseThrow() : InsertScenes.SMALL;
        testbed = scene.servers().start(Path.of("/"));
    }

    Map<DemoStep, RunResult> runSteps() throws IOException, SQLException, InterruptedException, ExecutionException {
        terminal.printLine("");
        terminal.printLine("The charts show the replica's lag. freno's threshold is 1 s.");
        terminal.printLine("During each run, freno's page is at http://127.0.0.1:" + port + "/");
        Map<DemoStep, RunResult> results = new EnumMap<>(DemoStep.class);
        for (DemoStep step : DemoStep.values()) {
            printTitle((results.size() + 1) + ". " + step.title + ": " + step.explanation + ".");
            DemoProgressView view = new DemoProgressView(terminal);
            view.showPreparation();
            SceneRun run =
                    new SceneRun(testbed, Bench.serveCommandLine(), scene, step.gate, Duration.ofSeconds(RUN_SECONDS));
            results.put(step, run.measureOnPort(port, view::showSample));
            view.printChart();
        }
        printTable(results);
        return results;
    }

    private void printTable(Map<DemoStep, RunResult> results) {
        printTitle(
                "%-18s %10s %21s %26s".formatted("", "worst lag", "above the threshold", "chunks a second, applied"));
        results.forEach((step, result) -> terminal.printLine(String.format(
                Locale.ROOT,
                "%-18s %8.1f s %7.0f %% of the time %26.0f",
                step.title,
                result.lagPercentile(1),
                result.percentAboveThreshold(),
                result.chunksPerSecond())));
    }

    void printNextSteps() {
        terminal.printLine("");
        terminal.printLine("To try the web page and the commands: " + COMMAND + " demo --keep");
        terminal.printLine("To throttle a job of your own, read docs/start.md.");
    }

    void keepRunning() throws IOException, SQLException, InterruptedException {
        new Playground(terminal, testbed, scene, port).runForever();
    }

    private void printTitle(String text) {
        terminal.printLine("");
        terminal.printLine(terminal.colourize(Colour.BOLD, text));
    }

    @Override
    public void close() {
        testbed.close();
    }
}
