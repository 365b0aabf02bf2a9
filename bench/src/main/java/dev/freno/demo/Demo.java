package dev.freno.demo;

import dev.freno.bench.Bench;
import dev.freno.bench.FrenoNodeProcess;
import dev.freno.bench.StoresConfigJson;
import dev.freno.change.task.ChangeTask;
import dev.freno.cli.change.ChangeRun;
import dev.freno.cli.change.ChangeSettings;
import dev.freno.cli.terminal.Colour;
import dev.freno.cli.terminal.Terminal;
import dev.freno.client.Freno;
import dev.freno.lab.DatabaseServer;
import dev.freno.lab.FreePorts;
import dev.freno.lab.MariaDbTestServer;
import java.io.IOException;
import java.net.ServerSocket;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Locale;

/**
 * Runs {@code freno demo}: starts the servers, runs a bulk job without and with throttling, and prints a comparison.
 */
final class Demo {
    static final double THRESHOLD = 0.5;
    static final String APP = "bulk-job";

    private static final long HEALTHY_NANOS = 45_000_000_000L;
    private static final long STALLED_NANOS = 8_000_000_000L;

    private final Terminal terminal;

    Demo(Terminal terminal) {
        this.terminal = terminal;
    }

    /**
     * Runs the demo, which takes about a minute.
     *
     * @param wantedPort freno's HTTP port; a free port is used if this port is taken
     * @param keep true to leave freno and the databases running after the demo, until the JVM is stopped
     */
    void run(boolean postgresql, int wantedPort, boolean keep) throws IOException, SQLException, InterruptedException {
        try (DemoScenario scenario = postgresql ? PostgresScenario.open(terminal) : MariaDbScenario.open(terminal);
                FrenoNodeProcess node = FrenoNodeProcess.startStandalone(
                        Bench.serveCommandLine(),
                        isPortFree(wantedPort) ? wantedPort : FreePorts.allocate(),
                        scenario.lab.directory().resolve("freno"),
                        StoresConfigJson.jsonForDatabaseType(
                                scenario.kind,
                                scenario.lab.probeUser(),
                                "\"ThrottleThreshold\": " + THRESHOLD + ", ",
                                List.of(StoresConfigJson.storeSection(
                                        "demo", "", StoresConfigJson.hostAddresses(scenario.monitoredServers())))))) {
            node.awaitHttp200("/check/demo/" + scenario.storeName());
            // Warm up /explain, because the first request takes longer than one frame of the live chart.
            node.awaitHttp200("/explain/demo/" + scenario.storeName());
            String url = node.url();
            Freno freno = Freno.at(url);
            scenario.describeThresholds().forEach(terminal::printLine);
            terminal.printLine("Watch it in a browser: " + url + "/");
            printTitle("1. Without freno: the job writes as fast as it can.");
            DemoJobRun.Result without =
                    new DemoJobRun(scenario, freno, new DemoProgressView(terminal, scenario, node, null), false).run();
            printResult(without, scenario);
            printTitle(String.format(
                    Locale.ROOT,
                    "2. With freno: the job checks before every %,d rows, and waits if refused.",
                    scenario.chunk));
            DemoProgressView view = new DemoProgressView(terminal, scenario, node, without.lags());
            DemoJobRun.Result asking = new DemoJobRun(scenario, freno, view, true).run();
            printResult(asking, scenario);
            printTitle("How far a " + scenario.replica + " was behind");
            view.printComparison(List.of(without, asking));
            printTable(List.of(without, asking), scenario.rows);
            scenario.stopMeasuringLags();
            demonstratePurge(scenario);
            if (keep) {
                printCommandsToTry(url, scenario, node);
                generateTrafficForever(scenario, freno);
            } else {
                printNextSteps();
            }
        }
    }

    /** Demonstrates {@code freno change}, which purges rows with one command and needs no freno service. */
    private void demonstratePurge(DemoScenario scenario) throws IOException {
        ChangeTask.Delete work = scenario.purgeTask();
        printTitle("freno change needs no service. It finds the replicas and watches their lag:");
        terminal.printLine("$ freno change --database " + scenario.databaseUrl() + " \\");
        terminal.printLine("    --delete-from " + work.table() + " --where '" + work.where() + "'");
        Duration limit = Duration.ofMillis((long) (THRESHOLD * 1e3));
        ChangeSettings.ThrottleOptions guard =
                new ChangeSettings.ThrottleOptions(null, "", APP, limit, List.of(), false, List.of(), null);
        ChangeSettings.TimingOptions pace =
                new ChangeSettings.TimingOptions(Duration.ofMillis(50), limit, null, false, false);
        new ChangeRun(
                        new ChangeSettings(work, "", guard, pace),
                        scenario.databaseUrl(),
                        Duration.ZERO,
                        false,
                        ChangeRun.OutputSettings.toTerminal(terminal))
                .run();
    }

    private void printNextSteps() {
        String freno = System.getProperty("freno.command", "freno");
        printTitle("Next, try a purge on your own database. A dry run rolls its changes back:");
        terminal.printLine(
                "  " + freno + " change --dry-run --database mysql://USER@HOST/DATABASE \"DELETE FROM ...\"");
        terminal.printLine(
                "For PostgreSQL, write postgresql://. docs/change.md has the steps, and docs/start.md those");
        terminal.printLine("for a service. To try the web page and the commands first: " + freno + " demo --keep");
    }

    private static boolean isPortFree(int port) {
        try (ServerSocket socket = new ServerSocket(port)) {
            return socket.isBound();
        } catch (IOException e) {
            return false;
        }
    }

    private void printTitle(String text) {
        terminal.printLine("");
        terminal.printLine(terminal.colourize(Colour.BOLD, text));
    }

    private void printResult(DemoJobRun.Result result, DemoScenario scenario) {
        terminal.printLine(String.format(
                Locale.ROOT,
                "   Done after %.1f s. A %s was up to %.1f s behind.",
                result.time(),
                scenario.replica,
                result.lags().maxLag()));
        result.rest().stream().skip(1).forEach(line -> terminal.printLine("   " + line));
    }

    private void printTable(List<DemoJobRun.Result> results, int rows) {
        terminal.printLine("");
        terminal.printLine(
                String.format("%-16s %9s %10s %12s %10s", "the job ran", "rows", "time", "worst lag", "waited")
                        + (results.getFirst().rest().isEmpty() ? "" : "  the consumer"));
        for (DemoJobRun.Result result : results) {
            terminal.printLine(String.format(
                            Locale.ROOT,
                            "%-16s %,9d %8.2f s %10.2f s %9.0f%%  %s",
                            result.name(),
                            rows,
                            result.time(),
                            result.lags().maxLag(),
                            100 * result.waited() / result.time(),
                            result.rest().isEmpty() ? "" : result.rest().getFirst())
                    .stripTrailing());
        }
    }

    /** Prints commands that the user can try against the running freno node. */
    private void printCommandsToTry(String url, DemoScenario scenario, FrenoNodeProcess node) {
        String freno = "  " + System.getProperty("freno.command", "freno");
        DatabaseServer first = scenario.lab.replica(0);
        List.of(
                        "",
                        "Everything keeps running until Ctrl-C: two jobs check and write, and each minute",
                        scenario.replica + " 2 stalls for a while.",
                        "Watch it, throttle a job, or skip the " + scenario.replica + ": " + url + "/",
                        "Or try, in another terminal:",
                        "  export FRENO_URL=" + url,
                        freno + " watch",
                        freno + " explain --app my-job --store " + scenario.storeName(),
                        freno + " throttle my-job --for 5m --ratio 0.5",
                        freno + " skip-host " + first.address(),
                        "  curl -i " + url + "/check/my-job/" + scenario.storeName(),
                        "The configuration is " + node.configFile())
                .forEach(terminal::printLine);
        // Suggest freezing a replica with SIGSTOP only for MariaDB. PostgreSQL has a process per connection, so one
        // SIGSTOP would not freeze the server.
        if (first instanceof MariaDbTestServer) {
            terminal.printLine("To freeze " + scenario.replica + " 1: kill -STOP " + first.pid() + "; then kill -CONT "
                    + first.pid());
        }
    }

    /**
     * Generates traffic for {@code --keep} until the JVM is stopped: two throttled jobs insert a few megabytes an hour,
     * and one replica's link hangs for some seconds about once a minute.
     */
    private static void generateTrafficForever(DemoScenario scenario, Freno freno)
            throws SQLException, InterruptedException {
        try (Connection connection = scenario.lab.primary().connect();
                Statement statement = connection.createStatement()) {
            for (long begin = System.nanoTime(); ; Thread.sleep(250)) {
                for (String app : List.of("archiver", "backfill:users")) {
                    if (freno.isWritable(app, scenario.storeName())) {
                        statement.executeUpdate(scenario.insertRowStatement());
                    }
                }
                if ((System.nanoTime() - begin) % (HEALTHY_NANOS + STALLED_NANOS) > HEALTHY_NANOS) {
                    scenario.link.serverToClient().blockTraffic();
                } else {
                    scenario.link.clearFaults();
                }
            }
        }
    }
}
