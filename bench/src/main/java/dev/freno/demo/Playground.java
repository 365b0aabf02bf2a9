package dev.freno.demo;

import dev.freno.bench.Bench;
import dev.freno.bench.workers.Gate;
import dev.freno.bench.workers.Scene;
import dev.freno.bench.workers.SceneNodes;
import dev.freno.bench.workers.Testbed;
import dev.freno.cli.terminal.Terminal;
import dev.freno.client.Freno;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;

/**
 * What {@code freno demo --keep} leaves running: a node, two jobs, and a replica that stalls once a minute. The jobs
 * write only some megabytes an hour, so a forgotten demo does not fill the disk.
 */
record Playground(Terminal terminal, Testbed testbed, Scene scene, int port) {
    private static final Duration HEALTHY_TIME = Duration.ofSeconds(50);
    private static final Duration STALLED_TIME = Duration.ofSeconds(10);
    private static final Duration WRITE_INTERVAL = Duration.ofMillis(250);

    void runForever() throws IOException, SQLException, InterruptedException {
        testbed.prepareRun(scene);
        try (SceneNodes node = new SceneNodes(Bench.serveCommandLine(), testbed, scene, Gate.TURNS, port)) {
            node.awaitAllowedCheck();
            String url = "http://127.0.0.1:" + port;
            printCommandsToTry(url, node.store());
            Freno freno = Freno.at(url);
            while (true) {
                runJobs(freno, node.store(), HEALTHY_TIME);
                testbed.setReplicaApplying(false);
                runJobs(freno, node.store(), STALLED_TIME);
                testbed.setReplicaApplying(true);
            }
        }
    }

    private void printCommandsToTry(String url, String store) {
        """

        Everything keeps running until Ctrl-C. Two jobs ask and write, and the replica
        stalls once a minute. Open %1$s/, or try in another terminal:
          export FRENO_URL=%1$s
          %2$s watch
          %2$s throttle archiver --for 1m
          %2$s explain --app archiver --store %3$s
          curl -i %1$s/check/my-job/%3$s
        """.formatted(url, Demo.COMMAND, store).lines().forEach(terminal::printLine);
    }

    private void runJobs(Freno freno, String store, Duration length) throws SQLException, InterruptedException {
        try (Connection primary = testbed.connectToPrimary();
                Statement statement = primary.createStatement()) {
            for (long round = 0; round < length.dividedBy(WRITE_INTERVAL); round++) {
                for (String app : List.of("archiver", "backfill:users")) {
                    if (freno.isWritable(app, store)) {
                        statement.executeUpdate("update beat set nanos = nanos + 1 where id = 1");
                    }
                }
                Thread.sleep(WRITE_INTERVAL);
            }
        }
    }
}
