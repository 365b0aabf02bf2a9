package dev.freno.change;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.freno.change.chunk.find.MatchingKeys;
import dev.freno.change.plan.ChangePlan;
import dev.freno.change.plan.planner.JobPlanner;
import dev.freno.change.run.StepResult;
import dev.freno.change.script.Script;
import dev.freno.change.session.JobConnectionFactory;
import dev.freno.change.session.TransactionRunner;
import dev.freno.change.sql.ResumeQuestion;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.task.ChangeTask;
import dev.freno.change.task.JobFlags;
import dev.freno.change.task.ParsedJob;
import dev.freno.change.task.ResumeMode;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests stopped, repeated and abandoned jobs. No row may be changed twice or skipped silently. */
abstract class CheckpointContract extends ResumeContract {
    static final ChangeTask INCREMENT = new ChangeTask.Update("counters", "n = n + 1", "true");

    private static final String FIRST_300 =
            "id IN (SELECT id FROM (SELECT id FROM counters ORDER BY id LIMIT 300) oldest)";

    void createCounters() throws SQLException {
        executeSql(
                "CREATE TABLE counters (id INT PRIMARY KEY, n INT)", "INSERT INTO counters SELECT n, 0 FROM numbers");
    }

    /** Regression: freno advised rerunning a job without a checkpoint, and the rerun updated the first rows twice. */
    @Test
    void updateWithoutCheckpointPrivilegesIsRefusedUnlessIdempotent() throws SQLException {
        createCounters();
        executeSql("GRANT SELECT, UPDATE ON counters TO busy_job");

        assertThatIllegalArgumentException()
                .isThrownBy(() -> runToEnd(createJob(INCREMENT, connectionsForAccount(JOB))))
                .withMessageContainingAll("CREATE TABLE IF NOT EXISTS freno_jobs", "GRANT");
        assertThat(countRows("counters WHERE n = 0")).isEqualTo(1_000);

        assertThat(runToEnd(createJob(
                                new ChangeTask.Update("counters", "n = n + 1", "n = 0"), connectionsForAccount(JOB)))
                        .changed())
                .isEqualTo(1_000);
        assertThat(runToEnd(createJob(new ChangeTask.Update("counters", "n = id", "true"), connectionsForAccount(JOB)))
                        .changed())
                .isEqualTo(1_000);
    }

    /**
     * Regression: a job without a checkpoint was refused only after it had committed chunks, when it reached the first
     * row that still matched after the update.
     */
    @Test
    void nonIdempotentUpdateWithoutACheckpointIsRefusedBeforeTheFirstChunk() throws SQLException {
        executeSql(
                "CREATE TABLE counters (id INT PRIMARY KEY, n INT, state VARCHAR(9))",
                "INSERT INTO counters SELECT n, 1000 - n, 'old' FROM numbers",
                "GRANT SELECT, UPDATE ON counters TO busy_job");

        for (ChangeTask task : List.of(
                new ChangeTask.Update("counters", "n = n + 500", "n < 1000"),
                new ChangeTask.Update("counters", "n = n + 500, state = 'old'", "n < 1000 AND state = 'old'"))) {
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> runToEnd(createJob(task, connectionsForAccount(JOB))))
                    .withMessageContaining("GRANT");
            assertThat(countRows("counters WHERE n = 1000 - id")).isEqualTo(1_000);
        }

        runToEnd(createJob(
                new ChangeTask.Update("counters", "n = n + 500, state = 'new'", "n < 1000 AND state = 'old'"),
                connectionsForAccount(JOB)));
        assertThat(countRows("counters WHERE n = 1500 - id")).isEqualTo(1_000);
    }

    @Test
    void checkpointHasTheUsersTextAndIsResumedAfterAnotherRewrite() throws SQLException {
        createCounters();
        String sql = "UPDATE counters c SET n = c.n + 1 WHERE c.id IN (SELECT n FROM numbers)";
        ParsedJob rewritten = Script.validate(new ChangeTask.Statements(null, List.of(sql + " -- once")), this::connect)
                .jobs()
                .get(0)
                .task();
        runOneChunk(createNamedJob(rewritten));
        SqlTemplate otherRewrite = rewritten.statements().get(0).of("UPDATE counters SET n = n + 1 WHERE id <= 1000");

        runToEnd(createNamedJob(ParsedJob.ofChange(rewritten.userText(), otherRewrite)));

        assertThat(countRows("counters WHERE n = 1")).isEqualTo(1_000);
        assertThat(countRows("freno_jobs WHERE work LIKE '-- format 3%\n" + sql + "'"))
                .isEqualTo(1);
        assertThatIllegalStateException()
                .isThrownBy(() -> runToEnd(createNamedJob(INCREMENT)))
                .withMessageContaining("different SQL, so give this job another name")
                .withMessageEndingWith("--restart: " + sql);
    }

    /** Both tables have a key named {@code id}, but a position in one of them says nothing about the other. */
    @Test
    void copyIsNotResumedAtThePositionOfAnotherTable() throws SQLException {
        createCounters();
        executeSql(
                "CREATE TABLE mirrored (id INT PRIMARY KEY, counter INT)",
                "INSERT INTO mirrored SELECT n, 1001 - n FROM numbers",
                "CREATE TABLE copies (id INT)");
        String copy = "INSERT INTO copies SELECT c.id FROM counters c JOIN mirrored m ON m.counter = c.id WHERE ";
        ParsedJob byCounters = Script.validate(new ChangeTask.Statements(null, List.of(copy + "true")), this::connect)
                .jobs()
                .get(0)
                .task();
        runOneChunk(createNamedJob(byCounters));
        ParsedJob byMirrored = new ParsedJob(
                byCounters.userText(),
                "mirrored",
                List.of(byCounters.statements().get(0).of(copy + "m.{chunk}")),
                null);

        assertThatIllegalStateException()
                .isThrownBy(() -> runToEnd(createNamedJob(byMirrored)))
                .withMessageContaining("it was split into chunks of counters");

        assertThat(countRows("copies")).isEqualTo(CHUNK_ROWS);
    }

    private void assertAsksWithoutAnOption(ChangeTask task) {
        ChangeJob job = createJobWithoutOption(task, this::connect);
        assertThatExceptionOfType(ResumeQuestion.class).isThrownBy(() -> runToEnd(job));
    }

    /** Two shards can both have a row without an origin, or with that of a server from which both were copied. */
    @ParameterizedTest
    @CsvSource({"named", "named @000000000001"})
    void checkpointOfAnotherServerIsResumedButNeitherReusedNorDeletedOnMySql(String rowName) throws SQLException {
        createCounters();
        runOneChunk(createNamedJob(INCREMENT));
        executeSql("UPDATE freno_jobs SET name = '" + rowName + "'");

        for (int n = 1; n <= 2; n++) {
            ChangeJob job = createNamedJob(INCREMENT);
            runToEnd(job);
            job.markResultShownToUser();
            assertThat(countRows("counters WHERE n = " + n)).isEqualTo(1_000);
            assertThat(countRows("freno_jobs")).isEqualTo(n);
        }
        executeSql("UPDATE freno_jobs SET updated_at = updated_at - INTERVAL '8' DAY");
        ChangeTask purge = new ChangeTask.Delete("counters", "id > 900", null);
        runToEnd(createJob(purge));

        assertThat(countRows("freno_jobs WHERE name LIKE 'named%'")).isEqualTo(isPostgres() ? 0 : 1);
        assertThat(runToEnd(createNamedJob(new ChangeTask.Delete("counters", "id > 800", null)))
                        .changed())
                .as("the name is free again")
                .isEqualTo(100);
    }

    /** A server that merges two shards has the checkpoints of both, and each describes only the rows of its shard. */
    @Test
    void incrementWithTwoCheckpointsIsRefusedButADeleteContinues() throws SQLException {
        createCounters();
        ChangeTask purge = new ChangeTask.Delete("counters", "id > 500", null);
        runOneChunk(createNamedJob(INCREMENT));
        runOneChunk(createJob(purge));
        executeSql("INSERT INTO freno_jobs SELECT CONCAT(LEFT(name, CHAR_LENGTH(name) - 12), '000000000001'), work,"
                + " done_to, ends_at, about, chunks, seen, changed, finished, started_at, updated_at FROM freno_jobs");

        assertThatIllegalStateException()
                .isThrownBy(() -> runToEnd(createNamedJob(INCREMENT)))
                .withMessageContainingAll("several checkpoints", "named @000000000001");
        runToEnd(createJob(purge));

        assertThat(countRows("counters")).isEqualTo(500);
        assertThat(countRows("counters WHERE n = 1")).isEqualTo(CHUNK_ROWS);
    }

    /** Regression: after release 1.11 had stopped the same job, even {@code --restart} was refused, and so was each later run. */
    @ParameterizedTest
    @CsvSource({"named", "named @000000000001"})
    void restartDiscardsAllCheckpointsOfTheJob(String otherRow) throws SQLException {
        createCounters();
        runOneChunk(createNamedJob(INCREMENT));
        executeSql(
                "INSERT INTO freno_jobs SELECT '" + otherRow + "', work, done_to, REPLACE(ends_at, '&run=', '&run=x'),"
                        + " about, chunks, seen, changed, finished, started_at, updated_at FROM freno_jobs");
        assertThatIllegalStateException()
                .isThrownBy(() -> runToEnd(createNamedJob(INCREMENT)))
                .withMessageContaining("several checkpoints");
        executeSql("UPDATE counters SET n = 0");

        runOneChunk(createJob("named", INCREMENT, this::connect, JobFlags.NONE, ResumeMode.RESTART));
        ChangeJob resumed = createNamedJob(INCREMENT);
        runToEnd(resumed);
        resumed.markResultShownToUser();

        assertThat(countRows("counters WHERE n = 1")).isEqualTo(1_000);
        runToEnd(createJobWithoutOption(new ChangeTask.Update("counters", "n = n + 2", "true"), this::connect));
        runToEnd(createNamedJob(INCREMENT));
        assertThat(countRows("counters WHERE n = 4")).isEqualTo(1_000);
    }

    @Test
    void similarAndLongNamesHaveTheirOwnCheckpoints() throws SQLException {
        createCounters();
        List<String> names = List.of("a-b", "a_b", "a%", "a!", "a", "a".repeat(127) + "1", "a".repeat(127) + "2");
        for (String name : names) {
            runOneChunk(createJob(name, INCREMENT, this::connect, JobFlags.NONE, ResumeMode.RESTART));
        }
        for (String name : names) {
            runToEnd(createJob(name, INCREMENT, this::connect, false));
        }
        assertThat(countRows("counters WHERE n = " + names.size())).isEqualTo(1_000);
    }

    private ChangeJob createNamedJob(ChangeTask task) {
        return createJob("named", task, this::connect, false);
    }

    /** Regression: after a table rewrite, the job refused to resume, and the advised restart updated rows twice. */
    @Test
    void jobResumesAfterATableRewrite() throws SQLException {
        createCounters();
        runOneChunk(createJob(INCREMENT));
        executeSql("CREATE INDEX by_n ON counters (n)", "ALTER TABLE counters ADD note INT");
        executeSql(isPostgres() ? "VACUUM FULL counters" : "OPTIMIZE TABLE counters");

        runToEnd(createJob(INCREMENT));

        assertThat(countRows("counters WHERE n = 1")).isEqualTo(1_000);
        assertThat(notices).containsOnlyOnce("Created the table freno_jobs, in which jobs keep their checkpoints.");
    }

    @Test
    void incrementOfATableWithLongKeysResumesOnlyWithTheOption() throws SQLException {
        createCounters();
        String load = "INSERT INTO pages SELECT CONCAT(REPEAT('x', 700), 1000 + n), 0 FROM numbers";
        executeSql("CREATE TABLE pages (url VARCHAR(750) PRIMARY KEY, n INT)", load);
        ChangeTask resumed = new ChangeTask.Update("pages", "n = n + 1", "n >= 0");
        runOneChunk(createJob(resumed));
        runToEnd(createJob(resumed));
        assertThat(countRows("pages WHERE n = 1")).isEqualTo(1_000);

        executeSql("UPDATE pages SET n = 0");
        ChangeTask task = new ChangeTask.Update("pages", "n = n + 2", "n >= 0");
        runOneChunk(createJob(task));
        executeSql("TRUNCATE pages", load);

        assertAsksWithoutAnOption(task);

        assertThat(countRows("pages WHERE n = 0")).isEqualTo(1_000);
    }

    /** Regression: a job that had changed no rows yet did not detect a reload, and skipped the first rows. */
    @Test
    void jobThatChangedNoRowsRestartsAtTheFirstRowAfterAReload() throws SQLException {
        createCounters();
        ChangeTask task = new ChangeTask.Update("counters", "n = n + 1", "n > 0");
        runOneChunk(createJob(task));
        executeSql("TRUNCATE counters", "INSERT INTO counters SELECT n, 1 FROM numbers");

        runToEnd(createJob(task));

        assertThat(countRows("counters WHERE n = 2")).isEqualTo(1_000);
    }

    /** Regression: if the first checkpoint write failed, each retry waited for a concurrent run that did not exist. */
    @Test
    void eachRowIsChangedOnceWhicheverCommitFails() throws SQLException {
        createCounters();
        executeSql("DELETE FROM counters WHERE id > 150");
        for (int failing = 1; failing <= 8; failing++) {
            ChangeJob job = createJob(INCREMENT, failingAtCommit((failing + 1) / 2, failing % 2 == 0));
            int failures = 0;
            for (StepResult step = job.runNextStep();
                    !(step instanceof StepResult.ChunkDone done && done.isLast());
                    step = job.runNextStep()) {
                failures += step instanceof StepResult.Failed ? 1 : 0;
                assertThat(failures).isLessThan(2);
            }
            job.markResultShownToUser();

            assertThat(failures).isOne();
            assertThat(countRows("counters WHERE n = " + failing)).isEqualTo(150);
        }
    }

    /** Returns connections that break at the given commit, either before or after the server has committed. */
    private JobConnectionFactory failingAtCommit(int number, boolean isCommitted) {
        AtomicInteger commits = new AtomicInteger();
        return () -> {
            Connection connection = connect();
            return (Connection) Proxy.newProxyInstance(
                    Connection.class.getClassLoader(),
                    new Class<?>[] {Connection.class},
                    (proxy, method, arguments) -> {
                        if (method.getName().equals("commit") && commits.incrementAndGet() == number) {
                            if (isCommitted) {
                                connection.commit();
                            }
                            connection.close();
                            throw new SQLException("the connection is lost", "08006");
                        }
                        try {
                            return method.invoke(connection, arguments);
                        } catch (InvocationTargetException failed) {
                            throw failed.getCause();
                        }
                    });
        };
    }

    /** Regression: a duplicate command, started while the first run was working, deleted another 300 rows. */
    @Test
    void concurrentRunThatConnectsAfterTheFirstHasFinishedChangesNothing() throws SQLException {
        createCounters();
        ChangeTask task = new ChangeTask.Delete("counters", FIRST_300, null);
        ChangeJob second = createJob(task);
        runToEnd(createJob(task));

        assertThat(second.runNextStep())
                .isInstanceOfSatisfying(
                        StepResult.JobReady.class,
                        ready -> assertThat(ready.isDone()).isTrue());
        assertThat(runToEnd(createJob(task)).changed())
                .as("a command that is typed afterwards")
                .isEqualTo(300);
        assertThat(countRows("counters")).isEqualTo(400);
    }

    /** Regression: a nightly job with the date in its condition left an abandoned key list behind each night. */
    @Test
    void keyListAbandonedForAWeekIsRemovedByAnotherJob() throws SQLException {
        createCounters();
        ChangeTask abandoned = new ChangeTask.Update("counters", "n = n + 1", FIRST_300);
        runOneChunk(createJob(abandoned));
        ChangeTask purge = new ChangeTask.Delete("counters", "id > 900", null);
        runToEnd(createJob(purge));
        assertThat(countRows("freno_jobs WHERE name LIKE '% keys %'")).isOne();
        executeSql("UPDATE freno_jobs SET updated_at = updated_at - INTERVAL '8' DAY");

        runToEnd(createJob(purge));

        assertThat(countRows("freno_jobs WHERE name LIKE '% keys %'")).isZero();
        assertThatIllegalStateException()
                .isThrownBy(() -> runToEnd(createJob(abandoned)))
                .withMessageContaining("for a week");
    }

    /** Regression: the next run reported the job as done, and left the key list in freno_jobs. */
    @Test
    void keyListOfAJobStoppedAfterItsLastChunkIsRemovedByTheNextRun() throws SQLException {
        createCounters();
        ChangeTask task = new ChangeTask.Update("counters", "n = n + 1", FIRST_300);
        ChangeJob stopped = createJob(task);
        while (countRows("counters WHERE n = 1") < 300) {
            runOneChunk(stopped);
        }

        ChangeJob next = createJob(task);
        assertThat(next.runNextStep())
                .isInstanceOfSatisfying(
                        StepResult.JobReady.class,
                        ready -> assertThat(ready.isDone()).isFalse());
        runToEnd(next);

        assertThat(countRows("freno_jobs WHERE name LIKE '% keys %'")).isZero();
        assertThat(countRows("counters WHERE n = 1")).isEqualTo(300);
    }

    /** Regression: a key list of ten million keys, each of two UUIDs, caused an OutOfMemoryError. */
    @Test
    void oversizedKeyListIsRefusedWithAdviceThatNeedsNoKeyList() throws SQLException {
        createCounters();
        TransactionRunner transactions = new TransactionRunner(this::connect);
        transactions.connect();
        try {
            ChangePlan plan = JobPlanner.plan(
                    transactions.connection(),
                    transactions.dialect(),
                    new ChangeTask.Delete("counters", FIRST_300, null));
            ChangeTask advised = new ChangeTask.Delete("counters", "id IN (SELECT n FROM numbers)", null);
            assertThat(JobPlanner.plan(transactions.connection(), transactions.dialect(), advised)
                            .reasonToCollectKeysFirst())
                    .isEmpty();

            assertThatIllegalArgumentException()
                    .isThrownBy(() -> MatchingKeys.read(transactions, plan, plan.matching(), List.of(), 500))
                    .withMessageContainingAll("too many for a key list", "into a table of their own");
        } finally {
            transactions.disconnect();
        }
    }

    /** Regression: after a reload, the job resumed its old key list, skipped rows, and exited with status 0. */
    @Test
    void deleteWithAKeyListAsksAfterAReload() throws SQLException {
        createCounters();
        ChangeTask task = new ChangeTask.Delete("counters", FIRST_300, null);
        runOneChunk(createJob(task));
        executeSql("TRUNCATE counters", "INSERT INTO counters SELECT n, 0 FROM numbers");

        assertAsksWithoutAnOption(task);
    }

    @Test
    void resumedDeleteStatementsRescanReloadedRowsBeforeTheCheckpoint() throws SQLException {
        createCounters();
        ChangeTask task = new ChangeTask.Statements(
                null,
                List.of(
                        "DELETE FROM numbers WHERE n IN (SELECT id FROM counters WHERE {chunk})",
                        "DELETE FROM counters WHERE {chunk}"));
        runOneChunk(createJob(task));
        executeSql("INSERT INTO counters VALUES (1, 0)");

        runToEnd(createJobWithoutOption(task, this::connect));

        assertThat(countRows("counters")).isZero();
    }

    /** Regression: a second run deleted the keys of the skipped rows, and then hung when it tried to report them. */
    @Test
    void concurrentRunAlsoReportsTheSkippedRows() throws SQLException {
        createCounters();
        ChangeTask task = new ChangeTask.Delete("counters", FIRST_300, null);
        ChangeJob first = createJob(task);
        ChangeJob second = createJob(task);
        runOneChunk(first);
        executeSql("INSERT INTO counters SELECT -n, 0 FROM numbers");
        assertThat(runToEnd(first).kept()).isEqualTo(200);

        assertThat(runToEnd(second).kept()).isEqualTo(200);
        assertThat(second.sqlToChangeSkippedRows()).contains("101", "300");
    }

    /** Regression: after a reload with the same keys and other values, the copy kept its outdated first rows. */
    @Test
    void copyAsksAfterAReloadWithDifferentValues() throws SQLException {
        createCounters();
        executeSql("CREATE TABLE copies (id INT, n INT)");
        ChangeTask task = new ChangeTask.Statements(
                "counters", List.of("INSERT INTO copies SELECT * FROM counters WHERE {chunk}"));
        runOneChunk(createJob(task));
        executeSql("TRUNCATE counters", "INSERT INTO counters SELECT n, 7 FROM numbers");

        assertAsksWithoutAnOption(task);
    }

    /** Regression: after a reload with other keys, the job resumed its old key list, and deleted nothing. */
    @Test
    void deleteWithAKeyListAsksAfterAReloadWithDifferentKeys() throws SQLException {
        createCounters();
        ChangeTask task = new ChangeTask.Delete("counters", FIRST_300, null);
        runOneChunk(createJob(task));
        executeSql("TRUNCATE counters", "INSERT INTO counters SELECT n + 1000, 0 FROM numbers");

        assertAsksWithoutAnOption(task);
    }

    @Test
    void resumedUpdateKeepsTheNewerValuesOfTheApplication() throws SQLException {
        createCounters();
        ChangeTask task = new ChangeTask.Update("counters", "n = 5", "true");
        runOneChunk(createJob(task));
        executeSql("UPDATE counters SET n = 9 WHERE n = 5");

        runToEnd(createJob(task));

        assertThat(countRows("counters WHERE n = 9")).isEqualTo(CHUNK_ROWS);
        assertThat(countRows("counters WHERE n = 5")).isEqualTo(1_000 - CHUNK_ROWS);
    }

    @Test
    void deleteResumesIfTheApplicationHasDeletedItsLastListedRow() throws SQLException {
        createCounters();
        ChangeTask task = new ChangeTask.Delete("counters", FIRST_300.replace("300", "101"), null);
        runOneChunk(createJob(task));
        executeSql("DELETE FROM counters WHERE id <= 101");

        assertThat(runToEnd(createJob(task)).changed()).isEqualTo(CHUNK_ROWS);
    }

    /** Regression: a resumed update returned to the lower keys, and overwrote the application's newer values. */
    @ParameterizedTest
    @CsvSource({"n = 5, n = 0", "n = NULL, n IS NOT NULL", "n = 5, true", "n = n + 1, n = 0"})
    void resumedUpdateLeavesARowThatMatchesAgain(String set, String where) throws SQLException {
        createCounters();
        ChangeTask task = new ChangeTask.Update("counters", set, where);
        runOneChunk(createJob(task));
        executeSql("UPDATE counters SET n = 0 WHERE id = 1");
        ChangeJob resumed = createJob(task);

        assertThat(runToEnd(resumed).changed()).isEqualTo(1_000);
        assertThat(countRows("counters WHERE n = 0")).isOne();
        assertThat(resumed.omitsNewMatches()).isTrue();
    }

    /** Regression: a stopped run named an empty range of touched keys, from its checkpoint up to a lower key. */
    @Test
    void runThatHasReturnedToLowerTextKeysNamesNoRangeOfTouchedKeys() throws SQLException {
        executeSql(
                "CREATE TABLE pages (url VARCHAR(9) PRIMARY KEY, n INT)",
                "INSERT INTO pages SELECT CONCAT('b', 1000 + n), n FROM numbers");
        ChangeTask task = new ChangeTask.Delete("pages", "n < 500", null);
        runOneChunk(createJob(task));
        executeSql("INSERT INTO pages VALUES ('a', 0)");
        ChangeJob resumed = createJobWithoutOption(task, this::connect);
        runToEnd(resumed);

        assertThat(resumed.describeTouchedKeys()).isEmpty();
    }
}
