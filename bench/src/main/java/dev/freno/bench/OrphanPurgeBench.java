package dev.freno.bench;

import dev.freno.lab.ChildProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.LongSummaryStatistics;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Deletes orders that have no customer from tables of several sizes, to show that neither the memory use nor the
 * transaction size of {@code freno change} grows with the table. Transaction sizes are read from the binary log or WAL,
 * so they include freno's writes to its checkpoint table.
 */
@Command(name = "orphans", description = "The memory and the largest transaction of freno change, by the table's size.")
final class OrphanPurgeBench extends Bench {
    private static final String CONDITION = "not exists (select 1 from customers where customers.id = orders.customer)";

    /** The number of rows in the table of customers. The orders refer to 1,000 customer ids, so 90 % are orphans. */
    private static final int CUSTOMERS = 100;

    private static final int LEAST_ORPHANS = 900;
    private static final int MOST_ORPHANS = 200_000_000;
    private static final Duration MEMORY_INTERVAL = Duration.ofMillis(50);

    @Option(
            names = "--rows",
            paramLabel = "N",
            split = ",",
            defaultValue = "20000,2000000",
            description = "About how many orphans each purge deletes (default: ${DEFAULT-VALUE}).")
    List<Integer> sizes = List.of();

    @Mixin
    PurgeRunner runner = new PurgeRunner();

    @Override
    void validateOptions() {
        for (int orphans : sizes) {
            requireOptionAtLeast(LEAST_ORPHANS, "--rows", orphans);
            requireValidOption(orphans <= MOST_ORPHANS, "--rows must be " + MOST_ORPHANS + " or less, not " + orphans);
        }
        validateServerOption(runner.servers, PurgeBenchServer.NAMES);
    }

    @Override
    void measure() throws IOException, SQLException, InterruptedException {
        out.println("| server | orphans | time | peak memory | transactions | the largest | as rows |");
        out.println("|---|---|---|---|---|---|---|");
        runner.run(sizes, this::measureOrphanPurge);
    }

    private void measureOrphanPurge(PurgeBenchServer server, int wantedOrphans) throws IOException, SQLException {
        server.fillOrdersTable(wantedOrphans + wantedOrphans / 9, false);
        server.execute(
                "drop table if exists customers",
                "create table customers (id int primary key)",
                "insert into customers select id - 1 from orders where id <= " + CUSTOMERS);
        long rowsBefore = server.queryLong("select count(*) from orders");
        server.startRetainingTransactionLog();
        long beganNanos = System.nanoTime();
        long peakKibibytes = runFrenoChange(server);
        double seconds = (System.nanoTime() - beganNanos) / 1e9;
        server.requireNoMatchingOrders("freno change", CONDITION);
        long deleted = rowsBefore - server.queryLong("select count(*) from orders");
        LongSummaryStatistics transactions = server.transactionSizes();
        out.printf(
                Locale.ROOT,
                "| %s | %,d | %.1f s | %,d MiB | %,d | %,d KiB | about %,.0f |%n",
                server,
                deleted,
                seconds,
                peakKibibytes / 1024,
                transactions.getCount(),
                transactions.getMax() / 1024,
                (double) transactions.getMax() * deleted / transactions.getSum());
    }

    /** Runs {@code freno change} to purge the orphans, and returns the process's peak resident memory in KiB. */
    private long runFrenoChange(PurgeBenchServer server) throws IOException {
        List<String> command = server.frenoChangeCommand(launcher, "orders", CONDITION);
        if (server.databaseUrl().startsWith("postgresql")) {
            // Make freno ignore the benchmark's own logical replication slot. The slot is read only after the purge, so
            // freno would otherwise wait for the slot to catch up.
            command = ChildProcess.appendArguments(command, "--ignore", "slot.recorded");
        }
        Path log = Files.createTempFile("freno-bench-", ".log");
        try (ChildProcess program = ChildProcess.start(command, log)) {
            long peak = 0;
            while (!program.awaitSuccessfulExit(MEMORY_INTERVAL) && program.isAlive()) {
                peak = Math.max(peak, peakMemory(program));
            }
            if (!program.awaitSuccessfulExit(Duration.ZERO)) {
                throw new GuaranteeViolatedException("freno change has failed:\n" + program.logTail());
            }
            return peak;
        } finally {
            Files.delete(log);
        }
    }

    private static long peakMemory(ChildProcess program) {
        try {
            return ProcessUsage.readProcStatusField(program.pid(), "VmHWM");
        } catch (IOException ended) {
            return 0;
        }
    }
}
