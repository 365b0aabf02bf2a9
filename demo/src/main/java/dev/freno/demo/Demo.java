package dev.freno.demo;

import dev.freno.bench.Bench;
import dev.freno.bench.GroupNode;
import dev.freno.bench.Stores;
import dev.freno.cli.change.Change;
import dev.freno.cli.change.ChangeRun;
import dev.freno.cli.terminal.Colour;
import dev.freno.cli.terminal.Terminal;
import dev.freno.client.Freno;
import dev.freno.client.change.plan.Task;
import dev.freno.lab.DatabaseServer;
import dev.freno.lab.FreePorts;
import dev.freno.lab.LabServer;
import java.io.IOException;
import java.net.ServerSocket;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Locale;

/** The story of the demonstration, from starting the servers to the table at the end. */
final class Demo {
    static final double THRESHOLD = 0.5;
    static final String APP = "bulk-job";

    private static final long WELL_NANOS = 45_000_000_000L;
    private static final long STALLED_NANOS = 8_000_000_000L;

    private final Terminal terminal;

    Demo(Terminal terminal) {
        this.terminal = terminal;
    }

    /**
     * Runs it; about a minute.
     *
     * @param wantedPort where freno serves; another port is taken if that one is in use
     * @param keep whether everything goes on at the end, until this JVM is ended
     */
    void run(boolean postgresql, int wantedPort, boolean keep) throws IOException, SQLException, InterruptedException {
        try (Scene scene = postgresql ? PostgresScene.open(terminal) : MariaDbScene.open(terminal);
                GroupNode node = GroupNode.alone(
                        Bench.serving(),
                        isFree(wantedPort) ? wantedPort : FreePorts.next(),
                        scene.lab.directory().resolve("freno"),
                        Stores.of(
                                scene.kind,
                                scene.lab.probeUser(),
                                "\"ThrottleThreshold\": " + THRESHOLD + ", ",
                                List.of(Stores.store("demo", "", Stores.addresses(scene.watched())))))) {
            node.awaitYes("/check/demo/" + scene.store());
            node.awaitYes("/explain/demo/" + scene.store()); // the first one takes longer than a picture may
            String url = node.url();
            Freno freno = Freno.at(url);
            scene.rule().forEach(terminal::say);
            terminal.say("Watch it in a browser: " + url + "/");
            title("1. The job asks nobody, and works as fast as it can.");
            JobRun.Result without = new JobRun(scene, freno, new RunView(terminal, scene, node, null), false).play();
            tell(without, scene);
            title(String.format(
                    Locale.ROOT,
                    "2. The job asks freno before every %,d rows, and waits when it is told to.",
                    scene.chunk));
            RunView view = new RunView(terminal, scene, node, without.lags());
            JobRun.Result asking = new JobRun(scene, freno, view, true).play();
            tell(asking, scene);
            title("How far a " + scene.replica + " was behind");
            view.compare(List.of(without, asking));
            printTable(List.of(without, asking), scene.rows);
            purge(scene);
            if (keep) {
                invite(url, scene, node);
                goOn(scene, freno);
            }
        }
    }

    /** What most people want, in one command and without a freno service. */
    private void purge(Scene scene) throws IOException {
        Task.Delete work = scene.purge();
        title("And a job as one command. It finds the replicas and watches them itself:");
        terminal.say("$ freno change --database " + scene.database() + " \\");
        terminal.say("    --delete-from " + work.table() + " --where '" + work.where() + "'");
        Duration limit = Duration.ofMillis((long) (THRESHOLD * 1e3));
        Change.Guard guard = new Change.Guard(null, "", APP, limit, List.of(), false, List.of(), null);
        Change.Pace pace = new Change.Pace(Duration.ofMillis(50), limit, null, false, false);
        new ChangeRun(
                        new Change(work, "", guard, pace),
                        scene.database(),
                        Duration.ZERO,
                        false,
                        ChangeRun.Output.to(terminal))
                .run();
    }

    private static boolean isFree(int port) {
        try (ServerSocket socket = new ServerSocket(port)) {
            return socket.isBound();
        } catch (IOException e) {
            return false;
        }
    }

    private void title(String text) {
        terminal.say("");
        terminal.say(terminal.paint(Colour.BOLD, text));
    }

    private void tell(JobRun.Result result, Scene scene) {
        terminal.say(String.format(
                Locale.ROOT,
                "   Done after %.1f s. A %s was up to %.1f s behind.",
                result.time(),
                scene.replica,
                result.lags().worst()));
        result.rest().stream().skip(1).forEach(line -> terminal.say("   " + line));
    }

    private void printTable(List<JobRun.Result> results, int rows) {
        terminal.say("");
        terminal.say(String.format("%-16s %9s %10s %12s %10s", "the job ran", "rows", "time", "worst lag", "waited")
                + (results.getFirst().rest().isEmpty() ? "" : "  the reader"));
        for (JobRun.Result result : results) {
            terminal.say(String.format(
                            Locale.ROOT,
                            "%-16s %,9d %8.2f s %10.2f s %9.0f%%  %s",
                            result.name(),
                            rows,
                            result.time(),
                            result.lags().worst(),
                            100 * result.waited() / result.time(),
                            result.rest().isEmpty() ? "" : result.rest().getFirst())
                    .stripTrailing());
        }
    }

    /** Tells how to try what is running. */
    private void invite(String url, Scene scene, GroupNode node) {
        String freno = "  " + System.getProperty("freno.command", "freno");
        DatabaseServer first = scene.lab.replica(0);
        List.of(
                        "",
                        "Everything keeps running until Ctrl-C: two jobs ask and write, and each minute",
                        scene.replica + " 2 stands still for a while.",
                        "Watch it, throttle a job, or skip the " + scene.replica + ": " + url + "/",
                        "Or try, in another terminal:",
                        "  export FRENO_URL=" + url,
                        freno + " watch",
                        freno + " explain --app my-job --store " + scene.store(),
                        freno + " throttle my-job --for 5m --ratio 0.5",
                        freno + " skip-host " + first.address(),
                        "  curl -i " + url + "/check/my-job/" + scene.store(),
                        "The configuration is " + node.config())
                .forEach(terminal::say);
        if (first instanceof LabServer) { // PostgreSQL has a process for each connection
            terminal.say("To freeze " + scene.replica + " 1: kill -STOP " + first.pid() + "; then kill -CONT "
                    + first.pid());
        }
    }

    /**
     * Two jobs write a row now and then, some megabytes an hour, and a replica stands still for some seconds of each
     * minute.
     */
    private static void goOn(Scene scene, Freno freno) throws SQLException, InterruptedException {
        try (Connection connection = scene.lab.primary().connect();
                Statement statement = connection.createStatement()) {
            for (long begin = System.nanoTime(); ; Thread.sleep(250)) {
                for (String app : List.of("archiver", "backfill:users")) {
                    if (freno.isWritable(app, scene.store())) {
                        statement.executeUpdate(scene.row());
                    }
                }
                if ((System.nanoTime() - begin) % (WELL_NANOS + STALLED_NANOS) > WELL_NANOS) {
                    scene.link.back().hang();
                } else {
                    scene.link.heal();
                }
            }
        }
    }
}
