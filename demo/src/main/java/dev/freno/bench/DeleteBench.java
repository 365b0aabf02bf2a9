package dev.freno.bench;

import dev.freno.client.Freno;
import dev.freno.client.jdbc.ChunkedJob;
import dev.freno.lab.LabCluster;
import dev.freno.lab.LabConfig;
import dev.freno.lab.Program;
import dev.freno.lab.TrueLag;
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
    private static final int FILLED_AT_ONCE = 50_000;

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

    private interface Job {
        /** Deletes all rows of the table. Ends early if the thread is interrupted. */
        void run() throws Exception;
    }

    private record Result(double worstLag, double highLag, double seconds, double requests) {
        String row(String job) {
            return String.format(
                    Locale.ROOT,
                    "| %s | %.2f s | %.2f s | %.1f s | %,.0f |",
                    job,
                    worstLag,
                    highLag,
                    seconds,
                    requests);
        }
    }

    @Override
    void validateOptions() {
        super.validateOptions();
        requireAtLeast(1, "--rows", rows);
    }

    @Override
    void measure() throws IOException, InterruptedException {
        try (LabCluster lab = LabCluster.start(LabConfig.of(1))) {
            List<String> hosts = StoresJson.addresses(lab.replicas());
            String stores = StoresJson.of(
                    "MySQL",
                    lab.probeUser(),
                    "\"ThrottleThreshold\": 1, ",
                    List.of(
                            StoresJson.store(StoresJson.NAME, "", hosts),
                            StoresJson.store("foresight", "\"Foresight\": true, ", hosts)));
            try (GroupNode node = GroupNode.alone(serving, lab.directory().resolve("node"), stores)) {
                compare(lab, node);
            }
        }
    }

    private void compare(LabCluster lab, GroupNode node) throws InterruptedException {
        Map<String, Job> jobs = new LinkedHashMap<>();
        jobs.put("none", () -> deleteInChunks(lab, node, null));
        jobs.put("naive", () -> deleteInChunks(lab, node, "/check/naive/mysql/" + StoresJson.NAME));
        jobs.put("foresight", () -> deleteInChunks(lab, node, "/check/foresight/mysql/foresight"));
        jobs.put(
                "client",
                () -> ChunkedJob.on(
                                TABLE,
                                lab.primary()::connect,
                                Freno.at(node.url()).throttler("client", "mysql/" + StoresJson.NAME))
                        .withListener(progress -> {})
                        .run("delete from " + TABLE + " where {chunk}"));
        tools.forEach(tool -> jobs.put(programName(tool), () -> runTool(lab, node, tool)));
        Map<String, List<Result>> results = new LinkedHashMap<>();
        for (int round = 1; round <= rounds; round++) {
            for (Map.Entry<String, Job> job : jobs.entrySet()) {
                fill(lab);
                node.awaitHttp200(StoresJson.CHECK);
                double before = requests(node, job.getKey());
                Result result = run(lab, job.getKey(), job.getValue(), () -> requests(node, job.getKey()) - before);
                results.computeIfAbsent(job.getKey(), _ -> new ArrayList<>()).add(result);
                out.println("round " + round + ": " + result.row(job.getKey()));
            }
        }
        out.print("""

                | job | worst lag | p99 | time | requests |
                |---|---|---|---|---|
                """);
        results.forEach((job, all) -> out.println(new Result(
                        Percentiles.of(all, Result::worstLag).worst(),
                        Percentiles.of(all, Result::highLag).median(),
                        Percentiles.of(all, Result::seconds).median(),
                        Percentiles.of(all, Result::requests).median())
                .row(job)));
    }

    /** Runs one delete job, and samples the replica's lag until the job is done and the replica has caught up. */
    private static Result run(LabCluster lab, String name, Job job, DoubleSupplier requests)
            throws InterruptedException {
        FutureTask<Long> work = new FutureTask<>(() -> {
            job.run();
            return System.nanoTime();
        });
        List<Double> lags = new ArrayList<>();
        Thread worker = Thread.ofPlatform().daemon().name(name).start(work);
        try (TrueLag truth = new TrueLag(lab, INTERVAL)) {
            long begin = System.nanoTime();
            boolean slow = false;
            Duration lag = Duration.ZERO;
            do {
                Duration elapsed = Duration.ofNanos(System.nanoTime() - begin);
                if (slow != (elapsed.compareTo(SLOW_FROM) >= 0 && elapsed.compareTo(SLOW_UNTIL) < 0)) {
                    slow = !slow;
                    if (slow) {
                        lab.slowReplica(0, SLOW_SPEED);
                    } else {
                        lab.releaseReplica(0);
                    }
                }
                if (elapsed.compareTo(LIMIT) > 0) {
                    throw new BrokenPromiseException(
                            name + " takes longer than " + LIMIT.toMinutes() + " minutes, and the replica is " + lag
                                    + " behind; its log:\n" + lab.replica(0).log());
                }
                lag = truth.now(lab.replica(0));
                lags.add(lag.toNanos() / 1e9);
                Thread.sleep(INTERVAL);
            } while (!work.isDone() || lag.compareTo(CAUGHT_UP) > 0);
            double seconds = (work.get() - begin) / 1e9;
            long left = lab.primary().queryLong("select count(*) from " + TABLE);
            if (left > 0) {
                throw new BrokenPromiseException(name + " has left " + left + " rows");
            }
            Percentiles all = new Percentiles(lags);
            return new Result(all.worst(), all.at(0.99), seconds, requests.getAsDouble());
        } catch (ExecutionException e) {
            throw new BrokenPromiseException(name + " failed: " + e.getCause());
        } finally {
            worker.interrupt();
            lab.releaseReplica(0);
        }
    }

    private void fill(LabCluster lab) {
        lab.primary()
                .execute(
                        "create database if not exists bulk",
                        "drop table if exists " + TABLE,
                        "create table " + TABLE + " (id int not null primary key, created date not null)");
        for (int done = 0; done < rows; done += FILLED_AT_ONCE) {
            lab.primary()
                    .execute("insert into %s select seq, '2020-01-01' from bulk.seq_%d_to_%d"
                            .formatted(TABLE, done + 1, Math.min(rows, done + FILLED_AT_ONCE)));
            lab.heal(0);
        }
    }

    /** Returns how many checks the app has sent so far, according to the node's {@code /metrics}. */
    private static double requests(GroupNode node, String app) {
        Pattern line = Pattern.compile(
                "^freno_checks_total\\{.*app=\"" + Pattern.quote(app) + "\".*} (\\S+)$", Pattern.MULTILINE);
        return line.matcher(node.await("/metrics").body())
                .results()
                .mapToDouble(found -> Double.parseDouble(found.group(1)))
                .sum();
    }

    /**
     * Deletes the rows with a typical hand-written loop, which sleeps before a chunk until the check returns HTTP 200.
     * If {@code check} is null, the loop is unthrottled.
     */
    private static void deleteInChunks(LabCluster lab, GroupNode node, @Nullable String check)
            throws SQLException, InterruptedException {
        try (NodeClient client = new NodeClient(node.http(), Duration.ofSeconds(2));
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
    private static String programName(String tool) {
        return Stream.of(tool.strip().split("\\s+"))
                .filter(word -> !word.matches("\\w+=.*"))
                .findFirst()
                .map(word -> word.substring(word.lastIndexOf('/') + 1))
                .orElse("command");
    }

    private static void runTool(LabCluster lab, GroupNode node, String tool) {
        Path log = lab.directory().resolve("tool.log");
        List<String> words = List.of(
                "/usr/bin/env",
                "FRENO_URL=" + node.url(),
                "FRENO_STORE=" + StoresJson.NAME,
                "FRENO_APP=" + programName(tool),
                "DB_HOST=" + lab.primary().host(),
                "DB_PORT=" + lab.primary().port(),
                "DB_USER=" + lab.rootUser().name(),
                "DB_PASSWORD=" + lab.rootUser().password(),
                "/bin/sh",
                "-c",
                tool);
        try (Program program = Program.start(words, log)) {
            if (!program.awaitEnd(LIMIT)) {
                ProcessHandle.of(program.pid()).stream()
                        .flatMap(ProcessHandle::descendants)
                        .forEach(ProcessHandle::destroyForcibly);
                throw new IllegalStateException("it ended with an error, and has said:\n" + program.log());
            }
        }
    }
}
