package dev.freno.client.change;

import static dev.freno.client.change.BusyDatabase.finish;
import static dev.freno.client.change.BusyDatabase.firstChunk;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.client.change.plan.Task;
import java.sql.SQLException;
import org.junit.jupiter.api.Test;

/** Jobs on tables without a primary key. */
interface KeylessTableContract {
    BusyDatabase database();

    /** The nullable key comes first by name and by length, but would leave out the rows with NULL. */
    @Test
    default void keyless_whenAUniqueKeyIsNotNull_updatesEachRowOnce() throws SQLException {
        BusyDatabase db = database();
        db.sql(
                "CREATE TABLE links (a INT, b INT NOT NULL, c VARCHAR(9) NOT NULL, hits INT, UNIQUE (a), UNIQUE (b, c))",
                "INSERT INTO links SELECT NULLIF(n % 2, 0) * n, n % 7, CONCAT('c', n), 0 FROM numbers");
        Task task = new Task.Update("links", "hits = hits + 1", "true");

        try (ChangeJob stopped = db.run(task)) {
            assertThat(firstChunk(stopped).isLast()).isFalse();
        }
        finish(db.run(task));

        assertThat(db.count("links WHERE hits = 1")).isEqualTo(1_000);
    }
}
