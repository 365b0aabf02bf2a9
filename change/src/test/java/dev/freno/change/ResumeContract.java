package dev.freno.change;

import static dev.freno.change.task.ResumeMode.AUTOMATIC;
import static dev.freno.change.task.ResumeMode.RESTART;
import static dev.freno.change.task.ResumeMode.RESUME;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.freno.change.run.StepResult;
import dev.freno.change.script.Script;
import dev.freno.change.sql.ResumeQuestion;
import dev.freno.change.task.ChangeTask;
import dev.freno.change.task.JobFlags;
import dev.freno.change.task.ResumeMode;
import java.sql.SQLException;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a stopped job continues by itself only if continuing and starting again would give the same tables. */
abstract class ResumeContract extends ConcurrentWritesFixture {
    private static final String SET_FLAG = "UPDATE flags SET flag = 1 WHERE flag = 0";
    private static final String INCREMENT = "UPDATE flags SET flag = flag + 10 WHERE true";
    private static final String LOAD =
            "INSERT INTO flags (id, flag, name) SELECT n, 0, CONCAT('N', n) FROM numbers WHERE n <= 300";
    private static final String CLEAR_FLAGS = "UPDATE flags SET flag = 0";

    private void createFlags() throws SQLException {
        executeSql(
                "CREATE TABLE flags (id INT PRIMARY KEY, flag INT, name VARCHAR(20), other VARCHAR(20), price DECIMAL(9, 2))",
                "CREATE TABLE copies (id INT PRIMARY KEY, name VARCHAR(20))",
                LOAD);
    }

    /** Creates a job as {@code freno change} does for one pasted statement. */
    ChangeJob createCommand(ResumeMode mode, String sql) throws SQLException {
        ChangeTask task = Script.validate(new ChangeTask.Statements(null, List.of(sql)), this::connect)
                .jobs()
                .get(0)
                .task();
        return createJob("job " + sql.hashCode(), task, this::connect, JobFlags.NONE, mode);
    }

    private void stopAfterOneChunk(String sql) throws SQLException {
        try (ChangeJob job = createCommand(AUTOMATIC, sql)) {
            assertThat(runOneChunk(job).isLast()).isFalse();
        }
    }

    private ResumeQuestion assertAsks(ResumeMode mode, String sql) throws SQLException {
        String checkpoints = "freno_jobs WHERE chunks = 1";
        long stoppedJobs = countRows(checkpoints);
        ChangeJob job = createCommand(mode, sql);
        ResumeQuestion question = assertThatExceptionOfType(ResumeQuestion.class)
                .isThrownBy(() -> runToEnd(job))
                .actual();
        assertThat(countRows(checkpoints)).isEqualTo(stoppedJobs);
        return question;
    }

    private String inDialect(String onPostgres, String onMySql) {
        return isPostgres() ? onPostgres : onMySql;
    }

    private String idempotentStatement(String form) {
        String copy = "INTO copies (id, name) SELECT id, name FROM flags WHERE true";
        return switch (form) {
            case "stops matching" -> "UPDATE flags SET other = name WHERE other IS NULL";
            case "still matches" -> "UPDATE flags SET other = lower(name), price = id / 3.0 WHERE true";
            case "often null" -> "UPDATE flags SET other = CASE WHEN id % 2 = 0 THEN name END WHERE other IS NULL";
            case "own column" -> "UPDATE flags SET name = lower(replace(name, '7', 'x')) WHERE true";
            case "listed keys" ->
                IntStream.rangeClosed(1, 2_000)
                        .mapToObj(String::valueOf)
                        .collect(Collectors.joining(",", "UPDATE flags SET other = name WHERE id IN (", ")"));
            case "join" ->
                inDialect(
                        "UPDATE flags f SET other = CONCAT('x', n) FROM numbers WHERE n = f.id",
                        "UPDATE flags f JOIN numbers ON n = f.id SET f.other = CONCAT('x', n) WHERE n > 0");
            case "bits" -> "UPDATE flags SET flag = flag | 4, other = 'x' WHERE true";
            case "upsert from source" ->
                "INSERT INTO copies (id, name) SELECT f.id, lower(f.name) FROM flags f WHERE true"
                        + inDialect(
                                " ON CONFLICT (id) DO UPDATE SET name = EXCLUDED.name",
                                " ON DUPLICATE KEY UPDATE copies.name = lower(f.name)");
            case "replace" -> isPostgres() ? idempotentStatement("upsert") : "REPLACE " + copy;
            case "anti-join" -> "INSERT " + copy + " AND NOT EXISTS (SELECT 1 FROM copies c WHERE c.id = flags.id)";
            case "ignore" -> inDialect("INSERT " + copy + " ON CONFLICT DO NOTHING", "INSERT IGNORE " + copy);
            case "upsert" ->
                "INSERT " + copy
                        + inDialect(
                                " ON CONFLICT (id) DO UPDATE SET name = EXCLUDED.name",
                                " ON DUPLICATE KEY UPDATE name = VALUES(name)");
            default -> throw new IllegalArgumentException(form);
        };
    }

    /** Regression: after a migration was rolled back and applied again, the job left its first rows, and reported success. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "stops matching",
                "still matches",
                "often null",
                "own column",
                "listed keys",
                "join",
                "bits",
                "replace",
                "upsert from source",
                "anti-join",
                "ignore",
                "upsert"
            })
    void idempotentJobContinuesUnlessItWouldChangeARowBeforeItsCheckpoint(String form) throws SQLException {
        createFlags();
        String sql = idempotentStatement(form);
        stopAfterOneChunk(sql);
        executeSql(
                "CREATE TABLE saved_flags AS SELECT * FROM flags WHERE id = 100",
                "CREATE TABLE saved_copies AS SELECT * FROM copies WHERE id = 100",
                "UPDATE flags SET name = 'N100', other = NULL WHERE id = 100",
                "DELETE FROM copies WHERE id = 100");

        assertThat(assertAsks(AUTOMATIC, sql).progress()).contains("after the key 100");

        executeSql(
                "DELETE FROM flags WHERE id = 100",
                "INSERT INTO flags SELECT * FROM saved_flags",
                "INSERT INTO copies SELECT * FROM saved_copies",
                "INSERT INTO flags (id, flag, name) VALUES (400, 0, 'N400')");
        assertThat(runToEnd(createCommand(AUTOMATIC, sql)).seen()).isEqualTo(301);
    }

    @Test
    void valueThatDiffersOnlyInCaseIsAChange() throws SQLException {
        createFlags();
        for (String form : List.of("own column", "upsert")) {
            String sql = idempotentStatement(form);
            stopAfterOneChunk(sql);
            executeSql("UPDATE flags SET name = 'N1' WHERE id = 1", "UPDATE copies SET name = 'n1' WHERE id = 1");
            assertAsks(AUTOMATIC, sql);
        }
    }

    @Test
    void updateContinuesIfTheApplicationHasWorkedOffItsRows() throws SQLException {
        createFlags();
        stopAfterOneChunk(SET_FLAG);
        executeSql("UPDATE flags SET flag = 7 WHERE flag = 1");

        runToEnd(createCommand(AUTOMATIC, SET_FLAG));

        assertThat(countRows("flags WHERE flag = 1")).isEqualTo(200);
    }

    @ParameterizedTest
    @CsvSource({"RESUME, 200", "RESTART, 301"})
    void answerDecidesAboutTheRowsBeforeTheCheckpointAndAfterTheFirstEnd(ResumeMode answer, int flagged)
            throws SQLException {
        createFlags();
        stopAfterOneChunk(SET_FLAG);
        executeSql("TRUNCATE flags", LOAD + " OR n = 400");
        assertThat(assertAsks(AUTOMATIC, SET_FLAG)).hasMessageContainingAll("100 rows", "--resume", "--restart");

        runToEnd(createCommand(answer, SET_FLAG));

        assertThat(countRows("flags WHERE flag = 1")).isEqualTo(flagged);
    }

    /** Regression: the table was rebuilt with new keys, and the resumed job changed the processed rows a second time. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "UPDATE flags SET flag = flag + 10, other = 'x' WHERE other IS NULL OR other = 'x'",
                "UPDATE flags SET name = replace(name, 'N', 'NN') WHERE true",
                "UPDATE flags SET name = lower(CONCAT(name, 'x')) WHERE true",
                "INSERT INTO copies SELECT id, name FROM flags"
            })
    void incrementAsksAlthoughNoRowIsLeftBeforeItsCheckpoint(String sql) throws SQLException {
        createFlags();
        stopAfterOneChunk(sql);
        executeSql("UPDATE flags SET id = id + 1000");

        assertThat(assertAsks(AUTOMATIC, sql).effectOfRestart()).contains("a second time");
    }

    /** Regression: a corrected increment started at the first row, and credited the processed rows twice. */
    @Test
    void incrementBesideAnUnfinishedOneOnTheSameColumnNeedsRestart() throws SQLException {
        createFlags();
        stopAfterOneChunk(INCREMENT);
        String corrected = "UPDATE flags SET flag = LEAST(flag + 10, 100) WHERE true";

        assertThat(assertAsks(AUTOMATIC, corrected).effectOfRestart()).contains("is above (100)");
        assertAsks(RESUME, corrected);
        runToEnd(createCommand(AUTOMATIC, "UPDATE flags SET price = COALESCE(price, 0) + 1 WHERE true"));
        runToEnd(createCommand(AUTOMATIC, "UPDATE flags SET flag = 5 WHERE id = 300"));
        runToEnd(createCommand(RESTART, corrected + " AND id > 100"));

        assertThat(countRows("flags WHERE flag = 10")).isEqualTo(299);
        runToEnd(createCommand(AUTOMATIC, corrected));
        assertAsks(AUTOMATIC, INCREMENT);
    }

    /** Regression: the corrected copy started without a question, and inserted its first rows again. */
    @Test
    void copyThatIgnoresDuplicatesButFillsNoUniqueKeyAddsUp() throws SQLException {
        createFlags();
        executeSql("CREATE TABLE names (id SERIAL PRIMARY KEY, name VARCHAR(20))");
        String copy = inDialect(
                "INSERT INTO names (name) SELECT name FROM flags WHERE id > %d ON CONFLICT DO NOTHING",
                "INSERT IGNORE INTO names (name) SELECT name FROM flags WHERE id > %d");
        stopAfterOneChunk(copy.formatted(0));

        assertAsks(AUTOMATIC, copy.formatted(1));
    }

    @Test
    void incrementBesideAnUnfinishedOneOfAnEarlierReleaseAsks() throws SQLException {
        createFlags();
        stopAfterOneChunk(INCREMENT);
        executeSql("UPDATE freno_jobs SET ends_at = REPLACE(ends_at, '&adds=', '&sample=')");

        assertAsks(AUTOMATIC, "UPDATE flags SET flag = flag + 20 WHERE true");
        runToEnd(createCommand(AUTOMATIC, "UPDATE flags SET price = COALESCE(price, 0) + 1 WHERE true"));
    }

    @Test
    void runThatWasStartedBeforeAnotherOneBeganSharesItsIncrement() throws SQLException {
        createFlags();
        ChangeJob second = createCommand(AUTOMATIC, INCREMENT);
        stopAfterOneChunk(INCREMENT);

        runToEnd(second);

        assertThat(countRows("flags WHERE flag = 10")).isEqualTo(300);
    }

    @Test
    void deleteWithAKeyListContinuesOnlyIfTheSameRowsMatch() throws SQLException {
        createFlags();
        String belowAverage = "DELETE FROM flags WHERE id < (SELECT a FROM (SELECT AVG(id) a FROM flags) f)";
        stopAfterOneChunk(belowAverage);
        assertAsks(AUTOMATIC, belowAverage);
        runToEnd(createCommand(RESUME, belowAverage));
        assertThat(countRows("flags")).isEqualTo(150);

        String duplicates =
                "DELETE FROM flags WHERE id NOT IN (SELECT m FROM (SELECT MIN(id) m FROM flags GROUP BY flag) f)";
        stopAfterOneChunk(duplicates);
        runToEnd(createCommand(AUTOMATIC, duplicates));
        assertThat(countRows("flags")).isOne();
    }

    /** Regression: a purge that was killed before its report deleted nothing in the next night. */
    @Test
    void finishedDeleteThatWasNotReportedVisitsAllRowsAgain() throws SQLException {
        createFlags();
        String purge = "DELETE FROM flags WHERE flag = 0";
        ChangeJob killed = createCommand(AUTOMATIC, purge);
        while (!runOneChunk(killed).isLast()) {
            assertThat(countRows("flags")).isPositive();
        }
        executeSql(LOAD);

        assertThat(runToEnd(createCommand(AUTOMATIC, purge)).changed()).isEqualTo(600);
    }

    @Test
    void resumeCompletesTheLapThatAnEarlierRunHasBegun() throws SQLException {
        createFlags();
        String purge = "DELETE FROM flags WHERE flag = 0";
        stopAfterOneChunk(purge);
        executeSql(LOAD + " AND n <= 100");
        stopAfterOneChunk(purge);

        runToEnd(createCommand(RESUME, purge));

        assertThat(countRows("flags")).isZero();
    }

    @Test
    void rowsBeforeTheCheckpointAreReadInStepsThatHoldNoLockAndSurviveALostConnection() throws SQLException {
        createFlags();
        stopAfterOneChunk(SET_FLAG);
        executeSql("INSERT INTO flags (id, flag) SELECT -n, 7 FROM numbers WHERE n <= 500");
        ChangeJob job = createCommand(AUTOMATIC, SET_FLAG);

        for (int chunk = 0; chunk < 5; chunk++) {
            assertThat(job.runNextStep()).isInstanceOf(StepResult.RowsRead.class);
            if (chunk == 1) {
                executeSql("ALTER TABLE flags ADD note INT");
                job.close();
            }
        }

        assertThat(job.runNextStep()).isInstanceOf(StepResult.JobReady.class);
    }

    /** Regression: an idempotent update started again with the new key, and overwrote newer values. */
    @Test
    void updateResumesWithItsKeyAfterTheTableHasGainedABetterOne() throws SQLException {
        executeSql(
                "CREATE TABLE flags (id INT NOT NULL UNIQUE, flag INT, code INT)",
                "INSERT INTO flags SELECT n, 0, -n FROM numbers WHERE n <= 300");
        stopAfterOneChunk(SET_FLAG);
        executeSql(CLEAR_FLAGS + " WHERE id > 50", "ALTER TABLE flags ADD PRIMARY KEY (code)");

        runToEnd(createCommand(RESUME, SET_FLAG));

        assertThat(countRows("flags WHERE flag = 0")).isEqualTo(50);
    }

    @Test
    void updateWhoseKeyIsGoneCanOnlyRestart() throws SQLException {
        createFlags();
        stopAfterOneChunk(SET_FLAG);
        executeSql("ALTER TABLE flags RENAME COLUMN id TO code");

        assertThatIllegalStateException()
                .isThrownBy(() -> runToEnd(createCommand(RESUME, SET_FLAG)))
                .withMessageContainingAll("cannot resume", "--restart");
        runToEnd(createCommand(RESTART, SET_FLAG));
        assertThat(countRows("flags WHERE flag = 0")).isZero();
    }

    /**
     * Regression: MariaDB compares a UUID with a number as NULL, so the jobs found no row on either side of their
     * checkpoints, and reported success. With the other types, they failed in each run.
     */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void checkpointWhoseKeyDoesNotFitTheNewTypeIsUnusable(boolean becomesUuid) throws SQLException {
        boolean hasUuidType = isPostgres() || countRows("numbers WHERE n = 1 AND VERSION() LIKE '%MariaDB%'") > 0;
        String create = "CREATE TABLE flags (id %s PRIMARY KEY, flag INT)";
        String fill = "INSERT INTO flags SELECT %s, n %% 2 FROM numbers WHERE n <= 600";
        String[] withNumbers = {create.formatted("INT"), fill.formatted("n")};
        String[] withUuids = {
            create.formatted(hasUuidType ? "UUID" : "BINARY(16)"),
            fill.formatted(inDialect("gen_random_uuid()", hasUuidType ? "UUID()" : "UUID_TO_BIN(UUID())"))
        };
        String purge = "DELETE FROM flags WHERE flag = 1";
        executeSql(becomesUuid ? withNumbers : withUuids);
        stopAfterOneChunk(purge);
        stopAfterOneChunk(SET_FLAG);
        executeSql("DROP TABLE flags");
        executeSql(becomesUuid ? withUuids : withNumbers);

        runToEnd(createCommand(AUTOMATIC, purge));

        assertThat(countRows("flags WHERE flag = 1")).isZero();
        assertThatIllegalStateException()
                .isThrownBy(() -> runToEnd(createCommand(AUTOMATIC, SET_FLAG)))
                .withMessageContainingAll("has another type", "former order up to ('", "--restart")
                .withMessageNotContaining("is above");
        runToEnd(createCommand(RESTART, SET_FLAG));
        assertThat(countRows("flags WHERE flag = 1")).isEqualTo(300);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            BYTEA        | int4send(n)                    | VARBINARY(9) | UNHEX(HEX(n + 60000))
            BIT(16)      | n::bit(16)                     | BIT(16)      | n
            UUID         | gen_random_uuid()              | VARCHAR(9) CHARACTER SET latin1 | CONCAT('é', n)
            TIMESTAMPTZ  | now() + n * INTERVAL '1 hour'  | TIMESTAMP(3) | NOW(3) + INTERVAL n MINUTE
            INT[]        | ARRAY[n]                       | BIGINT UNSIGNED | 18446744073709551615 - n
            """)
    void updateResumesWithEachTypeOfKey(String postgresType, String postgresKey, String mySqlType, String mySqlKey)
            throws SQLException {
        executeSql(
                "CREATE TABLE flags (code " + inDialect(postgresType, mySqlType)
                        + ", id INT, flag INT, PRIMARY KEY (code, id))",
                "INSERT INTO flags SELECT " + inDialect(postgresKey, mySqlKey) + ", n, 0 FROM numbers WHERE n <= 300");
        stopAfterOneChunk(SET_FLAG);

        assertThat(runToEnd(createCommand(AUTOMATIC, SET_FLAG)).changed()).isEqualTo(300);
    }

    /** Regression: as text, most of the remaining keys sort before the checkpoint, and the job reported success without them. */
    @Test
    void checkpointIsUnusableAfterTheKeyHasChangedFromNumbersToText() throws SQLException {
        createFlags();
        stopAfterOneChunk(SET_FLAG);
        executeSql("ALTER TABLE flags " + inDialect("ALTER id TYPE VARCHAR(9)", "MODIFY id VARCHAR(9)"));

        assertThatIllegalStateException()
                .isThrownBy(() -> runToEnd(createCommand(RESUME, SET_FLAG)))
                .withMessageContainingAll("another type or collation", "former order up to ('100')", "--restart");
    }

    /** Regression: a checkpoint of release 1.x has no key order, so the job continued in the new order, and skipped rows. */
    @ParameterizedTest
    @CsvSource({"INT, VARCHAR(9)", "VARCHAR(9), INT"})
    void checkpointWithoutKeyOrderIsUnusableIfItsKeysShowAMigration(String before, String after) throws SQLException {
        createFlags();
        changeTypeOfKey(before);
        stopAfterOneChunk(INCREMENT);
        removeKeyOrderFromCheckpoint();
        changeTypeOfKey(after);

        assertThatIllegalStateException()
                .isThrownBy(() -> runToEnd(createCommand(RESUME, INCREMENT)))
                .withMessageContainingAll("seems to have another type or collation", "finish the job with", "--restart")
                .withMessageNotContaining("is above");
        assertThat(assertAsks(AUTOMATIC, INCREMENT.replace("10", "11"))).hasMessageNotContaining("is above");
    }

    @ParameterizedTest
    @CsvSource({"INT, BIGINT", "VARCHAR(9), VARCHAR(20)"})
    void checkpointWithoutKeyOrderSurvivesNewRowsAndAWiderKey(String before, String after) throws SQLException {
        createFlags();
        changeTypeOfKey(before);
        stopAfterOneChunk(INCREMENT);
        removeKeyOrderFromCheckpoint();
        changeTypeOfKey(after);
        executeSql("INSERT INTO flags (id, flag) SELECT n, 1 FROM numbers WHERE n > 990");

        assertThat(assertAsks(AUTOMATIC, INCREMENT)).hasMessageContaining("only if no migration");
        assertThat(assertAsks(AUTOMATIC, INCREMENT.replace("10", "11")))
                .hasMessageContainingAll("is above", "only if no migration");
        runToEnd(createCommand(RESUME, INCREMENT));

        assertThat(countRows("flags WHERE flag = 10")).isEqualTo(300);
    }

    private void changeTypeOfKey(String type) throws SQLException {
        executeSql("ALTER TABLE flags "
                + inDialect("ALTER id TYPE %1$s USING id::%1$s", "MODIFY id %s").formatted(type));
    }

    private void removeKeyOrderFromCheckpoint() throws SQLException {
        executeSql("UPDATE freno_jobs SET ends_at = REGEXP_REPLACE(ends_at, '&key_order=[^&]*', '')");
    }

    @Test
    void checkpointSurvivesALongerTextKeyButNotAnotherCollation() throws SQLException {
        createFlags();
        executeSql("ALTER TABLE flags " + inDialect("ALTER id TYPE VARCHAR(9)", "MODIFY id VARCHAR(9)"));
        stopAfterOneChunk(SET_FLAG);
        executeSql("ALTER TABLE flags "
                + inDialect("ALTER id TYPE VARCHAR(9) COLLATE \"C\"", "MODIFY id VARCHAR(9) COLLATE utf8mb4_bin"));

        assertThatIllegalStateException()
                .isThrownBy(() -> runToEnd(createCommand(RESUME, SET_FLAG)))
                .withMessageContaining("another type or collation");

        executeSql("ALTER TABLE flags " + inDialect("ALTER id TYPE VARCHAR(20)", "MODIFY id VARCHAR(20)"));
        assertThat(runToEnd(createCommand(RESUME, SET_FLAG)).changed()).isEqualTo(300);
    }

    /** Regression: the job continued at a local time that the migration had shifted, and skipped rows. */
    @Test
    void checkpointIsUnusableAfterItsKeyHasGainedATimeZone() throws SQLException {
        executeSql(
                "CREATE TABLE flags (id INT, flag INT, due " + inDialect("TIMESTAMP", "DATETIME")
                        + ", PRIMARY KEY (due, id))",
                "INSERT INTO flags SELECT n, 0, '2020-01-01' FROM numbers");
        stopAfterOneChunk(SET_FLAG);
        executeSql("ALTER TABLE flags "
                + inDialect("ALTER due TYPE TIMESTAMPTZ USING due AT TIME ZONE 'Asia/Tokyo'", "MODIFY due TIMESTAMP"));

        assertThatIllegalStateException()
                .isThrownBy(() -> runToEnd(createCommand(RESUME, SET_FLAG)))
                .withMessageContaining("another type or collation");
    }

    /** Regression: citext has the collation of a text, but another order, so the job skipped rows. */
    @Test
    void checkpointIsUnusableAfterItsKeyHasBegunToIgnoreCase() throws SQLException {
        executeSql(
                "CREATE TABLE flags (id VARCHAR(9) " + inDialect("", "COLLATE utf8mb4_bin") + " PRIMARY KEY, flag INT)",
                "INSERT INTO flags SELECT CONCAT(CASE WHEN n > 500 THEN 'B' ELSE 'a' END, n), 0 FROM numbers");
        stopAfterOneChunk(SET_FLAG);
        executeSql(inDialect(
                "CREATE EXTENSION IF NOT EXISTS citext; ALTER TABLE flags ALTER id TYPE citext",
                "ALTER TABLE flags MODIFY id VARCHAR(9) COLLATE utf8mb4_general_ci"));

        assertThatIllegalStateException()
                .isThrownBy(() -> runToEnd(createCommand(RESUME, SET_FLAG)))
                .withMessageContaining("another type or collation");
    }

    /** Regression: the conversion keeps the order, but the job refused to resume. */
    @Test
    void updateResumesAfterItsTextKeyCanHoldMoreCharacters() throws SQLException {
        createFlags();
        executeSql("ALTER TABLE flags "
                + inDialect("ALTER id TYPE VARCHAR(9)", "MODIFY id VARCHAR(9) COLLATE utf8_general_ci"));
        stopAfterOneChunk(INCREMENT);
        executeSql("ALTER TABLE flags "
                + inDialect("ALTER id TYPE TEXT", "MODIFY id VARCHAR(9) COLLATE utf8mb4_general_ci"));

        runToEnd(createCommand(RESUME, INCREMENT));

        assertThat(countRows("flags WHERE flag = 10")).isEqualTo(300);
    }

    /** Regression: PostgreSQL rejected the saved key 100.00 as an integer, and each run failed without naming a way out. */
    @Test
    void purgeResumesAfterItsKeyHasLostItsDecimals() throws SQLException {
        createFlags();
        String purge = "DELETE FROM flags WHERE flag = 0";
        executeSql("ALTER TABLE flags " + inDialect("ALTER id TYPE NUMERIC(9, 2)", "MODIFY id DECIMAL(9, 2)"));
        stopAfterOneChunk(purge);
        executeSql("ALTER TABLE flags " + inDialect("ALTER id TYPE BIGINT", "MODIFY id BIGINT"));

        runToEnd(createCommand(AUTOMATIC, purge));

        assertThat(countRows("flags")).isZero();
    }

    /** Regression: as text, that limit selected other rows, so the advice had rows changed twice. */
    @Test
    void questionAdvisesNoLimitAfterTheKeyWasReordered() throws SQLException {
        createFlags();
        stopAfterOneChunk(INCREMENT);
        executeSql("ALTER TABLE flags " + inDialect("ALTER id TYPE VARCHAR(9)", "MODIFY id VARCHAR(9)"));

        assertThat(assertAsks(AUTOMATIC, INCREMENT + " AND flag >= 0")).hasMessageNotContaining("is above");
    }

    @Test
    void updateResumesAfterItsKeyHasBecomeWider() throws SQLException {
        createFlags();
        stopAfterOneChunk(SET_FLAG);
        executeSql("ALTER TABLE flags " + inDialect("ALTER id TYPE BIGINT", "MODIFY id BIGINT"));

        assertThat(runToEnd(createCommand(AUTOMATIC, SET_FLAG)).changed()).isEqualTo(300);
    }

    /** Regression: the date had no quotes, so MySQL read it as a subtraction, and the limit excluded no row. */
    @Test
    void questionPrintsItsLimitAsSqlLiterals() throws SQLException {
        executeSql(
                "CREATE TABLE flags (id INT, flag INT, due DATE, owner VARCHAR(9), PRIMARY KEY (due, owner, id))",
                "INSERT INTO flags SELECT n, 0, '2020-01-01', 'O''Neil' FROM numbers");
        stopAfterOneChunk(INCREMENT);

        assertThat(assertAsks(AUTOMATIC, INCREMENT + " AND id > 0"))
                .hasMessageContaining("is above ('2020-01-01', 'O''Neil', 100)");
    }

    @Test
    void copyOfATableWithoutAKeyIsComparedAlongItsIndex() throws SQLException {
        createFlags();
        executeSql("CREATE TABLE loose (id INT, name VARCHAR(20))", "CREATE INDEX by_id ON loose (id)");
        executeSql("INSERT INTO loose SELECT id, name FROM flags");
        String copy = idempotentStatement("ignore").replace("flags", "loose");
        stopAfterOneChunk(copy);
        executeSql("DELETE FROM copies WHERE id = 7");
        assertAsks(AUTOMATIC, copy);

        executeSql("INSERT INTO copies VALUES (7, 'N7')", "INSERT INTO loose VALUES (400, 'N400')");
        runToEnd(createCommand(AUTOMATIC, copy));

        assertThat(countRows("copies")).isEqualTo(301);
    }
}
