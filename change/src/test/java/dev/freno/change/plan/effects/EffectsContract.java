package dev.freno.change.plan.effects;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.freno.change.ChangeJob;
import dev.freno.change.plan.ChangePlan;
import dev.freno.change.plan.planner.JobPlanner;
import dev.freno.change.run.JobOptions;
import dev.freno.change.run.StepResult;
import dev.freno.change.script.Script;
import dev.freno.change.session.JobConnectionFactory;
import dev.freno.change.sql.RefusedException;
import dev.freno.change.sql.RefusedException.Reason;
import dev.freno.change.sql.Sql;
import dev.freno.change.table.Dialect;
import dev.freno.change.task.ChangeTask;
import dev.freno.change.task.TypeConversionOracle;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs jobs whose reads or writes do not show in their text, in the schema {@code shop}. Each job must have the result of
 * the plain statement, or be refused.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class EffectsContract {
    private static final int CHUNK_ROWS = 25;
    private static final Map<Reason, String> EXPLANATIONS = Map.of(
            Reason.READS_OWN_WRITES,
            "would depend on the order|into which it inserts|which the copy changes|copy the new rows",
            Reason.CHANGES_ROW_TWICE,
            "changed twice",
            Reason.UNSUPPORTED_SYNTAX,
            "can alter text",
            Reason.NOT_LIMITED_TO_CHUNK,
            "once for each chunk",
            Reason.LOSES_DATA,
            "an earlier statement copies",
            Reason.UNCOPIED_CHILD_ROWS,
            "would delete rows of items without a copy",
            Reason.NEEDS_ALL_ROWS,
            "something else for a chunk|deferrable constraint",
            Reason.UNKNOWN_EFFECTS,
            "order of the rows|can read any table|random values|which changes a table");

    final List<String> notices = new ArrayList<>();
    Connection connection;

    abstract void resetSchema();

    abstract Connection connect() throws SQLException;

    /** Returns the clause with which an {@code INSERT} into a table with the key {@code id} skips existing rows. */
    abstract String skipExistingRows(String table);

    abstract void createFunction(String name, String query) throws SQLException;

    /** Creates a trigger that assigns a column of each row of {@code prices} before the row is updated. */
    abstract void createTriggerOnPrices(String column, String value) throws SQLException;

    @BeforeEach
    void createTables() throws SQLException {
        notices.clear();
        resetSchema();
        connection = connect();
        execute(
                "CREATE TABLE orders (id INT PRIMARY KEY, total INT, note VARCHAR(40))",
                "CREATE TABLE old_orders (id INT PRIMARY KEY, total INT, note VARCHAR(40))",
                IntStream.rangeClosed(1, 100)
                        .mapToObj(n -> "(" + n + ", " + n + ", 'new')")
                        .collect(Collectors.joining(", ", "INSERT INTO orders VALUES ", "")));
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

    private static ChangeTask task(List<String> statements) {
        return new ChangeTask.Statements(null, statements);
    }

    Script validate(String... statements) throws SQLException {
        return Script.validate(task(List.of(statements)), this::connect);
    }

    ChangePlan plan(String statement) throws SQLException {
        return JobPlanner.plan(
                connection,
                Dialect.of(connection),
                validate(statement).jobs().get(0).task());
    }

    void run(String... statements) throws SQLException {
        for (Script.Job job : validate(statements).jobs()) {
            run(job.task(), false);
        }
    }

    void run(ChangeTask task, boolean childrenFirst) throws SQLException {
        run(task, childrenFirst, this::connect);
    }

    void run(ChangeTask task, boolean childrenFirst, JobConnectionFactory sessions) throws SQLException {
        JobOptions options = new JobOptions(null, null, Duration.ofSeconds(30), CHUNK_ROWS, childrenFirst);
        try (ChangeJob job = new ChangeJob(task, options, sessions, notices::add)) {
            while (true) {
                StepResult step = job.runNextStep();
                if (step instanceof StepResult.Failed failed) {
                    throw failed.failure().cause();
                }
                if (step instanceof StepResult.ChunkDone done && done.isLast()) {
                    return;
                }
            }
        }
    }

    /** Compares the result of a query after the job with its result after the plain statement. */
    void assertSameAsPlain(String statement, String query) throws SQLException {
        List<Map<String, String>> before = Sql.queryRows(connection, query);
        connection.setAutoCommit(false);
        execute(statement);
        List<Map<String, String>> expected = Sql.queryRows(connection, query);
        connection.rollback();
        connection.setAutoCommit(true);
        assertThat(expected).isNotEqualTo(before);

        run(statement);

        assertThat(Sql.queryRows(connection, query)).isEqualTo(expected);
    }

    RefusedException assertRefused(Reason reason, String... statements) {
        RefusedException refusal = catchThrowableOfType(RefusedException.class, () -> validate(statements));
        assertThat(refusal).as("the refusal of " + List.of(statements)).isNotNull();
        // The reason is replaced if the refusal goes on to list the steps that work instead.
        assertThat(refusal.reason()).as(refusal.getMessage()).isIn(reason, Reason.NEEDS_SEPARATE_STEPS);
        assertThat(refusal).hasMessageFindingMatch(EXPLANATIONS.get(reason));
        return refusal;
    }

    void assertDeletesHalfOfTheOrders(String condition) throws SQLException {
        run("DELETE FROM orders WHERE " + condition);
        assertThat(countRows("orders")).isEqualTo(50);
    }

    @Test
    void eachArchiveTypeThatAMoveAcceptsKeepsOrRejectsAValue() throws SQLException {
        Map<String, Boolean> survived = new TypeConversionOracle(connection).convertBetweenAcceptedTypes();

        assertThat(survived).containsKeys("INT > BIGINT", "DATE > TEXT");
        assertThat(survived.keySet())
                .filteredOn(types -> Boolean.FALSE.equals(survived.get(types)))
                .isEmpty();
    }

    /** Regression: the comment hid the table, so the average rose with each chunk. */
    @Test
    void functionWithACommentAfterFromIsSeenToReadTheTable() throws SQLException {
        createFunction("usual", "SELECT FLOOR(AVG(total)) FROM -- all of them\n orders");
        assertDeletesHalfOfTheOrders("total <= usual()");
    }

    @Test
    void newValueFromAFunctionThatReadsTheChangedColumnIsRefused() throws SQLException {
        createFunction("usual", "SELECT MAX(total) FROM /* all */ shop.orders");
        assertRefused(Reason.READS_OWN_WRITES, "UPDATE orders SET total = total + usual() WHERE true");
        assertSameAsPlain("UPDATE orders SET note = usual() WHERE true", "SELECT * FROM orders ORDER BY id");
    }

    /** Regression: without a checkpoint, a second run raised the prices again. */
    @Test
    void updateFromAColumnThatIsGeneratedFromTheAssignedOneIsNotSafeToRepeat() throws SQLException {
        execute("CREATE TABLE prices (id INT PRIMARY KEY, net INT, other INT,"
                + " gross INT GENERATED ALWAYS AS (net * 2) STORED)");
        assertThat(plan("UPDATE prices SET net = gross WHERE true")
                        .repeatSafety()
                        .givesSameResult())
                .isFalse();
        assertThat(plan("UPDATE prices SET other = gross WHERE true")
                        .repeatSafety()
                        .givesSameResult())
                .isTrue();
    }

    /** Regression: the last row of each chunk moved into the next chunk, and was updated again. */
    @Test
    void rowWhoseKeyATriggerChangesIsUpdatedOnce() throws SQLException {
        execute(
                "CREATE TABLE prices (id INT, version INT, cents INT, PRIMARY KEY (id, version))",
                "INSERT INTO prices SELECT id, 1, 5 FROM orders");
        createTriggerOnPrices("version", "OLD.version + 1");
        assertSameAsPlain("UPDATE prices SET cents = cents * 100 WHERE true", "SELECT * FROM prices ORDER BY id");
    }

    @Test
    void triggerThatSetsAnotherColumnCostsNoKeyList() throws SQLException {
        execute("CREATE TABLE prices (id INT PRIMARY KEY, version INT, cents INT)");
        createTriggerOnPrices("version", "NEW.id + 1");
        assertThat(plan("UPDATE prices SET cents = 1 WHERE true").reasonToCollectKeysFirst())
                .isEmpty();
    }

    @Test
    void softDeleteThatSetsAKeyColumnToAConstantChangesEachRowOnce() throws SQLException {
        execute(
                "CREATE TABLE grants (id INT, died INT, n INT, PRIMARY KEY (id, died))",
                "INSERT INTO grants SELECT id, 5, 0 FROM orders");
        assertSameAsPlain("UPDATE grants SET died = 9, n = n + 1 WHERE died = 5", "SELECT * FROM grants ORDER BY id");
        assertRefused(Reason.CHANGES_ROW_TWICE, "UPDATE grants SET died = died + 1 WHERE true");
    }

    /** Regression: the spellings counted as two tables, or the copied table was not the first one of the join. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "INSERT INTO old_orders SELECT * FROM shop.orders WHERE total < 60",
                "INSERT INTO old_orders SELECT o.* FROM shops s JOIN orders o ON o.total > s.id",
                "INSERT INTO old_orders SELECT * FROM (SELECT * FROM orders) c WHERE total < 60",
                "INSERT INTO old_orders SELECT o.* FROM shops s JOIN all_orders o ON o.total > s.id"
            })
    void deleteAfterASeparateCopyOfTheSameTableIsRefused(String copy) throws SQLException {
        execute("CREATE TABLE shops (id INT PRIMARY KEY)", "CREATE VIEW all_orders AS SELECT * FROM orders");
        assertRefused(Reason.LOSES_DATA, copy, "DELETE FROM orders WHERE total < 50");
    }

    /** Regression: a row that was updated after its copy was deleted, and the archive kept the old values. */
    @Test
    void advisedDeleteKeepsARowThatWasUpdatedAfterItsCopy() throws SQLException {
        RefusedException refusal = assertRefused(
                Reason.LOSES_DATA,
                "INSERT INTO old_orders SELECT * FROM orders WHERE total < 60",
                "DELETE FROM orders WHERE total < 60 AND id IN (SELECT id FROM old_orders)");
        List<Script.Job> jobs =
                Script.validate(task(refusal.advice()), this::connect).jobs();

        run(jobs.get(0).task(), false);
        execute("UPDATE orders SET note = 'NEW' WHERE id = 7", "UPDATE orders SET note = NULL WHERE id = 8");
        run(jobs.get(1).task(), false);

        assertThat(Sql.queryColumn(connection, "SELECT id FROM orders WHERE total < 60 ORDER BY id"))
                .containsExactly("7", "8");
    }

    /** The plain {@code DELETE} finds all rows in the archive, and deletes none. */
    @Test
    void copyAndDeleteWhoseConditionReadsTheArchiveAreNoMove() {
        String rows = " FROM orders WHERE id NOT IN (SELECT id FROM old_orders)";
        assertRefused(Reason.READS_OWN_WRITES, "INSERT INTO old_orders SELECT *" + rows, "DELETE" + rows);
    }

    @Test
    void collectingKeysBeforeADeleteIsNoCopy() throws SQLException {
        run(
                "INSERT INTO old_orders (id) SELECT id FROM orders WHERE total <= 50",
                "DELETE FROM orders WHERE id IN (SELECT id FROM old_orders)");
        assertThat(countRows("orders")).isEqualTo(50);
    }

    void createItems() throws SQLException {
        execute(
                "CREATE TABLE items (id INT PRIMARY KEY, order_id INT, price INT,"
                        + " FOREIGN KEY (order_id) REFERENCES orders (id) ON DELETE CASCADE)",
                "INSERT INTO items SELECT id, id, 1 FROM orders WHERE id > 70");
    }

    /** Regression: only the plainest spelling of a move was checked for cascades. */
    @Test
    void everySpellingOfAMoveIsRefusedIfACascadeWouldLoseChildren() throws SQLException {
        createItems();
        assertRefused(
                Reason.UNCOPIED_CHILD_ROWS,
                "INSERT INTO old_orders SELECT * FROM orders WHERE id > 0 " + skipExistingRows("old_orders"),
                "DELETE FROM orders WHERE id > 0");
        assertRefused(
                Reason.UNCOPIED_CHILD_ROWS,
                "INSERT INTO old_orders SELECT o.* FROM orders o WHERE o.id > 0 AND o.{chunk}",
                "DELETE FROM orders WHERE id > 0 AND {chunk}");
    }

    @Test
    void moveWithAnUpsertWorksIfNoMovedRowHasChildren() throws SQLException {
        createItems();
        execute("INSERT INTO old_orders VALUES (3, 3, 'new')");
        run(
                "INSERT INTO old_orders SELECT * FROM orders WHERE id <= 70 " + skipExistingRows("old_orders"),
                "DELETE FROM orders WHERE id <= 70");
        assertThat(List.of(countRows("orders"), countRows("old_orders"))).containsExactly(30L, 70L);
    }

    /** The cascade by {@code recipient} deletes messages that only a later chunk would copy by their {@code sender}. */
    @Test
    void copyOfChildrenThatAnotherForeignKeyDeletesEarlierIsRefused() throws SQLException {
        execute(
                "CREATE TABLE messages (id INT PRIMARY KEY, sender INT, recipient INT,"
                        + " FOREIGN KEY (sender) REFERENCES orders (id) ON DELETE CASCADE)",
                "CREATE TABLE old_messages (id INT PRIMARY KEY, sender INT, recipient INT)");
        String copy =
                "INSERT INTO old_messages SELECT m.* FROM orders o JOIN messages m ON m.sender = o.id WHERE o.{chunk}";
        String delete = "DELETE FROM orders WHERE {chunk}";
        assertThat(validate(copy, delete).jobs()).hasSize(1);

        execute("ALTER TABLE messages ADD FOREIGN KEY (recipient) REFERENCES orders (id) ON DELETE CASCADE");
        assertRefused(Reason.READS_OWN_WRITES, copy, delete);
    }

    @Test
    void copyThatReadsItsTargetThroughAViewIsRefused() throws SQLException {
        execute("CREATE VIEW archived AS SELECT COUNT(*) AS n FROM old_orders");
        assertRefused(
                Reason.READS_OWN_WRITES,
                "INSERT INTO old_orders SELECT * FROM orders WHERE (SELECT n FROM archived) = 0");
    }

    @Test
    void notInOnCascadingChildrenNeedsNoKeyListAndAllowsChildrenFirst() throws SQLException {
        createItems();
        String delete = "DELETE FROM orders WHERE id NOT IN (SELECT order_id FROM items)";
        assertThat(plan(delete).reasonToCollectKeysFirst()).isEmpty();

        run(
                Script.validate(task(List.of(delete)), true, this::connect)
                        .jobs()
                        .get(0)
                        .task(),
                true);

        assertThat(countRows("orders")).isEqualTo(30);
    }

    /** Regression: each chunk numbered the tied rows differently, so two rows got the same number. */
    @Test
    void numberingRowsNeedsAnOrderWithoutTies() throws SQLException {
        String copy = "INSERT INTO old_orders (id, total) SELECT o.id, x.n FROM orders o"
                + " JOIN (SELECT id, %s AS n FROM orders %s) x ON x.id = o.id";
        assertRefused(Reason.READS_OWN_WRITES, copy.formatted("row_number() OVER ()", ""));
        assertRefused(Reason.READS_OWN_WRITES, copy.formatted("lag(id) OVER w", "WINDOW w AS (ORDER BY note DESC)"));
        assertRefused(Reason.READS_OWN_WRITES, copy.formatted("sum(id) OVER (ORDER BY note ROWS 1 PRECEDING)", ""));
        validate(copy.formatted("rank() OVER (ORDER BY note)", ""));
        validate(copy.formatted("row_number() OVER w", "WINDOW w AS (PARTITION BY note ORDER BY id DESC)"));
        assertSameAsPlain(
                copy.formatted("row_number() OVER (PARTITION BY lower(note) ORDER BY note DESC, total)", ""),
                "SELECT * FROM old_orders ORDER BY id");
    }
}
