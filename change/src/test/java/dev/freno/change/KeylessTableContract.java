package dev.freno.change;

import static dev.freno.change.ConcurrentWritesFixture.runOneChunk;
import static dev.freno.change.ConcurrentWritesFixture.runToEnd;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.freno.change.run.StepResult;
import dev.freno.change.task.ChangeTask;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Jobs on tables without a primary key. */
interface KeylessTableContract {
    ConcurrentWritesFixture database();

    /** The nullable unique key is shorter and first by name, but chunking by it would skip the rows with NULL. */
    @Test
    default void tableWithoutPrimaryKeyIsChunkedByItsNotNullUniqueKey() throws SQLException {
        ConcurrentWritesFixture db = database();
        db.executeSql(
                "CREATE TABLE links (a INT, b INT NOT NULL, c VARCHAR(9) NOT NULL, hits INT,"
                        + " UNIQUE (a), UNIQUE (b, c))",
                "INSERT INTO links SELECT NULLIF(n % 2, 0) * n, n % 7, CONCAT('c', n), 0 FROM numbers");
        ChangeTask task = new ChangeTask.Update("links", "hits = hits + 1", "true");

        try (ChangeJob stopped = db.createJob(task)) {
            assertThat(runOneChunk(stopped).isLast()).isFalse();
        }
        db.executeSql("ALTER TABLE links ADD PRIMARY KEY (c)");
        runToEnd(db.createJob(task));

        assertThat(db.countRows("links WHERE hits = 1")).isEqualTo(1_000);
    }

    /** Regression: only the chunked table was examined, so a purge of keyless children put a replica 23 s behind. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            UNIQUE (note)      | true  | DELETE FROM tags WHERE post IN (SELECT id FROM posts WHERE {chunk})
            UNIQUE (post, note)| true  | UPDATE tags SET hits = 1 WHERE post IN (SELECT id FROM posts WHERE {chunk})
            UNIQUE (post)      | false | DELETE FROM tags WHERE post IN (SELECT id FROM posts WHERE {chunk})
            PRIMARY KEY (post) | false | UPDATE tags SET hits = 1 WHERE post IN (SELECT id FROM posts WHERE {chunk})
            UNIQUE (note)      | false | INSERT INTO tags (post) SELECT id FROM posts WHERE {chunk}
            """)
    default void jobReportsAnotherTableWithoutAKeyUnlessItOnlyInsertsThere(
            String index, boolean isKeyless, String first) throws SQLException {
        createPostsAndTags(index);
        ChangeJob job = database()
                .createJob(new ChangeTask.Statements(null, List.of(first, "DELETE FROM posts WHERE {chunk}")));
        runOneChunk(job);

        assertThat(job.hasKeylessTable()).isEqualTo(isKeyless);
    }

    @ParameterizedTest
    @CsvSource({"RESTRICT, true, true", "CASCADE, false, true", "RESTRICT, false, false"})
    default void jobReportsAKeylessChildTableOnlyIfItDeletesChildren(
            String action, boolean childrenFirst, boolean isKeyless) throws SQLException {
        ConcurrentWritesFixture db = database();
        createPostsAndTags("UNIQUE (post, note), FOREIGN KEY (post) REFERENCES posts (id) ON DELETE " + action);
        ChangeJob job = db.createJob(new ChangeTask.Delete("posts", "id < 500", null), db::connect, childrenFirst);
        runOneChunk(job);

        assertThat(job.hasKeylessTable()).isEqualTo(isKeyless);
    }

    private void createPostsAndTags(String constraintsOfTags) throws SQLException {
        database()
                .executeSql(
                        "CREATE TABLE posts (id INT PRIMARY KEY)",
                        "INSERT INTO posts SELECT n FROM numbers",
                        "CREATE TABLE tags (post INT NOT NULL, note INT, hits INT, " + constraintsOfTags + ")");
    }

    /** Creates 2,000 rows, of which the 1,500 with a clock below 751 are old. Each row exists twice. */
    private void createSamples(String index) throws SQLException {
        String rows = "INSERT INTO samples SELECT NULLIF(n % 5, 0), n, 'same', NULLIF(n % 3, 0) FROM numbers";
        database()
                .executeSql(
                        "CREATE TABLE samples (item INT, clock INT NOT NULL, kind VARCHAR(9) NOT NULL, level INT)",
                        "CREATE TABLE old_samples (item INT, clock INT, kind VARCHAR(9), level INT)",
                        rows,
                        rows);
        if (!index.isEmpty()) {
            database().executeSql("CREATE INDEX along ON samples (" + index + ")");
        }
    }

    /** Runs a job, restarting it every few chunks, and returns the most rows that one transaction has deleted. */
    private long runAndMeasureLargestTransaction(ChangeTask task) throws SQLException {
        ConcurrentWritesFixture db = database();
        long largest = 0;
        long left = db.countRows("samples");
        while (true) {
            try (ChangeJob job = db.createJob(task)) {
                for (int chunk = 0; chunk < 9; chunk++) {
                    boolean isLast = runOneChunk(job).isLast();
                    long now = db.countRows("samples");
                    largest = Math.max(largest, left - now);
                    left = now;
                    if (isLast) {
                        return largest;
                    }
                }
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "item, level", "kind"})
    default void moveWithoutPrimaryKeyCopiesEachRowOnceInSmallTransactions(String index) throws SQLException {
        ConcurrentWritesFixture db = database();
        createSamples(index);

        long largest =
                runAndMeasureLargestTransaction(new ChangeTask.Delete("samples", "clock + 0 <= 750", "old_samples"));

        assertThat(largest).isBetween(1L, 100L);
        assertThat(db.countRows("samples")).isEqualTo(500).isEqualTo(db.countRows("samples WHERE clock > 750"));
        assertThat(db.countRows("old_samples")).isEqualTo(1_500);
        assertThat(db.countRows("(SELECT 1 FROM old_samples GROUP BY clock HAVING COUNT(*) = 2) pairs"))
                .isEqualTo(750);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "item, level"})
    default void deleteWithoutPrimaryKeyUsesSmallTransactions(String index) throws SQLException {
        ConcurrentWritesFixture db = database();
        createSamples(index);

        long largest = runAndMeasureLargestTransaction(new ChangeTask.Delete("samples", "clock <= 750", null));

        assertThat(largest).isBetween(1L, 100L);
        assertThat(db.countRows("samples")).isEqualTo(500).isEqualTo(db.countRows("samples WHERE clock > 750"));
    }

    /** Each job is stopped and resumed, and another session moves matching rows meanwhile. */
    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            quoteCharacter = '"',
            value = {
                "level = 7, kind = concat('c', clock); level IS NULL",
                "level = DEFAULT; level IS NULL",
                "kind = 'new'; kind = 'same' AND clock <= 750",
                "level = 10 / (item - 1); level IS NULL AND item IS DISTINCT FROM 1",
            })
    default void updateThatMarksItsRowsAsDoneNeedsNoKeyOnPostgres(String set, String where) throws SQLException {
        ConcurrentWritesFixture db = database();
        createSamples("");
        ChangeTask task = new ChangeTask.Update("samples", set, where);
        if (!db.isPostgres()) {
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> runToEnd(db.createJob(task)))
                    .withMessageContaining("which rows it has updated");
            return;
        }
        db.executeSql(
                "ALTER TABLE samples ALTER level SET DEFAULT 9",
                "ALTER TABLE old_samples ALTER level SET DEFAULT 9",
                "INSERT INTO old_samples SELECT * FROM samples",
                "UPDATE old_samples SET " + set + " WHERE " + where);

        try (ChangeJob stopped = db.createJob(task)) {
            assertThat(runOneChunk(stopped).changed()).isBetween(1L, 100L);
            assertThat(runOneChunk(stopped).isLast()).isFalse();
        }
        db.executeSql("UPDATE samples SET clock = clock WHERE clock > 700");
        runToEnd(db.createJob(task));

        assertThat(db.countRows("(TABLE old_samples EXCEPT ALL TABLE samples) missing"))
                .isZero();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            quoteCharacter = '"',
            value = {
                "level = 1; level < 3",
                "level = item, kind = 'new'; level IS NULL",
                "kind = 'new', clock = clock + 1; kind = 'same'",
                "clock = 5; clock > EXTRACT(SECOND FROM now())",
            })
    default void updateWithoutKeyChangesNothingIfItCouldMeetARowAgain(String set, String where) throws SQLException {
        ConcurrentWritesFixture db = database();
        createSamples("");
        db.executeSql("INSERT INTO old_samples SELECT * FROM samples");

        assertThatThrownBy(() -> runToEnd(db.createJob(new ChangeTask.Update("samples", set, where))))
                .hasMessageContaining("which rows it has updated");

        assertThat(db.countRows("(SELECT * FROM old_samples EXCEPT SELECT * FROM samples) missing"))
                .isZero();
    }

    @Test
    default void identicalRowsAreMovedInSmallTransactions() throws SQLException {
        ConcurrentWritesFixture db = database();
        db.executeSql(
                "CREATE TABLE samples (kind VARCHAR(9))",
                "CREATE TABLE old_samples (kind VARCHAR(9))",
                "CREATE INDEX along ON samples (kind)",
                "INSERT INTO samples SELECT CASE WHEN n % 2 = 0 THEN 'a' ELSE 'A' END FROM numbers");

        assertThat(runAndMeasureLargestTransaction(new ChangeTask.Delete("samples", "true", "old_samples")))
                .isBetween(1L, 100L);

        assertThat(db.countRows("samples")).isZero();
        assertThat(db.countRows("old_samples WHERE ASCII(kind) = 65")).isEqualTo(500);
        assertThat(db.countRows("old_samples WHERE ASCII(kind) = 97")).isEqualTo(500);
    }

    /** On PostgreSQL, an UPDATE can move a row beyond the page that was the table's last when the job started. */
    @Test
    default void rowsThatAConcurrentUpdateMovesOutOfTheScanAreStillDeleted() throws SQLException {
        ConcurrentWritesFixture db = database();
        createSamples("clock");
        ChangeJob job = db.createJob(new ChangeTask.Delete("samples", "level IS NOT NULL", null));
        runOneChunk(job);
        runOneChunk(job);

        db.executeSql(
                "UPDATE samples SET clock = -clock WHERE clock > 700",
                "UPDATE samples SET level = NULL WHERE clock = 500");
        StepResult.ChunkDone last = runToEnd(job);

        assertThat(db.countRows("samples WHERE level IS NOT NULL")).isZero();
        assertThat(db.countRows("samples")).isEqualTo(2 * 333 + 2);
        assertThat(last.changed()).isEqualTo(2_000 - db.countRows("samples"));
    }

    @Test
    default void resumedCopyKeepsItsIndexWhenABetterOneIsCreated() throws SQLException {
        ConcurrentWritesFixture db = database();
        createSamples("item, level");
        ChangeTask task = new ChangeTask.Statements(
                "samples", List.of("INSERT INTO old_samples SELECT * FROM samples WHERE {chunk}"));
        try (ChangeJob stopped = db.createJob(task)) {
            assertThat(runOneChunk(stopped).isLast()).isFalse();
        }

        db.executeSql("CREATE INDEX a_better_one ON samples (clock, kind, item)");
        runToEnd(db.createJob(task));

        assertThat(db.countRows("old_samples")).isEqualTo(2_000);
        assertThat(db.countRows("(SELECT 1 FROM old_samples GROUP BY clock HAVING COUNT(*) = 2) pairs"))
                .isEqualTo(1_000);
        assertThat(db.notices).anyMatch(notice -> notice.contains("goes along the index on (item, level)"));
    }

    @Test
    default void jobThatCannotTrackItsRowsWithoutAPrimaryKeyIsRefused() throws SQLException {
        ConcurrentWritesFixture db = database();
        createSamples("kind");
        String copy = "INSERT INTO old_samples SELECT * FROM samples WHERE {chunk}";

        assertThatIllegalArgumentException()
                .isThrownBy(() -> runToEnd(db.createJob(new ChangeTask.Update("samples", "level = level + 1", "true"))))
                .withMessageContaining("which rows it has updated");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> runToEnd(db.createJob(new ChangeTask.Delete(
                        "samples", "clock < (SELECT a FROM (SELECT AVG(clock) AS a FROM samples) s)", null))))
                .withMessageContaining("reads other rows of samples");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> runToEnd(db.createJob(new ChangeTask.Statements("samples", List.of(copy)))))
                .withMessageContaining("more than 1,000 rows have the same value");
        assertThat(db.countRows("samples WHERE level IS NULL OR level < 3")).isEqualTo(2_000);
        assertThat(db.countRows("old_samples")).isZero();
    }

    /**
     * Regression: a new row took the index position of an updated row. The number of deleted rows was as expected, so
     * the job finished without deleting the updated row.
     */
    @Test
    default void deleteRemovesBothAnUpdatedRowAndTheRowInsertedInItsPlace() throws SQLException {
        ConcurrentWritesFixture db = database();
        createSamples("clock");
        db.executeSql(db.isPostgres() ? "ANALYZE samples" : "ANALYZE TABLE samples");
        ChangeJob job = db.createJob(new ChangeTask.Delete("samples", "clock <= 3", null));
        job.runNextStep();
        job.runNextStep();

        db.executeSql(
                "UPDATE samples SET clock = 0 WHERE clock = 1",
                "INSERT INTO samples VALUES (1, 1, 'new', 1), (1, 1, 'new', 1)");
        runToEnd(job);

        assertThat(db.countRows("samples WHERE clock <= 3")).isZero();
    }
}
