package dev.freno.change.cost;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.change.plan.ChangePlan;
import dev.freno.change.plan.planner.JobPlanner;
import dev.freno.change.sql.Sql;
import dev.freno.change.table.ChunkRows;
import dev.freno.change.table.Dialect;
import dev.freno.change.table.RowKey;
import dev.freno.change.task.ChangeTask;
import dev.freno.lab.Eventually;
import dev.freno.lab.PostgresCluster;
import dev.freno.lab.TestClusterConfig;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs {@link CostContract} on PostgreSQL. */
@Tag("slow")
class CostPostgresIT extends CostContract {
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
        Connection connection = lab.primary().connect();
        connection.setClientInfo("ApplicationName", "cost");
        return connection;
    }

    /** A session reports its counters when it ends, so this method first waits for the end of the test's sessions. */
    @Override
    long countRowsRead() throws SQLException {
        try (Connection connection = lab.primary().connect()) {
            Eventually.eventually(
                    "the end of all sessions",
                    () -> Sql.queryString(
                                    connection, "SELECT pid FROM pg_stat_activity WHERE application_name = 'cost'")
                            .isEmpty());
            return Long.parseLong(Sql.queryString(
                    connection,
                    "SELECT (SELECT SUM(seq_tup_read) FROM pg_stat_user_tables)"
                            + " + (SELECT SUM(idx_tup_read) FROM pg_stat_user_indexes)"));
        }
    }

    @Override
    String analyzeCommand() {
        return "ANALYZE";
    }

    @Override
    void dropAdvisedIndex() throws SQLException {
        executeSql("DROP INDEX links_unindexed_idx");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "DELETE FROM visits v USING (SELECT url, max(id) AS id FROM visits GROUP BY url HAVING count(*) > 1) g"
                        + " WHERE v.url = g.url AND v.id <> g.id",
                "DELETE FROM visits WHERE id NOT IN (SELECT DISTINCT ON (url) id FROM visits ORDER BY url, id DESC)",
                "DELETE FROM visits WHERE ctid NOT IN (SELECT min(ctid) FROM visits GROUP BY url)",
                "WITH r AS (SELECT id, row_number() OVER (PARTITION BY mail ORDER BY id) AS n FROM visits)"
                        + " UPDATE visits SET score = n FROM r WHERE r.id = visits.id",
                "DELETE FROM links USING links l LEFT JOIN replies r ON r.id = l.reply WHERE r.kind = 4 AND links.id = l.id",
                "DELETE FROM visits WHERE (url, id) NOT IN (SELECT url, max(id) FROM visits GROUP BY url)",
                "DELETE FROM visits WHERE id IN (SELECT id FROM visits EXCEPT SELECT min(id) FROM visits GROUP BY url)",
                "DELETE FROM replies WHERE id NOT IN (SELECT reply FROM links WHERE reply IS NOT NULL AND id % 2 = 0"
                        + " UNION SELECT id FROM visits WHERE team < 9)",
                "DELETE FROM replies WHERE id NOT IN (SELECT DISTINCT reply FROM links WHERE id % 2 = 1)",
                "DELETE FROM replies WHERE id NOT IN (SELECT reply FROM links WHERE id % 2 = 1"
                        + " UNION SELECT id FROM visits WHERE team < 9)",
                "UPDATE links l SET kind = r.kind FROM replies r WHERE r.id = l.reply",
            })
    void joinReadsAboutAsMuchAsThePlainStatement(String sql) throws SQLException {
        assertCheapWithoutWarning(sql);
    }

    @Test
    void groupsOfAnExpressionAreFoundThroughItsIndex() throws SQLException {
        executeSql("CREATE INDEX visits_lower ON visits (lower(mail))", "ANALYZE visits");
        assertCheapWithoutWarning(
                "DELETE FROM visits WHERE id NOT IN (SELECT min(id) FROM visits GROUP BY lower(mail))");
    }

    @Test
    void indexIsAdvisedOnTheColumnThatPointsToTheChangedTable() throws SQLException {
        assertAdvisedIndexHelps(
                "UPDATE replies r SET kind = 9 FROM links l JOIN visits v ON v.id = l.id WHERE l.unindexed = r.id"
                        + " AND v.score = 0",
                "links",
                "unindexed");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "DELETE FROM links WHERE ctid = ANY(ARRAY(SELECT ctid FROM links WHERE reply < 9 LIMIT 9))"
                        + " | DELETE FROM links WHERE reply < 9",
                "WITH b AS MATERIALIZED (SELECT ctid FROM links WHERE kind = 0 AND reply < 9 LIMIT 9) UPDATE links SET kind = 1"
                        + " WHERE kind = 0 AND ctid IN (SELECT ctid FROM b) | UPDATE links SET kind = 1 WHERE kind = 0 AND reply < 9",
                "WITH b AS (SELECT id FROM links WHERE reply < 9 ORDER BY id LIMIT 9 FOR UPDATE SKIP LOCKED)"
                        + " DELETE FROM links l USING b WHERE l.id = b.id | DELETE FROM links WHERE reply < 9",
                "DELETE FROM links WHERE (tableoid, ctid) IN (SELECT tableoid, ctid FROM links WHERE reply < 9 FETCH FIRST 9 ROWS ONLY)"
                        + " | DELETE FROM links WHERE reply < 9",
                "DELETE FROM links WHERE id = ANY (SELECT id FROM links LIMIT 9) AND kind = 0 | DELETE FROM links WHERE kind = 0",
                "DELETE FROM links WHERE id IN (SELECT l.id FROM links l WHERE NOT EXISTS (SELECT FROM replies WHERE id = l.reply)"
                        + " LIMIT 9) | DELETE FROM links WHERE NOT EXISTS (SELECT FROM replies WHERE id = links.reply)",
            })
    void suggestionForALoopOfPostgresqlHasNoScaffolding(String loop, String simple) {
        assertSuggestion(loop, simple);
    }

    /** Regression: a chunk of a few thousand keys scanned the whole table. */
    @Test
    void chunkWithALongListOfKeysUsesTheIndex() throws SQLException {
        try (Connection connection = connect()) {
            Dialect dialect = Dialect.of(connection);
            ChangePlan plan = JobPlanner.plan(connection, dialect, new ChangeTask.Delete("replies", "kind > 3", null));
            ChunkRows keys = new ChunkRows.ByKeys(IntStream.range(0, 2_000)
                    .mapToObj(id -> RowKey.decode(Integer.toString(5 * id)))
                    .toList());
            connection.setAutoCommit(false);

            new ChunkSql(connection, dialect, plan).prepareTransaction(connection, keys);

            Sql.Condition chunk = plan.key().chunkCondition(keys);
            assertThat(Sql.queryColumn(
                            connection,
                            "EXPLAIN DELETE FROM replies WHERE " + chunk.sql(),
                            chunk.values().toArray()))
                    .noneMatch(step -> step.contains("Seq Scan"));
        }
    }
}
