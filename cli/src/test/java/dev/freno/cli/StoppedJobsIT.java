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
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * The same command resumes a job that an earlier release was stopped in. The files in {@code stopped-jobs} have the
 * rows of {@code freno_jobs} as those releases wrote them. Each job has its own table, which had the ids 1 to 300.
 */
class StoppedJobsIT {
    private static final int ROWS = 300;

    /** @param plain one statement with the effect of the whole job */
    private record Job(String table, String plain, List<String> arguments) {}

    private static final Job STATEMENT = new Job(
            "updated",
            "update updated set n = 1 where a = 0",
            List.of("UPDATE updated SET n = n + 1 WHERE a = 0 AND {chunk}"));

    private static final Job DELETE =
            new Job("purged", "delete from purged where a = 1", List.of("--delete-from", "purged", "--where", "a = 1"));

    private static final Job UPDATE = new Job(
            "backfilled",
            "update backfilled set n = 1 where a = 0",
            List.of("--update", "backfilled", "--set", "n = n + 1", "--where", "a = 0"));

    /** If it started over, it would delete more than 200 rows. */
    private static final Job DELETE_WITH_KEY_LIST = new Job(
            "oldest",
            "delete from oldest where id <= 200",
            List.of(
                    "--delete-from",
                    "oldest",
                    "--where",
                    "id in (select id from (select id from oldest order by id limit 200) found)"));

    private static final Job UPDATE_WITH_KEY_LIST = new Job(
            "raised",
            "update raised set n = 1000 where id <= 200",
            List.of(
                    "--update",
                    "raised",
                    "--set",
                    "n = n + 1000",
                    "--where",
                    "id + n < (select mean + 50 from (select avg(id + n) as mean from raised) found)"));

    @ParameterizedTest
    @EnumSource(names = {"MARIADB", "POSTGRESQL"})
    void change_afterAnEarlierReleaseWasStopped_changesEachRowOnce(ServerProduct kind) throws Exception {
        try (TwinDatabases databases = TwinDatabases.start(kind)) {
            resume(databases, "1.1.0", List.of(STATEMENT, DELETE));
            resume(databases, "1.2.0", List.of(STATEMENT, DELETE, UPDATE, DELETE_WITH_KEY_LIST, UPDATE_WITH_KEY_LIST));
        }
    }

    private static void resume(TwinDatabases databases, String release, List<Job> jobs)
            throws IOException, SQLException {
        String rows = IntStream.rangeClosed(1, ROWS)
                .mapToObj(id -> "(" + id + ", " + id % 2 + ", 0)")
                .collect(Collectors.joining(", "));
        List<String> tables = new ArrayList<>();
        for (Job job : jobs) {
            tables.add("create table " + job.table() + " (id int primary key, a int not null, n int not null)");
            tables.add("insert into " + job.table() + " values " + rows);
        }
        databases.resetBothDatabases(tables);
        TwinDatabases.execute(databases.jobConnection(), storedStatements(release, databases.kind()));

        for (Job job : jobs) {
            TwinDatabases.execute(databases.jobConnection(), List.of(adoptTable(databases.kind(), job.table())));
            TwinDatabases.execute(databases.plainSqlConnection(), List.of(job.plain()));
            List<String> command = new ArrayList<>(List.of("change", "--database", databases.url()));
            command.add("--ignore-replicas");
            command.addAll(job.arguments());
            CommandNode.ExitCodeAndOutput outcome = ChangeOracle.runCapturingOutput(command);

            assertThat(outcome.exitCode())
                    .as("%s, %s: %s", release, job, outcome)
                    .isZero();
        }
        assertThat(ChangeOracle.describeDifferences(
                        databases.readAllTables(databases.plainSqlConnection()),
                        databases.readAllTables(databases.jobConnection())))
                .as(release)
                .isEmpty();
    }

    private static List<String> storedStatements(String release, ServerProduct kind) throws IOException {
        String name = "stopped-jobs/" + release + "-" + kind.name().toLowerCase(Locale.ROOT) + ".sql";
        try (InputStream file = Objects.requireNonNull(StoppedJobsIT.class.getResourceAsStream(name), name)) {
            return List.of(new String(file.readAllBytes(), StandardCharsets.UTF_8)
                    .strip()
                    .split(";\n", -1));
        }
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
                + "))) where ends_at like '% % %' and work like '% " + table + " %'";
    }
}
