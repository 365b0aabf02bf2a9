package dev.freno.change.script;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.freno.change.ChangeJob;
import dev.freno.change.checkpoint.UserVariableStore;
import dev.freno.change.run.JobOptions;
import dev.freno.change.run.StepResult;
import dev.freno.change.session.JobConnectionFactory;
import dev.freno.change.sql.RefusedException;
import dev.freno.change.sql.Sql;
import dev.freno.change.syntax.RowSelection;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.task.ChangeTask;
import dev.freno.change.task.JobFlags;
import dev.freno.change.task.ParsedJob;
import dev.freno.change.task.ResumeMode;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that the statements of a script agree about the time. Rows grow old by getting the current time. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class FixedTimeContract {
    static final String NOW = "CURRENT_TIMESTAMP(6)";
    static final String PURGE = "DELETE FROM items WHERE order_id IN (SELECT id FROM orders WHERE %1$s);"
            + " DELETE FROM orders WHERE %1$s";

    Connection connection;
    private boolean hasTables;
    private int tests;

    /** Connects to a schema that was empty before the first test. */
    abstract Connection connect() throws SQLException;

    /** Returns the type of a column for a time with microseconds. */
    abstract String timeType();

    /** Creates the function {@code cutoff()}, which returns the current time. */
    abstract String createFunction();

    /**
     * Creates a row trigger with the same name as its table.
     *
     * @param event such as {@code BEFORE UPDATE}
     * @param body statements in MySQL's syntax
     */
    abstract void createTrigger(String table, String event, String body) throws SQLException;

    @BeforeEach
    void fillTables() throws SQLException {
        connection = connect();
        tests++;
        if (!hasTables) {
            hasTables = true;
            execute(
                    "CREATE TABLE orders (id INT PRIMARY KEY, created %1$s, seen %1$s, note VARCHAR(40))"
                            .formatted(timeType()),
                    "CREATE TABLE items (id INT PRIMARY KEY, order_id INT)",
                    "CREATE TABLE old_orders (id INT PRIMARY KEY, moved " + timeType() + " DEFAULT " + NOW + ")",
                    "CREATE VIEW due AS SELECT id FROM orders WHERE created < " + NOW,
                    "CREATE VIEW stamped AS SELECT id, created, " + NOW + " AS read_at FROM orders",
                    createFunction());
        }
        execute(
                "DELETE FROM orders",
                "DELETE FROM items",
                "DELETE FROM old_orders",
                IntStream.rangeClosed(1, 20)
                        .mapToObj(id -> "(" + id + (id <= 10 ? ", '2020-01-01')" : ", '2037-01-01')"))
                        .collect(Collectors.joining(", ", "INSERT INTO orders (id, created) VALUES ", "")),
                "INSERT INTO items SELECT id, id FROM orders");
    }

    @AfterEach
    void disconnect() throws SQLException {
        connection.close();
    }

    void execute(String... statements) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            for (String sql : statements) {
                statement.execute(sql);
            }
        }
    }

    long countRows(String rows) throws SQLException {
        return Long.parseLong(Sql.queryString(connection, "SELECT COUNT(*) FROM " + rows));
    }

    void letOneOrderGrowOld() throws SQLException {
        execute("UPDATE orders SET created = " + NOW + " WHERE id = 20");
    }

    /** One run of a command, whose jobs the test starts one by one. */
    final class Command {
        private final long typedNanos = System.nanoTime();
        private final Script script;
        private final List<String> names;
        private final ResumeMode mode;
        final ScriptRun run;
        private int startedJobs;

        Command(String text, ResumeMode mode) throws SQLException {
            this(new ChangeTask.Statements(null, List.of(text)), mode);
        }

        Command(ChangeTask input, ResumeMode mode) throws SQLException {
            this.mode = mode;
            script = Script.validate(input, FixedTimeContract.this::connect);
            names = script.jobs().stream()
                    .map(job -> "test " + tests + " " + job.identity())
                    .toList();
            run = new ScriptRun(script, null, mode, notice -> {});
            run.checkSavedVariables(names, FixedTimeContract.this::connect);
        }

        JobConnectionFactory beginJob() throws SQLException {
            return run.beginNextJob(names.get(startedJobs++), FixedTimeContract.this::connect);
        }

        /** Begins the next job, and returns its statements and settings. */
        String describeJob() throws SQLException {
            beginJob();
            return run.settingsAsScript() + run.currentJob().task().text();
        }

        Command runJob() throws SQLException {
            JobOptions options = new JobOptions(
                    names.get(startedJobs),
                    typedNanos,
                    Duration.ofSeconds(1),
                    4,
                    JobFlags.NONE,
                    mode == ResumeMode.RESTART ? mode : ResumeMode.RESUME);
            JobConnectionFactory sessions = beginJob();
            Script.Job next = run.currentJob();
            try (ChangeJob job = new ChangeJob(next.task(), next.plan(), options, sessions, notice -> {})) {
                run.guardTime(job);
                while (true) {
                    StepResult step = job.runNextStep();
                    if (step instanceof StepResult.Failed failed) {
                        throw failed.failure().cause();
                    }
                    if ((step instanceof StepResult.JobReady ready && ready.isDone())
                            || (step instanceof StepResult.ChunkDone chunk && chunk.isLast())) {
                        return this;
                    }
                }
            }
        }

        void finish() throws SQLException {
            while (startedJobs < names.size()) {
                runJob();
            }
            run.finishScript(connection);
        }
    }

    void assertPurgeLeavesNoOrphan(String script) throws SQLException {
        Command command = new Command(script, ResumeMode.AUTOMATIC).runJob();
        letOneOrderGrowOld();
        command.finish();
        assertThat(List.of(countRows("orders"), countRows("items"))).containsOnly(10L);
    }

    /** Returns the expression that replaces one in a condition. */
    String fix(String expression, FixedTime time, JobConnectionFactory sessions) throws SQLException {
        SqlTemplate delete = SqlTemplate.of(connection, "DELETE FROM orders WHERE " + expression + " IS NULL");
        ParsedJob job = ParsedJob.ofChange(ParsedJob.UserText.ofPlainStatements(List.of(delete)), delete);
        SqlTemplate fixed = time.writeIntoConditions(job, sessions).statements().get(0);
        assertThat(fixed.toString()).isNotEqualTo(delete.toString());
        return ((RowSelection) fixed.tree()).whereText().replace(" IS NULL", "");
    }

    /** Regression: each chunk read the clock, so the second statement deleted an order whose items the first had kept. */
    @Test
    void laterStatementKeepsARowThatWasTooNewForTheEarlierOne() throws SQLException {
        assertPurgeLeavesNoOrphan(PURGE.formatted("created < " + NOW));
    }

    @Test
    void timeInAWithQueryAndInAMoveIsTheSame() throws SQLException {
        assertPurgeLeavesNoOrphan(("WITH p AS (SELECT %1$s AS cutoff) DELETE FROM items WHERE order_id IN"
                        + " (SELECT id FROM orders, p WHERE created < cutoff);"
                        + " INSERT INTO old_orders SELECT id, %1$s FROM orders WHERE created < %1$s;"
                        + " DELETE FROM orders WHERE created < %1$s")
                .formatted(NOW));
        assertThat(countRows("old_orders")).isEqualTo(10);
    }

    /** Regression: a resumed script skipped its finished first statement, and ran the second one with a later time. */
    @Test
    void resumeUsesTheTimeOfTheStoppedRun() throws SQLException {
        String script = PURGE.formatted("created < " + NOW);
        new Command(script, ResumeMode.AUTOMATIC).runJob();
        letOneOrderGrowOld();
        new Command(script, ResumeMode.RESUME).finish();
        assertThat(List.of(countRows("orders"), countRows("items"))).containsOnly(10L);
    }

    @Test
    void runsThatStartAtOnceUseTheTimeThatIsSavedFirst() throws SQLException {
        String script = PURGE.formatted("created < " + NOW);
        Command second = new Command(script, ResumeMode.AUTOMATIC);
        String first = new Command(script, ResumeMode.AUTOMATIC).describeJob();

        assertThat(second.describeJob()).isEqualTo(first);
    }

    /** Regression: with these options, the second run replaced the time of the first, and both shared the chunks. */
    @ParameterizedTest
    @EnumSource(ResumeMode.class)
    void runUsesATimeThatWasSavedAfterItsStartHoweverOldThatTimeIs(ResumeMode mode) throws SQLException {
        String script = PURGE.formatted("created < " + NOW);
        Command first = new Command(script, mode);
        Command second = new Command(script, mode);

        assertThat(first.describeJob()).isEqualTo(second.describeJob());
    }

    /** Regression: a suspended run woke up, and changed the chunks of a later run with its own time. */
    @Test
    void runStopsIfALaterRunHasReplacedItsTime() throws SQLException {
        String script = PURGE.formatted("created < " + NOW);
        Command suspended = new Command(script, ResumeMode.AUTOMATIC).runJob();
        letOneOrderGrowOld();
        Command later = new Command(script, ResumeMode.RESTART).runJob();

        assertThatIllegalStateException().isThrownBy(suspended::finish).withMessageContaining("another run");
        later.finish();
        assertThat(List.of(countRows("orders"), countRows("items"))).containsOnly(9L);
    }

    /** Regression: after the server's clock was corrected, even --restart took the stopped run for a concurrent one. */
    @ParameterizedTest
    @EnumSource(names = {"AUTOMATIC", "RESTART"})
    void timeThatWasSavedInTheFutureIsReplaced(ResumeMode mode) throws SQLException {
        Command command = new Command(PURGE.formatted("created < " + NOW), mode);
        String march2037 = "2120000000000000";
        UserVariableStore.write(
                connection, command.names.get(0) + " time", "", List.of(march2037, march2037), true, notice -> {});

        command.finish();
        assertThat(List.of(countRows("orders"), countRows("items"))).containsOnly(10L);
    }

    @Test
    void otherRunsSaveAFreshTimeUntilTheScriptIsFinished() throws SQLException {
        String script = PURGE.formatted("created < " + NOW);
        String previous = new Command(script, ResumeMode.RESUME).describeJob();
        for (ResumeMode mode : List.of(ResumeMode.AUTOMATIC, ResumeMode.RESTART)) {
            String fresh = new Command(script, mode).describeJob();
            assertThat(fresh).isNotEqualTo(previous);
            Command asking = new Command(script, mode);
            asking.run.newPreview().beginNextJob(asking.names.get(0), this::connect);
            assertThat(new Command(script, ResumeMode.RESUME).describeJob()).isEqualTo(fresh);
            previous = fresh;
        }
        new Command(script, ResumeMode.RESUME).finish();
        assertThat(new Command(script, ResumeMode.RESUME).describeJob()).isNotEqualTo(previous);
    }

    @Test
    void optionsUseOneTimeButStoreTheTimeOfEachChunk() throws SQLException {
        Command command =
                new Command(new ChangeTask.Update("orders", "seen = " + NOW, "created < " + NOW), ResumeMode.AUTOMATIC);
        letOneOrderGrowOld();
        command.finish();
        assertThat(countRows("orders WHERE seen IS NOT NULL")).isEqualTo(10);
        assertThat(countRows("orders WHERE seen > (SELECT created FROM orders WHERE id = 20)"))
                .isEqualTo(10);
    }

    @ParameterizedTest
    @ValueSource(strings = {"<", ">"})
    void updateOfTheTestedColumnChangesEachRowOnce(String operator) throws SQLException {
        String update =
                "UPDATE orders SET note = CONCAT(COALESCE(note, ''), 'x'), created = %1$s WHERE created %2$s %1$s";
        // The other case has left its increment unreported.
        new Command(update.formatted(NOW, operator), ResumeMode.RESTART).finish();
        assertThat(List.of(countRows("orders WHERE note = 'x'"), countRows("orders WHERE note IS NULL")))
                .containsOnly(10L);
    }

    /** Regression: this job used the time of each chunk, and so skipped the rows that had expired since its start. */
    @Test
    void updateOfTheTestedColumnChangesTheRowsThatMatchedAtItsStart() throws SQLException {
        Command command = new Command(
                "UPDATE orders SET note = CONCAT(COALESCE(note, ''), 'revoked'), created = %1$s WHERE created > %1$s"
                        .formatted(NOW),
                ResumeMode.RESTART);
        letOneOrderGrowOld();
        command.finish();
        assertThat(countRows("orders WHERE note = 'revoked'")).isEqualTo(10);
    }

    @Test
    void statementsOfOneChunkSeeTheTimeThatTheyHaveStored() throws SQLException {
        String script = "UPDATE orders SET seen = %1$s WHERE id <= 5 AND {chunk};"
                + " UPDATE orders SET note = 'x' WHERE seen = %1$s AND {chunk}";
        new Command(script.formatted(NOW), ResumeMode.AUTOMATIC).finish();
        assertThat(countRows("orders WHERE note = 'x'")).isEqualTo(5);
    }

    /** Regression: these statements used the time of each chunk, although only the last one stores a time. */
    @Test
    void statementsOfOneChunkChangeTheRowsThatMatchedAtTheirStart() throws SQLException {
        String script = "INSERT INTO old_orders (id) SELECT id FROM orders WHERE created > %1$s AND {chunk};"
                + " UPDATE orders SET created = %1$s WHERE created > %1$s AND {chunk}";
        Command command = new Command(script.formatted(NOW), ResumeMode.RESTART);
        letOneOrderGrowOld();
        command.finish();
        assertThat(countRows("old_orders")).isEqualTo(10);
    }

    /** Regression: the first statement skipped the rows that had expired since the job's start. */
    @Test
    void statementsOfOneChunkThatNeedItsTimeAreRefusedIfTheirRowsCanExpire() throws SQLException {
        String script = "UPDATE orders SET seen = %1$s WHERE created %2$s %1$s AND {chunk};"
                + " UPDATE orders SET note = 'x' WHERE seen = %1$s AND {chunk}";

        assertRefused(script.formatted(NOW, ">"), "time of each chunk", "fixed time", "keep now()");
        new Command(script.formatted(NOW, "<"), ResumeMode.RESTART).finish();
        assertThat(countRows("orders WHERE note = 'x'")).isEqualTo(10);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '~', textBlock = """
            DELETE FROM items WHERE order_id IN (SELECT id FROM due); DELETE FROM orders WHERE created < NOW()      | the view
            UPDATE orders SET note = 'x' WHERE created < cutoff(); DELETE FROM orders WHERE created < cutoff()      | the function
            DELETE FROM items WHERE id IN (SELECT id FROM stamped WHERE created < read_at); DELETE FROM orders WHERE created < NOW() | the view
            UPDATE orders SET seen = NOW() WHERE id < 5; DELETE FROM orders WHERE seen <= NOW()                     | orders.seen
            UPDATE orders SET seen = NOW() WHERE id < 5; DELETE FROM orders WHERE seen BETWEEN created AND NOW()    | orders.seen
            INSERT INTO old_orders (id) SELECT id FROM items; DELETE FROM old_orders WHERE NOW() >= moved           | old_orders.moved
            """)
    void scriptThatCannotHaveOneTimeIsRefused(String script, String cause) {
        assertThatExceptionOfType(RefusedException.class)
                .isThrownBy(() -> new Command(script, ResumeMode.AUTOMATIC))
                .withMessageContainingAll(cause, "commands");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "DELETE FROM items WHERE order_id IN (SELECT id FROM due); DELETE FROM orders WHERE id <= 10",
                "DELETE FROM items WHERE id IN (SELECT id FROM stamped WHERE created < NOW()); DELETE FROM orders WHERE created < NOW()",
                "UPDATE orders SET seen = cutoff() WHERE created < NOW(); DELETE FROM orders WHERE created < NOW()",
                "UPDATE orders SET seen = NOW() WHERE id > 10; DELETE FROM orders WHERE seen < NOW() OR seen IS NULL",
                "UPDATE orders SET seen = NOW() WHERE id > 10; DELETE FROM orders WHERE seen <= NOW() - INTERVAL '1' DAY OR id <= 10",
                "UPDATE orders SET seen = NOW() WHERE id > 10; DELETE FROM orders WHERE seen + INTERVAL '30' DAY < NOW() OR id <= 10",
                "UPDATE orders SET seen = NOW() WHERE id > 10; DELETE FROM orders WHERE NOW() >= seen + INTERVAL '30' DAY OR id <= 10",
            })
    void scriptWhoseResultDoesNotDependOnAnotherClockIsAccepted(String script) throws SQLException {
        new Command(script, ResumeMode.AUTOMATIC).finish();
        assertThat(countRows("orders")).isEqualTo(10);
    }

    /** Creates a copy of {@code orders} that no other test uses, and returns its name. */
    String copyOrders() throws SQLException {
        String table = "copy_" + tests;
        execute(
                "CREATE TABLE %1$s (id INT PRIMARY KEY, created %2$s, seen %2$s, note VARCHAR(40))"
                        .formatted(table, timeType()),
                "INSERT INTO " + table + " SELECT * FROM orders");
        return table;
    }

    void assertRefused(String script, String... causes) {
        assertThatExceptionOfType(RefusedException.class)
                .isThrownBy(() -> new Command(script, ResumeMode.AUTOMATIC))
                .withMessageContainingAll(causes);
    }

    /** Regression: the delete kept the rows in which the trigger had stored a later time than the script's. */
    @Test
    void timeThatATriggerStoresInItsRowMayOnlyBeComparedWithAnEarlierTime() throws SQLException {
        String table = copyOrders();
        createTrigger(table, "BEFORE UPDATE", "SET NEW.seen = " + NOW + ";");
        String script = "UPDATE %1$s SET note = 'x' WHERE id > 10 AND created > NOW(); DELETE FROM %1$s WHERE %2$s";

        assertRefused(script.formatted(table, "seen <= NOW()"), table + ".seen", "trigger");
        new Command(
                        script.formatted(table, "seen < NOW() - INTERVAL '1' DAY OR created <= NOW()"),
                        ResumeMode.AUTOMATIC)
                .finish();
        assertThat(countRows(table)).isEqualTo(10);
    }

    @ParameterizedTest
    @ValueSource(strings = {"(id) VALUES (OLD.id)", "VALUES (OLD.id, NOW())"})
    void timeThatATriggerStoresInALogMayOnlyBeComparedWithAnEarlierTime(String values) throws SQLException {
        String table = copyOrders();
        createTrigger(table, "AFTER DELETE", "INSERT INTO old_orders " + values + ";");
        String script = "DELETE FROM " + table + " WHERE created < NOW(); DELETE FROM old_orders WHERE moved <= NOW()";

        assertRefused(script, "old_orders.moved");
        new Command(script + " - INTERVAL '1' DAY", ResumeMode.AUTOMATIC).finish();
        assertThat(countRows("old_orders")).isEqualTo(10);
    }

    @Test
    void statementsOfOneChunkSeeTheTimeThatATriggerHasStored() throws SQLException {
        String table = copyOrders();
        createTrigger(table, "BEFORE UPDATE", "SET NEW.seen = " + NOW + ";");
        String script =
                "UPDATE %1$s SET note = 'x' WHERE id <= 5 AND {chunk}; DELETE FROM %1$s WHERE seen <= %2$s AND {chunk}";
        new Command(script.formatted(table, NOW), ResumeMode.AUTOMATIC).finish();
        assertThat(countRows(table)).isEqualTo(15);
    }

    /** Regression: the trigger deleted the items of orders that were too new for the script's other statement. */
    @Test
    void triggerThatSelectsRowsByTheClockIsRefusedIfAnotherJobUsesItsTables() throws SQLException {
        String table = copyOrders();
        createTrigger(
                table, "AFTER UPDATE", "IF NEW.created < NOW() THEN DELETE FROM items WHERE id = NEW.id; END IF;");
        String update = "UPDATE " + table + " SET note = 'x' WHERE id > 0; ";
        String script = update + "DELETE FROM orders WHERE created < NOW() AND id NOT IN (SELECT id FROM items)";

        assertRefused(script, "the trigger " + table, "--allow-triggers");
        Script allowed = Script.validate(
                new ChangeTask.Statements(null, List.of(script)),
                new JobFlags(false, true),
                this::connect,
                Script.Listener.NONE);
        assertThat(allowed.jobs()).hasSize(2);
        new Command(update + "DELETE FROM orders WHERE created < NOW()", ResumeMode.AUTOMATIC).finish();
        assertThat(List.of(countRows("orders"), countRows("items"))).containsOnly(10L);
    }
}
