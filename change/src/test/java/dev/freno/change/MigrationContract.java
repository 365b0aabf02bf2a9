package dev.freno.change;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.freno.change.task.ChangeTask;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests jobs whose tables are altered between two chunks. */
interface MigrationContract {
    ChangeTask MOVE = new ChangeTask.Delete("carts", "true", "old_carts");

    ConcurrentWritesFixture database();

    private ChangeJob startJob(ChangeTask task) throws SQLException {
        database()
                .executeSql(
                        "CREATE TABLE carts (id INT PRIMARY KEY, n INT)",
                        "CREATE TABLE old_carts (id INT, n INT)",
                        "INSERT INTO carts SELECT n, 0 FROM numbers");
        ChangeJob job = database().createJob(task);
        ConcurrentWritesFixture.runOneChunk(job);
        return job;
    }

    private void addNotes() throws SQLException {
        database().executeSql("ALTER TABLE carts ADD note INT", "UPDATE carts SET note = id");
    }

    @Test
    default void moveCopiesAColumnThatIsAddedWhileItRuns() throws SQLException {
        ChangeJob job = startJob(MOVE);
        database().executeSql("ALTER TABLE old_carts ADD note INT");
        addNotes();

        assertThat(ConcurrentWritesFixture.runToEnd(job).changed()).isEqualTo(1_000);

        assertThat(database().countRows("old_carts WHERE note = id")).isEqualTo(900);
    }

    @Test
    default void moveStopsIfTheArchiveLacksANewColumn() throws SQLException {
        ChangeJob job = startJob(MOVE);
        addNotes();

        assertThatIllegalStateException()
                .isThrownBy(() -> ConcurrentWritesFixture.runToEnd(job))
                .withMessageContaining("old_carts has no column note");

        assertThat(database().countRows("carts")).isEqualTo(900);
    }

    @Test
    default void moveThatListsItsColumnsStopsAtANewColumn() throws SQLException {
        ChangeJob job = startJob(new ChangeTask.Statements(
                "carts",
                List.of(
                        "INSERT INTO old_carts (id, n) SELECT id, n FROM carts WHERE {chunk}",
                        "DELETE FROM carts WHERE {chunk}")));
        database().executeSql("ALTER TABLE old_carts ADD note INT");
        addNotes();

        assertThatIllegalStateException()
                .isThrownBy(() -> ConcurrentWritesFixture.runToEnd(job))
                .withMessageContaining("the new column note");

        assertThat(database().countRows("carts")).isEqualTo(900);
    }

    @Test
    default void moveStopsAtANewChildTable() throws SQLException {
        ChangeJob job = startJob(MOVE);
        database()
                .executeSql(
                        "CREATE TABLE items (cart INT, FOREIGN KEY (cart) REFERENCES carts (id) ON DELETE CASCADE)",
                        "INSERT INTO items SELECT id FROM carts");

        assertThatIllegalStateException()
                .isThrownBy(() -> ConcurrentWritesFixture.runToEnd(job))
                .withMessageContainingAll("foreign key", "items", "without a copy")
                .withMessageNotContaining("--allow-triggers");

        assertThat(database().countRows("items")).isEqualTo(900);
    }

    private ChangeJob startJobAndReorderItsKey(ChangeTask task) throws SQLException {
        database()
                .executeSql(
                        "CREATE TABLE carts (id VARCHAR(9) PRIMARY KEY, n INT)",
                        "INSERT INTO carts SELECT CONCAT(CASE WHEN n > 500 THEN 'B' ELSE 'a' END, n), 0 FROM numbers");
        ChangeJob job = database().createJob(task);
        ConcurrentWritesFixture.runOneChunk(job);
        database()
                .executeSql(
                        database().isPostgres()
                                ? "ALTER TABLE carts ALTER id TYPE VARCHAR(9) COLLATE \"C\""
                                : "ALTER TABLE carts MODIFY id VARCHAR(9) COLLATE utf8mb4_bin");
        return job;
    }

    /** Regression: the job continued in the new order, so it skipped some rows, and changed others twice. */
    @Test
    default void updateStopsIfAMigrationReordersItsKey() throws SQLException {
        ChangeJob job = startJobAndReorderItsKey(new ChangeTask.Update("carts", "n = n + 1", "true"));

        assertThatIllegalStateException()
                .isThrownBy(() -> ConcurrentWritesFixture.runToEnd(job))
                .withMessageContaining("cannot continue");

        assertThat(database().countRows("carts WHERE n = 0")).isEqualTo(900);
    }

    /** Regression: the job ended before its next check of the table was due, and reported success with rows left. */
    @Test
    default void purgeStopsIfAMigrationReordersItsKey() throws SQLException {
        ChangeJob job = startJobAndReorderItsKey(new ChangeTask.Delete("carts", "n = 0", null));

        assertThatIllegalStateException()
                .isThrownBy(() -> ConcurrentWritesFixture.runToEnd(job))
                .withMessageContaining("another type or collation");
    }

    /** Regression: chunks without a matching row did not check the table. */
    @Test
    default void updateThatFindsNoFurtherRowStopsIfAMigrationReordersItsKey() throws SQLException {
        String condition = "id LIKE 'a%' AND EXISTS (SELECT 1 FROM numbers WHERE numbers.n = LENGTH(carts.id))";
        ChangeJob job = startJobAndReorderItsKey(new ChangeTask.Update("carts", "n = 1", condition));
        database().executeSql("DELETE FROM numbers");

        assertThatIllegalStateException()
                .isThrownBy(() -> ConcurrentWritesFixture.runToEnd(job))
                .withMessageContaining("another type or collation");
    }

    @Test
    default void updateChangesEachRowOnceAcrossAMigration() throws SQLException {
        ChangeJob job = startJob(new ChangeTask.Update("carts", "n = n + 1", "true"));
        addNotes();

        ConcurrentWritesFixture.runToEnd(job);

        assertThat(database().countRows("carts WHERE n = 1")).isEqualTo(1_000);
        assertThat(database().notices).anyMatch(notice -> notice.startsWith("Planned the job again"));
    }
}
