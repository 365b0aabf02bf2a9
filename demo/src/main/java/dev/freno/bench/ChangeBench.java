package dev.freno.bench;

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
import picocli.CommandLine.Option;

/**
 * Compares three ways to delete old rows by an indexed date: {@code freno change}, pt-archiver and a plain DELETE loop.
 * The tools run one after the other on equal tables. The benchmark prints each tool's total time, and its time without
 * startup, which is measured on an empty table. The benchmark fails if a tool leaves matching rows.
 */
@Command(
        name = "change",
        description = "What freno change reads, and how long it takes, beside pt-archiver and a loop.")
final class ChangeBench extends Bench.RepeatedBench {
    private static final int CHUNK = 1_000;

    /**
     * Purge times below this many seconds are within the noise of process startup, so the benchmark prints no speed
     * ratio between tools for them.
     */
    private static final double LEAST_SECONDS = 0.1;

    /**
     * How many times each purge tool is run on an empty table to measure its startup time. The shortest time is used.
     */
    private static final int STARTS = 3;

    private static final Duration LIMIT = Duration.ofHours(2);

    @Option(
            names = "--rows",
            paramLabel = "N",
            split = ",",
            defaultValue = "300000",
            description = "How many rows the tables have, such as 1000000,10000000 (default: ${DEFAULT-VALUE}).")
    List<Integer> sizes = List.of();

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
    List<Share> shares = List.of(Share.values());

    @Option(names = "--scattered", description = "The dates do not follow the primary key.")
    boolean isScattered;

    @Option(
            names = "--server",
            paramLabel = "NAME",
            split = ",",
            defaultValue = "mariadb,postgresql",
            description = "On which servers: mariadb, postgresql, mysql (default: ${DEFAULT-VALUE}).")
    List<String> servers = List.of();

    @Option(
            names = "--mysql",
            paramLabel = "DIRECTORY",
            description = "Where MySQL is, such as an unpacked archive (default: ${DEFAULT-VALUE}).")
    Path mySql = Path.of("/");

    ChangeBench() {
        super(1);
    }

    private interface PurgeTool {
        /** Deletes all rows of the table that match the SQL condition. */
        void delete(String table, String condition) throws Exception;
    }

    /** The portion of the table that a benchmarked purge deletes. */
    enum Share {
        NIGHTLY,
        HALF,
        ALL,
        /** Deletes half of the table while an open transaction prevents the cleanup of an earlier purge's dead rows. */
        HALF_WITH_AN_OLD_TRANSACTION
    }

    /**
     * The measurements of one purge.
     *
     * @param readForEach how many rows and index entries the server has read per deleted row
     * @param workSeconds the duration of the purge without the command's startup time
     * @param slowdown the time for the last third of the rows divided by the time for the second third; 0 if not
     *     measured
     */
    private record Result(double readForEach, double wholeSeconds, double workSeconds, double slowdown) {}

    @Override
    void validateOptions() {
        super.validateOptions();
        requireAtLeast(1, "--nightly", nightly);
        sizes.forEach(rows -> requireOption(
                rows >= 4 * nightly, "--rows must be at least four times --nightly, and " + rows + " is less"));
        requireKnownServers(servers);
    }

    @Override
    void measure() throws IOException, SQLException, InterruptedException {
        int mostRows = sizes.stream().mapToInt(rows -> rows).max().orElseThrow();
        Path directory = Files.createTempDirectory("freno-bench-");
        for (String server : servers) {
            try (PurgeBenchServer purged = PurgeBenchServer.start(server, mySql, mostRows)) {
                for (int rows : sizes) {
                    compare(purged, rows, tools(purged, directory.resolve("log")));
                }
            }
        }
    }

    private Map<String, PurgeTool> tools(PurgeBenchServer server, Path log) {
        Map<String, PurgeTool> tools = new LinkedHashMap<>();
        tools.put(
                "freno change",
                (table, condition) -> run(
                        log,
                        Program.line(
                                launcher,
                                "change",
                                "--database",
                                server.address(),
                                "--delete-from",
                                table,
                                "--where",
                                condition)));
        Optional<Path> archiver = Program.find("pt-archiver");
        if (archiver.isPresent() && server.address().startsWith("mysql")) {
            tools.put(
                    "pt-archiver",
                    (table, condition) -> run(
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

    private static void run(Path log, List<String> command) throws InterruptedException {
        try (Program program = Program.start(command, log)) {
            if (!program.awaitEnd(LIMIT)) {
                throw new IllegalStateException("it ended with an error:\n" + program.log());
            }
        }
    }

    private static void deleteInChunks(PurgeBenchServer server, String table, String condition) throws SQLException {
        try (Connection connection = server.connect();
                Statement statement = connection.createStatement()) {
            String chunk = server.chunk(table, condition, CHUNK);
            int deleted;
            do {
                deleted = statement.executeUpdate(chunk);
            } while (deleted > 0);
        }
    }

    private void compare(PurgeBenchServer server, int rows, Map<String, PurgeTool> tools)
            throws SQLException, InterruptedException {
        out.printf(Locale.ROOT, """

                %s, %,d rows

                | deleted | by | rows read for each | whole command | freno / this | without start | freno / this | slowdown |
                |---|---|---|---|---|---|---|---|
                """, server, rows);
        for (Share share : shares) {
            Map<String, List<Result>> results = new LinkedHashMap<>();
            if (share == Share.NIGHTLY) {
                server.fill(rows, isScattered);
            }
            for (int round = 1; round <= rounds; round++) {
                for (Map.Entry<String, PurgeTool> tool : tools.entrySet()) {
                    results.computeIfAbsent(tool.getKey(), _ -> new ArrayList<>())
                            .add(run(server, rows, share, tool.getKey(), tool.getValue()));
                }
            }
            print(share, results);
        }
    }

    private void print(Share share, Map<String, List<Result>> results) {
        List<Result> freno = results.values().iterator().next();
        results.forEach((tool, runs) -> out.printf(
                Locale.ROOT,
                "| %s | %s | %.1f | %s | %s | %s |%n",
                share.name().toLowerCase(Locale.ROOT).replace('_', ' '),
                tool,
                Percentiles.of(runs, Result::readForEach).median(),
                timeAndRatio(runs, freno, Result::wholeSeconds),
                timeAndRatio(runs, freno, Result::workSeconds),
                ratio(Percentiles.of(runs, Result::slowdown).median())));
    }

    /**
     * Formats two cells of the benchmark's result table: a purge tool's median time, and the median time of
     * {@code freno change} divided by that tool's time.
     */
    private static String timeAndRatio(List<Result> runs, List<Result> freno, ToDoubleFunction<Result> time) {
        double seconds = Percentiles.of(runs, time).median();
        double frenoSeconds = Percentiles.of(freno, time).median();
        boolean isTooShort = Math.min(frenoSeconds, seconds) < LEAST_SECONDS;
        return String.format(Locale.ROOT, "%.2f s | %s", seconds, ratio(isTooShort ? 0 : frenoSeconds / seconds));
    }

    private static String ratio(double value) {
        return value == 0 ? "" : String.format(Locale.ROOT, "%.2f", value);
    }

    private Result run(PurgeBenchServer server, int rows, Share share, String name, PurgeTool tool)
            throws SQLException {
        if (share != Share.NIGHTLY) {
            server.fill(rows, isScattered);
        }
        if (share == Share.HALF_WITH_AN_OLD_TRANSACTION) {
            try (Connection old = server.connect()) {
                PurgeBenchServer.execute(old, server.openSnapshotStatements());
                deleteInChunks(server, "orders", server.oldestRowsCondition(nightly));
                return run(server, name, tool, server.oldestRowsCondition(rows / 2), true);
            }
        }
        long deleted = share == Share.NIGHTLY ? nightly : share == Share.HALF ? rows / 2 : rows;
        Result result = run(server, name, tool, server.oldestRowsCondition(deleted), false);
        server.cleanUpDeletedRows();
        return result;
    }

    private static Result run(PurgeBenchServer server, String name, PurgeTool tool, String condition, boolean isWatched)
            throws SQLException {
        String matching = "select count(*) from orders where " + condition;
        double start = IntStream.range(0, STARTS)
                .mapToDouble(_ -> seconds(name, tool, "no_orders", condition))
                .min()
                .orElseThrow();
        long deleted = server.number(matching);
        long readBefore = server.rowsRead();
        double seconds;
        double slowdown = 0;
        if (isWatched) {
            try (PurgeProgressSampler work = new PurgeProgressSampler(server)) {
                seconds = seconds(name, tool, "orders", condition);
                slowdown = work.slowdown();
            }
        } else {
            seconds = seconds(name, tool, "orders", condition);
        }
        long read = server.rowsRead() - readBefore;
        long left = server.number(matching);
        if (left > 0) {
            throw new BrokenPromiseException(name + " has left " + left + " rows");
        }
        return new Result((double) read / deleted, seconds, seconds - start, slowdown);
    }

    private static double seconds(String name, PurgeTool tool, String table, String condition) {
        long beganNanos = System.nanoTime();
        try {
            tool.delete(table, condition);
        } catch (Exception e) {
            throw new BrokenPromiseException(name + " failed: " + e.getMessage());
        }
        return (System.nanoTime() - beganNanos) / 1e9;
    }
}
