package dev.freno.bench;

import dev.freno.lab.ChildProcess;
import dev.freno.lab.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Compares three ways to delete old rows by an indexed date: {@code freno change}, pt-archiver and a plain DELETE loop.
 * The tools run one after the other on equal tables. The benchmark prints each tool's total time, and its time without
 * startup, which is measured on an empty table. The benchmark fails if a tool leaves matching rows.
 */
@Command(
        name = "change",
        description = "What freno change reads, and how long it takes, beside pt-archiver and a loop.")
final class PurgeToolsBench extends Bench.RepeatedBench {
    private static final int CHUNK = 1_000;

    /**
     * Purge times below this many seconds are within the noise of process startup, so the benchmark prints no speed
     * ratio between tools for them.
     */
    private static final double LEAST_SECONDS = 0.1;

    private static final Duration LIMIT = Duration.ofHours(2);

    @Option(
            names = "--rows",
            paramLabel = "N",
            split = ",",
            defaultValue = "300000",
            description = "How many rows the tables have, such as 1000000,10000000 (default: ${DEFAULT-VALUE}).")
    List<Integer> sizes = List.of();

    @Mixin
    PurgeRunner runner = new PurgeRunner();

    @Option(
            names = "--nightly",
            paramLabel = "N",
            description = "How many of them a purge deletes that comes back each night (default: ${DEFAULT-VALUE}).")
    int nightly = 30_000;

    @Option(
            names = "--deleted",
            paramLabel = "SHARE",
            split = ",",
            description = "Which purges are measured: ${COMPLETION-CANDIDATES} (default: each of them).")
    List<PurgeScenario> shares = List.of(PurgeScenario.values());

    @Option(names = "--scattered", description = "The dates do not follow the primary key.")
    boolean isScattered;

    /** How many runs on an empty table measure a tool's startup time, in all rounds together, with at least one in each. */
    int startupRuns = 3;

    PurgeToolsBench() {
        super(1);
    }

    private interface PurgeTool {
        /** Deletes all rows of the table that match the SQL condition. */
        void deleteMatchingRows(String table, String condition) throws Exception;
    }

    /** The portion of the table that a benchmarked purge deletes. */
    enum PurgeScenario {
        NIGHTLY,
        HALF,
        ALL,
        /** Deletes half of the table while an open transaction prevents the cleanup of an earlier purge's dead rows. */
        HALF_WITH_AN_OLD_TRANSACTION
    }

    /**
     * The measurements of one purge.
     *
     * @param rowsReadPerDeletedRow how many rows and index entries the server has read per deleted row
     * @param workSeconds the duration of the purge without the command's startup time
     * @param slowdown the time for the last third of the rows divided by the time for the second third; 0 if not
     *     measured
     */
    private record PurgeResult(
            double rowsReadPerDeletedRow, double wholeSeconds, double workSeconds, double slowdown) {}

    @Override
    void validateOptions() {
        super.validateOptions();
        requireOptionAtLeast(1, "--nightly", nightly);
        sizes.forEach(rows -> requireValidOption(
                rows >= 4 * nightly, "--rows must be at least four times --nightly, and " + rows + " is less"));
        validateServerOption(runner.servers, PurgeBenchServer.NAMES);
    }

    @Override
    void measure() throws IOException, SQLException, InterruptedException {
        Path log = Files.createTempDirectory("freno-bench-").resolve("log");
        runner.run(sizes, (server, rows) -> comparePurgeTools(server, rows, purgeTools(server, log)));
    }

    private Map<String, PurgeTool> purgeTools(PurgeBenchServer server, Path log) {
        Map<String, PurgeTool> tools = new LinkedHashMap<>();
        tools.put(
                "freno change",
                (table, condition) -> runExternalTool(log, server.frenoChangeCommand(launcher, table, condition)));
        Optional<Path> archiver = Program.PT_ARCHIVER.find();
        if (archiver.isPresent() && server.databaseUrl().startsWith("mysql")) {
            tools.put(
                    "pt-archiver",
                    (table, condition) -> runExternalTool(
                            log,
                            List.of(
                                    archiver.get().toString(),
                                    "--source",
                                    "h=127.0.0.1,P=" + server.port() + ",u=" + PurgeBenchServer.USER + ",D="
                                            + PurgeBenchServer.DATABASE + ",t=" + table + ",i=" + table + "_created",
                                    "--where",
                                    condition,
                                    "--purge",
                                    "--bulk-delete",
                                    "--limit=" + CHUNK,
                                    "--commit-each",
                                    "--no-check-charset",
                                    "--no-version-check")));
        }
        tools.put("a loop", (table, condition) -> deleteInChunks(server, table, condition));
        return tools;
    }

    private static void runExternalTool(Path log, List<String> command) throws InterruptedException {
        try (ChildProcess program = ChildProcess.start(command, log)) {
            if (!program.awaitSuccessfulExit(LIMIT)) {
                throw new IllegalStateException("it ended with an error:\n" + program.logTail());
            }
        }
    }

    private static void deleteInChunks(PurgeBenchServer server, String table, String condition) throws SQLException {
        try (Connection connection = server.connect();
                Statement statement = connection.createStatement()) {
            String chunk = server.deleteChunkStatement(table, condition, CHUNK);
            int deleted;
            do {
                deleted = statement.executeUpdate(chunk);
            } while (deleted > 0);
        }
    }

    private void comparePurgeTools(PurgeBenchServer server, int rows, Map<String, PurgeTool> tools)
            throws SQLException, InterruptedException {
        out.printf(Locale.ROOT, """

                %s, %,d rows

                | deleted | by | rows read for each | whole command | freno / this | without start | freno / this | slowdown |
                |---|---|---|---|---|---|---|---|
                """, server, rows);
        for (PurgeScenario share : shares) {
            Map<String, List<PurgeResult>> results = new LinkedHashMap<>();
            if (share == PurgeScenario.NIGHTLY) {
                server.fillOrdersTable(rows, isScattered);
            }
            for (int round = 1; round <= rounds; round++) {
                for (Map.Entry<String, PurgeTool> tool : tools.entrySet()) {
                    results.computeIfAbsent(tool.getKey(), _ -> new ArrayList<>())
                            .add(runExternalTool(server, rows, share, tool.getKey(), tool.getValue()));
                }
            }
            printResults(share, results);
        }
    }

    private void printResults(PurgeScenario share, Map<String, List<PurgeResult>> results) {
        List<PurgeResult> freno = results.values().iterator().next();
        results.forEach((tool, runs) -> out.printf(
                Locale.ROOT,
                "| %s | %s | %.1f | %s | %s | %s |%n",
                share.name().toLowerCase(Locale.ROOT).replace('_', ' '),
                tool,
                Percentiles.of(runs, PurgeResult::rowsReadPerDeletedRow).median(),
                formatTimeAndRatio(runs, freno, PurgeResult::wholeSeconds),
                formatTimeAndRatio(runs, freno, PurgeResult::workSeconds),
                formatRatio(Percentiles.of(runs, PurgeResult::slowdown).median())));
    }

    /**
     * Formats two cells of the benchmark's result table: a purge tool's median time, and the median time of
     * {@code freno change} divided by that tool's time.
     */
    private static String formatTimeAndRatio(
            List<PurgeResult> runs, List<PurgeResult> freno, ToDoubleFunction<PurgeResult> time) {
        double seconds = Percentiles.of(runs, time).median();
        double frenoSeconds = Percentiles.of(freno, time).median();
        boolean isTooShort = Math.min(frenoSeconds, seconds) < LEAST_SECONDS;
        return String.format(Locale.ROOT, "%.2f s | %s", seconds, formatRatio(isTooShort ? 0 : frenoSeconds / seconds));
    }

    private static String formatRatio(double value) {
        return value == 0 ? "" : String.format(Locale.ROOT, "%.2f", value);
    }

    private PurgeResult runExternalTool(
            PurgeBenchServer server, int rows, PurgeScenario share, String name, PurgeTool tool) throws SQLException {
        if (share != PurgeScenario.NIGHTLY) {
            server.fillOrdersTable(rows, isScattered);
        }
        if (share == PurgeScenario.HALF_WITH_AN_OLD_TRANSACTION) {
            try (Connection old = server.connect()) {
                PurgeBenchServer.execute(old, server.beginSnapshotTransactionSql());
                deleteInChunks(server, "orders", server.oldestRowsCondition(nightly));
                return runExternalTool(server, name, tool, server.oldestRowsCondition(rows / 2), true);
            }
        }
        long deleted = share == PurgeScenario.NIGHTLY ? nightly : share == PurgeScenario.HALF ? rows / 2 : rows;
        PurgeResult result = runExternalTool(server, name, tool, server.oldestRowsCondition(deleted), false);
        server.vacuumOrAwaitInnoDbPurge();
        return result;
    }

    private PurgeResult runExternalTool(
            PurgeBenchServer server, String name, PurgeTool tool, String condition, boolean isWatched)
            throws SQLException {
        String matching = "select count(*) from orders where " + condition;
        double start = IntStream.range(0, Math.ceilDiv(startupRuns, rounds))
                .mapToDouble(_ -> measurePurgeSeconds(name, tool, "no_orders", condition))
                .min()
                .orElseThrow();
        long deleted = server.queryLong(matching);
        long readBefore = server.rowsRead();
        double seconds;
        double slowdown = 0;
        if (isWatched) {
            try (PurgeProgressSampler work = new PurgeProgressSampler(server)) {
                seconds = measurePurgeSeconds(name, tool, "orders", condition);
                slowdown = work.slowdownFactor();
            }
        } else {
            seconds = measurePurgeSeconds(name, tool, "orders", condition);
        }
        long read = server.rowsRead() - readBefore;
        server.requireNoMatchingOrders(name, condition);
        return new PurgeResult((double) read / deleted, seconds, seconds - start, slowdown);
    }

    private static double measurePurgeSeconds(String name, PurgeTool tool, String table, String condition) {
        long beganNanos = System.nanoTime();
        try {
            tool.deleteMatchingRows(table, condition);
        } catch (Exception e) {
            throw new GuaranteeViolatedException(name + " failed: " + e.getMessage());
        }
        return (System.nanoTime() - beganNanos) / 1e9;
    }
}
