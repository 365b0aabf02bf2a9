package dev.freno.change.cost;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.freno.change.ChangeJob;
import dev.freno.change.plan.ChangePlan;
import dev.freno.change.plan.planner.JobPlanner;
import dev.freno.change.run.JobOptions;
import dev.freno.change.run.StepResult;
import dev.freno.change.script.Script;
import dev.freno.change.sql.RefusedException;
import dev.freno.change.sql.Sql;
import dev.freno.change.table.ChunkRows;
import dev.freno.change.table.Dialect;
import dev.freno.change.table.RowKey;
import dev.freno.change.task.ChangeTask;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Compares jobs with their plain statements: the rows that remain, and the number of rows that the server reads. A chunk
 * is a small part of the table, so a job that scans a table in each chunk reads many times as much as is allowed.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class CostContract {
    private static final int ROWS = 12_000;
    private static final int CHUNK_ROWS = 200;

    /** The rows of each table. A tenth of the visits have no URL, and another tenth have no site. */
    private static final Map<String, String> CONTENTS = Map.of(
            "visits",
            "SELECT n, CASE WHEN n % 10 > 0 THEN n % 4000 END, CASE WHEN n % 10 <> 1 THEN n % 3 % 2 END, n % 60,"
                    + " CONCAT(CASE WHEN n > 9000 THEN 'A' ELSE 'a' END, n % 9000), 'open', 0 FROM numbers",
            "replies",
            "SELECT n, n % 5 FROM numbers",
            "links",
            "SELECT n, NULLIF(n * 7 % 12000, 0), n * 11 % 12000, 0 FROM numbers");

    private final Map<String, String> initialChecksums = new LinkedHashMap<>();

    abstract Connection connect() throws SQLException;

    /** Returns the number of rows and index entries that all sessions have read so far. */
    abstract long countRowsRead() throws SQLException;

    abstract String analyzeCommand();

    @BeforeEach
    void fillTables() throws SQLException {
        if (initialChecksums.isEmpty()) {
            executeSql(
                    "CREATE TABLE digits (n INT PRIMARY KEY)",
                    IntStream.range(0, 120)
                            .mapToObj(n -> "(" + n + ")")
                            .collect(Collectors.joining(", ", "INSERT INTO digits VALUES ", "")),
                    "CREATE TABLE numbers AS SELECT 1 + a.n + 120 * b.n AS n FROM digits a, digits b WHERE b.n < "
                            + ROWS / 120 + " ORDER BY 1",
                    "CREATE TABLE visits (id INT PRIMARY KEY, url INT, site INT, team INT NOT NULL,"
                            + " mail VARCHAR(20) NOT NULL, state VARCHAR(9), score INT)",
                    "CREATE INDEX visits_url ON visits (url, site)",
                    "CREATE INDEX visits_team ON visits (team)",
                    "CREATE INDEX visits_mail ON visits (mail)",
                    "CREATE TABLE replies (id INT PRIMARY KEY, kind INT NOT NULL)",
                    "CREATE TABLE links (id INT PRIMARY KEY, reply INT, unindexed INT, kind INT)",
                    "CREATE INDEX links_reply ON links (reply)");
        }
        try (Connection connection = connect()) {
            for (String table : CONTENTS.keySet()) {
                if (!checksum(connection, table).equals(initialChecksums.get(table))) {
                    executeSql(
                            "TRUNCATE TABLE " + table,
                            "INSERT INTO " + table + " " + CONTENTS.get(table),
                            analyzeCommand() + " " + table);
                    initialChecksums.put(table, checksum(connection, table));
                }
            }
        }
    }

    void executeSql(String... statements) throws SQLException {
        try (Connection connection = connect();
                Statement statement = connection.createStatement()) {
            for (String sql : statements) {
                statement.execute(sql);
            }
        }
    }

    private static String checksum(Connection connection, String table) throws SQLException {
        String hash = Dialect.of(connection)
                .hashExpression(
                        List.copyOf(Sql.readColumnTypes(connection, table).keySet()));
        return table + Sql.queryRows(connection, "SELECT COUNT(*) AS n, SUM(" + hash + ") AS hash FROM " + table);
    }

    private static List<String> checksums(Connection connection) throws SQLException {
        List<String> checksums = new ArrayList<>();
        for (String table : CONTENTS.keySet()) {
            checksums.add(checksum(connection, table));
        }
        return checksums;
    }

    Script.Job validate(String sql) throws SQLException {
        return Script.validate(new ChangeTask.Statements(null, List.of(sql)), this::connect)
                .jobs()
                .get(0);
    }

    ChangeJob startJob(String sql, @Nullable String name) throws SQLException {
        JobOptions options = new JobOptions(name, null, Duration.ofSeconds(1), CHUNK_ROWS);
        return new ChangeJob(validate(sql).task(), options, this::connect, notice -> {});
    }

    /** Runs a job until it has finished, or has done the given number of chunks in total. */
    static StepResult.ChunkDone runChunks(ChangeJob job, long chunks) throws SQLException {
        while (true) {
            StepResult step = job.runNextStep();
            if (step instanceof StepResult.Failed failed) {
                throw failed.failure().cause();
            }
            if (step instanceof StepResult.ChunkDone done && (done.isLast() || done.chunks() >= chunks)) {
                return done;
            }
        }
    }

    List<String> queryColumn(String sql) throws SQLException {
        try (Connection connection = connect()) {
            return Sql.queryColumn(connection, sql);
        }
    }

    /** Asserts that a job has the result of its plain statement, and returns how many times as many rows it reads. */
    double runAndCompareWithPlain(String sql) throws SQLException {
        List<String> expected;
        long beforePlain = countRowsRead();
        try (Connection connection = connect()) {
            connection.setAutoCommit(false);
            assertThat(Sql.execute(connection, sql))
                    .as("rows that the plain statement changes")
                    .isPositive();
            expected = checksums(connection);
            connection.rollback();
        }
        long beforeChecksums = countRowsRead();
        try (Connection connection = connect()) {
            checksums(connection);
        }
        long plainReads = Math.max(ROWS, (beforeChecksums - beforePlain) - (countRowsRead() - beforeChecksums));
        // InnoDB's statistics can still describe the tables as they were before the rollback.
        executeSql(analyzeCommand() + " visits, replies, links");
        long beforeJob = countRowsRead();
        try (ChangeJob job = startJob(sql, null)) {
            assertThat(runChunks(job, Long.MAX_VALUE).kept()).isZero();
        }
        long jobReads = countRowsRead() - beforeJob;
        try (Connection connection = connect()) {
            assertThat(checksums(connection)).isEqualTo(expected);
        }
        return (double) jobReads / plainReads;
    }

    void assertCheapWithoutWarning(String sql) throws SQLException {
        assertThat(validate(sql).warnings()).isEmpty();
        assertThat(runAndCompareWithPlain(sql))
                .as("rows read, relative to the plain statement")
                .isLessThan(10);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "id NOT IN (SELECT id FROM (SELECT MIN(id) AS id FROM visits GROUP BY url, site) firsts)",
                "url IN (SELECT url FROM (SELECT url FROM visits GROUP BY url HAVING COUNT(*) > 2) thrice)",
                "id IN (SELECT id FROM (SELECT id, ROW_NUMBER() OVER (PARTITION BY url ORDER BY id) AS n FROM visits) r WHERE n > 1)",
                "id IN (SELECT id FROM (SELECT v.*, RANK() OVER (PARTITION BY team ORDER BY id DESC) n FROM visits v) r WHERE n > 150)",
                "id IN (SELECT id FROM (SELECT a.id FROM visits a JOIN (SELECT mail, url, MAX(id) AS newest FROM visits"
                        + " WHERE url < 900 GROUP BY 1, 2) g ON g.url = a.url AND a.id < g.newest) older)",
            })
    void duplicatesAreDeletedWithoutComputingAllGroupsInEachChunk(String condition) throws SQLException {
        assertCheapWithoutWarning("DELETE FROM visits WHERE " + condition);
    }

    @Test
    void duplicateStaysIfItsOriginalIsDeletedLateInTheJob() throws SQLException {
        try (ChangeJob job = startJob(
                "DELETE FROM visits WHERE url > 3000 AND id NOT IN (SELECT id FROM (SELECT MIN(id) AS id FROM visits GROUP BY url) firsts)",
                null)) {
            assertThat(runChunks(job, 5).isLast()).isFalse();
            executeSql("DELETE FROM visits WHERE id = 3998");
            assertThat(runChunks(job, Long.MAX_VALUE).kept()).isOne();
        }
        assertThat(queryColumn("SELECT id FROM visits WHERE url IN (3998, 3999) ORDER BY id"))
                .containsExactly("3999", "7998");
    }

    @Test
    void subqueriesThatAreJoinedByOrAreNotReadInEachChunk() throws SQLException {
        assertCheapWithoutWarning("DELETE FROM links WHERE reply IN (SELECT id FROM replies WHERE kind = 4)"
                + " OR unindexed IN (SELECT id FROM replies WHERE kind = 3)");
    }

    /** In each of these subqueries, a group's result depends on other groups. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "id NOT IN (SELECT id FROM (SELECT MIN(id) AS id FROM visits GROUP BY team ORDER BY 1 LIMIT 30) firsts)",
                "id IN (SELECT id FROM (SELECT id, ROW_NUMBER() OVER (PARTITION BY team ORDER BY id) AS n,"
                        + " RANK() OVER (ORDER BY id) AS overall FROM visits) r WHERE n > 1 AND overall < 200)",
                "id IN (SELECT id FROM (SELECT MIN(id) + 1 AS id FROM visits GROUP BY url) following)",
                "id IN (SELECT url FROM (SELECT MAX(url) AS url FROM visits GROUP BY mail) highest)",
            })
    void subqueryThatCannotBeLimitedKeepsItsResult(String condition) throws SQLException {
        runAndCompareWithPlain("DELETE FROM visits WHERE id < 300 AND " + condition);
    }

    @Test
    void generatedConditionsMatchTheSameRowsOfAChunkInTheirLimitedForm() throws SQLException {
        executeSql(
                "CREATE TABLE mixed (id INT PRIMARY KEY, a INT, b INT, c INT NOT NULL, word VARCHAR(9))",
                "CREATE INDEX mixed_a ON mixed (a, b)",
                "INSERT INTO mixed SELECT n, NULLIF(n * n % 23, 4), NULLIF(n % 4, 3), n % 7,"
                        + " CASE WHEN n % 9 > 0 THEN CONCAT('w', n % 17) END FROM digits");
        GeneratedConditions conditions = new GeneratedConditions(Long.getLong("cost.seed", 1));
        int limited = 0;
        try (Connection connection = connect()) {
            Dialect dialect = Dialect.of(connection);
            for (int i = 0; i < Integer.getInteger("cost.conditions", 100); i++) {
                String condition = conditions.next();
                connection.setAutoCommit(true);
                ChangePlan plan = JobPlanner.plan(connection, dialect, new ChangeTask.Delete("mixed", condition, null));
                connection.setAutoCommit(false);
                ChunkSql sql = new ChunkSql(connection, dialect, plan);
                for (int after = 0; after < 120; after += 40) {
                    ChunkRows rows = new ChunkRows.Range(RowKey.decode("" + after), RowKey.decode("" + (after + 6)));
                    Sql.Condition inChunk =
                            sql.matchingRowsOfChunk(plan.matching().where(), rows);
                    limited += after == 0 && inChunk.values().size() > 2 ? 1 : 0;
                    assertThat(Sql.queryColumn(
                                    connection,
                                    "SELECT id FROM mixed WHERE " + inChunk.sql() + " ORDER BY id",
                                    inChunk.values().toArray()))
                            .as("%s%nas %s", condition, inChunk.sql())
                            .isEqualTo(Sql.queryColumn(
                                    connection,
                                    "SELECT id FROM mixed WHERE (" + condition + ") AND id > ? AND id <= ? ORDER BY id",
                                    after,
                                    after + 6));
                }
            }
        }
        assertThat(limited).as("conditions that have a limited form").isGreaterThan(15);
    }

    @Test
    void advisedIndexEndsTheWarningAndTheScans() throws SQLException {
        String sql =
                "DELETE FROM links WHERE id NOT IN (SELECT id FROM (SELECT MIN(id) AS id FROM links GROUP BY unindexed"
                        + " HAVING MIN(id) % 3 > 0) firsts)";
        assertAdvisedIndexHelps(sql, "links", "unindexed");
    }

    void assertAdvisedIndexHelps(String sql, String table, String column) throws SQLException {
        List<String> warnings = validate(sql).warnings();
        assertThat(warnings)
                .singleElement()
                .asString()
                .contains("An index avoids that: ", table)
                .containsPattern("\\(`?" + column + "`?\\)$");
        executeSql(warnings.get(0).substring(warnings.get(0).indexOf("that: ") + "that: ".length()));
        try {
            executeSql(analyzeCommand() + " " + table);
            assertCheapWithoutWarning(sql);
        } finally {
            dropAdvisedIndex();
        }
    }

    /** Drops the index on {@code links (unindexed)}. */
    abstract void dropAdvisedIndex() throws SQLException;

    @Test
    void scanThatNoIndexAvoidsIsAnnouncedWithoutAnIndex() throws SQLException {
        assertThat(validate(
                                "DELETE FROM links WHERE unindexed < (SELECT m FROM (SELECT AVG(unindexed) AS m FROM links) a)")
                        .warnings())
                .singleElement()
                .asString()
                .contains("each chunk reads", "no faster form");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "DELETE FROM links WHERE id IN (SELECT id FROM (SELECT l.id FROM links l WHERE l.reply < 9 OR kind = 1"
                        + " ORDER BY l.id LIMIT 9) AS batch) | DELETE FROM links WHERE links.reply < 9 OR kind = 1",
                "UPDATE links SET reply = 50 WHERE kind = 0 AND id IN (SELECT * FROM (SELECT id FROM links WHERE reply < 9"
                        + " OR reply > 99 LIMIT 9) b) | UPDATE links SET reply = 50 WHERE kind = 0 AND (reply < 9 OR reply > 99)",
                "DELETE FROM links WHERE reply IN (SELECT reply FROM (SELECT reply FROM links WHERE id < 9 LIMIT 9) b)"
                        + " | DELETE FROM links WHERE reply IN (SELECT reply FROM (SELECT reply FROM links WHERE id < 9) b)",
            })
    void suggestionForTheBodyOfALoopHasNoScaffolding(String loop, String simple) {
        assertSuggestion(loop, simple);
    }

    /** The subquery returns the same nine rows each time, so a loop would never reach the others. */
    @Test
    void suggestionKeepsALimitThatNoLoopWouldGetPast() {
        String update = "UPDATE links SET kind = 1 WHERE kind = 0 AND id IN (SELECT * FROM (SELECT id FROM links"
                + " WHERE reply < 9 OR reply > 99 LIMIT 9%s) b)";

        assertSuggestion(update.formatted(""), update.formatted(" OFFSET 0"));
    }

    void assertSuggestion(String loop, String simple) {
        assertThat(catchThrowableOfType(RefusedException.class, () -> validate(loop))
                        .advice())
                .containsExactly(simple);
    }
}
