package dev.freno.bench;

import dev.freno.client.Freno;
import dev.freno.client.jdbc.ChunkedJob;
import dev.freno.lab.ChildProcess;
import dev.freno.lab.MariaDbCluster;
import dev.freno.lab.TestClusterConfig;
import dev.freno.lab.TrueLagMonitor;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.function.DoubleSupplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures replication lag during a bulk DELETE while the replica is slow for ten seconds. Each round deletes the rows
 * with an unthrottled loop, a loop that sends a check before each chunk, the same loop on a store with
 * {@code Foresight}, freno's Java client, and any third-party tools. The benchmark fails if a job fails, leaves rows,
 * or takes longer than five minutes.
 */
@Command(
        name = "delete",
        description = "How far a slow replica falls behind a bulk DELETE, by who does it and how it asks.")
final class DeleteBench extends Bench.RepeatedBench {
    private static final String TABLE = "bulk.old_rows";
    private static final int CHUNK = 1_000;
    private static final Duration REFUSED_PAUSE = Duration.ofMillis(250);

    private static final double SLOW_SPEED = 0.2;
    private static final Duration SLOW_FROM = Duration.ofSeconds(1);
    private static final Duration SLOW_UNTIL = Duration.ofSeconds(11);
    private static final Duration CAUGHT_UP = Duration.ofMillis(200);
    private static final Duration LIMIT = Duration.ofMinutes(5);
    private static final Duration INTERVAL = Duration.ofMillis(4);

    /**
     * Number of rows per INSERT when the benchmark's table is filled. The benchmark waits for the replica after each
     * INSERT, so that no single wait becomes long.
     */
    private static final int ROWS_PER_INSERT = 50_000;

    @Option(names = "--rows", description = "How many (default: ${DEFAULT-VALUE}).")
    int rows = 1_000_000;

    @Option(
            names = "--with",
            paramLabel = "COMMAND",
            arity = "1..*",
            description = "A shell command that deletes all rows of bulk.old_rows, to measure beside the"
                    + " others. It finds FRENO_URL, FRENO_STORE, FRENO_APP, DB_HOST, DB_PORT,"
                    + " DB_USER and DB_PASSWORD in its environment.")
    List<String> tools = List.of();

    DeleteBench() {
        super(3);
    }

    private interface DeleteJob {
        /** Deletes all rows of the table. Ends early if the thread is interrupted. */
        void run() throws Exception;
    }

    private record DeleteResult(double worstLag, double p99Lag, double seconds, double checks) {
        String formatTableRow(String job) {
            return String.format(
                    Locale.ROOT, "| %s | %.2f s | %.2f s | %.1f s | %,.0f |", job, worstLag, p99Lag, seconds, checks);
        }
    }

    @Override
    void validateOptions() {
        super.validateOptions();
        requireOptionAtLeast(1, "--rows", rows);
    }

    @Override
    void measure() throws IOException, InterruptedException {
        try (MariaDbCluster lab = MariaDbCluster.start(TestClusterConfig.ofReplicas(1))) {
            List<String> hosts = StoresConfigJson.hostAddresses(lab.replicas());
            String stores = StoresConfigJson.jsonForDatabaseType(
                    "MySQL",
                    lab.probeUser(),
                    "\"ThrottleThreshold\": 1, ",
                    List.of(
                            StoresConfigJson.storeSection(StoresConfigJson.DEFAULT_STORE, "", hosts),
                            StoresConfigJson.storeSection("foresight", "\"Foresight\": true, ", hosts)));
            try (FrenoNodeProcess node = FrenoNodeProcess.startStandalone(
                    serveCommandLine, lab.directory().resolve("node"), stores)) {
                compareDeleteJobs(lab, node);
            }
        }
    }

    private void compareDeleteJobs(MariaDbCluster lab, FrenoNodeProcess node) throws InterruptedException {
        Map<String, DeleteJob> jobs = new LinkedHashMap<>();
        jobs.put("none", () -> deleteInChunks(lab, node, null));
        jobs.put("naive", () -> deleteInChunks(lab, node, "/check/naive/mysql/" + StoresConfigJson.DEFAULT_STORE));
        jobs.put("foresight", () -> deleteInChunks(lab, node, "/check/foresight/mysql/foresight"));
        jobs.put(
                "client",
                () -> ChunkedJob.on(
                                TABLE,
                                lab.primary()::connect,
                                Freno.at(node.url()).throttler("client", "mysql/" + StoresConfigJson.DEFAULT_STORE))
                        .withListener(progress -> {})
                        .run("delete from " + TABLE + " where {chunk}"));
        tools.forEach(tool -> jobs.put(extractProgramName(tool), () -> runExternalTool(lab, node, tool)));
        Map<String, List<DeleteResult>> results = new LinkedHashMap<>();
        for (int round = 1; round <= rounds; round++) {
            for (Map.Entry<String, DeleteJob> job : jobs.entrySet()) {
                fillTable(lab);
                node.awaitHttp200(StoresConfigJson.CHECK_PATH);
                double before = countChecksOfApp(node, job.getKey());
                DeleteResult result =
                        run(lab, job.getKey(), job.getValue(), () -> countChecksOfApp(node, job.getKey()) - before);
                results.computeIfAbsent(job.getKey(), _ -> new ArrayList<>()).add(result);
                out.println("round " + round + ": " + result.formatTableRow(job.getKey()));
            }
        }
        out.print("""

                | job | worst lag | p99 | time | requests |
                |---|---|---|---|---|
                """);
        results.forEach((job, all) -> out.println(new DeleteResult(
                        Percentiles.of(all, DeleteResult::worstLag).max(),
                        Percentiles.of(all, DeleteResult::p99Lag).median(),
                        Percentiles.of(all, DeleteResult::seconds).median(),
                        Percentiles.of(all, DeleteResult::checks).median())
                .formatTableRow(job)));
    }

    /** Runs one delete job, and samples the replica's lag until the job is done and the replica has caught up. */
    private static DeleteResult run(MariaDbCluster lab, String name, DeleteJob job, DoubleSupplier requests)
            throws InterruptedException {
        FutureTask<Long> work = new FutureTask<>(() -> {
            job.run();
            return System.nanoTime();
        });
        List<Double> lags = new ArrayList<>();
        Thread worker = Thread.ofPlatform().daemon().name(name).start(work);
        try (TrueLagMonitor trueLag = new TrueLagMonitor(lab, INTERVAL)) {
            long begin = System.nanoTime();
            boolean slow = false;
            Duration lag = Duration.ZERO;
            do {
                Duration elapsed = Duration.ofNanos(System.nanoTime() - begin);
                if (slow != (elapsed.compareTo(SLOW_FROM) >= 0 && elapsed.compareTo(SLOW_UNTIL) < 0)) {
                    slow = !slow;
                    if (slow) {
                        lab.slowDownReplica(0, SLOW_SPEED);
                    } else {
                        lab.restoreReplicaSpeed(0);
                    }
                }
                if (elapsed.compareTo(LIMIT) > 0) {
                    throw new GuaranteeViolatedException(
                            name + " takes longer than " + LIMIT.toMinutes() + " minutes, and the replica is " + lag
                                    + " behind; its log:\n" + lab.replica(0).logTail());
                }
                lag = trueLag.currentLag(lab.replica(0));
                lags.add(lag.toNanos() / 1e9);
                Thread.sleep(INTERVAL);
            } while (!work.isDone() || lag.compareTo(CAUGHT_UP) > 0);
            double seconds = (work.get() - begin) / 1e9;
            long left = lab.primary().queryLong("select count(*) from " + TABLE);
            if (left > 0) {
                throw new GuaranteeViolatedException(name + " has left " + left + " rows");
            }
            Percentiles all = new Percentiles(lags);
            return new DeleteResult(all.max(), all.percentile(0.99), seconds, requests.getAsDouble());
        } catch (ExecutionException e) {
            throw new GuaranteeViolatedException(name + " failed: " + e.getCause());
        } finally {
            worker.interrupt();
            lab.restoreReplicaSpeed(0);
        }
    }

    private void fillTable(MariaDbCluster lab) {
        lab.primary()
                .execute(
                        "create database if not exists bulk",
                        "drop table if exists " + TABLE,
                        "create table " + TABLE + " (id int not null primary key, created date not null)");
        for (int done = 0; done < rows; done += ROWS_PER_INSERT) {
            lab.primary()
                    .execute("insert into %s select seq, '2020-01-01' from bulk.seq_%d_to_%d"
                            .formatted(TABLE, done + 1, Math.min(rows, done + ROWS_PER_INSERT)));
            lab.repairReplica(0);
        }
    }

    /** Returns how many checks the app has sent so far, according to the node's {@code /metrics}. */
    private static double countChecksOfApp(FrenoNodeProcess node, String app) {
        Pattern line = Pattern.compile(
                "^freno_checks_total\\{.*app=\"" + Pattern.quote(app) + "\".*} (\\S+)$", Pattern.MULTILINE);
        return line.matcher(node.awaitOkResponse("/metrics").body())
                .results()
                .mapToDouble(found -> Double.parseDouble(found.group(1)))
                .sum();
    }

    /**
     * Deletes the rows with a typical hand-written loop, which sleeps before a chunk until the check returns HTTP 200.
     * If {@code check} is null, the loop is unthrottled.
     */
    private static void deleteInChunks(MariaDbCluster lab, FrenoNodeProcess node, @Nullable String check)
            throws SQLException, InterruptedException {
        try (SimpleHttpClient client = new SimpleHttpClient(node.httpAddress(), Duration.ofSeconds(2));
                Connection connection = lab.primary().connect();
                PreparedStatement delete =
                        connection.prepareStatement("delete from " + TABLE + " where id > ? and id <= ?")) {
            int deleted = CHUNK;
            for (int from = 0; deleted > 0; from += CHUNK) {
                while (check != null && client.get(check).status() != 200) {
                    Thread.sleep(REFUSED_PAUSE);
                }
                delete.setInt(1, from);
                delete.setInt(2, from + CHUNK);
                deleted = delete.executeUpdate();
            }
        }
    }

    /** Extracts the program name from a shell command: the first word that is not a variable assignment. */
    private static String extractProgramName(String tool) {
        return Stream.of(tool.strip().split("\\s+"))
                .filter(word -> !word.matches("\\w+=.*"))
                .findFirst()
                .map(word -> word.substring(word.lastIndexOf('/') + 1))
                .orElse("command");
    }

    private static void runExternalTool(MariaDbCluster lab, FrenoNodeProcess node, String tool) {
        Path log = lab.directory().resolve("tool.log");
        List<String> words = List.of(
                "/usr/bin/env",
                "FRENO_URL=" + node.url(),
                "FRENO_STORE=" + StoresConfigJson.DEFAULT_STORE,
                "FRENO_APP=" + extractProgramName(tool),
                "DB_HOST=" + lab.primary().host(),
                "DB_PORT=" + lab.primary().port(),
                "DB_USER=" + lab.rootUser().name(),
                "DB_PASSWORD=" + lab.rootUser().password(),
                "/bin/sh",
                "-c",
                tool);
        try (ChildProcess program = ChildProcess.start(words, log)) {
            if (!program.awaitSuccessfulExit(LIMIT)) {
                ProcessHandle.of(program.pid()).stream()
                        .flatMap(ProcessHandle::descendants)
                        .forEach(ProcessHandle::destroyForcibly);
                throw new IllegalStateException("it ended with an error, and has said:\n" + program.logTail());
            }
        }
    }
}
