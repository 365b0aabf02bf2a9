package dev.freno.cli;

import static dev.freno.change.task.ResumeMode.AUTOMATIC;
import static dev.freno.change.task.ResumeMode.RESTART;
import static dev.freno.change.task.ResumeMode.RESUME;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;

import dev.freno.change.sql.Sql;
import dev.freno.change.task.ChangeTask;
import dev.freno.change.task.ResumeMode;
import dev.freno.cli.TwinDatabases.ServerProduct;
import dev.freno.cli.change.run.ChangeRun;
import dev.freno.cli.change.settings.ChangeSettings;
import dev.freno.cli.login.DatabaseUrl;
import dev.freno.cli.terminal.Terminal;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Stops whole commands of {@code freno change} after a number of chunks, and runs them again. */
@Tag("slow")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ResumedScriptIT {
    private static final String PURGE = """
            DELETE FROM items WHERE order_id IN (SELECT id FROM orders WHERE old = 1);
            DELETE FROM orders WHERE old = 1""";
    private static final String ORPHANS = "items WHERE order_id NOT IN (SELECT id FROM orders)";
    private static final String FINISHED = "\"Finished\":true";
    private static final String ASKS = "\"Question\":{";

    private TwinDatabases databases;
    private Duration runTime;
    private String urlOptions;

    @BeforeAll
    void startServer() throws SQLException {
        databases = TwinDatabases.start(ServerProduct.POSTGRESQL);
    }

    @AfterAll
    void stopServer() throws Exception {
        databases.close();
    }

    @BeforeEach
    void createTables() throws SQLException {
        runTime = null;
        urlOptions = "";
        databases.resetBothDatabases(List.of(
                "CREATE TABLE orders (id int PRIMARY KEY, old int, n int)",
                "CREATE TABLE items (id int PRIMARY KEY, order_id int)",
                "INSERT INTO orders SELECT i, (i > 10)::int, 0 FROM generate_series(1, 100) i",
                "INSERT INTO items SELECT id, id FROM orders"));
    }

    private void execute(String sql) throws SQLException {
        Sql.execute(databases.jobConnection(), sql);
    }

    private long count(String rows) {
        try {
            return Long.parseLong(Sql.queryString(databases.jobConnection(), "SELECT count(*) FROM " + rows));
        } catch (SQLException failed) {
            throw new IllegalStateException(failed);
        }
    }

    /** Returns the command's log and its JSON. The action runs after each chunk of ten rows. */
    private String run(String name, ResumeMode mode, String script, Consumer<ChangeRun> afterChunk) {
        ChangeSettings settings = new ChangeSettings(
                new ChangeTask.Statements(null, List.of(script)),
                name,
                new ChangeSettings.ThrottleOptions(
                        null,
                        "",
                        "change",
                        false,
                        Duration.ofSeconds(1),
                        List.of(),
                        List.of(),
                        true,
                        List.of("load"),
                        null),
                new ChangeSettings.TimingOptions(Duration.ofSeconds(5), Duration.ofMillis(500), runTime, false, false),
                null,
                mode);
        ByteArrayOutputStream log = new ByteArrayOutputStream();
        Terminal terminal =
                new Terminal(new PrintStream(log, true, StandardCharsets.UTF_8), false, false, Optional::empty);
        ChangeRun run = new ChangeRun(
                settings,
                DatabaseUrl.parse(databases.url() + urlOptions),
                Duration.ZERO,
                false,
                ChangeRun.OutputSettings.toTerminal(terminal));
        run.useFixedChunks(10, () -> afterChunk.accept(run));
        try {
            run.logIn();
            run.run();
        } catch (IOException failed) {
            // The result has the message.
        }
        return log.toString(StandardCharsets.UTF_8) + run.resultAsJson();
    }

    private String run(ResumeMode mode, String script) {
        return run("", mode, script, _ -> {});
    }

    private String runUntil(ResumeMode mode, String script, String rows, long left) {
        String output = run("", mode, script, run -> {
            if (count(rows) <= left) {
                run.stop();
            }
        });
        assertThat(output).contains("\"StoppedBy\":\"signal\"");
        return output;
    }

    /** Regression: the next night skipped the finished first statement, and deleted orders without their items. */
    @Test
    void purgeRunsItsFinishedDeleteAgain() throws SQLException {
        runUntil(AUTOMATIC, PURGE, "orders", 60);
        execute("UPDATE orders SET old = 1 WHERE id <= 5");

        assertThat(run(AUTOMATIC, PURGE)).contains(FINISHED);

        assertThat(count("orders")).isEqualTo(5);
        assertThat(count(ORPHANS)).isZero();
    }

    @Test
    void resumeAfterASecondStopSkipsNoDeleteThatHasNotRunAgain() throws SQLException {
        execute("CREATE TABLE notes AS TABLE items; ALTER TABLE notes ADD PRIMARY KEY (id)");
        String script = "DELETE FROM notes WHERE order_id IN (SELECT id FROM orders WHERE old = 1); " + PURGE;
        runUntil(AUTOMATIC, script, "orders", 60);
        execute("UPDATE orders SET old = 1");
        runUntil(AUTOMATIC, script, "notes", 0);

        assertThat(run(RESUME, script)).contains(FINISHED);

        assertThat(count("orders") + count("items")).isZero();
    }

    @Test
    void restartDiscardsTheCheckpointsOfAllJobsAtOnce() {
        String script = "DELETE FROM items WHERE true; UPDATE orders SET n = n + 1 WHERE true";
        runUntil(AUTOMATIC, script, "orders WHERE n = 0", 50);
        runUntil(RESTART, script, "items", 0);

        assertThat(run(AUTOMATIC, script)).contains(FINISHED);

        assertThat(count("orders WHERE n = 2")).isEqualTo(50);
    }

    /** Regression: after a restore, the script skipped the statement that marks the rows to keep, and emptied the table. */
    @Test
    void questionAboutALaterJobComesBeforeTheFirstChange() throws SQLException {
        String script =
                "DELETE FROM items WHERE true; UPDATE orders SET n = 1 WHERE old = 0; DELETE FROM orders WHERE n = 0";
        runUntil(AUTOMATIC, script, "orders", 60);
        execute("UPDATE orders SET n = 0; INSERT INTO items VALUES (1, 1)");

        assertThat(run(AUTOMATIC, script)).contains(ASKS, "Job 2 of 3");
        assertThat(count("items")).isOne();

        assertThat(run(RESTART, script)).contains(FINISHED);
        assertThat(count("orders")).isEqualTo(10);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "DELETE FROM items i WHERE NOT EXISTS (SELECT 1 FROM orders o WHERE o.id = i.order_id); DELETE FROM orders WHERE old = 1",
                "DELETE FROM items i WHERE EXISTS (SELECT 1 FROM orders o WHERE o.id = i.order_id) = false; DELETE FROM orders WHERE old = 1",
                "DELETE FROM items WHERE order_id > (SELECT max(id) FROM orders WHERE old = 1) OR order_id < (SELECT min(id) FROM orders WHERE old = 1) AND order_id > 10; DELETE FROM orders WHERE old = 1",
                "DELETE FROM items WHERE order_id IN (SELECT id FROM orders WHERE old = 2); UPDATE orders SET old = 2 WHERE old = 1"
            })
    void finishedDeleteDoesNotTakeTheRowsThatALaterStatementHasMadeMatch(String script) {
        runUntil(AUTOMATIC, script, "orders WHERE old = 1", 50);

        assertThat(run(AUTOMATIC, script)).contains(ASKS, "Job 1 of 2");
        assertThat(run(RESUME, script)).contains(FINISHED);

        assertThat(count("items")).isEqualTo(100);
    }

    /** Regression: the names of the two tables differed, so the first delete ran again, and took rows that the script keeps. */
    @Test
    void finishedDeleteSeesTheLaterDeleteFromAPartition() throws SQLException {
        execute("""
                CREATE TABLE visits (id int PRIMARY KEY) PARTITION BY RANGE (id);
                CREATE TABLE "all visits" PARTITION OF visits DEFAULT;
                INSERT INTO visits SELECT id FROM orders""");
        String script = "DELETE FROM items i WHERE NOT EXISTS (SELECT 1 FROM visits v WHERE v.id = i.id);"
                + " DELETE FROM \"all visits\" WHERE id > 10";
        runUntil(AUTOMATIC, script, "visits", 50);

        assertThat(run(AUTOMATIC, script)).contains(ASKS);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"IN (SELECT id FROM orders WHERE old = 1)", "<= (SELECT max(id) FROM orders WHERE old = 1)"})
    void nightlyPurgeNeedsNoAnswerWithOtherWaysToFindTheChildren(String test) throws SQLException {
        if (test.startsWith("IN")) {
            execute("ALTER TABLE items ADD FOREIGN KEY (order_id) REFERENCES orders ON DELETE SET NULL");
        }
        execute("UPDATE orders SET old = (id <= 90)::int");
        String script = "DELETE FROM items WHERE order_id " + test + "; DELETE FROM orders WHERE old = 1";
        runUntil(AUTOMATIC, script, "orders", 60);
        execute("UPDATE orders SET old = 1");

        assertThat(run(AUTOMATIC, script)).contains(FINISHED);

        assertThat(count("orders") + count("items")).isZero();
    }

    /** Regression: the {@code now()} of the copy counted as an aggregate, so the nightly archive asked after each stop. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "INSERT INTO archive SELECT id, order_id, now() FROM items WHERE %1$s; DELETE FROM items WHERE %1$s",
                "WITH moved AS (DELETE FROM items WHERE %s RETURNING *) INSERT INTO archive SELECT *, now() FROM moved"
            })
    void nightlyMoveOfTheChildrenNeedsNoAnswer(String move) throws SQLException {
        execute("CREATE TABLE archive (id int PRIMARY KEY, order_id int, moved timestamptz)");
        String script = move.formatted("order_id IN (SELECT id FROM orders WHERE old = 1)")
                + "; DELETE FROM orders WHERE old = 1";
        runUntil(AUTOMATIC, script, "orders", 60);
        execute("UPDATE orders SET old = 1");

        assertThat(run(AUTOMATIC, script)).contains(FINISHED);

        assertThat(count("archive")).isEqualTo(100);
    }

    @Test
    void finishedUpdateFollowsTheDeleteThatHasRunAgain() throws SQLException {
        String script = """
                DELETE FROM items WHERE order_id < 0;
                UPDATE orders o SET old = 2 WHERE NOT EXISTS (SELECT 1 FROM items WHERE items.id = o.id);
                UPDATE orders SET n = 1 WHERE n = 0""";
        runUntil(AUTOMATIC, script, "orders WHERE n = 0", 50);
        execute("UPDATE items SET order_id = -1 WHERE id = 1");

        assertThat(run(AUTOMATIC, script)).contains(FINISHED);

        assertThat(count("orders WHERE old = 2")).isOne();
    }

    @Test
    void runThatEndsBeforeItIsBackAtItsCheckpointAdvisesResume() throws SQLException {
        runUntil(AUTOMATIC, PURGE, "orders", 60);
        execute("INSERT INTO items SELECT i, 100 FROM generate_series(101, 200) i");
        try (Connection holder = databases.connect("job")) {
            holder.setAutoCommit(false);
            Sql.execute(holder, "SELECT * FROM items WHERE id = 200 FOR UPDATE");
            runTime = Duration.ofSeconds(8);

            assertThat(run(AUTOMATIC, PURGE)).contains("add --resume");
        }
    }

    /** Regression: the advice spoke only of the corrected statement, but {@code --restart} also repeated the first increment. */
    @Test
    void correctedIncrementOfAScriptIsAdvisedToRunAlone() {
        String script = "UPDATE items SET order_id = order_id + 1 WHERE true; UPDATE orders SET n = n + 1 WHERE true";
        runUntil(AUTOMATIC, script, "orders WHERE n = 0", 50);

        assertThat(run(RESUME, script + " AND id > 50"))
                .contains(ASKS, "runs the whole script again", "only this statement");
    }

    /** Regression: with {@code --resume}, the first statement deleted rows before the second one asked. */
    @Test
    void questionAboutAnotherJobComesBeforeTheFirstChangeAlsoWithResume() {
        runUntil(AUTOMATIC, "UPDATE orders SET n = n + 1 WHERE true", "orders WHERE n = 0", 50);

        assertThat(run(RESUME, "DELETE FROM items WHERE true; UPDATE orders SET n = n + 2 WHERE true"))
                .contains(ASKS);

        assertThat(count("items")).isEqualTo(100);
    }

    /** Regression: after a stop, the first statement copied the zeros of the second one, and the old values were lost. */
    @Test
    void scriptWithoutCheckpointsIsRefusedIfRepeatingItWouldChangeItsResult() throws SQLException {
        execute("DO $$ BEGIN CREATE ROLE guest; EXCEPTION WHEN duplicate_object THEN END $$");
        execute("GRANT USAGE ON SCHEMA public TO guest; GRANT SELECT, UPDATE, DELETE ON orders, items TO guest");

        assertThat(run(
                        AUTOMATIC,
                        "SET ROLE guest; UPDATE orders SET n = old WHERE true; UPDATE orders SET old = 0 WHERE true"))
                .contains("this script needs checkpoints");
        assertThat(count("orders WHERE n = 1")).isZero();
        assertThat(run(AUTOMATIC, "SET ROLE guest; " + PURGE)).contains("No checkpoint is saved", FINISHED);
    }

    @Test
    void restartReplacesTheOtherStatementOfAName() {
        run("fill", AUTOMATIC, "UPDATE orders SET n = 1 WHERE {chunk}", ChangeRun::stop);

        assertThat(run("fill", AUTOMATIC, "UPDATE orders SET n = 2 WHERE {chunk}", _ -> {}))
                .contains("different SQL", "--restart");
        assertThat(run("fill", RESTART, "UPDATE orders SET n = 2 WHERE {chunk}", _ -> {}))
                .contains(FINISHED);

        assertThat(count("orders WHERE n = 2")).isEqualTo(100);
    }

    @Test
    void secondRunSharesTheIncrementOfARunThatIsAtWork() throws Exception {
        String increment = "UPDATE orders SET n = n + 1 WHERE true";
        AtomicReference<String> second = new AtomicReference<>();
        AtomicInteger chunks = new AtomicInteger();

        String first = run("", AUTOMATIC, increment, _ -> {
            if (count("orders WHERE n = 1") >= 30 && chunks.getAndIncrement() == 0) {
                second.set(run(AUTOMATIC, increment));
            }
        });

        assertThat(List.of(first, second.get())).allMatch(output -> output.contains(FINISHED));
        assertThat(count("orders WHERE n = 1")).isEqualTo(100);
    }

    /** Regression: the first run continued the restarted jobs with its old time, and the second ended with status 0. */
    @Test
    void restartOfAScriptWithATimeIsRefusedOnlyWhileAnotherRunIsAtWork() {
        String script = PURGE.replace("old = 1", "old = 1 AND now() > '2020-01-01'");
        AtomicReference<String> second = new AtomicReference<>();

        run("", AUTOMATIC, script, run -> {
            if (count("items") <= 80 && second.get() == null) {
                second.set(run(RESTART, script));
                run.stop();
            }
        });

        assertThat(second.get()).contains("another run of this script is at work");
        assertThat(count("orders")).isEqualTo(100);
        assertThat(run(RESTART, script)).contains(FINISHED);
        assertThat(count("orders") + count("items")).isEqualTo(20);
    }

    private void copyOrdersToOtherSchema() throws SQLException {
        execute("CREATE SCHEMA IF NOT EXISTS other; DROP TABLE IF EXISTS other.orders");
        execute("CREATE TABLE other.orders (LIKE orders INCLUDING ALL); INSERT INTO other.orders TABLE orders");
    }

    /** Regression: a stopped increment held up the one of another schema, but not its own correction with a qualified name. */
    @Test
    void unfinishedIncrementHoldsUpOnlyThoseOfItsOwnTable() throws SQLException {
        copyOrdersToOtherSchema();
        String increment = "UPDATE orders SET n = n + 1 WHERE true";
        runUntil(AUTOMATIC, increment, "orders WHERE n = 0", 90);

        urlOptions = "?options=-csearch_path%3Dother,public";

        assertThat(run(AUTOMATIC, increment)).contains(FINISHED);
        assertThat(run(AUTOMATIC, "UPDATE public.orders SET n = n + 2 WHERE true"))
                .contains(ASKS);
    }

    /** Regression: a stopped job joined another tenant's run of the same statement, and resumed without its question. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            true                               | search_path%3Dpublic | search_path%3Dother,public | true
            current_setting('app.tenant') > '' | app.tenant%3Da       | app.tenant%3Db             | true
            current_setting('app.tenant') > '' | app.tenant%3Da       | app.tenant%3Da             | false
            """)
    void secondRunJoinsOnlyARunOfItsOwnTenant(String condition, String tenant, String tenantAtWork, boolean asks)
            throws SQLException {
        copyOrdersToOtherSchema();
        String increment = "UPDATE orders SET n = n + 1 WHERE " + condition;
        urlOptions = "?options=-c" + tenant;
        runUntil(AUTOMATIC, increment, "orders WHERE n = 0", 90);
        AtomicReference<String> second = new AtomicReference<>();

        urlOptions = "?options=-c" + tenantAtWork;
        run("", RESUME, increment, _ -> {
            if (second.get() == null) {
                urlOptions = "?options=-c" + tenant;
                second.set(run(AUTOMATIC, increment));
            }
        });

        assertThat(second.get()).contains(asks ? ASKS : FINISHED);
    }

    /** Regression: the question called a running job stopped, and advised a key limit that the job had already passed. */
    @Test
    void questionHasAKeyLimitOnlyAfterTheOtherIncrementHasStopped() throws SQLException {
        String increment = "UPDATE orders SET n = n + 1 WHERE true";
        String corrected = "UPDATE orders SET n = n + 2 WHERE true";
        runUntil(AUTOMATIC, increment, "orders WHERE n = 0", 90);

        assertThat(run(AUTOMATIC, corrected)).contains(ASKS, "is above").doesNotContain("still running");

        execute("UPDATE freno_jobs SET updated_at = now() + INTERVAL '1' HOUR,"
                + " done_to = replace(done_to, 'state=STOPPED', 'state=RUNNING') WHERE name LIKE 'freno job %'");

        assertThat(run(AUTOMATIC, corrected))
                .contains(ASKS, "still running", "freno jobs stop")
                .doesNotContain("is above", "was stopped");

        execute("UPDATE freno_jobs SET updated_at = now() - INTERVAL '1' HOUR WHERE name LIKE 'freno job %'");

        assertThat(run(AUTOMATIC, corrected)).as("after a kill").contains(ASKS, "is above");
    }

    /** Regression: a second run took a run that was still checking its rows for one that had resumed, and skipped rows. */
    @Test
    void secondRunDoesNotJoinARunThatHasNotDecidedYet() throws SQLException {
        String fill = "UPDATE orders SET n = 1 WHERE n = 0";
        runUntil(AUTOMATIC, fill, "orders WHERE n = 0", 90);
        execute("UPDATE orders SET n = 0");
        String showCheckingRun = "UPDATE freno_jobs SET updated_at = now(), changed = changed + 1,"
                + " done_to = 'format=1&state=RUNNING&checkpoint=' WHERE name LIKE 'freno job %'";
        execute(showCheckingRun);

        try (ScheduledExecutorService checkingRun = Executors.newSingleThreadScheduledExecutor()) {
            var _ = checkingRun.scheduleWithFixedDelay(
                    () -> assertThatNoException().isThrownBy(() -> execute(showCheckingRun)),
                    0,
                    100,
                    TimeUnit.MILLISECONDS);

            assertThat(run(AUTOMATIC, fill)).contains(ASKS);
        }
    }
}
