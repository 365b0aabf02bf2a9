package dev.freno.bench;

import static dev.freno.lab.Eventually.eventually;

import dev.freno.lab.Eventually;
import dev.freno.lab.MariaDbCluster;
import dev.freno.lab.MariaDbTestServer;
import dev.freno.lab.PrimaryHeartbeatWriter;
import dev.freno.lab.TestClusterConfig;
import dev.freno.lab.TrueLagMonitor;
import java.io.IOException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.LockSupport;
import picocli.CommandLine.Command;

/**
 * Measures how quickly checks change from allowed to refused when the replication lag exceeds the threshold, and back
 * when the lag falls below it. The benchmark stops the replica's SQL thread, so with a threshold of 0.5 s, the lag
 * crosses the threshold 0.5 s after the commit of the first unapplied heartbeat. Client, freno and databases run on one
 * machine, and therefore share one clock.
 */
@Command(
        name = "reaction",
        description = "From the lag crossing the threshold to the first 429, and back to the first 200.")
final class ReactionTimeBench extends Bench.RepeatedBench {
    private static final double THRESHOLD_SECONDS = 0.5;
    private static final Duration TRUTH_INTERVAL = Duration.ofMillis(10);
    private static final long STOPPED_NANOS = Duration.ofMillis(100).toNanos();
    private static final Duration LIMIT = Duration.ofSeconds(30);

    ReactionTimeBench() {
        super(10);
    }

    @Override
    void measure() throws IOException, SQLException, InterruptedException, ExecutionException {
        List<Double> reactions = new ArrayList<>();
        List<Double> recoveries = new ArrayList<>();
        try (MariaDbCluster lab = MariaDbCluster.start(TestClusterConfig.ofReplicas(1));
                FrenoNodeProcess node = FrenoNodeProcess.startStandalone(
                        serveCommandLine,
                        lab.directory().resolve("node"),
                        StoresConfigJson.defaultMySqlSection(lab.probeUser(), THRESHOLD_SECONDS, lab.replicas()));
                TrueLagMonitor trueLag = new TrueLagMonitor(lab, TRUTH_INTERVAL);
                SimpleHttpClient client = new SimpleHttpClient(node.httpAddress(), LIMIT);
                Connection connection = lab.replica(0).connect();
                PreparedStatement lag = connection.prepareStatement(PrimaryHeartbeatWriter.LAG_QUERY)) {
            node.awaitHttp200(StoresConfigJson.CHECK_PATH);
            MariaDbTestServer replica = lab.replica(0);
            for (int round = 0; round < rounds; round++) {
                sleepRandomly();
                replica.execute("STOP SLAVE SQL_THREAD");
                long missingSinceNanos = eventually(
                        "a heartbeat that the replica lacks",
                        Eventually.DEFAULT_TIMEOUT,
                        () -> trueLag.laggingSinceNanos(replica),
                        // Wait until the same heartbeat has been missing on the replica for 100 ms. A heartbeat that
                        // was missing only briefly may still have been applied just before the SQL thread stopped.
                        since -> since < System.nanoTime() - STOPPED_NANOS);
                reactions.add((awaitHttpStatus(429, client) - missingSinceNanos) / 1e6 - THRESHOLD_SECONDS * 1e3);
                sleepRandomly();
                FutureTask<Long> healed = new FutureTask<>(() -> awaitCaughtUp(lag));
                Thread.startVirtualThread(healed);
                replica.execute("START SLAVE SQL_THREAD");
                recoveries.add((awaitHttpStatus(200, client) - healed.get()) / 1e6);
            }
        }
        out.println("true lag crosses the threshold to the first 429:           " + new Percentiles(reactions));
        out.println("first heartbeat below the threshold to the first 200:      " + new Percentiles(recoveries));
    }

    /** Sleeps for a random time, so that stopping or starting replication is not synchronized with freno's probes. */
    private static void sleepRandomly() {
        LockSupport.parkNanos(ThreadLocalRandom.current().nextLong(100_000_000, 300_000_000));
    }

    /**
     * Sends a check every millisecond until freno returns the given HTTP status, and returns the time of that response.
     */
    private static long awaitHttpStatus(int status, SimpleHttpClient client) {
        long deadline = System.nanoTime() + LIMIT.toNanos();
        TimedResponse answer = client.get(StoresConfigJson.CHECK_PATH);
        while (answer.status() != status) {
            if (answer.endNanos() > deadline) {
                throw new IllegalStateException("no " + status + ", but " + answer);
            }
            LockSupport.parkNanos(1_000_000);
            answer = client.get(StoresConfigJson.CHECK_PATH);
        }
        return answer.endNanos();
    }

    /**
     * Polls the replica until its lag is within the threshold, and returns the {@link System#nanoTime()} at which that
     * happened, accurate to about 1 ms.
     */
    private static long awaitCaughtUp(PreparedStatement lag) throws SQLException {
        while (true) {
            long sent = System.nanoTime();
            try (ResultSet row = lag.executeQuery()) {
                if (row.next() && row.getDouble(1) <= THRESHOLD_SECONDS) {
                    return sent;
                }
            }
            LockSupport.parkNanos(300_000);
        }
    }
}
