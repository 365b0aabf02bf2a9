package dev.freno.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.cli.TwinDatabases.ServerProduct;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * The same command resumes a job that an earlier release was stopped in. The files in {@code stopped-jobs} have the
 * rows of {@code freno_jobs} as the builds of those releases wrote them: see {@link StoppedJobsRecorder}.
 */
@Tag("slow")
class StoppedJobsIT {
    private static final Pattern STATE = Pattern.compile("\"State\":\"(\\w+)");
    private static final Pattern ROW_COUNTS = Pattern.compile("\"Rows\": ?(\\d+), ?\"RowsOfAllRuns\": ?(\\d+)");

    @ParameterizedTest
    @EnumSource(names = {"MARIADB", "POSTGRESQL"})
    @Timeout(value = 20, unit = TimeUnit.MINUTES)
    void jobStoppedUnderAnEarlierReleaseResumesAndChangesEachRowOnce(ServerProduct product) throws Exception {
        try (TwinDatabases databases = TwinDatabases.start(product)) {
            for (String release : List.of(
                    "1.1.0", "1.2.0", "1.3.0", "1.4.0", "1.5.0", "1.6.0", "1.7.0", "1.8.0", "1.9.0", "1.10.0",
                    "1.11.0")) {
                List<StoppedJob> jobs = StoppedJob.listFor(release, product);
                databases.resetBothDatabases(StoppedJob.createTables(jobs));
                TwinDatabases.execute(databases.jobConnection(), storedStatements(release, product));
                for (StoppedJob job : jobs) {
                    TwinDatabases.execute(databases.jobConnection(), List.of(adoptTable(product, job.table())));
                }
                resumeAndCompare(databases, release, jobs);
            }
        }
    }

    static void resumeAndCompare(TwinDatabases databases, String release, List<StoppedJob> jobs) throws SQLException {
        boolean hasIds = !List.of("1.1.0", "1.2.0", "1.3.0", "1.4.0").contains(release);
        if (hasIds) {
            assertThat(listStates(databases)).hasSameSizeAs(jobs).containsOnly("stopped");
        }
        List<String> notResumed = new ArrayList<>();
        for (StoppedJob job : jobs) {
            TwinDatabases.execute(databases.plainSqlConnection(), job.plain());
            List<String> command = new ArrayList<>(job.command(databases));
            command.add("--json");
            CommandNode.ExitCodeAndOutput outcome = ChangeOracle.runCapturingOutput(command);
            if (outcome.out().contains("\"Question\":{")) {
                command.add("--resume");
                outcome = ChangeOracle.runCapturingOutput(command);
            }
            if (outcome.exitCode() != 0 || !countsRowsOfEarlierRun(outcome.out())) {
                notResumed.add(job.arguments() + ": " + outcome);
            }
        }
        assertThat(notResumed).as("jobs of %s", release).isEmpty();
        assertThat(ChangeOracle.describeDifferences(
                        databases.readAllTables(databases.plainSqlConnection()),
                        databases.readAllTables(databases.jobConnection())))
                .as("rows after the jobs of %s", release)
                .isEmpty();
        if (hasIds) {
            // A job that got another id than in the earlier release would still be listed as stopped.
            assertThat(listStates(databases)).hasSameSizeAs(jobs).containsOnly("finished");
        }
    }

    private static List<String> listStates(TwinDatabases databases) {
        String json = ChangeOracle.runCapturingOutput(List.of("jobs", "--database", databases.url(), "--json"))
                .out();
        return STATE.matcher(json).results().map(state -> state.group(1)).toList();
    }

    /** A job that has started over reports the same number of rows for this run and for all runs. */
    private static boolean countsRowsOfEarlierRun(String json) {
        return ROW_COUNTS
                .matcher(json)
                .results()
                .anyMatch(counts -> !counts.group(1).equals(counts.group(2)));
    }

    private static List<String> storedStatements(String release, ServerProduct kind) throws IOException {
        String name = "stopped-jobs/" + release + "-" + kind.name().toLowerCase(Locale.ROOT) + ".sql";
        try (InputStream file = Objects.requireNonNull(StoppedJobsIT.class.getResourceAsStream(name), name)) {
            return splitStatements(new String(file.readAllBytes(), StandardCharsets.UTF_8));
        }
    }

    /** Splits at each semicolon that ends a line, except within a literal, such as the SQL text of a move. */
    private static List<String> splitStatements(String script) {
        List<String> statements = new ArrayList<>();
        String statement = "";
        for (String part : script.strip().split(";\n", -1)) {
            statement += part;
            if (statement.chars().filter(character -> character == '\'').count() % 2 == 0) {
                statements.add(statement);
                statement = "";
            } else {
                statement += ";\n";
            }
        }
        return statements;
    }

    /**
     * 1.2.0 identified the table by the third word of {@code ends_at}, which belongs to the server that the fixture was
     * made on. This statement replaces it with what 1.2.0 would have stored for the table of this test.
     */
    private static String adoptTable(ServerProduct kind, String table) {
        String identity = kind == ServerProduct.POSTGRESQL
                ? "select oid || '.' || relfilenode from pg_class where oid = '%s'::regclass"
                : "select unix_timestamp(create_time) from information_schema.tables"
                        + " where table_schema = database() and table_name = '%s'";
        return "update freno_jobs set ends_at = regexp_replace(ends_at, '[^ ]+$', concat((" + identity.formatted(table)
                + "))) where ends_at like '% % %' and ends_at not like 'state=%' and work like '% " + table + " %'";
    }
}
