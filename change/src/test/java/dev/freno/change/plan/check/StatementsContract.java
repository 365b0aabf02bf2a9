package dev.freno.change.plan.check;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.freno.change.plan.ChangePlan;
import dev.freno.change.plan.planner.JobPlanner;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.table.Dialect;
import dev.freno.change.task.ChangeTask;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the planner against a real server: which statements have the same result in chunks as in one transaction, and
 * which conditions can be evaluated for each row independently.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class StatementsContract {
    private Connection connection;

    /** Connects to an empty schema {@code walked}. */
    abstract Connection connect(TestInfo test) throws SQLException;

    @BeforeAll
    void createTables(TestInfo test) throws SQLException {
        connection = connect(test);
        execute("CREATE TABLE users (id INT PRIMARY KEY, name VARCHAR(20), email VARCHAR(40), points INT, total INT)");
        execute(
                "CREATE TABLE orders (id INT PRIMARY KEY, customer INT, created DATE, paid BOOLEAN, lost BOOLEAN, total INT, state VARCHAR(9))");
        execute("CREATE TABLE items (id INT PRIMARY KEY, order_id INT, price INT, created DATE)");
        execute(
                "CREATE TABLE archive (id INT PRIMARY KEY, customer INT, created DATE, paid BOOLEAN, lost BOOLEAN, total INT, state VARCHAR(9))");
        execute(
                "CREATE TABLE old_orders (id INT PRIMARY KEY, customer INT, created DATE, paid BOOLEAN, lost BOOLEAN, total INT, state VARCHAR(9))");
        execute("CREATE TABLE totals (customer INT PRIMARY KEY, total INT)");
        execute("CREATE TABLE visits (day DATE, id INT, n INT, PRIMARY KEY (day, id))");
        execute(
                "CREATE TABLE topics (id INT PRIMARY KEY, parent INT, FOREIGN KEY (parent) REFERENCES topics (id) ON DELETE SET NULL)");
        execute(
                "CREATE TABLE replies (id INT PRIMARY KEY, parent INT, FOREIGN KEY (parent) REFERENCES replies (id) ON DELETE CASCADE)");
        execute(
                "CREATE TABLE posts (id INT PRIMARY KEY, author INT, FOREIGN KEY (author) REFERENCES users (id) ON DELETE CASCADE)");
        execute(
                "CREATE TABLE likes (id INT PRIMARY KEY, post INT, FOREIGN KEY (post) REFERENCES posts (id) ON DELETE CASCADE)");
        execute("CREATE TABLE logged (id INT PRIMARY KEY, n INT)");
        execute("CREATE TABLE noted (id INT PRIMARY KEY, n INT)");
        execute("CREATE VIEW small_orders AS SELECT id, total FROM orders WHERE total < 100");
        execute("CREATE VIEW customers AS SELECT customer, COUNT(*) AS orders FROM orders GROUP BY customer");
        execute("INSERT INTO users VALUES (1, 'a', 'a@x', 0, 0), (2, 'b', 'b@x', 1, 0), (3, 'c', 'a@x', 2, 0)");
        for (String table : List.of("orders", "old_orders")) {
            execute("INSERT INTO " + table
                    + " VALUES (1, 1, '2020-01-01', TRUE, FALSE, 5, 'new'), (2, 1, '2020-01-02', TRUE, FALSE, 6, 'new'),"
                    + " (7, 2, '2020-01-03', FALSE, FALSE, 7, 'old')");
        }
        execute("INSERT INTO items VALUES (1, 1, 3, '2020-01-01'), (2, 1, 4, '2020-01-01'), (3, 7, 5, '2020-01-01')");
    }

    @AfterAll
    void disconnect() throws Exception {
        connection.close();
    }

    void execute(String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    /** Plans a job that runs the statements in chunks of the given table. */
    ChangePlan planOf(@Nullable String table, String... statements) throws SQLException {
        return planOf(new ChangeTask.Statements(table, List.of(statements)));
    }

    ChangePlan planOf(ChangeTask task) throws SQLException {
        return JobPlanner.plan(connection, Dialect.of(connection), task);
    }

    void assertAccepted(String table, String... statements) {
        assertThatCode(() -> planOf(table, statements))
                .as(String.join("; ", statements))
                .doesNotThrowAnyException();
    }

    void assertRefused(String reason, String table, String... statements) {
        assertThatIllegalArgumentException()
                .as(String.join("; ", statements))
                .isThrownBy(() -> planOf(table, statements))
                .withMessageContaining(reason);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "DELETE FROM orders WHERE {chunk}",
                "DELETE FROM orders WHERE (paid OR lost) AND {chunk};",
                "DELETE FROM orders WHERE {chunk} AND paid OR {chunk} AND lost",
                "DELETE FROM orders WHERE id = 1 AND {chunk}",
                "DELETE FROM orders WHERE id = 99 AND {chunk}",
                "DELETE FROM orders WHERE state = 'a OR b' AND {chunk} -- OR\n",
                "DELETE FROM orders WHERE CASE WHEN paid OR lost THEN 1 END = 1 AND {chunk}",
                "DELETE FROM orders WHERE EXISTS (SELECT 1 FROM users u WHERE u.id = orders.customer AND (u.points = 0 OR u.total = 0)) AND {chunk}",
                "DELETE FROM orders WHERE NOT EXISTS (SELECT 1 FROM users WHERE users.id = orders.customer) AND {chunk}",
                "DELETE FROM orders WHERE customer NOT IN (SELECT id FROM users) AND {chunk}",
                "DELETE FROM orders WHERE {chunk} AND customer IN (SELECT MAX(customer) FROM totals GROUP BY total)",
                "DELETE FROM items WHERE order_id IN (SELECT id FROM orders WHERE {chunk})",
                "DELETE FROM items WHERE EXISTS (SELECT 1 FROM orders o WHERE o.id = items.order_id AND o.{chunk})",
                "UPDATE orders SET state = 'old' WHERE created < '2021-01-01' AND {chunk}",
                "UPDATE orders SET total = total + 1 WHERE {chunk}",
                "UPDATE orders SET paid = paid OR lost WHERE {chunk}",
                "UPDATE orders SET total = CASE WHEN paid OR lost THEN 1 ELSE 2 END WHERE {chunk}",
                "UPDATE orders SET total = (SELECT SUM(price) FROM items WHERE items.order_id = orders.id) WHERE {chunk}",
                "INSERT INTO archive SELECT * FROM orders WHERE created < '2021-01-01' AND {chunk}",
                "INSERT INTO archive (id, total) SELECT id, (SELECT COUNT(*) FROM items WHERE order_id = orders.id) FROM orders WHERE {chunk}",
                "INSERT INTO archive SELECT o.* FROM orders o JOIN users u ON u.id = o.customer OR u.total = o.total WHERE o.{chunk}",
                "INSERT INTO archive SELECT * FROM (SELECT * FROM orders WHERE {chunk}) c WHERE paid OR lost",
                "INSERT INTO archive SELECT * FROM orders WHERE paid AND {chunk} UNION ALL SELECT * FROM orders WHERE NOT paid AND {chunk}",
            })
    void statementConfinedToItsChunkIsAccepted(String statement) {
        assertAccepted("orders", statement);
    }

    /** Regression: these statements changed rows outside of their chunk, or even all rows. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "DELETE FROM orders WHERE paid OR lost AND {chunk}",
                "delete from orders where {chunk} and paid\nor\nlost",
                "DELETE FROM orders WHERE paid AND (paid OR lost AND {chunk})",
                "DELETE FROM orders WHERE paid OR (lost AND {chunk})",
                "DELETE FROM orders WHERE state = 'it''s' OR paid AND {chunk}",
                "DELETE FROM orders WHERE paid /* or */ OR lost AND {chunk} -- all",
                "DELETE FROM orders WHERE {chunk} AND paid OR {chunk} AND lost OR total = 1",
                "DELETE FROM orders WHERE paid OR id IN (SELECT id FROM old_orders WHERE {chunk})",
                "DELETE FROM orders WHERE NOT (paid AND {chunk})",
                "DELETE FROM orders WHERE CASE WHEN paid THEN {chunk} ELSE created < '2021-01-01' END",
                "DELETE FROM items WHERE NOT EXISTS (SELECT 1 FROM orders o WHERE o.id = items.order_id AND o.{chunk})",
                "DELETE FROM items WHERE order_id NOT IN (SELECT id FROM orders WHERE {chunk})",
                "UPDATE orders SET paid = CASE WHEN {chunk} THEN TRUE ELSE paid END",
                "INSERT INTO archive SELECT * FROM orders WHERE {chunk} UNION ALL SELECT * FROM old_orders",
                "INSERT INTO archive SELECT * FROM orders WHERE paid OR lost AND {chunk}",
                "INSERT INTO archive (id) SELECT u.id FROM users u LEFT JOIN orders o ON o.id = u.id AND o.{chunk}",
            })
    void statementThatChangesRowsOutsideItsChunkIsRefused(String statement) {
        assertRefused("rows outside of the chunk", "orders", statement);
    }

    /**
     * Regression: aggregates were computed per chunk instead of for the whole table, so sums covered only the last
     * chunk, and half of the duplicates stayed.
     */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "INSERT INTO totals SELECT customer, SUM(total) FROM orders WHERE {chunk} GROUP BY customer",
                "INSERT INTO totals SELECT 1, SUM(total) FROM orders WHERE {chunk}",
                "INSERT INTO totals SELECT DISTINCT customer, 1 FROM orders WHERE {chunk}",
                "INSERT INTO totals SELECT customer, n FROM (SELECT customer, COUNT(*) AS n FROM orders WHERE {chunk} GROUP BY customer) c",
                "INSERT INTO totals SELECT customer, 1 FROM orders WHERE {chunk} UNION SELECT customer, 2 FROM orders WHERE {chunk}",
                "DELETE FROM orders WHERE id IN (SELECT id FROM (SELECT id, ROW_NUMBER() OVER (PARTITION BY customer ORDER BY id) AS n"
                        + " FROM orders WHERE {chunk}) numbered WHERE n > 1)",
                "UPDATE orders SET total = (SELECT SUM(price) FROM items WHERE items.order_id = orders.id AND {chunk})",
            })
    void statementWhoseResultDependsOnOtherChunksIsRefused(String statement) {
        assertThatIllegalArgumentException().isThrownBy(() -> planOf("orders", statement));
    }

    /** Regression: with a LIMIT, a chunk of 5,000 rows deleted only 1,000, and the job skipped the other 4,000. */
    @Test
    void limitOnTheRowsOfAChunkIsRefused() {
        assertRefused(
                "LIMIT would leave out", "orders", "INSERT INTO archive SELECT * FROM orders WHERE {chunk} LIMIT 10");
        assertRefused(
                "LIMIT would leave out",
                "orders",
                "INSERT INTO archive SELECT * FROM (SELECT * FROM orders WHERE {chunk} LIMIT 10) c");
        assertAccepted(
                "orders", "DELETE FROM orders WHERE {chunk} AND total = (SELECT total FROM users ORDER BY id LIMIT 1)");
    }

    @Test
    void refusalSuggestsTheCorrectedStatement() {
        assertRefused(
                "Write DELETE FROM orders WHERE (total = 1 OR total = 2) AND {chunk}",
                "orders",
                "DELETE FROM orders WHERE total = 1 OR total = 2 AND {chunk}");
        assertRefused(
                "Write DELETE FROM items WHERE (NOT EXISTS (SELECT 1 FROM orders o WHERE o.id = items.order_id)) AND {chunk}",
                "items",
                "DELETE FROM items WHERE NOT EXISTS (SELECT 1 FROM orders o WHERE o.id = items.order_id AND o.{chunk})");
        assertRefused(
                "Write DELETE FROM orders WHERE (id IN (SELECT id FROM orders WHERE paid)) AND {chunk}",
                "orders",
                "DELETE FROM orders WHERE id IN (SELECT id FROM orders WHERE paid AND {chunk})");
        assertRefused(
                "without {chunk} this would change all rows at once", "orders", "DELETE FROM orders -- WHERE {chunk}");
    }

    /**
     * Regression: the job took its key ranges from one table and applied them to another. It skipped all rows beyond
     * the first table's last key, and reported success.
     */
    @Test
    void chunkPlaceholderOnTheWrongTableIsRefusedWithTheTableName() {
        assertRefused(
                "{chunk} refers to orders, but the job splits users into chunks. Write that table's {chunk}",
                "users",
                "UPDATE users SET points = 1 WHERE id IN (SELECT customer FROM orders WHERE total > 9 AND {chunk})");
        assertRefused(
                "{chunk} refers to orders, but the job splits items",
                "items",
                "INSERT INTO archive SELECT o.* FROM orders o JOIN items i ON i.order_id = o.id WHERE o.{chunk}");
        assertRefused(
                "{chunk} refers to a query",
                "orders",
                "INSERT INTO archive SELECT * FROM (SELECT * FROM orders) c WHERE c.{chunk}");
        assertRefused(
                "{chunk} refers to items, but the job splits orders",
                "orders",
                "DELETE FROM items WHERE created < '2021-01-01' AND {chunk}",
                "DELETE FROM orders WHERE created < '2021-01-01' AND {chunk}");
    }

    /** Regression: an UPDATE that increased the key met the same rows in later chunks, and changed them 21 times. */
    @Test
    void updateOfTheChunkKeyIsRefused() {
        assertRefused(
                "the job splits orders by id", "orders", "UPDATE orders SET total = 1, id = id + 1 WHERE {chunk}");
        assertAccepted("orders", "UPDATE orders SET total = id WHERE {chunk}");
    }

    /** Regression: users whose orders were in several chunks got their 10 points several times instead of once. */
    void assertChangesEachRowOnce(String byOrder) {
        assertRefused("rows of users can be in several chunks of orders: use --table users", "orders", byOrder);
        assertAccepted(
                "orders",
                "UPDATE items SET price = price + 1 WHERE order_id IN (SELECT id FROM orders WHERE paid AND {chunk})");
        assertRefused(
                "rows of users can be in several chunks",
                "orders",
                "UPDATE users SET points = points + 10 WHERE id IN (SELECT customer FROM orders WHERE {chunk})");
    }

    /** Regression: the key column was ambiguous in a join, and {@code {chunk}} could not take a table alias. */
    @Test
    void ambiguousKeyColumnIsRefusedWithAdviceToUseTheAlias() {
        String copy = "INSERT INTO archive (id) SELECT a.id FROM orders a JOIN orders b ON b.id = a.id WHERE ";
        assertThatExceptionOfType(SQLException.class)
                .isThrownBy(() -> planOf("orders", copy + "{chunk}"))
                .withMessageContaining("write o.{chunk}, with the table's alias");
        assertAccepted("orders", copy + "a.{chunk}");
    }

    /** Regression: a copy into the same table copied its own new rows again if their random keys lay ahead. */
    @Test
    void copyIntoTheSourceTableIsRefused() {
        assertRefused(
                "copy the new rows of orders again",
                "orders",
                "INSERT INTO orders (id) SELECT id + 5 FROM orders WHERE {chunk}");
    }

    /** Regression: a user with orders in several chunks was copied several times. */
    @Test
    void copyThatWouldInsertARowOncePerChunkIsRefused() {
        assertRefused(
                "once for each chunk of orders",
                "orders",
                "INSERT INTO archive (id) SELECT id FROM users WHERE id IN (SELECT customer FROM orders WHERE {chunk})");
        assertRefused(
                "once for each chunk of orders",
                "orders",
                "INSERT INTO archive (id) SELECT id FROM users WHERE id IN"
                        + " (SELECT u.id FROM orders o JOIN users u ON u.id = o.customer WHERE o.{chunk})");
        assertRefused(
                "Write",
                "orders",
                "INSERT INTO archive (id) SELECT id FROM users WHERE EXISTS (SELECT 1 FROM orders o WHERE o.customer = users.id AND o.{chunk})");
        assertAccepted(
                "orders",
                "INSERT INTO archive (id) SELECT id FROM items WHERE order_id IN (SELECT id FROM orders WHERE paid AND {chunk})",
                "DELETE FROM items WHERE order_id IN (SELECT id FROM orders WHERE paid AND {chunk})",
                "DELETE FROM orders WHERE paid AND {chunk}");
    }

    /** Regression: with the chunked table on the nullable side of an outer join, unmatched rows were skipped. */
    @Test
    void chunkedTableOnTheNullableSideOfAnOuterJoinIsRefused() {
        String copy =
                "INSERT INTO archive (id) SELECT u.id FROM users u LEFT JOIN orders o ON o.customer = u.id WHERE ";
        assertRefused("would be in no chunk", "orders", copy + "o.{chunk}");
        assertAccepted("users", copy + "u.{chunk}");
    }

    /** Regression: with {@code {chunk}} on both sides of a join, pairs of rows from different chunks were skipped. */
    @Test
    void chunkPlaceholderOnBothSidesOfAJoinIsRefused() {
        assertRefused(
                "{chunk} only once",
                "orders",
                "INSERT INTO archive SELECT a.* FROM orders a JOIN orders b ON b.total = a.total WHERE a.{chunk} AND b.{chunk}");
    }

    /** Regression: with a random or time-dependent condition, the DELETE removed rows that were not copied. */
    @Test
    void copyAndDeleteWithAVolatileConditionAreRefused() {
        for (String chance : volatileConditions()) {
            String condition = " FROM orders WHERE " + chance + " AND {chunk}";
            assertRefused(
                    "in the next statement",
                    "orders",
                    "INSERT INTO archive SELECT *" + condition,
                    "DELETE" + condition);
            assertAccepted(
                    "orders",
                    "INSERT INTO archive SELECT *" + condition,
                    "DELETE FROM orders WHERE id IN (SELECT id FROM archive) AND {chunk}");
        }
        assertAccepted(
                "orders",
                "INSERT INTO archive SELECT * FROM orders WHERE created < CURRENT_DATE AND {chunk}",
                "DELETE FROM orders WHERE created < CURRENT_DATE AND {chunk}");
    }

    /** Returns conditions whose result can differ between two statements of one transaction. */
    abstract List<String> volatileConditions();

    /** Returns why a delete with this condition must collect the matching keys first; empty if it need not. */
    String keyListReason(String table, String condition) throws SQLException {
        return planOf(new ChangeTask.Delete(table, condition, null)).reasonToCollectKeysFirst();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '^',
            value = {
                "orders | paid",
                "orders | created < '2021-01-01' -- old ones",
                "orders | COALESCE(total, 0) + 1 > 2 AND state LIKE 'SELECT%'",
                "posts | author = 1",
                "replies | parent IS NULL",
                "topics | id > 7",
                "orders | customer NOT IN (SELECT id FROM users)",
                "orders | EXTRACT(YEAR FROM created) < (SELECT MAX(total) FROM totals)",
                "users | id NOT IN (SELECT author FROM posts)",
                "users | points = 0 AND NOT EXISTS (SELECT 1 FROM posts p WHERE p.author = users.id AND p.id > 3)",
                "users | (SELECT COUNT(*) FROM posts WHERE users.id = author) < 2",
                "users | id IN (SELECT u.id FROM users u LEFT JOIN posts p ON p.author = u.id WHERE p.id IS NULL)",
                "orders | EXISTS (SELECT 1 FROM orders o JOIN users u ON u.id = o.customer WHERE o.id = orders.id)",
            })
    void conditionUnaffectedByTheJobNeedsNoKeyList(String table, String condition) throws SQLException {
        assertThat(keyListReason(table, condition)).isEmpty();
    }

    /**
     * Regression: each chunk changed the data that the next chunk's condition read. The job deleted the whole table
     * instead of its oldest rows, or left half of the duplicates.
     */
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '^',
            value = {
                "orders | total < (SELECT AVG(total) FROM orders) | reads other rows",
                "orders | customer IN (SELECT customer FROM customers WHERE orders > 1) | reads other rows",
                "users | id < (SELECT COUNT(*) FROM posts) | the foreign key",
                "users | id IN (SELECT post FROM likes) | the foreign key",
                "users | id IN (SELECT author FROM posts ORDER BY id LIMIT 5) | the foreign key",
                "users | EXISTS (SELECT 1 FROM posts p WHERE p.author = users.id OR p.id = 1) | the foreign key",
                "orders | EXISTS (SELECT 1 FROM orders o WHERE o.id = o.id AND o.total > 5) | reads other rows",
                "orders | id IN (SELECT MAX(id) FROM orders) | reads other rows",
                "orders | id IN (SELECT id FROM orders WHERE total < (SELECT AVG(total) FROM orders)) | reads other rows",
                "topics | parent IS NULL | the foreign key",
            })
    void conditionThatMayDependOnOtherRowsNeedsAKeyList(String table, String condition, String reason)
            throws SQLException {
        assertThat(keyListReason(table, condition)).contains(reason);
    }

    /** Regression: a DELETE with a table alias got no key list, and deleted more rows than the plain statement. */
    @Test
    void tableAliasDoesNotAffectTheNeedForAKeyList() throws SQLException {
        assertThat(planOf(null, "DELETE FROM orders o WHERE o.total < (SELECT AVG(total) FROM orders) AND o.{chunk}")
                        .reasonToCollectKeysFirst())
                .contains("reads other rows");
        assertThat(planOf(null, "UPDATE orders o SET state = 'x' WHERE o.paid AND o.{chunk}")
                        .reasonToCollectKeysFirst())
                .isEmpty();
    }

    /** Regression: a DELETE with a self-join evaluated its condition on the rows that earlier chunks had left. */
    void assertSelfJoinDeleteUsesKeyList(String keepNewest) throws SQLException {
        execute("INSERT INTO logged VALUES (1, 7), (2, 7), (3, 8), (4, 7)");
        ChangePlan work = planOf(null, keepNewest);
        assertThat(work.reasonToCollectKeysFirst()).contains("reads other rows");
        List<String> keys = new ArrayList<>();
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(
                        work.selectKeysSql(work.matching().where()))) {
            while (row.next()) {
                keys.add(row.getString(1));
            }
        }
        assertThat(keys).containsExactlyInAnyOrder("1", "2");
        assertThat(work.matching().statementsWithoutCondition())
                .hasToString("[DELETE FROM " + work.key().table() + " WHERE {chunk}]");
        execute("DELETE FROM logged");
    }

    /** Regression: the SET clause computed its values from rows that earlier chunks had already updated. */
    @Test
    void updateIsRefusedIfItsSetClauseReadsATableThatTheJobChanges() throws SQLException {
        for (String set : List.of(
                "total = (SELECT MAX(total) FROM orders o)",
                "total = (SELECT orders FROM customers c WHERE c.customer = orders.customer)")) {
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> planOf(new ChangeTask.Update("orders", set, "paid")))
                    .withMessageContaining("first write them into a table of their own");
        }
        assertThat(planOf(new ChangeTask.Update(
                                "orders", "total = (SELECT points FROM users u WHERE u.id = customer)", "paid"))
                        .reasonToCollectKeysFirst())
                .isEmpty();
        assertThatIllegalArgumentException()
                .isThrownBy(
                        () -> planOf(new ChangeTask.Update("noted", "n = (SELECT MAX(total) FROM totals)", "n = 1")))
                .withMessageContaining("the trigger");
        assertThat(planOf(new ChangeTask.Update("noted", "n = (SELECT MAX(total) FROM users)", "n = 1"))
                        .reasonToCollectKeysFirst())
                .isEmpty();
    }

    /** Regression: a trailing comment hid the rest of the statement, and {@code {chunk}} was replaced in strings. */
    @Test
    void conditionMustBeSafeToWrapInParentheses() throws SQLException {
        assertThat(planOf(new ChangeTask.Delete("orders", "state = '{chunk}' -- old ones", null))
                        .statements())
                .singleElement()
                .asString()
                .endsWith(" WHERE (state = '{chunk}') AND {chunk}");
        for (String wrong : List.of(
                "paid) OR (lost",
                "paid; DROP TABLE x",
                "paid AND {chunk}",
                "paid LIMIT 1",
                "(paid",
                "state = 'x",
                " ")) {
            assertThatIllegalArgumentException().isThrownBy(() -> planOf(new ChangeTask.Delete("orders", wrong, null)));
        }
    }

    String changedTable(String statement) throws SQLException {
        return StatementCheck.changedTable(SqlTemplate.of(connection, statement));
    }

    /** Regression: comments and modifiers were taken for the table name, and a name in a list kept its comma. */
    @Test
    void targetTableIsTakenFromTheStatement() throws SQLException {
        assertThat(changedTable("DELETE FROM orders WHERE {chunk}")).isEqualTo("orders");
        assertThat(changedTable("UPDATE /* why */ walked.orders SET total = 1 WHERE {chunk}"))
                .isEqualTo("walked.orders");
        assertThat(changedTable("UPDATE users SET points = 1 WHERE id IN (SELECT customer FROM orders WHERE {chunk})"))
                .isEqualTo("users");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> changedTable("INSERT INTO archive SELECT * FROM orders WHERE {chunk}"))
                .withMessageContaining("--table is missing");
    }

    /** Regression: a cascade lowered the row count that the condition read, so later rows were not deleted. */
    @Test
    void deletesThatReadRowsRemovedByTheirCascadesAreRefused() {
        String first = "DELETE FROM totals WHERE customer IN (SELECT id FROM users WHERE {chunk})";
        assertRefused(
                "the foreign key",
                "users",
                first,
                "DELETE FROM users WHERE (SELECT COUNT(*) FROM posts) > 5 AND {chunk}");
        assertAccepted("users", first, "DELETE FROM users WHERE id NOT IN (SELECT author FROM posts) AND {chunk}");
    }
}
