package dev.freno.bench;

import dev.freno.bench.change.BulkJobFuzzer;
import dev.freno.bench.change.DatabaseProduct;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Runs randomly generated {@code freno change} jobs on each database server while disturbing them between chunks, and
 * prints the first few jobs that violate a guarantee, for example by losing rows. See {@link BulkJobFuzzer}.
 */
@Command(
        name = "change-oracle",
        description = "Disturb generated jobs of freno change between their chunks, and look for lost or doubled rows.")
final class ChangeCorrectnessBench extends Bench {
    private static final int PRINTED_VIOLATIONS = 5;

    /**
     * The benchmark fails if freno rejects too many of the randomly generated jobs, but only if at least this many jobs
     * ran. With fewer jobs, the rejected fraction varies too much by chance.
     */
    private static final int MIN_JOBS_FOR_ACCEPTANCE_RATE = 50;

    @Option(names = "--jobs", description = "How many jobs run on each server (default: ${DEFAULT-VALUE}).")
    int jobs = 2_000;

    @Option(
            names = "--seed",
            description = "The seed of the first job; the others count up. With --jobs 1, each step is printed"
                    + " (default: ${DEFAULT-VALUE}).")
    long seed = 1;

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

    @Override
    void validateOptions() {
        requireOptionAtLeast(1, "--jobs", jobs);
        validateServerOption(servers);
    }

    @Override
    void measure() throws SQLException {
        List<String> faults = new ArrayList<>();
        for (String server : servers) {
            try (BulkJobFuzzer oracle =
                    new BulkJobFuzzer(DatabaseProduct.valueOf(server.toUpperCase(Locale.ROOT)), mySql)) {
                for (int job = 0; job < jobs; job++) {
                    BulkJobFuzzer.TestCaseResult result = oracle.run(seed + job);
                    if (jobs == 1 || (result.isViolation() && oracle.violationCount() <= PRINTED_VIOLATIONS)) {
                        out.println(result.caseLog());
                    }
                }
                out.println(oracle.summary());
                if (oracle.violationCount() > 0) {
                    faults.add(server + ": " + oracle.violationCount() + " of " + jobs
                            + " jobs broke a property; --jobs 1 --seed N repeats one");
                } else if (jobs >= MIN_JOBS_FOR_ACCEPTANCE_RATE && !oracle.haveEnoughJobsFinished()) {
                    faults.add(server + ": too few jobs were accepted and executed");
                }
            }
        }
        if (!faults.isEmpty()) {
            throw new GuaranteeViolatedException(String.join("\n", faults));
        }
    }
}
