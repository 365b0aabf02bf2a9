package dev.freno.change;

import static dev.freno.change.ConcurrentWritesFixture.runOneChunk;
import static dev.freno.change.ConcurrentWritesFixture.runToEnd;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.change.task.ChangeTask;
import java.sql.SQLException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Jobs whose condition has a long range of an index, and a further term. The table has 10,000 rows and a random key. */
interface IndexRangeContract {
    ConcurrentWritesFixture database();

    private void createEvents() throws SQLException {
        boolean isPostgres = database().isPostgres();
        String hash = isPostgres ? "MD5(CONCAT(a.n, '-', b.n))" : "LEFT(SHA2(CONCAT(a.n, '-', b.n), 256), 32)";
        database()
                .executeSql(
                        "CREATE TABLE events (id CHAR(32) PRIMARY KEY, created INT, tries INT)",
                        "INSERT INTO events SELECT " + hash + ", 1000 * (a.n - 1) + b.n, b.n % 100"
                                + " FROM numbers a, numbers b WHERE a.n <= 10 ORDER BY 2",
                        "CREATE INDEX events_created ON events (created)",
                        isPostgres ? "ANALYZE events" : "ANALYZE TABLE events");
    }

    /** Regression: one search read the whole range to find its few matching rows, without a pause or a checkpoint. */
    @ParameterizedTest
    @ValueSource(ints = {700, 9_000})
    default void sparsePurgeTestsItsConditionInChunksAndResumesAtAKey(int newest) throws SQLException {
        createEvents();
        String condition = "created <= " + newest + " AND ABS(tries) > 98";
        ChangeTask purge = new ChangeTask.Delete("events", condition, null);
        try (ChangeJob first = database().createJob(purge)) {
            for (int chunk = 0; chunk < 5; chunk++) {
                assertThat(runOneChunk(first).isLast()).isFalse();
            }
            assertThat(runOneChunk(first).lastKey()).isNotEmpty();
        }

        ChangeJob resumed = database().createJob(purge);

        assertThat(runOneChunk(resumed).lastKey()).isNotEmpty();
        assertThat(runToEnd(resumed).changed()).isEqualTo(newest / 100);
        assertThat(database().countRows("events WHERE " + condition)).isZero();
    }

    @ParameterizedTest
    @ValueSource(ints = {10, 60})
    default void densePurgeFollowsTheIndexAndFindsARowThatMovesBehindIt(int keptPercent) throws SQLException {
        createEvents();
        ChangeJob job = database()
                .createJob(new ChangeTask.Delete("events", "created <= 700 AND tries >= " + keptPercent, null));
        runOneChunk(job);
        assertThat(database().countRows("events WHERE created <= 100")).isEqualTo(keptPercent);

        database().executeSql("UPDATE events SET created = 0 WHERE created = 699");

        assertThat(runToEnd(job).changed()).isEqualTo(7L * (100 - keptPercent));
        assertThat(database().countRows("events WHERE created <= 700")).isEqualTo(7L * keptPercent);
    }

    @Test
    default void shortRangeIsSearchedWithoutReadingTheTable() throws SQLException {
        createEvents();
        ChangeTask purge = new ChangeTask.Delete("events", "created <= 200 AND tries = 99", null);

        assertThat(runToEnd(database().createJob(purge)).seen()).isEqualTo(2);
    }
}
