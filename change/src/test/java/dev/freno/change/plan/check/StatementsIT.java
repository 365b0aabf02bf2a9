package dev.freno.change.plan.check;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.freno.change.task.ChangeTask;
import dev.freno.lab.StandaloneServer;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs {@link StatementsContract} on MariaDB. */
class StatementsIT extends StatementsContract {
    private StandaloneServer standalone;

    @Override
    @BeforeAll
    void createTables(TestInfo test) throws SQLException {
        super.createTables(test);
        execute("CREATE TRIGGER note AFTER UPDATE ON noted FOR EACH ROW UPDATE totals SET total = total + 1");
    }

    @Override
    Connection connect(TestInfo test) throws SQLException {
        standalone = StandaloneServer.start(test.getTags());
        Connection connection = standalone.server().connect();
        try (Statement statement = connection.createStatement()) {
            statement.execute("CREATE DATABASE walked");
        }
        connection.setCatalog("walked");
        return connection;
    }

    @Override
    @AfterAll
    void disconnect() throws Exception {
        super.disconnect();
        standalone.close();
    }

    @Override
    List<String> volatileConditions() {
        return List.of("RAND() < 0.1", "created < SYSDATE()");
    }

    @Test
    void joinedUpdateOfAnotherTableNeverChangesARowTwice() {
        assertChangesEachRowOnce(
                "UPDATE users u JOIN orders o ON o.customer = u.id SET u.points = u.points + 10 WHERE o.{chunk}");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "DELETE o FROM orders o JOIN users u ON u.id = o.customer WHERE u.points = 0 AND o.{chunk}",
                "DELETE o.* FROM orders o JOIN users u USING (id) WHERE o.{chunk}",
                "DELETE QUICK FROM o USING orders o JOIN users u ON u.id = o.customer WHERE u.points = 0 AND o.{chunk}",
                "DELETE IGNORE FROM orders WHERE state = \"it's\" AND {chunk} # it's all",
                "DELETE FROM orders WHERE state <> 'don\\'t sell or ship' AND state <> 'O\\'Brien' AND {chunk}",
                "UPDATE LOW_PRIORITY IGNORE users u, orders o SET o.state = 'old', o.total = o.total + 1 WHERE o.customer = u.id AND o.{chunk}",
                "UPDATE users u JOIN orders o ON o.customer = u.id SET o.state = CONVERT('old' USING utf8mb4), o.total = o.total + 1 WHERE o.{chunk}",
                "UPDATE orders o LEFT JOIN users u ON u.id = o.customer SET o.lost = 1 WHERE u.id IS NULL AND o.{chunk}",
                "REPLACE INTO archive SELECT * FROM orders WHERE {chunk}",
                "INSERT IGNORE INTO archive (SELECT * FROM orders WHERE {chunk})",
                "INSERT INTO archive SELECT o.* FROM orders o JOIN users u ON u.id = o.customer WHERE o.{chunk} ON DUPLICATE KEY UPDATE total = o.total",
                "INSERT INTO totals SELECT customer, COALESCE(SUM(total), 0) FROM orders WHERE {chunk} GROUP BY customer"
                        + " ON DUPLICATE KEY UPDATE total = totals.total + VALUES(total)",
            })
    void mySqlSyntaxConfinedToItsChunkIsAccepted(String statement) {
        assertAccepted("orders", statement);
    }

    /**
     * Regression: freno parsed these statements differently than the server, and missed an OR or a change to the whole
     * table.
     */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "UPDATE orders SET total = 1 WHERE total = 1 # it's the old group\n OR total = 2 # that's empty\n AND {chunk}",
                "DELETE FROM orders WHERE state = 'don\\'t' OR state = 'O\\'Brien' AND {chunk}",
                "UPDATE orders SET total = total + 1 WHERE paid XOR {chunk}",
                "DELETE FROM orders WHERE paid || lost AND {chunk}",
                "DELETE o FROM orders o LEFT JOIN users c ON c.id = o.customer AND o.{chunk} WHERE c.id IS NULL",
                "UPDATE orders o LEFT JOIN users c ON c.id = o.customer AND o.{chunk} SET o.lost = 1 WHERE c.id IS NULL",
                "INSERT INTO archive SELECT * FROM orders WHERE paid OR lost AND {chunk} ON DUPLICATE KEY UPDATE total = 1",
            })
    void mySqlSyntaxThatChangesRowsOutsideItsChunkIsRefused(String statement) {
        assertRefused("rows outside of the chunk", "orders", statement);
    }

    @Test
    void nonAdditiveAggregatesAndDeleteWithLimitAreRefused() {
        for (String sum : List.of("SELECT customer, AVG(total)", "SELECT customer, COUNT(DISTINCT total)")) {
            assertThatIllegalArgumentException()
                    .isThrownBy(
                            () -> planOf(
                                    "orders",
                                    "INSERT INTO totals " + sum
                                            + " FROM orders WHERE {chunk} GROUP BY customer ON DUPLICATE KEY UPDATE total = totals.total + VALUES(total)"));
        }
        assertThatIllegalArgumentException()
                .isThrownBy(() -> planOf(
                        "orders",
                        "REPLACE INTO totals SELECT customer, SUM(total) FROM orders WHERE {chunk} GROUP BY customer"));
        assertThatIllegalArgumentException()
                .isThrownBy(
                        () -> planOf(
                                "orders",
                                "INSERT INTO totals WITH c AS (SELECT * FROM orders WHERE {chunk}), s AS (SELECT customer, SUM(total) FROM c GROUP BY customer) SELECT * FROM s"));
        assertRefused("LIMIT would leave out", "orders", "DELETE FROM orders WHERE paid AND {chunk} LIMIT 1000");
    }

    @Test
    void targetTableIsFoundInMySqlSyntax() throws SQLException {
        execute("CREATE TABLE `order items` (id INT PRIMARY KEY, `the``key` INT)");
        assertThat(changedTable("UPDATE low_priority ignore orders SET total = 1 WHERE {chunk}"))
                .isEqualTo("orders");
        assertThat(changedTable("DELETE QUICK IGNORE FROM orders WHERE {chunk}"))
                .isEqualTo("orders");
        assertThat(changedTable("UPDATE walked.`order items` SET id = 1 WHERE {chunk}"))
                .isEqualTo("walked.`order items`");
        assertThat(changedTable("DELETE o FROM orders o JOIN users u ON u.id = o.customer WHERE o.{chunk}"))
                .isEqualTo("orders");
        assertThat(changedTable("UPDATE users, orders SET orders.total = 1 WHERE orders.{chunk}"))
                .isEqualTo("orders");
        assertThatIllegalArgumentException()
                .isThrownBy(
                        () -> changedTable("UPDATE users u, orders o SET o.total = 1, u.total = 1 WHERE o.{chunk}"));
    }

    @Test
    void compositeKeyIsAcceptedButUpdatingItsColumnsIsRefused() {
        assertAccepted("visits", "UPDATE visits SET n = n + 1 WHERE {chunk}");
        assertRefused(
                "the job splits visits by Day",
                "visits",
                "UPDATE visits v SET v.Day = v.day + INTERVAL 1 DAY WHERE {chunk}");
    }

    @Test
    void selfJoinDeleteUsesAKeyListAndOrderDependentUpdateIsRefused() throws SQLException {
        assertSelfJoinDeleteUsesKeyList(
                "DELETE a FROM logged a JOIN logged b ON b.n = a.n AND b.id > a.id WHERE a.{chunk}");
        assertRefused(
                "depend on the order of the rows",
                "orders",
                "UPDATE orders a JOIN orders b ON b.id = a.customer SET a.total = b.total WHERE a.{chunk}");
    }

    @Test
    void statementsAreParsedAccordingToSqlMode() throws SQLException {
        execute("SET sql_mode = 'ANSI_QUOTES,NO_BACKSLASH_ESCAPES,PIPES_AS_CONCAT'");
        try {
            assertAccepted(
                    "\"orders\"", "DELETE FROM \"orders\" WHERE \"state\" IN ('it''s', 'C:\\') AND \"orders\".{chunk}");
            assertAccepted("orders", "DELETE FROM orders WHERE state || 'x' = 'oldx' AND {chunk}");
            assertRefused(
                    "rows outside of the chunk",
                    "orders",
                    "DELETE FROM orders WHERE state = 'C:\\' OR paid AND {chunk}");
        } finally {
            execute("SET sql_mode = DEFAULT");
        }
    }

    /** The job fixes the session's timestamp for each chunk, so {@code NOW()} is the same in both statements. */
    @Test
    void copyAndDeleteMayBothUseNow() {
        String condition = " FROM orders WHERE created < NOW() AND {chunk}";
        assertAccepted("orders", "INSERT INTO archive SELECT *" + condition, "DELETE" + condition);
    }

    /** Regression: moving rows of a table with a column named {@code order} caused a syntax error. */
    @Test
    void moveQuotesColumnsThatAreReservedWords() throws SQLException {
        execute("CREATE TABLE ranks (id INT PRIMARY KEY, `order` INT)");
        execute("CREATE TABLE old_ranks (id INT PRIMARY KEY, `order` INT)");
        assertThat(planOf(new ChangeTask.Delete("ranks", "id = 1", "old_ranks"))
                        .statements()
                        .get(0))
                .asString()
                .startsWith("INSERT INTO `old_ranks` (`id`, `order`) SELECT `id`, `order` FROM `ranks`");
    }
}
