package dev.freno.change.plan.check;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.freno.lab.PostgresCluster;
import dev.freno.lab.TestClusterConfig;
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

/** Runs {@link StatementsContract} on PostgreSQL. */
class StatementsPostgresIT extends StatementsContract {
    private PostgresCluster lab;

    @Override
    @BeforeAll
    void createTables(TestInfo test) throws SQLException {
        super.createTables(test);
        execute("ALTER TABLE orders ADD data JSONB");
        execute("ALTER TABLE old_orders ADD data JSONB");
        execute("ALTER TABLE archive ADD data JSONB");
        execute(
                "CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN UPDATE totals SET total = total + 1; RETURN NULL; END'");
        execute("CREATE TRIGGER note AFTER UPDATE ON noted FOR EACH ROW EXECUTE FUNCTION note()");
    }

    @Override
    Connection connect(TestInfo test) throws SQLException {
        lab = PostgresCluster.start(TestClusterConfig.ofReplicas(0));
        Connection connection = lab.primary().connect();
        try (Statement statement = connection.createStatement()) {
            statement.execute("CREATE SCHEMA walked");
        }
        connection.setSchema("walked");
        return connection;
    }

    @Override
    @AfterAll
    void disconnect() throws Exception {
        super.disconnect();
        lab.close();
    }

    @Override
    List<String> volatileConditions() {
        return List.of("random() < 0.1", "created < clock_timestamp()");
    }

    @Test
    void joinedUpdateOfAnotherTableNeverChangesARowTwice() {
        assertChangesEachRowOnce(
                "UPDATE users u SET points = u.points + 10 FROM orders o WHERE o.customer = u.id AND o.{chunk}");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "DELETE FROM ONLY orders o USING users u WHERE u.id = o.customer AND o.{chunk}",
                "DELETE FROM orders WHERE state = $$don't OR$$ AND state IS DISTINCT FROM 'x' AND {chunk}",
                "DELETE FROM orders WHERE data ? 'a' AND {chunk}",
                "DELETE FROM orders WHERE data ?? 'a' AND {chunk} RETURNING id",
                "UPDATE orders o SET total = o.total + u.total FROM users u WHERE u.id = o.customer AND o.{chunk}",
                "UPDATE orders SET total = s.total FROM (SELECT order_id, SUM(price) AS total FROM items GROUP BY order_id) s"
                        + " WHERE s.order_id = orders.id AND {chunk}",
                "UPDATE orders SET (total, state) = (SELECT points, name FROM users WHERE id = customer) WHERE {chunk}",
                "MERGE INTO orders o USING users u ON u.id = o.customer AND o.{chunk} WHEN MATCHED THEN UPDATE SET total = o.total + u.total",
                "WITH gone AS (DELETE FROM orders WHERE id % 2 = 0 AND {chunk} RETURNING *) INSERT INTO archive SELECT * FROM gone WHERE paid OR lost",
                "WITH idle AS MATERIALIZED (SELECT id FROM users WHERE points = 0) DELETE FROM orders WHERE customer IN (SELECT id FROM idle) AND {chunk}",
                "INSERT INTO archive SELECT * FROM orders WHERE {chunk}; DELETE FROM orders WHERE {chunk}",
                "SET LOCAL synchronous_commit = off; DELETE FROM orders WHERE {chunk}",
                "INSERT INTO archive SELECT * FROM orders WHERE {chunk} ON CONFLICT (id) DO UPDATE SET total = excluded.total",
                "INSERT INTO totals SELECT customer, COALESCE(SUM(total), 0) FROM orders WHERE {chunk} GROUP BY customer"
                        + " ON CONFLICT (customer) DO UPDATE SET total = totals.total + excluded.total",
            })
    void postgresSyntaxConfinedToItsChunkIsAccepted(String statement) {
        assertAccepted("orders", statement);
    }

    /**
     * Regression: freno parsed these statements differently than the server, and missed an OR or a change to the whole
     * table.
     */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "UPDATE orders SET total = total + 1 WHERE state = $$don't$$ OR state = 'rare' OR state = $$can't$$ AND {chunk}",
                "DELETE FROM orders WHERE state = E'x\\'y' OR state = 'z' AND {chunk}",
                "DELETE FROM orders WHERE paid OR state IS DISTINCT FROM 'done' AND {chunk}",
                "MERGE INTO totals t USING orders o ON t.customer = o.id AND o.{chunk} WHEN NOT MATCHED THEN INSERT VALUES (o.id, 1)",
                "WITH few AS (SELECT id FROM orders WHERE {chunk}) DELETE FROM orders WHERE created < '2021-01-01'",
                "WITH gone AS (DELETE FROM orders WHERE paid OR lost AND {chunk} RETURNING *) INSERT INTO archive SELECT * FROM gone",
                "WITH gone AS (DELETE FROM orders RETURNING *) INSERT INTO archive SELECT * FROM gone WHERE {chunk}",
            })
    void postgresSyntaxThatChangesRowsOutsideItsChunkIsRefused(String statement) {
        assertRefused("rows outside of the chunk", "orders", statement);
    }

    @Test
    void postgresSyntaxWhoseResultDependsOnOtherChunksIsRefused() {
        for (String statement : List.of(
                "INSERT INTO archive SELECT * FROM old_orders EXCEPT SELECT * FROM orders WHERE {chunk}",
                "INSERT INTO archive SELECT DISTINCT ON (customer) * FROM orders WHERE {chunk}",
                "INSERT INTO totals SELECT customer, AVG(total) FROM orders WHERE {chunk} GROUP BY customer"
                        + " ON CONFLICT (customer) DO UPDATE SET total = totals.total + excluded.total",
                "WITH gone AS (DELETE FROM orders WHERE {chunk} RETURNING *), sums AS (SELECT customer, SUM(total) FROM gone GROUP BY customer)"
                        + " INSERT INTO totals SELECT * FROM sums")) {
            assertThatIllegalArgumentException().isThrownBy(() -> planOf("orders", statement));
        }
        assertRefused(
                "SKIP would leave out",
                "orders",
                "DELETE FROM orders WHERE id IN (SELECT id FROM orders WHERE {chunk} FOR UPDATE SKIP LOCKED)");
        assertRefused(
                "FETCH would leave out",
                "orders",
                "DELETE FROM orders WHERE id IN (SELECT id FROM orders WHERE {chunk} FETCH FIRST 10 ROWS ONLY)");
    }

    /** Regression: the cascade of an earlier chunk deleted rows of later chunks before they were copied. */
    @Test
    void deleteReturningIntoAnArchiveIsRefusedIfItCascades() {
        assertRefused(
                "would not be copied",
                "replies",
                "WITH gone AS (DELETE FROM replies WHERE {chunk} RETURNING *) INSERT INTO totals SELECT * FROM gone");
    }

    @Test
    void targetTableIsFoundInPostgresSyntax() throws SQLException {
        execute("CREATE SCHEMA \"My Shop\"");
        execute("CREATE TABLE \"My Shop\".\"Order (old)\" (id INT PRIMARY KEY)");
        execute("CREATE TABLE ignore (id INT PRIMARY KEY)");
        assertThat(changedTable("UPDATE ONLY orders SET total = 1 WHERE {chunk}"))
                .isEqualTo("orders");
        assertThat(changedTable("DELETE FROM ONLY Orders WHERE {chunk}")).isEqualTo("Orders");
        assertThat(changedTable("UPDATE ignore i SET id = 1 WHERE {chunk}")).isEqualTo("ignore");
        assertThat(changedTable("DELETE FROM \"My Shop\".\"Order (old)\" o WHERE o.{chunk}"))
                .isEqualTo("\"My Shop\".\"Order (old)\"");
        assertThat(
                        changedTable(
                                "WITH gone AS (DELETE FROM orders WHERE {chunk} RETURNING *) INSERT INTO archive SELECT * FROM gone"))
                .isEqualTo("orders");
        execute("DROP SCHEMA \"My Shop\" CASCADE");
    }

    @Test
    void partitionsAreTreatedAsPartOfTheirParentTable() throws SQLException {
        execute("CREATE TABLE visits_of_all (day DATE, id INT, n INT, PRIMARY KEY (day, id)) PARTITION BY RANGE (day)");
        execute("CREATE TABLE visits_2024 PARTITION OF visits_of_all FOR VALUES FROM ('2024-01-01') TO ('2025-01-01')");
        execute("CREATE TABLE other_visits PARTITION OF visits_of_all DEFAULT");

        assertAccepted("visits_of_all", "UPDATE visits_of_all v SET n = n + 1 WHERE v.{chunk}");
        assertAccepted("visits_2024", "UPDATE visits_2024 SET n = n + 1 WHERE {chunk}");
        assertRefused("the job splits visits_2024", "visits_2024", "UPDATE visits_of_all SET n = n + 1 WHERE {chunk}");
        assertRefused(
                "the job splits visits_of_all by day",
                "visits_of_all",
                "UPDATE visits_of_all SET (n, day) = (1, day + 1) WHERE {chunk}");
        assertRefused(
                "this reads visits_of_all",
                "visits_2024",
                "UPDATE visits_2024 v SET n = o.n FROM visits_of_all o WHERE o.id = v.id + 1 AND v.{chunk}");
    }

    @Test
    void selfJoinDeleteUsesAKeyListAndOrderDependentUpdateIsRefused() throws SQLException {
        assertSelfJoinDeleteUsesKeyList(
                "DELETE FROM logged a USING logged b WHERE b.n = a.n AND b.id > a.id AND a.{chunk}");
        assertRefused(
                "depend on the order of the rows",
                "orders",
                "UPDATE orders a SET total = b.total FROM orders b WHERE b.id = a.customer AND a.{chunk}");
    }

    /** A function can read any table, and a trigger that only sets a column of its row changes nothing else. */
    @Test
    void bodiesOfFunctionsAndTriggersDetermineTheNeedForAKeyList() throws SQLException {
        execute(
                "CREATE FUNCTION is_rare(n INT) RETURNS BOOLEAN STABLE LANGUAGE plpgsql AS 'BEGIN RETURN (SELECT COUNT(*) FROM logged) < n; END'");
        execute(
                "CREATE FUNCTION touch() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.total := coalesce(NEW.total, 0) + 1; RETURN NEW; END'");
        execute("CREATE TRIGGER touch BEFORE UPDATE ON totals FOR EACH ROW EXECUTE FUNCTION touch()");
        assertThat(keyListReason("logged", "is_rare(n)")).contains("reads other rows of logged");
        assertThat(keyListReason("orders", "is_rare(total)")).isEmpty();
        assertThat(planOf(null, "UPDATE totals SET total = 1 WHERE total = 2 AND {chunk}")
                        .reasonToCollectKeysFirst())
                .isEmpty();
        execute(
                "CREATE FUNCTION spread() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN UPDATE totals SET total = 2; RETURN NULL; END'");
        execute(
                "CREATE TRIGGER spread AFTER UPDATE ON totals FOR EACH ROW WHEN (pg_trigger_depth() = 0) EXECUTE FUNCTION spread()");
        execute("ALTER TABLE totals ADD seen INT; DROP TRIGGER touch ON totals");
        assertThat(planOf(null, "UPDATE totals SET seen = 1 WHERE total = 2 AND {chunk}")
                        .reasonToCollectKeysFirst())
                .contains("the trigger spread");
        assertThatThrownBy(() -> planOf(null, "UPDATE totals SET total = 1 WHERE total = 2 AND {chunk}"))
                .hasMessageContaining("the trigger spread can change rows");
        execute("DROP TRIGGER spread ON totals; ALTER TABLE totals DROP seen");
    }
}
