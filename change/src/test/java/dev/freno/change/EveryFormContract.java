package dev.freno.change;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.freno.change.run.JobOptions;
import dev.freno.change.script.Script;
import dev.freno.change.sql.RefusedException;
import dev.freno.change.sql.RefusedException.Reason;
import dev.freno.change.task.ChangeTask;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordedMethod;
import jdk.jfr.consumer.RecordingFile;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Sends the same job through each form in which users can give it. A check that only one form passes fails here. */
interface EveryFormContract {
    ConcurrentWritesFixture database();

    private void createOrders() throws SQLException {
        database()
                .executeSql(
                        "CREATE TABLE orders (id INT PRIMARY KEY, customer INT, total INT)",
                        "CREATE TABLE old_orders (id INT PRIMARY KEY, customer INT, total INT)",
                        "CREATE TABLE items (id INT PRIMARY KEY, order_id INT, FOREIGN KEY (order_id) REFERENCES orders (id) ON DELETE CASCADE)",
                        "CREATE TABLE visits (customer INT, total INT)",
                        "CREATE TABLE customers (id INT PRIMARY KEY, total INT)",
                        "INSERT INTO orders SELECT n, n % 999, n % 7 FROM numbers",
                        "INSERT INTO items SELECT n, n FROM numbers",
                        "INSERT INTO visits SELECT n, 0 FROM numbers");
    }

    private void assertRefused(Reason reason, String form, ThrowingCallable start) {
        RefusedException refusal = catchThrowableOfType(RefusedException.class, start);
        assertThat(refusal).as(form).isNotNull();
        // The command adds steps to some refusals, and keeps their explanation.
        assertThat(refusal.reason()).as("%s: %s", form, refusal.getMessage()).isIn(reason, Reason.NEEDS_SEPARATE_STEPS);
    }

    private void assertRefusedByTheCommand(Reason reason, ChangeTask input) {
        assertRefused(reason, input.toString(), () -> Script.validate(input, database()::connect));
    }

    /** Tries statements as pasted, with {@code {chunk}}, and as {@code ChunkedJob} starts them. */
    private void assertStatementsAreRefused(Reason reason, String table, String... statements) {
        List<String> pasted = Stream.of(statements)
                .map(sql -> sql.replace(" AND {chunk}", ""))
                .toList();
        ChangeTask chunked = new ChangeTask.Statements(table, List.of(statements));
        assertRefusedByTheCommand(reason, new ChangeTask.Statements(null, pasted));
        assertRefusedByTheCommand(reason, chunked);
        assertRefused(
                reason,
                "ChunkedJob " + chunked,
                () -> ConcurrentWritesFixture.runToEnd(database().createJob(chunked)));
    }

    private void assertUpdateIsRefused(Reason reason, String table, String set, String where) {
        assertRefusedByTheCommand(reason, new ChangeTask.Update(table, set, where));
        assertRefusedByTheCommand(reason, new ChangeTask.Update(table + " t", set, where));
        assertStatementsAreRefused(
                reason, table, "UPDATE " + table + " SET " + set + " WHERE " + where + " AND {chunk}");
    }

    @Test
    default void unsafeUpdateIsRefusedInEveryForm() throws SQLException {
        createOrders();
        String mean = "(SELECT mean FROM (SELECT AVG(total) AS mean FROM orders) found)";

        assertUpdateIsRefused(Reason.CHANGES_ROW_TWICE, "orders", "id = id + 5000", "total > 1");
        assertUpdateIsRefused(Reason.READS_OWN_WRITES, "orders", "total = total + " + mean, "total > 1");
        assertUpdateIsRefused(Reason.NO_USABLE_KEY, "visits", "total = total + 1", "customer > 1");
        assertUpdateIsRefused(
                Reason.UNKNOWN_EFFECTS,
                "orders",
                "total = (SELECT drawn FROM (SELECT " + (database().isPostgres() ? "random()" : "RAND()")
                        + " AS drawn) once)",
                "total > 1");

        assertThat(database().countRows("orders WHERE total = id % 7")).isEqualTo(1_000);
    }

    @Test
    default void moveThatLosesChildRowsIsRefusedInEveryForm() throws SQLException {
        createOrders();

        assertRefusedByTheCommand(
                Reason.UNCOPIED_CHILD_ROWS, new ChangeTask.Delete("orders", "total > 1", "old_orders"));
        assertStatementsAreRefused(
                Reason.UNCOPIED_CHILD_ROWS,
                "orders",
                "INSERT INTO old_orders SELECT * FROM orders WHERE total > 1 AND {chunk}",
                "DELETE FROM orders WHERE total > 1 AND {chunk}");

        assertThat(database().countRows("items")).isEqualTo(1_000);
    }

    @Test
    default void copyThatNeedsAllRowsIsRefusedInEveryForm() throws SQLException {
        createOrders();

        for (String select : List.of(
                "SELECT DISTINCT customer, 0 FROM orders WHERE true AND {chunk}",
                "SELECT customer, SUM(total) FROM orders WHERE true AND {chunk} GROUP BY customer",
                "SELECT id, ROW_NUMBER() OVER (ORDER BY total) FROM orders WHERE true AND {chunk}")) {
            assertStatementsAreRefused(Reason.NEEDS_ALL_ROWS, "orders", "INSERT INTO customers " + select);
        }

        assertThat(database().countRows("customers")).isZero();
    }

    /** Regression: with {@code {chunk}}, an upsert that PostgreSQL rejects as one statement overwrote its own rows. */
    @Test
    default void upsertWithDuplicateKeysHasTheSameOutcomeInEveryForm() throws SQLException {
        createOrders();
        String rows = "SELECT customer, total FROM orders WHERE true AND {chunk}";
        if (!database().isPostgres()) {
            String upsert = "INSERT INTO customers " + rows + " ON DUPLICATE KEY UPDATE total = VALUES(total)";
            ConcurrentWritesFixture.runToEnd(
                    database().createJob(new ChangeTask.Statements("orders", List.of(upsert))));
            assertThat(database().countRows("customers")).isEqualTo(999);
            return;
        }
        String conflict = " ON CONFLICT (id) DO UPDATE SET total = excluded.total";

        assertStatementsAreRefused(Reason.CHANGES_ROW_TWICE, "orders", "INSERT INTO customers " + rows + conflict);
        assertStatementsAreRefused(
                Reason.CHANGES_ROW_TWICE,
                "orders",
                "WITH found AS (" + rows + ") INSERT INTO customers SELECT * FROM found" + conflict);

        assertThat(database().countRows("customers")).isZero();
    }

    /** Counts calls with the method tracing of JDK 25, so that the engine needs no counters. */
    @Test
    default void simpleDeleteIsParsedOnceAndPlannedOnce(@TempDir Path directory) throws Exception {
        createOrders();
        for (ChangeTask input : List.of(
                new ChangeTask.Statements(null, List.of("delete from items -- the oldest\n  where id <= 300;")),
                new ChangeTask.Delete("items", "id <= 600", null))) {
            Path calls = directory.resolve("calls.jfr");
            try (Recording recording = new Recording()) {
                recording
                        .enable("jdk.MethodTrace")
                        .with(
                                "filter",
                                "dev.freno.change.syntax.SqlParser::expectEnd;dev.freno.change.plan.planner.JobPlanner::plan")
                        .withoutStackTrace();
                recording.start();
                Script.Job checked =
                        Script.validate(input, database()::connect).jobs().get(0);
                JobOptions options = new JobOptions("purge " + input.hashCode(), null, Duration.ofSeconds(1), 100);
                try (ChangeJob job =
                        new ChangeJob(checked.task(), checked.plan(), options, database()::connect, notice -> {})) {
                    assertThat(ConcurrentWritesFixture.runToEnd(job).changed()).isEqualTo(300);
                }
                recording.stop();
                recording.dump(calls);
            }

            assertThat(RecordingFile.readAllEvents(calls))
                    .filteredOn(call -> call.getEventType().getName().equals("jdk.MethodTrace"))
                    .extracting(call -> call.<RecordedMethod>getValue("method")
                            .getType()
                            .getName()
                            .replaceFirst(".*\\.", ""))
                    .as(input.toString())
                    .containsExactlyInAnyOrder("SqlParser", "JobPlanner");
        }
    }

    @Test
    default void migrationBetweenTheCheckAndTheFirstChunkIsNoticed() throws SQLException {
        createOrders();
        database().executeSql("DROP TABLE items");
        Script.Job checked = Script.validate(new ChangeTask.Delete("orders", "true", "old_orders"), database()::connect)
                .jobs()
                .get(0);
        database()
                .executeSql(
                        "ALTER TABLE old_orders ADD note INT",
                        "ALTER TABLE orders ADD note INT",
                        "UPDATE orders SET note = id");

        JobOptions options = new JobOptions(null, null, Duration.ofSeconds(1), 100);
        try (ChangeJob job =
                new ChangeJob(checked.task(), checked.plan(), options, database()::connect, notice -> {})) {
            ConcurrentWritesFixture.runToEnd(job);
        }

        assertThat(database().countRows("old_orders WHERE note = id")).isEqualTo(1_000);
    }
}
