package dev.freno.change.script;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.freno.change.session.JobConnectionFactory;
import dev.freno.change.sql.RefusedException;
import dev.freno.change.sql.Sql;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.task.ChangeTask;
import dev.freno.lab.DatabaseAccount;
import dev.freno.lab.DatabaseServer;
import dev.freno.lab.StandaloneServer;
import java.sql.Connection;
import java.sql.SQLException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs {@link ScriptContract} on MariaDB. */
class ScriptIT extends ScriptContract {
    private StandaloneServer standalone;
    private DatabaseServer server;

    @BeforeAll
    void start(TestInfo test) {
        standalone = StandaloneServer.start(test.getTags());
        server = standalone.server();
        server.execute("CREATE DATABASE pasted");
    }

    @AfterAll
    void stop() {
        standalone.close();
    }

    @Override
    Connection connect() throws SQLException {
        Connection connection = server.connect();
        connection.setCatalog("pasted");
        return connection;
    }

    /** Regression: the check of a statement ran its subquery, locked the rows that it read, and waited for locked rows. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "DELETE FROM items WHERE order_id < (SELECT MAX(id) FROM orders)",
                "UPDATE orders SET total = 0 WHERE total < (SELECT mean FROM (SELECT AVG(total) AS mean FROM orders) a)",
                "INSERT INTO old_orders SELECT * FROM orders WHERE id = 200"
            })
    void statementIsCheckedWithoutRowLocks(String sql) throws SQLException {
        try (Connection application = connect();
                Connection job = connect()) {
            application.setAutoCommit(false);
            Sql.execute(application, "UPDATE orders SET note = 'locked' WHERE id = 200");
            Sql.execute(job, "SET innodb_lock_wait_timeout = 1");

            assertThatNoException().isThrownBy(() -> ServerCheck.requireValid(job, SqlTemplate.of(job, sql)));
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "# orphans\nDELETE QUICK IGNORE i FROM items i LEFT JOIN orders o ON o.id = i.order_id WHERE o.id IS NULL",
                "DELETE o FROM orders o LEFT JOIN items i ON i.order_id = o.id AND i.price > 2"
                        + " LEFT JOIN orders p ON p.id = o.customer WHERE i.order_id IS NULL AND p.total < 50",
                "DELETE o FROM orders o LEFT JOIN items i ON i.order_id = o.id WHERE i.id IS NULL AND price IS NULL",
                "DELETE i FROM orders o RIGHT JOIN items i ON o.id = i.order_id WHERE o.id IS NULL",
                "DELETE i.* FROM orders o LEFT JOIN items i ON o.id = i.order_id WHERE o.total < 50 AND i.price > 2",
                "DELETE FROM i USING items i, orders o WHERE o.id = i.order_id AND (total < 9 OR price = 1)",
                "DELETE i FROM items i JOIN orders USING (id) WHERE total < 50",
                "INSERT INTO totals SELECT * FROM (SELECT customer, COUNT(*) AS n FROM orders WHERE id > 9 GROUP BY 1) AS s"
                        + " ON DUPLICATE KEY UPDATE total = IFNULL(total, 0) + s.n; DELETE FROM orders WHERE id > 9",
                "DELETE a FROM orders a JOIN orders b ON b.customer = a.customer WHERE a.id < b.id",
                "DELETE o, i FROM orders o LEFT JOIN items i ON (o.id = i.order_id) WHERE o.total < 90",
                "DELETE i, o FROM items i JOIN orders o ON o.id = i.order_id WHERE i.price < 7",
                "DELETE a, b FROM orders a, orders b WHERE a.id <= 100 AND b.id = 201 - a.id AND b.total < 50",
                "UPDATE items i JOIN orders o ON o.id = i.order_id SET price = price + o.total WHERE o.customer > 3",
                "UPDATE orders o LEFT JOIN items i ON i.order_id = o.id SET o.total = o.total + 1 WHERE i.id IS NULL",
                "UPDATE orders o JOIN orders p ON p.id = o.customer SET o.note = CONCAT(o.note, p.total) WHERE true",
                "UPDATE orders o JOIN (SELECT customer, MIN(id) AS oldest FROM orders WHERE note = 'new' GROUP BY customer) d"
                        + " ON d.customer = o.customer SET o.note = 'twice', o.total = 0 WHERE o.id <> d.oldest",
                "UPDATE orders o JOIN items i ON i.order_id = o.id SET o.note = 'x', i.price = i.price + 1 WHERE true",
                "UPDATE orders o LEFT JOIN (SELECT order_id, COUNT(*) n FROM items GROUP BY order_id) c"
                        + " ON c.order_id = o.id SET o.total = c.n WHERE true",
                "SET @old = 'ew', @new := 'ü''', @f = 1.5e0, @d = 2.50, @b = X'00ff', @none = NULL;"
                        + " SELECT MAX(id) - 9 INTO @last FROM orders; SET SESSION sql_safe_updates = 0; UPDATE orders"
                        + " SET note = CONCAT(REPLACE(note, @old, @new), @f / 7, @d, HEX(@b), IFNULL(@none, '-'))"
                        + " WHERE id < @last",
                "DELETE FROM items WHERE id > 50; SET @left = (SELECT COUNT(*) FROM items);"
                        + " SET div_precision_increment = 1; UPDATE orders SET note = @left / 7 WHERE true",
            })
    void chunkedMySqlStatementHasTheSameResultAsThePlainStatement(String script) throws SQLException {
        assertSameAsPlain(script);
    }

    @Test
    void leftJoinThatTestsADateForNullAlsoMatchesZeroDates() throws SQLException {
        executeSql(
                "SET SESSION sql_mode = ''",
                "CREATE TABLE days (id INT, day DATE NOT NULL, PRIMARY KEY (id, day))",
                "INSERT INTO days SELECT n, IF(n % 2, '0000-00-00', '2020-01-01') FROM numbers WHERE n < 100");
        assertSameAsPlain("DELETE o FROM orders o LEFT JOIN days d ON d.id = o.id WHERE d.day IS NULL");
    }

    /** Regression: the SET statement was ignored, so the UPDATE set the whole column to NULL. */
    @Test
    void setBeforeAStatementWithAChunkPlaceholderIsExecuted() throws SQLException {
        assertSameAsPlain(
                scriptTask("SET @note = 'old'; UPDATE orders SET note = @note WHERE {chunk};"),
                "UPDATE orders SET note = 'old'");
    }

    @Test
    void userVariableKeepsItsValueAcrossAResume() throws SQLException {
        ChangeTask script = scriptTask("SET @run = UUID(); UPDATE orders SET note = @run WHERE true");
        assertThat(run(script, null, 0)).isFalse();
        run(script);
        assertThat(countRows("(SELECT DISTINCT note FROM orders) notes")).isOne();
        executeSql("INSERT INTO old_orders SELECT * FROM orders");
        run(script);
        assertThat(countRows("orders JOIN old_orders USING (id, note)")).isZero();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "UPDATE orders SET total = 0 WHERE total > 9 ORDER BY id LIMIT 10 | body of a loop"
                        + " | UPDATE orders SET total = 0 WHERE total > 9",
                "SET @n = 9, lock_wait_timeout = 5; DELETE FROM orders WHERE id > @n | --lock-timeout"
                        + " | DELETE FROM orders WHERE id > 9",
                "DELETE a, b FROM orders a, orders b WHERE a.total = b.customer AND a.id < b.id | different chunks"
                        + " | DELETE a, b FROM orders a, orders b WHERE a.total = b.customer AND a.id < b.id",
            })
    void refusedMySqlStatementGetsWorkingAdvice(String script, String cause, String meant) throws SQLException {
        assertAdviceWorks(scriptTask(script), cause, meant);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "SET @old = 1; UPDATE orders SET note = @olde WHERE true | @olde is not set",
                "SET @n = 0; UPDATE orders SET total = (@n := @n + 1) WHERE true | another value in each chunk",
                "SET sql_log_bin = 0; DELETE FROM orders WHERE true | replicas",
                "SET @@global.max_connections = 9; DELETE FROM orders WHERE true | cannot apply",
                "DELETE o, i FROM orders o JOIN items i ON i.price = o.customer WHERE true | different chunks",
                "UPDATE orders o JOIN orders p ON p.id = o.customer SET o.total = p.total + 1 WHERE true | order of the rows",
            })
    void refusedMySqlStatementWithoutASafeRewriteGetsNoAdvice(String script, String cause) {
        assertNoAdvice(script, cause);
    }

    /**
     * Regression: a refusal suggested a statement that freno refused as well, because it is not idempotent and the
     * account cannot write a checkpoint.
     */
    @Test
    void accountWithoutCheckpointPrivilegesIsAdvisedOnlyIdempotentStatements() {
        DatabaseAccount user = new DatabaseAccount("pasted_job", "secret");
        server.execute(
                "CREATE USER pasted_job IDENTIFIED BY 'secret'", "GRANT SELECT, UPDATE ON pasted.orders TO pasted_job");
        JobConnectionFactory sessions = () -> {
            Connection connection = server.connect(user, "&allowPublicKeyRetrieval=true");
            connection.setCatalog("pasted");
            return connection;
        };
        try {
            RefusedException adding = catchThrowableOfType(
                    RefusedException.class,
                    () -> Script.validate(scriptTask("UPDATE orders SET total = total + 1"), sessions));
            assertThat(adding).hasMessageContainingAll("no WHERE", "needs a checkpoint", "GRANT");
            assertThat(adding.advice()).isEmpty();
            RefusedException clearing = catchThrowableOfType(
                    RefusedException.class, () -> Script.validate(scriptTask("UPDATE orders SET total = 0"), sessions));
            assertThat(clearing.advice()).containsExactly("UPDATE orders SET total = 0 WHERE true");
        } finally {
            server.execute("DROP USER pasted_job");
        }
    }

    /** Regression: beside the GRANT, freno suggested a move without the LIMIT, which would have moved all rows. */
    @Test
    void missingPrivilegeIsAnsweredWithTheGrantAndNoOtherStatement() {
        DatabaseAccount user = new DatabaseAccount("moving_job", "secret");
        server.execute(
                "CREATE TABLE pasted.moved LIKE pasted.orders",
                "CREATE USER moving_job IDENTIFIED BY 'secret'",
                "GRANT ALL ON pasted.orders TO moving_job",
                "GRANT ALL ON pasted.moved TO moving_job",
                "GRANT ALL ON pasted.freno_jobs TO moving_job");
        JobConnectionFactory sessions = () -> {
            Connection connection = server.connect(user, "&allowPublicKeyRetrieval=true");
            connection.setCatalog("pasted");
            return connection;
        };
        String oldest = " WHERE id IN (SELECT id FROM (SELECT id FROM orders ORDER BY id LIMIT 2) oldest) AND {chunk}";
        String move = "INSERT INTO moved SELECT * FROM orders" + oldest + "; DELETE FROM orders" + oldest;
        try {
            RefusedException refusal =
                    catchThrowableOfType(RefusedException.class, () -> Script.validate(scriptTask(move), sessions));
            assertThat(refusal).hasMessageContaining("GRANT SELECT").hasMessageNotContaining("body of a loop");
            assertThat(refusal.advice()).isEmpty();
        } finally {
            server.execute("DROP USER moving_job", "DROP TABLE pasted.moved");
        }
    }

    @Test
    void fullTableScanInEachChunkIsAvoidedOrWarnedAbout() throws SQLException {
        createEvents("ANALYZE TABLE");
        String grouped = "UPDATE orders o JOIN (SELECT %1$s, COUNT(*) n FROM events GROUP BY %1$s) c ON c.%1$s = o.id"
                + " SET total = n WHERE true";
        assertThat(warnings(scriptTask(grouped.formatted("indexed")))).isEmpty();
        assertThat(warnings(scriptTask(grouped.formatted("unindexed"))))
                .singleElement()
                .asString()
                .contains("each chunk reads many rows", "ALTER TABLE `events` ADD INDEX (`unindexed`)");
        assertThat(warnings(scriptTask(
                        "DELETE FROM events WHERE indexed IN (SELECT id FROM orders WHERE total < 50 AND {chunk})",
                        "DELETE FROM orders WHERE total < 50 AND {chunk}")))
                .isEmpty();
    }
}
