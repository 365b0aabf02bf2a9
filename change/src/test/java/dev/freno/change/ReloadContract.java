package dev.freno.change;

import static dev.freno.lab.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.freno.change.run.StepResult;
import dev.freno.change.sql.Sql;
import dev.freno.change.task.ChangeTask;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a stopped update skips no rows of a new load, and does not overwrite the application's own work. */
abstract class ReloadContract extends ConcurrentWritesFixture {
    private static final ChangeTask SET_FLAG = new ChangeTask.Update("flags", "flag = 1", "flag = 0");
    private static final String LOAD = "INSERT INTO flags SELECT n, 0 FROM numbers WHERE n <= 300";
    private static final String CLEAR_FLAGS = "UPDATE flags SET flag = 0 WHERE flag = 1";

    private void createFlags(boolean isPartitioned) throws SQLException {
        String create = "CREATE TABLE flags (id INT PRIMARY KEY, flag INT)";
        if (!isPartitioned) {
            executeSql(create);
        } else if (isPostgres()) {
            executeSql(
                    create + " PARTITION BY RANGE (id)",
                    "CREATE TABLE early PARTITION OF flags FOR VALUES FROM (0) TO (51)",
                    "CREATE TABLE late PARTITION OF flags DEFAULT");
        } else {
            executeSql(
                    create
                            + " PARTITION BY RANGE (id) (PARTITION early VALUES LESS THAN (51), PARTITION late VALUES LESS THAN MAXVALUE)");
        }
        executeSql(LOAD);
    }

    /** On MySQL and MariaDB, a rewrite shows in the table's {@code create_time}, which has whole seconds. */
    private void awaitLaterCreateTime() throws SQLException {
        if (!isPostgres()) {
            executeSql("DO SLEEP(1.1)");
        }
    }

    private static String finishAndReturnWarning(ChangeJob job) throws SQLException {
        String warning = ((StepResult.JobReady) job.runNextStep()).reloadWarning();
        runToEnd(job);
        return warning;
    }

    private void assertJobWarnsAndContinues(ChangeJob job) throws SQLException {
        assertThat(finishAndReturnWarning(job)).contains("continues at its checkpoint", "--name");
        assertOnlyRowsAfterTheCheckpointHaveFlags();
    }

    private void assertJobIsRefused(ChangeJob job) throws SQLException {
        long flagged = countRows("flags WHERE flag = 1");
        assertThatIllegalStateException()
                .isThrownBy(() -> runToEnd(job))
                .withMessageContainingAll("cannot resume", "loaded again", "--name", "is above");
        assertThat(countRows("flags WHERE flag = 1")).isEqualTo(flagged);
    }

    private void assertJobContinuesWithoutAWarning() throws SQLException {
        assertThat(finishAndReturnWarning(createJob(SET_FLAG))).isEmpty();
        assertThat(countRows("flags WHERE flag = 1 AND id > 100")).isEqualTo(200);
        assertThat(notices).noneMatch(notice -> notice.contains("starts again"));
    }

    private void rewriteFlags() throws SQLException {
        executeSql(isPostgres() ? "VACUUM FULL flags" : "OPTIMIZE TABLE flags");
    }

    private void truncatePartition(String name) throws SQLException {
        executeSql((isPostgres() ? "TRUNCATE " : "ALTER TABLE flags TRUNCATE PARTITION ") + name);
    }

    private void assertOnlyRowsAfterTheCheckpointHaveFlags() throws SQLException {
        assertThat(countRows("flags WHERE flag <> 0 AND id <= 100")).isZero();
        assertThat(countRows("flags WHERE flag = 1")).isEqualTo(200);
    }

    /** Regression: the job took the application's work for a reload, and flagged the rows again or was refused. */
    @ParameterizedTest
    @CsvSource({"flag = 1, 0, true", "flag = 1, 50, false", "flag = flag + 1, 50, false"})
    void updateContinuesAfterItsRowsWereRestoredOrDeleted(String set, int deletedRows, boolean warns)
            throws SQLException {
        createFlags(true);
        ChangeTask task = new ChangeTask.Update("flags", set, "true");
        runOneChunk(createJob(task));
        executeSql(CLEAR_FLAGS, "DELETE FROM flags WHERE id <= " + deletedRows);

        assertThat(finishAndReturnWarning(createJob(task)).isEmpty()).isEqualTo(!warns);
        assertOnlyRowsAfterTheCheckpointHaveFlags();
    }

    /** Regression: the job warned of a reload after the application had purged or updated the copied rows. */
    @ParameterizedTest
    @ValueSource(strings = {"DELETE FROM flags WHERE id <= 50", "UPDATE flags SET flag = 7"})
    void copyContinuesWithoutAWarningAfterWritesToItsSource(String write) throws SQLException {
        createFlags(false);
        executeSql("CREATE TABLE copies (id INT, flag INT)");
        ChangeTask copy =
                new ChangeTask.Statements("flags", List.of("INSERT INTO copies SELECT * FROM flags WHERE {chunk}"));
        runOneChunk(createJob(copy));
        executeSql(write);

        assertThat(finishAndReturnWarning(createJob(copy))).isEmpty();
        assertThat(countRows("copies")).isEqualTo(300);
    }

    @Test
    void updateContinuesWithoutAWarningIfItsStorageAndSomeChangesRemain() throws SQLException {
        createFlags(false);
        runOneChunk(createJob(SET_FLAG));
        executeSql(CLEAR_FLAGS + " AND id % 4 > 0");

        assertThat(finishAndReturnWarning(createJob(SET_FLAG))).isEmpty();
        assertThat(countRows("flags WHERE flag = 0")).isEqualTo(75);
    }

    @ParameterizedTest
    @CsvSource({
        "false, VACUUM FULL flags, OPTIMIZE TABLE flags",
        "true, VACUUM FULL flags, ALTER TABLE flags REBUILD PARTITION ALL",
        "false, ALTER TABLE flags ALTER flag TYPE BIGINT, ALTER TABLE flags MODIFY flag BIGINT"
    })
    void rewriteOfRestoredRowsIsRefusedWithAConditionForTheOtherRows(
            boolean isPartitioned, String onPostgres, String onMySql) throws SQLException {
        createFlags(isPartitioned);
        runOneChunk(createJob(SET_FLAG));
        awaitLaterCreateTime();
        executeSql(CLEAR_FLAGS, isPostgres() ? onPostgres : onMySql);

        assertJobIsRefused(createJob(SET_FLAG));
        runToEnd(createJob(new ChangeTask.Update("flags", "flag = 1", "flag = 0 AND id > 100")));

        assertOnlyRowsAfterTheCheckpointHaveFlags();
    }

    /** Regression: the date had no quotes, so MySQL read it as a subtraction, and the limit excluded no row. */
    @Test
    void refusalPrintsItsLimitAsSqlLiterals() throws SQLException {
        executeSql(
                "CREATE TABLE flags (id INT, flag INT, due DATE, owner VARCHAR(9), PRIMARY KEY (due, owner, id))",
                LOAD.replace("n, 0", "n, 0, '2020-01-01', 'O''Neil'"));
        runOneChunk(createJob(SET_FLAG));
        executeSql("UPDATE flags SET flag = 7 WHERE id < 100", CLEAR_FLAGS);
        rewriteFlags();

        assertThatIllegalStateException()
                .isThrownBy(() -> runToEnd(createJob(SET_FLAG)))
                .withMessageContaining("is above ('2020-01-01', 'O''Neil', 100)");
    }

    /** Stops a job after 100 rows. The application then overwrites their flags, and the table gets new storage. */
    private void stopAndLoseAllChanges(ChangeTask task) throws SQLException {
        runOneChunk(createJob(task));
        executeSql("UPDATE flags SET flag = 7 WHERE flag = 1");
        rewriteFlags();
    }

    private ChangeTask setFlagWith(String form) {
        String join = isPostgres()
                ? "UPDATE flags f SET flag = 1 FROM numbers WHERE n = f.id AND"
                : "UPDATE flags f JOIN numbers ON n = f.id SET f.flag = 1 WHERE";
        return switch (form) {
            case "join" -> new ChangeTask.Statements("flags", List.of(join + " f.flag = 0 AND f.{chunk}"));
            case "key list" ->
                new ChangeTask.Update("flags", "flag = 1", "flag = (SELECT m FROM (SELECT MIN(flag) m FROM flags) f)");
            case "listed keys" ->
                new ChangeTask.Update(
                        "flags",
                        "flag = 1",
                        IntStream.rangeClosed(1, 2_000)
                                .mapToObj(String::valueOf)
                                .collect(Collectors.joining(",", "flag = 0 AND id IN (", ")")));
            default -> SET_FLAG;
        };
    }

    /** Regression: the job was refused, although the application had only worked off the rows that the job had flagged. */
    @ParameterizedTest
    @ValueSource(strings = {"range", "listed keys", "join"})
    void updateThatHasLostItsChangesContinuesOnlyIfItSkipsNoMatchingRow(String form) throws SQLException {
        createFlags(false);
        ChangeTask task = setFlagWith(form);
        stopAndLoseAllChanges(task);

        executeSql("UPDATE flags SET flag = 0 WHERE id = 100");
        assertThatIllegalStateException()
                .isThrownBy(() -> runToEnd(createJob(task)))
                .withMessageContaining("cannot resume");

        executeSql("UPDATE flags SET flag = 7 WHERE id = 100");
        runToEnd(createJob(task));
        assertThat(countRows("flags WHERE flag = 7")).isEqualTo(100);
        assertThat(countRows("flags WHERE flag = 1")).isEqualTo(200);
    }

    @Test
    void updateWithAKeyListIsRefusedAfterItsChangesAreLost() throws SQLException {
        createFlags(false);
        ChangeTask task = setFlagWith("key list");
        stopAndLoseAllChanges(task);
        assertThatIllegalStateException()
                .isThrownBy(() -> runToEnd(createJob(task)))
                .withMessageContaining("cannot resume");
    }

    @Test
    void rowsBeforeTheCheckpointAreReadInStepsThatHoldNoLockAndSurviveALostConnection() throws SQLException {
        createFlags(false);
        stopAndLoseAllChanges(SET_FLAG);
        executeSql("INSERT INTO flags SELECT -n, 7 FROM numbers WHERE n <= 500");
        ChangeJob job = createJob(SET_FLAG);
        job.runNextStep();

        for (int chunk = 0; chunk < 6; chunk++) {
            assertThat(job.runNextStep()).isInstanceOf(StepResult.RowsRead.class);
            if (chunk == 1) {
                executeSql("ALTER TABLE flags ADD note INT");
                job.close();
            }
        }

        assertThat(job.runNextStep()).isInstanceOf(StepResult.ChunkDone.class);
    }

    /** Rows that the job had changed got higher keys in the load, and were incremented again. */
    @Test
    void incrementIsRefusedAfterALoadWithHigherKeys() throws SQLException {
        createFlags(false);
        ChangeTask increment = new ChangeTask.Update("flags", "flag = flag + 1", "true");
        runOneChunk(createJob(increment));
        executeSql("TRUNCATE flags", LOAD + " AND n > 100");

        assertJobIsRefused(createJob(increment));
    }

    /** Regression: no row before the checkpoint matched, so the job continued, and incremented rows a second time. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void incrementIsRefusedAfterItsRowsHaveGotHigherKeysInANewTable(boolean hasJoin) throws SQLException {
        createFlags(false);
        executeSql("ALTER TABLE flags RENAME TO loaded");
        createFlags(false);
        String join = isPostgres()
                ? "UPDATE flags f SET flag = flag + 1 FROM numbers WHERE n = f.id AND"
                : "UPDATE flags f JOIN numbers ON n = f.id SET f.flag = f.flag + 1 WHERE";
        ChangeTask increment = hasJoin
                ? new ChangeTask.Statements("flags", List.of(join + " f.flag < 5 AND f.{chunk}"))
                : new ChangeTask.Update("flags", "flag = flag + 1", "flag < 5");
        runOneChunk(createJob(increment));
        executeSql(
                "UPDATE loaded SET flag = 7 WHERE id <= 100",
                "UPDATE loaded SET flag = 1 WHERE id > 200",
                "DROP TABLE flags",
                "ALTER TABLE loaded RENAME TO flags");

        assertThatIllegalStateException()
                .isThrownBy(() -> runToEnd(createJob(increment)))
                .withMessageContaining("cannot resume");
    }

    @Test
    void updateContinuesAfterARewriteIfSomeChangesRemain() throws SQLException {
        createFlags(false);
        runOneChunk(createJob(SET_FLAG));
        executeSql(CLEAR_FLAGS + " AND id % 4 > 0");
        rewriteFlags();

        runToEnd(createJob(SET_FLAG));

        assertThat(countRows("flags WHERE flag = 0")).isEqualTo(75);
    }

    @Test
    void updateContinuesIfNoRowIsLeftBeforeItsCheckpoint() throws SQLException {
        createFlags(true);
        runOneChunk(createJob(SET_FLAG));
        executeSql(
                isPostgres() ? "DROP TABLE early" : "ALTER TABLE flags DROP PARTITION early",
                "DELETE FROM flags WHERE id <= 100");

        assertJobContinuesWithoutAWarning();
    }

    /** Regression: the job was refused, because all of its sampled rows were in the dropped partition. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void updateContinuesAfterItsOldestPartitionWasDroppedOrEmptied(boolean isDropped) throws SQLException {
        createFlags(true);
        runOneChunk(createJob(SET_FLAG));
        if (isDropped) {
            executeSql(isPostgres() ? "DROP TABLE early" : "ALTER TABLE flags DROP PARTITION early");
        } else {
            truncatePartition("early");
        }

        assertJobContinuesWithoutAWarning();
    }

    /** Regression: a later statement hid the TRUNCATE, so the job skipped the first rows, and reported success. */
    @Test
    void updateIsRefusedAfterALoadThatEndsWithAGrantOrAMigration() throws SQLException {
        createFlags(false);
        runOneChunk(createJob(SET_FLAG));
        awaitLaterCreateTime();
        executeSql(
                "TRUNCATE flags",
                LOAD,
                isPostgres() ? "GRANT SELECT ON flags TO busy_job" : "ALTER TABLE flags ADD INDEX (flag)");

        assertJobIsRefused(createJob(SET_FLAG));
        // A pipeline that repeats the command must not get past the refusal.
        assertJobIsRefused(createJob(SET_FLAG));
    }

    /** Regression: the job skipped the first rows of a table that had taken the place of its own. */
    @Test
    void incrementIsRefusedAfterItsTableWasExchanged() throws SQLException {
        createFlags(false);
        executeSql("ALTER TABLE flags RENAME TO loaded");
        createFlags(false);
        ChangeTask increment = new ChangeTask.Update("flags", "flag = flag + 1", "true");
        runOneChunk(createJob(increment));
        executeSql("DROP TABLE flags", "ALTER TABLE loaded RENAME TO flags");

        assertThatIllegalStateException()
                .isThrownBy(() -> runToEnd(createJob(increment)))
                .withMessageContainingAll("cannot resume", "First undo this job's remaining changes");
    }

    /** After pg_repack, which looks like a TRUNCATE, such values would be the application's. */
    @ParameterizedTest
    @ValueSource(strings = {"'new'", "NULL"})
    void idempotentUpdateIsRefusedAfterALoadWithOtherValues(String note) throws SQLException {
        createFlags(false);
        executeSql("ALTER TABLE flags ADD note VARCHAR(9)");
        ChangeTask task = new ChangeTask.Update("flags", "flag = 1", "true");
        runOneChunk(createJob(task));
        executeSql("TRUNCATE flags", LOAD.replace("n, 0", "n, 7, " + note));

        assertJobIsRefused(createJob(task));
    }

    @Test
    void updateOfValuesThatTheApplicationOverwritesContinuesOnAPromotedReplica() throws SQLException {
        createFlags(false);
        runOneChunk(createJob(SET_FLAG));
        executeSql("UPDATE flags SET flag = 7 WHERE flag = 1");
        if (!isPostgres()) {
            // Unlike a standby, a replica has its own ids for the table's storage.
            rewriteFlags();
            executeSql("SET GLOBAL server_id = @@global.server_id + 1");
        }

        try {
            assertJobContinuesWithoutAWarning();
        } finally {
            if (!isPostgres()) {
                executeSql("SET GLOBAL server_id = @@global.server_id - 1");
            }
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void updateStartsAgainAfterTruncate(boolean isPartitioned) throws SQLException {
        createFlags(isPartitioned);
        runOneChunk(createJob(SET_FLAG));
        executeSql("TRUNCATE flags", LOAD);

        assertThat(finishAndReturnWarning(createJob(SET_FLAG))).isEmpty();
        assertThat(countRows("flags WHERE flag = 0")).isZero();
    }

    /** Regression: an idempotent update started again with the new key, and overwrote newer values. */
    @Test
    void updateContinuesWithItsKeyAfterTheTableHasGainedABetterOne() throws SQLException {
        executeSql("CREATE TABLE flags (id INT NOT NULL UNIQUE, flag INT, code INT)", LOAD.replace("n, 0", "n, 0, -n"));
        runOneChunk(createJob(SET_FLAG));
        executeSql(CLEAR_FLAGS + " AND id > 50", "ALTER TABLE flags ADD PRIMARY KEY (code)");

        assertJobContinuesWithoutAWarning();
        assertThat(countRows("flags WHERE flag = 0")).isEqualTo(50);
    }

    /** On MySQL, a query of {@code innodb_tables} would wait for this migration. */
    @Test
    void updateRunsWhileTheMigrationOfAnotherTableWaits() throws Exception {
        createFlags(false);
        try (Connection migrator = connect();
                Connection reader = connect()) {
            reader.setAutoCommit(false);
            Sql.execute(reader, "SELECT COUNT(*) FROM numbers");
            FutureTask<Boolean> migration = new FutureTask<>(() -> {
                Sql.execute(migrator, "ALTER TABLE numbers ADD note INT");
                return true;
            });
            new Thread(migration).start();
            eventually("the migration waits", this::isWaitingForLock);

            runToEnd(createJob(SET_FLAG));

            reader.commit();
            assertThat(migration.get()).isTrue();
        }
        assertThat(countRows("flags WHERE flag = 0")).isZero();
    }

    @Test
    void updateIsRefusedIfItsKeyIsGone() throws SQLException {
        createFlags(false);
        runOneChunk(createJob(SET_FLAG));
        executeSql("ALTER TABLE flags RENAME COLUMN id TO code");

        assertThatIllegalStateException()
                .isThrownBy(() -> runToEnd(createJob(SET_FLAG)))
                .withMessageContainingAll("cannot resume", "--name");
    }

    /** Regression: the job skipped the rows of a reloaded partition, with the same keys or with others. */
    @ParameterizedTest
    @CsvSource({"1, early, n <= 50", "2, late, n > 50", "1, early, n BETWEEN 20 AND 50"})
    void updateIsRefusedIfOnePartitionWasReloaded(int chunks, String partition, String loadedRows) throws SQLException {
        createFlags(true);
        ChangeJob stopped = createJob(SET_FLAG);
        for (int i = 0; i < chunks; i++) {
            runOneChunk(stopped);
        }
        truncatePartition(partition);
        executeSql(LOAD + " AND " + loadedRows);

        assertJobIsRefused(createJob(SET_FLAG));
    }

    @Test
    void updateOfRestoredRowsContinuesIfOnlyAnotherPartitionIsNew() throws SQLException {
        createFlags(true);
        runOneChunk(createJob(SET_FLAG));
        truncatePartition("late");
        executeSql(CLEAR_FLAGS, LOAD + " AND n > 100");

        assertJobWarnsAndContinues(createJob(SET_FLAG));
    }

    @Test
    void updateIsRefusedIfItsAccountCannotConfirmATruncate() throws SQLException {
        createFlags(false);
        if (!isPostgres() && countRows("DUAL WHERE VERSION() LIKE '%MariaDB%'") == 0) {
            // MySQL shows every account the storage of a table that has a file of its own.
            executeSql("ALTER TABLE flags TABLESPACE innodb_system");
        }
        runOneChunk(createJob(SET_FLAG));
        executeSql("GRANT SELECT (id, flag), UPDATE ON flags TO busy_job", "GRANT ALL ON freno_jobs TO busy_job");
        executeSql("TRUNCATE flags", LOAD);

        assertJobIsRefused(createJob(SET_FLAG, connectionsForAccount(JOB)));
    }

    @Test
    void updateIsRefusedAfterAReloadIfAnEarlierReleaseSavedNoStorage() throws SQLException {
        createFlags(false);
        runOneChunk(createJob(SET_FLAG));
        executeSql(
                "TRUNCATE flags",
                LOAD,
                "UPDATE freno_jobs SET ends_at = REGEXP_REPLACE(ends_at, '&storage_from.*&sample', '&sample')");

        assertJobIsRefused(createJob(SET_FLAG));
    }
}
