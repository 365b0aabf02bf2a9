package dev.freno.change;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.change.task.ChangeTask;
import java.sql.SQLException;
import org.junit.jupiter.api.Test;

/** Tests jobs on a table whose rows differ greatly in size. */
interface LargeValuesContract {
    ConcurrentWritesFixture database();

    /** Regression: chunks grew among small rows, and the next one wrote all large rows in one transaction. */
    @Test
    default void chunkHoldsAtMost16MebibytesOfLargeValues() throws SQLException {
        ConcurrentWritesFixture database = database();
        String columns = " (id INT PRIMARY KEY, body " + (database.isPostgres() ? "TEXT)" : "LONGTEXT)");
        database.executeSql("CREATE TABLE files" + columns, "CREATE TABLE old_files" + columns);
        if (database.isPostgres()) {
            database.executeSql("ALTER TABLE files ALTER body SET STORAGE EXTERNAL");
        }
        database.executeSql("INSERT INTO files SELECT n, REPEAT('x', CASE WHEN n > 50 THEN 1048576 ELSE 1 END)"
                + " FROM numbers WHERE n <= 70");
        ChangeJob job = database.createJob(new ChangeTask.Delete("files", "id > 0", "old_files"));

        long moved = 0;
        while (moved < 20) {
            ConcurrentWritesFixture.runOneChunk(job);
            long movedBefore = moved;
            moved = database.countRows("old_files WHERE id > 50");
            assertThat(moved - movedBefore).isLessThanOrEqualTo(16);
        }
        assertThat(database.countRows("files")).isZero();
    }
}
