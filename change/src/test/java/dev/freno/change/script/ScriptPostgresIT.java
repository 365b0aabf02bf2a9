package dev.freno.change.script;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.change.plan.planner.JobPlanner;
import dev.freno.change.session.JobConnectionFactory;
import dev.freno.change.sql.Sql;
import dev.freno.change.table.Dialect;
import dev.freno.change.task.ChangeTask;
import dev.freno.lab.PostgresCluster;
import dev.freno.lab.TestClusterConfig;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs {@link ScriptContract} on PostgreSQL. */
@Tag("slow")
class ScriptPostgresIT extends ScriptContract {
    private PostgresCluster lab;

    @BeforeAll
    void start() {
        lab = PostgresCluster.start(TestClusterConfig.ofReplicas(0));
    }

    @AfterAll
    void stop() {
        lab.close();
    }

    @Override
    Connection connect() throws SQLException {
        return lab.primary().connect();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "DELETE FROM items i USING orders o WHERE o.id = i.order_id AND total < 50 AND i.price > 2",
                "DELETE FROM ONLY orders WHERE total < 50",
                "DELETE FROM orders WHERE id IN (SELECT id FROM orders ORDER BY total, id OFFSET 30)",
                "DELETE FROM items WHERE id = 1 OR price = 3 AND order_id NOT IN (SELECT NULLIF(id, 7) FROM orders)",
                "UPDATE items SET order_id = NULL WHERE id < 9; DELETE FROM items WHERE order_id NOT IN (SELECT id FROM"
                        + " totals) AND id < 5; DELETE FROM items WHERE order_id NOT IN (SELECT id FROM orders);"
                        + " DELETE FROM orders WHERE id NOT IN (SELECT order_id FROM items)",
                "UPDATE orders SET total = total + (SELECT COUNT(*) FROM orders c WHERE c.customer = orders.id)"
                        + " WHERE total < 90",
                "UPDATE orders SET total = c.total FROM (SELECT customer, COUNT(*) AS total FROM orders GROUP BY customer) c"
                        + " WHERE c.customer = orders.id",
                "WITH old AS (SELECT id FROM orders WHERE total < (SELECT MAX(price) * 6 FROM items)), gone AS (DELETE FROM"
                        + " orders USING old WHERE orders.id = old.id RETURNING orders.id, total)"
                        + " INSERT INTO totals SELECT * FROM gone WHERE total > 9 ON CONFLICT DO NOTHING",
                "WITH gone AS (DELETE FROM orders WHERE id IN (SELECT id FROM orders WHERE total < 50) RETURNING *)"
                        + " INSERT INTO old_orders SELECT * FROM gone",
                "UPDATE items SET price = price + o.total FROM orders o WHERE o.id = order_id",
                "WITH s AS (SELECT order_id AS o, SUM(price) FROM items GROUP BY 1), big AS (SELECT * FROM s WHERE sum > 5)"
                        + " UPDATE orders SET total = sum FROM big WHERE o = id",
                "WITH s AS MATERIALIZED (SELECT order_id, SUM(price) FROM items GROUP BY order_id)"
                        + " UPDATE orders SET total = sum FROM s WHERE s.order_id = orders.id",
                "WITH r AS (SELECT id, ROW_NUMBER() OVER (PARTITION BY customer ORDER BY id) n FROM orders)"
                        + " UPDATE orders SET total = r.n FROM r WHERE r.id = orders.id",
                "WITH r AS (SELECT id, ROW_NUMBER() OVER (PARTITION BY customer ORDER BY id) n FROM orders)"
                        + " DELETE FROM orders USING r WHERE r.id = orders.id AND n > 2",
                "WITH RECURSIVE r (n) AS (SELECT 1 UNION SELECT n + 3 FROM r WHERE n < 250)"
                        + " DELETE FROM items WHERE id IN (SELECT n FROM r)",
                "WITH gone AS (DELETE FROM orders WHERE total < 50 RETURNING *) INSERT INTO old_orders SELECT * FROM gone",
                "WITH gone AS (DELETE FROM orders WHERE total < 50 RETURNING id) SELECT count(*) FROM gone",
                "WITH keep AS (SELECT id FROM orders WHERE total < 50), orders AS (SELECT * FROM orders WHERE id < 99)"
                        + " DELETE FROM items WHERE order_id NOT IN (SELECT id FROM keep)"
                        + " AND price < (SELECT COUNT(*) FROM orders)",
                "UPDATE orders o SET total = g.n FROM numbers CROSS JOIN LATERAL (SELECT n AS id) m"
                        + " JOIN (SELECT id, SUM(price) n FROM items GROUP BY id) g USING (id) WHERE m.id = 201 - o.id",
                "INSERT INTO totals SELECT customer, 1 FROM orders ON CONFLICT DO NOTHING",
                "SET app.most = '50'; SET TIME ZONE 'Asia/Tokyo'; UPDATE orders SET note = to_timestamp(id)"
                        + " WHERE total < current_setting('app.most')::int; RESET timezone;"
                        + " UPDATE orders SET note = current_setting('app.most') WHERE id < 5",
            })
    void chunkedPostgresStatementHasTheSameResultAsThePlainStatement(String script) throws SQLException {
        assertSameAsPlain(script);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "DELETE FROM orders WHERE ctid IN (SELECT ctid FROM orders WHERE total < 50 LIMIT 9 FOR UPDATE SKIP LOCKED)"
                        + " RETURNING id | body of a loop | DELETE FROM orders WHERE total < 50",
                "WITH b AS (SELECT o.id, o.total FROM orders o WHERE o.total < 50 LIMIT 9) UPDATE orders"
                        + " SET total = b.total + 50 FROM b WHERE b.id = orders.id"
                        + " | body of a loop | UPDATE orders SET total = total + 50 WHERE total < 50",
                "WITH gone AS (DELETE FROM orders WHERE total < (SELECT AVG(total) FROM orders) RETURNING id, total)"
                        + " INSERT INTO totals SELECT * FROM gone | order of the rows | WITH gone AS (DELETE FROM orders"
                        + " WHERE total < 49.5 RETURNING id, total) INSERT INTO totals SELECT * FROM gone",
                "SET statement_timeout = 0; DELETE FROM orders WHERE id > 9 | --chunk-time | DELETE FROM orders WHERE id > 9",
            })
    void refusedPostgresStatementGetsWorkingAdvice(String script, String cause, String meant) throws SQLException {
        assertAdviceWorks(scriptTask(script), cause, meant);
    }

    @ParameterizedTest
    @ValueSource(strings = {"c.total", "total", "(to_json(c) ->> 'total')::int", "length(ROW(c.*)::text)"})
    void updateThatReadsTheUpdatedColumnFromOtherRowsIsRefused(String value) {
        assertNoAdvice(
                "UPDATE orders SET total = (SELECT 1 + %s FROM orders c WHERE c.id = orders.customer) WHERE true"
                        .formatted(value),
                "order of the rows");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "WITH \"Items\" AS (SELECT id FROM numbers, orders) DELETE FROM orders WHERE id IN (SELECT id FROM \"Items\")"
                        + " AND id IN (SELECT order_id FROM items WHERE price = 1) AND id NOT IN (SELECT price FROM Items)",
                "WITH few AS (SELECT n FROM numbers) DELETE FROM orders WHERE id IN (SELECT n FROM few)"
                        + " AND id IN (WITH few AS (SELECT n FROM few WHERE n < 5) SELECT n FROM few)",
                "WITH few AS (SELECT n FROM numbers WHERE n < 50) DELETE FROM orders"
                        + " WHERE id IN (WITH numbers AS (SELECT 7 AS n) SELECT n FROM few)",
                "WITH numbers AS (SELECT 7) DELETE FROM orders WHERE id IN (TABLE numbers)",
                "WITH orders AS (SELECT 7 AS id) DELETE FROM ONLY orders WHERE id IN (SELECT id FROM orders)",
                "WITH luck AS (SELECT n FROM numbers WHERE random() < 2) DELETE FROM orders WHERE id IN (SELECT n FROM luck)",
            })
    void withQueryKeepsTheMeaningOfItsNames(String script) throws SQLException {
        assertSameAsPlain(script);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "id IN (SELECT n FROM luck) AND id NOT IN (SELECT n FROM luck)",
                "id IN (SELECT n FROM same) AND id NOT IN (SELECT n FROM same)",
                "EXISTS (SELECT 1 FROM luck WHERE n = id OFFSET 0)",
            })
    void volatileWithQueryThatWouldBeEvaluatedSeveralTimesIsRefused(String condition) {
        assertNoAdvice(
                "WITH luck AS (SELECT n FROM numbers WHERE random() < 0.5), same AS (SELECT n FROM luck)"
                        + " DELETE FROM orders WHERE " + condition,
                "WITH query luck can return other rows each time");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "WITH gone AS (DELETE FROM orders WHERE total < 50 RETURNING customer, id) INSERT INTO totals AS t"
                        + " SELECT customer, sum(id) FROM gone GROUP BY customer %s",
                "WITH gone AS (DELETE FROM orders WHERE total < 50 RETURNING *), sums AS (SELECT customer, count(*) FROM gone"
                        + " GROUP BY 1) INSERT INTO totals AS t (total, id) SELECT count, customer FROM sums %s",
                "WITH gone AS (DELETE FROM orders o USING items i WHERE i.id = o.id AND price > 2 RETURNING o.*)"
                        + " INSERT INTO totals AS t SELECT customer, count(*) FILTER (WHERE total > 9) FROM gone GROUP BY 1 ORDER BY 1 %s",
                "WITH gone AS (DELETE FROM orders WHERE total < 50 RETURNING *), sums AS (INSERT INTO totals AS t"
                        + " SELECT customer, coalesce(sum(total), 0)::int FROM gone GROUP BY 1 %s) INSERT INTO old_orders SELECT * FROM gone",
                "WITH sums AS (INSERT INTO totals AS t SELECT customer, CAST(count(*) AS int) FROM orders WHERE total < 50"
                        + " GROUP BY 1 %s) DELETE FROM orders WHERE total < 50",
                "WITH gone AS (DELETE FROM orders WHERE total < 50) INSERT INTO totals AS t"
                        + " SELECT customer, count(*) FROM orders WHERE total < 50 GROUP BY 1 %s",
            })
    void oneStatementSumsUpAndDeletes(String statement) throws SQLException {
        executeSql("INSERT INTO totals VALUES (3, 1000), (4, NULL)");

        assertSameAsPlain(statement.formatted(
                "ON CONFLICT ON CONSTRAINT totals_pkey DO UPDATE SET total = coalesce(t.total, 0) + excluded.total"));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "SELECT customer, sum(total) FROM gone GROUP BY 1 | can be NULL",
                "SELECT customer, sum(id) FILTER (WHERE id > 9) FROM gone GROUP BY 1 | can be NULL",
                "SELECT customer, sum(id * 0.3)::int FROM gone GROUP BY 1 | rounded",
                "SELECT * FROM (SELECT customer, count(*) n FROM gone GROUP BY 1) s WHERE n > 2 | whole table",
                "SELECT customer, n * n FROM (SELECT customer, count(*) n FROM gone GROUP BY 1) s | whole table",
            })
    void sumsOfDeletedRowsThatWouldNotAddUpAreRefused(String select, String cause) {
        assertNoAdvice(
                "WITH gone AS (DELETE FROM orders WHERE id > 5 RETURNING *) INSERT INTO totals " + select
                        + " ON CONFLICT (id) DO UPDATE SET total = totals.total + excluded.total",
                cause);
    }

    @Test
    void summingUpMayAlsoSetTheTimeOfTheLastChange() throws SQLException {
        executeSql(
                "CREATE TABLE counts (id INT PRIMARY KEY, n INT, seen TIMESTAMPTZ, changed TIMESTAMPTZ DEFAULT now())");

        run(scriptTask("WITH gone AS (DELETE FROM orders WHERE true RETURNING customer) INSERT INTO counts"
                + " SELECT customer, count(*), now() FROM gone GROUP BY 1 ON CONFLICT (id)"
                + " DO UPDATE SET n = counts.n + excluded.n, seen = excluded.seen, changed = now()"));

        assertThat(countRows("counts WHERE n = 5")).isEqualTo(40);
    }

    @Test
    void deleteThatReturnsTombstonesMayCascadeUnlessTheyHoldTheWholeRow() throws Throwable {
        String delete =
                "WITH gone AS (DELETE FROM orders WHERE total < %d RETURNING %s) INSERT INTO old_orders (id, note) %s";
        withCascade(() -> {
            assertSameAsPlain(delete.formatted(10, "*", "SELECT id, current_date FROM gone"));
            assertSameAsPlain(delete.formatted(20, "id, 'order'", "SELECT * FROM gone"));
            for (String row : List.of("to_jsonb(gone)", "to_jsonb(gone.*)")) {
                assertThat(refusalOf(scriptTask(delete.formatted(30, "*", "SELECT id, " + row + " FROM gone"))))
                        .hasMessageContaining("without a copy");
            }
        });
    }

    @Test
    void copyOfALargeObjectIsAMoveHoweverFewColumnsItHas() throws SQLException {
        executeSql(
                "CREATE TABLE scans (id INT PRIMARY KEY, image OID, a INT, b INT, c INT)",
                "CREATE TABLE old_scans (id INT, image OID)",
                "CREATE TABLE scan_notes (scan INT REFERENCES scans ON DELETE CASCADE)",
                "INSERT INTO scans VALUES (1); INSERT INTO scan_notes VALUES (1)");

        assertThat(refusalOf(scriptTask(
                        "INSERT INTO old_scans SELECT id, image FROM scans WHERE true; DELETE FROM scans WHERE true")))
                .hasMessageContaining("without a copy");
    }

    @Test
    void variableOfPsqlIsNamedAsTheCause() {
        assertNoAdvice("\\set least 7\nDELETE FROM orders WHERE total < :least;", "variables of psql");
    }

    @Test
    void statementWithSeveralChangesGetsStepsInWhichEachPartSeesTheOriginalRows() throws SQLException {
        String independent = """
                WITH ranked AS (SELECT id, row_number() OVER (PARTITION BY customer ORDER BY total, id) AS n FROM orders),
                noted AS (UPDATE orders o SET total = 999 + n FROM ranked r WHERE r.id = o.id AND n = 1 RETURNING o.id)
                DELETE FROM orders WHERE id IN (SELECT id FROM ranked WHERE n > 5)""";
        String dependent = "WITH gone AS (DELETE FROM orders WHERE id % 2 = 0 RETURNING customer)"
                + " UPDATE orders SET note = 'x' WHERE id % 2 = 1 AND id IN (SELECT customer FROM gone)";

        assertThat(refusalOf(scriptTask(independent)))
                .hasMessageContaining("WITH ranked AS (TABLE freno_query)")
                .hasMessageContaining("Step 2, in a shell");
        assertStepsWork(independent, independent);
        assertStepsWork(dependent, dependent);
    }

    @Test
    void childrenFirstAcceptsNotInAndNeedsNoKeyList() throws SQLException {
        executeSql("CREATE TABLE tasks (id INT PRIMARY KEY, o INT REFERENCES orders ON DELETE CASCADE)");
        try (Connection session = connect()) {
            ChangeTask task = Script.validate(
                            scriptTask("DELETE FROM orders WHERE id NOT IN (SELECT o FROM tasks)"), true, this::connect)
                    .jobs()
                    .get(0)
                    .task();
            assertThat(JobPlanner.plan(session, Dialect.of(session), task).reasonToCollectKeysFirst())
                    .isEmpty();
        } finally {
            executeSql("DROP TABLE tasks");
        }
    }

    @Test
    void searchPathDeterminesWhichTableIsChanged() throws SQLException {
        executeSql("CREATE SCHEMA other", "CREATE TABLE other.orders (LIKE orders INCLUDING ALL)");
        executeSql("INSERT INTO other.orders SELECT * FROM orders");
        run(scriptTask("SET search_path TO other, public; DELETE FROM orders WHERE id > 10"));
        assertThat(countRows("other.orders")).isEqualTo(10);
        assertThat(countRows("orders")).isEqualTo(200);
    }

    /** Behind PgBouncer, other clients use the same server session between two transactions of the job. */
    @Test
    void scriptSettingsAreLocalToEachTransaction() throws SQLException {
        Script script = validateScript(scriptTask("SET work_mem = '7MB'; DELETE FROM orders WHERE true"));
        try (Connection session = connect()) {
            JobConnectionFactory sessions = new ScriptRun(script, null, notice -> {}).beginNextJob(null, () -> session);
            Connection job = sessions.open();
            for (boolean autoCommit : new boolean[] {true, false, false}) {
                job.setAutoCommit(autoCommit);
                assertThat(Sql.queryString(job, "SHOW work_mem")).isEqualTo("7MB");
                if (!autoCommit) {
                    job.commit();
                }
                assertThat(Sql.queryString(session, "SHOW work_mem")).isNotEqualTo("7MB");
            }
        }
    }

    @Test
    void fullTableScanInEachChunkIsAvoidedOrWarnedAbout() throws SQLException {
        createEvents("ANALYZE");
        executeSql("ALTER ROLE CURRENT_USER SET random_page_cost = 1");
        String grouped = "UPDATE orders o SET total = n FROM (SELECT %1$s, COUNT(*) n FROM events GROUP BY %1$s) c"
                + " WHERE c.%1$s = o.id";
        assertThat(warnings(scriptTask(grouped.formatted("indexed")))).isEmpty();
        assertThat(warnings(scriptTask(grouped.formatted("unindexed"))))
                .singleElement()
                .asString()
                .contains("each chunk reads many rows", "CREATE INDEX CONCURRENTLY ON events (unindexed)");
        String unused = "id NOT IN (SELECT indexed FROM events)";
        assertThat(warnings(scriptTask("DELETE FROM orders WHERE " + unused))).isEmpty();
        assertThat(warnings(new ChangeTask.Delete("orders", unused, null))).isEmpty();
    }

    @Test
    void userDefinedAggregateIsRefusedButASetReturningFunctionRuns() throws SQLException {
        executeSql("CREATE AGGREGATE biggest (int) (SFUNC = int4larger, STYPE = int)");

        assertNoAdvice("INSERT INTO totals SELECT 1, biggest(total) FROM orders", "an aggregate");
        assertNoAdvice("INSERT INTO totals SELECT 1, o.count FROM orders o", "an aggregate");
        assertNoAdvice("INSERT INTO totals SELECT generate_series(1, biggest(id)), 1 FROM orders", "an aggregate");
        assertSameAsPlain("INSERT INTO totals SELECT id * 2 + generate_series(0, 1), total FROM orders");
    }

    @Test
    void upsertThatWouldUpdateARowTwiceIsRefused() throws SQLException {
        String upsert =
                "INSERT INTO totals SELECT %s, total FROM orders ON CONFLICT %s DO UPDATE SET total = excluded.total";

        assertNoAdvice(upsert.formatted("customer", "(id)"), "a second time");
        assertNoAdvice(upsert.formatted("customer", "ON CONSTRAINT totals_pkey"), "a second time");
        assertSameAsPlain(upsert.formatted("id + 1", "(id)"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "WITH gone AS (DELETE FROM orders WHERE true RETURNING *) INSERT INTO totals VALUES (1, 1)",
                "WITH noted AS (INSERT INTO totals VALUES (1, 1)) DELETE FROM orders WHERE true",
                "WITH gone AS (DELETE FROM orders WHERE true RETURNING *) INSERT INTO totals SELECT 1, 1 WHERE EXISTS (TABLE gone)",
                "WITH noted AS (UPDATE items SET price = 0 WHERE true) DELETE FROM orders WHERE true"
            })
    void partThatDoesNotDependOnTheChunkIsRefusedAndQuoted(String statement) {
        assertNoAdvice(statement, "Make it a statement of its own: ");
    }

    /** Regression: the quotation ended after 100 characters, without any sign that it was cut off. */
    @Test
    void longPartIsQuotedInFullOrEndsWithAnEllipsis() {
        String statement = "WITH gone AS (DELETE FROM orders WHERE true RETURNING *) ";
        String part = "INSERT INTO totals VALUES (1, 1" + " + 1".repeat(30) + ")";
        assertNoAdvice(statement + part, "of its own: " + part + ":");
        assertNoAdvice(statement + part + ", (2, 2)".repeat(90), " …:");
    }

    /** Regression: the join was refused without a way out, although the same job ran with a subquery. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "amount = o.total FROM orders o WHERE o.id = l.order_id AND l.amount IS NULL",
                "amount = NULLIF(total, 7) FROM orders WHERE id = order_id AND amount IS NULL AND customer < 30",
                "amount = total FROM orders o JOIN items i ON i.order_id = o.id WHERE o.id = l.order_id AND amount IS NULL",
                "amount = total, buyer = customer, done = true FROM orders o WHERE o.id = order_id AND NOT done"
            })
    void tableWithoutAKeyIsFilledFromAJoin(String rest) throws SQLException {
        executeSql(
                "DROP TABLE IF EXISTS unkeyed, expected",
                "CREATE TABLE unkeyed AS SELECT n % 250 AS order_id, NULLIF(n % 5 / 4, 0) AS amount, 0 AS buyer, false AS done FROM numbers",
                "CREATE TABLE expected AS TABLE unkeyed",
                "UPDATE expected l SET " + rest);

        run(scriptTask("UPDATE unkeyed l SET " + rest));

        assertThat(countRows("(TABLE expected EXCEPT ALL TABLE unkeyed) different"))
                .isZero();
        assertNoAdvice(
                "UPDATE unkeyed SET amount = amount + total FROM orders WHERE id = order_id",
                "if its rows stop matching");
        assertNoAdvice(
                "UPDATE unkeyed SET amount = total * random(), done = true FROM orders WHERE id = 1 AND NOT done",
                "Add a primary key");
    }

    @Test
    void vacuumFindsItsTableThroughTheScriptsSearchPath() throws SQLException {
        executeSql("CREATE SCHEMA elsewhere", "CREATE TABLE elsewhere.few AS SELECT 1 AS id");
        try {
            run(scriptTask("DELETE FROM orders WHERE id = 1; SET search_path = elsewhere; VACUUM ANALYZE few"));

            assertThat(countRows("pg_stats WHERE schemaname = 'elsewhere'")).isOne();
        } finally {
            executeSql("DROP SCHEMA elsewhere CASCADE");
        }
    }

    /** Regression: the constant row was inserted once for each chunk. */
    @Test
    void insertWithAConstantUnionBranchIsRefused() {
        assertNoAdvice(
                "INSERT INTO totals SELECT id, total FROM orders UNION ALL SELECT 0, 0", "repeated in each chunk");
    }

    /** Regression: later chunks computed their average from totals that earlier chunks had changed. */
    @Test
    void updateWhoseFunctionReadsTheUpdatedColumnIsRefused() throws SQLException {
        executeSql("CREATE FUNCTION usual(c INT) RETURNS INT STABLE LANGUAGE sql"
                + " AS 'SELECT AVG(total) FROM orders WHERE customer = c'");
        assertNoAdvice("UPDATE orders SET total = usual(customer) WHERE true", "order of the rows");
        assertSameAsPlain("UPDATE orders SET note = usual(customer) WHERE true");
    }

    /** Regression: rows inserted by earlier chunks made the condition false for rows of later chunks. */
    @Test
    void insertThatReadsRowsInsertedByOtherChunksIsRefused() throws SQLException {
        String insert = "INSERT INTO totals (total, id) SELECT o.id + 1, o.id FROM orders o WHERE ";
        assertNoAdvice(insert + "NOT EXISTS (SELECT 1 FROM totals t WHERE t.total = o.id)", "into which it inserts");
        assertNoAdvice(insert + "o.id NOT IN (SELECT total FROM totals)", "into which it inserts");
        assertSameAsPlain(insert + "NOT EXISTS (SELECT 1 FROM totals t WHERE t.id = o.id)");
    }
}
